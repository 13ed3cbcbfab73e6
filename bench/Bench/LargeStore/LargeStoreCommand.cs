using System.Globalization;
using WebEtcd.Bench.Cli;
using WebEtcd.Bench.Compare;
using WebEtcd.Bench.Measuring;

namespace WebEtcd.Bench.LargeStore;

/// <summary>Measures the operation of a store with many gigabytes, one system after the other, and prints a column for each.</summary>
internal static class LargeStoreCommand
{
    public static async Task<int> RunAsync(LargeStoreOptions options, bool json)
    {
        var figures = new List<Figure>();
        foreach (ServerCommand system in options.Systems)
        {
            figures.AddRange(await LargeStoreRun.MeasureAsync(system, options));
        }
        if (json)
        {
            Console.WriteLine(ReportPrinter.ToJson(figures));
            return 0;
        }

        Console.WriteLine();
        Console.WriteLine($"{options.Keys:N0} keys of {options.ValueSize:N0} bytes, each written twice; members: {options.Members}; {Environment.ProcessorCount} cores shared with the client.");
        Console.WriteLine();
        string[] Cells(IGrouping<string, Figure> line) =>
            [line.Key, .. options.Systems.Select(system => line.FirstOrDefault(figure => figure.System == system.Name)?.Format() ?? "")];
        MarkdownTable.Print(["", .. options.Systems.Select(system => system.Name)], figures.GroupBy(figure => figure.Title).Select(Cells), 1);
        return 0;
    }
}

/// <summary>A cell of the table.</summary>
/// <param name="Title">What was measured, with its unit.</param>
internal sealed record Figure(string System, string Title, double Value)
{
    public string Format() => Value.ToString(Value < 100 ? "F2" : "N0", CultureInfo.InvariantCulture);
}

/// <summary>The flags of <c>large-store</c>.</summary>
/// <param name="Directories">The members keep their data in these directories, in turn.</param>
/// <param name="Seconds">How long pages are read.</param>
/// <param name="MakesCopies">Whether to add a member and to restore a backup, which needs disk space for another copy of the store.</param>
internal sealed record LargeStoreOptions(
    IReadOnlyList<ServerCommand> Systems, int Keys, int ValueSize, int Members, IReadOnlyList<string> Directories, double Seconds, bool MakesCopies)
{
    /// <exception cref="UsageException">A flag has an invalid value.</exception>
    public static LargeStoreOptions Parse(Flags flags) => new(
        Compare.CompareOptions.SystemsOf(flags),
        flags.Number("keys", 50_000, 1_000, 10_000_000),
        flags.Number("value-size", 10_240, 0, 60_000),
        flags.Number("members", 1, 1, 7),
        (flags.Text("directory") ?? Path.GetTempPath()).Split(','),
        flags.Quantity("seconds", 5),
        !flags.Switch("no-copies"));
}
