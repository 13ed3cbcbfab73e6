using System.Diagnostics;

namespace WebEtcd.Node.Consensus;

/// <summary>
/// Notices when the writes of this member's clients queue up, so that long reads and compactions can give way to them. It compares each write with the fastest
/// recent one, because slow disks and distant members make all writes slow, and pauses would not help there.
/// All times are <see cref="Stopwatch"/> timestamps.
/// </summary>
internal sealed class WriteDelay
{
    /// <summary>A write is late if it takes longer than twice the fastest write plus this. Twice, because it may have to wait for one earlier batch.</summary>
    private static readonly long Tolerance = Stopwatch.Frequency * 10 / 1000;

    /// <summary>How long after a late write the next ones are expected to be late too.</summary>
    private static readonly long LateTime = Stopwatch.Frequency * 50 / 1000;

    /// <summary>The fastest write is taken from the current period and the one before.</summary>
    private static readonly long Period = Stopwatch.Frequency * 30;

    private long _periodEnd = long.MinValue;
    private long _fastest = long.MaxValue;
    private long _fastestBefore;
    private long _lateUntil = long.MinValue;

    /// <summary>Any thread may call this.</summary>
    public bool AreWritesLate(long now) => now < Volatile.Read(ref _lateUntil);

    /// <summary>Only the thread that applies entries may call this.</summary>
    public void Record(long registeredAt, long appliedAt)
    {
        if (appliedAt >= _periodEnd)
        {
            (_fastestBefore, _fastest, _periodEnd) = (_fastest, long.MaxValue, appliedAt + Period);
        }

        long duration = appliedAt - registeredAt;
        _fastest = Math.Min(_fastest, duration);
        if (duration > (2 * Math.Min(_fastest, _fastestBefore)) + Tolerance)
        {
            Volatile.Write(ref _lateUntil, appliedAt + LateTime);
        }
    }
}
