using Google.Protobuf;
using WebEtcd.Node.Consensus;
using WebEtcd.Shared.Protos;

namespace WebEtcd.Node.Tests.Consensus;

public sealed class EntryPayloadTests
{
    [Theory]
    [InlineData(0)]
    [InlineData(48)]
    [InlineData(49)]
    [InlineData(400)]
    public void Nested_transactions_are_decoded(int depth)
    {
        var request = new InternalRaftRequest { ID = 7, Txn = new TxnRequest { Success = { new RequestOp { RequestPut = new PutRequest { Key = ByteString.CopyFrom(1) } } } } };
        for (int level = 0; level < depth; level++)
        {
            request.Txn = new TxnRequest { Success = { new RequestOp { RequestTxn = request.Txn } } };
        }

        Assert.Equal(request, EntryPayload.Decode(request.ToByteArray()));
    }

    [Theory]
    [InlineData(false, 10, 10_000, true)]
    [InlineData(true, 10, 10_000, true)]
    [InlineData(false, 10, 100, false)]
    [InlineData(true, 5000, 10_000, false)]
    public void A_request_shares_a_large_value_with_its_payload(bool isTransaction, int keyBytes, int valueBytes, bool isShared)
    {
        var put = new PutRequest { Key = ByteString.CopyFrom(new byte[keyBytes]), Value = ByteString.CopyFrom(new byte[valueBytes]) };
        InternalRaftRequest request = isTransaction ? new() { Txn = new TxnRequest { Success = { new RequestOp { RequestPut = put } } } } : new() { Put = put };
        EntryOrigin.ReserveTime(request);
        InternalRaftRequest original = request.Clone();

        byte[] payload = EntryPayload.Encode(request);
        Assert.Equal(original.ToByteArray(), payload);
        Assert.Equal(isShared, put.Value.Span.Overlaps(payload));

        // The leader changes the payload.
        EntryOrigin.SetTime(payload, -1);
        Assert.Equal(original, request);
    }

    [Fact]
    public void A_cut_entry_is_refused()
    {
        byte[] payload = new InternalRaftRequest { Put = new PutRequest { Key = ByteString.CopyFromUtf8("key") } }.ToByteArray();
        Assert.Throws<InvalidProtocolBufferException>(() => EntryPayload.Decode(payload.AsMemory(..^1)));
    }
}
