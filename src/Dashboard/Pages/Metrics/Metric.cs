using WebEtcd.Shared.Observation;
using WebEtcd.Shared.Values;
using static WebEtcd.Dashboard.Pages.Metrics.MetricGroup;

namespace WebEtcd.Dashboard.Pages.Metrics;

/// <summary>A metric of the Metrics page.</summary>
/// <param name="Id">The element ID of its chart.</param>
/// <param name="OverTime">How the samples of an interval are combined.</param>
/// <param name="OverMembers">How the values of all members are combined.</param>
/// <param name="Value">Reads the metric from a sample; NaN if the sample has no value.</param>
public sealed record Metric(string Id, MetricGroup Group, string Title, MetricUnit Unit, MetricFold OverTime, MetricFold OverMembers, Func<MemberSample, double> Value)
{
    public static readonly IReadOnlyList<Metric> All =
    [
        CreateRate("puts", "Writes", sample => sample.WritesPerSecond()),
        CreateRate("ranges", "Reads", sample => sample.ReadsPerSecond()),
        CreateRate("txns", "Transactions", sample => sample.TxnsPerSecond),
        CreateRate("watch-events", "Watch events", sample => sample.WatchEventsPerSecond),
        CreateLevel(Requests, "watchers", "Watchers", MetricUnit.Count, MetricFold.Sum, sample => sample.Watchers),
        CreateLevel(Requests, "connections", "Connections", MetricUnit.Count, MetricFold.Sum, sample => sample.Connections),
        CreateLatency(Latency, "put-p50", "Single write, p50", new(counts => counts.Puts, 0.5), sample => sample.PutP50Ms),
        CreateLatency(Latency, "range-p50", "Read, p50", new(counts => counts.Ranges, 0.5), sample => sample.RangeP50Ms),
        CreateLatency(Latency, "txn-p50", "Transaction, p50", new(counts => counts.Txns, 0.5), sample => sample.TxnP50Ms),
        CreateLatency(Latency, "put-p99", "Single write, p99", new(counts => counts.Puts, 0.99), sample => sample.PutP99Ms),
        CreateLatency(Latency, "range-p99", "Read, p99", new(counts => counts.Ranges, 0.99), sample => sample.RangeP99Ms),
        CreateLatency(Latency, "txn-p99", "Transaction, p99", new(counts => counts.Txns, 0.99), sample => sample.TxnP99Ms),
        CreateLatency(Wal, "sync-p50", "WAL sync, p50", new(counts => counts.Syncs, 0.5), sample => sample.SyncP50Ms),
        CreateLatency(Wal, "sync-p99", "WAL sync, p99", new(counts => counts.Syncs, 0.99), sample => sample.SyncP99Ms),
        new("wal-written", Wal, "WAL written", MetricUnit.BytesPerSecond, MetricFold.Average, MetricFold.Sum, sample => sample.WalBytesPerSecond),
        CreateLevel(Wal, "log-size", "WAL on disk", MetricUnit.Bytes, MetricFold.Worst, sample => sample.LogBytes),
        CreateLevel(Wal, "since-snapshot", "Entries since the snapshot", MetricUnit.Count, MetricFold.Worst, sample => sample.EntriesSinceSnapshot),
        CreateLatency(Wal, "snapshots", "Time of each snapshot", null, sample => sample.SnapshotMs) with { HasBars = true },
        new("pending", Consensus, "Proposals pending", MetricUnit.Count, MetricFold.Worst, MetricFold.Sum, sample => sample.ProposalsPending),
        new("failed", Consensus, "Proposals failed", MetricUnit.Count, MetricFold.Sum, MetricFold.Sum, sample => sample.NewFailures),
        new("leader-changes", Consensus, "Leader changes", MetricUnit.Count, MetricFold.Sum, MetricFold.Worst, sample => sample.Elections),
        CreateLevel(Store, "db-size", "Database on disk", MetricUnit.Bytes, MetricFold.Worst, sample => sample.SizeBytes),
        CreateLevel(Store, "db-in-use", "Database in use", MetricUnit.Bytes, MetricFold.Worst, sample => sample.SizeInUseBytes),
        CreateLevel(Store, "leases", "Leases", MetricUnit.Count, MetricFold.Worst, sample => sample.Leases),
        CreateLatency(Store, "apply-p99", "Apply, p99", new(counts => counts.Applies, 0.99), sample => sample.ApplyP99Ms),
        new("cpu", Store, "CPU, one core", MetricUnit.Percent, MetricFold.Average, MetricFold.Sum, sample => sample.CpuPercent),
        CreateLevel(Store, "memory", "Memory", MetricUnit.Bytes, MetricFold.Sum, sample => sample.ResidentBytes),
        CreateRate("single-writes", "Single writes", sample => sample.PutsPerSecond) with { HasChart = false },
        CreateRate("single-reads", "Single reads", sample => sample.RangesPerSecond) with { HasChart = false },
        CreateRate("puts-and-txns", "Single writes and transactions", sample => sample.PutsPerSecond + sample.TxnsPerSecond) with { HasChart = false },
    ];

    /// <summary>False for a metric that is only in the CSV file.</summary>
    public bool HasChart { get; init; } = true;

    /// <summary>True for single events, which a line must not connect.</summary>
    public bool HasBars { get; init; }

    /// <summary>Computes a point from all operations of its interval, where the samples have counted them; null if the metric is no quantile.</summary>
    public MetricQuantile? Quantile { get; init; }

    private static Metric CreateRate(string id, string title, Func<MemberSample, double> value) =>
        new(id, Requests, title, MetricUnit.PerSecond, MetricFold.Average, MetricFold.Sum, value);

    // Without requests there is no latency, so the chart has a gap there.
    private static Metric CreateLatency(MetricGroup group, string id, string title, MetricQuantile? quantile, Func<MemberSample, double> value) =>
        new(
            id, group, title, MetricUnit.Milliseconds, MetricFold.Worst, MetricFold.Worst,
            sample => value(sample) is var latency and > 0 ? latency : double.NaN)
        {
            Quantile = quantile,
        };

    private static Metric CreateLevel(MetricGroup group, string id, string title, MetricUnit unit, MetricFold overMembers, Func<MemberSample, double> value) =>
        new(id, group, title, unit, MetricFold.Last, overMembers, value);
}

/// <param name="Share">The share of the operations that took at most this long, such as 0.99.</param>
public sealed record MetricQuantile(Func<SampleLatencies, LatencyCounts> Kind, double Share);

/// <summary>The unit in which a metric is shown.</summary>
public enum MetricUnit
{
    PerSecond,
    Milliseconds,
    Bytes,
    BytesPerSecond,
    Count,
    Percent,
}

/// <summary>How several values of a metric are combined.</summary>
public enum MetricFold
{
    /// <summary>The average. For rates.</summary>
    Average,

    /// <summary>The sum. For counts that each member or each interval has separately.</summary>
    Sum,

    /// <summary>The maximum. For latencies, because quantiles cannot be averaged, but the highest quantile is an upper bound.</summary>
    Worst,

    /// <summary>The newest value. For levels, such as sizes.</summary>
    Last,
}

/// <summary>Formats values of metrics, and computes the scale of their charts.</summary>
internal static class MetricText
{
    /// <summary>Formats a value with its unit. Returns a dash for an unknown value.</summary>
    public static string Of(double value, MetricUnit unit) => !double.IsFinite(value) ? "–" : unit switch
    {
        MetricUnit.PerSecond => $"{Units.Rate(value is > 0 and < 0.1 ? value : Math.Round(value, 1))}/s",
        MetricUnit.Milliseconds => value == 0 ? "0 ms" : Units.Latency(TimeSpan.FromMilliseconds(value)),
        MetricUnit.Bytes => Units.Bytes((long)value),
        MetricUnit.BytesPerSecond => $"{Units.Bytes((long)Math.Round(value))}/s",
        MetricUnit.Percent => Units.Percent(value),
        _ => Units.Count((long)Math.Round(value)),
    };

    /// <summary>Returns the top of the scale: a round number in its unit, not below the largest value.</summary>
    public static double Top(double largest, MetricUnit unit)
    {
        bool isBytes = unit is MetricUnit.Bytes or MetricUnit.BytesPerSecond;
        if (!double.IsFinite(largest) || largest <= 0)
        {
            return isBytes ? 1024 : 1;
        }

        // A scale that ends below one request a second would show noise as peaks.
        if (unit == MetricUnit.PerSecond && largest < 1)
        {
            return 1;
        }

        if (isBytes)
        {
            double step = Math.Pow(1024, Math.Floor(Math.Log(Math.Max(1, largest), 1024)));
            return RoundUp(largest / step) * step;
        }

        double top = RoundUp(largest);
        return unit == MetricUnit.Count ? Math.Max(1, Math.Ceiling(top)) : top;
    }

    private static double RoundUp(double value)
    {
        double magnitude = Math.Pow(10, Math.Floor(Math.Log10(value)));
        double digit = value / magnitude;
        return magnitude * (digit <= 1 ? 1 : digit <= 2 ? 2 : digit <= 3 ? 3 : digit <= 4 ? 4 : digit <= 5 ? 5 : digit <= 6 ? 6 : digit <= 8 ? 8 : 10);
    }
}
