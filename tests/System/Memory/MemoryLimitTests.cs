using System.Globalization;
using System.Text.RegularExpressions;
using WebEtcd.Shared.Protos;
using WebEtcd.SystemTests.Client;
using WebEtcd.SystemTests.Harness;
using WebEtcd.Testing;

namespace WebEtcd.SystemTests.Memory;

/// <summary>Members whose heap is limited as in a container, under loads that are larger than their memory.</summary>
public sealed class MemoryLimitTests : ClusterTest
{
    private const int Large = MemoryLoads.LargeBytes;

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Fact]
    public async Task A_thousand_stalled_watchers_share_large_events_and_lose_none()
    {
        ServerCluster cluster = await StartAsync(Limited(256, size: 1));
        ClusterMember member = cluster.Members[0];
        using var loads = new MemoryLoads(member);
        using EtcdStream late = member.Client.Open("etcdserverpb.Watch/Watch", cluster.Ended);
        await late.SendAsync(MemoryLoads.WatchOf(0));
        await loads.StallWatchesAsync(1000, static _ => 0);
        await UntilMetricAsync(member, "etcd_debugging_mvcc_watcher_total", watchers => watchers == 1001);

        List<long> revisions = await loads.PutAsync(clients: 1, Large, count: 30);
        Assert.Equal(30, revisions.Count);
        Assert.InRange(await MetricAsync(member, Used("events")), Large, 8 * Large);

        List<long> seen = [];
        while (seen.Count < revisions.Count)
        {
            WatchResponse? response = await late.ReceiveAsync(WatchResponse.Parser).Soon();
            Assert.All(response!.Events, change => Assert.Equal(Large, change.Kv.Value.Length));
            seen.AddRange(response.Events.Select(change => change.Kv.ModRevision));
        }

        Assert.Equal(revisions, seen);
        Assert.Equal(1001, await MetricAsync(member, "etcd_debugging_mvcc_watcher_total"));
        loads.Dispose();
        await UntilReleasedAsync(member);
    }

    [Fact]
    public async Task A_leader_outlives_writes_during_a_slow_snapshot_and_the_follower_catches_up()
    {
        ServerCluster cluster = await StartAsync(Limited(256, size: 3) with { HasFaultNetwork = true });
        ClusterMember leader = await cluster.LeaderAsync();
        ClusterMember follower = cluster.Members.First(member => member != leader);
        using var loads = new MemoryLoads(leader);
        await follower.KillAsync();
        await loads.PutAsync(clients: 2, Large, count: 80);

        cluster.Network![leader.Name, follower.Name].BytesPerSecond = 2_000_000;
        double sentBefore = await MetricAsync(leader, "etcd_network_peer_sent_bytes_total");
        cluster.Launch(follower);
        await UntilMetricAsync(leader, "etcd_network_peer_sent_bytes_total", bytes => bytes > sentBefore + (2 * Large));

        // More than the whole heap of 192 MiB.
        List<long> revisions = await loads.PutAsync(clients: 4, Large, count: 220);
        Assert.InRange(revisions.Count, 200, 220);
        Assert.InRange(await MetricAsync(leader, Used("log")), 0, 40 * Large);

        cluster.Network.Heal();
        await cluster.WaitAppliedAsync(revisions.Max());
        Assert.Equal(3, cluster.Running.Count);
        await Eventually.PrintedAsync("SnapshotInstalled", () => follower.Output);
    }

    [Theory]
    [InlineData(256)]
    [InlineData(512)]
    [InlineData(1024)]
    public async Task Under_a_mix_of_loads_members_answer_and_start_again(int mebibytes)
    {
        int seed = Setting("WEBETCD_TORTURE_SEED", Environment.TickCount & 0xffff);
        int rounds = Setting("WEBETCD_MEMORY_ROUNDS", 1);
        Tell($"seed {seed}");
        var random = new Random(seed);
        ServerCluster cluster = await StartAsync(Limited(mebibytes, Setting("WEBETCD_TORTURE_MEMBERS", 1)));
        for (int round = 0; round < rounds; round++)
        {
            ClusterMember target = cluster.Members[random.Next(cluster.Members.Count)];
            Task<long> mix = RunMixAsync(target, random);
            while (!mix.IsCompleted)
            {
                await AssertAllAliveAsync(cluster);
                await Task.WhenAny(mix, Task.Delay(200, Cancellation));
            }

            long revision = await mix;
            await UntilReleasedAsync(target);
            await AssertAllAliveAsync(cluster);
            ClusterMember killed = cluster.Members[random.Next(cluster.Members.Count)];
            await killed.KillAsync();
            await cluster.RestartAsync(killed);
            await cluster.WaitAppliedAsync(revision);
            await target.Client.CompactAsync(new CompactionRequest { Revision = revision }, Eventually.Deadline);
        }

        Assert.DoesNotContain("OutOfMemory", cluster.Output, StringComparison.Ordinal);
    }

    /// <summary>Stalled clients first, in any order, then all kinds of writers at once. Returns the last acknowledged revision.</summary>
    private static async Task<long> RunMixAsync(ClusterMember member, Random random)
    {
        using var loads = new MemoryLoads(member);
        List<long> history = await loads.PutAsync(clients: 8, Large, count: 32);
        long[] starts = random.GetItems(history.ToArray(), 200);
        int[] counts = [.. Enumerable.Range(0, 6).Select(_ => random.Next(50, 100))];
        Func<Task>[] stalls =
        [
            () => loads.StallWatchesAsync(10 * counts[0], static _ => 0),
            () => loads.StallWatchesAsync(2 * counts[1], number => starts[number]),
            () => loads.StallHttpWatchesAsync(2 * counts[2]),
            () => loads.StallReadsAsync(3 * counts[3]),
            () => loads.StallPutsAsync(counts[4] / 15),
        ];
        random.Shuffle(stalls);
        foreach (Func<Task> stall in stalls)
        {
            await stall();
        }

        Task<List<long>> large = loads.PutAsync(clients: 64, Large, count: 64 + counts[5]);
        Task<List<long>> medium = loads.PutAsync(clients: 16, 32 << 10, count: 500);
        Task<List<long>> small = loads.PutAsync(clients: 8, 256, count: 500);
        await Task.WhenAll(large, medium, small, loads.PutOverHttpAsync(32));
        Tell($"acknowledged: {(await large).Count} large, {(await medium).Count} medium and {(await small).Count} small puts");
        Assert.NotEmpty(await large);
        return (await large).Concat(await medium).Concat(await small).Max();
    }

    private static ClusterOptions Limited(int mebibytes, int size)
    {
        Assert.SkipWhen(ServerProgram.TargetIsEtcd, "etcd has no memory budget");

        // Busy processors must not cause elections.
        return new ClusterOptions { Size = size, Flags = [$"--memory-limit={mebibytes}MiB", $"--election-timeout={(size > 1 ? 2000 : 1000)}"] };
    }

    private static async Task AssertAllAliveAsync(ServerCluster cluster)
    {
        foreach (ClusterMember member in cluster.Members)
        {
            using HttpResponseMessage response = await member.Process.Http.GetAsync(new Uri("/livez", UriKind.Relative), Cancellation);
            Assert.True(response.IsSuccessStatusCode, $"/livez of {member.Name}: {response.StatusCode}");
        }
    }

    /// <summary>Fails if a share has lost bytes for ever.</summary>
    private static async Task UntilReleasedAsync(ClusterMember member)
    {
        foreach (string share in (string[])["requests", "writes", "peers", "responses", "events"])
        {
            await UntilMetricAsync(member, Used(share), bytes => bytes == 0);
        }
    }

    private static string Used(string share) => $"webetcd_memory_share_used_bytes{{share=\"{share}\"}}";

    private static Task UntilMetricAsync(ClusterMember member, string name, Func<double, bool> holds) =>
        Eventually.TrueAsync($"the expected value of {name}", async () => holds(await MetricAsync(member, name)));

    /// <summary>The sum of all samples whose name and labels begin with the text.</summary>
    private static async Task<double> MetricAsync(ClusterMember member, string name)
    {
        string page = await member.Process.Http.GetStringAsync(new Uri("/metrics", UriKind.Relative), Cancellation);
        Assert.Contains(name.Split('{')[0], page, StringComparison.Ordinal);
        return Regex.Matches(page, $@"^{Regex.Escape(name)}\S* (\S+)$", RegexOptions.Multiline)
            .Sum(sample => double.Parse(sample.Groups[1].Value, CultureInfo.InvariantCulture));
    }
}
