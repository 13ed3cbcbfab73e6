using System.Net;
using WebEtcd.Bench.Cli;
using WebEtcd.Bench.Loads;
using WebEtcd.Bench.Measuring;

namespace WebEtcd.Bench.Compare;

/// <summary>Runs a measurement: one system on a new directory, with loads of a given length.</summary>
internal sealed class Measurement(ServerCommand command, string dataDirectory, CompareOptions options)
{
    public CompareOptions Options { get; } = options;

    /// <summary>Starts the system on the directory of this measurement.</summary>
    public Task<ServerProcess> StartAsync() => ServerProcess.StartAsync(command, dataDirectory);

    /// <summary>Starts the system on another directory, which must not exist yet.</summary>
    public Task<ServerProcess> StartEmptyAsync() => ServerProcess.StartAsync(command, $"{dataDirectory}-empty");

    /// <summary>Starts a cluster.</summary>
    public Task<ServerGroup> StartGroupAsync(int members) => ServerGroup.StartAsync(command, dataDirectory, members);

    /// <summary>Writes each key once.</summary>
    /// <exception cref="IOException">A put failed, so the measurement would be wrong.</exception>
    public static async Task PreloadAsync(DnsEndPoint server, LoadOptions shape)
    {
        LoadReport report = await Load.RunAsync(shape with
        {
            Load = LoadKind.Put,
            Server = server,
            Json = false,
            Clients = 256,
            Connections = 16,
            Sequential = true,
            Total = shape.Keys,
            Seconds = LoadOptions.MaximumSeconds,
            WarmupSeconds = 0,
        });
        if (report.Errors > 0 || report.Operations != shape.Keys)
        {
            throw new IOException($"preloading failed: {report.Errors} errors, {report.Operations} of {shape.Keys} keys; {string.Join("; ", report.ErrorTexts.Keys)}");
        }
    }

    /// <summary>Runs a load against the leader of a new cluster.</summary>
    /// <param name="preload">Whether all keys are written first.</param>
    /// <param name="fallback">The load for a system that does not support <paramref name="load"/>; null if both systems support it.</param>
    /// <param name="background">A load that runs at the same time and is not measured; null for no such load.</param>
    /// <param name="prepare">Prepares the new cluster before the load; null if no preparation is needed.</param>
    public async Task<Sample> RunAsync(LoadOptions load, bool preload, int members, LoadKind? fallback = null, LoadOptions? background = null, Func<DnsEndPoint, Task>? prepare = null)
    {
        using ServerGroup server = await ServerGroup.StartAsync(command, dataDirectory, members);
        if (prepare is not null)
        {
            await prepare(server.Endpoint);
        }
        if (preload)
        {
            await PreloadAsync(server.Endpoint, load);
        }
        if (fallback is { } fallbackLoad && (await Load.RunAsync(load with { Server = server.Endpoint, Total = 1 })).Errors > 0)
        {
            load = load with { Load = fallbackLoad };
        }
        double cpuBefore = server.CpuSeconds;
        Task<LoadReport>? backgroundReport = background is null ? null : Load.RunAsync(WithDuration(background, server));
        LoadReport report = await Load.RunAsync(WithDuration(load, server));
        if (backgroundReport is not null && (await backgroundReport).Errors is > 0 and var errors)
        {
            report = report with { Errors = report.Errors + errors };
        }
        double wholeSeconds = report.Seconds + Options.WarmupSeconds;
        return new Sample(report.PerSecond, report.P99Ms, report.Errors, 100 * (server.CpuSeconds - cpuBefore) / wholeSeconds, report.ClientCpuPercent);
    }

    /// <summary>Returns the same measurement with TLS and client certificates, for clients and between members.</summary>
    public Measurement OverTls() => new(command with { Certificate = ServerCertificate.Create(Path.GetDirectoryName(dataDirectory)!) }, dataDirectory, Options);

    /// <summary>Returns the same measurement with members that are this far apart.</summary>
    public Measurement WithRoundTrip(TimeSpan roundTrip) => new(command with { PeerRoundTrip = roundTrip }, dataDirectory, Options);

    /// <summary>Returns the same measurement with further flags for both systems.</summary>
    public Measurement WithFlags(params (string Name, string Value)[] flags) =>
        new(command with { Flags = [.. command.Flags, .. flags] }, dataDirectory, Options);

    private LoadOptions WithDuration(LoadOptions load, ServerGroup server)
        => load with { Server = server.Endpoint, Seconds = Options.Seconds, WarmupSeconds = Options.WarmupSeconds };
}
