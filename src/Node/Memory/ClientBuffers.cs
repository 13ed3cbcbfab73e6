using WebEtcd.Shared.Errors;
using WebEtcd.Shared.Memory;

namespace WebEtcd.Node.Memory;

/// <summary>
/// A share whose bytes are held until a client has sent or read them. While calls wait for the share, the calls of stalled clients are
/// ended. Otherwise a few of them would block all others. Thread-safe.
/// </summary>
internal sealed class ClientBuffers(MemoryShare share, TimeProvider time)
{
    /// <summary>A client that has made no progress for this long is stalled.</summary>
    public static readonly TimeSpan StallTime = TimeSpan.FromSeconds(10);

    /// <summary>Longer than <see cref="StallTime"/>, so that stalled calls end before waiting ones are refused.</summary>
    public static readonly TimeSpan MaxWait = TimeSpan.FromSeconds(15);

    /// <summary>The unused rest of the last buffer of a batch.</summary>
    private const int SpareBufferBytes = 64 * 1024;

    private static readonly TimeSpan CheckInterval = TimeSpan.FromMilliseconds(200);

    private readonly HashSet<StallWatch> _watches = [];
    private readonly AsyncLocal<bool> _isHeldByCaller = new();
    private long _watchCount;
    private long _checkedAt;

    public MemoryShare Share => share;

    /// <summary>Whether streams should keep only small buffers, which leaves most of the share to other responses.</summary>
    public bool IsTight => share.UsedBytes > share.LimitBytes / 4;

    /// <summary>The only response of a call is not counted up to this size, which saves a flush before its trailers.</summary>
    public long UncountedBytes { get; } = Math.Clamp(share.LimitBytes / 4096, ClientMemory.SmallBytes, 256 << 10);

    internal TimeProvider Time => time;

    /// <summary>Takes the bytes if that needs no wait. Release them to <see cref="Share"/>.</summary>
    public bool TryTake(long bytes)
    {
        long queued = QueuedPartOf(bytes);
        if (!share.TryTake(queued))
        {
            return false;
        }

        TakeRest(bytes - queued);
        return true;
    }

    /// <summary>Takes the bytes when it is the caller's turn. Release them to <see cref="Share"/>.</summary>
    /// <exception cref="EtcdException">The wait has lasted <paramref name="maxWait"/>.</exception>
    public ValueTask TakeAsync(long bytes, TimeSpan maxWait, CancellationToken cancellation) =>
        !_isHeldByCaller.Value && TryTake(bytes) ? ValueTask.CompletedTask : TakeAsync(bytes, waited => waited >= maxWait, cancellation);

    /// <summary>Takes the bytes when it is the caller's turn. Release them to <see cref="Share"/>.</summary>
    /// <param name="givesUp">Asked several times a second, with the duration of the wait.</param>
    /// <exception cref="EtcdException">The caller has given up.</exception>
    public async ValueTask TakeAsync(long bytes, Func<TimeSpan, bool> givesUp, CancellationToken cancellation)
    {
        if (_isHeldByCaller.Value)
        {
            throw WaitsForItself(share);
        }

        if (TryTake(bytes))
        {
            return;
        }

        long startedAt = time.GetTimestamp();
        long queued = QueuedPartOf(bytes);
        using var waitEnd = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        Task turn = share.TakeAsync(queued, waitEnd.Token).AsTask();
        while (!turn.IsCompleted)
        {
            _ = EndStalledCallsAsync();
            if (givesUp(time.GetElapsedTime(startedAt)))
            {
                await waitEnd.CancelAsync();
            }

            await turn.WaitAsync(CheckInterval, time, CancellationToken.None).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }

        if (turn.IsCanceled)
        {
            cancellation.ThrowIfCancellationRequested();
            throw Refuse();
        }

        TakeRest(bytes - queued);
    }

    /// <summary>Runs a call whose caller holds bytes of this share. It must not ask for more, even if the share has room by chance.</summary>
    public async ValueTask<T> RunWhileHeldAsync<T>(Func<ValueTask<T>> call)
    {
        _isHeldByCaller.Value = true;
        return await call();
    }

    /// <summary>Calls that wait for a share while they hold it can block each other for ever.</summary>
    public static InvalidOperationException WaitsForItself(MemoryShare share) => new($"A call waits for the share '{share.Name}' while it holds it.");

    /// <summary>Counts a batch of a stream for as long as its client does not read it.</summary>
    /// <param name="end">
    /// Ends the stream if it stalls while others wait. Null only for streams whose batches are small while <see cref="IsTight"/>.
    /// </param>
    public ValueTask CountUntilSent(ValueTask send, int bytes, Action? end = null) =>
        send.IsCompleted || bytes <= ClientMemory.SmallBytes ? send : CountUntilSentAsync(send, bytes + SpareBufferBytes, end);

    /// <summary>Counts a refusal and returns its error.</summary>
    public EtcdException Refuse()
    {
        share.CountRefused();
        return new EtcdException(MemoryErrors.UsedUp(share));
    }

    /// <summary>Watches a call that holds bytes while it waits for its client. Dispose the result when the wait is over.</summary>
    /// <param name="end">Ends the wait. Called on any thread, never after the result is disposed.</param>
    /// <param name="address">Address of the client, for <see cref="HasIdleCall"/>.</param>
    /// <param name="findPosition">Returns a number that changes when the client makes progress, for calls that cannot mark it.</param>
    /// <param name="connection">The connection on which a request arrives; empty for other calls.</param>
    public StallWatch Watch(Action end, string? address = null, Func<long>? findPosition = null, string connection = "")
    {
        var watch = new StallWatch(this, end, findPosition)
        {
            Address = address,
            Connection = connection,
            Number = Interlocked.Increment(ref _watchCount),
        };
        lock (_watches)
        {
            _watches.Add(watch);
        }

        return watch;
    }

    /// <summary>Whether a watched call from this address has made no progress for that long.</summary>
    public bool HasIdleCall(string address, TimeSpan idleTime)
    {
        lock (_watches)
        {
            long now = time.GetTimestamp();
            return _watches.Any(watch => watch.Address == address && !watch.IsEnded && time.GetElapsedTime(watch.ProgressAt, now) >= idleTime);
        }
    }

    /// <summary>
    /// Some clients send their requests one after the other, so a request has not stalled while an earlier one of its connection arrives.
    /// Later ones do not count: a proxy's other clients would keep a stalled request for ever.
    /// </summary>
    internal void MarkLaterRequests(StallWatch moving)
    {
        lock (_watches)
        {
            foreach (StallWatch watch in _watches.Where(watch => watch.Number > moving.Number && watch.Connection == moving.Connection))
            {
                watch.MarkProgress();
            }
        }
    }

    internal void Remove(StallWatch watch)
    {
        lock (_watches)
        {
            _watches.Remove(watch);
        }
    }

    private async ValueTask CountUntilSentAsync(ValueTask send, int bytes, Action? end)
    {
        share.Take(bytes);
        try
        {
            using StallWatch? watch = end is null ? null : Watch(end);
            await send;
        }
        finally
        {
            share.Release(bytes);
        }
    }

    /// <summary>A very large item waits only for a part of the share, which open streams may never leave completely empty.</summary>
    private long QueuedPartOf(long bytes) => Math.Min(bytes, share.LimitBytes / 2);

    private void TakeRest(long bytes)
    {
        if (bytes > 0)
        {
            share.Take(bytes);
        }
    }

    private async Task EndStalledCallsAsync()
    {
        long now = time.GetTimestamp();
        bool IsStalled(StallWatch watch) => !watch.HasMoved() && time.GetElapsedTime(watch.ProgressAt, now) >= StallTime;

        StallWatch[] stalled;
        lock (_watches)
        {
            if (time.GetElapsedTime(_checkedAt, now) < CheckInterval)
            {
                return;
            }

            _checkedAt = now;
            stalled = [.. _watches.Where(IsStalled)];
        }

        if (stalled.Length == 0)
        {
            return;
        }

        await StallGrace.WaitAsync(time);
        lock (_watches)
        {
            stalled = [.. stalled.Where(watch => _watches.Contains(watch) && IsStalled(watch))];
        }

        foreach (StallWatch watch in stalled)
        {
            watch.End();
        }
    }
}

/// <summary>A call that holds bytes of <see cref="ClientBuffers"/> and waits for its client.</summary>
internal sealed class StallWatch(ClientBuffers buffers, Action end, Func<long>? findPosition) : IDisposable
{
    /// <summary>Less is no progress, or a client could keep its memory by sending single bytes.</summary>
    private const int MinReceivedBytes = 8 * 1024;

    private static readonly TimeSpan SharingInterval = TimeSpan.FromMilliseconds(100);

    private readonly Lock _gate = new();
    private long? _sharedAt;
    private long _position = findPosition?.Invoke() ?? 0;
    private long _progressAt = buffers.Time.GetTimestamp();
    private bool _isDisposed;
    private volatile bool _isEnded;

    /// <summary>Whether the call was ended because its client had stalled.</summary>
    public bool IsEnded => _isEnded;

    internal string? Address { get; init; }

    internal string Connection { get; init; } = "";

    /// <summary>Later watches have higher numbers.</summary>
    internal long Number { get; init; }

    internal long ProgressAt => Volatile.Read(ref _progressAt);

    public void MarkProgress() => Volatile.Write(ref _progressAt, buffers.Time.GetTimestamp());

    /// <param name="totalBytes">All bytes of the message that have arrived.</param>
    public void MarkReceived(long totalBytes)
    {
        if (totalBytes - _position < MinReceivedBytes)
        {
            return;
        }

        _position = totalBytes;
        MarkProgress();
        if (Connection.Length > 0 && (_sharedAt is not { } sharedAt || buffers.Time.GetElapsedTime(sharedAt) >= SharingInterval))
        {
            _sharedAt = ProgressAt;
            buffers.MarkLaterRequests(this);
        }
    }

    public void Dispose()
    {
        lock (_gate)
        {
            _isDisposed = true;
        }

        buffers.Remove(this);
    }

    /// <summary>Marks progress if the position has changed since the last call.</summary>
    internal bool HasMoved()
    {
        if (findPosition?.Invoke() is not { } position || position == _position)
        {
            return false;
        }

        _position = position;
        MarkProgress();
        return true;
    }

    internal void End()
    {
        lock (_gate)
        {
            if (!_isDisposed && !_isEnded)
            {
                _isEnded = true;
                buffers.Share.CountRefused();
                end();
            }
        }
    }
}
