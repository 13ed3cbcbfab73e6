using System.Globalization;
using WebEtcd.Bench.Compare;
using WebEtcd.Bench.Measuring;

namespace WebEtcd.Bench.Kubernetes;

/// <summary>One system with a cluster of one size. Latencies are 99th percentiles in milliseconds.</summary>
/// <param name="WritesPerSecond">Successful writes a second after the warm-up.</param>
/// <param name="WriteMs">From the time at which a write was due to its response.</param>
/// <param name="WatchMs">From the time at which a write was due to its event at each watch.</param>
/// <param name="ProgressMs">From a request for progress to the notification.</param>
/// <param name="PodListSeconds">The time of a list of all pods in pages of 500; null if it did not end.</param>
/// <param name="NodeListSeconds">The time of a list of all nodes in pages of 10,000; null if it did not end.</param>
/// <param name="Missed">The service level that the system missed; null if it kept all.</param>
internal sealed record ClusterReport(
    string System,
    int Nodes,
    double WritesPerSecond,
    double WriteMs,
    double WatchMs,
    double ReadMs,
    double ProgressMs,
    double? PodListSeconds,
    double? NodeListSeconds,
    long Errors,
    IReadOnlyDictionary<string, long> ErrorTexts,
    string? Missed)
{
    /// <summary>CPU time of all members in percent of a core.</summary>
    public double ServerCpuPercent { get; init; }

    /// <summary>CPU time of this process in percent of a core.</summary>
    public double ClientCpuPercent { get; init; }

    /// <summary>The most resident memory of a member since its start.</summary>
    public double PeakMiB { get; init; }

    public Stalls Stalls { get; init; } = new(null, null);

    public static ClusterReport From(string system, ClusterShape shape, ClusterFigures figures, KubernetesOptions options)
    {
        static double P99(LatencyHistogram latencies) => latencies.Quantile(0.99) / 1e6;
        double write = P99(figures.Writes), watch = P99(figures.WatchLag);
        long errors = figures.Errors.Values.Sum();
        string? missed = errors > 0 ? "errors" : write > options.WriteMs ? "writes" : watch > options.WatchMs ? "watch lag" : null;
        return new ClusterReport(system, shape.Nodes, figures.Writes.Count / options.Seconds, write, watch, P99(figures.Reads), P99(figures.Progress),
            figures.Lists.Pods, figures.Lists.Nodes, errors, figures.Errors, missed);
    }
}

/// <summary>Prints the figures of each size, and the result.</summary>
internal static class KubernetesTable
{
    public static void Print(IReadOnlyList<ClusterReport> reports, KubernetesOptions options)
    {
        Console.WriteLine();
        Console.WriteLine(string.Create(CultureInfo.InvariantCulture,
            $"{options.PodsPerNode} pods a node, {options.PodsPerSecond} new pods a second for {ClusterShape.ReferenceNodes:N0} nodes, {options.ApiServers} apiservers with {ResourceWatches.Count} watches each; {options.Seconds} s after {options.WarmupSeconds} s of warm-up; {Environment.ProcessorCount} cores shared with the client."));
        Console.WriteLine();
        string[] titles =
        [
            "system", "nodes", "writes, /s", "write p99, ms", "watch lag p99, ms", "read p99, ms", "progress p99, ms",
            "list pods, s", "list nodes, s", "longest sync, ms", "longest GC pause, ms", "errors",
            "CPU server, %", "CPU client, %", "peak memory, MiB", "missed",
        ];
        MarkdownTable.Print(titles, reports.Select(Cells), 1);
        Console.WriteLine();
        Console.WriteLine($"Service levels: no errors, p99 of writes at most {options.WriteMs:N0} ms, p99 of watch lag at most {options.WatchMs:N0} ms.");
        foreach (ServerCommand system in options.Systems)
        {
            Console.WriteLine(Result(reports, system.Name));
        }
    }

    public static string Describe(ClusterReport report)
    {
        string errors = string.Concat(report.ErrorTexts.Select(error => $"\n  {error.Value:N0} x {error.Key}"));
        string stalls = $"longest sync {Format(report.Stalls.SyncMs, "F0")} ms, longest GC pause {Format(report.Stalls.PauseMs, "F0")} ms";
        return string.Create(CultureInfo.InvariantCulture,
            $"{report.System} with {report.Nodes:N0} nodes: {report.WritesPerSecond:N0} writes/s, "
            + $"p99 {report.WriteMs:F1} ms, watch lag p99 {report.WatchMs:F1} ms, {stalls}, "
            + $"CPU server {report.ServerCpuPercent:F0} % client {report.ClientCpuPercent:F0} %, {report.Missed ?? "all levels kept"}{errors}");
    }

    /// <summary>Says how many nodes a system carries.</summary>
    public static string Result(IReadOnlyList<ClusterReport> reports, string system)
    {
        int carried = KubernetesCommand.CarriedNodes(reports, system);
        bool isLimitKnown = reports.Any(report => report.System == system && report.Nodes > carried);
        return carried == 0
            ? $"{system} does not carry the first size."
            : string.Create(CultureInfo.InvariantCulture, $"{system} carries {(isLimitKnown ? "" : "at least ")}{carried:N0} nodes.");
    }

    private static string[] Cells(ClusterReport report) =>
    [
        report.System,
        Format(report.Nodes, "N0"),
        Format(report.WritesPerSecond, "N0"),
        Format(report.WriteMs, "F1"),
        Format(report.WatchMs, "F1"),
        Format(report.ReadMs, "F1"),
        Format(report.ProgressMs, "F1"),
        Format(report.PodListSeconds, "F1"),
        Format(report.NodeListSeconds, "F1"),
        Format(report.Stalls.SyncMs, "F0"),
        Format(report.Stalls.PauseMs, "F0"),
        Format(report.Errors, "N0"),
        Format(report.ServerCpuPercent, "F0"),
        Format(report.ClientCpuPercent, "F0"),
        Format(report.PeakMiB, "N0"),
        report.Missed ?? "",
    ];

    private static string Format(double? value, string format) => value?.ToString(format, CultureInfo.InvariantCulture) ?? "-";
}
