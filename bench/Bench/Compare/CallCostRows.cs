using System.Diagnostics;
using Google.Protobuf;
using WebEtcd.Bench.Scenarios;
using WebEtcd.Shared.Protos;

namespace WebEtcd.Bench.Compare;

/// <summary>The server's CPU time for calls that are unfavorable to WebEtcd. One client repeats each of them.</summary>
internal static class CallCostRows
{
    private const string Range = "/etcdserverpb.KV/Range";
    private const int Keys = 10_000;
    private const int PutsPerTxn = 100;
    private const int ValueBytes = 256;
    private const long Lease = 1;

    private static readonly ByteString FirstKey = KeyOf(0);

    public static IEnumerable<Row> All() =>
    [
        RowOf("connection", "a new TLS connection with a client certificate and one read", run => ConnectAsync(run.OverTls())),
        RowOf("sorted-range", $"a range of {Keys:N0} keys sorted by value", SortAsync),
        RowOf("lease-keys", $"the {Keys:N0} keys of a lease", ListLeaseAsync),
        RowOf("hash", "HashKV of an empty store", HashAsync),
    ];

    private static Row RowOf(string id, string title, Func<Measurement, Task<Sample>> measure) =>
        new($"call-{id}", $"CPU time for {title}", "µs", false, measure);

    private static Task<Sample> ConnectAsync(Measurement measurement) => MeasureAsync(
        measurement,
        _ => Task.CompletedTask,
        (server, _) => GrpcCaller.CallOnceAsync(server.Endpoint, Range, new RangeRequest { Key = FirstKey }, RangeResponse.Parser));

    private static Task<Sample> SortAsync(Measurement measurement) => RepeatAsync(measurement, FillAsync, Range, new RangeRequest
    {
        Key = FirstKey,
        RangeEnd = KeyOf(Keys),
        SortOrder = RangeRequest.Types.SortOrder.Ascend,
        SortTarget = RangeRequest.Types.SortTarget.Value,
    });

    private static Task<Sample> ListLeaseAsync(Measurement measurement) =>
        RepeatAsync(measurement, FillAsync, "/etcdserverpb.Lease/LeaseTimeToLive", new LeaseTimeToLiveRequest { ID = Lease, Keys = true });

    private static Task<Sample> HashAsync(Measurement measurement) =>
        RepeatAsync(measurement, _ => Task.CompletedTask, "/etcdserverpb.Maintenance/HashKV", new HashKVRequest());

    private static Task<Sample> RepeatAsync(Measurement measurement, Func<GrpcCaller, Task> prepare, string path, IMessage request) =>
        MeasureAsync(measurement, prepare, (_, caller) => caller.CallAsync(path, request.ToByteArray(), static _ => { }));

    private static async Task<Sample> MeasureAsync(Measurement measurement, Func<GrpcCaller, Task> prepare, Func<ServerProcess, GrpcCaller, Task> call)
    {
        using ServerProcess server = await measurement.StartAsync();
        using GrpcCaller caller = await GrpcCaller.ConnectAsync(server.Endpoint);
        await prepare(caller);
        await CallForAsync(measurement.Options.WarmupSeconds);
        double before = server.CpuSeconds;
        int calls = await CallForAsync(measurement.Options.Seconds);
        return new Sample(1e6 * (server.CpuSeconds - before) / calls);

        async Task<int> CallForAsync(double seconds)
        {
            var clock = Stopwatch.StartNew();
            int count = 0;
            do
            {
                await call(server, caller);
                count++;
            }
            while (clock.Elapsed.TotalSeconds < seconds);
            return count;
        }
    }

    /// <summary>Writes keys with random values, all with one lease.</summary>
    private static async Task FillAsync(GrpcCaller caller)
    {
        await caller.CallAsync("/etcdserverpb.Lease/LeaseGrant", new LeaseGrantRequest { ID = Lease, TTL = 3600 }, LeaseGrantResponse.Parser);
        var random = new Random(1);
        foreach (int[] numbers in Enumerable.Range(0, Keys).Chunk(PutsPerTxn))
        {
            IEnumerable<PutRequest> puts = numbers.Select(number => new PutRequest { Key = KeyOf(number), Value = ValueOf(random), Lease = Lease });
            var txn = new TxnRequest { Success = { puts.Select(put => new RequestOp { RequestPut = put }) } };
            await caller.CallAsync("/etcdserverpb.KV/Txn", txn, TxnResponse.Parser);
        }
    }

    private static ByteString KeyOf(int number) => ByteString.CopyFromUtf8(FormattableString.Invariant($"key/{number:d8}"));

    private static ByteString ValueOf(Random random)
    {
        byte[] value = new byte[ValueBytes];
        random.NextBytes(value);
        return ByteString.CopyFrom(value);
    }
}
