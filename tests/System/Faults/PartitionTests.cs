using WebEtcd.SystemTests.Client;
using WebEtcd.SystemTests.Harness;
using WebEtcd.SystemTests.Histories;
using WebEtcd.SystemTests.Loads;

namespace WebEtcd.SystemTests.Faults;

/// <summary>All partitions that are possible among three members.</summary>
public sealed class PartitionTests : ClusterTest
{
    private const int Writes = 120;
    private static readonly TimeSpan ReadTimeout = TimeSpan.FromSeconds(2);

    [Fact]
    public async Task An_isolated_leader_steps_down_and_serves_no_stale_reads()
    {
        await using FaultRun run = await StartRunAsync();
        ClusterMember leader = await run.Cluster.LeaderAsync();
        run.Network.Isolate(leader.Name);
        await run.Cluster.LeaderAsync(but: leader);
        await run.History.AcknowledgedAsync(Writes);
        StoreOperation old = await run.History.RunAsync(100, leader, Requests.List(TrafficOptions.Prefix, true), Eventually.Deadline);
        Assert.Equal(Outcome.Ok, old.Outcome);
        await run.History.RunAsync(100, leader, Requests.List(TrafficOptions.Prefix), ReadTimeout);
        run.Network.Heal();
        await run.History.AcknowledgedAsync(Writes);
        await CheckAsync(run);

        // A serializable read on the isolated member returns old data. As a linearizable read, it would be an error, which shows that the checker works.
        var log = new StoreLog(await LogReader.ReadAsync(leader.Client, 1, run.LastRevision));
        IEnumerable<StoreOperation> pretended = run.History.Operations.Select(operation => ReferenceEquals(operation, old) ? operation with { Request = Requests.List(TrafficOptions.Prefix) } : operation);
        Assert.Contains(HistoryChecker.Check(log, [.. pretended]), violation => violation.Rule == "Stale read");
    }

    [Fact]
    public async Task A_cluster_continues_with_any_single_broken_link()
    {
        await using FaultRun run = await StartRunAsync();
        string[] names = run.Cluster.Members.Select(member => member.Name).ToArray();
        for (int i = 0; i < names.Length; i++)
        {
            run.Network.Cut(names[i], names[(i + 1) % names.Length]);
            await run.Cluster.LeaderAsync();
            await run.History.AcknowledgedAsync(Writes);
            run.Network.Heal();
        }
        await run.History.AcknowledgedAsync(Writes);
        await CheckAsync(run);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_leader_with_a_one_way_connection_is_replaced(bool isDeaf)
    {
        await using FaultRun run = await StartRunAsync();
        ClusterMember leader = await run.Cluster.LeaderAsync();
        foreach (ClusterMember? other in run.Cluster.Members.Where(member => member != leader))
        {
            run.Network.CutOneWay(isDeaf ? other.Name : leader.Name, isDeaf ? leader.Name : other.Name);
        }
        await run.Cluster.LeaderAsync(but: leader);
        await run.History.AcknowledgedAsync(Writes);
        run.Network.Heal();
        await run.History.AcknowledgedAsync(Writes);
        await CheckAsync(run);
    }

    [Fact]
    public async Task A_slow_follower_does_not_hold_up_the_others()
    {
        await using FaultRun run = await StartRunAsync();
        ClusterMember leader = await run.Cluster.LeaderAsync();
        run.Network.Slow(run.Cluster.Members.First(member => member != leader).Name, TimeSpan.FromMilliseconds(150));
        await run.History.AcknowledgedAsync(Writes);
        Assert.Equal(leader, await run.Cluster.LeaderAsync());
        run.Network.Heal();
        await run.History.AcknowledgedAsync(Writes);
        await CheckAsync(run);
    }

    private static async Task CheckAsync(FaultRun run)
    {
        await run.CheckAsync();
        Tell($"seed {run.Seed}: {run.Summary}");
    }

    private async Task<FaultRun> StartRunAsync()
    {
        ServerCluster cluster = await StartAsync(new ClusterOptions { HasFaultNetwork = true });
        var run = FaultRun.Start(cluster, new TrafficOptions { Clients = 12 }, Setting("WEBETCD_TORTURE_SEED", Environment.TickCount & 0xffff));
        await run.History.AcknowledgedAsync(Writes);
        return run;
    }
}
