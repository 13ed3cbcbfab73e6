using System.Globalization;
using WebEtcd.Bench.Circuits;
using WebEtcd.Bench.Cli;
using WebEtcd.Bench.Compare;
using WebEtcd.Bench.Loads;
using WebEtcd.Bench.Measuring;

namespace WebEtcd.Bench.Dashboards;

/// <summary>
/// Measures puts with and without open dashboards, in turns on one node, so that changes of the machine or of the store affect both measurements alike.
/// </summary>
internal static class SpeedPart
{
    private const int MaxConnections = 16;
    private const int PacedClients = 16;
    private static readonly TimeSpan SettlingTime = TimeSpan.FromSeconds(5);

    /// <summary>Returns the number of puts that failed.</summary>
    public static async Task<long> RunAsync(DashboardsOptions options, string dataDirectory)
    {
        using MeasuredNode node = await MeasuredNode.StartAsync(options, dataDirectory);
        await WarmUpAsync(node, options);
        var results = new List<SpeedResult>();
        IReadOnlyList<(string Route, double BatchesPerSecond, double KiBPerSecond)> pages = [];
        foreach ((string? title, LoadOptions? load) in CreateLoads(node, options))
        {
            List<Sample> without = [], with = [];
            for (int round = 1; round <= options.Rounds; round++)
            {
                // The second load of a round finds more data in the store, so the order changes with each round.
                foreach (bool withDashboards in round % 2 == 1 ? new[] { false, true } : [true, false])
                {
                    if (!withDashboards)
                    {
                        await Task.Delay(SettlingTime);
                        without.Add(await MeasureAsync(node, load, round, 0));
                        continue;
                    }
                    await using OpenPages dashboards = await node.OpenAsync(options.Pages);
                    await Task.Delay(SettlingTime);
                    PageTraffic traffic = dashboards.StartCounting();
                    with.Add(await MeasureAsync(node, load, round, options.Pages));
                    traffic.RequireLive(MeasuredNode.MaxUpdateInterval);
                    pages = traffic.AveragePerPage();
                }
            }
            results.Add(new SpeedResult(title, without, with));
        }
        Print(options, results, pages);
        return results.Sum(result => result.Errors);
    }

    private static IEnumerable<(string Title, LoadOptions Load)> CreateLoads(MeasuredNode node, DashboardsOptions options)
    {
        LoadOptions load = node.Puts with { Seconds = options.Seconds };
        foreach (int clients in options.Clients)
        {
            yield return ($"put, {clients} clients", load with { Clients = clients, Connections = Math.Min(clients, MaxConnections) });
        }
        if (options.PacedRate > 0)
        {
            yield return (string.Create(CultureInfo.InvariantCulture, $"put, {options.PacedRate:N0}/s"), load with { Clients = PacedClients, Connections = MaxConnections, RatePerSecond = options.PacedRate });
        }
    }

    // Dashboards are open during the warm-up, so that .NET also compiles the code of the pages.
    private static async Task WarmUpAsync(MeasuredNode node, DashboardsOptions options)
    {
        await using OpenPages dashboards = await node.OpenAsync(options.Pages);
        await Load.RunAsync(node.Puts with { Clients = 256, Connections = MaxConnections, Seconds = options.WarmupSeconds });
    }

    private static async Task<Sample> MeasureAsync(MeasuredNode node, LoadOptions load, int round, int pages)
    {
        double cpuBefore = node.Process.CpuSeconds;
        LoadReport report = await Load.RunAsync(load);
        var sample = new Sample(report.PerSecond, report.P99Ms, report.Errors, 100 * (node.Process.CpuSeconds - cpuBefore) / report.Seconds, report.ClientCpuPercent);
        await Console.Error.WriteLineAsync(string.Create(CultureInfo.InvariantCulture,
            $"put-{load.Clients}{(load.RatePerSecond > 0 ? " paced" : "")} round {round} {pages} dashboards: {sample.Value:N0} /s, p99 {sample.P99Ms:F2} ms, CPU server {sample.ServerCpuPercent:F0} % client {sample.ClientCpuPercent:F0} %, {sample.Errors} errors"));
        return sample;
    }

    private static void Print(DashboardsOptions options, List<SpeedResult> results, IReadOnlyList<(string Route, double BatchesPerSecond, double KiBPerSecond)> pages)
    {
        Console.WriteLine();
        Console.WriteLine($"{options.Rounds} rounds in turns, {options.Seconds} s each after {options.WarmupSeconds} s of warm-up, medians; ratios are with dashboards to without, the median of the rounds; CPU is the server's, in percent of a core");
        Console.WriteLine($"{"",-20}{"without",12}{"with",12}{"ratio",8}{"p99 without",14}{"p99 with",12}{"ratio",8}{"CPU without",14}{"with",8}{"a page",10}   goal");
        foreach (SpeedResult result in results)
        {
            Console.WriteLine(string.Create(CultureInfo.InvariantCulture,
                $"{result.Title,-20}{result.WithoutPerSecond,10:N0}/s{result.WithPerSecond,10:N0}/s{result.Ratio,7:F2}x{result.WithoutP99Ms,11:F2} ms{result.WithP99Ms,9:F2} ms{result.P99Ratio,7:F2}x{result.WithoutCpuPercent,12:F0} %{result.WithCpuPercent,6:F0} %{(result.WithCpuPercent - result.WithoutCpuPercent) / options.Pages,8:F2} %   >= 0.90x"));
        }
        Console.WriteLine();
        Console.WriteLine($"{"one page, meanwhile",-34}{"updates/s",12}{"KiB/s",10}");
        foreach ((string? route, double batches, double kib) in pages)
        {
            Console.WriteLine(string.Create(CultureInfo.InvariantCulture, $"{route,-34}{batches,12:F1}{kib,10:F1}"));
        }
    }
}

/// <summary>The samples of one load with and without dashboards, from the same rounds.</summary>
internal sealed record SpeedResult(string Title, IReadOnlyList<Sample> Without, IReadOnlyList<Sample> With)
{
    public double WithoutPerSecond => Spread.MedianOf(Without.Select(sample => sample.Value));

    public double WithPerSecond => Spread.MedianOf(With.Select(sample => sample.Value));

    public double WithoutP99Ms => Spread.MedianOf(Without.Select(sample => sample.P99Ms ?? 0));

    public double WithP99Ms => Spread.MedianOf(With.Select(sample => sample.P99Ms ?? 0));

    /// <summary>Puts a second with dashboards divided by puts a second without dashboards, in the same round.</summary>
    public double Ratio => Spread.MedianOf(With.Zip(Without, (with, without) => with.Value / without.Value));

    /// <summary>The 99th percentile with dashboards divided by the 99th percentile without dashboards, in the same round.</summary>
    public double P99Ratio => Spread.MedianOf(With.Zip(Without, (with, without) => (with.P99Ms / without.P99Ms) ?? 0));

    public double WithoutCpuPercent => Spread.MedianOf(Without.Select(sample => sample.ServerCpuPercent ?? 0));

    public double WithCpuPercent => Spread.MedianOf(With.Select(sample => sample.ServerCpuPercent ?? 0));

    public long Errors => Without.Concat(With).Sum(sample => sample.Errors);
}
