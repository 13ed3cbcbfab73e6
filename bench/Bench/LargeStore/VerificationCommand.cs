using System.Globalization;
using WebEtcd.Bench.Cli;
using WebEtcd.Bench.Compare;
using WebEtcd.Bench.Measuring;
using WebEtcd.Bench.Scenarios;

namespace WebEtcd.Bench.LargeStore;

/// <summary>Fills one node, and measures puts at a fixed rate with and without a pass over its disk, in turns, each time after a restart.</summary>
internal sealed record VerificationCommand(ServerCommand WebEtcd, string Directory, int Keys, int ValueSize, int Rounds, double Seconds)
{
    private const int PutsPerSecond = 1_000;
    private const int Writers = 16;
    private const double WarmupSeconds = 3;
    private const string VerifiedMetric = "webetcd_disk_verified_timestamp_seconds ";

    public static VerificationCommand Parse(Flags flags) => new(
        Compare.CompareOptions.WebEtcdOf(flags) with { QuotaBytes = 1L << 40, StartDeadline = TimeSpan.FromMinutes(15) },
        flags.Text("directory") ?? Path.GetTempPath(),
        flags.Number("keys", 500_000, 1_000, 10_000_000),
        flags.Number("value-size", 10_000, 0, 60_000),
        flags.Number("rounds", 3, 1, 100),
        flags.Quantity("seconds", 15));

    /// <summary>Returns exit code 1 if a put failed.</summary>
    public async Task<int> RunAsync()
    {
        using var data = new ScratchDirectory(Directory);
        using (ServerProcess server = await StartAsync(data, "0"))
        {
            var values = new LoadOptions { Load = LoadKind.Put, Server = server.Endpoint, Keys = Keys, ValueSize = ValueSize };
            await Measurement.PreloadAsync(server.Endpoint, values);
            await server.StopAsync();
        }

        List<(Sample Without, Sample With)> rounds = [];
        for (int round = 0; round < Rounds; round++)
        {
            Sample without = await MeasureAsync(data, hasPass: false);
            rounds.Add((without, await MeasureAsync(data, hasPass: true)));
        }

        double p99Without = Spread.MedianOf(rounds.Select(round => round.Without.Value));
        double p99With = Spread.MedianOf(rounds.Select(round => round.With.Value));
        double ratio = Spread.MedianOf(rounds.Select(round => round.With.Value / round.Without.Value));
        Console.WriteLine(string.Create(
            CultureInfo.InvariantCulture,
            $"p99 of {PutsPerSecond:N0} puts a second, {(double)Keys * ValueSize / 1e9:F1} GB: "
            + $"{p99Without:F2} ms without, {p99With:F2} ms during a pass, {ratio:F2}x"));
        return rounds.All(round => round.Without.Errors + round.With.Errors == 0) ? 0 : 1;
    }

    private static async Task<double> VerifiedAtAsync(ServerProcess server)
    {
        string line = (await server.ReadMetricsAsync()).Split('\n').First(line => line.StartsWith(VerifiedMetric, StringComparison.Ordinal));
        return double.Parse(line.AsSpan(VerifiedMetric.Length), CultureInfo.InvariantCulture);
    }

    private Task<ServerProcess> StartAsync(ScratchDirectory data, string interval) =>
        ServerProcess.StartAsync(WebEtcd with { Flags = [("verify-every", interval)] }, data.Data);

    /// <summary>With a pass, the puts last until it ends.</summary>
    private async Task<Sample> MeasureAsync(ScratchDirectory data, bool hasPass)
    {
        Tally tally;
        DateTimeOffset startedAt = DateTimeOffset.UtcNow;
        using (ServerProcess server = await StartAsync(data, hasPass ? "1s" : "0"))
        {
            var puts = new LoadOptions
            {
                Load = LoadKind.Put,
                Server = server.Endpoint,
                Keys = Keys,
                Clients = Writers,
                RatePerSecond = PutsPerSecond,
                WarmupSeconds = WarmupSeconds,
            };
            tally = await PutsDuring.RunUntilEndAsync(puts, () => hasPass ? WaitForPassAsync(server) : Task.Delay(TimeSpan.FromSeconds(Seconds)));
            await server.StopAsync();
        }

        var sample = new Sample(tally.Latencies.Quantile(0.99) / 1e6, Errors: tally.Errors.Values.Sum());
        double seconds = (DateTimeOffset.UtcNow - startedAt).TotalSeconds;
        Console.Error.WriteLine(string.Create(CultureInfo.InvariantCulture, $"{(hasPass ? "pass" : "no pass")}: p99 {sample.Value:F2} ms in {seconds:F0} s"));

        // The next pass may have begun before the stop, and the next process would continue it.
        File.Delete(Path.Combine(data.Data, "member", "scratch-verify"));
        return sample;
    }

    private static async Task WaitForPassAsync(ServerProcess server)
    {
        double before = await VerifiedAtAsync(server);
        while (await VerifiedAtAsync(server) == before)
        {
            await Task.Delay(TimeSpan.FromSeconds(1));
        }
    }
}
