using System.Diagnostics;
using WebEtcd.Bench.Cli;
using WebEtcd.Bench.Compare;
using WebEtcd.Bench.Loads;
using WebEtcd.Bench.Measuring;
using WebEtcd.Bench.Operations;
using WebEtcd.Bench.Scenarios;

namespace WebEtcd.Bench.Growth;

/// <summary>Takes all measurements of a server with many keys.</summary>
internal static class GrownServer
{
    private const int Clients = 16;
    private static readonly TimeSpan SettlingTime = TimeSpan.FromSeconds(3);

    /// <summary>Writes the keys, restarts the server and measures it.</summary>
    /// <exception cref="IOException">A response is wrong or missing.</exception>
    public static async Task<GrowthPoint> MeasureAsync(ServerCommand command, string dataDirectory, int keys, GrowthOptions options)
    {
        double memory, startAfterKill;
        LoadOptions load;
        using (ServerProcess emptyServer = await ServerProcess.StartAsync(command, dataDirectory))
        {
            load = new LoadOptions
            {
                Load = LoadKind.Put,
                Server = emptyServer.Endpoint,
                Keys = keys,
                ValueSize = options.ValueSize,
                Clients = Clients,
                Connections = Clients,
                Seconds = options.Seconds,
                WarmupSeconds = options.WarmupSeconds,
            };
            await Measurement.PreloadAsync(emptyServer.Endpoint, load);
            await Task.Delay(SettlingTime);
            memory = emptyServer.ResidentMiB;
        }

        // Leaving the block has killed the server.
        using (ServerProcess killedServer = await ServerProcess.StartAsync(command, dataDirectory))
        {
            startAfterKill = killedServer.StartupTime.TotalMilliseconds;
            await killedServer.StopAsync();
        }

        using ServerProcess server = await ServerProcess.StartAsync(command, dataDirectory);
        load = load with { Server = server.Endpoint };
        var keySpace = new KeySpace(load.KeySize, load.ValueSize, keys, false);
        using GrownReads reads = await GrownReads.ConnectAsync(server.Endpoint, keySpace, options);
        double page = await reads.PageMsAsync();
        double count = await reads.CountMsAsync();
        var clock = Stopwatch.StartNew();
        await Backups.ReceiveAsync(server.Endpoint, keySpace.TotalBytes);
        double backup = clock.Elapsed.TotalSeconds;
        LoadReport puts = await Load.RunAsync(load);

        // Write each key again, so that the compaction can delete the old versions.
        await Measurement.PreloadAsync(server.Endpoint, load);
        Tally putsDuringCompaction = await Compaction.PutsBesideAsync(server.Endpoint, load, options.WarmupSeconds);
        return new GrowthPoint(keys, command.Name, page, count, puts.PerSecond, server.StartupTime.TotalMilliseconds, startAfterKill, memory, backup,
            putsDuringCompaction.Latencies.Quantile(0.99) / 1e6, puts.Errors + putsDuringCompaction.Errors.Values.Sum());
    }
}

/// <summary>The measurements of one system with one number of keys, in one round.</summary>
/// <param name="PageMs">Median time of a range of 500 keys, starting with the middle key.</param>
/// <param name="CountMs">Median time of a range that counts all keys.</param>
/// <param name="PutsPerSecond">Puts a second of 16 clients.</param>
/// <param name="StartMs">Time from the start of the process to its first successful response, after a clean stop.</param>
/// <param name="StartAfterKillMs">The same after the process was killed.</param>
/// <param name="MemoryMiB">Resident memory after the keys were written.</param>
/// <param name="BackupSeconds">Time of a complete Maintenance.Snapshot.</param>
/// <param name="PutP99BesideCompactionMs">99th percentile of puts within 3 seconds of a compaction.</param>
internal sealed record GrowthPoint(
    int Keys,
    string System,
    double PageMs,
    double CountMs,
    double PutsPerSecond,
    double StartMs,
    double StartAfterKillMs,
    double MemoryMiB,
    double BackupSeconds,
    double PutP99BesideCompactionMs,
    long Errors);
