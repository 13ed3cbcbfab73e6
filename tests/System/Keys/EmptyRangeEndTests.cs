using System.Text;
using Google.Protobuf;
using WebEtcd.Shared.Protos;
using WebEtcd.SystemTests.Client;
using WebEtcd.SystemTests.Harness;
using WebEtcd.Testing;

namespace WebEtcd.SystemTests.Keys;

/// <summary>
/// Some libraries write fields without content. An empty <c>range_end</c> of this kind reaches to the end of all keys in reads, and is ignored in requests
/// that go through the log. Since 3.5.37, etcd ignores it in reads too.
/// </summary>
public sealed class EmptyRangeEndTests
{
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Reads_treat_it_as_an_open_end_and_writes_ignore_it(bool byEtcd)
    {
        using var directory = new TestDirectory();
        await using ServerNode node = await ServerNode.StartAsync(byEtcd ? ServerProgram.Etcd() : ServerProgram.Target(), directory["data"]);
        using var client = new EtcdClient(node.Ports.ClientUrl);
        foreach (char key in "abcdc")
        {
            Assert.True((await client.PutAsync(new PutRequest { Key = ByteString.CopyFromUtf8($"{key}") }, Patience.Long)).IsOk);
        }

        byte[] fromB = [0x0a, 1, (byte)'b', 0x12, 0];
        string read = Keys(await client.CallAsync("etcdserverpb.KV/Range", Raw(fromB), RangeResponse.Parser, Patience.Long));
        bool readsOneKey = (byEtcd || ServerProgram.TargetIsEtcd) && read == "b";
        Assert.Equal(readsOneKey ? "b" : "b c d", read);
        Assert.Equal("b", Keys(await client.CallAsync("etcdserverpb.KV/Range", Raw(fromB[..3]), RangeResponse.Parser, Patience.Long)));

        // The condition is "all keys from b on have version 1". c has version 2, so the other branch runs, which lists keys.
        byte[] compare = [0x1a, 1, (byte)'b', 0x20, 1, 0x82, 0x04, 0];
        Answer<TxnResponse> listing = await client.CallAsync(
            "etcdserverpb.KV/Txn", Raw([.. Field(1, compare), .. Field(3, Field(1, fromB))]), TxnResponse.Parser, Patience.Long);
        Assert.Equal(readsOneKey, listing.Value.Succeeded);
        Assert.Equal(readsOneKey ? [] : [read], listing.Value.Responses.Select(response => Keys(Answer<RangeResponse>.Ok(response.ResponseRange))));

        // With a write, the same transaction goes through the log. There only b is compared, which has version 1.
        byte[] put = [0x12, 3, 0x0a, 1, (byte)'e'];
        Answer<TxnResponse> writing = await client.CallAsync(
            "etcdserverpb.KV/Txn", Raw([.. Field(1, compare), .. Field(2, Field(1, fromB)), .. Field(2, put)]), TxnResponse.Parser, Patience.Long);
        Assert.True(writing.Value.Succeeded);
        Assert.Equal("b", Keys(Answer<RangeResponse>.Ok(writing.Value.Responses[0].ResponseRange)));

        Answer<DeleteRangeResponse> deletion = await client.CallAsync("etcdserverpb.KV/DeleteRange", Raw(fromB), DeleteRangeResponse.Parser, Patience.Long);
        Assert.Equal(1, deletion.Value.Deleted);
    }

    /// <summary>A message with exactly these bytes: a type without fields keeps unknown fields.</summary>
    private static StatusRequest Raw(byte[] bytes) => StatusRequest.Parser.ParseFrom(bytes);

    private static byte[] Field(int number, byte[] content) => [(byte)((number << 3) | 2), (byte)content.Length, .. content];

    private static string Keys(Answer<RangeResponse> answer) => string.Join(' ', answer.Value.Kvs.Select(kv => Encoding.UTF8.GetString(kv.Key.Span)));
}
