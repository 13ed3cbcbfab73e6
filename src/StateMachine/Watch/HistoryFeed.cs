using WebEtcd.Shared.Protos;
using WebEtcd.StateMachine.Mvcc;

namespace WebEtcd.StateMachine.Watch;

/// <summary>
/// Sends history to watchers that are behind. One pass over history serves all of them: it starts at the lowest revision that a watcher needs. Every other
/// watcher joins when the pass reaches its revision, and leaves when it is up to date. So each part of history is read once for all watchers, and no watcher
/// waits for more than one pass. History is read and matched without the store's lock.
/// </summary>
/// <param name="maxChanges">Returns the most changes of one revision that can be read now.</param>
internal sealed class HistoryFeed(
    WatchableStore store, Lock gate, IEventHistory history, long batchBytes, Func<long> maxPreviousBytes, Func<long> maxChanges)
{
    private const int WatchersPerLock = 64;

    /// <summary>For more ranges, searching the key index for their changes costs more than reading all events of a batch.</summary>
    private const int MaxSearchedRanges = 1024;

    /// <summary>Each response has its own list of the shared events, so long lists are sent before more are made.</summary>
    private const int EventsPerLock = 64 * 1024;

    /// <summary>Maximum bytes of an event besides key and value.</summary>
    private const int EventOverheadBytes = 64;

    private const string TooManyPreviousBytesReason =
        "etcdserver: the previous values of one revision need more than the member's memory allows; "
        + "read the keys again, or watch without prev_kv";

    private const string TooManyChangesReason =
        "etcdserver: the events of one revision need more than the member's memory allows; read the keys again";

    private readonly Lock _passLock = new();

    // Guarded by the store's lock: watchers whose revision the current pass has not reached yet, and watchers that need earlier revisions and wait for the next
    // pass.
    private readonly PriorityQueue<Watcher, long> _waitingForPass = new();
    private readonly PriorityQueue<Watcher, long> _waitingForNextPass = new();
    private readonly List<Watcher> _waitingForMemory = [];
    private long _storeVersion;

    // Changed only under both locks, so either lock is enough to read them.
    private long _cursor;
    private long _passEnd;

    // Guarded by _passLock: the watchers of the current pass, and its buffers.
    private readonly WatcherGroup _passWatchers = new();
    private readonly List<Event> _events = [];
    private readonly List<WatcherBucket> _matchedBuckets = [];
    private readonly List<Watcher> _receivers = [];
    private readonly List<Watcher> _withoutPreviousValues = [];
    private readonly PreviousValues _previousValues = new(history, maxPreviousBytes);
    private bool _needsPreviousValues;
    private long _eventBytes;

    /// <summary>Adds a watcher that is behind. Called under the store's lock.</summary>
    public void Add(Watcher watcher)
    {
        watcher.State = WatcherState.Unsynced;
        PriorityQueue<Watcher, long> queue = watcher.NextRevision >= _cursor ? _waitingForPass : _waitingForNextPass;
        queue.Enqueue(watcher, watcher.NextRevision);
    }

    /// <summary>Lets the watchers go on that have waited for memory. Returns true if some still wait. Called under the store's lock.</summary>
    public bool RetryWaitingForMemory()
    {
        if (_waitingForMemory.Count > 0)
        {
            _waitingForMemory.RemoveAll(TryResume);
        }

        return _waitingForMemory.Count > 0;
    }

    /// <summary>Discards the batch that is being read, because the store was replaced. Called under the store's lock.</summary>
    public void DiscardBatch() => _storeVersion++;

    /// <summary>Reads and sends one batch. Returns true if watchers are still behind.</summary>
    public bool Feed(int maxRevisions)
    {
        lock (_passLock)
        {
            long from;
            long to;
            long storeVersion;
            int limit = Math.Max(1, maxRevisions);
            lock (gate)
            {
                if (!JoinPass(limit, out from, out to))
                {
                    return false;
                }

                storeVersion = _storeVersion;
            }

            int changes = history.CountChanges(from);
            if (changes > IEventHistory.LargeRevisionChanges && changes > maxChanges())
            {
                SkipRevision(from);
                return true;
            }

            if (changes > IEventHistory.LargeRevisionChanges && !AdmitToLargeRevision())
            {
                return true;
            }

            _events.Clear();
            long next = history.ReadEvents(from, to, limit, _events, batchBytes, _passWatchers.RangesIfAtMost(MaxSearchedRanges));
            if (next >= 0 && (next <= from || next > to + 1))
            {
                throw new InvalidOperationException($"history returned {next} as the revision after {from} to {to}");
            }

            if (next >= 0)
            {
                Deliver(FitBatch(next), storeVersion);
            }

            lock (gate)
            {
                if (next < 0)
                {
                    EndPass();
                }

                return _passWatchers.Count + _waitingForPass.Count + _waitingForNextPass.Count > 0;
            }
        }
    }

    /// <summary>Adds waiting watchers to the pass and chooses the revisions to read. Returns false if no watcher needs history.</summary>
    private bool JoinPass(int limit, out long from, out long to)
    {
        long published = store.PublishedRevision;
        if (_waitingForNextPass.Count > 0 && (_passWatchers.Count == 0 || _cursor > _passEnd))
        {
            EndPass();
        }

        if (_passWatchers.Count == 0)
        {
            StartPass(published);
        }

        from = _cursor;
        to = Math.Min(published, _cursor + limit - 1);
        while (_waitingForPass.TryPeek(out Watcher? watcher, out long next))
        {
            if (next > to && _passWatchers.Count > 0 && watcher.State == WatcherState.Unsynced)
            {
                // No watcher waits for a revision in this batch. So the batch may extend to the revision before the next waiting watcher.
                to = Math.Min(published, next - 1);
                return true;
            }

            _waitingForPass.Dequeue();
            if (_passWatchers.Count > 0 && next < from)
            {
                // The watcher was added while the revisions that it needs were being read, so it waits for the next pass.
                _waitingForNextPass.Enqueue(watcher, next);
                continue;
            }

            if (!PrepareForPass(watcher, published))
            {
                continue;
            }

            if (_passWatchers.Count == 0)
            {
                from = _cursor = watcher.NextRevision;
                to = Math.Min(published, _cursor + limit - 1);
            }

            _needsPreviousValues = (_needsPreviousValues && _passWatchers.Count > 0) || (watcher.Shape & EventShape.PrevKv) != 0;
            _passWatchers.Add(watcher);
        }

        to = published;
        return _passWatchers.Count > 0;
    }

    /// <summary>
    /// Takes the watchers out of the pass that must wait for memory. While one stream sends a large revision, a second copy of its events
    /// may not fit. Returns whether any watcher is left.
    /// </summary>
    private bool AdmitToLargeRevision()
    {
        _receivers.Clear();
        lock (gate)
        {
            _passWatchers.CopyTo(_receivers);
            foreach (Watcher watcher in _receivers)
            {
                if (watcher.State == WatcherState.Closed || !watcher.Stream.Sink.HasRoomForLargeRevision())
                {
                    _passWatchers.Remove(watcher);
                    _waitingForMemory.Add(watcher);
                    store.MarkNewWork();
                }
            }

            return _passWatchers.Count > 0;
        }
    }

    /// <summary>Ends the watchers of the pass that need this revision, as after a compaction. The others join the next pass.</summary>
    private void SkipRevision(long revision)
    {
        _receivers.Clear();
        lock (gate)
        {
            _passWatchers.CopyTo(_receivers);
            foreach (Watcher watcher in _receivers)
            {
                _passWatchers.Remove(watcher);
                if (watcher.State == WatcherState.Closed)
                {
                    continue;
                }

                if (watcher.NextRevision <= revision)
                {
                    store.CancelCompacted(watcher, revision + 1, TooManyChangesReason);
                }
                else
                {
                    Add(watcher);
                }
            }
        }
    }

    private bool TryResume(Watcher watcher)
    {
        if (watcher.State == WatcherState.Closed)
        {
            return true;
        }

        if (!watcher.Stream.Sink.HasRoomForLargeRevision())
        {
            return false;
        }

        Add(watcher);
        store.MarkNewWork();
        return true;
    }

    private void StartPass(long published)
    {
        while (_waitingForNextPass.TryDequeue(out Watcher? watcher, out long next))
        {
            _waitingForPass.Enqueue(watcher, next);
        }

        _cursor = _waitingForPass.TryPeek(out _, out long lowest) ? lowest : 0;
        _passEnd = published;
    }

    /// <summary>Whether the watcher can join the pass. Otherwise moves it to the group for its state, or cancels it.</summary>
    private bool PrepareForPass(Watcher watcher, long published)
    {
        if (watcher.State != WatcherState.Unsynced)
        {
            return false;
        }

        if (watcher.NextRevision > published)
        {
            store.MarkSynced(watcher);
            return false;
        }

        if (watcher.NextRevision < history.CompactedRevision)
        {
            store.CancelCompacted(watcher, history.CompactedRevision);
            return false;
        }

        if (watcher.Stream.IsBlocked)
        {
            watcher.Stream.ParkedWatchers.Add(watcher);
            return false;
        }

        return true;
    }

    /// <summary>Ends the pass. Its watchers wait for the next pass, or are cancelled if their revision is compacted.</summary>
    private void EndPass()
    {
        _receivers.Clear();
        _passWatchers.CopyTo(_receivers);
        _cursor = 0;
        foreach (Watcher watcher in _receivers)
        {
            _passWatchers.Remove(watcher);
            if (watcher.State == WatcherState.Unsynced)
            {
                Add(watcher);
            }
        }

        StartPass(store.PublishedRevision);
    }

    /// <summary>
    /// Measures the batch. Cuts it after the revision that reaches its size with previous values, which may be far larger than the events.
    /// A revision whose previous values may not fit gets a batch of its own. Returns the revision after the batch.
    /// </summary>
    private long FitBatch(long next)
    {
        _eventBytes = 0;
        long previousBytes = 0;
        int revisionStart = 0;
        for (int i = 0; i < _events.Count; i++)
        {
            KeyValue change = _events[i].Kv;
            revisionStart = change.ModRevision == _events[revisionStart].Kv.ModRevision ? revisionStart : i;
            bool isFull = revisionStart == i && previousBytes >= batchBytes;
            previousBytes += _needsPreviousValues ? PreviousValues.BytesOf(history, _events[i]) : 0;
            if (revisionStart > 0 && (isFull || previousBytes >= _previousValues.MaxBytes))
            {
                _events.RemoveRange(revisionStart, _events.Count - revisionStart);
                return change.ModRevision;
            }

            _eventBytes += _events[i].PayloadBytes + EventOverheadBytes;
        }

        return next;
    }

    private void Deliver(long next, long storeVersion)
    {
        _passWatchers.Match(_events, _matchedBuckets);
        try
        {
            if (DeliverMatches(next, storeVersion) && AdvanceWatchers(next, storeVersion))
            {
                lock (gate)
                {
                    _cursor = next;
                }
            }
        }
        finally
        {
            foreach (WatcherBucket bucket in _matchedBuckets)
            {
                bucket.ClearMatches();
            }

            _matchedBuckets.Clear();
            _events.Clear();
            _withoutPreviousValues.Clear();
            _previousValues.Clear();
        }
    }

    private bool DeliverMatches(long next, long storeVersion)
    {
        var batch = new List<OutboxEntry>(WatchersPerLock);
        foreach (WatcherBucket bucket in _matchedBuckets)
        {
            _receivers.Clear();
            _receivers.AddRange(bucket.Watchers);
            foreach (Watcher watcher in _receivers)
            {
                if (bucket.MatchesFor(watcher.Shape, _previousValues) is not { } events)
                {
                    _withoutPreviousValues.Add(watcher);
                    continue;
                }

                int first = IndexOfFirstAt(events, watcher.NextRevision);
                if (first < events.Count && watcher.State != WatcherState.Closed)
                {
                    batch.Add(ResponseBuilder.Events(watcher, events, first, (watcher.Shape & EventShape.PrevKv) == 0 ? _eventBytes : long.MaxValue, 0));
                }

                bool isFull = batch.Count == WatchersPerLock || (long)batch.Count * _events.Count >= EventsPerLock;
                if (isFull && !Send(batch, next, storeVersion))
                {
                    return false;
                }
            }

            if (_withoutPreviousValues.Count > 0)
            {
                PostponeOrCancel(bucket, next);
            }
        }

        return Send(batch, next, storeVersion);
    }

    /// <summary>
    /// Takes the watchers whose previous values did not fit out of the pass. If other watchers have used up the room, they wait for the
    /// next pass. If no batch has enough room, they end as after a compaction: that is the only error after which all clients read again.
    /// </summary>
    private void PostponeOrCancel(WatcherBucket bucket, long next)
    {
        long revision = _events[0].Kv.ModRevision;
        foreach (IGrouping<EventShape, Watcher> watchers in _withoutPreviousValues.GroupBy(static watcher => watcher.Shape))
        {
            bool isTooLarge = bucket.HasTooManyPreviousBytes(watchers.Key, revision, _previousValues);
            lock (gate)
            {
                foreach (Watcher watcher in watchers.Where(watcher => watcher.State != WatcherState.Closed && watcher.NextRevision < next))
                {
                    _passWatchers.Remove(watcher);
                    if (isTooLarge && watcher.NextRevision <= revision)
                    {
                        store.CancelCompacted(watcher, revision + 1, TooManyPreviousBytesReason);
                    }
                    else
                    {
                        _waitingForNextPass.Enqueue(watcher, watcher.NextRevision);
                    }
                }
            }
        }

        _withoutPreviousValues.Clear();
    }

    private bool Send(List<OutboxEntry> batch, long next, long storeVersion)
    {
        lock (gate)
        {
            if (_storeVersion != storeVersion)
            {
                return false;
            }

            long published = store.PublishedRevision;
            foreach (OutboxEntry entry in batch)
            {
                Watcher watcher = entry.Watcher!;
                if (watcher.State == WatcherState.Closed)
                {
                    continue;
                }

                if (watcher.Stream.IsBlocked)
                {
                    _passWatchers.Remove(watcher);
                    watcher.Stream.ParkedWatchers.Add(watcher);
                    continue;
                }

                entry.SetHistoryRevisions(next - 1, published);
                watcher.ResumeRevision = watcher.NextRevision;
                watcher.NextRevision = next;
                watcher.HadEvents = true;
                if (!watcher.Stream.SendOrKeep(entry))
                {
                    _passWatchers.Remove(watcher);
                    watcher.State = WatcherState.Victim;
                }
                else if (next > published)
                {
                    _passWatchers.Remove(watcher);
                    store.MarkSynced(watcher);
                }
            }
        }

        batch.Clear();
        return true;
    }

    /// <summary>Advances the watchers without events in this batch, and removes the watchers that are up to date or closed.</summary>
    private bool AdvanceWatchers(long next, long storeVersion)
    {
        _receivers.Clear();
        _passWatchers.CopyTo(_receivers);
        for (int start = 0; start < _receivers.Count; start += WatchersPerLock)
        {
            lock (gate)
            {
                if (_storeVersion != storeVersion)
                {
                    return false;
                }

                long published = store.PublishedRevision;
                int end = Math.Min(start + WatchersPerLock, _receivers.Count);
                for (int i = start; i < end; i++)
                {
                    Advance(_receivers[i], next, published);
                }
            }
        }

        return true;
    }

    private void Advance(Watcher watcher, long next, long published)
    {
        if (watcher.State == WatcherState.Closed)
        {
            _passWatchers.Remove(watcher);
            return;
        }

        watcher.NextRevision = Math.Max(watcher.NextRevision, next);
        if (watcher.NextRevision > published)
        {
            _passWatchers.Remove(watcher);
            store.MarkSynced(watcher);
        }
    }

    private static int IndexOfFirstAt(List<Event> events, long revision)
    {
        int first = 0;
        while (first < events.Count && events[first].Kv.ModRevision < revision)
        {
            first++;
        }

        return first;
    }
}
