using System.Diagnostics;
using System.Net;
using Google.Protobuf;
using WebEtcd.Bench.Cli;
using WebEtcd.Bench.Scenarios;
using WebEtcd.Shared.Protos;

namespace WebEtcd.Bench.Compare;

/// <summary>The cost of many leases, each with a key.</summary>
internal static class LeaseRows
{
    private const string GrantPath = "/etcdserverpb.Lease/LeaseGrant";
    private const string PutPath = "/etcdserverpb.KV/Put";
    private const int Callers = 64;
    private const int TtlSeconds = 3600;
    private const int LeasesOnStream = 10_000;
    private static readonly TimeSpan SettlingTime = TimeSpan.FromSeconds(3);

    public static IReadOnlyList<Row> All(CompareOptions options, LoadOptions puts) =>
    [
        new("put-with-leases", $"put, 16 clients, with {options.Leases:N0} leases", "/s", true,
            measurement => measurement.RunAsync(puts, false, 1, prepare: server => GrantAsync(server, options.Leases))),
        new("memory-leases", $"memory that {options.Leases:N0} leases with a key each add", "MiB", false, MemoryAsync),
        new("lease-stream-3n-follower", $"3 nodes: keep-alive of {LeasesOnStream:N0} leases on one stream, at a follower", "/s", true, RenewAsync),
    ];

    /// <summary>Resident memory in MiB that the leases add.</summary>
    public static async Task<Sample> MemoryAsync(Measurement measurement)
    {
        using ServerProcess server = await measurement.StartAsync();

        // The first leases load the code for leases, whose memory must not count as memory of leases.
        await GrantAsync(server.Endpoint, Callers);
        await Task.Delay(SettlingTime);
        double before = server.ResidentMiB;
        await GrantAsync(server.Endpoint, measurement.Options.Leases);
        await Task.Delay(SettlingTime);
        return new Sample(server.ResidentMiB - before);
    }

    /// <summary>Grants leases, writes a key with each, and returns their IDs.</summary>
    /// <exception cref="IOException">The server rejected a call.</exception>
    public static async Task<long[]> GrantAsync(DnsEndPoint server, int count)
    {
        long[] leases = new long[count];
        await Task.WhenAll(Enumerable.Range(0, Math.Min(Callers, count)).Select(caller => GrantAsync(server, caller, leases)));
        return leases;
    }

    private static async Task<Sample> RenewAsync(Measurement measurement)
    {
        using ServerGroup group = await measurement.StartGroupAsync(3);
        long[] leases = await GrantAsync(group.Endpoint, LeasesOnStream);
        using RenewalStream stream = await RenewalStream.StartAsync(group.Members[group.Follower].Endpoint, leases);
        await Task.Delay(TimeSpan.FromSeconds(measurement.Options.WarmupSeconds));

        (long answeredBefore, double cpuBefore) = (stream.Answered, group.CpuSeconds);
        var clock = Stopwatch.StartNew();
        await Task.Delay(TimeSpan.FromSeconds(measurement.Options.Seconds));
        double seconds = clock.Elapsed.TotalSeconds;
        var sample = new Sample((stream.Answered - answeredBefore) / seconds, ServerCpuPercent: 100 * (group.CpuSeconds - cpuBefore) / seconds);
        return await group.FindLeaderAsync() == group.Leader ? sample : throw new IOException("the leader has changed during the renewals");
    }

    private static async Task GrantAsync(DnsEndPoint server, int firstLease, long[] leases)
    {
        using GrpcCaller caller = await GrpcCaller.ConnectAsync(server);
        for (int i = firstLease; i < leases.Length; i += Callers)
        {
            LeaseGrantResponse lease = await caller.CallAsync(GrantPath, new LeaseGrantRequest { TTL = TtlSeconds }, LeaseGrantResponse.Parser);
            leases[i] = lease.ID;
            await caller.CallAsync(PutPath, new PutRequest { Key = ByteString.CopyFromUtf8($"lease/{i}"), Lease = lease.ID }, PutResponse.Parser);
        }
    }
}
