using System.Collections.Concurrent;
using System.Diagnostics;
using WebEtcd.Bench.Disks;
using WebEtcd.Client;
using WebEtcd.Shared.Protos;
using WebEtcd.SystemTests.Harness;
using WebEtcd.SystemTests.Histories;
using WebEtcd.SystemTests.Loads;
using WebEtcd.SystemTests.Memory;

namespace WebEtcd.SystemTests.Faults;

/// <summary>
/// The syncs of real members hang. <c>WEBETCD_HANG_SECONDS</c> sets the length of the two long hangs under full load and the smallest memory limit.
/// </summary>
public sealed class HangingDiskTests : ClusterTest
{
    private const int LimitMiB = 256;
    private const int Writes = 200;

    /// <summary>More than a member may be ahead of its disk. If the time of a long hang allows it, as much as the memory limit is written.</summary>
    private const int MinLargeMiB = 16;

    [Fact]
    public async Task Long_hangs_and_elections_and_kills_during_hangs_lose_no_write_and_no_lease()
    {
        Assert.SkipWhen(ServerProgram.TargetIsEtcd, "etcd has no memory budget, and answers nothing ahead of its disk");
        SkipWithoutSlowDisks();

        // Busy processors must not cause elections.
        string[] flags = [$"--memory-limit={LimitMiB}MiB", "--election-timeout=2000"];
        ServerCluster cluster = await StartAsync(new ClusterOptions { HasSlowDisks = true, Flags = flags });
        var monitor = new MemberMonitor(cluster, LimitMiB);
        await monitor.WatchAsync(RunFaultsAsync(cluster));
        Tell(monitor.ToString());
    }

    [Fact]
    public async Task No_put_succeeds_while_the_syncs_of_a_quorum_hang()
    {
        SkipWithoutSlowDisks();
        ServerCluster cluster = await StartAsync(new ClusterOptions { HasSlowDisks = true, Flags = ["--election-timeout=2000"] });
        foreach (bool hasLeaderSoundDisk in (bool[])[true, false])
        {
            await PutEverywhereAsync(cluster);
            ClusterMember leader = await cluster.LeaderAsync();
            ClusterMember sound = cluster.Members.First(member => (member == leader) == hasLeaderSoundDisk);
            List<SlowDisk> disks = [.. cluster.Members.Where(member => member != sound).Select(member => member.Disk!)];
            disks.ForEach(disk => disk.IsHanging = true);

            // The members are ahead of their disks for all that time: they fall silent only after five seconds.
            Client.Answer<PutResponse>[] answers = await Task.WhenAll(
                cluster.Members.Select(member => member.Client.PutAsync(Requests.Put("unsynced", member.Name), TimeSpan.FromSeconds(3))));

            Assert.All(answers, answer => Assert.False(answer.IsOk, $"a put was acknowledged that only {sound.Name} could have synced"));
            await Eventually.TrueAsync("a waiting sync on both disks", () => Task.FromResult(disks.TrueForAll(disk => disk.WaitingSyncs > 0)));
            disks.ForEach(disk => disk.IsHanging = false);
        }
        await PutEverywhereAsync(cluster);
    }

    [Fact]
    public async Task A_cluster_keeps_all_guarantees_during_each_fault_of_its_disks()
    {
        SkipWithoutSlowDisks();
        int seed = Setting("WEBETCD_TORTURE_SEED", Environment.TickCount & 0xffff);
        ServerCluster cluster = await StartAsync(new ClusterOptions { HasSlowDisks = true });
        await using var run = FaultRun.Start(cluster, new TrafficOptions { Clients = 16 }, seed);
        var faults = new FaultPool(run, new Random(seed));
        await faults.MakeEachOfDisksAsync();
        await run.CheckAsync();
        Tell($"seed {seed}: {faults.Summary}; {run.Summary}");
    }

    private static Task PutEverywhereAsync(ServerCluster cluster) => Task.WhenAll(cluster.Members.Select(member => Eventually.TrueAsync(
        $"a put at {member.Name}", async () => (await member.Client.PutAsync(Requests.Put("synced", member.Name), Eventually.Deadline)).IsOk)));

    private static async Task RunFaultsAsync(ServerCluster cluster)
    {
        var clock = Stopwatch.StartNew();
        await using var leases = new LeaseHolders(cluster);
        await using var load = new ChainLoad(cluster);
        async Task CheckAsync(string fault)
        {
            await load.CheckAsync();
            await load.AcknowledgedAsync(Writes);
            Tell($"{clock.Elapsed.TotalSeconds:F0} s, after {fault}: {load}");
            await leases.CheckAsync();
            await leases.AddAsync();
        }
        await CheckAsync("the start");

        await HangLongAsync(await HangAsync(cluster, load, ofLeader: false), load);
        await CheckAsync("a long hang of a follower");
        await HangLongAsync(await HangAsync(cluster, load, ofLeader: true), load);
        await CheckAsync("a long hang of the leader");
        await ReplaceHangingLeaderAsync(cluster, load);
        await CheckAsync("an election during a hang of the leader");
        await ElectBesideHangingFollowerAsync(cluster, load);
        await CheckAsync("an election during a hang of a follower");
        await KillHangingLeaderAsync(cluster, load);
        await CheckAsync("a kill of the hanging leader");

        // Without a quorum, a client keeps its lease only if the machine starts processes quickly.
        await leases.DisposeAsync();
        await KillAllDuringHangAsync(cluster, load);
        await load.CheckAsync();
        await load.AcknowledgedAsync(Writes);
        await load.StopAsync();
        await Eventually.TrueAsync("the same hash on all members", async () =>
        {
            uint[] hashes = await Task.WhenAll(cluster.Members.Select(async member => (await member.Client.HashKvAsync(0, Eventually.Deadline)).Value.Hash));
            return hashes.Distinct().Count() == 1;
        });
    }

    /// <summary>Returns a member that has acknowledged a write which is not on its disk. On a busy machine, that can take several hangs.</summary>
    private static Task<ClusterMember> HangAsync(ServerCluster cluster, ChainLoad load, bool ofLeader) =>
        Eventually.GetAsync("a write that a member acknowledges while its sync hangs", async () =>
        {
            ClusterMember leader = await cluster.LeaderAsync();
            ClusterMember member = ofLeader ? leader : cluster.Members.First(other => other != leader);
            SlowDisk disk = member.Disk!;
            disk.IsHanging = true;
            await load.UntilAsync($"a sync of {member.Name}", () => disk.WaitingSyncs > 0);
            if (await load.TryWriteAsync(member) && await cluster.LeaderAsync() == leader)
            {
                return member;
            }
            disk.IsHanging = false;
            await load.CheckAsync();
            return null;
        });

    private static async Task HangLongAsync(ClusterMember hanging, ChainLoad load)
    {
        var length = TimeSpan.FromSeconds(Setting("WEBETCD_HANG_SECONDS", 10));
        var clock = Stopwatch.StartNew();
        long mebibytes = await load.WriteLargeAsync(stored => stored >= (clock.Elapsed < length ? LimitMiB : MinLargeMiB));
        while (clock.Elapsed < length)
        {
            await load.AcknowledgedAsync(Writes);
        }
        hanging.Disk!.IsHanging = false;
        Tell($"{hanging.Name} hung for {clock.Elapsed.TotalSeconds:F0} s, in which {mebibytes} MiB of large values were written");
    }

    /// <summary>Without large values, the leader stays ahead of its disk for longer before it falls silent.</summary>
    private static async Task ReplaceHangingLeaderAsync(ServerCluster cluster, ChainLoad load)
    {
        ClusterMember hanging = await HangAsync(cluster, load, ofLeader: true);
        await cluster.LeaderAsync(but: hanging);
        await Eventually.TrueAsync("metrics in which the old leader does not lead", async () =>
            (await hanging.Process.Http.GetStringAsync("/metrics")).Contains("\netcd_server_is_leader 0", StringComparison.Ordinal));
        await load.AcknowledgedAsync(Writes);
        hanging.Disk!.IsHanging = false;
    }

    private static async Task ElectBesideHangingFollowerAsync(ServerCluster cluster, ChainLoad load)
    {
        ClusterMember hanging = await HangAsync(cluster, load, ofLeader: false);
        ClusterMember leader = await cluster.LeaderAsync(but: hanging);
        ClusterMember next = cluster.Members.Single(member => member != hanging && member != leader);
        await Eventually.TrueAsync($"{next.Name} as the leader", async () =>
        {
            await leader.Client.MoveLeaderAsync(next.Id, Eventually.Deadline);
            return await cluster.LeaderAsync() == next;
        });
        await load.AcknowledgedAsync(Writes);
        hanging.Disk!.IsHanging = false;
    }

    private static async Task KillHangingLeaderAsync(ServerCluster cluster, ChainLoad load)
    {
        ClusterMember hanging = await HangAsync(cluster, load, ofLeader: true);
        await load.AcknowledgedAsync(Writes);
        await hanging.KillAsync();
        hanging.Disk!.IsHanging = false;
        await cluster.RestartAsync(hanging);
    }

    /// <summary>The first quorum afterwards includes the member that has lost writes which it acknowledged.</summary>
    private static async Task KillAllDuringHangAsync(ServerCluster cluster, ChainLoad load)
    {
        ClusterMember hanging = await HangAsync(cluster, load, ofLeader: false);
        ClusterMember leader = await cluster.LeaderAsync(but: hanging);
        await load.AcknowledgedAsync(Writes);
        await Task.WhenAll(cluster.Members.Select(member => member.KillAsync()));
        hanging.Disk!.IsHanging = false;
        await Task.WhenAll(cluster.Members.Where(member => member != leader).Select(cluster.RestartAsync));
        await load.CheckAsync();
        await cluster.RestartAsync(leader);
    }

    /// <summary>Clients that know all members, each with a key under a lease of 15 s.</summary>
    private sealed class LeaseHolders(ServerCluster cluster) : IAsyncDisposable
    {
        private const string Prefix = "held/";
        private const int ClientsPerFault = 8;

        private readonly ConcurrentBag<EtcdClient> _clients = [];
        private readonly ConcurrentBag<EtcdLease> _leases = [];

        /// <summary>A client begins at a random member, and leaves a silent one. So only new clients call a member that has hung before.</summary>
        public Task AddAsync() => Task.WhenAll(Enumerable.Range(0, ClientsPerFault).Select(async _ =>
        {
            var client = new EtcdClient(new EtcdClientOptions { Endpoints = cluster.Endpoints, CallTimeout = Eventually.Deadline });
            _clients.Add(client);
            EtcdLease lease = await client.GrantLeaseAsync(TimeSpan.FromSeconds(15));
            _leases.Add(lease);
            var put = new PutRequest(Requests.Put($"{Prefix}{lease.Id}", "1")) { Lease = lease.Id };
            await Eventually.TrueAsync("a key with a lease", async () => (await cluster.Members[0].Client.PutAsync(put, Eventually.Deadline)).IsOk);
        }));

        public async Task CheckAsync()
        {
            Assert.All(_leases, lease => Assert.False(lease.Lost.IsCancellationRequested, "a client has lost its lease"));
            RangeResponse held = await WriteLedger.ReadAsync(cluster.Members[0].Client, Requests.List(Prefix));
            Assert.Equal(_leases.Count, held.Count);
        }

        public async ValueTask DisposeAsync()
        {
            while (_clients.TryTake(out EtcdClient? client))
            {
                await client.DisposeAsync();
            }
        }
    }
}
