using WebEtcd.Node.Consensus;

namespace WebEtcd.Node.Services.Ranges;

/// <summary>
/// Limits the resources of large responses. Their pieces are read in turns, on at most one thread for each processor, so that writes and leases wait for a pool
/// thread at most as long as reading one piece takes. A limited number of responses is in progress at a time, each with one piece in memory. Other responses
/// wait for a slot. While writes are late, each turn begins with a pause, so that lists do not take the processors that the writes need.
/// </summary>
/// <param name="time">Its timestamps are compared with those in <paramref name="writes"/>.</param>
/// <param name="slots">Maximum number of large responses in progress.</param>
/// <param name="idleLimit">While all slots are taken, a response whose client has read nothing for this long loses its slot.</param>
internal sealed class LargeReadLimiter(TimeProvider time, WriteDelay writes, int slots, TimeSpan idleLimit) : IDisposable
{
    /// <summary>Limits the memory for pieces to about 100 MiB. A piece has 128 KiB, a third more as JSON, in a buffer whose size is a power of two.</summary>
    private const int DefaultSlots = 256;

    private static readonly TimeSpan DefaultIdleLimit = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan RecheckInterval = TimeSpan.FromMilliseconds(200);

    /// <summary>Several times as long as reading a piece takes. All responses together still advance by tens of megabytes a second.</summary>
    private static readonly TimeSpan PauseForWrites = TimeSpan.FromMilliseconds(1);

    private readonly SemaphoreSlim _turnSlots = new(Environment.ProcessorCount);
    private readonly SemaphoreSlim _slots = new(slots);
    private readonly HashSet<LargeReadSlot> _slotsInUse = [];

    public LargeReadLimiter(TimeProvider time, WriteDelay writes)
        : this(time, writes, DefaultSlots, DefaultIdleLimit)
    {
    }

    /// <summary>Waits for a slot. Dispose it when the response is sent.</summary>
    public async ValueTask<LargeReadSlot> TakeSlotAsync(CancellationToken cancellation)
    {
        while (!await _slots.WaitAsync(RecheckInterval, cancellation))
        {
            EndIdleResponse();
        }

        var slot = new LargeReadSlot(this, time.GetTimestamp(), cancellation);
        lock (_slotsInUse)
        {
            _slotsInUse.Add(slot);
        }

        return slot;
    }

    /// <summary>Waits for permission to read a piece.</summary>
    public async Task BeginTurnAsync(LargeReadSlot slot)
    {
        slot.LastActivity = time.GetTimestamp();
        await _turnSlots.WaitAsync(slot.Cancellation);
        if (writes.AreWritesLate(time.GetTimestamp()))
        {
            // The pause is part of the turn, so that it limits all responses together.
            await Task.Delay(PauseForWrites, time);
        }
    }

    /// <summary>Ends the turn that <see cref="BeginTurnAsync"/> began.</summary>
    public void End() => _turnSlots.Release();

    public void Dispose()
    {
        _turnSlots.Dispose();
        _slots.Dispose();
    }

    internal void Release(LargeReadSlot slot)
    {
        lock (_slotsInUse)
        {
            _slotsInUse.Remove(slot);
        }

        _slots.Release();
    }

    /// <summary>Ends the response whose client has been idle longest, if it has been idle for longer than the limit.</summary>
    private void EndIdleResponse()
    {
        LargeReadSlot? idleSlot;
        lock (_slotsInUse)
        {
            idleSlot = _slotsInUse.Where(static slot => !slot.IsEnded).MinBy(static slot => slot.LastActivity);
        }

        if (idleSlot is not null && time.GetElapsedTime(idleSlot.LastActivity) >= idleLimit)
        {
            idleSlot.End();
        }
    }
}

/// <summary>Permission for one large response to be in progress.</summary>
internal sealed class LargeReadSlot : IDisposable
{
    private readonly LargeReadLimiter _limiter;
    private readonly CancellationTokenSource _cancellation;
    private long _lastActivity;

    internal LargeReadSlot(LargeReadLimiter limiter, long now, CancellationToken cancellation)
    {
        _lastActivity = now;
        _limiter = limiter;
        _cancellation = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        Cancellation = _cancellation.Token;
    }

    /// <summary>Cancelled when the call is cancelled or the response loses its slot.</summary>
    public CancellationToken Cancellation { get; }

    /// <summary>Whether the response lost its slot because its client was idle.</summary>
    public bool IsEnded { get; private set; }

    internal long LastActivity
    {
        get => Volatile.Read(ref _lastActivity);
        set => Volatile.Write(ref _lastActivity, value);
    }

    public void Dispose()
    {
        _limiter.Release(this);
        _cancellation.Dispose();
    }

    internal void End()
    {
        IsEnded = true;
        try
        {
            _cancellation.Cancel();
        }
        catch (ObjectDisposedException)
        {
            // The response was completed meanwhile.
        }
    }
}
