using System.Text.Json;
using System.Text.Json.Nodes;
using Google.Protobuf;
using Microsoft.AspNetCore.Http;
using WebEtcd.Node.Api.Rest.Bodies;
using WebEtcd.Node.Api.Rest.Http;
using WebEtcd.Node.Api.Rest.Keys;
using WebEtcd.Node.Tests.Security;
using WebEtcd.Shared.Protos;
using WebEtcd.Shared.Services;

namespace WebEtcd.Node.Tests.Rest;

/// <summary>The shortcuts of REST lists leave their answers as they are.</summary>
public sealed class KeyListTests
{
    private static readonly ByteString[] Texts =
        [ByteString.Empty, AuthNode.Bytes("plain"), AuthNode.Bytes("ü \"<\\>\n\0😀"), ByteString.CopyFrom(0xff, 0, 0xfb, 0xff)];

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_key_is_written_as_its_metadata_describes_it(bool withValue)
    {
        StoredKeyBody[] keys =
        [
            .. from key in Texts
               from value in Texts
               from lease in (long[])[0, 0x7f00, -1]
               let kv = new KeyValue { Key = key, Value = value, Lease = lease, CreateRevision = 2, ModRevision = long.MaxValue, Version = 3 }
               select new StoredKeyBody(kv, withValue),
        ];
        var body = new KeyListBody(5, keys.Length, null, keys, null, null);
        Assert.IsType<StoredKeyConverter>(RestJson.ForResponse<StoredKeyBody>().Converter);
        Assert.Equal(JsonSerializer.Serialize(body, RestJson.Of<KeyListBody>()), JsonSerializer.Serialize(body, RestJson.ForResponse<KeyListBody>()));
    }

    [Fact]
    public async Task A_long_list_is_written_in_pieces_and_reuses_their_memory()
    {
        var kv = new KeyValue { Key = Texts[1], Value = AuthNode.Bytes(new string('v', 1000)) };
        var body = new KeyListBody(5, 3000, null, [.. Enumerable.Repeat(new StoredKeyBody(kv, withValue: true), 3000)], null, null);
        var sent = new LargestWrite();
        await JsonResponse.WriteAsync(new DefaultHttpContext { Response = { Body = sent } }, body);
        Assert.Equal(3000, JsonNode.Parse(sent.ToArray())!["keys"]!.AsArray().Count);
        Assert.InRange(sent.Bytes, JsonPieces.PieceBytes, 2 * JsonPieces.PieceBytes);

        // The response to a HEAD request is written without a pause, and so on this thread.
        long allocated = 0;
        for (int i = 0; i < 2; i++)
        {
            long before = GC.GetAllocatedBytesForCurrentThread();
            Assert.True(JsonResponse.WriteAsync(new DefaultHttpContext { Request = { Method = "HEAD" } }, body).IsCompletedSuccessfully);
            allocated = GC.GetAllocatedBytesForCurrentThread() - before;
        }

        Assert.InRange(allocated, 0, JsonPieces.PieceBytes / 4);
    }

    [Theory]
    [InlineData(3)]
    [InlineData(100)]
    [InlineData(299)]
    [InlineData(300)]
    public async Task Only_the_first_read_of_a_list_counts_and_every_page_has_its_count(int limit)
    {
        await using AuthNode node = await AuthNode.StartAsync();
        string[] names = [.. Enumerable.Range(0, 300).Select(number => $"a/{number:d3}")];
        foreach (string[] chunk in names.Chunk(100))
        {
            var txn = new TxnRequest { Success = { chunk.Select(name => new RequestOp { RequestPut = new() { Key = AuthNode.Bytes(name) } }) } };
            await node.Keys.TxnAsync(txn, CallContext.None);
        }

        long revision = (await node.Keys.PutAsync(new PutRequest { Key = AuthNode.Bytes("b") }, CallContext.None)).Header.Revision;
        await node.Keys.DeleteRangeAsync(new DeleteRangeRequest { Key = AuthNode.Bytes("a/2"), RangeEnd = AuthNode.Bytes("b") }, CallContext.None);
        var keys = new CountingReads(node.Keys);
        var query = new ListQuery("a/"u8.ToArray(), null, limit, KeysOnly: false, revision, null);
        List<string> listed = [];
        do
        {
            KeyPage page = await new FlatPages(keys).ReadAsync(query, CallContext.None);
            listed.AddRange(page.Keys.Select(kv => kv.Key.ToStringUtf8()));
            Assert.Equal((300, listed.Count < 300), (page.Count, page.Next is not null));
            query = query with { Cursor = page.Next };
        }
        while (query.Cursor is not null);

        Assert.Equal(names, listed);
        Assert.Equal(1, keys.Count);
    }

    private sealed class LargestWrite : MemoryStream
    {
        private long _flushedBytes;

        public long Bytes { get; private set; }

        public override Task FlushAsync(CancellationToken cancellationToken)
        {
            Bytes = Math.Max(Bytes, Length - _flushedBytes);
            _flushedBytes = Length;
            return Task.CompletedTask;
        }
    }

    private sealed class CountingReads(IKeyValueService inner) : IKeyValueService
    {
        public int Count { get; private set; }

        public ValueTask<RangeResponse> RangeAsync(RangeRequest request, CallContext context)
        {
            Count += request.MayOmitCount ? 0 : 1;
            return inner.RangeAsync(request, context);
        }

        public ValueTask<PutResponse> PutAsync(PutRequest request, CallContext context) => throw new NotSupportedException();

        public ValueTask<DeleteRangeResponse> DeleteRangeAsync(DeleteRangeRequest request, CallContext context) => throw new NotSupportedException();

        public ValueTask<TxnResponse> TxnAsync(TxnRequest request, CallContext context) => throw new NotSupportedException();

        public ValueTask<CompactionResponse> CompactAsync(CompactionRequest request, CallContext context) => throw new NotSupportedException();
    }
}
