using System.Globalization;
using WebEtcd.Bench.Cli;
using WebEtcd.Bench.Compare;
using WebEtcd.Bench.Measuring;

namespace WebEtcd.Bench.Growth;

/// <summary>Measures both systems with more and more keys, never both at once.</summary>
internal static class GrowthCommand
{
    private const long QuotaBytes = 128L * 1024 * 1024 * 1024;

    /// <summary>Returns exit code 1 if a put failed.</summary>
    public static async Task<int> RunAsync(GrowthOptions options, bool json)
    {
        var points = new List<GrowthPoint>();
        foreach (int keys in options.Keys)
        {
            for (int round = 1; round <= options.Rounds; round++)
            {
                foreach (ServerCommand system in options.Systems)
                {
                    using var directory = new ScratchDirectory(options.Directory);
                    points.Add(await GrownServer.MeasureAsync(system with { QuotaBytes = QuotaBytes }, directory.Data, keys, options));
                    await Console.Error.WriteLineAsync(points[^1].ToString());
                }
            }
        }
        if (json)
        {
            Console.WriteLine(ReportPrinter.ToJson(points));
        }
        else
        {
            Print(points, options);
        }
        return points.All(point => point.Errors == 0) ? 0 : 1;
    }

    private static void Print(List<GrowthPoint> points, GrowthOptions options)
    {
        Console.WriteLine();
        Console.WriteLine($"{string.Join(" / ", options.Systems.Select(system => system.Name))}; values of {options.ValueSize:N0} bytes; medians of {options.Rounds} rounds and the largest deviation from them; {options.Seconds} s per load after {options.WarmupSeconds} s of warm-up; {Environment.ProcessorCount} cores shared with the client.");
        Console.WriteLine();
        string[] titles = ["keys", "page of 500, ms", "count, ms", "put, 16 clients, /s", "start, ms", "start after kill, ms", "memory, MiB", "backup, s", "put p99 beside compaction, ms", "errors"];
        MarkdownTable.Print(titles, points.GroupBy(point => point.Keys).Select(Cells), 0);
    }

    private static string[] Cells(IGrouping<int, GrowthPoint> line)
    {
        string JoinSystems(Func<GrowthPoint, double> value, string format)
            => string.Join(" / ", line.GroupBy(point => point.System).Select(system => Spread.Of(system.Select(value)).ToString(format)));
        return
        [
            line.Key.ToString("N0", CultureInfo.InvariantCulture),
            JoinSystems(point => point.PageMs, "F2"),
            JoinSystems(point => point.CountMs, "F2"),
            JoinSystems(point => point.PutsPerSecond, "N0"),
            JoinSystems(point => point.StartMs, "N0"),
            JoinSystems(point => point.StartAfterKillMs, "N0"),
            JoinSystems(point => point.MemoryMiB, "N0"),
            JoinSystems(point => point.BackupSeconds, "F2"),
            JoinSystems(point => point.PutP99BesideCompactionMs, "F2"),
            string.Join(" / ", line.GroupBy(point => point.System).Select(system => system.Sum(point => point.Errors))),
        ];
    }
}

/// <summary>The flags of <c>growth</c>.</summary>
internal sealed record GrowthOptions
{
    private const int MinKeys = 1_000;
    private const int MaxKeys = 10_000_000;

    public required IReadOnlyList<ServerCommand> Systems { get; init; }

    /// <summary>The numbers of keys. Each number is a line of the table.</summary>
    public required IReadOnlyList<int> Keys { get; init; }

    /// <summary>Number of measurements of each system with each number of keys, in turns.</summary>
    public int Rounds { get; init; }

    /// <summary>Size of the values in bytes.</summary>
    public int ValueSize { get; init; }

    /// <summary>The directory for all data, so that both systems use the same file system.</summary>
    public required string Directory { get; init; }

    /// <summary>Length of each measurement in seconds.</summary>
    public double Seconds { get; init; }

    /// <summary>Length of the warm-up in seconds.</summary>
    public double WarmupSeconds { get; init; }

    /// <exception cref="UsageException">A flag has an invalid value.</exception>
    public static GrowthOptions Parse(Flags flags) => new()
    {
        Systems = [Compare.CompareOptions.EtcdOf(flags), Compare.CompareOptions.WebEtcdOf(flags)],
        Keys = [.. (flags.Text("keys") ?? "10000,100000,1000000").Split(',').Select(NumberOfKeys).Distinct()],
        Rounds = flags.Number("rounds", 1, 1, 100),
        ValueSize = flags.Number("value-size", 256, 0, 60_000),
        Directory = flags.Text("directory") ?? Path.GetTempPath(),
        Seconds = flags.Quantity("seconds", 3),
        WarmupSeconds = flags.Quantity("warmup", 5),
    };

    private static int NumberOfKeys(string text)
        => int.TryParse(text, out int keys) && keys is >= MinKeys and <= MaxKeys
            ? keys
            : throw new UsageException($"--keys needs numbers from {MinKeys} to {MaxKeys}, separated by commas, not '{text}'");
}
