namespace WebEtcd.Shared.Pacing;

/// <summary>
/// The signal by which background work gives way: whether clients write, and whether their writes queue up. Each write is compared with
/// the fastest recent one, because slow disks and distant members make all writes slow, and pauses would not help there. Any thread may
/// read it.
/// </summary>
/// <param name="syncs">The syncs of the log; null for a node without a disk.</param>
/// <param name="options">Null for those of this machine.</param>
public sealed class WritePressure(TimeProvider time, ISyncHistory? syncs = null, PacingOptions? options = null)
{
    /// <summary>A write is late beyond twice the fastest write plus this. Twice, because it may wait for one earlier batch.</summary>
    private static readonly TimeSpan Tolerance = TimeSpan.FromMilliseconds(10);

    /// <summary>How long after a late write the next ones are expected to be late too, in timestamps.</summary>
    private readonly long _lateTime = time.TimestampFrequency / 20;

    /// <summary>The fastest write is taken from the current period and the one before. In timestamps.</summary>
    private readonly long _period = time.TimestampFrequency * 30;

    private long _periodEnd = long.MinValue;
    private long _fastestTicks = long.MaxValue;
    private long _fastestTicksBefore;
    private long _lateUntil = long.MinValue;

    /// <summary>The clock of the signal and of all pauses.</summary>
    public TimeProvider Time => time;

    public PacingOptions Options { get; } = options ?? PacingOptions.OfMachine;

    /// <summary>True while the writes of this member's clients queue up, for any reason.</summary>
    public bool AreWritesLate => time.GetTimestamp() < Volatile.Read(ref _lateUntil);

    internal ISyncHistory? Syncs => syncs;

    /// <summary>Records a write of this member's clients that was just applied. Only the thread that applies entries may call it.</summary>
    public void RecordWrite(TimeSpan duration)
    {
        long now = time.GetTimestamp();
        if (now >= _periodEnd)
        {
            _fastestTicksBefore = _fastestTicks;
            _fastestTicks = long.MaxValue;
            _periodEnd = now + _period;
        }

        _fastestTicks = Math.Min(_fastestTicks, duration.Ticks);
        if (duration.Ticks > (2 * Math.Min(_fastestTicks, _fastestTicksBefore)) + Tolerance.Ticks)
        {
            Volatile.Write(ref _lateUntil, now + _lateTime);
        }
    }
}

/// <summary>The syncs of the log. They show that clients of any member write, and how busy the disk is. Thread-safe.</summary>
public interface ISyncHistory
{
    /// <summary>Number of syncs so far.</summary>
    long Count { get; }

    /// <summary>Median duration of the latest syncs.</summary>
    TimeSpan Median { get; }

    /// <summary>
    /// Mean duration of the syncs after number <paramref name="seenSyncs"/>, which is advanced. A running sync counts if it has already
    /// lasted longer. Zero if there was no sync.
    /// </summary>
    TimeSpan MeanSince(ref long seenSyncs);
}
