using WebEtcd.Node.Fairness;
using WebEtcd.Node.Limits;
using WebEtcd.Node.Metrics;
using WebEtcd.Shared.Services;

namespace WebEtcd.Node.Observation.Metrics;

/// <summary>Metrics of the queue for writes and of the limits of folders. Metrics need no login, so no label names a folder.</summary>
internal static class LoadMetrics
{
    public static IEnumerable<MetricFamily> Families(WriteAdmission admission, FolderGuard limits)
    {
        yield return MetricFamily.Gauge("webetcd_write_queue_length", "Client writes waiting in the queue.", () => admission.Waiting);
        yield return MetricFamily.Gauge(
            "webetcd_write_window_bytes", "Bytes of in-flight writes at which new writes begin to queue.", () => admission.WindowBytes);
        yield return MetricFamily.Gauge(
            "webetcd_folder_limit_bytes_max_ratio",
            "Highest utilization of any folder's size limit.",
            () => Highest(status => status.BytesShare));
        yield return MetricFamily.Gauge(
            "webetcd_folder_limit_writes_max_ratio",
            "Highest utilization of any folder's write rate limit.",
            () => Highest(status => status.RateShare));

        double Highest(Func<LimitStatus, double> shareOf) => limits.Statuses.Select(shareOf).DefaultIfEmpty().Max();
    }
}
