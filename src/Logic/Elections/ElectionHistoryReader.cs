using WebEtcd.Logic.Cluster;
using WebEtcd.Shared.Observation;

namespace WebEtcd.Logic.Elections;

/// <summary>Makes the <see cref="ElectionHistory"/> from the events that all members report, and finds the terms of leaders.</summary>
public static class ElectionHistoryReader
{
    private static readonly TimeSpan ShortestAxis = TimeSpan.FromSeconds(10);

    /// <summary>The last message of a leader is estimated from the ticks of its followers.</summary>
    private static readonly TimeSpan TickError = TimeSpan.FromMilliseconds(300);

    /// <param name="events">The events of all members, in any order.</param>
    public static ElectionHistory Read(ClusterView view, IEnumerable<ClusterEvent> events, DateTimeOffset now) =>
        Read(view, events, now, member => MemberNames.Of(view, member));

    /// <summary>Reads the view's events for a page: causes and steps call the members by their labels.</summary>
    public static ElectionHistory ReadWithLabels(ClusterView view, DateTimeOffset now)
    {
        LabelledText labelled = new(view);
        IEnumerable<ClusterEvent> events = view.RecentEvents
            .Where(item => item.IsHistory)
            .Select(item => item with { Text = labelled.Of(item.Text) });
        return Read(view, events, now, member => MemberNames.LabelOf(view, member));
    }

    private static ElectionHistory Read(ClusterView view, IEnumerable<ClusterEvent> events, DateTimeOffset now, Func<ulong, string> nameOf)
    {
        ClusterEvent[] history = [.. InServingTime(view, events.Where(item => item.IsHistory)).Order(EventOrder.Instance)];
        List<ClusterEvent> electionEvents = [.. history.Where(item => item.IsElection)];
        electionEvents.AddRange([.. FindMissedStops(electionEvents, view.ServingMemberId)]);
        electionEvents = CausalOrder.Sort(electionEvents);
        ulong leader = ClusterSummary.Of(view).Leader?.MemberId ?? 0;
        List<LeaderTerm> terms = ReadLeaderTerms(electionEvents, leader);
        DateTimeOffset from = electionEvents.Count > 0 && electionEvents[0].At < now - ShortestAxis ? electionEvents[0].At : now - ShortestAxis;
        List<MemberPeriod> periods = MemberPeriod.Read(view, history, terms);
        ClusterEvent[] evidence = [.. electionEvents.Concat(history.Where(item => !item.IsElection)).OrderBy(item => item.At)];
        IEnumerable<MemberTimeline> timelines = periods
            .Where(period => period.Until > from)
            .Select(period => MemberTimelineReader.Read(view, period, electionEvents, terms, from, now));
        IEnumerable<Election> elections = ElectionReader.Read(electionEvents, terms, leader, now)
            .Select(election => ElectionCauses.Explain(WithMembers(election, periods), evidence, periods, nameOf))
            .Select(election => election with { Cuts = CutLink.FindFor(election, evidence) });
        return new ElectionHistory(from, now, [.. timelines], terms, [.. elections]) { Periods = periods };
    }

    /// <summary>Converts the times of events to the clock of the serving node. The clocks of members differ, and all events share one time axis.</summary>
    public static IEnumerable<ClusterEvent> InServingTime(ClusterView view, IEnumerable<ClusterEvent> events)
    {
        Dictionary<ulong, TimeSpan> clockAhead = new(view.ClocksAhead);
        foreach (MemberView member in view.Members.Where(member => !member.NeverSeen))
        {
            clockAhead[member.MemberId] = member.ClockAhead;
        }

        return events.Select(item => clockAhead.GetValueOrDefault(item.MemberId) is { Ticks: not 0 } ahead ? item with { At = item.At - ahead } : item);
    }

    private static Election WithMembers(Election election, List<MemberPeriod> periods)
    {
        ElectionMember? AsVisitor(MemberPeriod period) => election.Events.Any(item => item.MemberId == period.Member || item.OtherMemberId == period.Member)
            ? new ElectionMember(period.Member, period.Name, IsLearner: election.Until < period.VoterFrom)
            : null;
        return election with
        {
            Members = [.. periods.Select(period => period.In(election) ?? AsVisitor(period)).OfType<ElectionMember>()],
            VoterIds = [.. periods.Where(period => period.In(election) is { IsLearner: false }).Select(period => period.Member)],
        };
    }

    /// <summary>
    /// Returns a stop event for each member that stopped while the serving node was down. No member recorded that stop, and without the event the member would
    /// seem to run until its next start. The event has the time at which the serving node stopped.
    /// </summary>
    /// <param name="events">The events of all members, oldest first.</param>
    private static IEnumerable<ClusterEvent> FindMissedStops(IReadOnlyList<ClusterEvent> events, ulong serving)
    {
        foreach (ClusterEvent start in events.Where(item => item.Kind == ClusterEventKind.NodeStarted && item.MemberId != serving))
        {
            ClusterEvent? last = events.LastOrDefault(item => item.MemberId == start.MemberId && item.Epoch < start.Epoch);
            if (last is null || events.Any(item => item.MemberId == last.MemberId && item.Epoch == last.Epoch && item.Kind == ClusterEventKind.NodeStopping))
            {
                continue;
            }

            if (events.LastOrDefault(item => item.MemberId == serving && item.Kind == ClusterEventKind.NodeStopping && item.At < start.At) is { } servingStop && servingStop.At >= last.At)
            {
                yield return last with { Sequence = last.Sequence + 1, At = servingStop.At, Kind = ClusterEventKind.NodeStopping, OtherMemberId = 0, Reason = ClusterEventReason.None };
            }
        }
    }

    private static List<LeaderTerm> ReadLeaderTerms(IReadOnlyList<ClusterEvent> events, ulong currentLeader)
    {
        List<LeaderTerm> terms = [.. events
            .Where(item => item.Kind == ClusterEventKind.LeaderElected)
            .GroupBy(item => item.Term)
            .OrderBy(term => term.Key)
            .Select(FirstReportOf)];
        for (int i = 0; i < terms.Count; i++)
        {
            DateTimeOffset? next = i + 1 < terms.Count ? terms[i + 1].From : null;
            bool stillLeads = next is null && terms[i].Leader == currentLeader;
            terms[i] = terms[i] with { Until = stillLeads ? null : EndOf(terms[i], events, next) };
        }

        return terms;
    }

    private static LeaderTerm FirstReportOf(IGrouping<ulong, ClusterEvent> term)
    {
        ClusterEvent first = term.FirstOrDefault(item => item.MemberId == item.OtherMemberId) ?? term.First();
        return new LeaderTerm(term.Key, first.OtherMemberId, first.At, null);
    }

    /// <summary>A killed leader does not report its end. So the end is the time at which its followers last received a message from it.</summary>
    private static DateTimeOffset? EndOf(LeaderTerm term, IReadOnlyList<ClusterEvent> events, DateTimeOffset? next)
    {
        ClusterEvent[] during = [.. events.Where(item => item.At >= term.From && (next is null || item.At <= next))];
        List<DateTimeOffset> endTimes = [.. during.Where(item => item.MemberId == term.Leader && IsEnd(item, term)).Select(item => item.At)];
        DateTimeOffset? lastMessage = LastMessageOf(term, during);

        // While no other leader is elected, a follower that lost its leader does not prove that the leader has ended.
        if (lastMessage is { } last && (next is not null || endTimes.Count > 0))
        {
            // After a kill, the time of the stop is estimated from samples on disk, and can be some seconds before the last message.
            endTimes.RemoveAll(end => end < last);
            endTimes.Add(last);
        }

        return endTimes.Count > 0 ? endTimes.Min() : next ?? lastMessage;
    }

    /// <summary>The latest message counts, because a follower can lose its connection to a leader that others still reach.</summary>
    /// <returns>Null if no follower has lost the leader for good, or if the leader has handed over.</returns>
    private static DateTimeOffset? LastMessageOf(LeaderTerm term, ClusterEvent[] events)
    {
        Dictionary<ulong, DateTimeOffset> lostBy = [];
        Dictionary<ulong, DateTimeOffset> thawedAt = [];
        HashSet<ulong> running = [];
        DateTimeOffset aliveAt = term.From;
        DateTimeOffset? endedAt = FindEndOfProcess(term, events);
        foreach (ClusterEvent item in events)
        {
            if (item is { Kind: ClusterEventKind.CampaignStarted, Reason: ClusterEventReason.Transfer } && item.OtherMemberId == term.Leader)
            {
                return null;
            }

            // Messages that a member reads after the end of their sender have waited while that member was frozen.
            if (lostBy.Count > 0 && item.At - item.Duration > endedAt)
            {
                continue;
            }

            if (item is { Kind: ClusterEventKind.CampaignStarted, Reason: ClusterEventReason.ElectionTimeout } && item.OtherMemberId == term.Leader)
            {
                lostBy[item.MemberId] = item.At - item.Duration;
            }
            else if (item.Kind == ClusterEventKind.LeaderElected && item.Term == term.Term)
            {
                // A member that follows late, and has neither campaigned nor started meanwhile, was frozen.
                if (running.Contains(item.MemberId) || item.At - term.From <= TickError)
                {
                    aliveAt = item.At;
                }
                else
                {
                    thawedAt[item.MemberId] = item.At;
                }

                lostBy.Remove(item.MemberId);
            }

            if (item.Kind is ClusterEventKind.CampaignStarted or ClusterEventKind.NodeStarted)
            {
                running.Add(item.MemberId);
            }
        }

        // A member that was frozen reads old messages, possibly long after the end of their sender. These count only if no member knows better.
        bool HasReadOnlyOldMessages(ulong member) => thawedAt.TryGetValue(member, out DateTimeOffset at) && lostBy[member] <= at + TickError;
        DateTimeOffset[] heardAt = [.. lostBy.Where(loss => !HasReadOnlyOldMessages(loss.Key)).Select(loss => loss.Value)];
        return lostBy.Count == 0 ? null : heardAt.DefaultIfEmpty(lostBy.Values.Max()).Append(aliveAt).Max();
    }

    /// <summary>Finds when the host of a leader first refused a connection. A firewall can refuse too, but then the leader goes on reporting.</summary>
    private static DateTimeOffset? FindEndOfProcess(LeaderTerm term, ClusterEvent[] events)
    {
        DateTimeOffset? refusedAt = Array.Find(events, item => item.Kind == ClusterEventKind.PeerEnded
            && (item.Term, item.OtherMemberId) == (term.Term, term.Leader))?.At;
        ClusterEvent[] own = Array.FindAll(events, item => item.MemberId == term.Leader);
        return Array.Exists(own, item => item.Epoch == own[0].Epoch && item.At > refusedAt) ? null : refusedAt;
    }

    private static bool IsEnd(ClusterEvent item, LeaderTerm term) => item.Kind switch
    {
        ClusterEventKind.SteppedDown => item.Term == term.Term,
        ClusterEventKind.NodeStopping or ClusterEventKind.NodeStarted => true,
        _ => false,
    };
}
