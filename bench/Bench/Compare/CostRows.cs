using System.Diagnostics;
using Google.Protobuf;
using WebEtcd.Bench.Operations;
using WebEtcd.Bench.Scenarios;
using WebEtcd.Shared.Protos;

namespace WebEtcd.Bench.Compare;

/// <summary>What a server spends on a store that was written in random order, and on clients that only wait.</summary>
internal static class CostRows
{
    private const int KeyBytes = 32;
    private const int ValueBytes = 500;
    private const int PutsPerTxn = 100;
    private const int PageKeys = 10_000;
    private const int ObsoleteValues = 10;
    private const int ChurnRounds = 10;
    private const int IdleConnections = 5_000;

    /// <summary>Longer than the interval of WebEtcd's snapshots, which write what the store holds in memory.</summary>
    private static readonly TimeSpan FlushTime = TimeSpan.FromSeconds(35);

    /// <summary>In this time, WebEtcd pings each silent client twice, and Go collects etcd's garbage once.</summary>
    private static readonly TimeSpan IdleCycle = TimeSpan.FromSeconds(122);

    public static IEnumerable<Row> All(CompareOptions options)
    {
        string keys = $"{options.Keys:N0} keys";
        yield return new("cost-scattered-list", $"CPU time to list {keys} written in random order", "ms", false, ListAsync);
        if (OperatingSystem.IsLinux())
        {
            string title = $"disk writes to compact {ObsoleteValues} old values among {keys}";
            yield return new("cost-compaction", title, "KiB", false, CompactAsync);
            string churn = $"disk writes to overwrite and compact a random tenth of {keys}";
            yield return new("cost-compaction-churn", churn, "KiB", false, ChurnAsync);
            yield return new("cost-connection-memory", "anonymous memory of an idle connection", "KiB", false, MemoryOfConnectionAsync);
        }
        string idle = $"CPU time with {IdleConnections:N0} idle connections";
        yield return new("cost-idle-connections", idle, "ms per minute", false, IdleAsync);
    }

    /// <summary>The server's mean CPU time for a list of all keys and values, in milliseconds.</summary>
    private static async Task<Sample> ListAsync(Measurement measurement)
    {
        using ServerProcess server = await measurement.StartAsync();
        using GrpcCaller caller = await GrpcCaller.ConnectAsync(server.Endpoint);
        CompareOptions options = measurement.Options;
        await PutScatteredAsync(caller, options.Keys);
        await RepeatListAsync(caller, options.Keys, options.WarmupSeconds);
        double before = server.CpuSeconds;
        int lists = await RepeatListAsync(caller, options.Keys, options.Seconds);
        return new Sample(1000 * (server.CpuSeconds - before) / lists);
    }

    /// <summary>KiB that the server writes for a few puts and their compaction, including its deferred writes.</summary>
    private static async Task<Sample> CompactAsync(Measurement measurement)
    {
        using ServerProcess server = await measurement.StartAsync();
        using GrpcCaller caller = await GrpcCaller.ConnectAsync(server.Endpoint);
        await PutScatteredAsync(caller, measurement.Options.Keys);
        await Task.Delay(FlushTime);
        long before = server.WrittenBytes;
        await PutScatteredAsync(caller, ObsoleteValues);
        await Compaction.CompactAsync(caller, isPhysical: true);
        await Task.Delay(FlushTime);
        return new Sample((server.WrittenBytes - before) / 1024.0);
    }

    /// <summary>Mean KiB that the server writes for a round of puts and its compaction, including its deferred writes.</summary>
    private static async Task<Sample> ChurnAsync(Measurement measurement)
    {
        using ServerProcess server = await measurement.StartAsync();
        using GrpcCaller caller = await GrpcCaller.ConnectAsync(server.Endpoint);
        int keys = measurement.Options.Keys;
        await PutScatteredAsync(caller, keys);
        await Task.Delay(FlushTime);
        long before = server.WrittenBytes;
        var random = new Random(2);
        for (int round = 0; round < ChurnRounds; round++)
        {
            await PutRandomAsync(caller, keys, Math.Max(1, keys / 10), random);
            await Compaction.CompactAsync(caller, isPhysical: true);
        }
        await Task.Delay(FlushTime);
        return new Sample((server.WrittenBytes - before) / 1024.0 / ChurnRounds);
    }

    /// <summary>The server's CPU time in milliseconds per minute.</summary>
    private static async Task<Sample> IdleAsync(Measurement measurement)
    {
        using ServerProcess server = await measurement.StartAsync();
        return await WithIdleConnectionsAsync(server, async () =>
        {
            double before = server.CpuSeconds;
            var clock = Stopwatch.StartNew();
            await Task.Delay(IdleCycle);
            return 1000 * (server.CpuSeconds - before) / clock.Elapsed.TotalMinutes;
        });
    }

    /// <summary>KiB of anonymous memory that each connection adds.</summary>
    private static async Task<Sample> MemoryOfConnectionAsync(Measurement measurement)
    {
        using ServerProcess server = await measurement.StartAsync();
        await Task.Delay(FootprintRows.GarbageReturnTime);
        double before = server.AnonymousMiB;
        return await WithIdleConnectionsAsync(server, () => Task.FromResult(1024 * (server.AnonymousMiB - before) / IdleConnections));
    }

    /// <summary>Each connection watches a key that never changes.</summary>
    private static async Task<Sample> WithIdleConnectionsAsync(ServerProcess server, Func<Task<double>> measure)
    {
        var connections = new List<WatchStreams>();
        try
        {
            for (int i = 0; i < IdleConnections; i++)
            {
                connections.Add(await WatchStreams.ConnectAsync(server.Endpoint));
                await connections[i].OpenAsync([KeyOf(i).ToByteArray()]);
            }
            await Task.Delay(FootprintRows.GarbageReturnTime);
            return new Sample(await measure(), Errors: connections.Count(connection => connection.Error is not null));
        }
        finally
        {
            connections.ForEach(connection => connection.Dispose());
        }
    }

    /// <summary>Both systems get the same order and the same values.</summary>
    private static Task PutScatteredAsync(GrpcCaller caller, int keys) => PutRandomAsync(caller, keys, keys, new Random(1));

    private static async Task PutRandomAsync(GrpcCaller caller, int keys, int count, Random random)
    {
        int[] numbers = [.. Enumerable.Range(0, keys)];
        random.Shuffle(numbers);
        byte[] value = new byte[ValueBytes];
        foreach (int[] part in numbers.Take(count).Chunk(PutsPerTxn))
        {
            var txn = new TxnRequest();
            foreach (int number in part)
            {
                random.NextBytes(value);
                txn.Success.Add(new RequestOp { RequestPut = new() { Key = KeyOf(number), Value = ByteString.CopyFrom(value) } });
            }
            await caller.CallAsync("/etcdserverpb.KV/Txn", txn, TxnResponse.Parser);
        }
    }

    /// <summary>Lists all keys at least once, and returns how often.</summary>
    /// <exception cref="IOException">A list is incomplete.</exception>
    private static async Task<int> RepeatListAsync(GrpcCaller caller, int keys, double seconds)
    {
        var clock = Stopwatch.StartNew();
        int lists = 0;
        do
        {
            int listed = 0;
            for (int first = 0; first < keys; first += PageKeys)
            {
                // With a limit in place of the end, etcd would also count all later keys for each page.
                var page = new RangeRequest { Key = KeyOf(first), RangeEnd = KeyOf(first + PageKeys) };
                await caller.CallAsync(
                    "/etcdserverpb.KV/Range", page.ToByteArray(), message => listed += ProtoScan.Count(message, RangeResponse.KvsFieldNumber));
            }
            if (listed != keys)
            {
                throw new IOException($"a list has {listed} of {keys} keys");
            }
            lists++;
        }
        while (clock.Elapsed.TotalSeconds < seconds);
        return lists;
    }

    private static ByteString KeyOf(int number)
    {
        Span<byte> key = stackalloc byte[KeyBytes];
        KeySpace.WriteKey(key, number);
        return ByteString.CopyFrom(key);
    }
}
