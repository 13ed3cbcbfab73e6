namespace WebEtcd.Shared.Pacing;

/// <summary>Pauses one piece of background work between its steps, by a <see cref="PaceRule"/>. Used by one thread at a time.</summary>
public sealed class Pacer
{
    /// <summary>Syncs are slow if they take this many times as long as before the work.</summary>
    private const int SlowSyncFactor = 3;

    /// <summary>Work that follows the writes of clients handles at least this many bytes for each byte that they write.</summary>
    private const int BytesPerWrittenByte = 2;

    private static readonly TimeSpan MinSlowSync = TimeSpan.FromMilliseconds(5);
    private static readonly TimeSpan MaxSlowSync = TimeSpan.FromMilliseconds(200);

    private readonly WritePressure _pressure;
    private readonly PaceRule _rule;
    private readonly PauseInterrupt _interrupt;
    private readonly TimeSpan _slowSync;
    private readonly long _startedAt;
    private long _resumedAt;
    private long _seenSyncs;
    private TimeSpan _backoff;

    /// <param name="interrupt">Ends the pauses of <see cref="Pause"/>; null if they always last their full time.</param>
    public Pacer(WritePressure pressure, PaceRule rule, PauseInterrupt? interrupt = null)
    {
        _pressure = pressure;
        _rule = rule;
        _interrupt = interrupt ?? PauseInterrupt.Never;
        _startedAt = _resumedAt = pressure.Time.GetTimestamp();
        _seenSyncs = pressure.Syncs?.Count ?? 0;
        _slowSync = rule.BacksOffForDisk && pressure.Syncs is { } syncs
            ? Clamp(SlowSyncFactor * syncs.Median, MinSlowSync, MaxSlowSync)
            : TimeSpan.MaxValue;
    }

    /// <summary>How many bytes work must handle to keep up with clients. Work that would handle fewer stops pausing.</summary>
    public static long BytesToKeepUpWith(long writtenBytes) => BytesPerWrittenByte * writtenBytes;

    /// <summary>Call it after each step, on a thread that may block.</summary>
    public void Pause()
    {
        if (NextPause() is { } pause)
        {
            _interrupt.Wait(pause);
            _resumedAt = _pressure.Time.GetTimestamp();
        }
    }

    /// <summary>Call it after each step, on the thread pool.</summary>
    public async ValueTask PauseAsync(CancellationToken cancellation)
    {
        if (NextPause() is { } pause)
        {
            await Task.Delay(pause, _pressure.Time, cancellation).ConfigureAwait(false);
            _resumedAt = _pressure.Time.GetTimestamp();
        }
    }

    /// <summary>Returns the length of the pause after a step; null until there was enough work.</summary>
    internal TimeSpan? NextPause()
    {
        TimeSpan work = _pressure.Time.GetElapsedTime(_resumedAt);
        if (work < _rule.MinWork)
        {
            return null;
        }

        long syncsBefore = _seenSyncs;
        TimeSpan meanSync = _pressure.Syncs?.MeanSince(ref _seenSyncs) ?? TimeSpan.Zero;
        if (_pressure.Time.GetElapsedTime(_startedAt) < _rule.FullSpeedTime)
        {
            return TimeSpan.Zero;
        }

        bool isSlow = meanSync > _slowSync || _pressure.AreWritesLate;
        _backoff = isSlow ? Clamp(2 * _backoff, _rule.MinBackoff, _rule.MaxBackoff) : _backoff / 2;
        long forBackoff = _backoff < _rule.MinBackoff ? 0 : _backoff.Ticks;
        long forProcessor = _seenSyncs == syncsBefore ? 0 : Math.Min((work * _rule.PausePerWork).Ticks, _rule.MaxPause.Ticks);
        return TimeSpan.FromTicks(Math.Max(_rule.FixedPause.Ticks, Math.Max(forBackoff, forProcessor)));
    }

    private static TimeSpan Clamp(TimeSpan value, TimeSpan min, TimeSpan max) =>
        TimeSpan.FromTicks(Math.Clamp(value.Ticks, min.Ticks, max.Ticks));
}

/// <summary>Ends the current pause and all later ones, when a caller waits for the work or the node stops. Thread-safe.</summary>
public sealed class PauseInterrupt
{
    // Not a Lock, because pauses wait on it with Monitor.
    private readonly object _gate = new();
    private volatile bool _isSet;

    public bool IsSet => _isSet;

    internal static PauseInterrupt Never { get; } = new();

    public void Set()
    {
        lock (_gate)
        {
            _isSet = true;
            Monitor.PulseAll(_gate);
        }
    }

    internal void Wait(TimeSpan pause)
    {
        lock (_gate)
        {
            if (!_isSet && pause > TimeSpan.Zero)
            {
                Monitor.Wait(_gate, pause);
            }
        }
    }
}
