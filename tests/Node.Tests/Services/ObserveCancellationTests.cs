using Google.Protobuf;
using WebEtcd.Node.Tests.Security;
using WebEtcd.Shared.Protos;
using WebEtcd.Shared.Services;

namespace WebEtcd.Node.Tests.Services;

public sealed class ObserveCancellationTests
{
    [Fact]
    [Trait(Gate.Trait, Gate.Only)]
    public async Task An_observer_that_is_cancelled_between_two_responses_ends()
    {
        await using AuthNode node = await AuthNode.StartAsync();
        IElectionService elections = node.Get<IElectionService>();
        var name = ByteString.CopyFromUtf8("name");
        await elections.CampaignAsync(new CampaignRequest { Name = name }, CallContext.None);
        using var end = new CancellationTokenSource();
        await using IAsyncEnumerator<LeaderResponse> leaders = elections
            .ObserveAsync(new LeaderRequest { Name = name }, new CallContext { Cancellation = end.Token })
            .GetAsyncEnumerator(end.Token);
        Assert.True(await leaders.MoveNextAsync());

        await end.CancelAsync();

        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => leaders.MoveNextAsync().AsTask());
    }
}
