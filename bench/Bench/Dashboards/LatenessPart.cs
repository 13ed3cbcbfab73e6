using System.Diagnostics;
using Google.Protobuf;
using WebEtcd.Bench.Circuits;
using WebEtcd.Bench.Cli;
using WebEtcd.Bench.Compare;
using WebEtcd.Bench.Measuring;
using WebEtcd.Bench.Scenarios;
using WebEtcd.Shared.Protos;

namespace WebEtcd.Bench.Dashboards;

/// <summary>Measures the time from a put until the Overview, the Changes and the Keys page show it, with one and with many open dashboards.</summary>
internal static class LatenessPart
{
    private const string OverviewPage = "/ui";
    private const string ChangesPage = "/ui/changes";
    private const string KeysPage = $"/ui/keys?prefix={ShownMarks.Folder}";

    // Not a divisor of the intervals of pages, so that marks meet all their phases.
    private const double SecondsPerMark = 0.07;
    private const int KeptMarks = 20;
    private const int OtherKeys = 1000;
    private const int ValueBytes = 256;

    private static readonly TimeSpan MaxLateness = TimeSpan.FromSeconds(15);

    public static async Task RunAsync(DashboardsOptions options)
    {
        string[] mixed = [OverviewPage, "/ui/metrics", ChangesPage, "/ui/raft", KeysPage];
        (int Count, string[] Routes)[] cases = options.Route is { } route
            ? [(options.Pages, [route == "keys" ? KeysPage : PageRoutes.AddressFor(0, route)])]
            : [(1, [OverviewPage]), (1, [ChangesPage]), (1, [KeysPage]), (options.Pages, mixed)];
        List<string[]> lines = [];
        foreach ((int count, string[] routes) in cases)
        {
            foreach (ServerCommand command in options.Builds)
            {
                lines.AddRange(await MeasureAsync(options, command, count, routes));
            }
        }
        Console.WriteLine();
        Console.WriteLine($"From a put until a page shows it, for {options.Seconds} s; > if a page was still behind {MaxLateness.TotalSeconds} s later");
        MarkdownTable.Print(["build", "page", "open pages", "puts/s", "median, ms", "p99, ms", "server's CPU, ms/s"], lines, 2);
    }

    private static async Task<List<string[]>> MeasureAsync(DashboardsOptions options, ServerCommand command, int count, string[] routes)
    {
        using var directory = new ScratchDirectory(options.Directory);
        using ServerProcess server = await ServerProcess.StartAsync(command, directory.Data);
        if (options.LatenessKeys > 0)
        {
            await Measurement.PreloadAsync(server.Endpoint, new LoadOptions { Load = LoadKind.Put, Server = server.Endpoint, Keys = options.LatenessKeys });
        }
        using HttpClient http = server.CreateHttpClient();
        using GrpcCaller caller = await GrpcCaller.ConnectAsync(server.Endpoint);
        await caller.CallAsync("/etcdserverpb.KV/Put", PutOf($"{ShownMarks.Folder}other", mark: -1), PutResponse.Parser);
        await using OpenPages pages = await OpenPages.OpenAsync(http, count, routes, options.Compressed);
        List<(string Route, ShownMarks Marks)> observed = [];
        foreach (OpenPage page in pages.All.Where(page => NameOf(page.Route) is not null))
        {
            var marks = new ShownMarks();
            page.BatchReceived = batch => marks.Read(batch, Stopwatch.GetTimestamp());
            observed.Add((page.Route, marks));
        }

        var writer = new MarkWriter(caller, options.LatenessPutRate);
        await writer.WriteUntilAsync(elapsed => elapsed.TotalSeconds >= options.WarmupSeconds);
        (int firstMark, long firstPut, double cpuBefore) = (writer.MarkedAt.Count, writer.Puts, server.CpuSeconds);
        double seconds = await writer.WriteUntilAsync(elapsed => elapsed.TotalSeconds >= options.Seconds && writer.MarkedAt.Count > firstMark);
        (long[] marked, long puts, double cpu) = ([.. writer.MarkedAt], writer.Puts - firstPut, server.CpuSeconds - cpuBefore);

        // The load continues, so that the last marks are as late as the others.
        await writer.WriteUntilAsync(elapsed => elapsed >= MaxLateness || observed.TrueForAll(page => page.Marks.Count >= marked.Length));
        long now = Stopwatch.GetTimestamp();
        pages.StartCounting().RequireLive(TimeSpan.MaxValue);
        List<string[]> lines = [];
        foreach (IGrouping<string, ShownMarks> same in observed.GroupBy(page => page.Route, page => page.Marks))
        {
            double[] delays = [.. same.SelectMany(marks => marks.DelaysMs(marked, now).Skip(firstMark)).Order()];
            string bound = same.Any(marks => marks.Count < marked.Length) ? "> " : "";
            string[] delayCells = [bound + Whole(Spread.MedianOf(delays)), bound + Whole(delays[delays.Length * 99 / 100])];
            lines.Add([command.Name, NameOf(same.Key)!, Whole(count), Whole(puts / seconds), .. delayCells, Whole(1000 * cpu / seconds)]);
        }
        return lines;
    }

    private static string? NameOf(string route) =>
        route == KeysPage ? "Keys"
        : route == OverviewPage ? "Overview"
        : route.StartsWith(ChangesPage, StringComparison.Ordinal) ? "Changes"
        : null;

    private static string Whole(double number) => FormattableString.Invariant($"{number:N0}");

    private static PutRequest PutOf(string key, int mark) => new() { Key = ByteString.CopyFromUtf8(key), Value = ShownMarks.ValueOf(mark, ValueBytes) };

    /// <summary>
    /// Writes at a fixed rate. Some of the writes add a mark and delete an old one, so that their folder stays small. Every value has the newest mark.
    /// </summary>
    private sealed class MarkWriter(GrpcCaller caller, double putsPerSecond)
    {
        private readonly int _putsPerMark = Math.Max(1, (int)Math.Round(putsPerSecond * SecondsPerMark));

        public List<long> MarkedAt { get; } = [];

        public long Puts { get; private set; }

        /// <summary>Returns the seconds for which it wrote.</summary>
        public async Task<double> WriteUntilAsync(Func<TimeSpan, bool> isDone)
        {
            var clock = Stopwatch.StartNew();
            for (long written = 0; !isDone(clock.Elapsed); written++)
            {
                TimeSpan wait = TimeSpan.FromSeconds(written / putsPerSecond) - clock.Elapsed;
                await Task.Delay(wait > TimeSpan.Zero ? wait : TimeSpan.Zero);
                await caller.CallAsync("/etcdserverpb.KV/Txn", CreateWrite(), TxnResponse.Parser);
            }
            return clock.Elapsed.TotalSeconds;
        }

        private TxnRequest CreateWrite()
        {
            if (Puts++ % _putsPerMark != 0)
            {
                return new TxnRequest { Success = { new RequestOp { RequestPut = PutOf($"bench/{Puts % OtherKeys}", MarkedAt.Count - 1) } } };
            }
            int mark = MarkedAt.Count;
            MarkedAt.Add(Stopwatch.GetTimestamp());
            var delete = new DeleteRangeRequest { Key = ByteString.CopyFromUtf8(ShownMarks.KeyOf(mark - KeptMarks)) };
            return new TxnRequest
            {
                Success = { new RequestOp { RequestDeleteRange = delete }, new RequestOp { RequestPut = PutOf(ShownMarks.KeyOf(mark), mark) } },
            };
        }
    }
}
