using System.Net;
using Google.Protobuf;
using Microsoft.AspNetCore.Builder;
using WebEtcd.Node.Api.Grpc;
using WebEtcd.Node.Services.Ranges;
using WebEtcd.Node.Tests.Security;
using WebEtcd.Node.Tests.Testing;
using WebEtcd.Shared.Errors;
using WebEtcd.Shared.Protos;
using WebEtcd.Shared.Services;
using WebEtcd.Testing;
using Order = WebEtcd.Shared.Protos.RangeRequest.Types.SortOrder;
using Target = WebEtcd.Shared.Protos.RangeRequest.Types.SortTarget;

namespace WebEtcd.Node.Tests.Services;

public sealed class RangeStreamTests
{
    private const int Keys = 1300;
    private const int FirstLargeKey = Keys - 30;
    private const int KeysOfFullChunk = 1024;
    private const int LargeBytes = 50_000;
    private const int MaxChunkBytes = (128 * 1024) + LargeBytes + 1000;
    private const int MaxSortedBytes = 1024 * 1024;

    private static readonly (string, string)[] Gzip = [("grpc-encoding", "gzip"), ("grpc-accept-encoding", "gzip")];

    public static TheoryData<int> Seeds => [.. SeedRange.Of("WEBETCD_NODE_SEEDS", 1)];

    [Theory]
    [Trait(Gate.Trait, Gate.Only)]
    [MemberData(nameof(Seeds))]
    public async Task A_stream_equals_the_range_or_is_refused_with_every_combination_of_options(int seed)
    {
        var random = new Random(seed);
        await using AuthNode node = await AuthNode.StartAsync();
        long oldRevision = await FillAsync(node, random);
        await FillAsync(node, random);
        await using WebApplication app = await LargeRangeTests.StartAsync(node);
        using var grpc = new GrpcTestClient(IPEndPoint.Parse(new Uri(app.Urls.First()).Authority));
        HashSet<string> outcomes = [];
        foreach (RangeRequest request in Requests(random, oldRevision))
        {
            RangeResponse? expected = RefusalOf(request) is null ? await node.Keys.RangeAsync(request, CallContext.None).AsTask().Soon() : null;
            bool isSorted = request.SortTarget != Target.Key;
            string? refusal = isSorted && expected?.CalculateSize() > MaxSortedBytes ? "for more than 1 MiB" : RefusalOf(request);
            foreach (bool isCompressed in new[] { false, true })
            {
                GrpcReply reply = await grpc.CallAsync("/etcdserverpb.KV/RangeStream", GrpcTestClient.Frame(request), isCompressed ? Gzip : []);
                string call = $"{request}, gzip {isCompressed}: {reply.Outcome}";
                outcomes.Add(refusal ?? (isSorted ? "sorted" : reply.Messages.Count > 1 ? "many chunks" : "one chunk"));
                if (refusal is not null)
                {
                    Assert.True(reply is { Code: StatusCode.Unimplemented, Messages.Count: 0 }, call);
                    Assert.Contains(refusal, reply.Message, StringComparison.Ordinal);
                    continue;
                }

                Assert.True(reply.Code == StatusCode.Ok && reply.Compressed == isCompressed, call);
                Assert.True(isSorted || reply.Messages.All(chunk => chunk.Length <= MaxChunkBytes), call);
                Assert.True(expected!.Equals(Join(reply)), call);
            }
        }

        Assert.Equal(["custom sort orders", "for more than 1 MiB", "many chunks", "one chunk", "revision filters", "sorted"], outcomes.Order());
    }

    [Theory]
    [Trait(Gate.Trait, Gate.Only)]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_stream_reads_one_revision_during_writes(bool namesRevision)
    {
        var random = new Random(1);
        await using AuthNode node = await AuthNode.StartAsync();
        long revision = await FillAsync(node, random);
        var request = new RangeRequest { Key = Name(0), RangeEnd = Name(2 * Keys), Revision = namesRevision ? revision : 0 };
        RangeResponse expected = await node.Keys.RangeAsync(request, CallContext.None).AsTask().Soon();

        using RangeReply reply = await node.Get<IRangeSource>().OpenRangeStreamAsync(request, CallContext.None).AsTask().Soon();
        var actual = new RangeResponse { Header = reply.Header };
        int chunks = 0;
        for (; reply.MoveNext(); chunks++)
        {
            byte[] chunk = new byte[reply.WireBytes];
            var keys = new WireKeys();
            keys.Begin(chunk);
            reply.Read(keys);
            actual.MergeFrom(chunk);
            await node.Keys.PutAsync(Put(Keys - 1, random), CallContext.None).AsTask().Soon();
            await node.Keys.PutAsync(Put(Keys + chunks, random), CallContext.None).AsTask().Soon();
        }

        actual.Count = reply.Count;
        Assert.True(chunks > 2, $"{chunks} chunks");
        Assert.True(expected.Equals(actual));
    }

    private static IEnumerable<RangeRequest> Requests(Random random, long oldRevision) =>
        from target in Enum.GetValues<Target>()
        from order in Enum.GetValues<Order>()
        from limit in new[] { 0, random.Next(1, 20), KeysOfFullChunk, random.Next(FirstLargeKey, Keys) }
        from keysOnly in new[] { false, true }
        from countOnly in new[] { false, true }
        from revision in new[] { 0, oldRevision }
        from isSingleKey in new[] { false, true }
        from filter in new[] { 0, random.Next(1, 5) }
        select new RangeRequest
        {
            Key = Name(isSingleKey ? random.Next(FirstLargeKey - 10, Keys + 10) : 0),
            RangeEnd = isSingleKey ? ByteString.Empty : Name(Keys),
            SortTarget = target,
            SortOrder = order,
            Limit = limit,
            KeysOnly = keysOnly,
            CountOnly = countOnly,
            Revision = revision,
            MinModRevision = filter == 1 ? oldRevision : 0,
            MaxModRevision = filter == 2 ? oldRevision : 0,
            MinCreateRevision = filter == 3 ? oldRevision : 0,
            MaxCreateRevision = filter == 4 ? oldRevision : 0,
        };

    /// <summary>The options that etcd refuses, too.</summary>
    private static string? RefusalOf(RangeRequest request) => request switch
    {
        { SortOrder: Order.Descend } or { SortOrder: Order.Ascend, SortTarget: not Target.Key } => "custom sort orders",
        { MinModRevision: 0, MaxModRevision: 0, MinCreateRevision: 0, MaxCreateRevision: 0 } => null,
        _ => "revision filters",
    };

    private static RangeResponse Join(GrpcReply stream)
    {
        var whole = new RangeResponse();
        foreach (byte[] chunk in stream.Messages)
        {
            // Only the last chunk has more than keys.
            Assert.True(whole is { Header: null, Count: 0, More: false });
            RangeResponse part = RangeStreamResponse.Parser.ParseFrom(chunk).RangeResponse;
            Assert.True(part.Kvs.Count > 0 || stream.Messages.Count == 1, "the chunk with the last key does not end the stream");
            whole.MergeFrom(part);
        }

        return whole;
    }

    /// <summary>Writes the keys in random order, and returns the last revision. Small values have the first keys, large values the last.</summary>
    private static async Task<long> FillAsync(AuthNode node, Random random)
    {
        int[] keys = [.. Enumerable.Range(0, Keys)];
        random.Shuffle(keys);
        long revision = 0;
        foreach (int[] batch in keys.Chunk(100))
        {
            var txn = new TxnRequest { Success = { batch.Select(key => new RequestOp { RequestPut = Put(key, random) }) } };
            revision = (await node.Keys.TxnAsync(txn, CallContext.None).AsTask().Soon()).Header.Revision;
        }

        return revision;
    }

    private static PutRequest Put(int key, Random random) =>
        new() { Key = Name(key), Value = AuthNode.Bytes($"{random.Next(1000)}".PadRight(key < FirstLargeKey ? 0 : LargeBytes)) };

    private static ByteString Name(int key) => AuthNode.Bytes($"k{key:D6}");
}
