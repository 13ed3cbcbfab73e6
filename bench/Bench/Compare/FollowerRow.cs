using System.Diagnostics;
using System.Net;
using WebEtcd.Bench.Scenarios;

namespace WebEtcd.Bench.Compare;

/// <summary>A follower is killed, misses writes, and is started again.</summary>
internal static class FollowerRow
{
    private const int Members = 3;
    private static readonly TimeSpan Deadline = TimeSpan.FromMinutes(3);

    /// <summary>Returns the time in milliseconds from the restart of the follower until its state has reached the leader's revision.</summary>
    public static async Task<Sample> MeasureAsync(Measurement measurement)
    {
        int[] ports = ServerProcess.FreePorts(2 * Members);
        var running = Enumerable.Range(0, Members).ToDictionary(member => member, Launch);
        try
        {
            foreach (ServerProcess? member in running.Values)
            {
                await member.WaitHealthyAsync();
            }
            int leader = await FindLeaderAsync(running);
            int follower = running.Keys.First(member => member != leader);
            running.Remove(follower, out ServerProcess? killed);
            killed!.Dispose();
            DnsEndPoint server = running[leader].Endpoint;
            await Measurement.PreloadAsync(server, StartupRows.PreloadOptions(measurement, server));
            using GrpcCaller caller = await GrpcCaller.ConnectAsync(server);
            long revision = await Revisions.NewestAsync(caller);
            var clock = Stopwatch.StartNew();
            running.Add(follower, Launch(follower));
            await Revisions.WaitForAsync(running[follower].Endpoint, revision, Deadline);
            return new Sample(clock.Elapsed.TotalMilliseconds);
        }
        finally
        {
            foreach (ServerProcess? member in running.Values)
            {
                member.Dispose();
            }
        }

        ServerProcess Launch(int member) => measurement.Launch(ports[member], member, ports[Members..]);
    }

    private static async Task<int> FindLeaderAsync(Dictionary<int, ServerProcess> members)
    {
        foreach ((int number, ServerProcess? member) in members)
        {
            if (await member.IsLeaderAsync())
            {
                return number;
            }
        }
        throw new IOException("no member is the leader");
    }
}
