using WebEtcd.Node.Consensus;
using WebEtcd.Raft;

namespace WebEtcd.Node.Tests.Consensus;

public sealed class CatchUpHoldsTests
{
    private const ulong Follower = 2;
    private readonly CatchUpHolds _holds = new();

    [Fact]
    public void Without_a_transfer_no_entries_are_kept() =>
        Assert.Equal(900UL, _holds.FirstToKeep(Leader(Progress(Follower, ProgressState.Replicate), Progress(3, ProgressState.Probe)), 900, 0));

    [Fact]
    public void Entries_after_a_snapshot_are_kept_until_the_follower_has_caught_up()
    {
        Assert.Equal(501UL, _holds.FirstToKeep(Leader(Progress(Follower, ProgressState.Snapshot, 500)), 900, 0));
        Assert.Equal(501UL, _holds.FirstToKeep(Leader(Progress(Follower, ProgressState.Probe)), 1000, 1));
        Assert.Equal(501UL, _holds.FirstToKeep(Replicating(500), 1100, 20_000));
        Assert.Equal(601UL, _holds.FirstToKeep(Replicating(600), 1100, 45_000));
        Assert.Equal(601UL, _holds.FirstToKeep(Replicating(600), 1100, 70_000));
        Assert.Equal(1200UL, _holds.FirstToKeep(Replicating(1000), 1200, 71_000));
    }

    [Fact]
    public void A_follower_that_catches_up_from_the_log_keeps_its_entries_while_it_confirms_some()
    {
        _holds.Observe(Replicating(100), 0);
        _holds.Observe(Replicating(200), 100);
        Assert.Equal(201UL, _holds.FirstToKeep(Replicating(200), 900, 30_100));
        Assert.Equal(900UL, _holds.FirstToKeep(Replicating(200), 900, 30_101));
    }

    [Fact]
    public void Nothing_is_kept_for_a_follower_that_was_current_and_has_stopped()
    {
        _holds.Observe(Replicating(990), 0);
        _holds.Observe(Replicating(1000), 100);
        RaftStatus later = Replicating(1000) with { HardState = new HardState(1, 1, 5000), LastIndex = 5000 };
        _holds.Observe(later, 200);
        Assert.Equal(4000UL, _holds.FirstToKeep(later, 4000, 300));
    }

    [Fact]
    public void Entries_that_are_kept_anyway_are_not_reduced() =>
        Assert.Equal(400UL, _holds.FirstToKeep(Leader(Progress(Follower, ProgressState.Snapshot, 500)), 400, 0));

    [Fact]
    public void The_oldest_of_several_snapshots_counts_but_the_newest_of_one_follower()
    {
        Assert.Equal(501UL, _holds.FirstToKeep(Leader(Progress(Follower, ProgressState.Snapshot, 500), Progress(3, ProgressState.Snapshot, 700)), 900, 0));
        Assert.Equal(701UL, _holds.FirstToKeep(Leader(Progress(Follower, ProgressState.Snapshot, 800), Progress(3, ProgressState.Snapshot, 700)), 900, 1));
    }

    [Fact]
    public void Kept_entries_are_limited_in_time_and_number()
    {
        Assert.Equal(501UL, _holds.FirstToKeep(Leader(Progress(Follower, ProgressState.Snapshot, 500)), 900, 0));
        Assert.Equal(501UL, _holds.FirstToKeep(Leader(Progress(Follower, ProgressState.Probe)), 900, 30_000));
        Assert.Equal(900UL, _holds.FirstToKeep(Leader(Progress(Follower, ProgressState.Probe)), 900, 30_001));

        RaftStatus busy = Leader(Progress(Follower, ProgressState.Snapshot, 500)) with { LastIndex = 1_000_501 };
        Assert.Equal(1_000_000UL, _holds.FirstToKeep(busy, 1_000_000, 40_000));
    }

    [Fact]
    public void Nothing_is_kept_for_a_removed_member_or_by_a_former_leader()
    {
        Assert.Equal(501UL, _holds.FirstToKeep(Leader(Progress(Follower, ProgressState.Snapshot, 500)), 900, 0));
        Assert.Equal(900UL, _holds.FirstToKeep(Leader(), 900, 1));
    }

    private static MemberProgress Progress(ulong id, ProgressState state, ulong snapshot = 0) =>
        new(id, state, 10, 11, false, true, 0) { PendingSnapshot = snapshot };

    private static RaftStatus Replicating(ulong match) => Leader(Progress(Follower, ProgressState.Replicate) with { Match = match });

    private static RaftStatus Leader(params MemberProgress[] progress) =>
        new(1, new HardState(1, 1, 1000), default, 1000, 1000, 0, new ConfState(), progress);
}
