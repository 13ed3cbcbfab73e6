using System.Globalization;
using WebEtcd.Bench.Measuring;

namespace WebEtcd.Bench.Compare;

/// <summary>Prints the results as the Markdown tables of the documentation: one for rates, one for times and sizes.</summary>
internal static class CompareTable
{
    public static void Print(IReadOnlyList<RowResult> results, CompareOptions options)
    {
        Console.WriteLine();
        Console.WriteLine($"Medians of {options.Rounds} rounds, and the largest deviation from them.");
        Console.WriteLine($"Loads last {options.Seconds} s after {options.WarmupSeconds} s of warm-up.");
        Console.WriteLine($"Server and client share {Environment.ProcessorCount} processors.");
        if (options.WebEtcd.SyncDelayMs is { } delayMs)
        {
            Console.WriteLine($"{delayMs} ms are added to every sync.");
        }
        PrintUnlessEmpty(
            ["a second", "etcd", "WebEtcd", "ratio", "p99 etcd, ms", "p99 WebEtcd, ms"],
            [.. results.Where(static row => row.HigherIsBetter).Select(RateCells)]);
        PrintUnlessEmpty(
            ["lower is better", "etcd", "WebEtcd", "ratio"],
            [.. results.Where(static row => !row.HigherIsBetter).Select(CostCells)]);
        foreach (RowResult row in results.Where(static row => row.Errors != (0, 0)))
        {
            Console.WriteLine();
            Console.WriteLine($"{row.Id}: {row.Errors.Etcd} requests failed with etcd, {row.Errors.WebEtcd} with WebEtcd.");
        }
    }

    private static void PrintUnlessEmpty(string[] titles, string[][] lines)
    {
        if (lines.Length > 0)
        {
            Console.WriteLine();
            MarkdownTable.Print(titles, lines, 1);
        }
    }

    private static string[] RateCells(RowResult row) =>
        [row.Title, Median(row.Etcd), Median(row.WebEtcd), Number(row.Ratio), Number(row.EtcdP99Ms), Number(row.WebEtcdP99Ms)];

    private static string[] CostCells(RowResult row) => [$"{row.Title}, {row.Unit}", Median(row.Etcd), Median(row.WebEtcd), Number(row.Ratio)];

    private static string Median(IEnumerable<Sample> rounds)
    {
        var spread = Spread.Of(rounds.Select(sample => sample.Value));
        return spread.ToString(spread.Median < 100 ? "F1" : "N0");
    }

    private static string Number(double? value) => value?.ToString("F2", CultureInfo.InvariantCulture) ?? "";
}
