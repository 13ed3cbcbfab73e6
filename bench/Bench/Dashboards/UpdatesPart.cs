using System.Diagnostics;
using Google.Protobuf;
using WebEtcd.Bench.Circuits;
using WebEtcd.Bench.Compare;
using WebEtcd.Bench.Measuring;
using WebEtcd.Bench.Scenarios;
using WebEtcd.Shared.Protos;

namespace WebEtcd.Bench.Dashboards;

/// <summary>Measures the server's CPU time for one update of an Overview, while a client writes to random keys.</summary>
internal static class UpdatesPart
{
    private const int PutsPerSecond = 20;
    private const int PutsPerTransaction = 128;
    private const int ValueBytes = 32;

    /// <summary>Enough for the newest changes to lie all over the key index.</summary>
    private const int ScatteredPuts = 1024;

    /// <summary>The dashboard calls a key busy for a minute after the first of this many writes.</summary>
    private const int HeartbeatVersions = 5;

    private static readonly TimeSpan HeartbeatLife = TimeSpan.FromMinutes(1);

    public static async Task RunAsync(DashboardsOptions options)
    {
        List<string[]> lines = [];
        foreach (ServerCommand command in options.Builds)
        {
            lines.Add(await MeasureAsync(options, command));
        }
        Console.WriteLine();
        Console.WriteLine($"{options.Pages} Overview pages for {options.Seconds} s, with {PutsPerSecond} puts a second to "
            + $"{options.UpdatedKeys} {(options.AreHeartbeats ? "heartbeat keys" : "keys")}");
        MarkdownTable.Print(["build", "updates/s", "CPU without pages, ms/s", "with pages, ms/s", "for one update, ms"], lines, 1);
    }

    private static async Task<string[]> MeasureAsync(DashboardsOptions options, ServerCommand command)
    {
        using var directory = new ScratchDirectory(options.Directory);
        using ServerProcess server = await ServerProcess.StartAsync(command, directory.Data);
        using HttpClient http = server.CreateHttpClient();
        using GrpcCaller caller = await GrpcCaller.ConnectAsync(server.Endpoint);
        var writer = new Writer(caller, options.UpdatedKeys);
        var sinceFirstWrite = Stopwatch.StartNew();
        await writer.FillAsync(options.AreHeartbeats ? HeartbeatVersions : 1);
        await writer.WriteAsync(options.WarmupSeconds);

        List<ShownMarks> observed = [];
        double withPages;
        double updatesPerSecond;
        await using (OpenPages pages = await OpenPages.OpenAsync(http, options.Pages, "overview", options.Compressed))
        {
            foreach (OpenPage page in pages.All)
            {
                var marks = new ShownMarks();
                page.BatchReceived = batch => marks.Read(batch, Stopwatch.GetTimestamp());
                observed.Add(marks);
            }
            await writer.WriteAsync(options.WarmupSeconds);
            int updatesBefore = observed.Sum(marks => marks.Updates);
            (withPages, double seconds) = await MeasureCpuAsync();
            updatesPerSecond = (observed.Sum(marks => marks.Updates) - updatesBefore) / seconds;
            pages.StartCounting().RequireLive(TimeSpan.MaxValue);
        }
        if (updatesPerSecond == 0)
        {
            throw new IOException($"no page of {command.Name} has shown a put");
        }
        if (options.AreHeartbeats && sinceFirstWrite.Elapsed > HeartbeatLife)
        {
            throw new IOException("the keys were busy only for a part of the run: choose fewer --keys, --seconds or --warmup");
        }

        // Measured last, when a snapshot of the filled store no longer counts in it.
        await writer.WriteAsync(1);
        (double withoutPages, _) = await MeasureCpuAsync();
        double[] figures = [updatesPerSecond, withoutPages, withPages, (withPages - withoutPages) / updatesPerSecond];
        return [command.Name, .. figures.Select(figure => FormattableString.Invariant($"{figure:N2}"))];

        async Task<(double MsPerSecond, double Seconds)> MeasureCpuAsync()
        {
            double before = server.CpuSeconds;
            double seconds = await writer.WriteAsync(options.Seconds);
            return (1000 * (server.CpuSeconds - before) / seconds, seconds);
        }
    }

    /// <summary>Each request has a new mark in its values.</summary>
    private sealed class Writer(GrpcCaller caller, int keys)
    {
        private readonly Random _random = new(1);
        private int _marks;

        public async Task FillAsync(int versions)
        {
            IEnumerable<int[]> rounds = Enumerable.Range(0, versions).SelectMany(_ => Enumerable.Range(0, keys).Chunk(PutsPerTransaction));
            IEnumerable<int[]> scattered = Enumerable.Range(0, ScatteredPuts).Select(_ => new[] { _random.Next(keys) });
            foreach (int[] numbers in rounds.Concat(scattered))
            {
                await PutAsync(numbers);
            }
        }

        /// <summary>Returns the seconds for which it wrote.</summary>
        public async Task<double> WriteAsync(double seconds)
        {
            var clock = Stopwatch.StartNew();
            for (int written = 0; clock.Elapsed.TotalSeconds < seconds; written++)
            {
                TimeSpan wait = TimeSpan.FromSeconds((double)written / PutsPerSecond) - clock.Elapsed;
                await Task.Delay(wait > TimeSpan.Zero ? wait : TimeSpan.Zero);
                await PutAsync([_random.Next(keys)]);
            }
            return clock.Elapsed.TotalSeconds;
        }

        private async Task PutAsync(int[] numbers)
        {
            ByteString value = ShownMarks.ValueOf(_marks++, ValueBytes);
            IEnumerable<RequestOp> puts = numbers.Select(number => new RequestOp
            {
                RequestPut = new PutRequest { Key = ByteString.CopyFromUtf8(FormattableString.Invariant($"bench/{number:d8}")), Value = value },
            });
            await caller.CallAsync("/etcdserverpb.KV/Txn", new TxnRequest { Success = { puts } }, TxnResponse.Parser);
        }
    }
}
