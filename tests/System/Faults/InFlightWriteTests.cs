using System.Diagnostics;
using Google.Protobuf;
using WebEtcd.Shared.Protos;
using WebEtcd.SystemTests.Harness;
using WebEtcd.SystemTests.Loads;
using WebEtcd.SystemTests.Metrics;
using WebEtcd.SystemTests.Upgrades;
using WebEtcd.Testing;

namespace WebEtcd.SystemTests.Faults;

/// <summary>
/// Writes that are under way when the leader dies succeed, once. Only a write that was sent to the dead member itself may fail, since its connection
/// breaks. <c>WEBETCD_LEADER_KILLS</c> sets the number of killed leaders.
/// </summary>
public sealed class InFlightWriteTests : ClusterTest
{
    private const int Writers = 16;

    [Fact]
    public async Task Writes_of_many_clients_are_answered_once_when_leaders_are_killed()
    {
        int kills = Setting("WEBETCD_LEADER_KILLS", 3);
        ServerCluster cluster = await StartAsync();
        using var stop = new CancellationTokenSource();
        KeyWriter[] writers = [.. Enumerable.Range(0, Writers).Select(number => new KeyWriter(number, cluster, new Random(number)))];
        var running = Task.WhenAll(writers.Select(writer => Task.Run(() => writer.RunAsync(stop.Token))));
        for (int i = 0; i < kills; i++)
        {
            await AllWriteAsync(writers, Stopwatch.GetTimestamp());
            ClusterMember leader = await cluster.LeaderAsync();
            Array.ForEach(writers, writer => writer.Victim = leader);
            await leader.KillAsync();
            await AllWriteAsync(writers, Stopwatch.GetTimestamp());
            await cluster.RestartAsync(leader);
            Array.ForEach(writers, writer => writer.Victim = null);
        }

        await stop.CancelAsync();
        await running;
        await CheckAsync(cluster, kills, writers);
    }

    [Fact]
    public async Task A_write_that_only_a_dead_leader_received_succeeds_once()
    {
        int kills = Setting("WEBETCD_LEADER_KILLS", 3);
        ServerCluster cluster = await StartAsync();
        var writer = new KeyWriter(0, cluster, new Random(0));
        for (int i = 0; i < kills; i++)
        {
            ClusterMember leader = await cluster.LeaderAsync();
            await WriteToStoppedLeaderAsync(cluster, writer, leader, leader.KillAsync);
            await cluster.RestartAsync(leader);
        }

        await CheckAsync(cluster, kills, writer);
    }

    [Fact]
    public async Task A_write_that_was_sent_to_a_stopped_leader_does_not_happen_again_when_it_goes_on()
    {
        int pauses = Setting("WEBETCD_LEADER_PAUSES", 2);
        ServerCluster cluster = await StartAsync();
        var writer = new KeyWriter(0, cluster, new Random(0));
        for (int i = 0; i < pauses; i++)
        {
            await WriteDuringPauseAsync(cluster, writer, await cluster.LeaderAsync());
        }

        await CheckAsync(cluster, pauses, writer);
    }

    [Fact]
    public async Task A_write_that_was_sent_to_a_stopped_leader_of_a_released_version_happens_once()
    {
        int pauses = Setting("WEBETCD_LEADER_PAUSES", 2);
        ServerCluster cluster = await StartAsync(new ClusterOptions { Program = ServerProgram.Released() });
        await cluster.UpgradeAsync(cluster.Members[0]);
        var writer = new KeyWriter(0, cluster, new Random(0));
        for (int i = 0; i < pauses; i++)
        {
            ClusterMember released = cluster.Members[1 + (i % 2)];
            await cluster.LeadAsync(released);
            await WriteDuringPauseAsync(cluster, writer, released);
        }

        await CheckAsync(cluster, pauses, writer);
    }

    /// <summary>A follower forwards a write to a leader that is suspended until there is another one, and then resumed.</summary>
    private static async Task WriteDuringPauseAsync(ServerCluster cluster, KeyWriter writer, ClusterMember leader)
    {
        await WriteToStoppedLeaderAsync(cluster, writer, leader, static () => Task.CompletedTask);
        await leader.ResumeAsync();

        // The old leader processes the write before the next request.
        writer.Through = leader;
        await writer.WriteAsync();
    }

    /// <summary>Suspends the leader, lets a follower forward a write to it, and runs <paramref name="end"/> while the write waits.</summary>
    private static async Task WriteToStoppedLeaderAsync(ServerCluster cluster, KeyWriter writer, ClusterMember leader, Func<Task> end)
    {
        ClusterMember follower = cluster.Members.First(member => member != leader);
        writer.Through = follower;
        await writer.WriteAsync();
        await leader.PauseAsync();
        Task write = writer.WriteAsync();
        await Eventually.TrueAsync(
            "the write waits", async () => write.IsCompleted || (await Exposition.OfAsync(follower.Process.Http)).Value("etcd_server_proposals_pending") > 0);
        await end();
        await write;
    }

    private static Task AllWriteAsync(KeyWriter[] writers, long since) =>
        Eventually.TrueAsync("a write of every client", () => Task.FromResult(writers.All(writer => writer.HasWrittenSince(since))));

    /// <summary>Every write got a response, each key was written once, and no member has other keys.</summary>
    private static async Task CheckAsync(ServerCluster cluster, int rounds, params KeyWriter[] writers)
    {
        string[] failures = [.. writers.SelectMany(writer => writer.Failures)];
        string[] written = [.. writers.SelectMany(writer => writer.Written)];
        string[] broken = [.. writers.SelectMany(writer => writer.Broken)];
        Tell($"{rounds} rounds: {written.Length} writes answered, {failures.Length} failed, {broken.Length} lost their own member, longest wait {writers.Max(writer => writer.LongestWait).TotalMilliseconds:F0} ms");
        Assert.True(failures.Length == 0, $"{failures.Length} writes failed:\n{string.Join('\n', failures.Take(20))}");

        var all = new RangeRequest { Key = ByteString.CopyFromUtf8(KeyWriter.Prefix), RangeEnd = ByteString.CopyFromUtf8("writer0") };
        KeyValue[] kvs = [.. (await cluster.Members[0].Client.RangeAsync(all, Patience.Long)).Value.Kvs];
        Assert.Empty(kvs.Where(kv => kv.Version != 1).Select(kv => $"{kv.Key.ToStringUtf8()} was written {kv.Version} times"));
        HashSet<string> keys = [.. kvs.Select(kv => kv.Key.ToStringUtf8())];
        Assert.Empty(written.Where(key => !keys.Contains(key)));
        Assert.Empty(keys.Except(written).Except(broken));
    }
}
