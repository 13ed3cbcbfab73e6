using System.Diagnostics;
using WebEtcd.Peers.Protocol;
using WebEtcd.Peers.Tests.Fakes;
using WebEtcd.Testing;

namespace WebEtcd.Peers.Tests;

/// <summary>The slow links of a playground. Times have only lower bounds, which a busy machine cannot break.</summary>
public sealed class LinkDelayTests
{
    private static readonly TimeSpan OneWay = TimeSpan.FromMilliseconds(50);

    [Fact]
    [Trait(Gate.Trait, Gate.Only)]
    public async Task Pings_calls_and_raft_messages_of_open_connections_are_delayed_and_keep_their_order()
    {
        var delays = new LinkDelays();
        var withoutBypass = new PeerTransportOptions { DialTimeout = Patience.Long, BypassTime = TimeSpan.Zero };
        await using var a = new TestPeer(1, withoutBypass, delays: delays);
        await using var b = new TestPeer(2, delays: delays);
        await TestPeer.ConnectAsync(a, b);
        b.Handler.Serve = (_, _, request, _) => Task.FromResult<ReadOnlyMemory<byte>>(request.ToArray());
        await a.Transport.CallAsync(2, PeerMethod.HashKv, default, default).Soon();

        delays.Set(sender => sender is 1 or 2 ? OneWay : TimeSpan.Zero);
        var clock = Stopwatch.StartNew();
        await a.Transport.CallAsync(2, PeerMethod.HashKv, default, default).Soon();
        Assert.True(clock.Elapsed >= 2 * OneWay, $"the call took {clock.Elapsed}");

        clock.Restart();
        a.Transport.Send([a.Heartbeat(2, commit: 1), a.Append(2, index: 7, new byte[3 << 20]), a.Heartbeat(2, commit: 2)]);
        Assert.Equal(1UL, (await b.Handler.NextMessageAsync()).Commit);
        Assert.True(clock.Elapsed >= OneWay, $"the message took {clock.Elapsed}");

        delays.Set(_ => TimeSpan.Zero);
        a.Transport.Send([a.Heartbeat(2, commit: 3)]);
        Assert.Equal(3 << 20, (await b.Handler.NextMessageAsync()).Entries[0].Data.Length);
        Assert.Equal(2UL, (await b.Handler.NextMessageAsync()).Commit);
        Assert.Equal(3UL, (await b.Handler.NextMessageAsync()).Commit);

        delays.Set(_ => OneWay);
        await b.UntilAsync(links => links[0].RoundTrip >= 2 * OneWay);
    }

    [Fact]
    public async Task The_end_of_a_member_is_noticed_over_a_slow_link()
    {
        var delays = new LinkDelays();
        delays.Set(_ => OneWay);
        await using var a = new TestPeer(1, delays: delays);
        await using var b = new TestPeer(2, delays: delays);
        await TestPeer.ConnectAsync(a, b);
        await b.DisposeAsync();
        Assert.Equal(2UL, await a.Handler.NextEndedAsync());
    }
}
