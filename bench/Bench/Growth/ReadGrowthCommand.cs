using System.Diagnostics;
using System.Net;
using WebEtcd.Bench.Cli;
using WebEtcd.Bench.Compare;
using WebEtcd.Bench.Measuring;

namespace WebEtcd.Bench.Growth;

/// <summary>Measures how the CPU time of REST reads and pages grows with the store, beside a slow writer.</summary>
/// <param name="KeptIn">A directory in which filled stores are kept for later runs; null for none.</param>
/// <param name="Seconds">For how long each read is repeated.</param>
internal sealed record ReadGrowthCommand(ServerCommand WebEtcd, int FewKeys, int ManyKeys, double Seconds, string Directory, string? KeptIn)
{
    private const int MinKeys = 10_000;
    private const int MaxKeys = 10_000_000;
    private const int MinRequests = 5;

    // Each request of a poll follows a write, and these writes must not displace the history that later reads measure.
    private const int MaxRequests = 200;

    private static readonly TimeSpan WriteInterval = TimeSpan.FromMilliseconds(500);

    public static ReadGrowthCommand Parse(Flags flags) => new(
        CompareOptions.WebEtcdOf(flags),
        flags.Number("few-keys", MinKeys, MinKeys, MaxKeys),
        flags.Number("keys", 1_000_000, MinKeys, MaxKeys),
        flags.Quantity("seconds", 1),
        flags.Text("directory") ?? Path.GetTempPath(),
        flags.Text("keep"));

    public async Task<int> RunAsync()
    {
        List<string> titles = ["CPU ms for one request"];
        List<List<string>> lines = [];
        foreach (bool isSorted in (bool[])[true, false])
        {
            var small = new FilledStore(FewKeys, isSorted);
            List<(MeasuredRead Read, double Ms)> few = await MeasureAsync(small);
            List<(MeasuredRead Read, double Ms)> many = await MeasureAsync(small with { Keys = ManyKeys });
            titles.AddRange([Text($"{FewKeys:N0} {small.Order}"), Text($"{ManyKeys:N0} {small.Order}"), "growth"]);
            for (int i = 0; i < few.Count; i++)
            {
                if (lines.Count == i)
                {
                    lines.Add([few[i].Read.Title + (few[i].Read.Scans ? " (scans)" : "")]);
                }
                lines[i].AddRange([Text($"{few[i].Ms:F2}"), Text($"{many[i].Ms:F2}"), Text($"{many[i].Ms / few[i].Ms:F1}")]);
            }
        }
        MarkdownTable.Print([.. titles], lines.Select(line => line.ToArray()), 1);
        return 0;
    }

    private static string Text(FormattableString text) => FormattableString.Invariant(text);

    private static async Task WriteSlowlyAsync(HttpClient http, PeriodicTimer timer)
    {
        while (await timer.WaitForNextTickAsync())
        {
            await MeasuredReads.WriteAsync(http);
        }
    }

    private async Task<List<(MeasuredRead Read, double Ms)>> MeasureAsync(FilledStore store)
    {
        await Console.Error.WriteLineAsync(Text($"{store.Keys:N0} keys in {store.Order} order"));
        using var directory = new ScratchDirectory(Directory);
        await store.CreateAsync(WebEtcd, directory.Data, KeptIn);
        using ServerProcess server = await ServerProcess.StartAsync(WebEtcd, directory.Data);
        using HttpClient http = server.CreateHttpClient();
        await server.WaitUntilIdleAsync();
        IReadOnlyList<MeasuredRead> reads = await MeasuredReads.PrepareAsync(http, store.Keys);
        List<(MeasuredRead, double)> results = [];
        Task writing;
        using (var timer = new PeriodicTimer(WriteInterval))
        {
            writing = WriteSlowlyAsync(http, timer);
            foreach (MeasuredRead read in reads)
            {
                results.Add((read, await MeasureAsync(server, http, read)));
            }
        }
        await writing;
        return results;
    }

    /// <summary>Returns the median, which leaves out the first request and those that meet a write or other work of the node.</summary>
    private async Task<double> MeasureAsync(ServerProcess server, HttpClient http, MeasuredRead read)
    {
        List<double> times = [];
        var clock = Stopwatch.StartNew();
        while (times.Count < MinRequests || (times.Count < MaxRequests && clock.Elapsed.TotalSeconds < Seconds))
        {
            string address = await read.Address();
            double before = server.CpuSeconds;
            using HttpResponseMessage response = await http.GetAsync(new Uri(address, UriKind.Relative));

            // The kernel adds the time of a running thread only now and then, so the node's threads must have gone to sleep.
            await Task.Delay(TimeSpan.FromMilliseconds(2));
            times.Add(1000 * (server.CpuSeconds - before));
            if (response.StatusCode != (address.EndsWith("-missing", StringComparison.Ordinal) ? HttpStatusCode.NotFound : HttpStatusCode.OK))
            {
                throw new IOException($"{address}: status {(int)response.StatusCode}: {await response.Content.ReadAsStringAsync()}");
            }
        }
        return Spread.MedianOf(times);
    }
}
