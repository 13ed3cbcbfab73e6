namespace WebEtcd.Peers.Links;

/// <summary>What the receiver's reports say about the bytes that were written to a connection for raft messages.</summary>
internal enum BacklogState
{
    /// <summary>A new message waits behind few bytes.</summary>
    Short,

    /// <summary>A new message waits behind many bytes, and they arrive.</summary>
    Moving,

    /// <summary>They arrive so slowly that the report counts as silence.</summary>
    Trickling,
}

/// <summary>
/// Decides when heartbeats and read requests bypass the entries on a connection: only while these arrive. Otherwise a leader
/// whose large packets are lost would keep its followers. See docs/decisions/0028-heartbeats-bypass-entries-that-arrive.md.
/// </summary>
/// <remarks>One thread may write while another one reports. Any thread may ask whether it is bypassed.</remarks>
/// <param name="bypassMs">How long the bypass stays open after a report.</param>
internal sealed class Backlog(long bypassMs)
{
    /// <summary>The receiver reports at most this often.</summary>
    public const long ReportIntervalMs = 50;

    /// <summary>The receiver reports only after this many new bytes, so that an idle connection has next to no reports.</summary>
    public const long ReportBytes = 4 << 10;

    /// <summary>A backlog is long if it has this many bytes, and a message of this size is among them.</summary>
    public const long LargeMessageBytes = 64 << 10;

    /// <summary>
    /// Small messages make a long backlog only from this size on. They also gather behind a link that loses every fifth packet, and its
    /// leader should be replaced.
    /// </summary>
    public const long SmallMessagesBytes = 512 << 10;

    /// <summary>A backlog trickles while it needs longer than <see cref="MaxStepMs"/> for this many bytes.</summary>
    public const long StepBytes = 256 << 10;

    public const long MaxStepMs = 5000;

    /// <summary>With more bytes under way, a connection is loaded. Fewer fill a queue for 50 ms only on links below 5 Mbit/s.</summary>
    public const long LoadBytes = 32 << 10;

    private long _written;
    private long _endOfLargeMessage;
    private long _writtenAtLastReport;
    private long _queuedAtLastReport;
    private long _loadedAtMs = long.MinValue;
    private (long Bytes, long Ms)? _stepStart;
    private long _bypassUntilMs = long.MinValue;

    public bool IsBypassed(long nowMs) => nowMs < Volatile.Read(ref _bypassUntilMs);

    /// <summary>Only for the thread that reports.</summary>
    public bool WasLoadedSince(long ms) => _loadedAtMs >= ms - ReportIntervalMs;

    /// <summary>Call before the write, which may block.</summary>
    /// <param name="largestMessageBytes">The size of the largest message in this write.</param>
    public void AddWritten(int bytes, int largestMessageBytes)
    {
        long end = Interlocked.Add(ref _written, bytes);
        if (largestMessageBytes > LargeMessageBytes)
        {
            Interlocked.Exchange(ref _endOfLargeMessage, end);
        }
    }

    /// <param name="received">All bytes that the receiver has read since the handshake.</param>
    /// <param name="queued">The bytes that wait to be written. A small send buffer holds only a part of the backlog.</param>
    public BacklogState OnReport(long received, long nowMs, long queued = 0)
    {
        // Bytes that were sent after the last report may only be on their way.
        long waiting = _writtenAtLastReport - received;
        bool isLong = waiting + _queuedAtLastReport > SmallMessagesBytes
            || (waiting > LargeMessageBytes && received < Interlocked.Read(ref _endOfLargeMessage));
        _writtenAtLastReport = Interlocked.Read(ref _written);
        _queuedAtLastReport = queued;
        _loadedAtMs = _writtenAtLastReport - received > LoadBytes ? nowMs : _loadedAtMs;
        if (!isLong)
        {
            _stepStart = null;
            return BacklogState.Short;
        }

        if (_stepStart is not { } start || received - start.Bytes >= StepBytes)
        {
            _stepStart = (received, nowMs);
        }
        else if (nowMs - start.Ms >= MaxStepMs)
        {
            return BacklogState.Trickling;
        }

        Volatile.Write(ref _bypassUntilMs, nowMs + bypassMs);
        return BacklogState.Moving;
    }
}
