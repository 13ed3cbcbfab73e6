using WebEtcd.Shared.Protos;
using WebEtcd.SystemTests.Client;
using WebEtcd.SystemTests.Harness;
using WebEtcd.SystemTests.Histories;

namespace WebEtcd.SystemTests.Loads;

/// <summary>
/// Watches a range at one member and records all responses. When a stream ends, the next one resumes after the last event, at the same member while that runs, else at
/// another one. It requests progress continuously.
/// </summary>
internal sealed class WatchRecorder : IAsyncDisposable
{
    private const string Method = "etcdserverpb.Watch/Watch";
    private static readonly TimeSpan ProgressInterval = TimeSpan.FromMilliseconds(200);
    private static readonly TimeSpan RestAfterFailure = TimeSpan.FromMilliseconds(50);
    private readonly ServerCluster _cluster;
    private readonly ClusterMember _home;
    private readonly CancellationTokenSource _end;
    private readonly Task _running;
    private long _seen;
    private string? _refusal;

    public WatchRecorder(ServerCluster cluster, ClusterMember home, WatchCreateRequest request)
    {
        _cluster = cluster;
        _home = home;
        _end = CancellationTokenSource.CreateLinkedTokenSource(cluster.Ended);
        _seen = request.StartRevision - 1;
        Record = new WatchRecord($"watcher at {home.Name}", request);
        _running = Task.Run(RunAsync);
    }

    /// <summary>The record; read it after the end.</summary>
    public WatchRecord Record { get; }

    /// <summary>All events up to this revision were received.</summary>
    public long Seen => Interlocked.Read(ref _seen);

    public Task WaitSeenAsync(long revision)
    {
        WatchSegment? last = Record.Segments.LastOrDefault();
        string state = $"at {Seen}, stream {Record.Segments.Count} at {last?.Member} from {last?.StartRevision} on with {last?.Responses.Count} responses, {_refusal ?? "no refusal"}";
        return Eventually.TrueAsync($"{Record.Name} at revision {revision} (it was {state})", () =>
        {
            Assert.False(_running.IsFaulted, $"{Record.Name} has stopped: {_running.Exception}");
            return Task.FromResult(Seen >= revision);
        });
    }

    public async ValueTask DisposeAsync()
    {
        if (!_running.IsCompleted)
        {
            await _end.CancelAsync();
            await _running;
            _end.Dispose();
        }
    }

    private async Task RunAsync()
    {
        while (!_end.IsCancellationRequested)
        {
            using var life = CancellationTokenSource.CreateLinkedTokenSource(_end.Token);
            try
            {
                await FollowAsync(_home.IsRunning ? _home : _cluster.Running.Except([_home]).FirstOrDefault() ?? _home, life.Token);
            }
            catch (Exception e) when (e is HttpRequestException or IOException or OperationCanceledException)
            {
                _refusal = e.Message;
            }
            await life.CancelAsync();
            await Task.WhenAny(Task.Delay(RestAfterFailure, _end.Token)); // a cancelled rest is a short one
        }
    }

    private async Task FollowAsync(ClusterMember member, CancellationToken cancellation)
    {
        var segment = new WatchSegment(member.Name, Seen + 1);
        Record.Segments.Add(segment);
        using EtcdStream stream = member.Client.Open(Method, cancellation);
        await stream.SendAsync(new WatchRequest { CreateRequest = new WatchCreateRequest(Record.Request) { StartRevision = segment.StartRevision } });
        Task asking = AskForProgressAsync(stream, cancellation);
        while (await stream.ReceiveAsync(WatchResponse.Parser) is { } response)
        {
            segment.Responses.Add(response);
            if (response.Canceled)
            {
                _refusal = $"cancelled: {response}";
                return;
            }
            if (!response.Created && !response.Fragment)
            {
                long revision = response.Events.Count > 0 ? response.Events[^1].Kv.ModRevision : response.Header.Revision;
                Interlocked.Exchange(ref _seen, Math.Max(Seen, revision));
            }
        }
        _refusal = await stream.StatusAsync();
    }

    private static async Task AskForProgressAsync(Client.EtcdStream stream, CancellationToken cancellation)
    {
        try
        {
            while (true)
            {
                await Task.Delay(ProgressInterval, cancellation);
                await stream.SendAsync(new WatchRequest { ProgressRequest = new WatchProgressRequest() });
            }
        }
        catch (Exception e) when (e is HttpRequestException or IOException or OperationCanceledException or ObjectDisposedException)
        {
            // The stream has ended.
        }
    }
}

/// <summary>Reads all events of a store from one member.</summary>
internal static class LogReader
{
    /// <summary>The events of all keys between two revisions, both included. The last revision must have an event.</summary>
    public static async Task<IReadOnlyList<Event>> ReadAsync(EtcdClient client, long from, long until)
    {
        using var patience = new CancellationTokenSource(Eventually.Deadline);
        using EtcdStream stream = client.Open("etcdserverpb.Watch/Watch", patience.Token);
        await stream.SendAsync(new WatchRequest { CreateRequest = Requests.Watch("", from) });
        var events = new List<Event>();
        while (events.Count == 0 || events[^1].Kv.ModRevision < until)
        {
            WatchResponse? response = await stream.ReceiveAsync(WatchResponse.Parser);
            Assert.True(response is { Canceled: false }, $"the log ended at {events.Count} events: {response}");
            events.AddRange(response!.Events);
        }
        await patience.CancelAsync();
        return [.. events.Where(happened => happened.Kv.ModRevision <= until)];
    }
}
