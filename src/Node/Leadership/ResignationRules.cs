using WebEtcd.Node.Consensus;
using WebEtcd.Raft;
using WebEtcd.Shared.Observation;

namespace WebEtcd.Node.Leadership;

/// <summary>
/// Decides whether a leader that does not commit in time resigns. Pure: <see cref="LeaderHandover"/> brings the facts
/// and keeps the memory. The simulation overrides single rules, to show that its checks notice their lack.
/// </summary>
/// <remarks>
/// A leader cannot tell its own bad link from overload, because the links between its followers are idle. So a
/// resignation is a trial, and a budget bounds it. Views count however old they are, since new ones cross the bad link.
/// </remarks>
/// <param name="isOn">The value of --auto-leader-moves. If it is false, the rules only report.</param>
internal class ResignationRules(bool isOn)
{
    /// <summary>How long commits must be late before a doubtful resignation: after a follower's absence, a repeated one, or one beyond the budget.</summary>
    private const int PatienceSeconds = 30;

    /// <summary>A value of 1 MB needs up to three seconds over a link of 30 ms that loses 1 % of its packets.</summary>
    private const int LateElectionTimeouts = 4;

    /// <summary>A short election timeout does not make a large value travel faster.</summary>
    private static readonly TimeSpan MinLateDelay = TimeSpan.FromSeconds(4);

    /// <summary>Syncs of this length can add up to a late commit, under any leader.</summary>
    private static readonly TimeSpan SlowSync = TimeSpan.FromMilliseconds(500);

    /// <summary>Members ping each other once a second. A silent link counts as connected for longer than a commit takes to be late.</summary>
    private static readonly TimeSpan MaxSilence = TimeSpan.FromSeconds(2.5);

    /// <summary>A shorter round trip to a quorum stays within one site.</summary>
    private static readonly TimeSpan MinDistance = TimeSpan.FromMilliseconds(10);

    /// <summary>Resignations that were spread over the period could end each term before its first lease checkpoint.</summary>
    private static readonly TimeSpan MaxSpread = TimeSpan.FromMinutes(3);

    /// <summary>Whether the member is known to have resigned within <see cref="Resignation.Period"/>.</summary>
    public static bool HasResigned(HandoverFacts facts, ulong member) => ResignationAge(facts, member) < Resignation.Period;

    /// <param name="delay">How long the oldest uncommitted entry of the leader has waited.</param>
    public static bool IsLate(TimeSpan delay, TimeSpan electionTimeout) =>
        delay >= MinLateDelay && delay >= LateElectionTimeouts * electionTimeout;

    /// <summary>Call once a second, also while commits are in time.</summary>
    /// <inheritdoc cref="IsLate"/>
    public ResignationDecision Decide(ResignationMemory before, HandoverFacts facts, TimeSpan delay, TimeSpan electionTimeout)
    {
        ulong[] voters = [.. facts.Raft.Progress.Where(member => !member.IsLearner).Select(member => member.Id)];
        int quorum = (voters.Length / 2) + 1;
        MemberView[] others = [.. facts.Others.Where(member => voters.Contains(member.MemberId) && member.Storage.Damage.Length == 0)];
        ResignationMemory memory = before.Term == facts.Term ? before : new ResignationMemory { Term = facts.Term };
        memory = memory with { LastIndex = facts.Raft.LastIndex, AreOthersBehind = AreOthersBehind(memory, facts, others, quorum) };
        if (!IsLate(delay, electionTimeout))
        {
            // A lossy link stalls and drains in turn. Its leader would stay for ever if each commit in time restarted the count.
            return new ResignationDecision(memory with { LateDecisions = memory.AreOthersBehind ? memory.LateDecisions : 0 }, State: null);
        }

        if (!FormQuorum([.. others.Where(member => !HasSlowDisk(member))], quorum))
        {
            bool needsSlowDisk = voters.Select(facts.FindView).OfType<MemberView>().Any(HasSlowDisk)
                && voters.Count(voter => IsActiveWithFastDisk(facts, voter)) < quorum;
            LateCommitsState cause = needsSlowDisk ? LateCommitsState.SlowDisks : LateCommitsState.NoOtherQuorum;
            return new ResignationDecision(memory with { LateDecisions = 0 }, cause);
        }

        memory = memory with { LateDecisions = memory.LateDecisions + 1 };
        bool hasLasted = memory.LateDecisions > PatienceSeconds;
        LateCommitsState state =
            !isOn ? LateCommitsState.TurnedOff
            : memory.AreOthersBehind && !hasLasted ? LateCommitsState.OthersCatchUp
            : HasBudget(facts, voters, hasLasted) ? LateCommitsState.Resigning
            : LateCommitsState.BudgetSpent;
        return new ResignationDecision(memory, state);
    }

    /// <summary>
    /// True from an absence of the other voters until a quorum of them has caught up. Meanwhile late commits say little about the leader.
    /// They are compared with the end of the log, because a commit index that has stalled is easily reached.
    /// </summary>
    protected virtual bool AreOthersBehind(ResignationMemory before, HandoverFacts facts, MemberView[] others, int quorum)
    {
        MemberProgress[] followers = [.. facts.Raft.Progress.Where(member => !member.IsLearner && member.Id != facts.Raft.Id)];
        if (followers.Count(member => member.Match >= before.LastIndex) >= quorum)
        {
            return false;
        }

        bool AwaitsSnapshot(MemberView view) =>
            Array.Exists(followers, member => member.Id == view.MemberId && member.State == ProgressState.Snapshot);
        return before.AreOthersBehind || !FormQuorum([.. others.Where(view => !AwaitsSnapshot(view))], quorum);
    }

    /// <summary>Whether one of these members is connected with enough of them, in both directions.</summary>
    protected virtual bool FormQuorum(MemberView[] members, int quorum) =>
        members.Any(one => 1 + members.Count(other => Reaches(one, other) && Reaches(other, one)) >= quorum);

    /// <summary>The followers vouch for each other, because the leader cannot tell their silence from its own bad link.</summary>
    protected virtual bool Reaches(MemberView from, MemberView to) =>
        from.Links.Any(link => link.MemberId == to.MemberId && link.IsConnected && from.ObservedAt - link.LastHeard <= MaxSilence);

    /// <summary>
    /// Only a minority resigns within one period: if more voters have bad links, every quorum has one. A distant leader may exceed that
    /// after lasting lateness, because it may have replaced a healthy one. A near leader may not: under overload, the distant voter would be next.
    /// A member that leads again may also resign once more after lasting lateness, because a voter may have missed the election.
    /// </summary>
    protected virtual bool HasBudget(HandoverFacts facts, ulong[] voters, bool hasLasted) =>
        (!HasResigned(facts, facts.Raft.Id) || (hasLasted && !facts.IsResignationRepeated))
        && voters.Count(voter => voter != facts.Raft.Id && MayHaveResigned(facts, voter))
            < ((voters.Length - 1) / 2) + (hasLasted && IsDistant(facts, voters) ? 1 : 0)
        && !voters.Any(voter => HasResigned(facts, voter) && ResignationAge(facts, voter) > MaxSpread);

    private static bool IsDistant(HandoverFacts facts, ulong[] voters)
    {
        var distances = new VoterDistances(facts, voters, link => link.MinRoundTrip);
        return distances.AtMost(facts.Raft.Id) is { } own && own >= MinDistance
            && distances.Followers.Any(voter => distances.AtMost(voter) * HandoverRules.MinSpeedup <= own);
    }

    private static TimeSpan? ResignationAge(HandoverFacts facts, ulong member) =>
        facts.FindView(member) is { Raft.Resignation: { } last } view ? last.Age + (facts.Own.ObservedAt - view.ObservedAt) : null;

    /// <summary>Under overload, the view that reports how the previous leader ended may never arrive.</summary>
    private static bool MayHaveResigned(HandoverFacts facts, ulong voter) =>
        HasResigned(facts, voter) || facts.FindView(voter) is null or { Raft.Role: "leader" };

    private static bool IsActiveWithFastDisk(HandoverFacts facts, ulong voter) =>
        facts.Raft.Progress.Any(member => member.Id == voter && member.RecentActive)
        && facts.FindView(voter) is { } view && !HasSlowDisk(view);

    private static bool HasSlowDisk(MemberView member) =>
        member.Raft.IsHeldByDisk || member.Storage.RunningSync >= SlowSync || member.Storage.RecentSyncLatency.P50 >= SlowSync;
}

/// <summary>What a leader keeps from one decision to the next, within one term.</summary>
internal sealed record ResignationMemory
{
    public ulong Term { get; init; }

    /// <summary>The end of its log at the last decision.</summary>
    public ulong LastIndex { get; init; }

    public bool AreOthersBehind { get; init; }

    /// <summary>The decisions that have found the commits late, and the other voters able to form a quorum.</summary>
    public int LateDecisions { get; init; }
}

/// <param name="State">Null if the leader commits in time.</param>
internal sealed record ResignationDecision(ResignationMemory Memory, LateCommitsState? State);
