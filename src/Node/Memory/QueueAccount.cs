using WebEtcd.Shared.Memory;
using WebEtcd.Shared.Protos;

namespace WebEtcd.Node.Memory;

/// <summary>
/// The memory of one watch stream: its queued responses, and the one that its reader is sending. Guarded by the lock of the queue.
/// A struct inside the queue, so never copy it: as an object of its own, it cost a cache miss for each watcher of an event.
/// </summary>
internal struct QueueAccount(QueuedEvents events)
{
    private readonly MemoryShare _share = events.Share;
    private List<Event>? _largeBeingSent;
    private EventBytes _beingSent;
    private long _smallBytes;
    private long _largeBytes;
    private long _progressAt;
    private bool _hasReadCounted;
    private bool _isClosed;

    /// <summary>Whether the stream holds bytes of the share.</summary>
    public bool IsCounted => _largeBytes > 0 || _smallBytes > events.AllowanceBytes;

    /// <summary>For how long the stream has held bytes of the share without its client reading.</summary>
    public TimeSpan StalledFor => IsCounted ? events.Time.GetElapsedTime(Volatile.Read(ref _progressAt)) : TimeSpan.Zero;

    /// <summary>
    /// Whether more events fit. Queues grow only within the first half of the share. The other half is for streams whose client has read
    /// everything, so that stalled clients do not delay them. A new stream looks like these even if its client never reads. So the last
    /// quarter is only for events of the current revision, which all watchers share, and for clients that have shown that they read.
    /// </summary>
    /// <param name="newBytes">The part of <paramref name="bytes"/> that no other stream holds.</param>
    public bool HasRoom(long bytes, long newBytes, bool isQueueEmpty, bool isCurrent = false)
    {
        if (isQueueEmpty && !IsCounted)
        {
            long limitBytes = isCurrent || _hasReadCounted ? _share.LimitBytes : _share.LimitBytes / 4 * 3;
            return newBytes <= events.AllowanceBytes || _share.UsedBytes < limitBytes;
        }

        return _smallBytes + _largeBytes + bytes <= events.MaxQueueBytes && _share.UsedBytes + newBytes <= _share.LimitBytes / 2;
    }

    /// <summary>Counts a response if it fits. A response without events always fits.</summary>
    public bool TryAdd(WatchResponse response, bool isQueueEmpty)
    {
        EventBytes bytes = QueuedEvents.Measure(response);
        if (bytes.Large == 0 && (bytes.Small == 0 || _smallBytes + bytes.Small <= events.AllowanceBytes))
        {
            _smallBytes += bytes.Small;
            return true;
        }

        long newBytes = bytes.Small + (bytes.Large > 0 ? events.NewBytesOf(response) : 0);
        if (!HasRoom(bytes.Total, newBytes, isQueueEmpty, isCurrent: !response.HasPastEvents))
        {
            return false;
        }

        if (!IsCounted)
        {
            MarkProgress();
        }

        AddSmall(bytes.Small);
        if (bytes.Large > 0)
        {
            _largeBytes += bytes.Large;
            events.Hold(response);
        }

        return true;
    }

    /// <summary>Call it when a response leaves the queue. It stays counted until <see cref="EndSending"/>.</summary>
    public void BeginSending(WatchResponse response)
    {
        if (_isClosed)
        {
            return;
        }

        EndSending();
        _beingSent = QueuedEvents.Measure(response);

        // A list of its own, because the reader may change the response.
        _largeBeingSent = _beingSent.Large > 0 ? [.. response.Events.Where(QueuedEvents.IsLarge)] : null;
        if (IsCounted)
        {
            MarkProgress();
        }
    }

    /// <summary>Call it when the client has taken a piece of a large response. Needs no lock.</summary>
    public void MarkProgress() => Volatile.Write(ref _progressAt, events.Time.GetTimestamp());

    /// <summary>Call it when the reader asks for more.</summary>
    public void EndSending()
    {
        _hasReadCounted |= _beingSent.Total > events.AllowanceBytes;
        AddSmall(-_beingSent.Small);
        _largeBytes -= _beingSent.Large;
        _largeBeingSent?.ForEach(events.Release);
        _largeBeingSent = null;
        _beingSent = default;
    }

    /// <summary>Releases everything. No response may be added afterwards.</summary>
    public void Close(IEnumerable<WatchResponse> queued)
    {
        foreach (WatchResponse response in queued)
        {
            BeginSending(response);
        }

        EndSending();
        _isClosed = true;
    }

    private void AddSmall(long bytes)
    {
        long countedBefore = Math.Max(0, _smallBytes - events.AllowanceBytes);
        _smallBytes += bytes;
        long change = Math.Max(0, _smallBytes - events.AllowanceBytes) - countedBefore;
        if (change > 0)
        {
            _share.Take(change);
        }
        else if (change < 0)
        {
            _share.Release(-change);
        }
    }
}
