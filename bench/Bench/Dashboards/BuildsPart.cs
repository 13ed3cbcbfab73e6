using System.Diagnostics;
using System.Net;
using WebEtcd.Bench.Circuits;
using WebEtcd.Bench.Cli;
using WebEtcd.Bench.Compare;
using WebEtcd.Bench.Loads;
using WebEtcd.Bench.Measuring;

namespace WebEtcd.Bench.Dashboards;

/// <summary>Measures with open dashboards, for each build in turns, so that a change of their cost shows.</summary>
internal static class BuildsPart
{
    private const int Members = 3;
    private const int HotKeys = 10_000;
    private const int Connections = 16;
    private const double PacedRate = 1000;

    // Pages read only when the store changes, so readers meet their work only beside a writer.
    private const double PutsBesideReads = 20;

    /// <summary>The CPU time of a node whose store does not change.</summary>
    public static Task<long> RunIdleAsync(DashboardsOptions options) => CompareAsync(options, async command =>
    {
        using var directory = new ScratchDirectory(options.Directory);
        using ServerProcess server = await ServerProcess.StartAsync(command, directory.Data);
        using HttpClient http = server.CreateHttpClient();
        await Measurement.PreloadAsync(server.Endpoint, LoadOf(LoadKind.Put, server.Endpoint, options));
        await using OpenPages pages = await OpenPages.OpenAsync(http, 0, options.Route, options.Compressed);
        List<Figure> figures = [];
        foreach (int count in new[] { 1, options.Pages }.Distinct())
        {
            await pages.OpenMoreAsync(count);
            await Task.Delay(TimeSpan.FromSeconds(options.WarmupSeconds));
            double before = server.CpuSeconds;
            var clock = Stopwatch.StartNew();
            await Task.Delay(TimeSpan.FromSeconds(options.Seconds));
            figures.Add(new Figure($"idle store, {count} open: CPU, ms/s", 1000 * (server.CpuSeconds - before) / clock.Elapsed.TotalSeconds, 0));
        }
        return figures;
    });

    /// <summary>What clients of a cluster notice. Puts go to the leader, and reads to the member with the dashboards.</summary>
    public static Task<long> RunClientsAsync(DashboardsOptions options) => CompareAsync(options, async command =>
    {
        using var directory = new ScratchDirectory(options.Directory);
        using ServerGroup group = await ServerGroup.StartAsync(command, directory.Data, Members);
        LoadOptions puts = LoadOf(LoadKind.Put, group.Endpoint, options);
        await Measurement.PreloadAsync(group.Endpoint, puts);
        List<Figure> figures = [];
        foreach ((string place, int member) in new[] { ("at the leader", group.Leader), ("at a follower", group.Follower) })
        {
            using HttpClient http = group.Members[member].CreateHttpClient();
            await using OpenPages pages = await OpenPages.OpenAsync(http, options.Pages, options.Route, options.Compressed);
            LoadOptions reads = LoadOf(LoadKind.Range, group.Members[member].Endpoint, options) with { RatePerSecond = PacedRate };
            Task<LoadReport> slowPuts = Load.RunAsync(puts with { Clients = 1, RatePerSecond = PutsBesideReads });
            LoadReport read = await Load.RunAsync(reads);
            figures.Add(new Figure($"{place}: p99 of 1,000 reads/s, ms", read.P99Ms, read.Errors + (await slowPuts).Errors));
            LoadReport paced = await Load.RunAsync(puts with { RatePerSecond = PacedRate });
            figures.Add(new Figure($"{place}: p99 of 1,000 puts/s, ms", paced.P99Ms, paced.Errors));
            LoadReport full = await Load.RunAsync(puts with { Clients = 256 });
            figures.Add(new Figure($"{place}: puts/s of 256 clients", full.PerSecond, full.Errors));
            pages.StartCounting().RequireLive(TimeSpan.MaxValue);
        }
        return figures;
    });

    private static LoadOptions LoadOf(LoadKind kind, DnsEndPoint server, DashboardsOptions options) => new()
    {
        Load = kind,
        Server = server,
        Keys = HotKeys,
        Clients = Connections,
        Connections = Connections,
        Seconds = options.Seconds,
        WarmupSeconds = options.WarmupSeconds,
    };

    /// <summary>Returns the number of requests that failed.</summary>
    private static async Task<long> CompareAsync(DashboardsOptions options, Func<ServerCommand, Task<List<Figure>>> measure)
    {
        List<(ServerCommand Build, Figure Figure)> all = [];
        for (int round = 1; round <= options.Rounds; round++)
        {
            foreach (ServerCommand command in round % 2 == 1 ? options.Builds : options.Builds.Reverse())
            {
                foreach (Figure figure in await measure(command))
                {
                    all.Add((command, figure));
                    await Console.Error.WriteLineAsync(FormattableString.Invariant(
                        $"round {round} {command.Name}, {figure.Title}: {figure.Value:N2}, {figure.Errors} errors"));
                }
            }
        }
        Console.WriteLine();
        Console.WriteLine($"Medians of {options.Rounds} rounds of {options.Seconds} s, and the largest deviation from them.");
        IEnumerable<string[]> lines = all.GroupBy(item => item.Figure.Title).Select(row => (string[])
            [row.Key, .. options.Builds.Select(build => Format(row.Where(item => item.Build == build).Select(item => item.Figure.Value)))]);
        MarkdownTable.Print(["", .. options.Builds.Select(build => build.Name)], lines, 1);
        return all.Sum(item => item.Figure.Errors);
    }

    private static string Format(IEnumerable<double> rounds)
    {
        var spread = Spread.Of(rounds);
        return spread.ToString(spread.Median < 100 ? "F1" : "N0");
    }

    private sealed record Figure(string Title, double Value, long Errors);
}
