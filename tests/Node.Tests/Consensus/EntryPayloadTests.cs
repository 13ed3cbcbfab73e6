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

    [Fact]
    public void A_cut_entry_is_refused()
    {
        byte[] payload = new InternalRaftRequest { Put = new PutRequest { Key = ByteString.CopyFromUtf8("key") } }.ToByteArray();
        Assert.Throws<InvalidProtocolBufferException>(() => EntryPayload.Decode(payload.AsMemory(..^1)));
    }
}
