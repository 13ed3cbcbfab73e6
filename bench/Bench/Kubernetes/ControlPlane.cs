using System.Diagnostics;
using System.Net;
using WebEtcd.Bench.Loads;
using WebEtcd.Bench.Measuring;
using WebEtcd.Bench.Scenarios;

namespace WebEtcd.Bench.Kubernetes;

/// <summary>The kube-apiservers of a cluster that grows: their connections to the store, and the objects that they have written.</summary>
internal sealed class ControlPlane : IDisposable
{
    /// <summary>Time after the end of a load in which missing responses may still arrive.</summary>
    private static readonly TimeSpan GracePeriod = TimeSpan.FromSeconds(15);
    private static readonly TimeSpan ProgressInterval = TimeSpan.FromMilliseconds(100);

    private readonly DnsEndPoint _server;
    private readonly KubernetesOptions _options;
    private readonly List<RegistryLane> _lanes = [];
    private readonly Compactor _compactor = new();

    private ControlPlane(DnsEndPoint server, KubernetesOptions options) => (_server, _options) = (server, options);

    public static async Task<ControlPlane> ConnectAsync(DnsEndPoint server, KubernetesOptions options)
    {
        var controlPlane = new ControlPlane(server, options);
        for (int apiServer = 0; apiServer < options.ApiServers; apiServer++)
        {
            foreach (Resource resource in Enum.GetValues<Resource>())
            {
                controlPlane._lanes.Add(await RegistryLane.ConnectAsync(server, resource, apiServer, options.ApiServers));
            }
        }
        return controlPlane;
    }

    /// <summary>Creates the objects that a cluster of this size has and the store lacks.</summary>
    /// <exception cref="IOException">A write failed.</exception>
    public Task GrowAsync(ClusterShape shape)
        => Task.WhenAll(_lanes.Select((lane, i) => lane.SeedAsync((int)Load.ShareOf(shape.ObjectsOf(lane.Resource), _options.ApiServers, i / Enum.GetValues<Resource>().Length))));

    /// <summary>Runs the load of a cluster of this size. The report contains all failures.</summary>
    public async Task<ClusterFigures> RunAsync(ClusterShape shape)
    {
        using GrpcCaller caller = await GrpcCaller.ConnectAsync(_server);
        var clock = new ClusterClock(Stopwatch.GetTimestamp(), _options.WarmupSeconds, _options.WarmupSeconds + _options.Seconds);
        var watches = new List<ResourceWatches>();
        try
        {
            long revision = await Revisions.NewestAsync(caller);
            for (int i = 0; i < _options.ApiServers; i++)
            {
                watches.Add(await ResourceWatches.ConnectAsync(_server, revision, clock));
            }
            _lanes.ForEach(lane => lane.Begin(shape, clock));
            var others = new Tally();
            Task<ListTimes> background = RunBackgroundAsync(clock, others);
            await DriveAsync(clock, watches);
            await WaitForEventsAsync(watches);
            watches.ForEach(each => each.End());
            ListTimes lists = await Task.WhenAny(background, Task.Delay(GracePeriod)) == background ? await background : ListTimes.Unfinished(others);
            return Collect(watches, others, lists);
        }
        finally
        {
            watches.ForEach(each => each.Dispose());
        }
    }

    public void Dispose() => _lanes.ForEach(lane => lane.Dispose());

    private async Task DriveAsync(ClusterClock clock, List<ResourceWatches> watches)
    {
        long lastProgressRequest = 0;
        bool isRunning = true;
        using var timer = new PeriodicTimer(TimeSpan.FromMilliseconds(1));
        while (isRunning && await timer.WaitForNextTickAsync())
        {
            if (clock.SecondsAt(Stopwatch.GetTimestamp()) > clock.EndSeconds + GracePeriod.TotalSeconds)
            {
                _lanes.ForEach(lane => lane.Abandon($"no answer within {GracePeriod.TotalSeconds} s after the end"));
                return;
            }
            isRunning = false;
            foreach (RegistryLane lane in _lanes)
            {
                isRunning |= lane.SendDue();
            }
            if (Stopwatch.GetElapsedTime(lastProgressRequest) >= ProgressInterval)
            {
                lastProgressRequest = Stopwatch.GetTimestamp();
                watches.ForEach(each => each.RequestProgress());
            }
        }
    }

    /// <summary>Lists and compactions, one after the other and beside the writes. Their failures go to <paramref name="errors"/>.</summary>
    private async Task<ListTimes> RunBackgroundAsync(ClusterClock clock, Tally errors)
    {
        try
        {
            await _compactor.CompactAsync(_server);
            Task compactions = CompactAsync(clock);
            await DelayUntilAsync(clock, clock.RecordFromSeconds);
            double pods = await ObjectLists.ReadAsync(_server, Resource.Pods, ObjectLists.ClientPage, _options.StreamsLists);
            double nodes = await ObjectLists.ReadAsync(_server, Resource.Nodes, ObjectLists.CachePage, _options.StreamsLists);
            await compactions;
            return new ListTimes(pods, nodes);
        }
        catch (Exception e) when (e is IOException or TimeoutException or System.Net.Sockets.SocketException)
        {
            lock (errors)
            {
                errors.Fail(e.Message);
            }
            return new ListTimes(null, null);
        }
    }

    /// <summary>Compacts in the middle of the load, and at the interval before and after that.</summary>
    private async Task CompactAsync(ClusterClock clock)
    {
        foreach (double seconds in CompactionTimes(clock, _options.CompactionSeconds))
        {
            await DelayUntilAsync(clock, seconds);
            await _compactor.CompactAsync(_server);
        }
    }

    /// <summary>The times of compactions in seconds: the middle of the measured time, and the interval before and after it, as far as that time reaches.</summary>
    internal static IReadOnlyList<double> CompactionTimes(ClusterClock clock, double interval)
    {
        double first = (clock.RecordFromSeconds + clock.EndSeconds) / 2;
        first -= Math.Floor((first - clock.RecordFromSeconds) / interval) * interval;
        return [.. Enumerable.Range(0, 1 + (int)((clock.EndSeconds - first) / interval)).Select(i => first + (i * interval)).Where(time => time < clock.EndSeconds)];
    }

    private static Task DelayUntilAsync(ClusterClock clock, double seconds)
        => Task.Delay(TimeSpan.FromSeconds(Math.Max(0, seconds - clock.SecondsAt(Stopwatch.GetTimestamp()))));

    private async Task WaitForEventsAsync(List<ResourceWatches> watches)
    {
        var waited = Stopwatch.StartNew();
        while (CountMissing(watches) != 0 && waited.Elapsed < GracePeriod)
        {
            await Task.Delay(TimeSpan.FromMilliseconds(10));
        }
    }

    /// <summary>Writes without an event, over all watches; negative if there were more events than writes.</summary>
    private long CountMissing(List<ResourceWatches> watches)
        => _lanes.Where(lane => lane.Resource != Resource.Events).Sum(lane => (long)lane.SuccessfulWrites * watches.Count)
            - watches.Sum(each => (long)each.EventsOf(Resource.Leases) + each.EventsOf(Resource.Nodes) + each.EventsOf(Resource.Pods));

    private ClusterFigures Collect(List<ResourceWatches> watches, Tally others, ListTimes lists)
    {
        Tally writes = new(), reads = new(), lag = new(), progress = new();
        foreach (RegistryLane lane in _lanes)
        {
            writes.Add(lane.Writes);
            reads.Add(lane.Reads);
        }
        foreach (ResourceWatches each in watches)
        {
            lag.Add(each.Lag);
            progress.Add(each.Progress);
        }
        if (writes.Errors.Count == 0 && CountMissing(watches) is not 0 and var missing)
        {
            lag.Fail(missing > 0 ? "a write did not arrive at a watch" : "a write arrived at a watch twice", Math.Abs(missing));
        }
        lock (others)
        {
            var errors = new Tally();
            foreach (Tally tally in (Tally[])[writes, reads, lag, others])
            {
                errors.AddErrors(tally);
            }
            return new ClusterFigures(writes.Latencies, reads.Latencies, lag.Latencies, progress.Latencies, lists, errors.Errors);
        }
    }
}

/// <summary>What a load measured.</summary>
/// <param name="Errors">The number of failures for each text.</param>
internal sealed record ClusterFigures(LatencyHistogram Writes, LatencyHistogram Reads, LatencyHistogram WatchLag, LatencyHistogram Progress, ListTimes Lists, IReadOnlyDictionary<string, long> Errors);

/// <summary>The times of whole lists, in seconds; null if a list did not end.</summary>
/// <param name="Pods">All pods in pages of 500, as clients list them.</param>
/// <param name="Nodes">All nodes in pages of 10,000, as a kube-apiserver fills its cache.</param>
internal sealed record ListTimes(double? Pods, double? Nodes)
{
    public static ListTimes Unfinished(Tally errors)
    {
        lock (errors)
        {
            errors.Fail("a list or a compaction did not end in time");
        }
        return new ListTimes(null, null);
    }
}
