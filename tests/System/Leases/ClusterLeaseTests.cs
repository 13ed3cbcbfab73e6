using System.Diagnostics;
using WebEtcd.Shared.Protos;
using WebEtcd.SystemTests.Client;
using WebEtcd.SystemTests.Harness;
using WebEtcd.SystemTests.Histories;
using WebEtcd.SystemTests.Loads;
using WebEtcd.Testing;

namespace WebEtcd.SystemTests.Leases;

/// <summary>The leader keeps the leases. They can be renewed through any member, and survive the loss of the leader.</summary>
public sealed class ClusterLeaseTests : ClusterTest
{
    private const string Prefix = "leased/";

    [Fact]
    public async Task A_lease_is_kept_alive_through_a_follower_and_ends_once_when_it_is_not()
    {
        ServerCluster cluster = await StartAsync();
        ClusterMember leader = await cluster.LeaderAsync();
        ClusterMember follower = cluster.Members.First(member => member != leader);
        (long lease, TimeSpan life) = await GrantAsync(follower, 2);
        List<WatchRecorder> watchers = WatchAll(cluster);
        long lastRenewal;
        await using (var client = new KeepAliveClient(follower, lease, life))
        {
            await PutAsync(follower, lease, "a", "b");
            await client.RenewedAsync(8); // more than two lives
            Assert.Equal(2, await CountAsync(leader));
            lastRenewal = client.LastSent;
        }
        await ExpectEndAsync(cluster, watchers, lease, lastRenewal, life);
    }

    [Fact]
    public async Task A_lease_ends_once_under_the_next_leader_and_not_before_its_time()
    {
        ServerCluster cluster = await StartAsync();
        ClusterMember leader = await cluster.LeaderAsync();
        long granting = Stopwatch.GetTimestamp();
        (long lease, TimeSpan life) = await GrantAsync(leader, 4);
        await PutAsync(leader, lease, "a", "b", "c");
        List<WatchRecorder> watchers = WatchAll(cluster);
        await leader.KillAsync();
        ClusterMember next = await cluster.LeaderAsync();
        Assert.InRange((await next.Client.LeaseTimeToLiveAsync(lease)).Value.TTL, 0, 10);
        await cluster.RestartAsync(leader);
        await ExpectEndAsync(cluster, watchers, lease, granting, life);
    }

    [Fact]
    public async Task A_resumed_leader_revokes_no_lease_that_its_successor_renews()
    {
        ServerCluster cluster = await StartAsync();
        ClusterMember leader = await cluster.LeaderAsync();
        ClusterMember follower = cluster.Members.First(member => member != leader);
        (long lease, TimeSpan life) = await GrantAsync(follower, 2);
        List<WatchRecorder> watchers = WatchAll(cluster);
        long start = Stopwatch.GetTimestamp();
        await using (var client = new KeepAliveClient(follower, lease, life))
        {
            await PutAsync(follower, lease, "a");
            await client.RenewedAsync(1);
            await leader.PauseAsync();
            await cluster.LeaderAsync(but: leader);
            await Eventually.TrueAsync("a life of the lease over", () => Task.FromResult(Stopwatch.GetElapsedTime(start) > 2 * life));
            await leader.ResumeAsync();
            await client.RenewedAsync(6);
            Assert.Equal(1, await CountAsync(await cluster.LeaderAsync()));
        }
        await ExpectEndAsync(cluster, watchers, lease, start, life);
    }

    private static async Task<(long Lease, TimeSpan Life)> GrantAsync(ClusterMember member, long seconds)
    {
        LeaseGrantResponse lease = (await member.Client.LeaseGrantAsync(seconds)).Value;
        return (lease.ID, TimeSpan.FromSeconds(lease.TTL));
    }

    private static async Task PutAsync(ClusterMember member, long lease, params string[] keys)
    {
        foreach (string key in keys)
        {
            Assert.True((await member.Client.PutAsync(new PutRequest(Requests.Put(Prefix + key, "x")) { Lease = lease }, Patience.Long)).IsOk);
        }
    }

    private static List<WatchRecorder> WatchAll(ServerCluster cluster) => [.. cluster.Members.Select(member => new WatchRecorder(cluster, member, Requests.Watch(Prefix, 1)))];

    private static async Task<long> CountAsync(ClusterMember member)
        => (await member.Client.RangeAsync(new RangeRequest(Requests.List(Prefix)) { CountOnly = true }, Patience.Long)).Value.Count;

    /// <summary>The keys of a lease are deleted at one revision, which the watchers of all members receive once, and not before the lease has expired.</summary>
    private static async Task ExpectEndAsync(ServerCluster cluster, List<WatchRecorder> watchers, long lease, long renewed, TimeSpan life)
    {
        await Eventually.TrueAsync("the end of the lease", async () => await CountAsync(await cluster.LeaderAsync()) == 0);
        TimeSpan lived = Stopwatch.GetElapsedTime(renewed);
        Assert.True(lived >= life, $"the lease lived {lived.TotalMilliseconds} ms instead of {life.TotalMilliseconds} ms");
        long last = (await cluster.Members[0].Client.PutAsync(Requests.Put("end", "x"), Patience.Long)).Value.Header.Revision;
        var log = new StoreLog(await LogReader.ReadAsync(cluster.Members[0].Client, 1, last));
        Event[] deletions = log.All.Where(happened => happened.Type == Event.Types.EventType.Delete).ToArray();
        Assert.Equal(log.All.Count(happened => happened.Kv.Key.ToStringUtf8().StartsWith(Prefix, StringComparison.Ordinal)), 2 * deletions.Length);
        Assert.Single(deletions.Select(deletion => deletion.Kv.ModRevision).Distinct());
        foreach (WatchRecorder watcher in watchers)
        {
            await watcher.WaitSeenAsync(last);
            await watcher.DisposeAsync();
            Assert.Empty(WatchChecker.Check(log, watcher.Record, last));
        }
        Assert.Equal(-1, (await cluster.Members[^1].Client.LeaseTimeToLiveAsync(lease)).Value.TTL);
    }
}
