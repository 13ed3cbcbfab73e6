using System.Diagnostics;
using WebEtcd.Node.Clients;
using WebEtcd.Node.Metrics;
using WebEtcd.Shared.Observation;
using WebEtcd.StateMachine;

namespace WebEtcd.Node.Observation;

/// <summary>
/// Rates and latencies of the last five seconds, from the counters of <see cref="TrafficMeter"/>. Latencies of writes cover ten seconds, because health checks
/// use them. Charts use the totals instead. Not thread-safe.
/// </summary>
internal sealed class TrafficWindow(TrafficMeter meter, NodeMeters meters, EtcdStateMachine stateMachine, ClientConnections connections)
{
    private static readonly TimeSpan WindowLength = TimeSpan.FromSeconds(5);

    private static readonly TimeSpan WriteWindowLength = TimeSpan.FromSeconds(10);

    private readonly long _startedAt = Stopwatch.GetTimestamp();
    private readonly Queue<Reading> _readings = [];
    private readonly Queue<(long Timestamp, long[] Buckets)> _writeReadings = [];

    public TrafficView Sample()
    {
        Reading current = TakeReading();
        _readings.Enqueue(current);
        while (_readings.Count > 2 && Stopwatch.GetElapsedTime(_readings.Peek().Timestamp, current.Timestamp) > WindowLength)
        {
            _readings.Dequeue();
        }

        Reading oldest = _readings.Peek();
        double seconds = Math.Max(0.001, Stopwatch.GetElapsedTime(oldest.Timestamp, current.Timestamp).TotalSeconds);
        return new TrafficView
        {
            PutsPerSecond = (current.Puts - oldest.Puts) / seconds,
            RangesPerSecond = (current.Ranges - oldest.Ranges) / seconds,
            TxnsPerSecond = (current.ReadTxns + current.WriteTxns - oldest.ReadTxns - oldest.WriteTxns) / seconds,
            ReadTxnsPerSecond = (current.ReadTxns - oldest.ReadTxns) / seconds,
            WatchEventsPerSecond = (current.WatchEvents - oldest.WatchEvents) / seconds,
            PutLatency = LatencyRecorder.Between(oldest.PutBuckets, current.PutBuckets),
            RangeLatency = LatencyRecorder.Between(oldest.RangeBuckets, current.RangeBuckets),
            ClientConnections = connections.Current,
            ResidentBytes = Environment.WorkingSet,
            CpuPercent = (current.Cpu - oldest.Cpu).TotalSeconds / seconds * 100,
            TxnLatency = LatencyRecorder.Between(oldest.TxnBuckets, current.TxnBuckets),
            WriteTxnLatency = LatencyRecorder.Between(oldest.WriteTxnBuckets, current.WriteTxnBuckets),
            ApplyLatency = LatencyRecorder.Between(oldest.ApplyBuckets, current.ApplyBuckets),
            WriteLatency = SampleWriteLatency(current.Timestamp),
            Totals = TotalsOf(current),
        };
    }

    private TotalsView TotalsOf(Reading reading) => new()
    {
        Uptime = Stopwatch.GetElapsedTime(_startedAt, reading.Timestamp),
        Puts = LatencyRecorder.TotalsOf(reading.PutBuckets),
        Ranges = LatencyRecorder.TotalsOf(reading.RangeBuckets),
        Txns = LatencyRecorder.TotalsOf(reading.TxnBuckets),
        ReadTxns = LatencyRecorder.TotalsOf(reading.ReadTxnBuckets),
        Applies = LatencyRecorder.TotalsOf(reading.ApplyBuckets),
        Syncs = LatencyRecorder.TotalsOf(meters.WalSyncLatencies.Copy()),
        WatchEvents = reading.WatchEvents,
        Cpu = reading.Cpu,
    };

    private LatencyView SampleWriteLatency(long current)
    {
        long[] buckets = meter.Writes.Copy();
        _writeReadings.Enqueue((current, buckets));
        while (_writeReadings.Count > 2 && Stopwatch.GetElapsedTime(_writeReadings.Peek().Timestamp, current) > WriteWindowLength)
        {
            _writeReadings.Dequeue();
        }

        return LatencyRecorder.Between(_writeReadings.Peek().Buckets, buckets);
    }

    private Reading TakeReading() => new(
        Stopwatch.GetTimestamp(),
        meter.Puts.Count,
        meter.Ranges.Count,
        meter.ReadTxns.Count,
        meter.WriteTxns.Count,
        stateMachine.Watches.RecentStatistics().EventsSent,
        meter.Puts.Copy(),
        meter.Ranges.Copy(),
        meter.ReadTxns.Copy(),
        meter.WriteTxns.Copy(),
        meters.Apply.Latencies.Copy(),
        Environment.CpuUsage.TotalTime);

    private sealed record Reading(
        long Timestamp, long Puts, long Ranges, long ReadTxns, long WriteTxns, long WatchEvents,
        long[] PutBuckets, long[] RangeBuckets, long[] ReadTxnBuckets, long[] WriteTxnBuckets, long[] ApplyBuckets, TimeSpan Cpu)
    {
        public long[] TxnBuckets => [.. ReadTxnBuckets.Zip(WriteTxnBuckets, static (reads, writes) => reads + writes)];
    }
}
