using System.Diagnostics;
using System.Net;
using WebEtcd.Bench.Cli;
using WebEtcd.Bench.Compare;
using WebEtcd.Bench.Disks;
using WebEtcd.Bench.Loads;
using WebEtcd.Bench.Measuring;
using WebEtcd.Bench.Operations;
using WebEtcd.Bench.Scenarios;
using WebEtcd.Shared.Protos;

namespace WebEtcd.Bench.SlowDisks;

/// <summary>Measures one case on a new cluster of one system.</summary>
internal static class DiskRun
{
    /// <summary>A prime, so that reads are due at every distance from a put.</summary>
    public const int ReadsPerSecond = 97;

    private const int Members = 3;

    /// <summary>Of each kind. Further calls are sent late, and their time still counts from when they were due.</summary>
    private const int MaxOpenCalls = 1_000;

    /// <exception cref="IOException">Syncs cannot be delayed, or a member has failed.</exception>
    public static async Task<DiskResult> MeasureAsync(ServerCommand system, DiskCase disks, SlowDisksOptions options)
    {
        using var directory = new ScratchDirectory(options.Directory);
        using ServerGroup group = await ServerGroup.StartAsync(system with { SyncDelayMs = 0 }, directory.Data, Members);
        var shape = new LoadOptions { Load = LoadKind.Put, Server = group.Members[group.Follower].Endpoint, Keys = 1_000, Clients = 4 };
        await Measurement.PreloadAsync(shape.Server, shape);
        LoadOptions warmup = shape with { Seconds = options.WarmupSeconds };
        await Task.WhenAll(Load.RunAsync(warmup), Load.RunAsync(warmup with { Load = LoadKind.Range }));

        long termBefore = await ReadTermAsync(group);
        int leader = await group.FindLeaderAsync();
        ServerProcess own = group.Members[(leader + 1) % Members];
        SlowDisk[] slow = disks.Members switch
        {
            SlowMembers.Leader => [group.Members[leader].Disk!],
            SlowMembers.Own => [own.Disk!],
            _ => [.. group.Members.Select(member => member.Disk!)],
        };
        var keys = new KeySpace(shape.KeySize, shape.ValueSize, shape.Keys, false);
        using GrpcLane puts = await GrpcLane.ConnectAsync(own.Endpoint, OperationMix.Of(new PutOperation(keys)), MaxOpenCalls, 0);
        using GrpcLane reads = await GrpcLane.ConnectAsync(own.Endpoint, OperationMix.Of(new RangeOperation(keys, false, false)), MaxOpenCalls, 1);
        long syncsBefore = slow.Sum(disk => disk.Syncs);
        TimeSpan cpuBefore = Environment.CpuUsage.TotalTime;
        Array.ForEach(slow, disk => disk.DelayMs = disks.DelayMs);
        await Task.Run(() =>
        {
            Begin(puts, options.PutsPerSecond, options.Seconds);
            Begin(reads, ReadsPerSecond, options.Seconds);
            Drive([puts, reads], slow, TimeSpan.FromSeconds(options.Seconds), TimeSpan.FromMilliseconds(disks.HangMs));
        });
        if (slow.Sum(disk => disk.Syncs) == syncsBefore)
        {
            throw new IOException($"{system.Name} called neither fsync nor fdatasync during the case {disks.Id}, so its disk was not slowed");
        }
        double cpuSeconds = (Environment.CpuUsage.TotalTime - cpuBefore).TotalSeconds;
        return new DiskResult(
            disks.Id,
            system.Name,
            LoadReport.From("put", puts.Tally, options.Seconds, cpuSeconds),
            LoadReport.From("range", reads.Tally, options.Seconds, cpuSeconds),
            await ReadTermAsync(group) - termBefore);
    }

    /// <summary>The load ends by its number of calls, so a server that stalls gets no fewer.</summary>
    private static void Begin(GrpcLane lane, int perSecond, int seconds)
        => lane.Begin(LoadSchedule.FromNow(0, LoadOptions.MaximumSeconds, perSecond, MaxOpenCalls), perSecond * seconds);

    /// <summary>Sleeps instead of using a timer, whose ticks can be further apart than a call takes.</summary>
    private static void Drive(GrpcLane[] lanes, SlowDisk[] slow, TimeSpan length, TimeSpan hang)
    {
        var clock = Stopwatch.StartNew();
        while (!Array.TrueForAll(lanes, lane => lane.Finished.IsCompleted) && clock.Elapsed < length + Load.ResponseGracePeriod)
        {
            TimeSpan sinceHang = clock.Elapsed - (length / 4);
            Array.ForEach(slow, disk => disk.IsHanging = sinceHang >= TimeSpan.Zero && sinceHang < hang);
            Array.ForEach(lanes, lane => lane.SendDueRequests());
            Thread.Sleep(1);
        }
        Array.ForEach(lanes, lane => lane.Abandon($"no answer within {Load.ResponseGracePeriod.TotalSeconds} s after the end"));
        Array.ForEach(slow, disk => disk.IsHanging = false);
    }

    /// <summary>Returns the highest term of all members.</summary>
    private static async Task<long> ReadTermAsync(ServerGroup group)
    {
        static Task<StatusResponse> AskAsync(DnsEndPoint member)
            => GrpcCaller.CallOnceAsync(member, "/etcdserverpb.Maintenance/Status", new StatusRequest(), StatusResponse.Parser);
        try
        {
            StatusResponse[] statuses = await Task.WhenAll(group.Endpoints.Select(AskAsync)).WaitAsync(Load.ResponseGracePeriod);
            return statuses.Max(status => (long)status.RaftTerm);
        }
        catch (Exception error) when (error is System.Net.Sockets.SocketException or TimeoutException)
        {
            throw new IOException($"a member has ended or does not report its term: {error.Message}", error);
        }
    }
}

internal sealed record DiskResult(string Case, string System, LoadReport Puts, LoadReport Reads, long NewTerms);
