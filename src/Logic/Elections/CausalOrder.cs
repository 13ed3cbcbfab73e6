using WebEtcd.Shared.Observation;

namespace WebEtcd.Logic.Elections;

/// <summary>
/// Puts the events of all members into one order in which no effect precedes its cause. Times alone cannot do that: an election takes 2 ms,
/// and clocks differ by more. The events of one reaction of a member get one time, which is later than that of all reactions before.
/// So a time identifies a step, and lanes, diagram and replay agree.
/// </summary>
internal static class CausalOrder
{
    /// <summary>Largest difference of the clocks that remains after their offsets are subtracted.</summary>
    private static readonly TimeSpan MaxSkew = TimeSpan.FromSeconds(1);

    /// <summary>Pre-votes for one term are repeated. Requests whose distances from an answer differ by less are answered in their order.</summary>
    private static readonly TimeSpan SameRound = TimeSpan.FromMilliseconds(50);

    /// <param name="events">Election events, in any order.</param>
    /// <returns>The events with corrected times, oldest first.</returns>
    public static List<ClusterEvent> Sort(IReadOnlyList<ClusterEvent> events)
    {
        // Another thread reports reachability, possibly in the middle of a reaction.
        ILookup<bool, ClusterEvent> byReachability = events.ToLookup(
            item => item.Kind is ClusterEventKind.PeerUnreachable or ClusterEventKind.PeerReachable or ClusterEventKind.PeerEnded);
        List<Queue<Reaction>> members = [.. byReachability[false].GroupBy(item => item.MemberId).OrderBy(own => own.Key).Select(Reaction.Split)];
        LinkCauses([.. members.SelectMany(reactions => reactions)]);

        List<ClusterEvent> sorted = new(events.Count);
        DateTimeOffset last = DateTimeOffset.MinValue;
        DateTimeOffset lastStep = DateTimeOffset.MinValue;
        while (TakeNext(members) is { } reaction)
        {
            bool isStep = reaction.Events[0].Kind is not (ClusterEventKind.NodeStarted or ClusterEventKind.NodeStopping);
            DateTimeOffset at = reaction.At > last ? reaction.At : last;
            at = isStep && at == lastStep ? at.AddTicks(1) : at;
            sorted.AddRange(reaction.Events.Select(item => item.At == at ? item : item with { At = at }));
            last = at;
            lastStep = isStep ? at : lastStep;
        }

        return [.. sorted.Concat(byReachability[true].Order(EventOrder.Instance)).OrderBy(item => item.At)];
    }

    /// <summary>Takes the earliest reaction whose causes are all taken. A wrongly matched repetition can make a cycle; then time decides.</summary>
    private static Reaction? TakeNext(List<Queue<Reaction>> members)
    {
        Reaction? next = members.Where(queue => queue.Count > 0).MinBy(queue => (queue.Peek().IsWaiting, queue.Peek().At))?.Dequeue();
        next?.IsTaken = true;
        return next;
    }

    private static void LinkCauses(List<Reaction> reactions)
    {
        Dictionary<Signal, List<Reaction>> senders = [];
        foreach (Reaction reaction in reactions)
        {
            foreach (Signal signal in reaction.Events.Select(SentBy).OfType<Signal>())
            {
                senders.TryAdd(signal, []);
                senders[signal].Add(reaction);
            }
        }

        foreach (Reaction reaction in reactions)
        {
            foreach (Signal signal in reaction.Events.Select(ReceivedBy).OfType<Signal>())
            {
                if (senders.TryGetValue(signal, out List<Reaction>? candidates) && FindCause(candidates, reaction) is { } cause)
                {
                    reaction.Causes.Add(cause);

                    // A message to one member arrives once; a term and a leader are announced to all.
                    if (signal.To != 0)
                    {
                        candidates.Remove(cause);
                    }
                }
            }
        }
    }

    private static Reaction? FindCause(List<Reaction> candidates, Reaction effect)
    {
        TimeSpan DistanceOf(Reaction cause) => (cause.At - effect.At).Duration();
        TimeSpan nearest = candidates.Count == 0 ? TimeSpan.Zero : candidates.Min(DistanceOf);
        return candidates.Find(cause => DistanceOf(cause) <= nearest + SameRound && cause.At - effect.At <= MaxSkew);
    }

    private static Signal? SentBy(ClusterEvent item) => item.Kind switch
    {
        ClusterEventKind.VoteAsked or ClusterEventKind.VoteGranted or ClusterEventKind.VoteRefused or ClusterEventKind.TransferStarted =>
            new Signal(item.Kind, item.MemberId, item.OtherMemberId, item.Term, item.IsPreVote),
        ClusterEventKind.TermStarted => new Signal(item.Kind, item.MemberId, 0, item.Term, false),
        ClusterEventKind.LeaderElected when item.OtherMemberId == item.MemberId => new Signal(item.Kind, item.MemberId, 0, item.Term, false),
        _ => null,
    };

    private static Signal? ReceivedBy(ClusterEvent item)
    {
        Signal MessageOf(ClusterEventKind kind, ulong term) => new(kind, item.OtherMemberId, item.MemberId, term, item.IsPreVote);
        return item.Kind switch
        {
            _ when item.OtherMemberId == item.MemberId => null,
            ClusterEventKind.VoteGranted or ClusterEventKind.VoteRefused => MessageOf(ClusterEventKind.VoteAsked, item.Term),
            ClusterEventKind.GrantReceived => MessageOf(ClusterEventKind.VoteGranted, item.Term),
            ClusterEventKind.RefusalReceived => MessageOf(ClusterEventKind.VoteRefused, item.Term),
            ClusterEventKind.CampaignStarted when item.Reason == ClusterEventReason.Transfer => MessageOf(ClusterEventKind.TransferStarted, item.Term - 1),
            ClusterEventKind.TermStarted or ClusterEventKind.LeaderElected => new Signal(item.Kind, item.OtherMemberId, 0, item.Term, false),
            _ => null,
        };
    }

    /// <summary>Something that one member does, and that another one reacts to.</summary>
    /// <param name="To">0 for all members.</param>
    private sealed record Signal(ClusterEventKind Kind, ulong From, ulong To, ulong Term, bool IsPreVote);
}

/// <summary>The events that one message or one timeout causes in a member. The member has no state between them.</summary>
internal sealed class Reaction
{
    /// <summary>A vote and the change of state that it comes with are one reaction if they are this close.</summary>
    private static readonly TimeSpan MaxVoteDistance = TimeSpan.FromMilliseconds(5);

    /// <summary>The order in which Raft reports the parts of one change of state. They all have the same reason.</summary>
    private static readonly ClusterEventKind[] ChangeOrder =
    [
        ClusterEventKind.SteppedDown, ClusterEventKind.CampaignEnded, ClusterEventKind.TransferEnded, ClusterEventKind.LeaderLost,
        ClusterEventKind.TermStarted, ClusterEventKind.LeaderElected, ClusterEventKind.CampaignStarted,
    ];

    public List<ClusterEvent> Events { get; } = [];

    public List<Reaction> Causes { get; } = [];

    /// <summary>The time of the change of state, or without one, of the first event.</summary>
    public DateTimeOffset At { get; private set; }

    public bool IsTaken { get; set; }

    public bool IsWaiting => Causes.Exists(cause => !cause.IsTaken);

    /// <param name="events">The events of one member, in any order.</param>
    public static Queue<Reaction> Split(IEnumerable<ClusterEvent> events)
    {
        Queue<Reaction> reactions = [];
        Reaction? current = null;
        foreach (ClusterEvent item in events.OrderBy(item => item.Epoch).ThenBy(item => item.Sequence))
        {
            if (current is null || !current.GoesOnWith(item))
            {
                current = new Reaction { At = item.At };
                reactions.Enqueue(current);
            }
            else if (IsChange(item) && !current.Events.Exists(IsChange))
            {
                current.At = item.At;
            }

            current.Events.Add(item);
        }

        return reactions;
    }

    /// <summary>Whether an event changes the role, the term or the leader of its member.</summary>
    public static bool IsChange(ClusterEvent item) => Array.IndexOf(ChangeOrder, item.Kind) >= 0;

    private bool GoesOnWith(ClusterEvent next)
    {
        ClusterEvent last = Events[^1];
        if (last.Epoch != next.Epoch)
        {
            return false;
        }

        if (IsChange(last) && IsChange(next))
        {
            return last.Reason == next.Reason && Array.IndexOf(ChangeOrder, last.Kind) < Array.IndexOf(ChangeOrder, next.Kind);
        }

        bool isClose = next.At - last.At <= MaxVoteDistance;
        return (last.Kind, next.Kind) switch
        {
            (ClusterEventKind.CampaignStarted, ClusterEventKind.VoteAsked) => last.Term == next.Term,
            (ClusterEventKind.VoteAsked, ClusterEventKind.VoteAsked) =>
                last.Term == next.Term && !Events.Exists(asked => asked.Kind == next.Kind && asked.OtherMemberId == next.OtherMemberId),
            (ClusterEventKind.TermStarted, ClusterEventKind.VoteGranted or ClusterEventKind.VoteRefused) =>
                isClose && (last.OtherMemberId, last.Term) == (next.OtherMemberId, next.Term) && Events[0].Kind != ClusterEventKind.SteppedDown,
            (ClusterEventKind.GrantReceived or ClusterEventKind.RefusalReceived, _) =>
                isClose && IsChange(next) && next.Reason is ClusterEventReason.PreVoteWon or ClusterEventReason.VotesGranted or ClusterEventReason.VotesRefused,
            _ => false,
        };
    }
}
