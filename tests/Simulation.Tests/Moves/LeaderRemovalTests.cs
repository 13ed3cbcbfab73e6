using Microsoft.Extensions.Logging.Abstractions;
using WebEtcd.Node.Consensus;
using WebEtcd.Node.Hosting;
using WebEtcd.Node.Options;
using WebEtcd.Node.Services;
using WebEtcd.Node.Services.Members;
using WebEtcd.Raft;
using WebEtcd.Shared.Errors;
using WebEtcd.Shared.Protos;
using WebEtcd.Shared.Services;
using WebEtcd.Simulation.Tests.World;
using WebEtcd.StateMachine.Membership;

namespace WebEtcd.Simulation.Tests.Moves;

/// <summary>Removes members with the product's service, under writes. The links have 10 Mbit/s, and n1 leads.</summary>
public sealed class LeaderRemovalTests
{
    private const long BytesPerSecond = 1_250_000;

    public static MatrixTheoryData<int, bool, int, ulong> DisksAndBacklogs { get; } =
        new([400, 550, 2200], [true, false], [0, 24, 48], [1, 2]);

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    public void The_leader_of_two_hands_over_and_either_member_reports_the_removal(ulong asked)
    {
        MoveWorld world = Loaded(voters: 2);

        Task<MemberRemoveResponse> removal = Remove(world, asked, removed: 1);

        Assert.Equal([2UL], ResultOf(removal).Members.Select(member => member.ID));
        ExpectAlone(world, survivor: 2);
    }

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    public void The_follower_of_two_is_removed_without_an_election(ulong asked)
    {
        MoveWorld world = Loaded(voters: 2);
        ulong term = world.Leader!.Raft.HardState.Term;

        Assert.Equal([1UL], ResultOf(Remove(world, asked, removed: 2)).Members.Select(member => member.ID));

        ExpectAlone(world, survivor: 1);
        Assert.Equal(term, world.Leader!.Raft.HardState.Term);
    }

    [Theory]
    [Trait(Gate.Trait, Gate.Only)]
    [InlineData(1)]
    [InlineData(2)]
    public void A_link_that_is_too_busy_for_the_handover_refuses_the_removal_until_it_is_free(ulong asked)
    {
        MoveWorld world = Loaded(voters: 2, new Fault(FaultKind.Import, Host: 1, From: 35, Until: 50, Size: 24));

        Task<MemberRemoveResponse> removal = Remove(world, asked, removed: 1);

        EtcdError error = Assert.IsType<EtcdException>(removal.Exception?.InnerException).Error;
        Assert.Equal((EtcdErrors.Unhealthy.Code, EtcdErrors.Unhealthy.Message), (error.Code, error.Message));
        Assert.Contains("did not finish in time", error.Detail, StringComparison.Ordinal);
        world.RunFor(15 * WorldSettings.Second);
        Assert.All(world.Members.Values, member => Assert.Equal([1UL, 2UL], member.Life!.Raft.Membership.Voters));

        Assert.Single(ResultOf(Remove(world, asked, removed: 1)).Members);
        ExpectAlone(world, survivor: 2);
    }

    [Theory]
    [Trait(Gate.Trait, Gate.Only)]
    [InlineData(1, 550)]
    [InlineData(2, 550)]
    [InlineData(1, 2200)]
    [InlineData(2, 2200)]
    public void A_leader_with_a_slow_disk_commits_its_removal_without_a_transfer(ulong asked, int syncMs)
    {
        // The disk has only just become slow, so the median of its syncs is still low.
        MoveWorld world = Loaded(voters: 2, new Fault(FaultKind.SlowDisk, Host: 1, From: MovePlan.CalmEnd - 3, Until: 600, syncMs));
        MemberLife leader = world.Leader!;
        ulong term = leader.Raft.HardState.Term;

        Task<MemberRemoveResponse> removal = Remove(world, asked, removed: 1);

        // The simulation may end the removed member while it waits for its disk, before its caller continues.
        Assert.True(removal.IsCompletedSuccessfully || (leader.IsOver && asked == 1 && !removal.IsCompleted));
        world.RunUntil(() => !world.Members[1].IsUp);
        Assert.Equal(term, leader.Raft.HardState.Term);
        ExpectAlone(world, survivor: 2);
    }

    [Theory]
    [Trait(Gate.Trait, Gate.Only)]
    [InlineData(1, 1, 400)]
    [InlineData(2, 1, 400)]
    [InlineData(1, 2, 550)]
    [InlineData(2, 2, 550)]
    public void A_leader_whose_own_disk_can_finish_an_election_hands_over(ulong asked, ulong slow, int syncMs)
    {
        MoveWorld world = Loaded(voters: 2, new Fault(FaultKind.SlowDisk, slow, From: MovePlan.CalmEnd - 3, Until: 600, syncMs));
        MemberLife successor = world.Members[2].Life!;

        // A slow successor may need several attempts to catch up in time.
        for (int attempt = 0; attempt < 5 && !successor.IsLeader; attempt++)
        {
            Remove(world, asked, removed: 1);
        }

        Assert.True(successor.IsLeader);
        Assert.Equal(successor.Raft.HardState.Term, successor.Runtime.Consensus.State.TransferTerm);
    }

    [Fact]
    public void A_removal_that_an_earlier_release_forwards_starts_a_transfer_and_is_repeated_in_the_next_term()
    {
        MoveWorld world = Loaded(voters: 2);
        MemberLife follower = world.Members[2].Life!;
        var change = MembershipChange.OfId(MembershipChangeKind.Remove, 1);
        Proposal proposal = follower.Runtime.Consensus.Tracker.RegisterChange(change, ConfChangeType.RemoveNode, CancellationToken.None);

        MoveWorld.Post(follower, node =>
        {
            proposal.Term = node.HardState.Term;
            node.ProposeConfChange(proposal.Change!);
        });

        world.RunUntil(() => follower.IsLeader);
        Assert.Equal([1UL, 2UL], follower.Raft.Membership.Voters);
        ExpectAlone(world, survivor: 2);
    }

    [Fact]
    public void The_leader_of_three_is_removed_without_a_transfer()
    {
        MoveWorld world = Loaded(voters: 3);

        Assert.Equal(2, ResultOf(Remove(world, asked: 1, removed: 1)).Members.Count);

        world.RunUntil(() => world.Leader is not null);
        Assert.Equal(0UL, world.Leader!.Runtime.Consensus.State.TransferTerm);
    }

    [Theory]
    [Trait(Gate.Trait, Gate.Only)]
    [MemberData(nameof(DisksAndBacklogs))]
    public void No_delay_of_the_disk_and_no_backlog_of_the_link_costs_the_quorum(int syncMs, bool isOnce, int largePuts, ulong asked)
    {
        MoveWorld world = Slowed(syncMs, isOnce, largePuts);

        Remove(world, asked, removed: 1);

        Assert.True(ServesLater(world));
    }

    [Theory]
    [Trait(Gate.Trait, Gate.Only)]
    [InlineData(1200, true, 400)]
    [InlineData(550, false, 200)]
    public void A_slow_leader_is_removed_also_beside_more_puts_than_its_window_of_appends_holds(int syncMs, bool isOnce, int largePuts)
    {
        MoveWorld world = Slowed(syncMs, isOnce, largePuts, bytesPerSecond: 8 * BytesPerSecond);

        Assert.Single(ResultOf(Remove(world, asked: 1, removed: 1)).Members);

        Assert.True(ServesLater(world));
    }

    [Fact]
    [Trait(Gate.Trait, Gate.Only)]
    public void A_leader_that_exits_without_waiting_for_the_voter_is_found()
    {
        MoveWorld world = Slowed(syncMs: 550, isOnce: false, largePuts: 48);
        world.ExitsWithoutVoter = true;

        Remove(world, asked: 1, removed: 1);

        Assert.False(ServesLater(world));
    }

    [Fact]
    [Trait(Gate.Trait, Gate.Only)]
    public void A_removed_leader_exits_soon_after_the_voter_has_refused_it()
    {
        MoveWorld world = Slowed(syncMs: 1200, isOnce: true, largePuts: 48);
        MemberLife leader = world.Leader!;
        MemberLife voter = world.Members[2].Life!;

        Remove(world, asked: 1, removed: 1);
        world.RunUntil(() => voter.Raft.Membership.Voters.Count == 1);

        Assert.Equal(ExitStage.AwaitingVoter, leader.Runtime.Consensus.Exit.Stage);
        world.RunFor(WorldSettings.Second);
        Assert.True(leader.IsOver);
    }

    [Fact]
    [Trait(Gate.Trait, Gate.Only)]
    public void A_removed_leader_that_cannot_reach_the_voter_exits_after_20_seconds()
    {
        MoveWorld world = Slowed(syncMs: 1200, isOnce: true, largePuts: 48);
        MemberLife leader = world.Leader!;

        Remove(world, asked: 1, removed: 1);
        world.Members[2].Pause();

        world.RunFor(18 * WorldSettings.Second);
        Assert.False(leader.IsOver);
        world.RunFor(4 * WorldSettings.Second);
        Assert.True(leader.IsOver);
    }

    /// <summary>Returns while the last sync of the leader is a slow one.</summary>
    /// <param name="largePuts">The puts that an import keeps in flight. Twelve of them fill the link for a second.</param>
    private static MoveWorld Slowed(int syncMs, bool isOnce, int largePuts, long bytesPerSecond = BytesPerSecond)
    {
        var import = new Fault(FaultKind.Import, Host: 1, From: MovePlan.CalmEnd - 5, Until: MovePlan.CalmEnd + 15, largePuts);
        var slowDisk = new Fault(FaultKind.SlowDisk, Host: 1, From: MovePlan.CalmEnd - 3, Until: 600, syncMs);
        MoveWorld world = Loaded(voters: 2, bytesPerSecond, isOnce ? [import] : [import, slowDisk]);
        if (isOnce)
        {
            SimulatedMember leader = world.Members[1];
            leader.StallUs = syncMs * WorldSettings.Millisecond;
            world.RunUntil(() => leader.StallUs == 0);
            world.RunUntil(() => leader.Life!.Flusher.SyncEndsUs == 0);
        }

        return world;
    }

    /// <summary>Whether the other voter commits after the import has ended. A removal may also be refused.</summary>
    private static bool ServesLater(MoveWorld world)
    {
        world.RunFor(30 * WorldSettings.Second);
        RaftNode voter = world.Members[2].Life!.Raft;
        ulong commit = voter.HardState.Commit;
        world.RunFor(10 * WorldSettings.Second);
        return voter.HardState.Commit > commit && world.Members[1].IsUp == voter.Membership.Voters.Contains(1UL);
    }

    private static MoveWorld Loaded(int voters, params Fault[] faults) => Loaded(voters, BytesPerSecond, faults);

    private static MoveWorld Loaded(int voters, long bytesPerSecond, Fault[] faults)
    {
        var plan = new MovePlan([.. Enumerable.Repeat(new HostPlan(bytesPerSecond, RoundTripMs: 15), voters)], faults)
        {
            PutsPerSecond = 10,
            ClientHosts = [1, 2],
        };
        var world = new MoveWorld(plan, Variant.Product, seed: 1);
        world.Found();
        new MoveClients(world, new Outcome(plan)).Start();
        world.RunFor(MovePlan.CalmEnd * WorldSettings.Second);
        Assert.Equal(1UL, world.Leader?.MemberId);
        return world;
    }

    /// <summary>Returns the call when it has ended. A simulated member that waits for a sync of over a second ends before it answers.</summary>
    private static Task<MemberRemoveResponse> Remove(MoveWorld world, ulong asked, ulong removed)
    {
        MemberLife life = world.Members[asked].Life!;
        NodeRuntime node = life.Runtime;
        ConsensusParts consensus = node.Consensus;
        ClusterOptions options = NodeSizes.Options(world.Settings).Cluster;
        var service = new ClusterService(
            life.State, consensus.Reads, consensus.Tracker, consensus.Inbox, node.Headers,
            new MemberChangeCheck(consensus.Reads, consensus.State, life.Services.Callers),
            new ReconfigurationCheck(life.State, life.Port, node.Identity, life.Member.Time, options),
            consensus.Updates, life.Services.Updater,
            new LeaderCalls(life.Port, consensus.State, node.Clock, node.Identity),
            MoveWorld.TransferOf(life), consensus.State, life.Services.Learners, life.Services.Gate,
            life.Services.Callers, node.Clock, node.Meters, options, NullLogger<ClusterService>.Instance);
        Task<MemberRemoveResponse>? call = null;
        life.Enter(() => life.Threads.Run(() => call = service.MemberRemoveAsync(new MemberRemoveRequest { ID = removed }, CallContext.None).AsTask()));
        world.RunUntil(() => call is { IsCompleted: true } || life.IsOver);
        return call!;
    }

    private static MemberRemoveResponse ResultOf(Task<MemberRemoveResponse> ended)
    {
        Assert.True(ended.IsCompleted);
        return ended.GetAwaiter().GetResult();
    }

    private static void ExpectAlone(MoveWorld world, ulong survivor)
    {
        world.RunFor(3 * WorldSettings.Second);
        Assert.All(world.Members.Values, member => Assert.Equal(member.Id == survivor, member.IsUp));
        MemberLife life = world.Members[survivor].Life!;
        ulong commit = life.Raft.HardState.Commit;
        world.RunUntil(() => life.Raft.HardState.Commit > commit);
    }
}
