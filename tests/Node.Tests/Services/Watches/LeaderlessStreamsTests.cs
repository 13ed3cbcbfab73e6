using WebEtcd.Node.Consensus;
using WebEtcd.Node.Services.Watches;
using WebEtcd.Node.Tests.Security;
using WebEtcd.Shared.Errors;
using WebEtcd.Shared.Protos;
using WebEtcd.Shared.Services;
using WebEtcd.Testing;

namespace WebEtcd.Node.Tests.Services.Watches;

public sealed class LeaderlessStreamsTests
{
    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Fact]
    [Trait(Gate.Trait, Gate.Only)]
    public async Task A_member_that_has_diverged_ends_the_open_watches_of_clients_but_not_those_of_pages()
    {
        await using AuthNode node = await AuthNode.StartAsync("--election-timeout", "1000");
        await using IWatchSession client = node.Get<IWatchService>().Open(CallContext.None);
        await using IWatchSession page = node.Get<IWatchService>().Open(new CallContext { AcceptsLocalState = true });
        LeaderlessStreams streams = node.Get<LeaderlessStreams>();
        await streams.StartAsync(Cancellation);

        node.Runtime.Consensus.Divergence.Declare(DivergenceProof.Log, "it has committed entries that the leader lacks");

        Assert.Equal(EtcdErrors.Corrupt, await TokenNode.ErrorOfAsync(client.Responses.WaitToReadAsync(Cancellation)).Soon());
        await streams.StopAsync(Cancellation);
        await page.SendAsync(new WatchRequest { CreateRequest = new WatchCreateRequest { Key = AuthNode.Bytes("k") } }, Cancellation);
        Assert.True((await page.Responses.ReadAsync(Cancellation).AsTask().Soon()).Created);
    }
}
