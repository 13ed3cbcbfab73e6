using WebEtcd.Shared.Errors;
using WebEtcd.Shared.Memory;

namespace WebEtcd.Node.Fairness;

/// <summary>The permission to propose one write. Pass it to <see cref="WriteAdmission.Release"/> when the write has ended.</summary>
internal readonly record struct WriteTicket(long Bytes, bool IsExpress);

/// <summary>
/// Limits the bytes that this member's clients have on their way through the log. The log is first come, first served, so every write
/// waits for all bytes before it. Writes beyond a small window therefore wait here, where clients can take turns. Thread-safe. While
/// no write waits, admitting and releasing take no lock and allocate nothing.
/// </summary>
internal sealed class WriteAdmission
{
    /// <summary>Smaller writes count as this many bytes, because they cost memory and time too. It limits their number.</summary>
    public const int MinWriteBytes = 1024;

    /// <summary>Enough for one batch that is being synced and one that is being collected.</summary>
    public const long MinWindowBytes = 2 << 20;

    /// <summary>The window may shrink to this while other clients write beside a flood: their latency goes before its throughput.</summary>
    public const long SharedWindowBytes = 512 << 10;

    /// <summary>Small writes of connections that have no waiting write pass the queue, up to this many bytes at a time.</summary>
    public const long ExpressBytes = 256 << 10;

    /// <summary>As long as etcd waits for a proposal, without the time for an election.</summary>
    public static readonly TimeSpan MaxWait = TimeSpan.FromSeconds(5);

    /// <summary>A leader has no more than this on its way to a follower.</summary>
    private const long MaxWindowBytes = 16 << 20;

    private const long MaxExpressWriteBytes = 32 << 10;
    private const double AverageSeconds = 3;
    private const int SharedSeconds = 5;

    /// <summary>A grown window is kept for this long after its last use.</summary>
    private const int GrownSeconds = 5;

    private static readonly EtcdError QueueIsFull = EtcdErrors.TooManyRequests with
    {
        Detail = "The queue for writes is full, and this client has the most bytes in it. Send fewer writes at a time.",
    };

    private static readonly EtcdError WaitedTooLong = EtcdErrors.TooManyRequests with
    {
        Detail = "The write waited too long for its turn, and was not carried out. Send fewer writes at a time.",
    };

    private readonly Lock _gate = new();
    private readonly FairQueue _queue = new();
    private readonly MemoryShare _memory;
    private readonly Func<bool> _areWritesLate;
    private readonly TimeProvider _time;
    private readonly long _minWindowBytes;
    private readonly long _maxWindowBytes;
    private long _windowBytes;
    private long _admittedBytes;
    private long _expressBytes;
    private int _waiting;
    private double _averageWaiting;
    private long _averagedAt;
    private long _sharedUntil = long.MinValue;
    private long _grownUntil = long.MinValue;

    /// <param name="memory">Counts waiting and admitted writes. When it is used up, waiting writes are refused.</param>
    /// <param name="areWritesLate">Whether admitted writes take much longer than the fastest recent one.</param>
    public WriteAdmission(MemoryShare memory, Func<bool> areWritesLate, TimeProvider time)
    {
        _memory = memory;
        _areWritesLate = areWritesLate;
        _time = time;
        _maxWindowBytes = Math.Min(MaxWindowBytes, memory.LimitBytes / 3);
        _minWindowBytes = Math.Min(MinWindowBytes, _maxWindowBytes);
        _windowBytes = _minWindowBytes;
    }

    /// <summary>Number of writes in the queue.</summary>
    public int Waiting => Volatile.Read(ref _waiting);

    /// <summary>Bytes of the writes that are on their way through the log.</summary>
    public long AdmittedBytes => Volatile.Read(ref _admittedBytes) + Volatile.Read(ref _expressBytes);

    /// <summary>Writes are admitted while fewer bytes than this are on their way.</summary>
    public long WindowBytes => Volatile.Read(ref _windowBytes);

    /// <summary>Average length of the queue in the last seconds.</summary>
    public double AverageWaiting
    {
        get
        {
            lock (_gate)
            {
                UpdateAverage();
                return Math.Round(_averageWaiting, 1);
            }
        }
    }

    /// <summary>Admits a write if no other one waits and the window has room.</summary>
    public bool TryAdmit(long requestBytes, out WriteTicket ticket)
    {
        ticket = new WriteTicket(Math.Max(requestBytes, MinWriteBytes), IsExpress: false);
        if (Waiting > 0 || !TryEnterWindow(ticket.Bytes))
        {
            return false;
        }

        _memory.Take(ticket.Bytes);
        return true;
    }

    /// <summary>Waits for the turn of a write that <see cref="TryAdmit"/> did not admit.</summary>
    /// <param name="isRequestCounted">
    /// The share for requests counts the request until it is answered. Only its log entry is then counted here, from its turn on.
    /// </param>
    /// <exception cref="EtcdException">Too many requests: the write was not carried out.</exception>
    /// <exception cref="OperationCanceledException">The caller has stopped waiting.</exception>
    public async ValueTask<WriteTicket> WaitAsync(
        WriteClient client, string connection, long requestBytes, bool isRequestCounted, CancellationToken cancellation)
    {
        long bytes = Math.Max(requestBytes, MinWriteBytes);
        if (EnqueueUnlessExpress(client, connection, bytes, isRequestCounted ? MinWriteBytes : bytes) is not { } write)
        {
            return new WriteTicket(bytes, IsExpress: true);
        }

        try
        {
            await write.Task.WaitAsync(MaxWait, _time, cancellation);
        }
        catch (Exception error) when (error is TimeoutException or OperationCanceledException)
        {
            // Otherwise the write has left the queue at the same moment, and its task has the result.
            if (Withdraw(write))
            {
                cancellation.ThrowIfCancellationRequested();
                _memory.CountRefused();
                throw new EtcdException(WaitedTooLong);
            }
        }

        return await write.Task ? new WriteTicket(bytes, IsExpress: false) : throw new EtcdException(QueueIsFull);
    }

    public void Release(WriteTicket ticket)
    {
        _memory.Release(ticket.Bytes);
        if (ticket.IsExpress)
        {
            Interlocked.Add(ref _expressBytes, -ticket.Bytes);
            return;
        }

        Interlocked.Add(ref _admittedBytes, -ticket.Bytes);
        bool hasQueue = Waiting > 0;
        if (hasQueue || WindowBytes != _minWindowBytes)
        {
            ResizeWindow(ticket.Bytes, hasQueue);
        }

        if (hasQueue)
        {
            lock (_gate)
            {
                AdmitWaitingWrites();
            }
        }
    }

    /// <summary>
    /// Distant members and slow syncs need more bytes on their way for the same throughput. So the window grows while a queue exists and
    /// admitted writes are as fast as ever. It halves with each round of late writes. An update that is lost in a race does no harm.
    /// </summary>
    private void ResizeWindow(long releasedBytes, bool hasQueue)
    {
        long now = _time.GetTimestamp();
        if (hasQueue || Volatile.Read(ref _admittedBytes) >= _minWindowBytes)
        {
            Volatile.Write(ref _grownUntil, now + (GrownSeconds * _time.TimestampFrequency));
        }
        else if (now >= Volatile.Read(ref _grownUntil))
        {
            // Otherwise the first burst of the next flood would fill the grown window, and all clients would wait behind it.
            Volatile.Write(ref _windowBytes, _minWindowBytes);
            return;
        }

        long change = _areWritesLate() ? -releasedBytes / 2 : hasQueue ? releasedBytes / 8 : 0;
        bool isShared = hasQueue && now < Volatile.Read(ref _sharedUntil);
        long minBytes = isShared ? Math.Min(SharedWindowBytes, _minWindowBytes) : _minWindowBytes;
        Volatile.Write(ref _windowBytes, Math.Clamp(WindowBytes + change, minBytes, _maxWindowBytes));
    }

    /// <summary>The last write may end beyond the window, so that writes of any size pass.</summary>
    private bool TryEnterWindow(long bytes)
    {
        long admitted = Volatile.Read(ref _admittedBytes);
        while (admitted < WindowBytes)
        {
            long seen = Interlocked.CompareExchange(ref _admittedBytes, admitted + bytes, admitted);
            if (seen == admitted)
            {
                return true;
            }

            admitted = seen;
        }

        return false;
    }

    private QueuedWrite? EnqueueUnlessExpress(WriteClient client, string connection, long bytes, long heldBytes)
    {
        lock (_gate)
        {
            if (_queue.Count > 0 && bytes <= MaxExpressWriteBytes && !_queue.HasWritesOf(client))
            {
                Volatile.Write(ref _sharedUntil, _time.GetTimestamp() + (SharedSeconds * _time.TimestampFrequency));
            }

            bool hasExpressRoom = bytes <= MaxExpressWriteBytes && Volatile.Read(ref _expressBytes) + bytes <= ExpressBytes;
            if (hasExpressRoom && !_queue.HasWritesOf(client, connection))
            {
                Interlocked.Add(ref _expressBytes, bytes);
                _memory.Take(bytes);
                return null;
            }

            var write = new QueuedWrite(client, connection, bytes) { HeldBytes = heldBytes };
            _queue.Add(write);
            _memory.Take(heldBytes);
            _memory.CountDelayed();

            // Publish the waiting write before reading the window: a release at this moment then sees the write, or has made room.
            PublishLength();
            AdmitWaitingWrites();
            while (_queue.Count > 0 && _memory.UsedBytes > _memory.LimitBytes)
            {
                QueuedWrite refused = _queue.TakeFromLongest();
                _memory.Release(refused.HeldBytes);
                _memory.CountRefused();
                refused.SetResult(false);
            }

            PublishLength();
            return write;
        }
    }

    private void AdmitWaitingWrites()
    {
        while (_queue.Count > 0 && Volatile.Read(ref _admittedBytes) < WindowBytes)
        {
            QueuedWrite write = _queue.TakeNext();
            Interlocked.Add(ref _admittedBytes, write.Bytes);
            _memory.Take(write.Bytes - write.HeldBytes);
            write.SetResult(true);
        }

        PublishLength();
    }

    private bool Withdraw(QueuedWrite write)
    {
        lock (_gate)
        {
            if (!_queue.Remove(write))
            {
                return false;
            }

            _memory.Release(write.HeldBytes);
            PublishLength();
            return true;
        }
    }

    private void PublishLength()
    {
        if (_waiting != _queue.Count)
        {
            UpdateAverage();
            Interlocked.Exchange(ref _waiting, _queue.Count);
        }
    }

    private void UpdateAverage()
    {
        long now = _time.GetTimestamp();
        double remainingShare = Math.Exp(-_time.GetElapsedTime(_averagedAt, now).TotalSeconds / AverageSeconds);
        _averageWaiting = (_averageWaiting * remainingShare) + (_waiting * (1 - remainingShare));
        _averagedAt = now;
    }
}
