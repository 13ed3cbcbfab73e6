using WebEtcd.Raft;

namespace WebEtcd.Peers.Links;

/// <summary>
/// Queue of raft messages to one peer. The raft thread adds messages and never waits; the thread that writes to the connection takes all messages at once. The
/// queue is open only while the link is connected.
/// </summary>
internal sealed class OutboundQueue(int maxMessages, long maxBytes)
{
    // Not a Lock, because the writer also waits on it with Monitor.
    private readonly object _gate = new();
    private List<Message> _pending = [];
    private long _pendingBytes;
    private object? _connection;
    private bool _stopped;
    private bool _isWriterWaiting;
    private bool _isFull;
    private bool _shouldRedial;

    /// <summary>Number of messages that the writer has not taken yet.</summary>
    public int Count => Volatile.Read(ref _pending).Count;

    /// <summary>The estimated size of those messages.</summary>
    public long Bytes => Volatile.Read(ref _pendingBytes);

    /// <summary>Adds a message without waking the writer. Call <see cref="Wake"/> once after adding several.</summary>
    public EnqueueResult TryAdd(Message message, long bytes)
    {
        lock (_gate)
        {
            if (_connection is null)
            {
                return EnqueueResult.Closed;
            }

            if (_pending.Count >= maxMessages || (_pending.Count > 0 && _pendingBytes + bytes > maxBytes))
            {
                EnqueueResult result = _isFull ? EnqueueResult.StillFull : EnqueueResult.Full;
                _isFull = true;
                return result;
            }

            _pending.Add(message);
            _pendingBytes += bytes;
            return EnqueueResult.Added;
        }
    }

    public void Wake()
    {
        lock (_gate)
        {
            WakeWriterLocked();
        }
    }

    /// <summary>Waits until there is a message or the time is over. False if the queue is closed.</summary>
    public bool Wait(int milliseconds)
    {
        lock (_gate)
        {
            if (_connection is not null && _pending.Count == 0 && milliseconds > 0)
            {
                WaitForWakeLocked(milliseconds);
            }

            return _connection is not null;
        }
    }

    /// <summary>
    /// Moves all messages into <paramref name="batch"/>, which must be empty. False if they are larger than <paramref name="maxBytes"/>; then the queue keeps
    /// them.
    /// </summary>
    public bool TryTake(ref List<Message> batch, long maxBytes)
    {
        lock (_gate)
        {
            if (_pendingBytes > maxBytes)
            {
                return false;
            }

            // The queue counts as full until all its messages are written.
            _isFull &= _pending.Count > 0;
            (batch, _pending) = (_pending, batch);
            _pendingBytes = 0;
            return true;
        }
    }

    /// <summary>Opens the queue for a new connection. False if the link was stopped.</summary>
    public bool Open(object connection)
    {
        lock (_gate)
        {
            _connection = _stopped ? null : connection;
            _shouldRedial = false;
            return !_stopped;
        }
    }

    /// <summary>Drops all messages and rejects new messages, unless the queue was opened for another connection meanwhile.</summary>
    public void Close(object connection)
    {
        lock (_gate)
        {
            if (_connection == connection)
            {
                CloseLocked();
            }
        }
    }

    /// <summary>Closes the queue permanently.</summary>
    public void Stop()
    {
        lock (_gate)
        {
            _stopped = true;
            CloseLocked();
        }
    }

    /// <summary>Waits before the next dial, until the time is over or <see cref="Redial"/> is called. False if the link was stopped.</summary>
    public bool WaitForDial(TimeSpan wait)
    {
        lock (_gate)
        {
            if (!_stopped && !_shouldRedial)
            {
                WaitForWakeLocked((int)wait.TotalMilliseconds);
            }

            _shouldRedial = false;
            return !_stopped;
        }
    }

    /// <summary>Ends the wait before the next dial. Call when a dial is likely to succeed.</summary>
    public void Redial()
    {
        lock (_gate)
        {
            if (_connection is null)
            {
                _shouldRedial = true;
                WakeWriterLocked();
            }
        }
    }

    private void CloseLocked()
    {
        _connection = null;
        _isFull = false;
        _pending.Clear();
        _pendingBytes = 0;
        WakeWriterLocked();
    }

    private void WaitForWakeLocked(int milliseconds)
    {
        _isWriterWaiting = true;
        Monitor.Wait(_gate, milliseconds);
        _isWriterWaiting = false;
    }

    private void WakeWriterLocked()
    {
        if (_isWriterWaiting)
        {
            Monitor.Pulse(_gate);
        }
    }
}

/// <summary>Result of queueing a message.</summary>
internal enum EnqueueResult
{
    Added,

    /// <summary>Dropped, because the queue is full.</summary>
    Full,

    /// <summary>Dropped, because the queue is still full. An earlier dropped message was already reported.</summary>
    StillFull,

    /// <summary>Dropped, because the link is disconnected.</summary>
    Closed,
}

/// <summary>Estimates the size of a raft message for the limits of queues, from its payloads.</summary>
internal static class MessageBytes
{
    private const int HeaderBytes = 32;

    public static long Of(Message message)
    {
        long bytes = HeaderBytes + message.Context.Length;
        if (message.Entries is EntrySlice slice)
        {
            foreach (Entry entry in slice.Span)
            {
                bytes += HeaderBytes + entry.Data.Length;
            }

            return bytes;
        }

        for (int i = 0; i < message.Entries.Count; i++)
        {
            bytes += HeaderBytes + message.Entries[i].Data.Length;
        }

        return bytes;
    }
}
