using System.Collections.Concurrent;
using System.Security.Cryptography;
using Google.Protobuf;
using WebEtcd.Node.Api.Hubs;
using WebEtcd.Shared.Protos;
using WebEtcd.SystemTests.Harness;

namespace WebEtcd.SystemTests.Memory;

/// <summary>Every kind of stream, on a member with the smallest memory limit. In each test, the events together are larger than its heap.</summary>
public sealed class StreamMemoryTests : ClusterTest
{
    private const int LimitMiB = 256;
    private const int Large = MemoryLoads.LargeBytes;
    private const string Delays = "webetcd_memory_share_delayed_total{share=\"responses\"}";

    /// <summary>Each write replaces all keys of the one before it, so a blocking read gets what a watcher gets.</summary>
    private static readonly (int Values, int ValueBytes)[] Writes = [(1, 100_000), (1, Large), (128, 5000)];

    private readonly ConcurrentBag<StreamClient> _clients = [];
    private readonly CancellationTokenSource _deadline = new(3 * Eventually.Deadline);
    private ClusterMember _member = null!;

    public static TheoryData<StreamKind> Kinds => [.. Enum.GetValues<StreamKind>()];

    public static TheoryData<StreamKind> HubKinds => [StreamKind.HubWebSocket, StreamKind.HubServerSentEvents, StreamKind.HubLongPolling];

    public override async ValueTask DisposeAsync()
    {
        CloseClients();
        _deadline.Dispose();
        await base.DisposeAsync();
    }

    [Theory]
    [MemberData(nameof(Kinds))]
    public Task An_idle_stream_keeps_nothing_of_its_last_event(StreamKind kind) => RunAsync(async () =>
    {
        for (int number = 0; number < 220; number++)
        {
            StreamClient client = await OpenAsync(kind, $"f{number}");
            await WriteAsync($"f{number}", 1, Large);
            Assert.True(await client.ReceiveAsync(1, Large), $"stream {number} was ended");
        }
    });

    [Theory]
    [MemberData(nameof(Kinds))]
    public Task A_thousand_reading_clients_get_every_event(StreamKind kind) => RunAsync(async () =>
    {
        await OpenCrowdAsync(kind, 1000);
        foreach ((int values, int valueBytes) in Writes)
        {
            Task<bool[]> received = Task.WhenAll(_clients.Select(client => client.ReceiveAsync(values, valueBytes)));
            await WriteAsync("f", values, valueBytes);
            int complete = (await received).Count(hasEvents => hasEvents);
            Assert.True(complete == 1000, $"{values} values: {string.Join("; ", _clients.Select(client => client.Ending).OfType<string>().Take(5))}");
        }
    });

    [Theory]
    [MemberData(nameof(Kinds))]
    public Task A_thousand_clients_that_never_read_cannot_end_the_member(StreamKind kind) => RunAsync(async () =>
    {
        // Events that need no reservation come first, to fill the buffers of the connections.
        await OpenCrowdAsync(kind, 1000);
        foreach ((int values, int valueBytes) in Enumerable.Repeat((1, 3000), 80).Concat(Writes).Concat(Writes))
        {
            await WriteAsync("f", values, valueBytes);
        }
    });

    /// <summary>The hub and gzip cannot send pieces.</summary>
    [Theory]
    [InlineData(StreamKind.Grpc)]
    [InlineData(StreamKind.Gateway)]
    [InlineData(StreamKind.RestWatch)]
    public Task Slow_readers_of_different_large_values_are_not_ended(StreamKind kind) => RunAsync(async () =>
    {
        // A value takes longer than a stall may last, and together the values exceed the share for events.
        const int Rounds = 3;
        async Task<bool> ReadAsync(int number)
        {
            StreamClient client = await OpenAsync(kind, $"f{number}");
            Task<bool> received = client.ReceiveAsync(Rounds, Large, number == 0 ? int.MaxValue : 300_000);
            for (int round = 0; round < Rounds; round++)
            {
                await WriteAsync($"f{number}", 1, Large);
            }

            return await received;
        }

        Assert.DoesNotContain(false, await Task.WhenAll(Enumerable.Range(0, 18).Select(ReadAsync)));
    });

    [Theory]
    [InlineData(StreamKind.Grpc)]
    [InlineData(StreamKind.Gateway)]
    [InlineData(StreamKind.RestWatch)]
    public Task A_reading_client_does_not_wait_for_a_hundred_that_never_read(StreamKind kind) => RunAsync(async () =>
    {
        await OpenCrowdAsync(kind, 100);
        StreamClient reading = await OpenAsync(kind, "f");
        for (int round = 0; round < 2; round++)
        {
            await WriteAsync("f", 1, Large);
            Assert.True(await reading.ReceiveAsync(1, Large));
        }

        Assert.Equal(0, await MemberMetrics.ReadAsync(_member, Delays));
    });

    [Theory]
    [MemberData(nameof(HubKinds))]
    public Task A_hundred_hub_clients_that_do_not_read_a_modest_event_delay_nobody(StreamKind kind) => RunAsync(async () =>
    {
        await OpenCrowdAsync(kind, 100);
        StreamClient reading = await OpenAsync(kind, "f");
        await WriteAsync("f", 1, 100_000);

        Assert.True(await reading.ReceiveAsync(1, 100_000));
        Assert.Equal(0, await MemberMetrics.ReadAsync(_member, Delays));
    });

    [Theory]
    [MemberData(nameof(HubKinds))]
    public Task Hub_clients_that_never_read_give_way_to_one_that_does(StreamKind kind) => RunAsync(async () =>
    {
        // These events use up the spare room of the pool, and then the share for responses.
        for (int number = 0; await MemberMetrics.ReadAsync(_member, Delays) == 0; number++)
        {
            Assert.InRange(number, 0, 20);
            await OpenCrowdAsync(kind, 8, $"f{number}");
            await WriteAsync($"f{number}", 1, Large);
        }

        StreamClient reading = await OpenAsync(kind, "other");
        await WriteAsync("other", 1, Large);
        Assert.True(await reading.ReceiveAsync(1, Large));
    });

    [Theory]
    [MemberData(nameof(HubKinds))]
    public Task The_hub_passes_messages_that_are_larger_than_its_buffers_unchanged(StreamKind kind) => RunAsync(async () =>
    {
        const int Segment = SegmentedBase64Converter.SegmentBytes;
        string folder = new('f', 10 * HubOutput.BufferBytes);
        StreamClient client = await OpenAsync(kind, folder);
        ByteString key = MemoryLoads.KeyOf(folder + "/a");
        long version = 0;
        foreach (int valueBytes in (int[])[0, 1, Segment - 1, Segment, Segment + 1, 2 * Segment, Large])
        {
            var put = new PutRequest { Key = key, Value = ByteString.CopyFrom(RandomNumberGenerator.GetBytes(valueBytes)) };
            long revision = (await _member.Client.PutAsync(put, Eventually.Deadline)).Value.Header.Revision;
            string expected = $$$"""
                {"type":2,"invocationId":"1","item":{"revision":{{{revision}}},"created":false,"canceled":false,"cancelReason":null,
                "compactRevision":0,"events":[{"type":"PUT","key":"{{{key.ToBase64()}}}","value":"{{{put.Value.ToBase64()}}}",
                "createRevision":2,"modRevision":{{{revision}}},"version":{{{++version}}},"lease":null}]}}
                """;
            Assert.Equal(expected.ReplaceLineEndings(""), await client.ReceiveHubItemAsync());
        }
    });

    private async Task RunAsync(Func<Task> load)
    {
        Assert.SkipWhen(ServerProgram.TargetIsEtcd, "etcd has no memory budget");
        ServerCluster cluster = await StartAsync(new ClusterOptions { Size = 1, Flags = [$"--memory-limit={LimitMiB}MiB"] });
        _member = cluster.Members[0];
        var monitor = new MemberMonitor(cluster, LimitMiB);
        await monitor.WatchAsync(load());
        CloseClients();
        await monitor.WatchAsync(MemberMetrics.UntilReleasedAsync(_member));
        Tell(monitor.ToString());
    }

    private Task OpenCrowdAsync(StreamKind kind, int count, string folder = "f") =>
        Parallel.ForAsync(0, count, new ParallelOptions { MaxDegreeOfParallelism = 16 }, async (_, _) => await OpenAsync(kind, folder));

    private async Task<StreamClient> OpenAsync(StreamKind kind, string folder)
    {
        var client = new StreamClient(kind, new Uri(_member.Ports.ClientUrl), folder, _deadline.Token);
        _clients.Add(client);
        await client.OpenAsync();
        return client;
    }

    /// <summary>Random values are not text, and gzip cannot shorten them.</summary>
    private async Task WriteAsync(string folder, int values, int valueBytes)
    {
        TxnRequest write = new();
        for (int number = 0; number < values; number++)
        {
            ByteString value = UnsafeByteOperations.UnsafeWrap(RandomNumberGenerator.GetBytes(valueBytes));
            write.Success.Add(new RequestOp { RequestPut = new PutRequest { Key = MemoryLoads.KeyOf($"{folder}/{number}"), Value = value } });
        }

        Assert.True((await _member.Client.TxnAsync(write, Eventually.Deadline)).Value.Succeeded);
    }

    private void CloseClients()
    {
        while (_clients.TryTake(out StreamClient? client))
        {
            client.Dispose();
        }
    }
}
