using Google.Protobuf;
using WebEtcd.Node.Tests.Http2;
using WebEtcd.Node.Tests.Security;
using WebEtcd.Node.Tests.Testing;
using WebEtcd.Shared.Protos;
using WebEtcd.Shared.Services;
using WebEtcd.Testing;

namespace WebEtcd.Node.Tests.Services.Watches;

/// <summary>
/// A client resumes after the header of each response with events or progress, as npm's etcd3 does. Its connection breaks after every
/// such response.
/// </summary>
[Trait(Gate.Trait, Gate.Only)]
public sealed class ResumeAfterHeaderTests : IAsyncLifetime
{
    private readonly List<(string Key, long Revision)> _written = [];
    private ListeningNode _node = null!;

    private IKeyValueService Keys => _node.Get<IKeyValueService>();

    public async ValueTask InitializeAsync() => _node = await ListeningNode.StartAsync();

    public ValueTask DisposeAsync() => _node.DisposeAsync();

    [Fact]
    public async Task Large_values_arrive_once()
    {
        for (int i = 0; i < 30; i++)
        {
            await PutAsync([$"k/{i}"], valueBytes: 300_000);
        }

        Assert.InRange(await FollowAsync("k/"), 3, 30);
    }

    [Fact]
    public async Task A_large_deletion_arrives_once()
    {
        string[] keys = [.. Enumerable.Range(0, 1100).Select(i => $"k/{i:d4}")];
        foreach (string[] batch in keys.Chunk(100))
        {
            await PutAsync(batch, valueBytes: 1);
        }

        var all = new DeleteRangeRequest { Key = AuthNode.Bytes("k/"), RangeEnd = AuthNode.Bytes("k0") };
        long revision = (await Keys.DeleteRangeAsync(all, CallContext.None).AsTask().Soon()).Header.Revision;
        _written.AddRange(keys.Select(key => (key, revision)));

        Assert.InRange(await FollowAsync("k/"), 2, 12);
    }

    [Fact]
    public async Task Watchers_that_catch_up_together_get_their_events_once()
    {
        await PutAsync(["rare/first"], valueBytes: 1);
        for (int i = 0; i < 40; i++)
        {
            await PutAsync([.. Enumerable.Range(0, 100).Select(key => $"k{key % 10}/{key}")], valueBytes: 1000);
        }

        await PutAsync(["rare/last"], valueBytes: 1);
        await PutAsync(["other"], valueBytes: 1);
        string[] prefixes = ["k", "rare/", "k", "rare/", .. Enumerable.Range(0, 10).Select(folder => $"k{folder}/")];

        int[] connections = await Task.WhenAll(prefixes.Select(FollowAsync));

        Assert.True(connections[0] > 1);
    }

    /// <summary>Checks the events up to the newest revision, and returns the number of connections.</summary>
    private async Task<int> FollowAsync(string prefix)
    {
        List<(string Key, long Revision)> seen = [];
        int connections = 0;
        for (long next = 2; next <= _written[^1].Revision; connections++)
        {
            WatchResponse response = await ReceiveOneAsync(prefix, next);
            seen.AddRange(response.Events.Select(change => (change.Kv.Key.ToStringUtf8(), change.Kv.ModRevision)));
            Assert.True(response.Header.Revision >= next);
            next = response.Header.Revision + 1;
        }

        Assert.Equal(_written.Where(change => change.Key.StartsWith(prefix, StringComparison.Ordinal)), seen);
        return connections;
    }

    private async Task<WatchResponse> ReceiveOneAsync(string prefix, long revision)
    {
        using var grpc = new GrpcTestClient(_node.Plain);
        using GrpcTestStream stream = await grpc.OpenAsync("/etcdserverpb.Watch/Watch");
        var create = new WatchCreateRequest { Key = AuthNode.Bytes(prefix), RangeEnd = AuthNode.Bytes(prefix + "~"), StartRevision = revision };
        await stream.SendAsync(new WatchRequest { CreateRequest = create });
        Assert.True((await stream.ReceiveAsync(WatchResponse.Parser))!.Created);

        // A watcher that is behind gets no answer to a progress request.
        Task<WatchResponse?> next = stream.ReceiveAsync(WatchResponse.Parser);
        while (!next.IsCompleted)
        {
            await stream.SendAsync(new WatchRequest { ProgressRequest = new WatchProgressRequest() });
            await Task.WhenAny(next, Task.Delay(20, TestContext.Current.CancellationToken));
        }

        grpc.CutConnections();
        return (await next)!;
    }

    private async Task PutAsync(string[] keys, int valueBytes)
    {
        var value = ByteString.CopyFrom(new byte[valueBytes]);
        var txn = new TxnRequest();
        txn.Success.AddRange(keys.Select(key => new RequestOp { RequestPut = new PutRequest { Key = AuthNode.Bytes(key), Value = value } }));
        long revision = (await Keys.TxnAsync(txn, CallContext.None).AsTask().Soon()).Header.Revision;
        _written.AddRange(keys.Select(key => (key, revision)));
    }
}
