// Most help texts in this file were copied from etcd and its Prometheus libraries.
// Apache License 2.0. See NOTICE.

using System.Diagnostics;
using System.Globalization;
using WebEtcd.Node.Metrics;

namespace WebEtcd.Node.Observation.Metrics;

/// <summary>Metrics of the process. Values that the operating system does not provide are omitted.</summary>
internal static class ProcessMetrics
{
    private const string DescriptorsPath = "/proc/self/fd";
    private const string LimitsPath = "/proc/self/limits";

    public static IEnumerable<MetricFamily> Families()
    {
        using var process = Process.GetCurrentProcess();
        double startedAt = new DateTimeOffset(process.StartTime.ToUniversalTime()).ToUnixTimeMilliseconds() / 1000.0;
        yield return MetricFamily.Counter("process_cpu_seconds_total", "Total user and system CPU time spent in seconds.", () => Environment.CpuUsage.TotalTime.TotalSeconds);
        yield return MetricFamily.Gauge("process_resident_memory_bytes", "Resident memory size in bytes.", () => Environment.WorkingSet);
        yield return MetricFamily.Gauge("process_start_time_seconds", "Start time of the process since unix epoch in seconds.", () => startedAt);
        yield return MetricFamily.Gauge("process_virtual_memory_bytes", "Virtual memory size in bytes.", VirtualBytes);
        if (Directory.Exists(DescriptorsPath))
        {
            yield return MetricFamily.Gauge("os_fd_used", "The number of used file descriptors.", CountOpenDescriptors);
            yield return MetricFamily.Gauge("process_open_fds", "Number of open file descriptors.", CountOpenDescriptors);
        }

        if (SoftLimit("Max open files") is { } maxFiles)
        {
            yield return MetricFamily.Gauge("os_fd_limit", "The file descriptor limit.", () => maxFiles);
            yield return MetricFamily.Gauge("process_max_fds", "Maximum number of open file descriptors.", () => maxFiles);
        }

        if (SoftLimit("Max address space") is { } maxBytes)
        {
            yield return MetricFamily.Gauge("process_virtual_memory_max_bytes", "Maximum amount of virtual memory available in bytes.", () => maxBytes);
        }
    }

    private static double CountOpenDescriptors() => Directory.EnumerateFileSystemEntries(DescriptorsPath).Count();

    private static double VirtualBytes()
    {
        using var process = Process.GetCurrentProcess();
        return process.VirtualMemorySize64;
    }

    /// <summary>
    /// Reads a soft limit of the process: the second column of the line with this name. Columns are separated by at least two spaces. Null if there is no such
    /// line.
    /// </summary>
    private static double? SoftLimit(string name)
    {
        if (!File.Exists(LimitsPath) || File.ReadLines(LimitsPath).FirstOrDefault(line => line.StartsWith(name, StringComparison.Ordinal)) is not { } line)
        {
            return null;
        }

        string softLimit = line[name.Length..].Split("  ", StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries)[0];
        return softLimit == "unlimited" ? ulong.MaxValue : double.Parse(softLimit, CultureInfo.InvariantCulture);
    }
}
