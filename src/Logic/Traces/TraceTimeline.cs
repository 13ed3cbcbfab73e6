using WebEtcd.Shared.Observation;
using static WebEtcd.Shared.Observation.TraceEventKind;

namespace WebEtcd.Logic.Traces;

/// <summary>An event of a trace, with its place among the events of all members.</summary>
internal sealed class TraceMoment(ulong member, TraceEvent item)
{
    /// <summary>The member whose clock has timed the event.</summary>
    public ulong Member => member;

    public TraceEvent Event => item;

    public TraceEventKind Kind => item.Kind;

    public bool IsOfClient => Kind is Called or Answered or Notified;

    /// <summary>Since the call. It is an estimate, except on the serving member.</summary>
    public TimeSpan At { get; set; }

    /// <summary>For an arrival, the sending of its message; null if that was not reported.</summary>
    public TraceMoment? Sending { get; set; }

    /// <summary>For an arrival, an event of another member that surely came first; null if none is known.</summary>
    public TraceMoment? Predecessor { get; set; }

    /// <summary>The last reported event that this one had to wait for.</summary>
    public TraceMoment? Cause { get; set; }

    /// <summary>For a leader's commit or confirmation, the first voters that were a majority; else empty.</summary>
    public IReadOnlyList<ulong> Quorum { get; set; } = [];

    /// <summary>The syncs and answers that made up <see cref="Quorum"/>.</summary>
    public IReadOnlyList<TraceMoment> Votes { get; set; } = [];
}

/// <summary>Puts the events of all members into one causal order, and finds what each one waited for.</summary>
internal static class TraceTimeline
{
    public static List<TraceMoment> Of(RequestTrace trace)
    {
        List<TraceMoment>[] lanes = [.. trace.Members.Select(member => MomentsOf(trace, member))];
        List<TraceMoment> all = [.. lanes.SelectMany(lane => lane)];
        foreach (TraceMoment arrival in all.Where(moment => moment.Kind.IsArrival()))
        {
            arrival.Sending = all.Find(other => other.Kind == arrival.Kind.OtherEnd()
                && (other.Member, other.Event.Peer, other.Event.Term) == (arrival.Event.Peer, arrival.Member, arrival.Event.Term));

            // Even if the leader has not reported, nothing arrives before the request has left the serving member.
            arrival.Predecessor = arrival.Sending
                ?? all.Find(other => other.Member == trace.ServingId && other.Member != arrival.Member && other.Kind.IsSending());
        }

        Dictionary<ulong, TimeSpan> offsets = TraceClocks.OffsetsOf(trace, all.FindAll(moment => moment.Predecessor is not null));
        all.ForEach(moment => moment.At = moment.Event.At + offsets[moment.Member] - trace.CalledAt);
        List<TraceMoment> ordered = Merge(lanes);
        foreach (List<TraceMoment> lane in lanes)
        {
            foreach ((int index, TraceMoment moment) in lane.Index())
            {
                List<TraceMoment> earlier = lane[..index];
                moment.Cause = moment.Sending ?? CompleteQuorum(trace, moment, earlier) ?? FindLocalCause(moment, earlier);
            }
        }

        return ordered;
    }

    public static int MajorityOf(RequestTrace trace) => (trace.Members.Count(member => member.IsVoter) / 2) + 1;

    private static List<TraceMoment> MomentsOf(RequestTrace trace, MemberTrace member)
    {
        List<TraceEvent> events = [.. member.Events];
        if (member.Id == trace.ServingId)
        {
            TraceEvent applied = events.Find(item => item.Kind == Applied);
            events.Insert(0, new TraceEvent(Called, trace.CalledAt));
            if (applied.Kind == None || applied.At > trace.AnsweredAt)
            {
                events.Add(new TraceEvent(Served, trace.AnsweredAt));
            }

            events.Add(new TraceEvent(Answered, trace.AnsweredAt));
            if (trace.NotifiedAt is { } notifiedAt)
            {
                // Watchers get the event while the entry is applied, and only the end of that is recorded.
                events.Add(new TraceEvent(Notified, notifiedAt > applied.At ? notifiedAt : applied.At));
            }
        }

        return [.. events.OrderBy(item => item.At).Select(item => new TraceMoment(member.Id, item))];
    }

    /// <summary>Orders by time, but never an arrival before its sending, even if a clock runs at another rate.</summary>
    private static List<TraceMoment> Merge(List<TraceMoment>[] lanes)
    {
        List<TraceMoment> ordered = [];
        Queue<TraceMoment>[] queues = [.. lanes.Select(lane => new Queue<TraceMoment>(lane))];
        while (queues.Where(queue => queue.Count > 0).MinBy(queue => (Waits(queue.Peek()), queue.Peek().At)) is { } next)
        {
            TraceMoment moment = next.Dequeue();
            moment.Sending = Waits(moment) ? null : moment.Sending;
            ordered.Add(moment);
        }

        return ordered;

        bool Waits(TraceMoment moment) => moment.Predecessor is { } before && !ordered.Contains(before);
    }

    /// <summary>Sets the quorum of a leader's decision, and returns the event that completed it.</summary>
    private static TraceMoment? CompleteQuorum(RequestTrace trace, TraceMoment decision, List<TraceMoment> earlier)
    {
        List<TraceMoment> ofTerm = earlier.FindAll(moment => moment.Event.Term == decision.Event.Term);
        List<TraceMoment> votes = decision.Kind switch
        {
            // An entry of an earlier term is committed by the quorum of a later entry.
            Committed when ofTerm.Exists(moment => moment.Kind == Appended) =>
                ofTerm.FindAll(moment => moment.Kind is Synced or AckReceived),
            ReadIndexSent or ReadConfirmed when ofTerm.Exists(moment => moment.Kind == HeartbeatSent) =>
                ofTerm.FindAll(moment => moment.Kind is HeartbeatSent or HeartbeatAckReceived),
            ReadIndexSent => ofTerm.FindAll(moment => moment.Kind is ReadReceived or ReadTaken),
            _ => [],
        };
        int majority = MajorityOf(trace);

        // The raft thread counts its own sync before the acknowledgements that wait in its inbox.
        IEnumerable<TraceMoment> counted = votes.Where(IsOfVoter).DistinctBy(VoterOf).OrderBy(vote => vote.Kind != Synced);
        TraceMoment[] quorum = [.. counted.Take(majority).OrderBy(vote => votes.IndexOf(vote))];
        if (quorum.Length < majority || trace.HasOtherVoters)
        {
            return null;
        }

        decision.Votes = quorum;
        decision.Quorum = [.. quorum.Select(VoterOf)];
        return quorum[^1];

        static ulong VoterOf(TraceMoment vote) => vote.Kind.IsArrival() ? vote.Event.Peer : vote.Member;

        bool IsOfVoter(TraceMoment vote) => trace.Members.Any(member => member.IsVoter && member.Id == VoterOf(vote));
    }

    private static TraceMoment? FindLocalCause(TraceMoment moment, List<TraceMoment> earlier) => moment.Kind switch
    {
        PutSent => Last(earlier, Proposed, PutReceived),
        Appended => Last(earlier, Proposed, PutReceived, EntryReceived),
        EntrySent or Synced => Last(earlier, Appended),
        AckSent => Last(earlier, Synced),
        CommitSent or Applied => Last(earlier, Committed, CommitLearned),
        CommitLearned => Last(earlier, CommitReceived),
        Answered or Notified => Last(earlier, Applied, Served),
        ReadConfirmed => Last(earlier, ReadIndexReceived),
        ReadReleased => Last(earlier, ReadConfirmed),
        Served => Last(earlier, ReadReleased),

        // The sender has not reported, so only the whole round trip is known.
        _ when moment.Kind.IsArrival() => earlier.Find(other => other.Kind.IsSending() && other.Event.Peer == moment.Event.Peer),
        _ => null,
    } ?? earlier.LastOrDefault();

    private static TraceMoment? Last(List<TraceMoment> moments, params TraceEventKind[] kinds) =>
        moments.FindLast(moment => kinds.Contains(moment.Kind));
}
