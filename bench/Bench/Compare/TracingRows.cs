using WebEtcd.Bench.Cli;
using WebEtcd.Bench.Loads;
using WebEtcd.Bench.Measuring;

namespace WebEtcd.Bench.Compare;

/// <summary>What distributed tracing costs a put if every request is sampled.</summary>
internal static class TracingRows
{
    private const int Puts = 30_000;

    /// <summary>Both systems export a batch that is not full after five seconds.</summary>
    private static readonly TimeSpan LastBatchDelay = TimeSpan.FromSeconds(6);

    public static IEnumerable<Row> All() =>
    [
        new("tracing-off", "CPU time for a put without tracing", "µs", false, run => MeasureAsync(run, collector: null, cost => cost.CpuUs)),
        new("tracing-full", "CPU time for a traced put", "µs", false, run => TraceAsync(run, cost => cost.CpuUs)),
        new("tracing-bytes", "spans exported for a traced put", "bytes", false, run => TraceAsync(run, cost => cost.ExportedBytes)),
    ];

    private static async Task<Sample> TraceAsync(Measurement measurement, Func<PutCost, double> value)
    {
        await using DiscardingCollector collector = await DiscardingCollector.StartAsync();
        Measurement traced = measurement.WithFlags(
            ("experimental-enable-distributed-tracing", "true"),
            ("experimental-distributed-tracing-address", collector.Address),
            ("experimental-distributed-tracing-sampling-rate", "1000000"));
        return await MeasureAsync(traced, collector, value);
    }

    /// <exception cref="IOException">The server has exported nothing, so the measurement would be wrong.</exception>
    private static async Task<Sample> MeasureAsync(Measurement measurement, DiscardingCollector? collector, Func<PutCost, double> value)
    {
        using ServerProcess server = await measurement.StartAsync();
        double before = server.CpuSeconds;
        LoadReport report = await Load.RunAsync(new LoadOptions
        {
            Load = LoadKind.Put,
            Server = server.Endpoint,
            Clients = 64,
            Connections = 16,
            Total = Puts,
            Seconds = LoadOptions.MaximumSeconds,
        });
        double cpuSeconds = server.CpuSeconds - before;
        await Task.Delay(collector is null ? TimeSpan.Zero : LastBatchDelay);
        return collector is { ReceivedBytes: 0 }
            ? throw new IOException("the collector has received no spans")
            : new Sample(value(new PutCost(1e6 * cpuSeconds / Puts, (collector?.ReceivedBytes ?? 0.0) / Puts)), Errors: report.Errors);
    }

    private readonly record struct PutCost(double CpuUs, double ExportedBytes);
}
