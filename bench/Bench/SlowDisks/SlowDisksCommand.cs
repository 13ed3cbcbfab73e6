using System.Globalization;
using WebEtcd.Bench.Cli;
using WebEtcd.Bench.Compare;
using WebEtcd.Bench.Measuring;

namespace WebEtcd.Bench.SlowDisks;

/// <summary>Measures what slow and hanging syncs cost the clients of three members, for both systems in turn.</summary>
internal static class SlowDisksCommand
{
    private static readonly string[] Titles = ["disks", "put p50, ms", "put p99, ms", "read p50, ms", "read p99, ms", "failed calls", "new terms"];

    /// <summary>Failed calls are a result here, so they leave the exit code at 0.</summary>
    public static async Task<int> RunAsync(SlowDisksOptions options, bool json)
    {
        var results = new List<DiskResult>();
        foreach (DiskCase disks in options.Cases)
        {
            for (int round = 1; round <= options.Rounds; round++)
            {
                foreach (ServerCommand system in options.Systems)
                {
                    results.Add(await DiskRun.MeasureAsync(system, disks, options));
                    await Console.Error.WriteLineAsync($"{disks.Id} round {round} {system.Name}: {Describe(results[^1])}");
                }
            }
        }
        if (json)
        {
            Console.WriteLine(ReportPrinter.ToJson(results));
        }
        else
        {
            Print(results, options);
        }
        return 0;
    }

    private static string Describe(DiskResult result)
    {
        IEnumerable<string> figures = Titles.Skip(1).Zip(Cells([result]), (title, cell) => $"{title}: {cell}");
        IEnumerable<string> errors = result.Puts.ErrorTexts.Concat(result.Reads.ErrorTexts).Select(error => $"{error.Value} x {error.Key}");
        return string.Join("; ", figures.Concat(errors));
    }

    private static void Print(List<DiskResult> results, SlowDisksOptions options)
    {
        string[] Line(DiskCase disks) => [disks.Title, .. Cells(results.FindAll(result => result.Case == disks.Id))];
        Console.WriteLine();
        Console.WriteLine($"{string.Join(" / ", options.Systems.Select(system => system.Name))}, three members on {Environment.ProcessorCount} processors.");
        Console.WriteLine($"A follower gets {options.PutsPerSecond} puts and {DiskRun.ReadsPerSecond} linearizable reads a second for {options.Seconds} s.");
        Console.WriteLine($"Times are those of successful calls. Of {options.Rounds} rounds, times are medians and counts are sums.");
        Console.WriteLine();
        MarkdownTable.Print(Titles, options.Cases.Select(Line), 1);
    }

    private static string[] Cells(List<DiskResult> results)
    {
        string EachSystem(Func<IEnumerable<DiskResult>, string> text) => string.Join(" / ", results.GroupBy(result => result.System).Select(text));
        string Count(Func<DiskResult, long> count) => EachSystem(rounds => rounds.Sum(count).ToString("N0", CultureInfo.InvariantCulture));
        string[] Times(Func<DiskResult, LoadReport> load) =>
        [
            EachSystem(rounds => Median(rounds.Select(load), report => report.P50Ms)),
            EachSystem(rounds => Median(rounds.Select(load), report => report.P99Ms)),
        ];
        return
        [
            .. Times(result => result.Puts),
            .. Times(result => result.Reads),
            Count(result => result.Puts.Errors + result.Reads.Errors),
            Count(result => result.NewTerms),
        ];
    }

    private static string Median(IEnumerable<LoadReport> rounds, Func<LoadReport, double> time)
    {
        double[] times = [.. rounds.Where(report => report.Operations > 0).Select(time)];
        return times.Length == 0 ? "all failed" : Spread.Of(times).ToString(Spread.MedianOf(times) < 100 ? "F1" : "N0");
    }
}

/// <summary>The flags of <c>slow-disks</c>.</summary>
internal sealed record SlowDisksOptions(
    IReadOnlyList<ServerCommand> Systems, IReadOnlyList<DiskCase> Cases, int Rounds, int Seconds, int WarmupSeconds, int PutsPerSecond, string Directory)
{
    public static SlowDisksOptions Parse(Flags flags) => new(
        Compare.CompareOptions.SystemsOf(flags),
        flags.Text("cases") is { } names ? [.. names.Split(',', StringSplitOptions.TrimEntries).Distinct().Select(DiskCase.Named)] : DiskCase.All,
        flags.Number("rounds", 1, 1, 100),
        flags.Number("seconds", 8, 5, 600),
        flags.Number("warmup", 2, 0, 600),
        flags.Number("rate", 100, 1, 10_000),
        flags.Text("directory") ?? Path.GetTempPath());
}
