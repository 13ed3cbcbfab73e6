using System.Globalization;
using System.Text.Json.Nodes;
using WebEtcd.Bench.Circuits;
using WebEtcd.Bench.Cli;
using WebEtcd.Bench.Loads;
using WebEtcd.Bench.Measuring;
using WebEtcd.Bench.Probe;

namespace WebEtcd.Bench.Dashboards;

/// <summary>Measures the memory that open dashboards take on the server while clients write, and whether it is released.</summary>
internal static class MemoryPart
{
    private const double LoadSeconds = 1;
    private const int WarmupPages = 5;
    private static readonly int[] SmallerPageCounts = [1, 10];
    private static readonly TimeSpan CompactionTime = TimeSpan.FromSeconds(2);

    public static async Task RunAsync(DashboardsOptions options, string dataDirectory)
    {
        using MeasuredNode node = await MeasuredNode.StartAsync(options, dataDirectory);
        using var stop = new CancellationTokenSource();
        Task puts = PutAsync(node, options, stop.Token);
        var table = new MemoryTable(options);
        await WarmUpAsync(node, options);

        await ReadAfterAsync(options.SettleSeconds, "none open", 0);
        await ReadAfterAsync(options.LongSeconds - options.SettleSeconds, "none open, later", 0);
        foreach (int count in SmallerPageCounts.Where(count => count < options.Pages))
        {
            await using OpenPages dashboards = await node.OpenAsync(count);
            await ReadAfterAsync(options.SettleSeconds, "", count);
        }
        await using (OpenPages dashboards = await node.OpenAsync(options.Pages))
        {
            PageTraffic traffic = dashboards.StartCounting();
            await ReadAfterAsync(options.SettleSeconds, "", options.Pages);
            await ReadAfterAsync(options.LongSeconds - options.SettleSeconds, "later", options.Pages);
            traffic.RequireLive(MeasuredNode.MaxUpdateInterval);
        }
        await ReadAfterAsync(options.SettleSeconds, "closed", 0);
        await ReadAfterAsync(options.LongSeconds - options.SettleSeconds, "closed, later", 0);
        OpenPages lostDashboards = await node.OpenAsync(options.Pages);
        await Task.Delay(TimeSpan.FromSeconds(options.SettleSeconds));
        await lostDashboards.BreakConnectionAsync();
        await ReadAfterAsync(options.SettleSeconds, "opened again and lost", 0);
        if (options.LostSeconds > 0)
        {
            await ReadAfterAsync(options.LostSeconds - options.SettleSeconds, "lost, later", 0);
        }
        await stop.CancelAsync();
        await puts;
        table.Print();

        async Task ReadAfterAsync(double seconds, string label, int openPages)
        {
            await Task.Delay(TimeSpan.FromSeconds(Math.Max(0, seconds)));
            await CompactHistoryAsync(node);
            await table.AddAsync(node, label, openPages);
        }
    }

    private static async Task WarmUpAsync(MeasuredNode node, DashboardsOptions options)
    {
        await using (await node.OpenAsync(Math.Min(WarmupPages, options.Pages)))
        {
            await Task.Delay(TimeSpan.FromSeconds(options.WarmupSeconds));
        }
    }

    // Runs the load in short parts, so that the puts end soon after the token is canceled.
    private static async Task PutAsync(MeasuredNode node, DashboardsOptions options, CancellationToken stop)
    {
        LoadOptions load = node.Puts with { Clients = 4, Connections = 1, RatePerSecond = options.MemoryPutRate, Seconds = LoadSeconds };
        while (!stop.IsCancellationRequested)
        {
            LoadReport report = await Load.RunAsync(load);
            if (report.Errors > 0)
            {
                throw new IOException($"puts failed: {string.Join("; ", report.ErrorTexts.Keys)}");
            }
        }
    }

    // Compacts the history of the store, which grows with every put and is not part of this measurement.
    private static async Task CompactHistoryAsync(MeasuredNode node)
    {
        using HttpResponseMessage response = await node.Http.PostAsJsonAsync("/v3/maintenance/status", new { });
        JsonNode? status = await JsonNode.ParseAsync(await response.EnsureSuccessStatusCode().Content.ReadAsStreamAsync());
        string revision = status!["header"]!["revision"]!.GetValue<string>();
        using HttpResponseMessage compacted = await node.Http.PostAsJsonAsync("/v3/kv/compaction", new { revision, physical = true });
        compacted.EnsureSuccessStatusCode();
        await Task.Delay(CompactionTime);
    }
}

/// <summary>A table of memory readings. Readings with dashboards are compared with the last reading before the first dashboard was opened.</summary>
internal sealed class MemoryTable(DashboardsOptions options)
{
    private readonly List<string> _lines = [];
    private (double ResidentMiB, double HeapMiB) _baseline;
    private int _maxOpenPages;

    public async Task AddAsync(MeasuredNode node, string label, int openPages)
    {
        // Read the resident memory before the heap, because reading the heap collects garbage.
        double resident = node.Process.ResidentMiB;
        ProbeReading reading = await node.ReadAsync();
        _baseline = openPages == 0 && _maxOpenPages == 0 ? (resident, reading.HeapMiB) : _baseline;
        _maxOpenPages = Math.Max(_maxOpenPages, openPages);
        string line = string.Create(CultureInfo.InvariantCulture, $"{(openPages > 0 ? $"{openPages} open{(label.Length > 0 ? ", " + label : "")}" : label),-34}{reading.Connected,10}{reading.Active - reading.Connected,10}{resident,12:F1}{reading.HeapMiB,12:F1}")
            + (openPages > 0 ? string.Create(CultureInfo.InvariantCulture, $"{1024 * (resident - _baseline.ResidentMiB) / openPages,12:F0}{1024 * (reading.HeapMiB - _baseline.HeapMiB) / openPages,12:F0}") : "");
        _lines.Add(line);
        await Console.Error.WriteLineAsync(line);
    }

    public void Print()
    {
        Console.WriteLine();
        Console.WriteLine($"memory under {options.MemoryPutRate} puts a second, read after {options.SettleSeconds} s, later after {options.LongSeconds} s (lost: {options.LostSeconds} s); the heap after a full collection");
        Console.WriteLine($"{"dashboards",-34}{"connected",10}{"retained",10}{"resident",12}{"heap",12}{"resident",12}{"heap",12}");
        Console.WriteLine($"{"",-34}{"circuits",10}{"circuits",10}{"MiB",12}{"MiB",12}{"KiB a page",12}{"KiB a page",12}");
        _lines.ForEach(Console.WriteLine);
    }
}
