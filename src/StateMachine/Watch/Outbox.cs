using WebEtcd.Shared.Protos;

namespace WebEtcd.StateMachine.Watch;

/// <summary>
/// Responses of a stream that its sink has not accepted yet, in order. It contains at most one response with events for each watcher.
/// Beyond a number of bytes it drops the events, and their watcher goes back to read them from history. Guarded by the store's lock.
/// </summary>
internal sealed class Outbox(IWatchSink sink, long maxKeptBytes, EventTotals totals)
{
    private const int MaxSearchedEntries = 4096;

    private readonly Queue<OutboxEntry> _entries = new();
    private OutboxEntry? _lastEntry;
    private long _keptBytes;
    private long _excessBytes;

    public bool IsEmpty => _entries.Count == 0;

    public int Count => _entries.Count;

    public long PendingEvents
    {
        get;
        private set
        {
            totals.Pending += value - field;
            field = value;
        }
    }

    /// <summary>Sends the entry at once if no other entry is waiting. Otherwise, or if the sink is full, keeps the entry and returns false.</summary>
    public bool SendOrKeep(OutboxEntry entry)
    {
        if (IsEmpty && TrySend(entry))
        {
            return true;
        }

        Enqueue(entry);
        return false;
    }

    /// <summary>Sends a single response, or keeps it and returns false. An entry is created only if the response must be kept.</summary>
    public bool SendOrKeep(Watcher watcher, WatchResponse response)
    {
        int events = response.Events.Count;
        if (IsEmpty && sink.TrySend(response))
        {
            totals.Sent += events;
            return true;
        }

        Enqueue(new OutboxEntry(watcher, response));
        return false;
    }

    /// <summary>
    /// Sends or keeps a progress response for the whole stream. If the last kept response is such a progress response, only its revision is updated, so
    /// repeated requests need no memory.
    /// </summary>
    public bool SendOrKeepProgress(long revision)
    {
        if (!IsEmpty && _lastEntry is { IsManualProgress: true })
        {
            _lastEntry.SetProgress(revision);
            return false;
        }

        return SendOrKeep(new OutboxEntry(null, ResponseBuilder.Progress(ResponseBuilder.NoWatchId, revision)));
    }

    /// <summary>Sends the first entry, or drops it if it is obsolete. Returns false if the sink is full or no entry is waiting.</summary>
    public bool TrySendNext(out OutboxEntry entry)
    {
        if (!_entries.TryPeek(out entry!))
        {
            return false;
        }

        int eventsBefore = entry.EventCount;
        bool isDone = entry.IsObsolete || TrySend(entry);
        PendingEvents -= isDone ? eventsBefore : eventsBefore - entry.EventCount;
        if (isDone)
        {
            _entries.Dequeue();
            SetKeptBytes(_keptBytes - entry.KeptBytes);
            _lastEntry = IsEmpty ? null : _lastEntry;
        }

        return isDone;
    }

    /// <summary>
    /// Dropped events do not count, because their watcher was set back to them. For a long outbox, it is true without a search.
    /// </summary>
    public bool HasEventsUpTo(long revision) =>
        _entries.Count > MaxSearchedEntries || _entries.Any(entry => entry.FirstUnsentRevision <= revision);

    /// <summary>Number of kept events by watcher.</summary>
    public Dictionary<Watcher, int> PendingByWatcher()
    {
        var pending = new Dictionary<Watcher, int>();
        foreach (OutboxEntry entry in _entries)
        {
            if (entry.Watcher is { } watcher && entry.EventCount > 0)
            {
                pending[watcher] = pending.GetValueOrDefault(watcher) + entry.EventCount;
            }
        }

        return pending;
    }

    public void Clear()
    {
        _entries.Clear();
        _lastEntry = null;
        SetKeptBytes(0);
        PendingEvents = 0;
    }

    private void Enqueue(OutboxEntry entry)
    {
        entry.KeepOrRewind(maxKeptBytes - _keptBytes);
        SetKeptBytes(_keptBytes + entry.KeptBytes);
        _entries.Enqueue(entry);
        _lastEntry = entry;
        PendingEvents += entry.EventCount;
    }

    private void SetKeptBytes(long bytes)
    {
        _keptBytes = bytes;
        long excessBytes = Math.Max(0, bytes - maxKeptBytes);
        if (excessBytes != _excessBytes)
        {
            sink.CountFragments(excessBytes - _excessBytes);
            _excessBytes = excessBytes;
        }
    }

    private bool TrySend(OutboxEntry entry)
    {
        bool isSent = entry.TrySend(sink, out int sentEvents);
        totals.Sent += sentEvents;
        return isSent;
    }
}

/// <summary>The sums over all outboxes, so that statistics need no pass over the streams. Guarded by the store's lock.</summary>
internal sealed class EventTotals
{
    public long Pending { get; set; }

    public long Sent { get; set; }
}

/// <summary>A response that waits to be sent, or several consecutive responses, such as fragments.</summary>
internal sealed class OutboxEntry
{
    /// <summary>The objects of an event.</summary>
    private const int EventOverheadBytes = 128;

    private WatchResponse _firstResponse;
    private List<WatchResponse>? _pieces;
    private int _sentPieces;

    /// <summary>Size of the first response that was dropped; null if none was.</summary>
    private (int Events, long Bytes)? _dropped;

    /// <param name="watcher">Set if the response becomes obsolete when the watcher is cancelled.</param>
    public OutboxEntry(Watcher? watcher, WatchResponse response)
    {
        Watcher = watcher;
        _firstResponse = response;
        EventCount = response.Events.Count;
    }

    public OutboxEntry(Watcher watcher, List<WatchResponse> pieces)
    {
        Watcher = watcher;
        _firstResponse = pieces[0];
        _pieces = pieces;
        EventCount = pieces.Sum(static piece => piece.Events.Count);
    }

    public Watcher? Watcher { get; }

    /// <summary>Number of events that are not sent yet.</summary>
    public int EventCount { get; private set; }

    /// <summary>Null if no event is unsent.</summary>
    public long? FirstUnsentRevision => EventCount == 0 ? null : (_pieces?[_sentPieces] ?? _firstResponse).Events[0].Kv.ModRevision;

    /// <summary>Whether the entry has events, or stands for dropped ones.</summary>
    public bool HasEvents => _dropped is not null || _firstResponse.Events.Count > 0;

    /// <summary>Memory of the events that waited when the entry was kept.</summary>
    public long KeptBytes { get; private set; }

    public bool IsManualProgress => Watcher is null && _firstResponse.WatchId == ResponseBuilder.NoWatchId && !_firstResponse.Created && !_firstResponse.Canceled;

    /// <summary>
    /// True if the entry need not be sent any more. A partly sent entry must be completed, because the client would join later events with its fragments.
    /// </summary>
    public bool IsObsolete => Watcher is { State: WatcherState.Closed } && _sentPieces == 0;

    /// <summary>
    /// Drops the unsent events if they are larger than a limit, and sets the watcher back to the first of them. The entry then only waits
    /// until the sink has room. Fragments that were sent in part are always kept.
    /// </summary>
    public void KeepOrRewind(long maxBytes)
    {
        if (Watcher is null || EventCount == 0)
        {
            return;
        }

        WatchResponse next = _pieces?[_sentPieces] ?? _firstResponse;
        long payloadBytes = _pieces?.Skip(_sentPieces).Sum(static piece => piece.PayloadBytes) ?? next.PayloadBytes;
        KeptBytes = payloadBytes + ((long)EventCount * EventOverheadBytes);
        if (KeptBytes <= maxBytes || (Watcher.Fragment && _sentPieces > 0))
        {
            return;
        }

        Watcher.NextRevision = next.Events[0].Kv.ModRevision;
        _dropped = (next.Events.Count, next.PayloadBytes);
        _firstResponse = new WatchResponse { WatchId = Watcher.Id };
        _pieces = null;
        _sentPieces = 0;
        EventCount = 0;
        KeptBytes = 0;
    }

    public void SetProgress(long revision) => _firstResponse.Header.Revision = revision;

    /// <summary>
    /// Gives each response from history the revision up to which it completes its watcher, because some clients resume after that
    /// revision. Fragments are parts of one response, and so have one revision.
    /// </summary>
    /// <param name="completeRevision">The revision up to which the whole entry completes its watcher.</param>
    /// <param name="currentRevision">The newest revision that other watchers have got.</param>
    public void SetHistoryRevisions(long completeRevision, long currentRevision)
    {
        int count = _pieces?.Count ?? 1;
        for (int i = 0; i < count; i++)
        {
            WatchResponse piece = _pieces?[i] ?? _firstResponse;
            piece.Header.Revision = i == count - 1 || piece.Fragment ? completeRevision : piece.Events[^1].Kv.ModRevision;
            piece.HasPastEvents = piece.Events[0].Kv.ModRevision < currentRevision;
        }
    }

    /// <summary>
    /// Sends the remaining responses. Returns false if the sink becomes full. <paramref name="sentEvents"/> is the number of accepted events.
    /// </summary>
    public bool TrySend(IWatchSink sink, out int sentEvents)
    {
        sentEvents = 0;
        if (_dropped is { } dropped)
        {
            return sink.HasRoomFor(dropped.Events, dropped.Bytes);
        }

        int count = _pieces?.Count ?? 1;
        while (_sentPieces < count)
        {
            WatchResponse piece = _pieces is null ? _firstResponse : _pieces[_sentPieces];
            int events = piece.Events.Count;
            if (!sink.TrySend(piece))
            {
                return false;
            }

            _sentPieces++;
            sentEvents += events;
            EventCount -= events;
        }

        return true;
    }
}
