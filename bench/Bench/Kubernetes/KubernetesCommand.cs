using System.Diagnostics;
using WebEtcd.Bench.Compare;
using WebEtcd.Bench.Measuring;

namespace WebEtcd.Bench.Kubernetes;

/// <summary>Finds out how many nodes of a Kubernetes cluster each system carries, one system after the other.</summary>
internal static class KubernetesCommand
{
    /// <summary>Returns exit code 1 if a system does not even carry the first size.</summary>
    public static async Task<int> RunAsync(KubernetesOptions options, bool json)
    {
        var reports = new List<ClusterReport>();
        foreach (ServerCommand system in options.Systems)
        {
            reports.AddRange(await GrowAsync(system, options));
        }
        if (json)
        {
            Console.WriteLine(ReportPrinter.ToJson(reports));
        }
        else
        {
            KubernetesTable.Print(reports, options);
        }
        return options.Systems.All(system => CarriedNodes(reports, system.Name) > 0) ? 0 : 1;
    }

    /// <summary>The largest size at which a system kept all service levels; 0 if it missed one at every size.</summary>
    public static int CarriedNodes(IEnumerable<ClusterReport> reports, string system)
        => reports.Where(report => report.System == system && report.Missed is null).Select(report => report.Nodes).DefaultIfEmpty(0).Max();

    /// <summary>The next size of a cluster that began with <paramref name="first"/> nodes: 1.25, 1.5, 2, 2.5, 3, 4, 5... times the first one.</summary>
    internal static int NextSize(int nodes, int first)
    {
        int doubled = first;
        while (doubled * 2 <= nodes)
        {
            doubled *= 2;
        }

        return nodes == doubled ? doubled * 5 / 4 : nodes < doubled * 3 / 2 ? doubled * 3 / 2 : doubled * 2;
    }

    /// <summary>Grows the cluster until the system misses a service level.</summary>
    private static async Task<List<ClusterReport>> GrowAsync(ServerCommand system, KubernetesOptions options)
    {
        var reports = new List<ClusterReport>();
        using var directory = new ScratchDirectory(options.Directory);
        ServerCommand command = system with
        {
            QuotaBytes = options.QuotaBytes,
            Flags = [(await system.NameOfFlagAsync("watch-progress-notify-interval"), "5s")],
            Certificate = ServerCertificate.Create(Path.GetDirectoryName(directory.Data)!),
        };
        using ServerGroup server = await ServerGroup.StartAsync(command, directory.Data, options.Members);
        using ControlPlane controlPlane = await ControlPlane.ConnectAsync(server.Endpoint, options);
        for (int nodes = options.Nodes; nodes <= options.MaximumNodes; nodes = NextSize(nodes, options.Nodes))
        {
            var shape = new ClusterShape(nodes, options.PodsPerNode, options.PodsPerSecond);
            await controlPlane.GrowAsync(shape);
            reports.AddRange(await TryAsync(() => MeasureAsync(controlPlane, shape, server, system.Name, options), options.Tries));
            if (reports[^1].Missed is not null)
            {
                break;
            }
        }
        return reports;
    }

    /// <summary>Measures a size again while it is too slow, so that a single stall does not decide. Failed requests are final.</summary>
    internal static async Task<List<ClusterReport>> TryAsync(Func<Task<ClusterReport>> measure, int tries)
    {
        var reports = new List<ClusterReport>();
        do
        {
            reports.Add(await measure());
            await Console.Error.WriteLineAsync(KubernetesTable.Describe(reports[^1]));
        }
        while (reports.Count < tries && reports[^1] is { Missed: not null, Errors: 0 });
        return reports;
    }

    private static async Task<ClusterReport> MeasureAsync(ControlPlane controlPlane, ClusterShape shape, ServerGroup server, string system, KubernetesOptions options)
    {
        string[] metricsBefore = await Stalls.ReadMetricsAsync(server);
        using var client = Process.GetCurrentProcess();
        (double serverBefore, double clientBefore, long began) = (server.CpuSeconds, client.TotalProcessorTime.TotalSeconds, Stopwatch.GetTimestamp());
        ClusterFigures figures = await controlPlane.RunAsync(shape);
        client.Refresh();
        double seconds = Stopwatch.GetElapsedTime(began).TotalSeconds;
        ClusterReport report = ClusterReport.From(system, shape, figures, options) with
        {
            ServerCpuPercent = 100 * (server.CpuSeconds - serverBefore) / seconds,
            ClientCpuPercent = 100 * (client.TotalProcessorTime.TotalSeconds - clientBefore) / seconds,
            PeakMiB = server.PeakMiB,
        };
        return report with { Stalls = Stalls.Between(metricsBefore, await Stalls.ReadMetricsAsync(server)) };
    }
}
