using WebEtcd.Logic.Cluster;
using WebEtcd.Shared.Observation;

namespace WebEtcd.Logic.Elections;

/// <summary>The time in which a member belonged to the cluster, on the clock of the serving node. Open ends are the least and the greatest time.</summary>
/// <param name="VoterFrom">Until then the member was a learner.</param>
/// <param name="Tenure">Null for a member that was removed before the tables recorded tenures. Only its events are left.</param>
internal sealed record MemberPeriod(ulong Member, string Name, DateTimeOffset From, DateTimeOffset VoterFrom, DateTimeOffset Until, MemberTenure? Tenure)
{
    /// <summary>A member that starts applies old changes of the membership again, at the latest this long after it has found its leader.</summary>
    private static readonly TimeSpan CatchUpTime = TimeSpan.FromSeconds(1);

    /// <summary>Whether no event reports the addition, so that <see cref="From"/> may be much too early.</summary>
    public bool IsFromEstimated { get; init; }

    public bool IsRemoved => Until != DateTimeOffset.MaxValue;

    public bool Contains(DateTimeOffset moment) => From <= moment && moment < Until;

    /// <summary>Returns the periods of all members of the recorded time, in the order of their places.</summary>
    /// <param name="events">The events of all members on the clock of the serving node, oldest first.</param>
    public static List<MemberPeriod> Read(ClusterView view, ClusterEvent[] events, IReadOnlyList<LeaderTerm> terms)
    {
        ClusterEvent[] changes = Array.FindAll(events, item => item.IsMembership && !IsCatchingUp(item, events));

        // Without a report, the change was the last thing in its term, or it precedes all events.
        DateTimeOffset TimeOf(ulong term, Predicate<ClusterEvent> isReport) => Array.Find(changes, isReport)?.At
            ?? (terms.FirstOrDefault(known => known.Term == term) is { } led ? led.Until ?? led.From : DateTimeOffset.MinValue);

        MemberPeriod PeriodOf(MemberTenure tenure)
        {
            bool Is(ClusterEvent item, ClusterEventKind kind) => item.Kind == kind && item.OtherMemberId == tenure.MemberId;
            bool IsVote(ClusterEvent item) => Is(item, ClusterEventKind.MemberAdded) && item.Detail?.Step == MemberStep.Voter;
            DateTimeOffset from = tenure.AddedTerm == 0 ? DateTimeOffset.MinValue : TimeOf(tenure.AddedTerm, item => Is(item, ClusterEventKind.MemberAdded));
            DateTimeOffset voterFrom = tenure.VoterTerm switch
            {
                null => DateTimeOffset.MaxValue,
                0 => DateTimeOffset.MinValue,
                { } term => TimeOf(term, IsVote),
            };
            DateTimeOffset until = tenure.RemovedTerm is { } removed
                ? TimeOf(removed, item => Is(item, ClusterEventKind.MemberRemoved))
                : DateTimeOffset.MaxValue;
            return new MemberPeriod(tenure.MemberId, MemberNames.Of(view, tenure.MemberId), from, voterFrom, until, tenure)
            {
                IsFromEstimated = tenure.AddedTerm != 0 && !Array.Exists(changes, item => Is(item, ClusterEventKind.MemberAdded)),
            };
        }

        List<MemberPeriod> periods = [.. view.AllTenures().OrderBy(tenure => tenure.Place).ThenBy(tenure => tenure.AddedTerm).Select(PeriodOf)];
        foreach (IGrouping<ulong, ClusterEvent> own in events.Where(item => item.IsElection).GroupBy(item => item.MemberId))
        {
            if (!periods.Exists(period => period.Member == own.Key))
            {
                DateTimeOffset until = Array.Find(changes, item => item.Kind == ClusterEventKind.MemberRemoved && item.OtherMemberId == own.Key)?.At
                    ?? own.Last().At;
                periods.Add(new MemberPeriod(own.Key, MemberNames.Of(view, own.Key), DateTimeOffset.MinValue, DateTimeOffset.MinValue, until, null));
            }
        }

        return periods;
    }

    /// <summary>Whether a change of the membership is an old one, which its member applies after its start.</summary>
    public static bool IsCatchingUp(ClusterEvent item, ClusterEvent[] events)
    {
        ClusterEvent[] sameRun = Array.FindAll(events, other => other.MemberId == item.MemberId && other.Epoch == item.Epoch);
        if (Array.Find(sameRun, IsOwnAddition)?.Sequence > item.Sequence)
        {
            // A new member replays the changes from before its addition, however long that takes.
            return true;
        }

        ClusterEvent? found = Array.Find(sameRun, other => other.Kind == ClusterEventKind.LeaderElected);
        return Array.Exists(sameRun, other => other.Kind == ClusterEventKind.NodeStarted)
            && (found is null || item.Sequence < found.Sequence || (found.OtherMemberId != item.MemberId && item.At - found.At <= CatchUpTime));
    }

    /// <summary>Returns this member as it was in an election; null if it was no member then.</summary>
    public ElectionMember? In(Election election)
    {
        // A change counts in the elections of later terms. That needs no clock.
        if (election.After is { Term: var term } && Tenure is { } tenure)
        {
            return tenure.AddedTerm < term && !(tenure.RemovedTerm < term) ? new ElectionMember(Member, Name, IsLearner: !(tenure.VoterTerm < term)) : null;
        }

        return Contains(election.From) ? new ElectionMember(Member, Name, IsLearner: election.From < VoterFrom) : null;
    }

    private static bool IsOwnAddition(ClusterEvent item) => item.Kind == ClusterEventKind.MemberAdded && item.OtherMemberId == item.MemberId;
}
