using WebEtcd.Node.Metrics;
using WebEtcd.Node.Tests.Security;
using WebEtcd.Shared.Protos;
using WebEtcd.Shared.Services;

namespace WebEtcd.Node.Tests.Services;

public sealed class PageTrafficTests
{
    [Theory]
    [InlineData(false, 1)]
    [InlineData(true, 0)]
    public async Task Reads_of_pages_are_no_load_but_their_writes_are(bool isFromPage, long reads)
    {
        await using AuthNode node = await AuthNode.StartAsync();
        var call = new CallContext { IsFromPage = isFromPage };
        var range = new RangeRequest { Key = AuthNode.Bytes("k") };
        await node.Keys.RangeAsync(range, call);
        await node.Keys.TxnAsync(new TxnRequest { Success = { new RequestOp { RequestRange = range } } }, call);
        await node.Keys.TxnAsync(new TxnRequest { Success = { new RequestOp { RequestPut = new PutRequest { Key = range.Key } } } }, call);
        TrafficMeter traffic = node.Get<TrafficMeter>();
        Assert.Equal((reads, reads, 1), (traffic.Ranges.Count, traffic.ReadTxns.Count, traffic.WriteTxns.Count));
    }
}
