using System.Diagnostics;
using System.Net;
using WebEtcd.Bench.Cli;
using WebEtcd.Bench.Measuring;
using WebEtcd.Bench.Operations;

namespace WebEtcd.Bench.Loads;

/// <summary>Runs one load against one endpoint.</summary>
internal static class Load
{
    /// <summary>Time after the end of a load in which missing responses may still arrive.</summary>
    public static readonly TimeSpan ResponseGracePeriod = TimeSpan.FromSeconds(30);

    /// <summary>Connects, warms up and measures. The report contains failed requests. An exception is thrown only if connecting fails.</summary>
    public static Task<LoadReport> RunAsync(LoadOptions options)
        => options.Load switch
        {
            LoadKind.Watch => RunFanOutAsync(options),
            LoadKind.Follow => FollowLoad.RunAsync(options),
            _ => RunLanesAsync(options),
        };

    private static async Task<LoadReport> RunLanesAsync(LoadOptions options)
    {
        List<ILane> lanes = await ConnectAsync(options);
        try
        {
            using var cpu = Process.GetCurrentProcess();
            TimeSpan cpuBefore = cpu.TotalProcessorTime;
            var schedule = LoadSchedule.FromNow(options.WarmupSeconds, options.Seconds, options.RatePerSecond, options.Clients);
            await DriveAsync(options, schedule, lanes);
            return CreateReport(options, lanes.Select(lane => lane.Tally), schedule, cpuBefore);
        }
        finally
        {
            lanes.ForEach(lane => lane.Dispose());
        }
    }

    /// <summary>Starts all clients, and waits until each has its last response or the grace period is over.</summary>
    public static async Task DriveAsync(LoadOptions options, LoadSchedule schedule, List<ILane> lanes)
    {
        for (int i = 0; i < lanes.Count; i++)
        {
            lanes[i].Begin(schedule, options.Total == 0 ? long.MaxValue : ShareOf(options.Total, lanes.Count, i));
        }
        var finished = Task.WhenAll(lanes.Select(lane => lane.Finished));
        if (options.RatePerSecond > 0)
        {
            await SendDueRequestsAsync(finished, lanes);
        }
        TimeSpan maxWait = Stopwatch.GetElapsedTime(Stopwatch.GetTimestamp(), schedule.End) + ResponseGracePeriod;
        if (await Task.WhenAny(finished, Task.Delay(maxWait)) != finished)
        {
            lanes.ForEach(lane => lane.Abandon($"no answer within {ResponseGracePeriod.TotalSeconds} s after the end"));
        }
    }

    private static async Task<List<ILane>> ConnectAsync(LoadOptions options)
    {
        DnsEndPoint server = options.Server;
        int connections = options.Json ? options.Clients : Math.Min(options.Connections, options.Clients);
        OperationMix? operations = options.Load == LoadKind.Lease ? null : CreateOperations(options);
        var lanes = new List<ILane>();
        for (int i = 0; i < connections; i++)
        {
            int clients = (int)ShareOf(options.Clients, connections, i);
            lanes.Add(operations is null ? await LeaseLane.ConnectAsync(server, clients)
                : options.Json ? await JsonLane.ConnectAsync(server, operations, i)
                : await GrpcLane.ConnectAsync(server, operations, clients, i));
        }
        return lanes;
    }

    private static OperationMix CreateOperations(LoadOptions options)
    {
        var keys = new KeySpace(options.KeySize, options.ValueSize, options.Keys, options.Sequential);
        return options.Load switch
        {
            LoadKind.Put => OperationMix.Of(new PutOperation(keys)),
            LoadKind.Range => OperationMix.Of(new RangeOperation(keys, options.Serializable, false)),
            LoadKind.List => OperationMix.Of(new RangeOperation(keys, options.Serializable, true)),
            LoadKind.Page => OperationMix.Of(new PageOperation(keys, options.Serializable, options.Revision)),
            LoadKind.PageStream => OperationMix.Of(new PageOperation(keys, options.Serializable, options.Revision, isStreamed: true)),
            LoadKind.Stream => OperationMix.Of(new RangeOperation(keys, options.Serializable, true, isStreamed: true)),
            LoadKind.Txn => OperationMix.Of(new TxnOperation(keys)),
            LoadKind.Mixed => new OperationMix(new RangeOperation(keys, options.Serializable, false), new TxnOperation(keys), options.ReadPercent),
            LoadKind.Login => OperationMix.Of(new LoginOperation(options.User.Name, options.User.Password)),
            _ => throw new ArgumentOutOfRangeException(nameof(options), options.Load, "not a load of single requests"),
        };
    }

    private static async Task<LoadReport> RunFanOutAsync(LoadOptions options)
    {
        var oneKey = new KeySpace(options.KeySize, options.ValueSize, 1, false);
        var round = new FanOutRound(options.Clients);
        var sinks = new List<WatchSink>();
        try
        {
            int connections = Math.Min(options.Connections, options.Clients);
            for (int i = 0, first = 0; i < connections; i++)
            {
                int watchers = (int)ShareOf(options.Clients, connections, i);
                sinks.Add(await WatchSink.ConnectAsync(options.Server, round, first, watchers, oneKey.FirstKey()));
                first += watchers;
            }
            using WatchWriter writer = await WatchWriter.ConnectAsync(options.Server, round, oneKey);
            using var cpu = Process.GetCurrentProcess();
            TimeSpan cpuBefore = cpu.TotalProcessorTime;
            var schedule = LoadSchedule.FromNow(options.WarmupSeconds, options.Seconds, 0, 1);
            round.Begin(schedule, options.Total == 0 ? long.MaxValue : options.Total, writer.Write);
            TimeSpan maxWait = Stopwatch.GetElapsedTime(Stopwatch.GetTimestamp(), schedule.End) + ResponseGracePeriod;
            if (await Task.WhenAny(round.Finished, Task.Delay(maxWait)) != round.Finished)
            {
                round.Fail($"an event did not arrive within {ResponseGracePeriod.TotalSeconds} s after the end");
            }
            return CreateReport(options, [round.Tally], schedule, cpuBefore);
        }
        finally
        {
            sinks.ForEach(sink => sink.Dispose());
        }
    }

    private static async Task SendDueRequestsAsync(Task finished, List<ILane> lanes)
    {
        using var timer = new PeriodicTimer(TimeSpan.FromMilliseconds(1));
        while (!finished.IsCompleted && await timer.WaitForNextTickAsync())
        {
            lanes.ForEach(lane => lane.SendDueRequests());
        }
    }

    public static LoadReport CreateReport(LoadOptions options, IEnumerable<Tally> tallies, LoadSchedule schedule, TimeSpan cpuBefore)
    {
        long now = Stopwatch.GetTimestamp();
        using var cpu = Process.GetCurrentProcess();
        var total = new Tally();
        foreach (Tally tally in tallies)
        {
            total.Add(tally);
        }
        double wholeSeconds = Stopwatch.GetElapsedTime(schedule.Start, now).TotalSeconds;
        double cpuShare = (cpu.TotalProcessorTime - cpuBefore).TotalSeconds / wholeSeconds;
        double seconds = Stopwatch.GetElapsedTime(schedule.RecordFrom, now).TotalSeconds;
        return LoadReport.From(options.Describe(), total, seconds, cpuShare * seconds);
    }

    /// <summary>Divides a number into nearly equal parts that add up to it, and returns one of these parts.</summary>
    public static long ShareOf(long whole, int parts, int part) => (whole / parts) + (part < whole % parts ? 1 : 0);
}

/// <summary>A connection of a load, with its clients.</summary>
internal interface ILane : IDisposable
{
    /// <summary>The measurements of the clients. Read them after <see cref="Finished"/>.</summary>
    Tally Tally { get; }

    /// <summary>Completes when every client has its last response.</summary>
    Task Finished { get; }

    /// <summary>Lets every client send its first request.</summary>
    void Begin(LoadSchedule schedule, long requests);

    /// <summary>Lets waiting clients send requests that are due.</summary>
    void SendDueRequests();

    /// <summary>Fails the requests whose responses are still missing.</summary>
    void Abandon(string error);
}

/// <summary>The times of a load, in <see cref="Stopwatch"/> ticks.</summary>
/// <param name="RecordFrom">Requests count if they start at this time or later.</param>
/// <param name="End">No request starts at this time or later.</param>
/// <param name="IntervalTicks">The time between two requests of a client at a fixed rate; 0 without a fixed rate.</param>
internal sealed record LoadSchedule(long Start, long RecordFrom, long End, long IntervalTicks)
{
    /// <param name="ratePerSecond">Requests a second of all clients together; 0 to send each request right after the last response.</param>
    public static LoadSchedule FromNow(double warmupSeconds, double seconds, double ratePerSecond, int clients)
    {
        long now = Stopwatch.GetTimestamp();
        long recordFrom = now + (long)(warmupSeconds * Stopwatch.Frequency);
        long interval = ratePerSecond > 0 ? (long)(Stopwatch.Frequency * clients / ratePerSecond) : 0;
        return new LoadSchedule(now, recordFrom, recordFrom + (long)(seconds * Stopwatch.Frequency), interval);
    }
}
