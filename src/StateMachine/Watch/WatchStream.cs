using WebEtcd.Shared.Protos;

namespace WebEtcd.StateMachine.Watch;

/// <summary>
/// A client's watch stream. All responses go through its sink, in order with the events. One thread makes the requests, and the store sends events on other
/// threads. Responses are never dropped, so stop reading requests from the client while <see cref="Backlog"/> grows.
/// </summary>
public sealed class WatchStream : IDisposable
{
    private const int WatchersPerLock = 256;

    private readonly WatchableStore _store;

    internal WatchStream(WatchableStore store, long id, IWatchSink sink, WatchStreamOptions options, EventTotals totals)
    {
        _store = store;
        Id = id;
        Options = options;
        Sink = sink;
        Outbox = new Outbox(sink, options.MaxKeptBytes, totals);
    }

    /// <summary>Id of the stream, unique until the process ends.</summary>
    public long Id { get; }

    public WatchStreamOptions Options { get; }

    /// <summary>Number of responses that wait for the sink: at most one response with events for each watcher, and the responses to requests.</summary>
    public int Backlog => Volatile.Read(ref BacklogCount);

    /// <summary>What its watchers hold of <see cref="WatchOptions.Memory"/>. Approximate if read without the lock.</summary>
    public long MemoryBytes { get; internal set; }

    internal int BacklogCount;

    internal IWatchSink Sink { get; }

    internal Outbox Outbox { get; }

    internal Dictionary<long, Watcher> Watchers { get; } = [];

    internal ParkedWatchers ParkedWatchers { get; } = new();

    internal bool IsBlocked => !Outbox.IsEmpty;

    internal bool IsClosed { get; set; }

    private long _nextId;

    /// <summary>
    /// Adds a watcher. The response has created set and comes before all events. If the request is rejected, it also has canceled set, the watch id -1 and
    /// the reason. If the start revision is compacted, the watcher is created and then cancelled with the compacted revision.
    /// </summary>
    /// <param name="rejectionReason">Reason to reject the watcher, such as missing permissions; null to accept it.</param>
    public void Create(WatchCreateRequest request, string? rejectionReason = null) => _store.Create(this, request, rejectionReason);

    /// <summary>Cancels a watcher, on any thread. Its id can be used again. Returns false for an unknown id.</summary>
    /// <param name="reason">The reason that is sent to the client; empty if the client requested the cancellation.</param>
    public bool Cancel(long watchId, string reason = "") => _store.Cancel(this, watchId, reason);

    /// <summary>
    /// Describes the watchers of this stream, ordered by id. This blocks the store, so call it only for the dashboard, and for one stream at a time.
    /// </summary>
    public IReadOnlyList<WatcherInfo> Describe()
    {
        var watchers = new List<WatcherInfo>();
        lock (_store.Gate)
        {
            WatchStreams.Describe(this, _store.PublishedRevision, watchers);
        }

        watchers.Sort(static (left, right) => left.WatchId.CompareTo(right.WatchId));
        return watchers;
    }

    /// <summary>
    /// Describes the watchers of some keys, in any order and without their pending events. The store is blocked only to copy the
    /// references, and then for a few watchers at a time.
    /// </summary>
    public IEnumerable<WatcherInfo> Describe(WatchedKeys keys)
    {
        var watchers = new List<Watcher>(WatcherCount);
        lock (_store.Gate)
        {
            watchers.AddRange(Watchers.Values);
        }

        var batch = new List<WatcherInfo>();
        foreach (Watcher[] chunk in watchers.Where(watcher => keys.Overlaps(watcher.Range)).Chunk(WatchersPerLock))
        {
            batch.Clear();
            lock (_store.Gate)
            {
                foreach (Watcher watcher in chunk)
                {
                    batch.Add(watcher.Describe(_store.PublishedRevision));
                }
            }

            foreach (WatcherInfo watcher in batch.Where(static watcher => watcher.State != WatcherState.Closed))
            {
                yield return watcher;
            }
        }
    }

    /// <summary>Whether events up to the revision wait for the sink.</summary>
    public bool HasBacklogUpTo(long revision)
    {
        lock (_store.Gate)
        {
            return Outbox.HasEventsUpTo(revision);
        }
    }

    /// <summary>Approximate number of watchers. It is read without the lock.</summary>
    public int WatcherCount => Watchers.Count;

    /// <summary>
    /// Requests a response with watch id -1 and the current revision, after all events up to it. There is no response if a watcher of the stream is behind or
    /// waits for a later start revision.
    /// </summary>
    public void RequestProgress() => _store.RequestProgress(this);

    /// <summary>
    /// Sends the current revision to watchers that are up to date, so that their client can go on from there on another stream. A watcher
    /// without progress_notify gets it only if it would otherwise be refused there as compacted.
    /// </summary>
    public void PrepareResume() => _store.PrepareResume(this);

    /// <summary>
    /// Offers waiting responses to the sink again. Returns true if responses or parked watchers still wait.
    /// Call it when the sink has space. It is cheap if no response is waiting.
    /// </summary>
    public bool Flush() => Backlog > 0 && _store.Flush(this);

    /// <summary>Closes the stream and all its watchers, without a response. May be called twice.</summary>
    public void Close() => _store.CloseStream(this);

    /// <inheritdoc/>
    public void Dispose() => Close();

    /// <summary>Sends a response, or keeps it and returns false. This method and the next two are called under the store's lock.</summary>
    internal bool SendOrKeep(OutboxEntry entry) => UpdateBacklog(Outbox.SendOrKeep(entry));

    /// <summary>Sends a response with events, or keeps it and returns false. If it is sent at once, no <see cref="OutboxEntry"/> is created.</summary>
    internal bool SendOrKeep(Watcher watcher, WatchResponse response) => UpdateBacklog(Outbox.SendOrKeep(watcher, response));

    internal bool SendOrKeepProgress(long revision) => UpdateBacklog(Outbox.SendOrKeepProgress(revision));

    /// <summary>Returns the next free id: 0, 1, 2 and so on, without the ids that the client has chosen.</summary>
    internal long PickId()
    {
        while (Watchers.ContainsKey(_nextId))
        {
            _nextId++;
        }

        return _nextId++;
    }

    private bool UpdateBacklog(bool isSent)
    {
        if (!isSent)
        {
            BacklogCount = Outbox.Count;
            _store.MarkBlocked(this);
        }

        return isSent;
    }
}

/// <summary>The open streams, and those with a full sink or with parked watchers. Guarded by the store's lock.</summary>
internal sealed class WatchStreams
{
    private readonly HashSet<WatchStream> _openStreams = [];
    private readonly HashSet<WatchStream> _blockedStreams = [];
    private readonly EventTotals _events = new();
    private long _lastId;

    public WatchStream Open(WatchableStore store, IWatchSink sink, WatchStreamOptions options)
    {
        var stream = new WatchStream(store, ++_lastId, sink, options, _events);
        _openStreams.Add(stream);
        return stream;
    }

    public void Close(WatchStream stream)
    {
        stream.IsClosed = true;
        stream.Watchers.Clear();
        stream.ParkedWatchers.Clear();
        stream.Outbox.Clear();
        stream.BacklogCount = 0;
        _blockedStreams.Remove(stream);
        _openStreams.Remove(stream);
    }

    public WatchStream[] Blocked() => [.. _blockedStreams];

    /// <summary>Returns false if the stream was blocked already.</summary>
    public bool Block(WatchStream stream) => _blockedStreams.Add(stream);

    public void Unblock(WatchStream stream) => _blockedStreams.Remove(stream);

    public WatchStatistics Statistics(int watchers, int synced, long publishedRevision) =>
        new(_openStreams.Count, watchers, watchers - synced, _blockedStreams.Count, _events.Pending, _events.Sent, publishedRevision);

    public List<WatcherInfo> Describe(long publishedRevision)
    {
        var watchers = new List<WatcherInfo>();
        foreach (WatchStream stream in _openStreams)
        {
            Describe(stream, publishedRevision, watchers);
        }

        watchers.Sort(static (left, right) => (left.StreamId, left.WatchId).CompareTo((right.StreamId, right.WatchId)));
        return watchers;
    }

    /// <summary>Adds the watchers of one stream, in any order.</summary>
    public static void Describe(WatchStream stream, long publishedRevision, List<WatcherInfo> watchers)
    {
        Dictionary<Watcher, int>? pending = stream.Outbox.PendingEvents > 0 ? stream.Outbox.PendingByWatcher() : null;
        foreach (Watcher watcher in stream.Watchers.Values)
        {
            watchers.Add(watcher.Describe(publishedRevision, pending?.GetValueOrDefault(watcher) ?? 0));
        }
    }
}

/// <summary>Limits of a watch stream.</summary>
public sealed class WatchStreamOptions
{
    /// <summary>Maximum number of watchers in a stream. Default: 100000.</summary>
    public int MaxWatchers { get; init; } = 100_000;

    /// <summary>
    /// Maximum size of a response to a watcher that accepts fragments, in bytes including the complete header. Only a single event can exceed it. Default: 1.5
    /// MiB.
    /// </summary>
    public int MaxResponseBytes { get; init; } = 1536 * 1024;

    /// <summary>
    /// Maximum size of a response with several transactions of history, in bytes. Default: 3 MiB, because gRPC clients accept 4 MiB by default.
    /// </summary>
    public int MaxJoinedBytes { get; init; } = 3 * 1024 * 1024;

    /// <summary>
    /// Maximum bytes of events that the stream keeps while its sink is full. Further events are read again from history when the sink has
    /// room. Default: no limit.
    /// </summary>
    public long MaxKeptBytes { get; init; } = long.MaxValue;
}

/// <summary>
/// Receives the responses of one watch stream. Called under the lock of <see cref="WatchableStore"/>, also on the apply thread: it must return quickly, must
/// not throw, and must not call the stream or the store.
/// </summary>
public interface IWatchSink
{
    /// <summary>
    /// Takes a response, or returns false if the sink is full. Then the stream keeps the response and offers it again in <see cref="WatchStream.Flush"/> or
    /// <see cref="WatchableStore.RetryVictims"/>. The sink may modify an accepted response, except for its events, which other streams share, and the
    /// revision in its header, which is intentionally missing in some responses.
    /// </summary>
    bool TrySend(WatchResponse response);

    /// <summary>Whether the sink would take events with this many bytes of keys and values, so that reading them is worthwhile.</summary>
    bool HasRoomFor(int eventCount, long payloadBytes) => true;

    /// <summary>Whether there is memory to read a large revision, which the watchers of the stream may or may not need.</summary>
    bool HasRoomForLargeRevision() => true;

    /// <summary>Tells by how much the memory of fragments has changed that the stream must keep beyond its limit.</summary>
    void CountFragments(long changeBytes)
    {
    }
}
