using WebEtcd.Shared.Protos;
using WebEtcd.SystemTests.Client;
using WebEtcd.SystemTests.Harness;
using WebEtcd.Testing;

namespace WebEtcd.SystemTests.Memory;

/// <summary>Members whose heap is limited as in a container, under loads that are larger than their memory.</summary>
public sealed class MemoryLimitTests : ClusterTest
{
    private const int Large = MemoryLoads.LargeBytes;

    [Fact]
    public async Task A_thousand_stalled_watchers_share_large_events_and_lose_none()
    {
        ServerCluster cluster = await StartAsync(Limited(256, size: 1));
        ClusterMember member = cluster.Members[0];
        using var loads = new MemoryLoads(member);
        using EtcdStream late = member.Client.Open("etcdserverpb.Watch/Watch", cluster.Ended);
        await late.SendAsync(MemoryLoads.WatchOf(0));
        await loads.StallWatchesAsync(1000, static _ => 0);
        await MemberMetrics.UntilAsync(member, "etcd_debugging_mvcc_watcher_total", watchers => watchers == 1001);

        List<long> revisions = await loads.OverwriteAsync(clients: 1, Large, count: 30);
        Assert.Equal(30, revisions.Count);
        Assert.InRange(await MemberMetrics.ReadAsync(member, MemberMetrics.Used("events")), Large, 8 * Large);

        List<long> seen = [];
        while (seen.Count < revisions.Count)
        {
            WatchResponse? response = await late.ReceiveAsync(WatchResponse.Parser).Soon();
            Assert.All(response!.Events, change => Assert.Equal(Large, change.Kv.Value.Length));
            seen.AddRange(response.Events.Select(change => change.Kv.ModRevision));
        }

        Assert.Equal(revisions, seen);
        Assert.Equal(1001, await MemberMetrics.ReadAsync(member, "etcd_debugging_mvcc_watcher_total"));
        loads.Dispose();
        await MemberMetrics.UntilReleasedAsync(member);
    }

    [Fact]
    public async Task A_leader_outlives_writes_during_a_slow_snapshot_and_the_follower_catches_up()
    {
        ServerCluster cluster = await StartAsync(Limited(256, size: 3) with { HasFaultNetwork = true });
        ClusterMember leader = await cluster.LeaderAsync();
        ClusterMember follower = cluster.Members.First(member => member != leader);
        using var loads = new MemoryLoads(leader);
        await follower.KillAsync();
        await loads.OverwriteAsync(clients: 2, Large, count: 80);

        cluster.Network![leader.Name, follower.Name].BytesPerSecond = 2_000_000;
        double sentBefore = await MemberMetrics.ReadAsync(leader, "etcd_network_peer_sent_bytes_total");
        cluster.Launch(follower);
        await MemberMetrics.UntilAsync(leader, "etcd_network_peer_sent_bytes_total", bytes => bytes > sentBefore + (2 * Large));

        // More than the whole heap of 192 MiB.
        List<long> revisions = await loads.OverwriteAsync(clients: 4, Large, count: 220);
        Assert.InRange(revisions.Count, 200, 220);
        Assert.InRange(await MemberMetrics.ReadAsync(leader, MemberMetrics.Used("log")), 0, 40 * Large);

        cluster.Network.Heal();
        await cluster.WaitAppliedAsync(revisions.Max());
        Assert.Equal(3, cluster.Running.Count);
        await Eventually.PrintedAsync("SnapshotInstalled", () => follower.Output);
    }

    [Fact]
    public async Task A_member_with_95_percent_of_the_keys_takes_a_snapshot_with_as_many()
    {
        ServerCluster cluster = await StartAsync(Limited(256, size: 3));
        var monitor = new MemberMonitor(cluster, 256);
        await monitor.WatchAsync(FullStore.FillAsync(await cluster.LeaderAsync(), 256));
        await monitor.WatchAsync(SendSnapshotAsync(cluster, 256));
        Tell(monitor.ToString());
    }

    /// <summary>Large values leave free memory of another kind than small objects do, which the runtime does not give up by itself.</summary>
    [Fact]
    public async Task Members_full_of_long_names_outlive_large_writes_and_several_snapshots()
    {
        const int NameBytes = 10_000;
        ServerCluster cluster = await StartAsync(Limited(256, size: 3));
        var monitor = new MemberMonitor(cluster, 256);
        ClusterMember leader = await cluster.LeaderAsync();
        ClusterMember follower = cluster.Members.First(member => member != leader);
        Assert.Null(await FullStore.PutAsync(leader, 0, FullStore.KeysOf(256, NameBytes) * 95 / 100, NameBytes));
        using var loads = new MemoryLoads(leader);
        using var followerLoads = new MemoryLoads(follower);
        for (int round = 0; round < 3; round++)
        {
            await follower.PauseAsync();
            await loads.OverwriteAsync(clients: 8, Large / 2, count: 80);
            await follower.ResumeAsync();
            await monitor.WatchAsync(Task.WhenAll(
                loads.OverwriteAsync(clients: 8, Large / 2, count: 80), followerLoads.OverwriteAsync(clients: 8, Large / 2, count: 16)));
            await monitor.WatchAsync(UntilSameStoreAsync(cluster, follower));
        }

        Assert.Contains("reads waited for its key index", follower.Output, StringComparison.Ordinal);
        Tell(monitor.ToString());
    }

    [Fact]
    public async Task The_limit_of_a_voter_counts_while_it_is_down_and_it_loads_the_full_store()
    {
        const int NameBytes = 10_000;
        ServerCluster cluster = Prepare(Limited(1024, size: 3));
        ClusterMember small = cluster.Members[2];
        small.OwnFlags = ["--memory-limit=256MiB"];
        await cluster.StartAsync();
        int quotaKeys = FullStore.KeysOf(256, NameBytes);
        Assert.Null(await FullStore.PutAsync(cluster.Members[0], 0, quotaKeys / 2, NameBytes));
        await cluster.WaitAppliedAsync(await RevisionAsync(cluster.Members[0]));

        // After their restart, the others have never seen the small member.
        await Task.WhenAll(cluster.Members.Select(member => member.KillAsync()));
        await Task.WhenAll(cluster.Members.Take(2).Select(cluster.RestartAsync));
        Assert.Contains("space exceeded", await FullStore.PutAsync(cluster.Members[0], quotaKeys / 2, quotaKeys * 11 / 10, NameBytes), StringComparison.Ordinal);
        await Eventually.PrintedAsync($"MiB of memory on member {small.Name}: writes are refused", () => cluster.Members[0].Output);

        cluster.Launch(small);
        await UntilSameStoreAsync(cluster, small);
    }

    /// <summary>By default, one member has few keys. At full size, three have 95 % of their keys, and one of them needs a snapshot in each round.</summary>
    [Theory]
    [InlineData(256)]
    [InlineData(512)]
    [InlineData(1024)]
    public async Task Under_a_mix_of_loads_members_answer_truly_and_start_again(int mebibytes)
    {
        int seed = Setting("WEBETCD_TORTURE_SEED", Environment.TickCount & 0xffff);
        int rounds = Setting("WEBETCD_MEMORY_ROUNDS", 1);
        bool isFullSize = Setting("WEBETCD_MEMORY_FULL_SIZE", 0) == 1;
        Tell($"seed {seed}");
        var random = new Random(seed);
        ServerCluster cluster = Prepare(Limited(mebibytes, isFullSize ? 3 : Setting("WEBETCD_TORTURE_MEMBERS", 1)));
        using var mix = new LoadMix(cluster, connections: isFullSize ? 2000 + (4 * mebibytes) : mebibytes == 256 ? 2000 : 300, Tell);
        await cluster.StartAsync();
        var monitor = new MemberMonitor(cluster, mebibytes);
        if (isFullSize)
        {
            await monitor.WatchAsync(FullStore.FillAsync(await cluster.LeaderAsync(), mebibytes));
        }

        for (int round = 0; round < rounds; round++)
        {
            ClusterMember target = cluster.Members[random.Next(cluster.Members.Count)];
            using var loads = new MemoryLoads(target);
            await monitor.WatchAsync(mix.RunAsync(target, loads, random));
            loads.Dispose();
            await monitor.WatchAsync(MemberMetrics.UntilReleasedAsync(target));
            await monitor.WatchAsync(mix.AdmitLateCrowdAsync(target));
            ClusterMember killed = cluster.Members[random.Next(cluster.Members.Count)];
            await killed.KillAsync();
            await cluster.RestartAsync(killed);
            Tell(await loads.Ledger.CheckAndDeleteAsync(killed.Client));
            await cluster.WaitAppliedAsync(await RevisionAsync(killed));
            await target.Client.CompactAsync(new CompactionRequest { Revision = await RevisionAsync(killed) }, Eventually.Deadline);
            if (isFullSize)
            {
                await monitor.WatchAsync(SendSnapshotAsync(cluster, mebibytes));
            }
        }

        Tell(monitor.ToString());
        Assert.DoesNotContain("OutOfMemory", cluster.Output, StringComparison.Ordinal);
    }

    /// <summary>Kills a follower, writes more than the share "log" holds, and starts the follower again while a client writes.</summary>
    private static async Task SendSnapshotAsync(ServerCluster cluster, int mebibytes)
    {
        ClusterMember leader = await cluster.LeaderAsync();
        ClusterMember follower = cluster.Members.First(member => member != leader);
        await cluster.WaitAppliedAsync(await RevisionAsync(leader));
        await follower.KillAsync();
        using var loads = new MemoryLoads(leader);
        int written = 0;
        await Eventually.TrueAsync("enough writes for a snapshot", async () =>
        {
            written += (await loads.OverwriteAsync(clients: 2, Large, count: 16)).Count;
            return written >= mebibytes / 4;
        });

        cluster.Launch(follower);
        await loads.PutAsync(clients: 2, 256, count: 200);
        await UntilSameStoreAsync(cluster, follower);
        await Eventually.PrintedAsync("reads waited for its key index", () => follower.Process.Output);
        await loads.Ledger.CheckAndDeleteAsync(follower.Client);
    }

    private static async Task UntilSameStoreAsync(ServerCluster cluster, ClusterMember late)
    {
        ClusterMember other = cluster.Members.First(member => member != late);
        long revision = await RevisionAsync(other);
        await cluster.WaitAppliedAsync(revision);

        // A compaction between the two calls changes the hash.
        await Eventually.TrueAsync($"the same hash on {late.Name} and {other.Name}", async () =>
        {
            Answer<HashKVResponse>[] hashes = await Task.WhenAll(new[] { late, other }.Select(member => member.Client.HashKvAsync(0, Eventually.Deadline)));
            return hashes.All(hash => hash.IsOk) && hashes[0].Value.Hash == hashes[1].Value.Hash;
        });
    }

    private static async Task<long> RevisionAsync(ClusterMember member) =>
        (await WriteLedger.ReadAsync(member.Client, new RangeRequest { Key = MemoryLoads.KeyOf("none") })).Header.Revision;

    private static ClusterOptions Limited(int mebibytes, int size)
    {
        Assert.SkipWhen(ServerProgram.TargetIsEtcd, "etcd has no memory budget");

        // Busy processors must not cause elections.
        return new ClusterOptions { Size = size, Flags = [$"--memory-limit={mebibytes}MiB", $"--election-timeout={(size > 1 ? 2000 : 1000)}"] };
    }
}
