using WebEtcd.Node.Consensus;
using WebEtcd.Shared.Observation;

namespace WebEtcd.Node.Monitors;

/// <summary>
/// Decides whether a leader that does not commit in time resigns. Pure: <see cref="LeaderHandover"/> brings the facts.
/// The simulation overrides single rules, to show that its checks notice their lack.
/// </summary>
/// <remarks>
/// A leader cannot tell its own bad link from overload, because the links between its followers are idle. So a
/// resignation is a trial, and a budget bounds it. Views count however old they are, since new ones cross the bad link.
/// </remarks>
internal class ResignationRules
{
    /// <summary>A value of 1 MB needs up to three seconds over a link of 30 ms that loses 1 % of its packets.</summary>
    private const int LateElectionTimeouts = 4;

    /// <summary>A short election timeout does not make a large value travel faster.</summary>
    private static readonly TimeSpan MinLateDelay = TimeSpan.FromSeconds(4);

    /// <summary>Syncs of this length can add up to a late commit, under any leader.</summary>
    private static readonly TimeSpan SlowSync = TimeSpan.FromMilliseconds(500);

    /// <summary>Resignations that were spread over the period could end each term before its first lease checkpoint.</summary>
    private static readonly TimeSpan MaxSpread = TimeSpan.FromMinutes(3);

    /// <summary>Whether the member is known to have resigned within <see cref="Resignation.Period"/>.</summary>
    public static bool HasResigned(HandoverFacts facts, ulong member) => ResignationAge(facts, member) < Resignation.Period;

    /// <summary>Returns null if the leader commits in time.</summary>
    /// <param name="delay">How long its oldest uncommitted entry has waited.</param>
    public LateCommitsState? Decide(HandoverFacts facts, TimeSpan delay, TimeSpan electionTimeout)
    {
        if (delay < MinLateDelay || delay < LateElectionTimeouts * electionTimeout)
        {
            return null;
        }

        ulong[] voters = [.. facts.Raft.Progress.Where(member => !member.IsLearner).Select(member => member.Id)];
        int quorum = (voters.Length / 2) + 1;
        MemberView[] others = [.. facts.Others.Where(member => voters.Contains(member.MemberId) && member.Storage.Damage.Length == 0)];
        if (!FormQuorum([.. others.Where(member => !HasSlowDisk(member))], quorum))
        {
            bool needsSlowDisk = voters.Select(facts.FindView).OfType<MemberView>().Any(HasSlowDisk)
                && voters.Count(voter => IsActiveWithFastDisk(facts, voter)) < quorum;
            return needsSlowDisk ? LateCommitsState.SlowDisks : LateCommitsState.NoOtherQuorum;
        }

        return HasBudget(facts, voters) ? LateCommitsState.Resigning : LateCommitsState.BudgetSpent;
    }

    /// <summary>Whether one of these members is connected with enough of them, in both directions.</summary>
    protected virtual bool FormQuorum(MemberView[] members, int quorum) =>
        members.Any(one => 1 + members.Count(other => Reaches(one, other) && Reaches(other, one)) >= quorum);

    /// <summary>Only a minority resigns within one period. If more voters have bad links, every quorum has one.</summary>
    protected virtual bool HasBudget(HandoverFacts facts, ulong[] voters) =>
        !HasResigned(facts, facts.Raft.Id)
        && voters.Count(voter => MayHaveResigned(facts, voter)) < (voters.Length - 1) / 2
        && !voters.Any(voter => HasResigned(facts, voter) && ResignationAge(facts, voter) > MaxSpread);

    private static TimeSpan? ResignationAge(HandoverFacts facts, ulong member) =>
        facts.FindView(member) is { Raft.Resignation: { } last } view ? last.Age + (facts.Own.ObservedAt - view.ObservedAt) : null;

    /// <summary>Under overload, the view that reports how the previous leader ended may never arrive.</summary>
    private static bool MayHaveResigned(HandoverFacts facts, ulong voter) =>
        HasResigned(facts, voter) || (voter != facts.Raft.Id && facts.FindView(voter) is null or { Raft.Role: "leader" });

    private static bool Reaches(MemberView from, MemberView to) =>
        from.Links.Any(link => link.MemberId == to.MemberId && link.IsConnected);

    private static bool IsActiveWithFastDisk(HandoverFacts facts, ulong voter) =>
        facts.Raft.Progress.Any(member => member.Id == voter && member.RecentActive)
        && facts.FindView(voter) is { } view && !HasSlowDisk(view);

    private static bool HasSlowDisk(MemberView member) =>
        member.Raft.IsHeldByDisk || member.Storage.RunningSync >= SlowSync || member.Storage.RecentSyncLatency.P50 >= SlowSync;
}
