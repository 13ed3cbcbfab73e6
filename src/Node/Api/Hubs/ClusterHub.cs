using System.Runtime.CompilerServices;
using System.Text.Json.Serialization;
using Google.Protobuf;
using Microsoft.AspNetCore.SignalR;
using WebEtcd.Node.Memory;
using WebEtcd.Shared.Errors;
using WebEtcd.Shared.Observation;
using WebEtcd.Shared.Protos;
using WebEtcd.Shared.Services;
using WebEtcd.Shared.Values;

namespace WebEtcd.Node.Api.Hubs;

/// <summary>
/// The public hub under <c>/hubs/cluster</c>, for scripts and other programs; the dashboard does not use it. Three streams, with
/// the same rights as the REST API: <c>ClusterEvents()</c>, <c>Metrics(intervalMs)</c> and <c>WatchKeys(key, rangeEnd, fromRevision)</c>.
/// </summary>
/// <remarks>
/// A script without a SignalR client speaks the JSON protocol: open a WebSocket on <c>/hubs/cluster</c>, send
/// <c>{"protocol":"json","version":1}</c> and then <c>{"type":4,"invocationId":"1","target":"ClusterEvents","arguments":[]}</c>; every
/// message ends with the byte 0x1e. Items come with type 2, the end with type 3; answer or ignore type 6 (ping), and send
/// <c>{"type":5,"invocationId":"1"}</c> to stop. Keys and values are base64; ids are hex, as etcdctl prints them.
/// While authentication is on, the token of a user has to come with the connection: in the header <c>Authorization</c>, or as <c>access_token</c> in the
/// query, where a browser cannot set headers.
/// A connection may have <see cref="StreamsPerConnection"/> streams. A client that reads slowly gets the number of events that it lost (ClusterEvents),
/// or delays only its own watch (WatchKeys).
/// </remarks>
internal sealed class ClusterHub(IClusterObserver observer, IWatchService watches, TimeProvider time) : Hub
{
    public const int StreamsPerConnection = 16;
    public const int MinIntervalMs = 100;
    public const int MaxIntervalMs = 60_000;
    private const string StreamSlotsKey = "streams";

    /// <summary>The request that opened the connection. All of the hub's transports use HTTP.</summary>
    private HttpContext Http => Context.GetHttpContext() ?? throw new InvalidOperationException("the hub's connection has no HTTP request");

    /// <summary>Streams the recent events, and then new events in batches.</summary>
    public async IAsyncEnumerable<EventBatch> ClusterEvents([EnumeratorCancellation] CancellationToken cancellation)
    {
        string user = await HubAccess.CheckAsync(Http);
        Func<Task> checkAgain = await HubAccess.TrackAsync(Http, user);
        bool isRoot = await HubAccess.IsRootAsync(Http);
        using StreamSlot slot = TakeSlot();
        using ClusterSubscription subscription = observer.Subscribe();
        HubOutput output = new(Context, Http);
        EventCursor cursor = new();
        ClusterEvent[] events = [.. subscription.Initial.RecentEvents.Where(cursor.TryPass)];
        using (await output.ReserveAsync(EventBatch.SizeOf(events), cancellation))
        {
            yield return EventBatch.Of(events, 0, isRoot);
        }

        await foreach (ClusterChange change in subscription.Changes.WithCancellation(cancellation))
        {
            // The initial state and the first change may contain the same event.
            events = [.. change.Events.Where(cursor.TryPass)];
            using HeldBytes? held = await output.ReserveAsync(EventBatch.SizeOf(events), cancellation);
            await checkAgain();
            isRoot = isRoot && !HubAccess.LacksRootRole(Http, user);
            if (events.Length > 0 || change.Skipped > 0)
            {
                yield return EventBatch.Of(events, change.Skipped, isRoot);
            }
        }
    }

    /// <summary>Streams the metrics of all members, at once and then at an interval.</summary>
    /// <param name="intervalMs">Milliseconds, from <see cref="MinIntervalMs"/> to <see cref="MaxIntervalMs"/>.</param>
    public async IAsyncEnumerable<MetricsMessage> Metrics(int intervalMs, [EnumeratorCancellation] CancellationToken cancellation)
    {
        if (intervalMs is < MinIntervalMs or > MaxIntervalMs)
        {
            throw new HubException($"intervalMs is {intervalMs}; it must be from {MinIntervalMs} to {MaxIntervalMs}");
        }

        string user = await HubAccess.CheckAsync(Http);
        Func<Task> checkAgain = await HubAccess.TrackAsync(Http, user);
        using StreamSlot slot = TakeSlot();
        using PeriodicTimer timer = new(TimeSpan.FromMilliseconds(intervalMs), time);
        do
        {
            await checkAgain();
            yield return MetricsMessage.Of(observer.Current, time.GetUtcNow());
        }
        while (await timer.WaitForNextTickAsync(cancellation));
    }

    /// <summary>Streams changes of keys. The first item confirms the watch; an item with <c>canceled</c> is the last item.</summary>
    /// <param name="key">The key, or the first key of a range, in base64.</param>
    /// <param name="rangeEnd">The first key after the range, in base64. Empty or null for one key; "AA==" (a zero byte) for a range without an end.</param>
    /// <param name="fromRevision">The first revision to send; 0 for new changes only.</param>
    public async IAsyncEnumerable<WatchBatch> WatchKeys(string key, string? rangeEnd, long fromRevision, [EnumeratorCancellation] CancellationToken cancellation)
    {
        WatchCreateRequest create = new() { Key = DecodeBase64(key, nameof(key)), RangeEnd = DecodeBase64(rangeEnd, nameof(rangeEnd)), StartRevision = fromRevision };
        if (fromRevision < 0)
        {
            throw new HubException($"fromRevision is {fromRevision}; it must not be negative");
        }

        using StreamSlot slot = TakeSlot();
        await using IWatchSession session = OpenSession(cancellation);
        HubOutput output = new(Context, Http);
        await using CancellationTokenRegistration onEvicted = session.Evicted.Register(output.Abort);
        await CreateWatchAsync(session, create, cancellation);
        while (await ReadAsync(session, output, cancellation) is (WatchBatch batch, long size))
        {
            using HeldBytes? held = await output.ReserveAsync(size, cancellation);
            yield return batch;
            if (batch.Canceled)
            {
                yield break;
            }
        }
    }

    private static async Task CreateWatchAsync(IWatchSession session, WatchCreateRequest create, CancellationToken cancellation)
    {
        try
        {
            await session.SendAsync(new WatchRequest { CreateRequest = create }, cancellation);
        }
        catch (EtcdException error)
        {
            throw new HubException(error.Message);
        }
    }

    /// <summary>Returns null at the end of the stream. The caller gets no response, because its variables live on while it is idle.</summary>
    /// <exception cref="HubException">The server has ended the stream. SignalR passes on the message of no other exception.</exception>
    private static async ValueTask<(WatchBatch Batch, long Size)?> ReadAsync(
        IWatchSession session, HubOutput output, CancellationToken cancellation)
    {
        try
        {
            while (await session.Responses.WaitToReadAsync(cancellation))
            {
                if (session.Responses.TryRead(out WatchResponse? response))
                {
                    long size = HttpBuffers.SizeOf(response);
                    return output.Fits(size) ? (WatchBatch.Of(response), size) : (WatchBatch.TooLarge(response), 0);
                }
            }

            return null;
        }
        catch (EtcdException error)
        {
            throw new HubException(error.Message);
        }
    }

    private IWatchSession OpenSession(CancellationToken cancellation)
    {
        try
        {
            return watches.Open(HubAccess.ContextOf(Http, cancellation));
        }
        catch (EtcdException e)
        {
            throw new HubException(e.Message);
        }
    }

    private StreamSlot TakeSlot()
    {
        var slots = StreamSlots.Of(Context.Items, StreamSlotsKey);
        return slots.TryTake(StreamsPerConnection)
            ?? throw new HubException($"a connection has at most {StreamsPerConnection} streams; end one first, or open another connection");
    }

    private static ByteString DecodeBase64(string? base64, string name) =>
        ByteString.CopyFrom(Base64Text.Decode(base64) ?? throw new HubException($"{name} is not base64"));
}

/// <param name="Events">The events, oldest first.</param>
/// <param name="Skipped">Number of events that the client lost because it read too slowly.</param>
internal sealed record EventBatch(IEnumerable<EventMessage> Events, long Skipped)
{
    /// <summary>The names and numbers of an event, as JSON.</summary>
    private const int FieldBytes = 256;

    public static EventBatch Of(ClusterEvent[] events, long skipped, bool isRoot) => new(
        new SentOnce<EventMessage>(events.Select(item => EventMessage.Of(isRoot ? item : item with { Text = item.TextForAll() }))),
        skipped);

    public static long SizeOf(ClusterEvent[] events) => events.Sum(static item => (long)item.Text.Length + FieldBytes);
}

/// <summary>Metrics of all members at one time.</summary>
/// <param name="ServingMemberId">ID of the member that sends the metrics, in hexadecimal.</param>
internal sealed record MetricsMessage(string ClusterId, string ServingMemberId, DateTimeOffset At, IReadOnlyList<MemberMetrics> Members)
{
    public static MetricsMessage Of(ClusterView view, DateTimeOffset at) => new(
        view.ClusterId.ToString("x"),
        view.ServingMemberId.ToString("x"),
        at,
        [.. view.Members.Select(MemberMetrics.Of)]);
}

/// <summary>One response of a watch.</summary>
/// <param name="Revision">With events, the revision up to which the watch is complete. It can be below the revision of the store.</param>
/// <param name="Created">True in the first item, which confirms that the watch has begun.</param>
/// <param name="Canceled">True in the last item, if the server has ended the watch.</param>
/// <param name="CompactRevision">The first revision that can be watched, if the watch has ended because its revision was compacted.</param>
internal sealed record WatchBatch(
    long Revision, bool Created, bool Canceled, string? CancelReason, long CompactRevision, IEnumerable<WatchEventMessage> Events)
{
    public static WatchBatch Of(WatchResponse response) => new(
        response.Header?.Revision ?? 0,
        response.Created,
        response.Canceled,
        response.CancelReason.Length > 0 ? response.CancelReason : null,
        response.CompactRevision,
        new SentOnce<WatchEventMessage>(response.Events.Select(WatchEventMessage.Of)));

    /// <summary>Ends a watch as compacted, after which its client reads the keys again. The hub cannot send a message in pieces.</summary>
    public static WatchBatch TooLarge(WatchResponse response) => new(
        response.Header?.Revision ?? 0,
        Created: false,
        Canceled: true,
        "the events are too large for the member's memory; read the keys again, and watch from there",
        response.Events[^1].Kv.ModRevision + 1,
        []);
}

/// <param name="Type"><c>PUT</c> or <c>DELETE</c>.</param>
/// <param name="Key">The key in base64.</param>
/// <param name="Value">The value in base64; empty for a deletion.</param>
/// <param name="Lease">ID of the lease in hexadecimal; null for none.</param>
internal sealed record WatchEventMessage(
    string Type,
    [property: JsonConverter(typeof(SegmentedBase64Converter))] ReadOnlyMemory<byte> Key,
    [property: JsonConverter(typeof(SegmentedBase64Converter))] ReadOnlyMemory<byte> Value,
    long CreateRevision,
    long ModRevision,
    long Version,
    string? Lease)
{
    public static WatchEventMessage Of(Event change) => new(
        change.Type == Event.Types.EventType.Delete ? "DELETE" : "PUT",
        change.Kv.Key.Memory,
        change.Kv.Value.Memory,
        change.Kv.CreateRevision,
        change.Kv.ModRevision,
        change.Kv.Version,
        change.Kv.Lease == 0 ? null : change.Kv.Lease.ToString("x"));
}

/// <summary>The reservation for an open stream of a connection. Dispose it when the stream ends.</summary>
internal sealed class StreamSlot(StreamSlots slots) : IDisposable
{
    private int _disposed;

    public void Dispose()
    {
        if (Interlocked.Exchange(ref _disposed, 1) == 0)
        {
            slots.Release();
        }
    }
}

/// <summary>Counts the open streams of one connection.</summary>
internal sealed class StreamSlots
{
    private int _openStreams;

    public static StreamSlots Of(IDictionary<object, object?> items, string name)
    {
        lock (items)
        {
            if (!items.TryGetValue(name, out object? slots))
            {
                items[name] = slots = new StreamSlots();
            }

            return (StreamSlots)slots!;
        }
    }

    /// <summary>Reserves a stream; returns null if the connection has reached its limit.</summary>
    public StreamSlot? TryTake(int maxStreams)
    {
        if (Interlocked.Increment(ref _openStreams) <= maxStreams)
        {
            return new StreamSlot(this);
        }

        Interlocked.Decrement(ref _openStreams);
        return null;
    }

    internal void Release() => Interlocked.Decrement(ref _openStreams);
}
