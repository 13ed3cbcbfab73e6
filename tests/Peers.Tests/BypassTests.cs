using Microsoft.Extensions.Logging;
using WebEtcd.Peers.Protocol;
using WebEtcd.Peers.Tests.Fakes;
using WebEtcd.Raft;
using WebEtcd.Testing;

namespace WebEtcd.Peers.Tests;

public sealed class BypassTests
{
    private const int ValueBytes = 32 << 20;
    private const int RationBytes = 8 << 10;

    private static readonly PeerTransportOptions Patient = new() { DialTimeout = Patience.Long, SilenceLimit = Patience.Long };

    [Theory]
    [InlineData(MessageType.Heartbeat)]
    [InlineData(MessageType.HeartbeatResponse)]
    [InlineData(MessageType.ReadIndex)]
    [InlineData(MessageType.ReadIndexResponse)]
    public async Task A_heartbeat_or_a_read_overtakes_a_large_value_that_arrives_and_no_proposal_does(MessageType type)
    {
        var streams = new RationedStreams();
        await using var a = new TestPeer(1, Patient);
        await using var b = new TestPeer(2, Patient, streams);
        await TestPeer.ConnectAsync(a, b);
        streams.Restrict();
        a.Transport.Send([a.Append(2, 1, new byte[ValueBytes])]);

        int proposals = 0;
        await Patience.UntilAsync(() =>
        {
            streams.Allow(RationBytes);
            a.Transport.Send([Small(MessageType.Propose), Small(type)]);
            proposals++;
            return b.Handler.MessagesWaiting > 0;
        });
        Assert.Equal(type, (await b.Handler.NextMessageAsync()).Type);

        streams.Allow(2L * ValueBytes);
        a.Transport.Send([Small(MessageType.TimeoutNow)]);
        var rest = new List<MessageType>();
        while ((await b.Handler.NextMessageAsync()).Type is var next and not MessageType.TimeoutNow)
        {
            rest.Add(next);
        }

        Assert.Equal([MessageType.Append, .. Enumerable.Repeat(MessageType.Propose, proposals)], rest.Where(one => one != type));
    }

    [Fact]
    public async Task A_discarded_backlog_never_arrives_and_later_messages_do()
    {
        var streams = new RationedStreams();
        await using var a = new TestPeer(1, Patient);
        await using var b = new TestPeer(2, Patient, streams);
        await TestPeer.ConnectAsync(a, b);
        await a.Handler.NextConnectedAsync();
        streams.Restrict();
        a.Transport.Send([a.Append(2, 1, new byte[ValueBytes]), a.Append(2, 2, [1])]);

        a.Transport.DiscardUnsent("a test");
        streams.Allow(2L * ValueBytes);
        await a.Handler.NextConnectedAsync();
        a.Transport.Send([Small(MessageType.TimeoutNow)]);
        Assert.Equal(MessageType.TimeoutNow, (await b.Handler.NextMessageAsync()).Type);
    }

    [Fact]
    [Trait(Gate.Trait, Gate.Only)]
    public async Task No_heartbeat_overtakes_a_value_that_does_not_arrive()
    {
        var streams = new RationedStreams();
        await using var a = new TestPeer(1, new PeerTransportOptions { DialTimeout = Patience.Long, SilenceLimit = TimeSpan.FromSeconds(2) });
        await using var b = new TestPeer(2, Patient, streams);
        await TestPeer.ConnectAsync(a, b);
        await a.Transport.CallAsync(2, PeerMethod.Observe, default, default).Soon();
        streams.Restrict();
        a.Transport.Send([a.Append(2, 1, new byte[1 << 20])]);

        // The next connection would deliver heartbeats again, so the test sends none after the first one is lost.
        await Patience.UntilAsync(() =>
        {
            if (a.Handler.UnreachableWaiting > 0)
            {
                return true;
            }

            a.Transport.Send([a.Heartbeat(2, 1)]);
            return false;
        });

        Assert.Contains(a.Logged(LogLevel.Warning), text => text.Contains("silent", StringComparison.Ordinal));
        Assert.Equal(0, b.Handler.MessagesWaiting);
    }

    [Fact]
    [Trait(Gate.Trait, Gate.Only)]
    public async Task A_value_that_takes_longer_than_the_silence_limit_keeps_its_connection()
    {
        var quick = new PeerTransportOptions
        {
            DialTimeout = Patience.Long, PingInterval = TimeSpan.FromMilliseconds(20), SilenceLimit = TimeSpan.FromSeconds(1),
        };
        var streams = new RationedStreams();
        await using var a = new TestPeer(1, quick);
        await using var b = new TestPeer(2, Patient, streams);
        await TestPeer.ConnectAsync(a, b);
        streams.Restrict();
        a.Transport.Send([a.Append(2, 1, new byte[250 * RationBytes])]);

        await Patience.UntilAsync(() =>
        {
            streams.Allow(RationBytes);
            return b.Handler.MessagesWaiting + a.Handler.UnreachableWaiting > 0;
        });

        Assert.Equal(0, a.Handler.UnreachableWaiting);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Only_a_sender_that_asks_for_reports_gets_them(bool asks)
    {
        await using var peer = new TestPeer(1, Patient);
        using RawPeer raw = await RawPeer.ConnectAsync(peer);
        await raw.SendHelloAsync(RawPeer.Hello(2, 1));
        await raw.SendAsync(Ping(asks));
        Assert.Equal(FrameKind.Pong, (await raw.NextAsync())?.Kind);

        var append = new Message
        {
            Type = MessageType.Append, From = 2, To = 1, Term = 1, Entries = [new Entry(1, 1, EntryType.Normal, new byte[200_000])],
        };
        await raw.SendAsync(RawPeer.Bytes(append));
        await peer.Handler.NextMessageAsync();
        await raw.SendAsync(Ping(asks));

        Assert.Equal(asks ? FrameKind.Received : FrameKind.Pong, (await raw.NextAsync())?.Kind);
    }

    [Theory]
    [InlineData(MessageType.Propose, 2)]
    [InlineData(MessageType.Append, 2)]
    [InlineData(MessageType.Heartbeat, 3)]
    public async Task Other_messages_and_other_senders_end_the_connection_for_calls(MessageType type, ulong from)
    {
        await using var peer = new TestPeer(1, Patient);
        using RawPeer raw = await RawPeer.ConnectAsync(peer);
        await raw.SendHelloAsync(RawPeer.Hello(2, 1, ChannelKind.Call));

        await raw.SendAsync(Copy(new Message { Type = type, From = from, To = 1, Term = 1 }));

        await raw.UntilClosedAsync();
        Assert.Equal(0, peer.Handler.MessagesWaiting);
    }

    [Fact]
    public async Task A_process_that_is_no_member_cannot_send_a_copy()
    {
        await using var peer = new TestPeer(1, Patient);
        using RawPeer raw = await RawPeer.ConnectAsync(peer);
        Assert.Equal(HelloCode.Ok, (await raw.SendHelloAsync(RawPeer.Hello(0, 0, ChannelKind.Call, cluster: 0))).Code);

        await raw.SendAsync(Copy(new Message { Type = MessageType.ReadIndex, From = 2, To = 1, Term = 1 }));

        await raw.UntilClosedAsync();
        Assert.Equal(0, peer.Handler.MessagesWaiting);
    }

    [Fact]
    public async Task A_member_whose_directory_has_changed_cannot_send_a_copy()
    {
        await using var peer = new TestPeer(1, Patient);
        using RawPeer raw = await RawPeer.ConnectAsync(peer);
        await raw.SendHelloAsync(RawPeer.Hello(2, 1, ChannelKind.Call));
        var heartbeat = new Message { Type = MessageType.Heartbeat, From = 2, To = 1, Term = 1 };
        await raw.SendAsync(Copy(heartbeat));
        await peer.Handler.NextMessageAsync();

        peer.Handler.Directories[2] = 77;
        await raw.SendAsync(Copy(heartbeat));

        await raw.UntilClosedAsync();
        Assert.Equal(0, peer.Handler.MessagesWaiting);
    }

    private static Message Small(MessageType type) => new() { Type = type, From = 1, To = 2, Term = 1 };

    private static ReadOnlyMemory<byte> Copy(Message message)
    {
        var buffer = new FrameBuffer();
        NumberedFrame.Write(buffer, FrameKind.Message, 0, 0, MessageCodec.Encode(message));
        return buffer.Written;
    }

    private static ReadOnlyMemory<byte> Ping(bool asksForReports)
    {
        var buffer = new FrameBuffer();
        if (asksForReports)
        {
            LinkFrames.WritePing(buffer, 1);
        }
        else
        {
            LinkFrames.Write(buffer, FrameKind.Ping, 1);
        }

        return buffer.Written;
    }
}
