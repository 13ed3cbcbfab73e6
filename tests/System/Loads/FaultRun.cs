using WebEtcd.Shared.Protos;
using WebEtcd.SystemTests.Client;
using WebEtcd.SystemTests.Harness;
using WebEtcd.SystemTests.Histories;
using WebEtcd.SystemTests.Network;

namespace WebEtcd.SystemTests.Loads;

/// <summary>Clients and watchers of a cluster during faults, and the checks at the end.</summary>
internal sealed class FaultRun : IAsyncDisposable
{
    private const int MarkerClient = -1;
    private const int ShownViolations = 10;
    private readonly ServerCluster _cluster;
    private readonly bool _isCompacted;
    private readonly CancellationTokenSource _stop = new();
    private readonly Task _traffic;
    private readonly List<WatchRecorder> _watchers;

    private FaultRun(ServerCluster cluster, TrafficOptions options, int seed, bool isCompacted)
    {
        _cluster = cluster;
        _isCompacted = isCompacted;
        Seed = seed;
        _watchers = [.. cluster.Members.Select((member, i) => new WatchRecorder(cluster, member, WatchRequest(i)))];
        IEnumerable<TrafficOptions> readers = Enumerable.Repeat(options.ForReaders(), options.ReadersPerMember * cluster.Members.Count);
        _traffic = Task.WhenAll(Enumerable.Repeat(options, options.Clients).Concat(readers)
            .Select((own, number) => new TrafficClient(number, cluster, History, own, new Random((seed * 1_000) + number)))
            .Select(client => Task.Run(() => client.RunAsync(_stop.Token))));
    }

    /// <summary>The seed for the choices of the clients.</summary>
    public int Seed { get; }

    public ServerCluster Cluster => _cluster;

    /// <summary>The network of a cluster that has one.</summary>
    public FaultNetwork Network => _cluster.Network!;

    /// <summary>The last checked revision, after the check.</summary>
    public long LastRevision { get; private set; }

    public HistoryRecorder History { get; } = new();

    /// <summary>One watcher for each founding member. The first one watches all keys, the others those of the clients.</summary>
    public IReadOnlyList<WatchRecorder> Watchers => _watchers;

    /// <summary>Numbers of events, failed requests and so on, after the check.</summary>
    public string Summary { get; private set; } = "";

    /// <summary>Starts the clients on an empty cluster.</summary>
    /// <param name="isCompacted">Whether history is compacted meanwhile. The log is then that of the first watcher, and previous values may be missing.</param>
    public static FaultRun Start(ServerCluster cluster, TrafficOptions options, int seed, bool isCompacted = false) => new(cluster, options, seed, isCompacted);

    /// <summary>Stops the clients and checks the history, each watcher, and that all members have the same data.</summary>
    public async Task CheckAsync()
    {
        await _stop.CancelAsync();
        await _traffic;
        long last = LastRevision = await MarkAsync();
        await _cluster.WaitAppliedAsync(last);
        foreach (WatchRecorder watcher in _watchers)
        {
            await watcher.WaitSeenAsync(last);
            await watcher.DisposeAsync();
        }
        var log = new StoreLog(_isCompacted ? SeenByFirstWatcher(last) : await ReadLogAsync(last));
        var violations = HistoryChecker.Check(log, History.Operations).ToList();
        violations.AddRange(_watchers.SelectMany(watcher => WatchChecker.Check(log, watcher.Record, last)));
        violations.AddRange(await HashViolationsAsync(last));
        Summarise(log);
        Assert.True(violations.Count == 0, $"seed {Seed}: {violations.Count} violations in {Summary}:\n{string.Join('\n', violations.Take(ShownViolations))}");
    }

    public async ValueTask DisposeAsync()
    {
        await _stop.CancelAsync();
        await _traffic;
        foreach (WatchRecorder watcher in _watchers)
        {
            await watcher.DisposeAsync();
        }
        _stop.Dispose();
    }

    private WatchCreateRequest WatchRequest(int number) => new(Requests.Watch(number == 0 ? "" : TrafficOptions.Prefix, 1)) { PrevKv = !_isCompacted };

    /// <summary>A last write. Requests that are not in the log before it have no effect.</summary>
    private async Task<long> MarkAsync()
    {
        int attempt = 0;
        StoreOperation marker = await Eventually.GetAsync("a last write", async () =>
        {
            ClusterMember member = _cluster.Running[attempt++ % _cluster.Running.Count];
            StoreOperation operation = await History.RunAsync(MarkerClient, member, Requests.Put("end", $"attempt {attempt}"), TimeSpan.FromSeconds(2));
            return operation.Outcome == Outcome.Ok ? operation : null;
        });
        return marker.Revision;
    }

    private async Task<IReadOnlyList<Event>> ReadLogAsync(long last)
    {
        IReadOnlyList<Event>? first = null;
        foreach (ClusterMember member in _cluster.Running)
        {
            IReadOnlyList<Event> events = await LogReader.ReadAsync(member.Client, 1, last);
            first ??= events;
            Assert.True(first.SequenceEqual(events), $"seed {Seed}: the history at {member.Name} is another than at {_cluster.Running[0].Name}: {FirstDifference(first, events)}");
        }
        return first!;
    }

    private static string FirstDifference(IReadOnlyList<Event> one, IReadOnlyList<Event> other)
        => one.Zip(other).Where(pair => !pair.First.Equals(pair.Second)).Select(pair => $"{pair.Second} in place of {pair.First}").FirstOrDefault($"{one.Count} and {other.Count} events");

    private List<Event> SeenByFirstWatcher(long last)
    {
        var events = new List<Event>();
        foreach (WatchSegment segment in _watchers[0].Record.Segments)
        {
            events.RemoveAll(happened => happened.Kv.ModRevision >= segment.StartRevision);
            events.AddRange(segment.Responses.SelectMany(response => response.Events));
        }
        return [.. events.Where(happened => happened.Kv.ModRevision <= last)];
    }

    private async Task<IEnumerable<Violation>> HashViolationsAsync(long revision)
    {
        var hashes = new List<(string Member, uint Hash, long Compacted)>();
        foreach (ClusterMember member in _cluster.Running)
        {
            HashKVResponse answer = (await member.Client.HashKvAsync(revision, Eventually.Deadline)).Value;
            hashes.Add((member.Name, answer.Hash, answer.CompactRevision));
        }
        return hashes.Select(hash => (hash.Hash, hash.Compacted)).Distinct().Count() == 1 ? [] : [new Violation("Equal", $"hashes at revision {revision}: {string.Join(", ", hashes)}")];
    }

    private void Summarise(StoreLog log)
    {
        IReadOnlyList<StoreOperation> operations = History.Operations;
        int Count(Outcome outcome) => operations.Count(operation => operation.Outcome == outcome);
        WatchResponse[] responses = _watchers.SelectMany(watcher => watcher.Record.Segments).SelectMany(segment => segment.Responses).ToArray();
        Summary = $"{operations.Count} operations ({Count(Outcome.Ok)} ok, {Count(Outcome.Refused)} refused, {Count(Outcome.Indeterminate)} unknown), {log.Last} revisions, "
            + $"{responses.Sum(response => response.Events.Count)} watched events on {_watchers.Sum(watcher => watcher.Record.Segments.Count)} streams with "
            + $"{responses.Count(response => response is { Created: false, Canceled: false, Events.Count: 0 })} progress notices";
    }
}
