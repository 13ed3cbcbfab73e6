using WebEtcd.Shared.Observation;
using WebEtcd.Shared.Pacing;

namespace WebEtcd.Storage.Wal;

/// <summary>Durations of the latest syncs of the log. Only one sync runs at a time; any thread may read.</summary>
internal sealed class SyncLatency(IStorageObserver observer, TimeSpan slowThreshold, TimeProvider time) : ISyncHistory
{
    private const int MaxSamples = 1024;

    // If the last three seconds have few syncs, older ones count too, because so few syncs do not characterize a disk. A very slow disk needs ten seconds for five syncs.
    private const int MinSyncsOfMinute = 3;
    private const int MinSyncsOfTenSeconds = 5;

    // An operator must see within seconds that a disk has become slow. Fast disks sync far more often than slow ones, so the fast syncs from before keep the median low
    // until almost all of them have left this period.
    private static readonly TimeSpan RecentPeriod = TimeSpan.FromSeconds(3);
    private static readonly TimeSpan PeriodOfSlowDisk = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan MaxRecentPeriod = TimeSpan.FromMinutes(1);

    private readonly Lock _gate = new();
    private readonly TimeSpan[] _durations = new TimeSpan[MaxSamples];
    private readonly long[] _endedAt = new long[MaxSamples];
    private long? _currentSyncStart;
    private long _count;

    public long Count => Interlocked.Read(ref _count);

    public TimeSpan Median => View().Quantiles.P50;

    /// <summary>The duration of the last sync, or of the running one if that has already lasted longer. Zero before the first sync.</summary>
    internal TimeSpan Latest
    {
        get
        {
            lock (_gate)
            {
                TimeSpan last = _count > 0 ? _durations[(_count - 1) % MaxSamples] : TimeSpan.Zero;
                TimeSpan running = _currentSyncStart is { } startedAt ? time.GetElapsedTime(startedAt) : TimeSpan.Zero;
                return running > last ? running : last;
            }
        }
    }

    internal void Written(TimeSpan took) => observer.Written(took);

    internal void Begin()
    {
        lock (_gate)
        {
            _currentSyncStart = time.GetTimestamp();
        }
    }

    /// <summary>Records that the current sync has succeeded. A failed sync stops the node.</summary>
    internal void End()
    {
        TimeSpan took;
        lock (_gate)
        {
            long now = time.GetTimestamp();
            took = time.GetElapsedTime(_currentSyncStart ?? now, now);
            _durations[_count % MaxSamples] = took;
            _endedAt[_count % MaxSamples] = now;
            _count++;
            _currentSyncStart = null;
        }

        observer.Synced(took);
        if (took > slowThreshold)
        {
            observer.SlowSync(took);
        }
    }

    public TimeSpan MeanSince(ref long seenSyncs)
    {
        lock (_gate)
        {
            TimeSpan sum = TimeSpan.Zero;
            long first = Math.Max(seenSyncs, _count - MaxSamples);
            for (long sync = first; sync < _count; sync++)
            {
                sum += _durations[sync % MaxSamples];
            }

            seenSyncs = _count;
            TimeSpan mean = first < _count ? sum / (_count - first) : TimeSpan.Zero;
            TimeSpan running = _currentSyncStart is { } startedAt ? time.GetElapsedTime(startedAt) : TimeSpan.Zero;
            return running > mean ? running : mean;
        }
    }

    /// <summary>Quantiles of the latest syncs, and their number in each bucket of <see cref="StorageView.SyncBounds"/>.</summary>
    internal (LatencyView Quantiles, int[] Counts) View()
    {
        TimeSpan[] sorted;
        lock (_gate)
        {
            sorted = _durations[..(int)Math.Min(_count, MaxSamples)];
        }

        Array.Sort(sorted);
        int[] counts = new int[StorageView.SyncBuckets];
        int bucket = 0;
        foreach (TimeSpan took in sorted)
        {
            while (bucket < StorageView.SyncBounds.Count && took > StorageView.SyncBounds[bucket])
            {
                bucket++;
            }

            counts[bucket]++;
        }

        return (QuantilesOf(sorted), counts);
    }

    /// <summary>Quantiles and number of the syncs in the last three seconds, and the duration of the current sync (zero while no sync runs).</summary>
    internal (LatencyView Quantiles, int Count, TimeSpan Running) Recent()
    {
        TimeSpan[] recent;
        TimeSpan running;
        lock (_gate)
        {
            long now = time.GetTimestamp();
            running = _currentSyncStart is { } startedAt ? time.GetElapsedTime(startedAt, now) : TimeSpan.Zero;
            int recentCount = 0;
            while (recentCount < Math.Min(_count, MaxSamples)
                && time.GetElapsedTime(_endedAt[(_count - 1 - recentCount) % MaxSamples], now) <= PeriodOf(recentCount))
            {
                recentCount++;
            }

            recent = new TimeSpan[recentCount];
            for (int i = 0; i < recentCount; i++)
            {
                recent[i] = _durations[(_count - 1 - i) % MaxSamples];
            }
        }

        Array.Sort(recent);
        return (QuantilesOf(recent), recent.Length, running);
    }

    /// <summary>The sync statistics of a <see cref="StorageView"/>. Its other properties are not set.</summary>
    internal StorageView Report()
    {
        (LatencyView quantiles, int[] counts) = View();
        (LatencyView recent, int recentCount, TimeSpan running) = Recent();
        return new StorageView
        {
            SyncLatency = quantiles,
            SyncCount = Count,
            SyncCounts = counts,
            RecentSyncLatency = recent,
            RecentSyncCount = recentCount,
            RunningSync = running,
        };
    }

    /// <summary>Length of the window of recent syncs; it grows while there are few samples.</summary>
    private static TimeSpan PeriodOf(int laterSyncs) => laterSyncs < MinSyncsOfMinute ? MaxRecentPeriod : laterSyncs < MinSyncsOfTenSeconds ? PeriodOfSlowDisk : RecentPeriod;

    private static LatencyView QuantilesOf(TimeSpan[] sorted) => sorted.Length == 0
        ? LatencyView.None
        : new LatencyView { P50 = sorted[sorted.Length / 2], P99 = sorted[sorted.Length * 99 / 100], Max = sorted[^1] };
}
