using WebEtcd.Logic.Work;
using WebEtcd.Node.Metrics;
using WebEtcd.Shared.Foundation;
using WebEtcd.Shared.Memory;

namespace WebEtcd.Node.Observation.Metrics;

/// <summary>Metrics of the memory budget.</summary>
internal static class MemoryMetrics
{
    public static IEnumerable<MetricFamily> Families(Ledger ledger)
    {
        MemoryBudget budget = ledger.Memory;
        Action<MetricWriter, string> PerShare(Func<MemoryShare, long> value) => (writer, name) =>
        {
            foreach (MemoryShare share in budget.Shares)
            {
                writer.Sample(name, $"share=\"{share.Name}\"", value(share));
            }
        };

        yield return MetricFamily.OfHistogram(
            "webetcd_gc_pause_seconds", "How long the garbage collector stopped all threads.", CollectorPauses.Durations);
        yield return MetricFamily.Gauge("webetcd_memory_heap_limit_bytes", "The most memory that the heap may use.", () => budget.HeapBytes);
        yield return MetricFamily.Gauge(
            "webetcd_memory_heap_bytes", "Heap in use, including uncollected garbage.", () => GC.GetTotalMemory(forceFullCollection: false));
        yield return MetricFamily.Gauges(
            "webetcd_memory_share_limit_bytes", "Size of each share of the memory budget.", PerShare(share => share.LimitBytes));
        yield return MetricFamily.Gauges(
            "webetcd_memory_share_used_bytes", "Used bytes of each share of the memory budget.", PerShare(share => share.UsedBytes));
        yield return MetricFamily.Counters(
            "webetcd_memory_share_delayed_total", "How often work waited for a share or for its turn.", PerShare(share => share.Delayed));
        yield return MetricFamily.Counters(
            "webetcd_memory_share_refused_total", "How often a share refused or aborted work.", PerShare(share => share.Refused));
        yield return MetricFamily.Gauge(
            "webetcd_value_requests_running",
            "Searches, files, page loads and requests for large values that are admitted.",
            () => ledger.Grants.Running);
        yield return MetricFamily.Gauge(
            "webetcd_value_requests_waiting",
            "Searches, files, page loads and requests for large values that wait for admission.",
            () => ledger.Grants.Waiting);
    }
}

/// <summary>
/// Records the pauses of the garbage collector. One instance is always garbage, so its finalizer runs after each collection.
/// Collections that follow each other before it has run count as one pause.
/// </summary>
internal sealed class CollectorPauses
{
    private readonly Histogram _durations;
    private readonly TimeSpan _totalBefore;

    private CollectorPauses(Histogram durations, TimeSpan totalBefore)
    {
        _durations = durations;
        _totalBefore = totalBefore;
    }

    ~CollectorPauses()
    {
        TimeSpan total = GC.GetTotalPauseDuration();
        if (total > _totalBefore)
        {
            _durations.Record(total - _totalBefore);
        }

        _ = new CollectorPauses(_durations, total);
    }

    public static Histogram Durations { get; } = StartRecording();

    private static Histogram StartRecording()
    {
        var durations = Histogram.OfSeconds(0.001, 14);
        _ = new CollectorPauses(durations, GC.GetTotalPauseDuration());
        return durations;
    }
}
