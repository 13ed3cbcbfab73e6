using System.Diagnostics;
using System.Net;
using WebEtcd.Bench.Cli;

namespace WebEtcd.Bench.Compare;

/// <summary>Memory and CPU time of an idle server.</summary>
internal static class FootprintRows
{
    /// <summary>An idle node has returned its garbage to the system after this time.</summary>
    public static readonly TimeSpan GarbageReturnTime = TimeSpan.FromSeconds(12);

    // .NET compiles a method again after thirty calls, and an idle server calls most of its methods once a second. The measurement starts after these
    // compilations.
    private static readonly TimeSpan CpuSettlingTime = TimeSpan.FromSeconds(100);
    private const int MinIdleSeconds = 10;

    /// <summary>Memory in MiB after many keys were written.</summary>
    public static async Task<Sample> LoadedMemoryAsync(Measurement measurement, Func<ServerProcess, double> memoryOf)
    {
        using ServerProcess server = await measurement.StartAsync();
        await Measurement.PreloadAsync(server.Endpoint, StartupRows.PreloadOptions(measurement, server.Endpoint));
        await Task.Delay(GarbageReturnTime);
        return new Sample(memoryOf(server));
    }

    /// <summary>Memory in MiB of an empty server.</summary>
    public static async Task<Sample> IdleMemoryAsync(Measurement measurement, Func<ServerProcess, double> memoryOf)
    {
        using ServerProcess server = await measurement.StartAsync();
        await Task.Delay(GarbageReturnTime);
        return new Sample(memoryOf(server));
    }

    /// <summary>CPU time of an empty server, in percent of a core.</summary>
    public static async Task<Sample> IdleCpuAsync(Measurement measurement)
    {
        using ServerProcess server = await measurement.StartAsync();
        await Task.Delay(CpuSettlingTime);
        double before = server.CpuSeconds;
        var clock = Stopwatch.StartNew();
        await Task.Delay(TimeSpan.FromSeconds(Math.Max(MinIdleSeconds, measurement.Options.Seconds)));
        return new Sample(100 * (server.CpuSeconds - before) / clock.Elapsed.TotalSeconds);
    }
}

/// <summary>The time from the start of the process to the first successful response, in milliseconds.</summary>
internal static class StartupRows
{
    /// <summary>Measures the start on a new directory.</summary>
    public static async Task<Sample> EmptyAsync(Measurement measurement)
    {
        using ServerProcess server = await measurement.StartAsync();
        return new Sample(server.StartupTime.TotalMilliseconds);
    }

    /// <summary>Measures the start with many keys, after a clean stop.</summary>
    public static async Task<Sample> LoadedAsync(Measurement measurement)
    {
        using (ServerProcess first = await measurement.StartAsync())
        {
            await Measurement.PreloadAsync(first.Endpoint, PreloadOptions(measurement, first.Endpoint));
            await first.StopAsync();
        }
        using ServerProcess server = await measurement.StartAsync();
        return new Sample(server.StartupTime.TotalMilliseconds);
    }

    /// <summary>The load that writes the keys for the rows about existing data.</summary>
    public static LoadOptions PreloadOptions(Measurement measurement, DnsEndPoint server) => new() { Load = LoadKind.Put, Server = server, Keys = measurement.Options.Keys };
}
