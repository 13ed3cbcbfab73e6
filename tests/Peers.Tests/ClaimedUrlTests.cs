using System.Net.Sockets;
using WebEtcd.Peers.Tests.Fakes;
using WebEtcd.Testing;
using WebEtcd.Testing.Network;

namespace WebEtcd.Peers.Tests;

/// <summary>A member dials the URLs in a peer's hello only while they are newer than its record, and leaves an outdated URL at once.</summary>
public sealed class ClaimedUrlTests
{
    private const ulong ClaimIndex = 10;

    private static readonly PeerTransportOptions Quick = new()
    {
        MinBackoff = TimeSpan.FromMilliseconds(5),
        MaxBackoff = TimeSpan.FromMilliseconds(10),
        DialTimeout = Patience.Long,
    };

    private readonly PeerAddress _recorded = new(2, [new Uri($"http://127.0.0.1:{LoopbackPorts.Free()}")]);

    [Theory]
    [InlineData("http://old:1", "http://new:1", 10, 9, true)]
    [InlineData("http://old:1", "http://new:1", 10, 10, false)]
    [InlineData("http://old:1", "http://new:1", 0, 0, false)]
    [InlineData("http://old:1", "http://old:1", 10, 9, false)]
    [InlineData("http://old:1", "https://new:1", 10, 9, true)]
    [InlineData("https://old:1", "https://new:1", 10, 9, true)]
    [InlineData("https://old:1", "http://new:1", 10, 9, false)]
    [InlineData("https://old:1,http://old:2", "http://new:1", 10, 9, true)]
    public void A_claim_counts_if_it_is_newer_and_gives_up_no_encryption(string recorded, string claimed, ulong index, ulong applied, bool counts) =>
        Assert.Equal(counts, new UrlClaim([new Uri(claimed)], index).FindNewer([.. recorded.Split(',').Select(url => new Uri(url))], applied).Any());

    [Fact]
    [Trait(Gate.Trait, Gate.Only)]
    public async Task A_claimed_URL_carries_messages_and_calls_until_its_index_is_applied()
    {
        await using TestPeer lagging = new(1, Quick) { Handler = { AppliedIndex = ClaimIndex - 1 } };
        await using TestPeer moved = Claiming(lagging);
        lagging.Transport.SetPeers([_recorded]);

        await lagging.UntilAsync(links => links[0].Url == moved.Url);
        lagging.Transport.Send([lagging.Heartbeat(2, 5)]);
        Assert.Equal(5UL, (await moved.Handler.NextMessageAsync()).Commit);
        Task call = await BeginEndlessCallAsync(lagging, moved);

        lagging.Handler.AppliedIndex = ClaimIndex;
        await Assert.ThrowsAsync<Shared.Errors.EtcdException>(() => call.Soon());
        await lagging.UntilAsync(links => links[0] is { IsConnected: false, Failure.Outcome: DialOutcome.PortClosed });
    }

    [Fact]
    public async Task The_connection_stays_if_the_record_gets_the_claimed_URL()
    {
        await using TestPeer lagging = new(1, Quick);
        await using TestPeer moved = Claiming(lagging);
        lagging.Transport.SetPeers([_recorded]);
        await lagging.UntilAsync(links => links[0].IsConnected);
        DateTimeOffset since = lagging.Transport.Links[0].Since;

        lagging.Transport.SetPeers([moved.Address]);
        lagging.Handler.AppliedIndex = ClaimIndex;
        lagging.Transport.SetPeers([moved.Address]);

        lagging.Transport.Send([lagging.Heartbeat(2, 5)]);
        await moved.Handler.NextMessageAsync();
        Assert.Equal(since, lagging.Transport.Links[0].Since);
    }

    [Fact]
    public async Task A_refusal_at_a_claimed_URL_is_not_reported()
    {
        CountingStreams streams = new();
        await using TestPeer lagging = new(1, Quick, streams);
        await using TestPeer moved = Claiming(lagging);
        moved.Handler.Removed[1] = true;
        lagging.Transport.SetPeers([_recorded]);

        await Patience.UntilAsync(() => streams.Opened > 2);

        Assert.False(lagging.Handler.ToldRemoved.Task.IsCompleted);
        Assert.Null(lagging.Transport.Links[0].Refusal);
    }

    [Fact]
    public async Task An_update_closes_the_connection_for_calls()
    {
        await using TestPeer first = new(1, Quick);
        await using TestPeer original = new(2, Quick);
        await TestPeer.ConnectAsync(first, original);
        Task call = await BeginEndlessCallAsync(first, original);

        first.Transport.SetPeers([_recorded]);

        await Assert.ThrowsAsync<Shared.Errors.EtcdException>(() => call.Soon());
    }

    [Fact]
    public async Task An_update_ends_a_dial_that_is_under_way()
    {
        using ManualResetEventSlim mayGreet = new();
        CountingStreams streams = new() { BeforeHello = () => mayGreet.Wait(Patience.Long) };
        await using TestPeer first = new(1, Quick, streams);
        await using TestPeer original = new(2, Quick);
        first.Transport.SetPeers([original.Address]);
        await Patience.UntilAsync(() => streams.Opened == 1);

        first.Transport.SetPeers([_recorded]);
        mayGreet.Set();

        await first.UntilAsync(links => links[0].Failure is { Outcome: DialOutcome.PortClosed });
        Assert.Equal(0, first.Handler.UnreachableWaiting);
    }

    [Fact]
    public async Task A_hello_says_which_URL_was_dialed()
    {
        await using TestPeer first = new(1, Quick);
        await using TestPeer second = new(2, Quick);
        await TestPeer.ConnectAsync(first, second);

        HelloUrls facts = first.Transport.Links[0].InboundUrls;

        Assert.True(facts.MayHaveDialed([second.Url, first.Url]));
        Assert.False(facts.MayHaveDialed([second.Url, new UriBuilder(first.Url) { Scheme = "https" }.Uri]));
        Assert.True(HelloUrls.Parse("").MayHaveDialed([second.Url]));
    }

    [Fact]
    public async Task A_member_without_a_record_introduces_itself_by_its_advertised_URLs()
    {
        await using TestPeer first = new(1, Quick);
        await using TestPeer added = new(2, new PeerTransportOptions { AdvertisedUrls = _recorded.Urls });

        added.Transport.SetPeers([first.Address]);

        Assert.Equal(_recorded.Urls, (await first.Handler.Introduced.Reader.ReadAsync().AsTask().Soon()).Urls);
    }

    private static TestPeer Claiming(TestPeer receiver)
    {
        TestPeer moved = new(2, Quick);
        moved.Handler.OwnUrls = new UrlClaim([moved.Url], ClaimIndex);
        moved.Transport.SetPeers([receiver.Address]);
        return moved;
    }

    private static async Task<Task> BeginEndlessCallAsync(TestPeer caller, TestPeer callee)
    {
        TaskCompletionSource arrived = new();
        callee.Handler.Serve = async (_, _, request, cancellation) =>
        {
            arrived.TrySetResult();
            await Task.Delay(Timeout.Infinite, cancellation);
            return request;
        };
        Task call = caller.Transport.CallAsync(2, PeerMethod.Observe, default, default);
        await arrived.Task.Soon();
        return call;
    }

    private sealed class CountingStreams : IPeerStreamFactory
    {
        private int _opened;

        public int Opened => Volatile.Read(ref _opened);

        public Action? BeforeHello { get; init; }

        public Stream OpenClient(Socket socket, Uri url)
        {
            Interlocked.Increment(ref _opened);
            BeforeHello?.Invoke();
            return OpenServer(socket);
        }

        public Stream OpenServer(Socket socket) => new NetworkStream(socket, ownsSocket: true);
    }
}
