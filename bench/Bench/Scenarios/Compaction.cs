using System.Net;
using WebEtcd.Bench.Cli;
using WebEtcd.Bench.Measuring;
using WebEtcd.Shared.Protos;

namespace WebEtcd.Bench.Scenarios;

/// <summary>Compacts all history while clients write.</summary>
internal static class Compaction
{
    private const int Clients = 16;
    private const int PutsPerSecond = 2_000;
    private const double Seconds = 3;

    /// <summary>Returns the measurements of 2,000 puts a second by 16 clients, from the compaction until 3 seconds later.</summary>
    /// <param name="warmupSeconds">Length of the load before the compaction.</param>
    public static async Task<Tally> PutsBesideAsync(DnsEndPoint server, LoadOptions shape, double warmupSeconds)
    {
        using GrpcCaller caller = await GrpcCaller.ConnectAsync(server);
        LoadOptions puts = shape with { Server = server, Clients = Clients, RatePerSecond = PutsPerSecond, WarmupSeconds = warmupSeconds, Seconds = Seconds };
        return await PutsDuring.RunAsync(puts, () => CompactAsync(caller, isPhysical: false));
    }

    /// <param name="isPhysical">Whether to wait until the server has deleted the history.</param>
    public static async Task CompactAsync(GrpcCaller caller, bool isPhysical)
    {
        long revision = await Revisions.NewestAsync(caller);
        await caller.CallAsync("/etcdserverpb.KV/Compact", new CompactionRequest { Revision = revision, Physical = isPhysical }, CompactionResponse.Parser);
    }
}
