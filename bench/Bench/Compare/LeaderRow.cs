using System.Diagnostics;
using System.Net.Sockets;
using Google.Protobuf;
using WebEtcd.Bench.Scenarios;
using WebEtcd.Shared.Protos;

namespace WebEtcd.Bench.Compare;

/// <summary>The leader of three members is killed while a client writes through another member.</summary>
internal static class LeaderRow
{
    private const int Members = 3;
    private static readonly TimeSpan Before = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan After = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan RetryInterval = TimeSpan.FromMilliseconds(5);

    /// <summary>Returns the longest time in milliseconds between two successful puts.</summary>
    public static async Task<Sample> MeasureAsync(Measurement measurement)
    {
        using ServerGroup group = await measurement.StartGroupAsync(Members);
        using GrpcCaller caller = await GrpcCaller.ConnectAsync(group.Members[group.Follower].Endpoint);
        await WriteAsync(caller, Before);
        group.Kill(group.Leader);
        return new Sample((await WriteAsync(caller, After)).TotalMilliseconds);
    }

    private static async Task<TimeSpan> WriteAsync(GrpcCaller caller, TimeSpan duration)
    {
        var put = new PutRequest { Key = ByteString.CopyFromUtf8("key") };
        var clock = Stopwatch.StartNew();
        (TimeSpan last, TimeSpan longest) = (TimeSpan.Zero, TimeSpan.Zero);
        while (clock.Elapsed < duration)
        {
            try
            {
                await caller.CallAsync("/etcdserverpb.KV/Put", put, PutResponse.Parser);
                longest = TimeSpan.FromTicks(Math.Max(longest.Ticks, (clock.Elapsed - last).Ticks));
                last = clock.Elapsed;
            }
            catch (Exception error) when (error is IOException or SocketException)
            {
                await Task.Delay(RetryInterval); // there is no leader
            }
        }

        return clock.Elapsed - last > longest ? clock.Elapsed - last : longest;
    }
}
