using WebEtcd.Node.Consensus;
using WebEtcd.Node.Services.Members;
using WebEtcd.Raft;
using WebEtcd.Shared.Foundation;
using WebEtcd.Shared.Observation;
using WebEtcd.Shared.Values;

namespace WebEtcd.Node.Leadership;

/// <summary>
/// Gives leadership up when <see cref="HandoverRules"/> or <see cref="ResignationRules"/> say so, and publishes why a slow leader stays.
/// </summary>
/// <param name="getOwnView">Returns the current view of this member.</param>
/// <param name="findView">Returns the last view of another member; null if that member has sent no view.</param>
internal sealed class LeaderHandover(
    HandoverRules rules,
    ResignationRules resignationRules,
    Resignation resignation,
    ConsensusState state,
    DriverInbox inbox,
    MonotonicClock clock,
    IEventSink events,
    Func<MemberView> getOwnView,
    Func<ulong, MemberView?> findView) : BackgroundService
{
    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(1);

    private HandoverMemory _memory = new();
    private ResignationMemory _resignationMemory = new();

    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        using var timer = new PeriodicTimer(Interval, clock.Time);
        while (await timer.WaitForNextTickAsync(stoppingToken))
        {
            HandOverIfSlow();
        }
    }

    /// <summary>The handover of a leader that stops. It prefers the near voters, if it knows of any. Thread-safe.</summary>
    public Task HandOverBeforeStopAsync(LeadershipTransfer transfer) =>
        transfer.HandOverAsync(Observe() is { } facts ? rules.FindNearVoters(facts) : []);

    /// <summary>Applies the rules once. Call it about once a second.</summary>
    internal void HandOverIfSlow()
    {
        if (Observe() is not { } facts)
        {
            state.SlowLeader = null;
            state.LateCommits = null;
            return;
        }

        TimeSpan delay = state.CommitDelay;
        (_resignationMemory, LateCommitsState? late) =
            resignationRules.Decide(_resignationMemory, facts, delay, resignation.ElectionTimeout);
        state.LateCommits = late is null ? null : new LateCommitsView { State = late.Value, Delay = delay };
        if (late == LateCommitsState.Resigning)
        {
            inbox.Post(node => Resign(node, facts, delay));
            return;
        }

        HandoverDecision decision = rules.Decide(_memory, facts);
        _memory = decision.Memory;
        state.SlowLeader = decision.Report;
        if (decision.Handover is not { } handover)
        {
            return;
        }

        ulong successorId = handover.Successor.MemberId;
        ClusterEventKind kind = handover.Cause == HandoverCause.SlowDisk ? ClusterEventKind.SlowDiskHandover : ClusterEventKind.DistanceHandover;
        events.Add(kind, Describe(handover, facts.Own.NameOrId()), successorId);
        inbox.Post(node =>
        {
            // The raft thread may have waited for the disk until another member led, or until an operator began a transfer.
            if (node.SoftState.Role == RaftRole.Leader && node.HardState.Term == facts.Term && node.Status().LeadTransferee == 0)
            {
                node.TransferLeader(successorId);
            }
        });
    }

    private void Resign(RaftNode node, HandoverFacts facts, TimeSpan delay)
    {
        // The raft thread may have waited since the decision.
        bool isSameLeader = node.SoftState.Role == RaftRole.Leader && node.HardState.Term == facts.Term;
        bool isStillLate = node.HardState.Commit < facts.Raft.LastIndex
            && ResignationRules.IsLate(state.CommitDelay, resignation.ElectionTimeout);
        if (isSameLeader && !node.IsSoleVoter && isStillLate)
        {
            string reason = $"an entry has waited {Units.Seconds(delay)} for a quorum";
            events.Add(ClusterEventKind.Resigned, $"{facts.Own.NameOrId()} resigns because it does not commit in time: {reason}");
            resignation.Resign(node, delay);
        }
    }

    private static string Describe(Handover handover, string leader)
    {
        string successor = handover.Successor.NameOrId();
        string own = Units.LatencyToCompare(handover.OwnLatency);
        string other = Units.LatencyToCompare(handover.SuccessorLatency);
        string reason = handover.Cause == HandoverCause.SlowDisk
            ? $"its disk is slow: half of its latest WAL syncs took {own} or longer, {other} on {successor}"
            : $"{leader} is distant: its round trip to a quorum takes at least {own}, and that of {successor} {other}";
        return $"{leader} hands leadership to {successor} because {reason}";
    }

    /// <summary>Returns null unless this member leads.</summary>
    private HandoverFacts? Observe()
    {
        if (state.Role != RaftRole.Leader || state.Status is not { SoftState.Role: RaftRole.Leader } raft)
        {
            return null;
        }

        MemberView[] others = [.. raft.Progress.Where(member => member.Id != raft.Id).Select(member => findView(member.Id)).OfType<MemberView>()];
        return new HandoverFacts(clock.NowMs, raft, state.TransferTerm == raft.HardState.Term, getOwnView(), others)
        {
            IsResignationRepeated = resignation.IsRepeated,
        };
    }
}
