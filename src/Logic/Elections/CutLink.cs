using WebEtcd.Shared.Observation;

namespace WebEtcd.Logic.Elections;

/// <summary>
/// A link between a leader and another member that was cut. The proof is that both have reported at about the same time that the other
/// does not answer. A member that is dead or frozen reports nothing.
/// </summary>
/// <param name="Until">When one end reached the other again, stopped or started; null if that is not recorded.</param>
public sealed record CutLink(ulong Member, DateTimeOffset? Until)
{
    /// <summary>A member reports another one after two requests have failed. Each has a pause before it, and a timeout, of a second.</summary>
    private static readonly TimeSpan ReportDelay = TimeSpan.FromSeconds(5);

    /// <param name="events">The events of all members on the clock of the serving node, oldest first.</param>
    internal static IReadOnlyList<CutLink> FindFor(Election election, ClusterEvent[] events)
    {
        IEnumerable<ulong> others = election switch
        {
            { Cause: ElectionCause.Silence or ElectionCause.QuorumLost } => election.Members.Select(member => member.Id),
            { Outcome: ElectionOutcome.Refused } => election.Rounds.Select(round => round.Candidate).Distinct(),
            _ => [],
        };
        return [.. others.Where(other => other != election.FormerLeader).Select(other => Find(election, other, events)).OfType<CutLink>()];
    }

    private static CutLink? Find(Election election, ulong other, ClusterEvent[] events)
    {
        ulong leader = election.FormerLeader;
        DateTimeOffset latest = (election.LastLeaderMessageAt ?? election.From) + ReportDelay;
        DateTimeOffset? ReportOf(ulong reporter, ulong missing) => Array.FindLast(events, item =>
            item.Kind == ClusterEventKind.PeerUnreachable && (item.MemberId, item.OtherMemberId) == (reporter, missing) && item.At <= latest)?.At;
        if (ReportOf(leader, other) is not { } there || ReportOf(other, leader) is not { } back || (there - back).Duration() > ReportDelay)
        {
            return null;
        }

        bool IsEnd(ulong member) => member == leader || member == other;
        bool EndsProof(ClusterEvent item) => item.Kind is ClusterEventKind.NodeStarted or ClusterEventKind.NodeStopping
            || (item.Kind == ClusterEventKind.PeerReachable && IsEnd(item.OtherMemberId));
        (DateTimeOffset first, DateTimeOffset second) = there < back ? (there, back) : (back, there);
        DateTimeOffset? until = Array.Find(events, item => item.At > first && IsEnd(item.MemberId) && EndsProof(item))?.At;
        return until <= second || until <= election.From ? null : new CutLink(other, until);
    }
}
