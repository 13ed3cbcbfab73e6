using WebEtcd.Shared.Memory;
using WebEtcd.Shared.Protos;
using WebEtcd.StateMachine.Mvcc;

namespace WebEtcd.StateMachine.Watch;

/// <summary>
/// Sends events to watchers. Watchers that are up to date receive every committed transaction; watchers that are behind receive batches of history. If the sink
/// of a watcher is full, the watcher becomes a victim, and sending is retried. No event is dropped, and the apply thread never waits.
/// <para>
/// Threads: <see cref="Publish"/> and <see cref="RestoreAfterSnapshot"/> may be called only on the apply thread; <see cref="FeedUnsynced"/>,
/// <see cref="RetryVictims"/> and <see cref="NotifyProgress"/> on background threads. One lock guards all state. History is not read under it, except for the
/// previous values of the transaction that is being published.
/// </para>
/// </summary>
public sealed class WatchableStore
{
    private const int StatisticsPatienceMs = 200;

    private readonly Lock _gate = new();
    private readonly Lock _statisticsGate = new();
    private readonly SyncedWatchers _synced;
    private readonly WatchStreams _streams = new();
    private readonly HistoryFeed _feed;
    private readonly ProgressNotifier _progress;
    private long _announcedRevision;
    private readonly int _maxWatchers;
    private readonly MemoryShare _memory;
    private int _watcherCount;
    private bool _hasNewWork;
    private WatchStatistics _recentStatistics;
    private bool _areStatisticsStale;
    internal Lock Gate => _gate;

    /// <param name="history">The history that watchers read if they start in the past or fall behind.</param>
    public WatchableStore(IEventHistory history, WatchOptions settings)
    {
        ArgumentNullException.ThrowIfNull(settings);
        History = history;
        _maxWatchers = settings.MaxWatchers;
        _memory = settings.Memory ?? new MemoryShare("watchers", long.MaxValue);
        _synced = new SyncedWatchers(history, settings.MaxPreviousBytes, AssignToGroup);
        _feed = new HistoryFeed(this, _gate, history, settings.FeedBatchBytes, settings.MaxPreviousBytes, settings.MaxRevisionChanges);
        _progress = new ProgressNotifier(this, settings);
        PublishedRevision = history.CurrentRevision;
    }

    /// <summary>
    /// Called when <see cref="FeedUnsynced"/>, <see cref="RetryVictims"/> or <see cref="NotifyProgress"/> has new work, without the lock, on the thread
    /// that caused it. It should only wake the background thread.
    /// </summary>
    public Action? WorkAvailable { get; set; }

    public IEventHistory History { get; }

    /// <summary>Approximate: read without a lock.</summary>
    public int WatcherCount => Volatile.Read(ref _watcherCount);

    /// <summary>
    /// Last revision that was sent to the watchers that are up to date. Guarded by the lock. Not updated while there are no watchers, so that the apply
    /// thread need not take the lock.
    /// </summary>
    internal long PublishedRevision { get; private set; }

    /// <summary>
    /// Sends a committed transaction to the watchers. Call it in the order of revisions, after readers can see the revision. The events must be in order,
    /// without previous values, and must not change afterwards.
    /// </summary>
    public void Publish(long revision, IReadOnlyList<Event> events)
    {
        // A full fence: either this method sees the first watcher, or that watcher sees this revision (see Create).
        Interlocked.Exchange(ref _announcedRevision, revision);
        if (Volatile.Read(ref _watcherCount) == 0)
        {
            return;
        }

        lock (_gate)
        {
            if (revision > PublishedRevision + 1)
            {
                UnsyncAll(revision);
            }
            else if (revision == PublishedRevision + 1)
            {
                PublishedRevision = revision;
                _synced.Deliver(revision, events);
            }
        }

        SignalWork();
    }

    /// <summary>Opens a stream that sends its responses to the sink.</summary>
    public WatchStream OpenStream(IWatchSink sink, WatchStreamOptions options)
    {
        ArgumentNullException.ThrowIfNull(sink);
        ArgumentNullException.ThrowIfNull(options);
        lock (_gate)
        {
            return _streams.Open(this, sink, options);
        }
    }

    /// <summary>
    /// Reads up to <paramref name="maxRevisions"/> revisions of history (fewer if values are large), and sends them to watchers that are behind. Returns true
    /// if watchers are still behind. Throws if the disk fails.
    /// </summary>
    public bool FeedUnsynced(int maxRevisions)
    {
        bool isAnyBehind = _feed.Feed(maxRevisions);
        SignalWork();
        return isAnyBehind;
    }

    /// <summary>Offers waiting responses to all sinks that were full. Returns true if responses or watchers still wait.</summary>
    public bool RetryVictims()
    {
        WatchStream[] blocked;
        bool isAnyBlocked;
        lock (_gate)
        {
            blocked = _streams.Blocked();
            isAnyBlocked = _feed.RetryWaitingForMemory();
        }

        SignalWork();
        foreach (WatchStream stream in blocked)
        {
            isAnyBlocked |= Flush(stream);
        }

        return isAnyBlocked;
    }

    /// <summary>
    /// Sends the current revision to watchers with progress_notify that are up to date and had no events for an interval. Returns the time of the next
    /// notification. The interval of a new watcher starts with the next call, so call this also after <see cref="WorkAvailable"/>.
    /// </summary>
    public long NotifyProgress(long nowMs)
    {
        long nextMs;
        lock (_gate)
        {
            nextMs = _progress.Notify(nowMs);
        }

        SignalWork();
        return nextMs;
    }

    /// <summary>
    /// Call after a snapshot has replaced the store and its revision is visible. Watchers that were up to date read the events in between from history, so they
    /// neither miss an event nor receive it twice. Watchers that wait for a later revision continue to wait.
    /// </summary>
    public void RestoreAfterSnapshot()
    {
        lock (_gate)
        {
            long revision = History.CurrentRevision;
            if (revision < PublishedRevision)
            {
                throw new InvalidOperationException($"the store went back from revision {PublishedRevision} to {revision}: watchers would see revisions twice");
            }

            _feed.DiscardBatch();
            UnsyncAll(revision);
        }

        SignalWork();
    }

    public WatchStatistics Statistics()
    {
        lock (_gate)
        {
            return _streams.Statistics(_watcherCount, _synced.Count, PublishedRevision);
        }
    }

    /// <summary>Like <see cref="Statistics"/>, but repeats its last result while a read of previous values hangs under the lock.</summary>
    public WatchStatistics RecentStatistics()
    {
        lock (_statisticsGate)
        {
            _areStatisticsStale = !_gate.TryEnter(_areStatisticsStale ? 0 : StatisticsPatienceMs);
            if (_areStatisticsStale)
            {
                return _recentStatistics;
            }

            try
            {
                return _recentStatistics = Statistics();
            }
            finally
            {
                _gate.Exit();
            }
        }
    }

    /// <summary>All watchers, ordered by stream and id.</summary>
    public IReadOnlyList<WatcherInfo> Watchers()
    {
        lock (_gate)
        {
            return _streams.Describe(PublishedRevision);
        }
    }

    internal void Create(WatchStream stream, WatchCreateRequest request, string? rejectionReason)
    {
        lock (_gate)
        {
            if (stream.IsClosed)
            {
                return;
            }

            // Increment the count before reading any revision: from now on Publish takes the lock.
            bool isFirst = Interlocked.Increment(ref _watcherCount) == 1;
            if (isFirst)
            {
                long announced = Math.Max(Volatile.Read(ref _announcedRevision), History.CurrentRevision);
                PublishedRevision = Math.Max(PublishedRevision, announced);
            }

            var range = WatchRange.FromRequest(request.Key, request.RangeEnd);
            long currentRevision = Math.Max(PublishedRevision, History.CurrentRevision);
            bool isFull = _watcherCount > _maxWatchers || !HasMemoryFor(stream, MemoryOf(range));
            string? reason = WatchAdmission.ReasonAgainst(stream, request, range, rejectionReason, isFull);
            if (reason is not null)
            {
                if (isFull)
                {
                    _memory.CountRefused();
                }

                Interlocked.Decrement(ref _watcherCount);
                stream.SendOrKeep(new OutboxEntry(null, ResponseBuilder.Rejected(currentRevision, reason)));
            }
            else
            {
                CountMemory(stream, MemoryOf(range));
                AddWatcher(WatchAdmission.CreateWatcher(stream, request, range, currentRevision), request.StartRevision, currentRevision);
            }
        }

        SignalWork();
    }

    internal bool Cancel(WatchStream stream, long watchId, string reason)
    {
        lock (_gate)
        {
            if (stream.IsClosed || !stream.Watchers.TryGetValue(watchId, out Watcher? watcher))
            {
                return false;
            }

            Remove(watcher);
            stream.SendOrKeep(new OutboxEntry(null, ResponseBuilder.Canceled(watchId, Math.Max(PublishedRevision, History.CurrentRevision), reason)));
        }

        SignalWork();
        return true;
    }

    internal void RequestProgress(WatchStream stream)
    {
        lock (_gate)
        {
            if (!stream.IsClosed && stream.Watchers.Count > 0 && stream.Watchers.Values.All(watcher => watcher.HasProgress(PublishedRevision)))
            {
                stream.SendOrKeepProgress(PublishedRevision);
            }
        }

        SignalWork();
    }

    internal void PrepareResume(WatchStream stream)
    {
        lock (_gate)
        {
            long compacted = History.CompactedRevision;
            foreach (Watcher watcher in stream.Watchers.Values)
            {
                // The outbox keeps the order, so a full sink is no reason to leave a watcher out.
                bool isWanted = watcher.ProgressNotify || watcher.IsIdleSince(compacted);
                if (isWanted && !stream.IsClosed && watcher.HasProgress(PublishedRevision))
                {
                    stream.SendOrKeep(new OutboxEntry(null, ResponseBuilder.Progress(watcher.Id, PublishedRevision)));
                }
            }
        }

        SignalWork();
    }

    internal bool Flush(WatchStream stream)
    {
        bool isBlocked;
        lock (_gate)
        {
            while (stream.Outbox.TrySendNext(out OutboxEntry entry))
            {
                if (entry.Watcher is { State: WatcherState.Victim } watcher && entry.HasEvents)
                {
                    AssignToGroup(watcher);
                }
            }

            stream.BacklogCount = stream.Outbox.Count;
            foreach (Watcher parked in stream.IsBlocked ? [] : stream.ParkedWatchers.TakeBatch())
            {
                AssignToGroup(parked);
            }

            // While watchers are parked, RetryVictims must come back to the stream.
            isBlocked = stream.IsBlocked || !stream.ParkedWatchers.IsEmpty;
            if (!isBlocked)
            {
                _streams.Unblock(stream);
            }
        }

        SignalWork();
        return isBlocked;
    }

    internal void CloseStream(WatchStream stream)
    {
        lock (_gate)
        {
            if (stream.IsClosed)
            {
                return;
            }

            foreach (Watcher watcher in stream.Watchers.Values)
            {
                Detach(watcher);
            }

            _streams.Close(stream);
        }
    }

    /// <summary>Records that the sink of a stream is full. Called under the lock.</summary>
    internal void MarkBlocked(WatchStream stream) => _hasNewWork |= _streams.Block(stream);

    /// <summary>Records that the background thread has work. Called under the lock.</summary>
    internal void MarkNewWork() => _hasNewWork = true;

    /// <summary>Records that a watcher is up to date. It receives each transaction from now on. Called under the lock.</summary>
    internal void MarkSynced(Watcher watcher) => _synced.Add(watcher);

    /// <summary>Cancels a watcher that needs a compacted revision. Called under the lock.</summary>
    internal void CancelCompacted(Watcher watcher, long compactRevision, string reason = "")
    {
        Remove(watcher);
        watcher.Stream.SendOrKeep(new OutboxEntry(null, ResponseBuilder.Compacted(watcher.Id, compactRevision, reason)));
    }

    /// <summary>Sends the current revision to a watcher, unless it is behind or its sink is full. Called under the lock.</summary>
    internal void SendProgress(Watcher watcher)
    {
        if (watcher.HasProgress(PublishedRevision) && !watcher.Stream.IsBlocked)
        {
            watcher.Stream.SendOrKeep(new OutboxEntry(watcher, ResponseBuilder.Progress(watcher.Id, PublishedRevision)));
        }
    }

    private void AddWatcher(Watcher watcher, long startRevision, long currentRevision)
    {
        watcher.Stream.Watchers.Add(watcher.Id, watcher);
        if (watcher.ProgressNotify)
        {
            _progress.Add(watcher);
            _hasNewWork = true;
        }

        watcher.Stream.SendOrKeep(new OutboxEntry(null, ResponseBuilder.Created(watcher.Id, currentRevision)));
        long compactRevision = History.CompactedRevision;
        if (startRevision != 0 && startRevision < compactRevision)
        {
            CancelCompacted(watcher, compactRevision);
        }
        else
        {
            AssignToGroup(watcher);
        }
    }

    /// <summary>Puts a watcher into the right group for the revision that it needs next.</summary>
    private void AssignToGroup(Watcher watcher)
    {
        if (watcher.State == WatcherState.Closed)
        {
            return;
        }

        if (watcher.NextRevision > PublishedRevision)
        {
            MarkSynced(watcher);
        }
        else if (watcher.Stream.IsBlocked)
        {
            watcher.State = WatcherState.Unsynced;
            watcher.Stream.ParkedWatchers.Add(watcher);
        }
        else
        {
            _feed.Add(watcher);
            _hasNewWork = true;
        }
    }

    /// <summary>The store advanced to a revision without publishing each transaction: watchers that were up to date must read them from history.</summary>
    private void UnsyncAll(long revision)
    {
        long next = PublishedRevision + 1;
        PublishedRevision = revision;
        foreach (Watcher watcher in _synced.TakeAll())
        {
            watcher.NextRevision = Math.Max(watcher.NextRevision, next);
            AssignToGroup(watcher);
        }
    }

    private void Remove(Watcher watcher)
    {
        Detach(watcher);
        watcher.Stream.Watchers.Remove(watcher.Id);
    }

    private void Detach(Watcher watcher)
    {
        if (watcher.State == WatcherState.Synced)
        {
            _synced.Remove(watcher);
        }

        if (watcher.ProgressNotify)
        {
            _progress.Remove(watcher);
        }

        watcher.State = WatcherState.Closed;
        CountMemory(watcher.Stream, -MemoryOf(watcher.Range));
        Interlocked.Decrement(ref _watcherCount);
    }

    /// <summary>A watcher of its own key was measured with about 500 bytes beside that key.</summary>
    private static long MemoryOf(in WatchRange range) => 512 + range.Bytes;

    /// <summary>Clients open a refused stream again, but give a refused watcher up. So a stream always gets its first few watchers.</summary>
    private bool HasMemoryFor(WatchStream stream, long bytes) =>
        stream.MemoryBytes + bytes <= 2048 || _memory.UsedBytes + bytes <= _memory.LimitBytes;

    private void CountMemory(WatchStream stream, long changeBytes)
    {
        stream.MemoryBytes += changeBytes;
        _memory.Take(changeBytes);
    }

    private void SignalWork()
    {
        if (Volatile.Read(ref _hasNewWork))
        {
            Volatile.Write(ref _hasNewWork, false);
            WorkAvailable?.Invoke();
        }
    }
}

/// <summary>The watchers that are up to date. They receive each transaction when it is committed. Guarded by the store's lock.</summary>
/// <param name="onBehind">Takes a watcher that has to read the transaction from history.</param>
internal sealed class SyncedWatchers(IEventHistory history, Func<long> maxPreviousBytes, Action<Watcher> onBehind)
{
    private readonly WatcherGroup _group = new();
    private readonly List<WatcherBucket> _matchedBuckets = [];
    private readonly PreviousValues _previousValues = new(history, maxPreviousBytes);

    public int Count => _group.Count;

    public void Add(Watcher watcher)
    {
        watcher.State = WatcherState.Synced;
        _group.Add(watcher);
    }

    public void Remove(Watcher watcher) => _group.Remove(watcher);

    public List<Watcher> TakeAll()
    {
        var watchers = new List<Watcher>();
        _group.CopyTo(watchers);
        watchers.ForEach(_group.Remove);
        return watchers;
    }

    /// <summary>Sends the events of a transaction to the watchers of its keys. A watcher whose sink is full becomes a victim.</summary>
    public void Deliver(long revision, IReadOnlyList<Event> events)
    {
        if (_group.Count == 0)
        {
            return;
        }

        _group.Match(events, _matchedBuckets);
        foreach (WatcherBucket bucket in _matchedBuckets)
        {
            // Backwards, because a watcher whose sink is full is removed from the bucket.
            for (int i = bucket.Watchers.Count - 1; i >= 0; i--)
            {
                Watcher watcher = bucket.Watchers[i];
                if (watcher.NextRevision <= revision)
                {
                    Deliver(watcher, bucket.MatchesFor(watcher.Shape, _previousValues), revision);
                }
            }

            bucket.ClearMatches();
        }

        _matchedBuckets.Clear();
        _previousValues.Clear();
    }

    private void Deliver(Watcher watcher, List<Event>? events, long revision)
    {
        if (events is null)
        {
            _group.Remove(watcher);
            watcher.NextRevision = revision;
            onBehind(watcher);
            return;
        }

        watcher.NextRevision = revision + 1;
        if (events.Count == 0)
        {
            return;
        }

        watcher.HadEvents = true;
        watcher.ResumeRevision = revision + 1;
        bool isSent = watcher.Fragment
            ? watcher.Stream.SendOrKeep(ResponseBuilder.Events(watcher, events, 0, long.MaxValue, revision))
            : watcher.Stream.SendOrKeep(watcher, ResponseBuilder.SingleResponse(watcher, events, revision));
        if (!isSent)
        {
            _group.Remove(watcher);
            watcher.State = WatcherState.Victim;
        }
    }
}
