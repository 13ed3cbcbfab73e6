using System.Diagnostics;
using WebEtcd.Shared.Observation;

namespace WebEtcd.Node.Metrics;

/// <summary>
/// Counts operations in <see cref="LatencyBuckets"/>. Recording takes two interlocked increments.
/// The latencies in a period are the difference between two copies of the buckets.
/// </summary>
internal sealed class LatencyRecorder
{
    private readonly long[] _buckets = new long[LatencyBuckets.Count];
    private long _count;

    public long Count => Volatile.Read(ref _count);

    /// <summary>Records an operation that began at this <see cref="Stopwatch"/> timestamp and ends now. Returns the timestamp of its end.</summary>
    public long Record(long startTimestamp)
    {
        long endTimestamp = Stopwatch.GetTimestamp();
        Record(startTimestamp, endTimestamp);
        return endTimestamp;
    }

    public void Record(long startTimestamp, long endTimestamp) => Add((endTimestamp - startTimestamp) / (Stopwatch.Frequency / 1_000_000));

    public void Record(TimeSpan duration) => Add(duration.Ticks / TimeSpan.TicksPerMicrosecond);

    private void Add(long micros)
    {
        Interlocked.Increment(ref _buckets[LatencyBuckets.Of(Math.Max(0, micros))]);
        Interlocked.Increment(ref _count);
    }

    /// <summary>Copies the buckets, for <see cref="Between"/>.</summary>
    public long[] Copy() => (long[])_buckets.Clone();

    /// <summary>Converts a copy to a list of a <see cref="TotalsView"/>.</summary>
    public static int[] TotalsOf(long[] copy) =>
        [.. copy.Take(Array.FindLastIndex(copy, count => count != 0) + 1).Select(count => unchecked((int)count))];

    /// <summary>Returns latency quantiles of the operations that were recorded between two copies.</summary>
    public static LatencyView Between(long[] before, long[] after)
    {
        Span<long> counts = stackalloc long[LatencyBuckets.Count];
        for (int i = 0; i < counts.Length; i++)
        {
            counts[i] = after[i] - before[i];
        }

        return !counts.ContainsAnyExcept(0) ? LatencyView.None : new LatencyView
        {
            P50 = LatencyBuckets.Quantile(counts, 0.5),
            P99 = LatencyBuckets.Quantile(counts, 0.99),
            Max = LatencyBuckets.Quantile(counts, 1),
        };
    }
}

/// <summary>Latencies of requests to the key-value service, by kind of request.</summary>
internal sealed class TrafficMeter
{
    /// <summary>Puts and deletes.</summary>
    public LatencyRecorder Puts { get; } = new();

    public LatencyRecorder Ranges { get; } = new();

    /// <summary>Transactions that have no write in any branch.</summary>
    public LatencyRecorder ReadTxns { get; } = new();

    public LatencyRecorder WriteTxns { get; } = new();

    /// <summary>Puts, deletes and transactions that write, without the delays of folder limits. Health checks use it.</summary>
    public LatencyRecorder Writes { get; } = new();
}
