using WebEtcd.Node.Consensus;
using WebEtcd.Node.Hosting;
using WebEtcd.Node.Services;
using WebEtcd.Node.Services.Watches;
using WebEtcd.Node.Tests.Consensus;
using WebEtcd.Node.Tests.Http2;
using WebEtcd.Node.Tests.Testing;
using WebEtcd.Shared.Errors;
using WebEtcd.Shared.Protos;
using WebEtcd.Shared.Services;
using WebEtcd.StateMachine;
using WebEtcd.Testing;
using WebEtcd.Testing.Network;

namespace WebEtcd.Node.Tests.Security.EmptyNodes;

/// <summary>Watches that are opened on the first member of a new cluster.</summary>
[Trait(Gate.Trait, Gate.Only)]
public sealed class FirstQuorumTests
{
    private const string ShortTimeout = "--election-timeout=500";

    private static readonly WatchRequest Create = new() { CreateRequest = new WatchCreateRequest { Key = AuthNode.Bytes("k") } };

    private readonly string[] _peerUrls = [EmptyNodeLab.UrlOf(LoopbackPorts.Free()), EmptyNodeLab.UrlOf(LoopbackPorts.Free())];

    [Fact]
    public async Task Watches_of_programs_wait_beyond_the_request_timeout_and_other_calls_do_not()
    {
        await using ListeningNode first = await StartFounderAsync(0);
        using NodeCalls client = new(first);
        Task<string>[] watches = await OpenWatchesAsync(first, client);

        NodeCall[] others = [.. (await client.ListAsync()).Where(call => IsOtherWatch(call) || call.Name == "KV.Range")];
        Assert.Equal([CallWay.Grpc, CallWay.Gateway, CallWay.Rest, CallWay.Page], others.Select(call => call.Way).Distinct().Order());
        Task<string> needsLeader = WatchWithLeaderAsync(first);
        Assert.All(await Task.WhenAll(others.Select(call => call.Run())).Soon(), answer => Assert.Matches("timed out|no leader", answer));
        Assert.Equal(EtcdErrors.NoLeader.Message, await needsLeader);
        Assert.DoesNotContain(watches, watch => watch.IsCompleted);

        await using ListeningNode second = await StartFounderAsync(1);
        Assert.All(await Task.WhenAll(watches).Soon(), answer => Assert.Matches($"^{NodeCalls.Answered}$|\"created\":true", answer));
    }

    [Theory]
    [InlineData(true, "--election-timeout=30000", "user name is empty")]
    [InlineData(false, ShortTimeout, "request timed out")]
    public async Task Once_the_others_have_a_leader_a_watch_is_checked_against_their_state_or_fails(bool isReached, string timeout, string error)
    {
        await using EmptyNodeLab lab = new();
        ListeningNode first = await lab.StartAsync(EmptyKind.Founder, timeout);
        using NodeCalls client = new(first);
        Task<string>[] watches = await OpenWatchesAsync(first, client);

        await lab.StartClusterAsync();
        if (isReached)
        {
            lab.Release();
        }

        Assert.All(await Task.WhenAll(watches).Soon(), answer => Assert.Contains(error, answer, StringComparison.Ordinal));
    }

    [Fact]
    public async Task The_wait_ends_with_its_caller_its_stream_or_its_member()
    {
        await using ListeningNode first = await StartFounderAsync(0);
        WatchSessions sessions = first.Get<WatchSessions>();
        using (var grpc = new GrpcTestClient(first.Plain))
        {
            using GrpcTestStream stream = await grpc.OpenAsync("/etcdserverpb.Watch/Watch");
            await stream.SendAsync(Create);
            await Patience.UntilAsync(sessions.All.Any);
            stream.Cancel();
            await Patience.UntilAsync(() => !sessions.All.Any());
        }

        using NodeCalls client = new(first);
        Task<string>[] ended = await OpenWatchesAsync(first, client);
        sessions.All.ToList().ForEach(session => session.End(EtcdErrors.Corrupt));
        Assert.All(await Task.WhenAll(ended).Soon(), answer => Assert.Contains(EtcdErrors.Corrupt.Message, answer, StringComparison.Ordinal));
        await Patience.UntilAsync(() => !sessions.All.Any());

        Task<string>[] stopped = await OpenWatchesAsync(first, client);
        Task stop = first.StopAsync();
        Assert.All(await Task.WhenAll(stopped[..2]).Soon(), answer => Assert.Contains(EtcdErrors.Stopped.Message, answer, StringComparison.Ordinal));
        await Patience.UntilAsync(() => !sessions.All.Any());
        await stop.Soon();
    }

    [Fact]
    public async Task Only_an_initial_member_without_the_state_that_sees_no_leader_holds_watches()
    {
        await using ListeningNode first = await StartFounderAsync(0);
        await using AuthNode serving = await AuthNode.StartAsync();
        ConsensusState withLeader = TestParts.State();
        withLeader.LeaderId = 1;
        ConsensusState withState = TestParts.State();
        withState.ClusterState.OnReadRound();
        EtcdStateMachine machine = first.Get<EtcdStateMachine>();
        ulong id = first.Get<ResponseHeaders>().MemberId;
        bool IsPending(EtcdStateMachine applied, ulong member, ConsensusState state, bool othersHaveLeader = false) => new FirstQuorumWait(
            applied, member, state, first.Get<NodeRuntime>().Consensus.Reads, _ => othersHaveLeader, TimeProvider.System).IsPending;

        Assert.True(IsPending(machine, id, TestParts.State()));
        Assert.False(IsPending(machine, id, withLeader));
        Assert.False(IsPending(machine, id, withState));
        Assert.False(IsPending(machine, id, TestParts.State(), othersHaveLeader: true));
        Assert.False(IsPending(machine, id + 1, TestParts.State()));

        // An added member has its row once it has applied a part of its leader's log.
        Assert.False(IsPending(serving.Get<EtcdStateMachine>(), serving.Get<ResponseHeaders>().MemberId, TestParts.State()));
        Assert.False(new CallContext { RequireLeader = true }.WaitingForFirstQuorum().WaitsForFirstQuorum);
    }

    [Fact]
    public async Task The_read_round_ends_the_wait_without_a_check()
    {
        await using ListeningNode first = await StartFounderAsync(0);
        ConsensusState state = TestParts.State();
        ReadIndexCoordinator reads = TestParts.Reads(new DriverInbox(), state, first.Get<NodeRuntime>().Clock, timeoutMs: 7000, null);
        var wait = new FirstQuorumWait(first.Get<EtcdStateMachine>(), first.Get<ResponseHeaders>().MemberId, state, reads, _ => false, new ManualTime());
        Task waiting = wait.WaitAsync(() => false, TestContext.Current.CancellationToken);
        Assert.False(waiting.IsCompleted);

        await Task.Run(() => reads.Close(EtcdErrors.Stopped), TestContext.Current.CancellationToken).Soon();

        await waiting.Soon();
    }

    private static bool IsOtherWatch(NodeCall call) =>
        call.Way is CallWay.Rest or CallWay.Page && (call.Name.StartsWith("GET watch/", StringComparison.Ordinal) || call.Name == "IWatchService.Open");

    private static async Task<string> WatchWithLeaderAsync(ListeningNode node)
    {
        using var grpc = new GrpcTestClient(node.Plain);
        return (await grpc.CallAsync("/etcdserverpb.Watch/Watch", GrpcTestClient.Frame(Create), ("hasleader", "true"))).Message;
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

    private Task<ListeningNode> StartFounderAsync(int index) => ListeningNode.StartAsync(
        replace: null,
        $"--name=n{index}",
        $"--initial-cluster=n0={_peerUrls[0]},n1={_peerUrls[1]}",
        $"--listen-peer-urls={_peerUrls[index]}",
        $"--initial-advertise-peer-urls={_peerUrls[index]}",
        ShortTimeout);
}
