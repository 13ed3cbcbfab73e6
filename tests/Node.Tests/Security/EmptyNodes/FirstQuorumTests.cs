using WebEtcd.Node.Services.Watches;
using WebEtcd.Node.Tests.Http2;
using WebEtcd.Shared.Errors;
using WebEtcd.Testing;

namespace WebEtcd.Node.Tests.Security.EmptyNodes;

/// <summary>Watches that are opened on the first member of a new cluster.</summary>
[Trait(Gate.Trait, Gate.Only)]
public sealed class FirstQuorumTests
{
    /// <summary>The member cannot know whether the others serve, so its clients must get the chance to move on.</summary>
    [Fact]
    public async Task On_a_member_that_reaches_no_other_a_watch_fails_after_the_request_timeout()
    {
        await using EmptyNodeLab lab = new();
        ListeningNode first = await lab.StartAsync(EmptyKind.Founder, "--election-timeout=500");
        using NodeCalls client = new(first);

        string[] answers = await Task.WhenAll(await OpenWatchesAsync(first, client)).Soon();

        Assert.All(answers, answer => Assert.Contains(EtcdErrors.Timeout.Message, answer, StringComparison.Ordinal));
    }

    [Fact]
    public async Task If_the_state_arrives_in_time_a_watch_is_checked_against_it()
    {
        await using EmptyNodeLab lab = new();
        ListeningNode first = await lab.StartAsync(EmptyKind.Founder, "--election-timeout=30000");
        using NodeCalls client = new(first);
        Task<string>[] watches = await OpenWatchesAsync(first, client);

        await lab.StartClusterAsync();
        lab.Release();

        Assert.All(await Task.WhenAll(watches).Soon(), answer => Assert.Contains("user name is empty", answer, StringComparison.Ordinal));
    }

    /// <summary>Opens a watch over gRPC, the gateway and the hub, in this order. Returns their first answers.</summary>
    private static async Task<Task<string>[]> OpenWatchesAsync(ListeningNode node, NodeCalls client)
    {
        NodeCall[] all = await client.ListAsync();
        NodeCall[] calls = [.. all.Where(call => call.Name is "Watch.Watch" or "hub WatchKeys").DistinctBy(call => call.Way)];
        Assert.Equal([CallWay.Grpc, CallWay.Gateway, CallWay.Hub], calls.Select(call => call.Way));
        Task<string>[] answers = [.. calls.Select(call => call.Run())];
        await Patience.UntilAsync(() => node.Get<WatchSessions>().All.Count() == calls.Length);
        return answers;
    }
}
