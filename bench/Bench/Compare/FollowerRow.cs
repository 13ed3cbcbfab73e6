using System.Diagnostics;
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
        using ServerGroup group = await measurement.StartGroupAsync(Members);
        group.Kill(group.Follower);
        await Measurement.PreloadAsync(group.Endpoint, StartupRows.PreloadOptions(measurement, group.Endpoint));
        using GrpcCaller caller = await GrpcCaller.ConnectAsync(group.Endpoint);
        long revision = await Revisions.NewestAsync(caller);
        var clock = Stopwatch.StartNew();
        await Revisions.WaitForAsync(group.Restart(group.Follower).Endpoint, revision, Deadline);
        return new Sample(clock.Elapsed.TotalMilliseconds);
    }
}
