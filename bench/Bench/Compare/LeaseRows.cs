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
    private static readonly TimeSpan SettlingTime = TimeSpan.FromSeconds(3);

    public static IReadOnlyList<Row> All(CompareOptions options, LoadOptions puts) =>
    [
        new("put-with-leases", $"put, 16 clients, with {options.Leases:N0} leases", "/s", true,
            measurement => measurement.RunAsync(puts, false, 1, prepare: server => GrantAsync(server, options.Leases))),
        new("memory-leases", $"memory that {options.Leases:N0} leases with a key each add", "MiB", false, MemoryAsync),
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

    /// <summary>Grants leases and writes a key with each.</summary>
    /// <exception cref="IOException">The server rejected a call.</exception>
    public static Task GrantAsync(DnsEndPoint server, int leases)
        => Task.WhenAll(Enumerable.Range(0, Math.Min(Callers, leases)).Select(caller => GrantAsync(server, caller, leases)));

    private static async Task GrantAsync(DnsEndPoint server, int firstLease, int leases)
    {
        using GrpcCaller caller = await GrpcCaller.ConnectAsync(server);
        for (int i = firstLease; i < leases; i += Callers)
        {
            LeaseGrantResponse lease = await caller.CallAsync(GrantPath, new LeaseGrantRequest { TTL = TtlSeconds }, LeaseGrantResponse.Parser);
            await caller.CallAsync(PutPath, new PutRequest { Key = ByteString.CopyFromUtf8($"lease/{i}"), Lease = lease.ID }, PutResponse.Parser);
        }
    }
}
