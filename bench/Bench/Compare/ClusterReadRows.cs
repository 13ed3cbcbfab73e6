using System.Net;
using WebEtcd.Bench.Cli;
using WebEtcd.Bench.Loads;
using WebEtcd.Bench.Measuring;

namespace WebEtcd.Bench.Compare;

/// <summary>Rows of linearizable reads at a follower, and at members that are far apart.</summary>
internal static class ClusterReadRows
{
    private const int Members = 3;
    private const int RoundTripMs = 100;

    /// <summary>Few enough to be written within one round trip.</summary>
    private const int DistantKeys = 100;

    /// <summary>The interval of 13 ms divides neither the round trip nor the heartbeat interval, so reads begin at all phases of both.</summary>
    private const int OverlappingPerSecond = 77;

    /// <summary>Enough to keep the rate while a read takes up to 800 ms.</summary>
    private const int OverlappingClients = 64;

    /// <param name="manyReaders">The load of the row <c>range-3n-256</c>, which goes to the leader.</param>
    public static IReadOnlyList<Row> All(LoadOptions manyReaders)
    {
        LoadOptions alone = manyReaders with { Clients = 1, Connections = 1, Keys = DistantKeys };
        LoadOptions overlapping = alone with { Clients = OverlappingClients, RatePerSecond = OverlappingPerSecond };
        return
        [
            new("range-3n-follower-256", "3 nodes: range linearizable at a follower, 256 clients", "/s", true, run => RateAtFollowerAsync(run, manyReaders)),
            Distant("distant-leader-1", "the leader, one at a time", alone, atLeader: true),
            Distant("distant-leader-overlapping", "the leader, overlapping", overlapping, atLeader: true),
            Distant("distant-follower-1", "a follower, one at a time", alone, atLeader: false),
            Distant("distant-follower-overlapping", "a follower, overlapping", overlapping, atLeader: false),
        ];
    }

    private static Row Distant(string id, string title, LoadOptions load, bool atLeader) =>
        new(id, $"3 nodes, {RoundTripMs} ms apart: median read at {title}", "ms", false, async run =>
        {
            (LoadReport report, _) = await ReadAsync(run.WithRoundTrip(TimeSpan.FromMilliseconds(RoundTripMs)), load, atLeader);
            return new Sample(report.P50Ms, report.P99Ms, report.Errors);
        });

    private static async Task<Sample> RateAtFollowerAsync(Measurement run, LoadOptions load)
    {
        (LoadReport report, double serverCpuPercent) = await ReadAsync(run, load, atLeader: false);
        return new Sample(report.PerSecond, report.P99Ms, report.Errors, serverCpuPercent, report.ClientCpuPercent);
    }

    /// <exception cref="IOException">The leader has changed, or no read was counted, so the figure would be wrong.</exception>
    private static async Task<(LoadReport Report, double ServerCpuPercent)> ReadAsync(Measurement run, LoadOptions load, bool atLeader)
    {
        using ServerGroup group = await run.StartGroupAsync(Members);
        await Measurement.PreloadAsync(group.Endpoint, load with { RatePerSecond = 0 });

        // The follower must have applied the keys, so that its first reads do not wait for them.
        DnsEndPoint server = group.Members[atLeader ? group.Leader : group.Follower].Endpoint;
        await Load.RunAsync(load with { Server = server, Clients = 1, RatePerSecond = 0, Total = 1 });

        double cpuBefore = group.CpuSeconds;
        LoadReport report = await Load.RunAsync(load with { Server = server, Seconds = run.Options.Seconds, WarmupSeconds = run.Options.WarmupSeconds });
        double cpuPercent = 100 * (group.CpuSeconds - cpuBefore) / (report.Seconds + run.Options.WarmupSeconds);
        if (await group.FindLeaderAsync() != group.Leader)
        {
            throw new IOException("the leader has changed during the reads");
        }
        return report.Operations + report.Errors > 0 ? (report, cpuPercent) : throw new IOException("no read was counted: give more --seconds");
    }
}
