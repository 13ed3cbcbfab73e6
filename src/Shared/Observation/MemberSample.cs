namespace WebEtcd.Shared.Observation;

/// <summary>
/// The numbers of a member in the interval that ends at <see cref="At"/>, usually a second.
/// A number is NaN if it is unknown, and a latency is 0 without operations.
/// </summary>
public readonly record struct MemberSample
{
    /// <summary>Time of the sample, by this node's clock.</summary>
    public DateTimeOffset At { get; init; }

    /// <summary>False if the member did not answer. Then the numbers have no meaning.</summary>
    public bool IsKnown { get; init; }

    /// <summary>The time over which the rates were measured; zero if that is not known.</summary>
    public TimeSpan Length { get; init; }

    /// <summary>What the quantiles were computed from; null for samples from the disk, and for members that report only quantiles.</summary>
    public SampleLatencies? Latencies { get; init; }

    public double PutsPerSecond { get; init; }

    public double RangesPerSecond { get; init; }

    public double TxnsPerSecond { get; init; }

    /// <summary>The transactions that can write; null in old archives.</summary>
    public double? WriteTxnsPerSecond { get; init; }

    /// <summary>The read-only transactions; null in old archives.</summary>
    public double? ReadTxnsPerSecond { get; init; }

    /// <summary><see cref="TxnP50Ms"/> without read-only transactions. It is not stored, so it is null for samples from the disk.</summary>
    public double? WriteTxnP50Ms { get; init; }

    public double WatchEventsPerSecond { get; init; }

    public double PutP50Ms { get; init; }

    public double PutP99Ms { get; init; }

    public double RangeP50Ms { get; init; }

    public double RangeP99Ms { get; init; }

    public double TxnP50Ms { get; init; }

    public double TxnP99Ms { get; init; }

    public double SyncP50Ms { get; init; }

    public double SyncP99Ms { get; init; }

    public double ApplyP99Ms { get; init; }

    public double ProposalsPending { get; init; }

    /// <summary>A counter that starts with the member. Old archives have only this; charts use <see cref="NewFailures"/>.</summary>
    public double ProposalsFailed { get; init; }

    /// <summary>A counter that starts with the member. Old archives have only this; charts use <see cref="Elections"/>.</summary>
    public double LeaderChanges { get; init; }

    public double SizeBytes { get; init; }

    public double SizeInUseBytes { get; init; }

    public double LogBytes { get; init; }

    public double Leases { get; init; }

    public double Watchers { get; init; }

    public double Connections { get; init; }

    public double CpuPercent { get; init; }

    public double ResidentBytes { get; init; }

    /// <summary>Proposals that have failed in the interval.</summary>
    public double NewFailures { get; init; }

    /// <summary>Leaders that the cluster has elected in the interval.</summary>
    public double Elections { get; init; }

    public double WalBytesPerSecond { get; init; }

    public double EntriesSinceSnapshot { get; init; }

    /// <summary>Duration of the last snapshot that was completed in the interval; 0 for none.</summary>
    public double SnapshotMs { get; init; }

    public double WritesPerSecond() => PutsPerSecond + (WriteTxnsPerSecond ?? TxnsPerSecond);

    public double ReadsPerSecond() => RangesPerSecond + (ReadTxnsPerSecond ?? 0);

    /// <summary>The share of this sample in an average of several.</summary>
    public double Weight() => Length > TimeSpan.Zero ? Length.TotalSeconds : 1;

    /// <summary>Returns this sample with the quantiles of all operations in these intervals.</summary>
    public MemberSample WithQuantilesOf(IReadOnlyList<SampleLatencies> intervals) => this with
    {
        PutP50Ms = SampleLatencies.QuantileMs(intervals, latencies => latencies.Puts, 0.5),
        PutP99Ms = SampleLatencies.QuantileMs(intervals, latencies => latencies.Puts, 0.99),
        RangeP50Ms = SampleLatencies.QuantileMs(intervals, latencies => latencies.Ranges, 0.5),
        RangeP99Ms = SampleLatencies.QuantileMs(intervals, latencies => latencies.Ranges, 0.99),
        TxnP50Ms = SampleLatencies.QuantileMs(intervals, latencies => latencies.Txns, 0.5),
        TxnP99Ms = SampleLatencies.QuantileMs(intervals, latencies => latencies.Txns, 0.99),
        SyncP50Ms = SampleLatencies.QuantileMs(intervals, latencies => latencies.Syncs, 0.5),
        SyncP99Ms = SampleLatencies.QuantileMs(intervals, latencies => latencies.Syncs, 0.99),
        ApplyP99Ms = SampleLatencies.QuantileMs(intervals, latencies => latencies.Applies, 0.99),
    };
}

/// <summary>The latencies of all operations in the interval of a sample.</summary>
public sealed record SampleLatencies(LatencyCounts Puts, LatencyCounts Ranges, LatencyCounts Txns, LatencyCounts Applies, LatencyCounts Syncs)
{
    public static readonly SampleLatencies None = new(default, default, default, default, default);

    /// <summary>A quantile of one kind of operations in several intervals together; 0 without operations.</summary>
    public static double QuantileMs(IEnumerable<SampleLatencies> intervals, Func<SampleLatencies, LatencyCounts> kind, double quantile)
    {
        ArgumentNullException.ThrowIfNull(intervals);
        ArgumentNullException.ThrowIfNull(kind);
        Span<long> sums = stackalloc long[LatencyBuckets.Count];
        sums.Clear();
        long total = 0;
        foreach (SampleLatencies interval in intervals)
        {
            total += kind(interval).AddTo(sums);
        }

        return total == 0 ? 0 : LatencyBuckets.Quantile(sums, quantile).TotalMilliseconds;
    }
}
