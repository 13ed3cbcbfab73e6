using WebEtcd.Node.Leadership;
using WebEtcd.Raft;
using WebEtcd.Shared.Observation;
using WebEtcd.Simulation.Tests.Clients;
using WebEtcd.Simulation.Tests.Plants;
using WebEtcd.Simulation.Tests.World;
using WebEtcd.Testing;

namespace WebEtcd.Simulation.Tests.Scenarios;

/// <summary>Clusters under load with some slow disks: checks which member leads, and how often that changes.</summary>
[Trait(Needs.Trait, Needs.Time)]
public sealed class SlowLeaderTests
{
    /// <summary>Duration of a sync on a slow disk.</summary>
    private const long SlowUs = 80 * WorldSettings.Millisecond;

    /// <summary>
    /// Time for a handover: the leader must have led with a slow disk for half a minute, and one transfer may fail.
    /// </summary>
    private const long PatienceUs = 75 * WorldSettings.Second;

    [Theory]
    [Trait(Gate.Trait, Gate.Only)]
    [InlineData(3)]
    [InlineData(5)]
    public void A_slow_disk_soon_leads_no_more_and_leadership_then_stays(int members) =>
        Assert.All(
            Enumerable.Range(SeedRange.First, LongRun.Count(quick: 1, medium: 2, large: 5)), seed => Assert.Null(Judge(members, seed, new Tampering())));

    [Theory]
    [InlineData(3)]
    [InlineData(5)]
    [Trait(Gate.Trait, Gate.Only)]
    public void Without_the_handover_the_cluster_stays_slow(int members) =>
        Assert.Contains(Enumerable.Range(1, 5), seed => Judge(members, seed, new KeptLeadership()) is not null);

    [Fact]
    [Trait(Gate.Trait, Gate.Only)]
    public void Leadership_stays_where_it_is_while_all_disks_are_slow()
    {
        SimulatedWorld world = Begin(members: 3, seed: 1, new Tampering());
        foreach (SimulatedMember member in world.Members.Values)
        {
            member.SyncDelayUs = SlowUs;
        }

        world.RunFor(PatienceUs);
        Assert.Empty(Handovers(world));
    }

    [Fact]
    [Trait(Gate.Trait, Gate.Only)]
    public void A_single_slow_sync_causes_no_handover()
    {
        SimulatedWorld world = Begin(members: 3, seed: 1, new Tampering());
        world.RunFor(HandoverRules.MinTermMs * WorldSettings.Millisecond);
        MemberLife leader = world.Leader!;
        for (int i = 0; i < 10; i++)
        {
            leader.Member.StallUs = 700 * WorldSettings.Millisecond;
            world.RunFor(5 * WorldSettings.Second);
        }

        Assert.Same(leader, world.Leader);
        Assert.Empty(Handovers(world));
    }

    [Fact]
    public void A_sole_voter_ticks_although_new_writes_arrive_during_every_sync()
    {
        const int Syncs = 100;
        SimulatedWorld world = Begin(members: 1, seed: 1, new Tampering());
        MemberLife leader = world.Leader!;
        leader.Member.SyncDelayUs = SlowUs;
        List<long> tickDelaysMs = [];

        // Simulated clients write only between two steps of the raft loop. This command is back in the inbox before each sync ends.
        void Write(RaftNode node)
        {
            tickDelaysMs.Add(leader.Runtime.Clock.NowMs - leader.Runtime.Consensus.Loop.NextStepMs);
            node.Propose([ReadOnlyMemory<byte>.Empty]);
            if (tickDelaysMs.Count < Syncs)
            {
                leader.Runtime.Consensus.Inbox.Post(Write);
            }
        }

        leader.Runtime.Consensus.Inbox.Post(Write);
        world.RunUntil(() => tickDelaysMs.Count == Syncs);
        Assert.InRange(tickDelaysMs.Max(), 1, 3 * SlowUs / WorldSettings.Millisecond);
        Assert.Same(leader, world.Leader);
    }

    /// <summary>
    /// Slows down the leader's disk, and in a cluster of five another one. Returns what is wrong with the leadership after that, or null. An ordinary
    /// election may happen before the handover.
    /// </summary>
    private static string? Judge(int members, int seed, Tampering tampering)
    {
        SimulatedWorld world = Begin(members, seed, tampering);
        MemberLife slow = world.Leader!;
        slow.Member.SyncDelayUs = SlowUs;
        if (members > 3)
        {
            world.Members.Values.First(member => member != slow.Member).SyncDelayUs = SlowUs;
        }

        world.RunFor(PatienceUs);
        if (world.Leader is not { Member.SyncDelayUs: 0 })
        {
            return $"{world.Leader?.Member} still leads";
        }

        world.RunFor(PatienceUs);
        string[] handovers = [.. Handovers(world)];
        return handovers.Length > 1 || world.Leader is not { Member.SyncDelayUs: 0 } ? $"{world.Leader?.Member} leads after {string.Join("; ", handovers)}" : null;
    }

    private static SimulatedWorld Begin(int members, int seed, Tampering tampering)
    {
        var world = new SimulatedWorld(seed, WorldSettings.Quiet(members, comparesDisks: true), tampering);
        world.Found();
        world.RunUntil(() => world.Leader is not null);
        var requests = new RequestMaker(world.Scheduler, world.Settings.Keys);
        for (int client = 1; client <= 3; client++)
        {
            new Writer(world, requests, client).Start();
        }

        return world;
    }

    private static IEnumerable<string> Handovers(SimulatedWorld world) => world.Members.Values
        .SelectMany(member => member.Life!.Observation.Events.After(0))
        .Where(item => item.Kind == ClusterEventKind.SlowDiskHandover)
        .Select(item => item.Text);
}
