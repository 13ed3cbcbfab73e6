using WebEtcd.Storage.DataDirectory;

namespace WebEtcd.Storage.Checkpoints;

/// <summary>
/// The time until the next checkpoint. It starts when it first sees an entry that the last checkpoint lacks. Each checkpoint
/// writes all tables, such as the leases, so the interval is longer while these are larger than the new log. Thread-safe.
/// </summary>
internal sealed class CheckpointTimer(TimeProvider time, TimeSpan interval, RecoveredCheckpoint? last)
{
    /// <summary>Tables up to this size cost about as much as the other writes and syncs of a checkpoint.</summary>
    private const long SmallTableBytes = 64 << 10;

    /// <summary>Bounds the work of a restart, since short entries can take long to apply.</summary>
    private const int MaxIntervals = 20;

    private const long NotStarted = long.MinValue;

    private readonly ulong _index = last?.AppliedIndex ?? 0;
    private readonly double _tableBytes = last?.Tables.Length ?? 0;
    private long _startedAt = NotStarted;

    /// <summary>Returns null while a checkpoint would contain nothing new.</summary>
    /// <param name="newLogBytes">The growth of the log since the last checkpoint.</param>
    internal TimeSpan? TimeLeft(ulong lastLogIndex, long newLogBytes)
    {
        if (lastLogIndex <= _index || newLogBytes <= 0)
        {
            return null;
        }

        long now = time.GetTimestamp();
        Interlocked.CompareExchange(ref _startedAt, now, NotStarted);
        double intervals = Math.Clamp(_tableBytes / Math.Max(newLogBytes, SmallTableBytes), 1, MaxIntervals);
        return (interval * intervals) - time.GetElapsedTime(Volatile.Read(ref _startedAt), now);
    }
}
