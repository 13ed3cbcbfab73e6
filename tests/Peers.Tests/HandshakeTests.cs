using System.Net.Sockets;
using Microsoft.Extensions.Logging;
using WebEtcd.Peers.Protocol;
using WebEtcd.Peers.Tests.Fakes;
using WebEtcd.Raft;
using WebEtcd.Testing;

namespace WebEtcd.Peers.Tests;

/// <summary>Which connections to the peer port are accepted, and what happens to the others.</summary>
public sealed class HandshakeTests
{
    private static readonly PeerTransportOptions Quick = new() { MinBackoff = TimeSpan.FromMilliseconds(5), MaxBackoff = TimeSpan.FromMilliseconds(10) };

    [Fact]
    public async Task The_answer_to_a_hello_has_the_reason_of_a_rejection()
    {
        await using var peer = new TestPeer(1);
        peer.Handler.Removed[9] = true;
        await ExpectAsync(peer, HelloCode.Ok, RawPeer.Hello(2, 1));
        await ExpectAsync(peer, HelloCode.Ok, RawPeer.Hello(77, 1, ChannelKind.Call));
        await ExpectAsync(peer, HelloCode.ClusterIdMismatch, RawPeer.Hello(2, 1, cluster: 5));
        await ExpectAsync(peer, HelloCode.NotThisMember, RawPeer.Hello(2, 3));
        await ExpectAsync(peer, HelloCode.NotThisMember, RawPeer.Hello(1, 1));
        await ExpectAsync(peer, HelloCode.Removed, RawPeer.Hello(9, 1));
        await ExpectAsync(peer, HelloCode.UnknownVersion, RawPeer.Hello(2, 1, version: 2));
        await ExpectAsync(peer, HelloCode.Ok, RawPeer.Hello(0, 0, ChannelKind.Call, cluster: 0));
        await ExpectAsync(peer, HelloCode.NotThisMember, RawPeer.Hello(0, 0, ChannelKind.Raft, cluster: 0));
        await ExpectAsync(peer, HelloCode.NotThisMember, RawPeer.Hello(0, 1, ChannelKind.Snapshot, cluster: TestPeer.Cluster));
    }

    [Fact]
    public async Task A_member_sends_its_urls_to_members_that_do_not_know_it()
    {
        await using var a = new TestPeer(1, Quick);
        await using var b = new TestPeer(2, Quick);
        b.Handler.OwnUrls = new UrlClaim([b.Url], Index: 0);
        b.Transport.SetPeers([a.Address, b.Address]);

        PeerAddress stranger = await a.Handler.Introduced.Reader.ReadAsync().AsTask().Soon();
        Assert.Equal((2UL, b.Url), (stranger.MemberId, Assert.Single(stranger.Urls)));
        a.Transport.SetPeers([stranger]);
        await a.UntilAsync(links => links.Count == 1 && links[0].IsConnected);
    }

    [Theory]
    [InlineData("ftp://127.0.0.1:1\n", 0)]
    [InlineData("no url\n\nhttp://127.0.0.1:1\n", 1)]
    public async Task Invalid_urls_of_a_member_are_ignored(string text, int urls)
    {
        await using var peer = new TestPeer(1);
        using RawPeer raw = await RawPeer.ConnectAsync(peer);
        byte[] body = [.. RawPeer.Bytes(RawPeer.Hello(2, 1))[17..^(2 + DirectoryField.Bytes)], (byte)text.Length, 0, .. System.Text.Encoding.UTF8.GetBytes(text)];
        var buffer = new FrameBuffer();
        buffer.AddRaw(PeerProtocol.Magic);
        body.CopyTo(buffer.Begin(FrameKind.Hello, body.Length));
        buffer.End();
        await raw.SendAsync(buffer.Written.ToArray());
        Assert.Equal(HelloCode.Ok, HelloAnswer.Read((await raw.NextAsync())!.Value).Code);

        await UntilRegisteredAsync(peer, raw);
        using RawPeer other = await RawPeer.ConnectAsync(peer);
        await other.SendHelloAsync(RawPeer.Hello(3, 1) with { Urls = [new Uri("http://127.0.0.1:3")] });
        Assert.Equal(urls == 0 ? 3UL : 2UL, (await peer.Handler.Introduced.Reader.ReadAsync().AsTask().Soon()).MemberId);
    }

    [Fact]
    public async Task Members_of_different_clusters_log_the_difference_once_on_both_sides()
    {
        await using var a = new TestPeer(1, Quick);
        await using var b = new TestPeer(2, Quick, cluster: 0xC2);
        a.Transport.SetPeers([b.Address]);
        await a.UntilAsync(_ => a.Logged(LogLevel.Error).Any() && b.Logged(LogLevel.Error).Any());

        // A new reason is logged again, even after many repetitions of the old one.
        b.Handler.Removed[1] = true;
        using (RawPeer raw = await RawPeer.ConnectAsync(b))
        {
            await raw.SendHelloAsync(RawPeer.Hello(1, 2, cluster: 0xC2));
        }

        await b.UntilAsync(_ => b.Logged(LogLevel.Error).Any(text => text.Contains("was removed", StringComparison.Ordinal)));
        Assert.Single(a.Logged(LogLevel.Error));
        Assert.Contains("peer 2", a.Logged(LogLevel.Error).Single(), StringComparison.Ordinal);
        Assert.Contains("it belongs to cluster c2, this member to c1", a.Logged(LogLevel.Error).Single(), StringComparison.Ordinal);
        Assert.Contains("it belongs to cluster c1, this member to c2", b.Logged(LogLevel.Error).First(), StringComparison.Ordinal);
        Assert.False(a.Transport.Links[0].IsConnected);
    }

    [Theory]
    [InlineData("--at 7", "this member with '--at 5', the other one with '--at 7'", "this member with '--at 7', the other one with '--at 5'")]
    [InlineData("--at 5", "from different files", "from different files")]
    [InlineData("", "stop the other member", "stop this member")]
    public async Task Both_sides_name_the_restore_that_separates_them(string other, string loggedByFirst, string loggedByOther)
    {
        await using var a = new TestPeer(1, Quick);
        await using var b = new TestPeer(2, Quick, cluster: 0xC2);
        a.Handler.Restore = "--at 5";
        b.Handler.Restore = other;
        a.Transport.SetPeers([b.Address]);
        await a.UntilAsync(_ => a.Logged(LogLevel.Error).Any() && b.Logged(LogLevel.Error).Any());
        Assert.Contains(loggedByFirst, a.Logged(LogLevel.Error).First(), StringComparison.Ordinal);
        Assert.Contains(loggedByOther, b.Logged(LogLevel.Error).First(), StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_removed_member_is_notified_and_disconnected()
    {
        await using var a = new TestPeer(1, Quick);
        await using var b = new TestPeer(2, Quick);
        await TestPeer.ConnectAsync(a, b);
        b.Handler.Removed[1] = true;
        b.Transport.SetPeers([]);
        Assert.Equal(2UL, await a.Handler.ToldRemoved.Task.Soon());
        Assert.False(a.Transport.Links[0].IsConnected);
    }

    [Fact]
    public async Task A_member_with_another_data_directory_is_notified_and_gets_no_messages()
    {
        await using var a = new TestPeer(1, Quick);
        await using var b = new TestPeer(2, Quick);
        a.Handler.Directory = new DirectoryClaim(11, IsNew: true);
        b.Handler.Directory = new DirectoryClaim(22, IsNew: false);
        b.Handler.Directories[1] = 10;
        b.Transport.SetPeers([a.Address]);
        a.Transport.SetPeers([b.Address]);
        await a.Handler.ToldOfLostData.Task.Soon();
        Assert.False(a.Transport.IsConnected(2));
        Assert.False(b.Transport.IsConnected(1));
        Assert.DoesNotContain(b.Logged(LogLevel.Warning), text => text.Contains("data directory", StringComparison.Ordinal));
    }

    [Fact]
    public async Task A_connection_ends_when_the_members_agree_on_another_data_directory()
    {
        await using var peer = new TestPeer(1);
        using RawPeer raw = await RawPeer.ConnectAsync(peer);
        await raw.SendHelloAsync(RawPeer.Hello(2, 1) with { Directory = new DirectoryClaim(5, IsNew: true) });
        await raw.SendAsync(RawPeer.Bytes(Beat(2, 1, 1)));
        Assert.Equal(1UL, (await peer.Handler.NextMessageAsync()).Commit);
        peer.Handler.Directories[2] = 6;
        await raw.SendAsync(RawPeer.Bytes(Beat(2, 1, 2)));
        await raw.UntilClosedAsync();
        Assert.Equal(0, peer.Handler.MessagesWaiting);
    }

    [Fact]
    public async Task The_hello_of_a_release_without_data_directories_is_read()
    {
        await using var peer = new TestPeer(1);
        using RawPeer raw = await RawPeer.ConnectAsync(peer);
        var buffer = new FrameBuffer();
        buffer.AddRaw(PeerProtocol.Magic);
        byte[] body = [.. RawPeer.Bytes(RawPeer.Hello(2, 1))[17..^DirectoryField.Bytes]];
        body.CopyTo(buffer.Begin(FrameKind.Hello, body.Length));
        buffer.End();
        peer.Handler.Directories[2] = 0;
        await raw.SendAsync(buffer.Written.ToArray());
        Assert.Equal(HelloCode.Ok, HelloAnswer.Read((await raw.NextAsync())!.Value).Code);
    }

    [Fact]
    public async Task Another_member_at_the_address_is_detected()
    {
        await using var a = new TestPeer(1, Quick);
        await using var b = new TestPeer(2);
        a.Transport.SetPeers([new PeerAddress(3, [b.Url])]);
        await a.UntilAsync(_ => a.Logged(LogLevel.Error).Any());
        Assert.Contains("it is member 2, not 3", a.Logged(LogLevel.Error).First(), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("GET / HTTP/1.1\r\nHost: localhost\r\n\r\n")]
    [InlineData("PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n")]
    [InlineData("WEBETCX")]
    [InlineData("\x16\x03\x01")]
    public async Task A_connection_with_another_protocol_is_closed(string bytes)
    {
        await using var peer = new TestPeer(1);
        using RawPeer raw = await RawPeer.ConnectAsync(peer);
        await raw.SendAsync(System.Text.Encoding.Latin1.GetBytes(bytes));
        await raw.UntilClosedAsync();
        Assert.Contains(peer.Logged(LogLevel.Warning), text => text.Contains("does not begin", StringComparison.Ordinal));
    }

    [Fact]
    [Trait(Gate.Trait, Gate.Only)]
    public async Task A_connection_without_data_is_closed()
    {
        await using var peer = new TestPeer(1, new PeerTransportOptions { DialTimeout = TimeSpan.FromMilliseconds(50) });
        using RawPeer raw = await RawPeer.ConnectAsync(peer);
        await raw.UntilClosedAsync();
    }

    [Fact]
    public async Task The_number_of_open_connections_is_limited()
    {
        await using var peer = new TestPeer(1, new PeerTransportOptions { MaxConnections = 2 });
        using RawPeer first = await RawPeer.ConnectAsync(peer);
        Assert.Equal(HelloCode.Ok, (await first.SendHelloAsync(RawPeer.Hello(2, 1))).Code);
        using (RawPeer second = await RawPeer.ConnectAsync(peer))
        {
            Assert.Equal(HelloCode.Ok, (await second.SendHelloAsync(RawPeer.Hello(3, 1))).Code);
            using RawPeer third = await RawPeer.ConnectAsync(peer);
            await third.UntilClosedAsync();
        }

        await peer.UntilAsync(_ => TrySendHelloAsync(peer).GetAwaiter().GetResult());
        Assert.Single(peer.Logged(LogLevel.Warning), text => text.Contains("connections on the peer port", StringComparison.Ordinal));
    }

    [Fact]
    public async Task Invalid_messages_close_only_their_connection()
    {
        await using var peer = new TestPeer(1);
        byte[] good = RawPeer.Bytes(Beat(2, 1, 7));
        byte[] damaged = [.. good];
        damaged[^1] ^= 1;
        byte[] huge = [0xFF, 0xFF, 0xFF, 0x7F, 0, 0, 0, 0];
        await ExpectClosedAsync(peer, damaged, "checksum");
        await ExpectClosedAsync(peer, huge, "claims 2147483647 bytes");
        await ExpectClosedAsync(peer, Frame(FrameKind.Message, [0xFF, 0xFF]), "malformed raft message");
        await ExpectClosedAsync(peer, Frame((FrameKind)99, [1, 2, 3]), "kind 99");
        await ExpectClosedAsync(peer, Frame(FrameKind.Request, new byte[20]), "kind 6");
        await ExpectClosedAsync(peer, RawPeer.Bytes(Beat(3, 1, 1)), "from 3 to 1");
        await ExpectClosedAsync(peer, RawPeer.Bytes(Beat(2, 4, 1)), "from 2 to 4");
        var snapshot = new Snapshot(new SnapshotMetadata(1, 1, new ConfState { Voters = [1] }), default);
        await ExpectClosedAsync(peer, RawPeer.Bytes(new Message { Type = MessageType.Snapshot, From = 2, To = 1, Term = 1, Snapshot = snapshot }), "a snapshot");
        Assert.Equal(0, peer.Handler.MessagesWaiting);

        using RawPeer raw = await RawPeer.ConnectAsync(peer);
        await raw.SendHelloAsync(RawPeer.Hello(2, 1));
        await raw.SendAsync(good);
        Assert.Equal(7UL, (await peer.Handler.NextMessageAsync()).Commit);
    }

    [Fact]
    public async Task Forwarded_requests_keep_the_id_of_their_first_sender()
    {
        await using var peer = new TestPeer(1);
        using RawPeer raw = await RawPeer.ConnectAsync(peer);
        await raw.SendHelloAsync(RawPeer.Hello(2, 1));
        await raw.SendAsync(RawPeer.Bytes(new Message { Type = MessageType.Propose, From = 3, To = 1, Entries = [new Entry(0, 0, EntryType.Normal, new byte[] { 1 })] }));
        Assert.Equal(3UL, (await peer.Handler.NextMessageAsync()).From);
    }

    [Fact]
    public async Task A_handler_that_throws_closes_only_the_connection()
    {
        await using var a = new TestPeer(1, Quick);
        await using var b = new TestPeer(2, Quick);
        int calls = 0;
        b.Handler.OnReceive = _ => Assert.True(++calls > 1, "the first message is too much");
        await TestPeer.ConnectAsync(a, b);
        a.Transport.Send([a.Heartbeat(2, 1)]);
        Assert.Equal(2UL, await a.Handler.NextUnreachableAsync());
        await a.UntilAsync(links => links[0].IsConnected);
        a.Transport.Send([a.Heartbeat(2, 2)]);
        Assert.Equal(2UL, (await b.Handler.NextMessageAsync()).Commit);
        Assert.Contains(b.Logged(LogLevel.Error), text => text.Contains("failed to handle data", StringComparison.Ordinal));
    }

    [Fact]
    public async Task A_new_connection_of_a_member_replaces_the_old_one()
    {
        await using var peer = new TestPeer(1);
        using RawPeer older = await RawPeer.ConnectAsync(peer);
        await older.SendHelloAsync(RawPeer.Hello(2, 1));
        await UntilRegisteredAsync(peer, older);
        using RawPeer newer = await RawPeer.ConnectAsync(peer);
        await newer.SendHelloAsync(RawPeer.Hello(2, 1));
        await older.UntilClosedAsync();
        await newer.SendAsync(RawPeer.Bytes(Beat(2, 1, 3)));
        Assert.Equal(3UL, (await peer.Handler.NextMessageAsync()).Commit);
    }

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    [InlineData(4)]
    public async Task Damaged_data_never_stops_a_member(int seed)
    {
        // All randomness comes from the seed, so a failure can be repeated.
        var random = new Random(seed);
        await using var peer = new TestPeer(1);
        for (int round = 0; round < 60; round++)
        {
            using RawPeer raw = await RawPeer.ConnectAsync(peer);
            byte[] talk = [.. RawPeer.Bytes(RawPeer.Hello(2, 1, (ChannelKind)random.Next(0, 5))), .. RawPeer.Bytes(Beat(2, 1, 1)), .. new byte[random.Next(50)]];
            for (int i = random.Next(4); i >= 0; i--)
            {
                talk[random.Next(talk.Length)] = (byte)random.Next(256);
            }

            try
            {
                await raw.SendAsync(talk.AsMemory(0, random.Next(talk.Length + 1)));
            }
            catch (IOException)
            {
                // The connection was closed during the write, as expected.
            }
        }

        using RawPeer good = await RawPeer.ConnectAsync(peer);
        Assert.Equal(HelloCode.Ok, (await good.SendHelloAsync(RawPeer.Hello(5, 1))).Code);
        await good.SendAsync(RawPeer.Bytes(Beat(5, 1, 42)));
        Message message;
        do
        {
            message = await peer.Handler.NextMessageAsync();
        }
        while (message.From != 5);
        Assert.Equal(42UL, message.Commit);
        Assert.DoesNotContain(peer.Logged(LogLevel.Error), text => text.Contains("failed to handle data", StringComparison.Ordinal));
    }

    private static Message Beat(ulong from, ulong to, ulong commit) => new() { Type = MessageType.Heartbeat, From = from, To = to, Term = 1, Commit = commit };

    /// <summary>A member answers the hello before it registers the connection, and reads messages after that.</summary>
    private static async Task UntilRegisteredAsync(TestPeer peer, RawPeer raw)
    {
        await raw.SendAsync(RawPeer.Bytes(Beat(2, 1, 1)));
        await peer.Handler.NextMessageAsync();
    }

    private static byte[] Frame(FrameKind kind, byte[] body)
    {
        var buffer = new FrameBuffer();
        buffer.Add(kind, body);
        return buffer.Written.ToArray();
    }

    private static async Task ExpectAsync(TestPeer peer, HelloCode code, PeerHello hello)
    {
        using RawPeer raw = await RawPeer.ConnectAsync(peer);
        HelloAnswer answer = await raw.SendHelloAsync(hello);
        Assert.Equal(code, answer.Code);
        Assert.Equal(peer.Id, answer.MemberId);
        Assert.Equal(TestPeer.Cluster, answer.ClusterId);
        if (code != HelloCode.Ok)
        {
            await raw.UntilClosedAsync();
        }
    }

    private static async Task ExpectClosedAsync(TestPeer peer, byte[] bytes, string reason)
    {
        using RawPeer raw = await RawPeer.ConnectAsync(peer);
        Assert.Equal(HelloCode.Ok, (await raw.SendHelloAsync(RawPeer.Hello(2, 1))).Code);
        await raw.SendAsync(bytes);
        await raw.UntilClosedAsync();
        Assert.Contains(peer.Logged(LogLevel.Warning), text => text.Contains(reason, StringComparison.Ordinal));
    }

    private static async Task<bool> TrySendHelloAsync(TestPeer peer)
    {
        try
        {
            using RawPeer raw = await RawPeer.ConnectAsync(peer);
            await raw.SendAsync(RawPeer.Bytes(RawPeer.Hello(4, 1)));
            return await raw.NextAsync() is not null;
        }
        catch (Exception e) when (e is IOException or SocketException)
        {
            return false;
        }
    }
}
