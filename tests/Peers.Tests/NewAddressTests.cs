using System.Collections.Concurrent;
using System.Net;
using System.Net.Sockets;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Time.Testing;
using WebEtcd.Peers.Links;
using WebEtcd.Peers.Protocol;
using WebEtcd.Peers.Tests.Fakes;
using WebEtcd.Testing;
using WebEtcd.Testing.Network;

namespace WebEtcd.Peers.Tests;

/// <summary>Member 2 runs at 127.0.0.1, while its name does not lead there for member 1.</summary>
public sealed class NewAddressTests
{
    private static readonly IPAddress s_otherAddress = IPAddress.Parse("127.0.0.2");

    private readonly Uri _url = new($"http://second.test:{LoopbackPorts.Free()}");
    private volatile Task<IPAddress[]> _name = Task.FromResult<IPAddress[]>([]);
    private int _lookups;

    [Fact]
    public async Task Messages_calls_and_snapshots_reach_a_member_at_the_address_that_it_connects_from()
    {
        var streams = new RecordingStreams();
        await using TestPeer first = StartFirst(streams: streams);
        await using TestPeer second = StartSecond();
        second.Transport.SetPeers([first.Address]);

        await AssertReachesAsync(first, second);
        first.Handler.Open = _ => MemorySnapshot.Random(1, 1000);
        second.Handler.Begin = new MemorySink().Begin;
        first.Transport.Send([SnapshotTests.SnapshotMessage(40)]);
        Assert.Equal((2UL, true), await first.Handler.NextSnapshotReportAsync());

        // TLS compares the certificate with this URL.
        Assert.Equal(_url, Assert.Single(streams.Urls.Distinct()));
        Assert.True(first.Transport.Links[0] is { HasName: true, Inbound: InboundState.Open, Failure: null });
        Assert.Equal(new PeerLocation(2, _url, IPAddress.Loopback), first.Transport.Links[0].Location);
    }

    [Fact]
    public async Task A_dial_that_hangs_gives_way_to_a_new_address()
    {
        _name = new TaskCompletionSource<IPAddress[]>().Task;
        await using TestPeer first = StartFirst();
        await LookupsAsync(1);
        _name = Task.FromResult<IPAddress[]>([]);
        await using TestPeer second = StartSecond();
        second.Transport.SetPeers([first.Address]);
        await AssertReachesAsync(first, second);
    }

    [Fact]
    public async Task A_restarted_member_finds_a_peer_that_cannot_find_it()
    {
        await using TestPeer second = StartSecond();
        var disk = new FakePeerHandler();
        await using (TestPeer before = StartFirst(disk))
        {
            second.Transport.SetPeers([before.Address]);
            await Patience.UntilAsync(() => disk.ReadAddresses().Length > 0);
            second.Transport.SetPeers([]);
        }

        await using TestPeer after = StartFirst(disk);
        await AssertReachesAsync(after, second);
    }

    [Fact]
    public async Task A_noted_address_is_only_for_its_name_and_expires()
    {
        var disk = new FakePeerHandler();
        var time = new FakeTimeProvider();
        disk.WriteAddresses("no row\n"u8.ToArray());
        var before = new RecentAddresses(disk, time, NullLogger.Instance);
        before.Add(_url, IPAddress.IPv6Loopback);
        await before.WaitForSaveAsync().Soon();

        var after = new RecentAddresses(disk, time, NullLogger.Instance);
        Assert.Equal(IPAddress.IPv6Loopback, after.Find(_url));
        Assert.Null(after.Find(new Uri("http://third.test:2380")));
        time.Advance(RecentAddresses.Lifetime);
        Assert.Null(after.Find(_url));
    }

    [Theory]
    [Trait(Gate.Trait, Gate.Only)]
    [InlineData("behind NAT or a proxy")]
    [InlineData("a clone under another URL")]
    [InlineData("without an origin")]
    [InlineData("another cluster")]
    public async Task The_address_of_some_callers_is_never_dialed(string caller)
    {
        var streams = new RecordingStreams();
        await using TestPeer first = StartFirst(streams: streams);
        await using TestPeer second = StartSecond();
        using RawPeer raw = await RawPeer.ConnectAsync(first);
        await raw.SendHelloAsync(caller switch
        {
            "behind NAT or a proxy" => Hello() with { Origin = PeerOrigin.Of(s_otherAddress, [_url]) },
            "a clone under another URL" => Hello() with { Origin = PeerOrigin.Of(IPAddress.Loopback, [new Uri($"http://clone.test:{_url.Port}")]) },
            "without an origin" => Hello() with { Origin = null },
            _ => Hello() with { ClusterId = 9 },
        });

        InboundState expected = caller switch
        {
            "another cluster" => InboundState.None,
            _ => InboundState.Open,
        };
        await first.UntilAsync(links => links[0].Inbound == expected);
        await LookupsAsync(Volatile.Read(ref _lookups) + 5);
        Assert.Empty(streams.Urls);
    }

    [Theory]
    [InlineData("another cluster")]
    [InlineData("another member")]
    [InlineData("another directory")]
    [InlineData("reports a removal")]
    public async Task A_stranger_at_the_new_address_is_refused_and_cannot_stop_this_member(string kind)
    {
        var handler = new FakePeerHandler { Directory = new DirectoryClaim(kind == "another directory" ? 8UL : 7UL, false) };
        handler.Removed[kind == "reports a removal" ? 1UL : 5UL] = true;
        ulong cluster = kind == "another cluster" ? 9 : TestPeer.Cluster;
        await using var stranger = new TestPeer(kind == "another member" ? 3UL : 2UL, port: _url.Port, cluster: cluster, handler: handler);
        var streams = new RecordingStreams();
        await using TestPeer first = StartFirst(streams: streams);
        first.Handler.Directories[2] = 7;
        using RawPeer raw = await RawPeer.ConnectAsync(first);
        await raw.SendHelloAsync(Hello() with { Directory = new DirectoryClaim(7, false) });

        await Patience.UntilAsync(() => streams.Urls.Count > 1);
        Assert.True(first.Transport.Links[0] is { IsConnected: false, Refusal: null, Version: null });
        Assert.False(first.Handler.ToldRemoved.Task.IsCompleted);
    }

    [Fact]
    public async Task The_process_at_the_name_takes_the_place_of_a_clone()
    {
        Assert.SkipWhen(OperatingSystem.IsMacOS(), "macOS has only one loopback address");
        await using TestPeer first = StartFirst();
        await using TestPeer clone = StartSecond();
        clone.Transport.SetPeers([first.Address]);
        await AssertReachesAsync(first, clone);
        await first.Handler.NextConnectedAsync();

        await using var original = new TestPeer(2, port: _url.Port, host: s_otherAddress.ToString());
        _name = Task.FromResult<IPAddress[]>([s_otherAddress]);
        await first.Handler.NextConnectedAsync();
        await AssertReachesAsync(first, original);
        Assert.Equal(0, clone.Handler.MessagesWaiting);
    }

    [Fact]
    [Trait(Gate.Trait, Gate.Only)]
    public async Task A_clone_does_not_take_the_place_of_a_frozen_member()
    {
        Assert.SkipWhen(OperatingSystem.IsMacOS(), "macOS has only one loopback address");
        using var frozen = new TcpListener(s_otherAddress, _url.Port);
        frozen.Start();
        _name = Task.FromResult<IPAddress[]>([s_otherAddress]);
        ConcurrentQueue<int> attempts = new();
        var streams = new RecordingStreams { Opened = () => attempts.Enqueue(Volatile.Read(ref _lookups)) };
        await using TestPeer first = StartFirst(streams: streams, dialTimeout: TimeSpan.FromMilliseconds(500));
        await using TestPeer clone = StartSecond();
        clone.Transport.SetPeers([first.Address]);
        await first.UntilAsync(links => links[0].Inbound == InboundState.Open);

        // An attempt that has connected to the frozen member opens no second connection.
        int enough = attempts.Count + 2;
        await Patience.UntilAsync(() => attempts.Count >= enough);
        Assert.Distinct(attempts);
    }

    [Fact]
    public async Task A_handshake_that_times_out_counts_as_a_silent_port()
    {
        using var frozen = new TcpListener(IPAddress.Loopback, _url.Port);
        frozen.Start();
        var streams = new RecordingStreams { Opened = () => throw new IOException("timed out", new SocketException((int)SocketError.TimedOut)) };
        var dialer = new PeerDialer(new PeerTransportOptions { DialTimeout = Patience.Long }, streams, new PartitionSwitches());
        await Assert.ThrowsAsync<SilentPortException>(() => dialer.DialAsync(new DialTarget(_url, [IPAddress.Loopback]), Hello(), 64, default));
    }

    [Fact]
    public async Task The_connection_stays_when_the_name_catches_up()
    {
        await using TestPeer first = StartFirst();
        await using TestPeer second = StartSecond();
        second.Transport.SetPeers([first.Address]);
        await AssertReachesAsync(first, second);

        _name = Task.FromResult<IPAddress[]>([IPAddress.Loopback]);
        await Patience.UntilAsync(() => first.Logged(LogLevel.Information).Any(line => line.Contains("now leads to", StringComparison.Ordinal)));
        await AssertReachesAsync(first, second);
        Assert.Equal(0, first.Handler.UnreachableWaiting);
    }

    [Fact]
    public async Task All_addresses_of_a_name_are_tried()
    {
        _name = Task.FromResult<IPAddress[]>([IPAddress.IPv6Loopback, OperatingSystem.IsMacOS() ? IPAddress.Loopback : s_otherAddress, IPAddress.Loopback]);
        await using TestPeer second = StartSecond();
        await using TestPeer first = StartFirst();
        await AssertReachesAsync(first, second);
    }

    [Fact]
    public async Task The_longest_hello_is_accepted()
    {
        Uri[] urls = [.. Enumerable.Range(1000, 40).Select(port => new Uri($"http://abc:{port}"))];
        var origin = PeerOrigin.Of(IPAddress.Parse("fe80:1111:2222:3333:4444:5555:6666:7777%4000000000"), urls);
        await using var peer = new TestPeer(1);
        using RawPeer raw = await RawPeer.ConnectAsync(peer);
        PeerHello hello = Hello() with { Software = new string('s', 300), Restore = new string('r', 300), Urls = urls, Origin = origin };
        Assert.Equal(HelloCode.Ok, (await raw.SendHelloAsync(hello)).Code);
    }

    private static async Task AssertReachesAsync(TestPeer first, TestPeer second)
    {
        await first.UntilAsync(links => links[0].IsConnected);
        first.Transport.Send([first.Heartbeat(2, 5)]);
        Assert.Equal(5UL, (await second.Handler.NextMessageAsync()).Commit);
        byte[] mark = Guid.NewGuid().ToByteArray();
        second.Handler.Serve = (_, _, _, _) => Task.FromResult<ReadOnlyMemory<byte>>(mark);
        Assert.Equal(mark, (await first.Transport.CallAsync(2, PeerMethod.Observe, default, default).Soon()).ToArray());
    }

    private PeerHello Hello() => RawPeer.Hello(2, 1) with { Origin = PeerOrigin.Of(IPAddress.Loopback, [_url]) };

    private Task LookupsAsync(int count) => Patience.UntilAsync(() => Volatile.Read(ref _lookups) >= count);

    private TestPeer StartSecond() =>
        new(2, new PeerTransportOptions { DialTimeout = Patience.Long, SilenceLimit = Patience.Long, AdvertisedUrls = [_url] }, port: _url.Port);

    private TestPeer StartFirst(FakePeerHandler? handler = null, IPeerStreamFactory? streams = null, TimeSpan? dialTimeout = null)
    {
        var options = new PeerTransportOptions
        {
            DialTimeout = dialTimeout ?? (Patience.Long * 2),
            SilenceLimit = Patience.Long,
            MaxBackoff = TimeSpan.FromMilliseconds(50),
            Lookup = (_, _) =>
            {
                Task<IPAddress[]> answer = _name;
                Interlocked.Increment(ref _lookups);
                return answer;
            },
        };
        var first = new TestPeer(1, options, streams, handler: handler);
        first.Transport.SetPeers([new PeerAddress(2, [_url])]);
        return first;
    }

    private sealed class RecordingStreams : IPeerStreamFactory
    {
        public ConcurrentQueue<Uri> Urls { get; } = new();

        public Action? Opened { get; init; }

        public Stream OpenClient(Socket socket, Uri url)
        {
            Urls.Enqueue(url);
            Opened?.Invoke();
            return OpenServer(socket);
        }

        public Stream OpenServer(Socket socket) => new NetworkStream(socket, ownsSocket: true);
    }
}
