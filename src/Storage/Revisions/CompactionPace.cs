using WebEtcd.Storage.Wal;

namespace WebEtcd.Storage.Revisions;

/// <summary>The writes of clients, which background work must not delay.</summary>
/// <param name="Syncs">Their syncs of the log, which show a busy disk.</param>
/// <param name="AreLate">True while they queue up for any reason, such as busy processors.</param>
internal sealed record ClientWrites(SyncLatency Syncs, Func<bool> AreLate);

/// <summary>
/// Slows a compaction or a hash down while it makes the syncs of the log slow, or while writes are late. A compaction writes all live records again, a hash reads all
/// records, and each write of a client waits for a sync of the same disk, on which other members may be doing the same.
/// </summary>
internal sealed class CompactionPace
{
    /// <summary>Syncs are slow if they take this many times as long as before the work.</summary>
    private const int SlowFactor = 3;

    /// <summary>The longest pause after a step. Short enough to finish on a busy disk.</summary>
    internal static readonly TimeSpan MaxPause = TimeSpan.FromMilliseconds(20);

    private static readonly TimeSpan MinSlowSync = TimeSpan.FromMilliseconds(5);
    private static readonly TimeSpan MaxSlowSync = TimeSpan.FromMilliseconds(200);
    private static readonly TimeSpan MinPause = TimeSpan.FromMilliseconds(2);

    private readonly ClientWrites _writes;
    private readonly TimeSpan _slowSync;
    private long _seenSyncs;
    private TimeSpan _pause;

    internal CompactionPace(ClientWrites writes)
    {
        _writes = writes;
        _seenSyncs = writes.Syncs.Count;
        _slowSync = TimeSpan.FromTicks(Math.Clamp(SlowFactor * writes.Syncs.View().Quantiles.P50.Ticks, MinSlowSync.Ticks, MaxSlowSync.Ticks));
    }

    /// <summary>Returns how long to pause after a step: longer after each step with slow syncs or late writes, shorter after each other one.</summary>
    internal TimeSpan NextPause()
    {
        bool isSlow = _writes.Syncs.MeanSince(ref _seenSyncs) > _slowSync || _writes.AreLate();
        _pause = isSlow ? TimeSpan.FromTicks(Math.Clamp(2 * _pause.Ticks, MinPause.Ticks, MaxPause.Ticks)) : _pause / 2;
        return _pause < MinPause ? TimeSpan.Zero : _pause;
    }
}
