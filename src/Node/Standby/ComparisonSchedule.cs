namespace WebEtcd.Node.Standby;

/// <summary>
/// Decides when the source may be asked for a hash. A member of etcd stops its writes while it scans its database for one, so scans get a
/// two-thousandth of the time. From 3.5.5 on, etcd keeps the hashes of its last compactions, which cost nothing.
/// </summary>
/// <param name="interval">The shortest time between two comparisons; zero for no comparisons.</param>
internal sealed class ComparisonSchedule(TimeSpan interval, TimeProvider time)
{
    private const int PauseFactor = 2000;
    private const double ScannedBytesPerSecond = 1e9;

    /// <summary>A source whose scan is estimated to be shorter is compared right after the start.</summary>
    private static readonly TimeSpan HarmlessScan = TimeSpan.FromMilliseconds(20);
    private static readonly Version FirstWithKeptHashes = new(3, 5, 5);

    private readonly long _startedAt = time.GetTimestamp();
    private TimeSpan? _nextScanAt;
    private TimeSpan _nextKeptAt;

    private TimeSpan Now => time.GetElapsedTime(_startedAt);

    public bool IsScanDue(SourceState state)
    {
        _nextScanAt ??= Now + (EstimateScan(state) < HarmlessScan ? TimeSpan.Zero : PauseAfter(EstimateScan(state)));
        return interval > TimeSpan.Zero && Now >= _nextScanAt;
    }

    /// <summary>Whether to ask for the hash of a finished compaction.</summary>
    public bool IsKeptHashDue(SourceState state) =>
        interval > TimeSpan.Zero
        && Now >= _nextKeptAt
        && Version.TryParse(state.Version.Split('-')[0], out Version? version)
        && version >= FirstWithKeptHashes;

    /// <param name="duration">How long the source took for its hash.</param>
    /// <param name="isOfCompaction">Whether a kept hash was asked for. A member that has restarted since the compaction scans instead.</param>
    public void Record(SourceState state, TimeSpan duration, bool isOfCompaction)
    {
        TimeSpan estimate = EstimateScan(state);
        _nextScanAt = Now + PauseAfter(duration > estimate ? duration : estimate);
        _nextKeptAt = Now + (isOfCompaction ? PauseAfter(duration) : interval);
    }

    private static TimeSpan EstimateScan(SourceState state) => TimeSpan.FromSeconds(state.DatabaseBytes / ScannedBytesPerSecond);

    private TimeSpan PauseAfter(TimeSpan scan) => scan * PauseFactor > interval ? scan * PauseFactor : interval;
}
