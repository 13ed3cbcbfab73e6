using System.Net;
using System.Net.Sockets;
using WebEtcd.Peers.Protocol;
using WebEtcd.Peers.Tests.Fakes;
using WebEtcd.Shared.Observation;
using WebEtcd.Testing;

namespace WebEtcd.Peers.Tests;

/// <summary>A pong returns the time of its ping, so the test chooses each round trip without waiting for it.</summary>
public sealed class LoadedPingTests
{
    private const int ValueBytes = 200_000;

    [Theory]
    [InlineData(ValueBytes / 2, 1)]
    [InlineData(ValueBytes, 2)]
    public async Task Late_pings_raise_the_distance_only_if_no_entries_were_under_way(int receivedBytes, int distanceHours)
    {
        using var listener = new TcpListener(IPAddress.Loopback, 0);
        listener.Start();
        await using var sender = new TestPeer(1, new PeerTransportOptions { DialTimeout = Patience.Long, SilenceLimit = Patience.Long });
        sender.Transport.SetPeers([new PeerAddress(2, [new Uri($"http://{listener.LocalEndpoint}")])]);
        using RawPeer receiver = await RawPeer.AcceptAsync(listener.Server, 2);
        await sender.UntilAsync(links => links[0].IsConnected);
        sender.Transport.Send([sender.Append(2, 1, new byte[ValueBytes])]);
        while (await receiver.NextAsync() is { Kind: not FrameKind.Message })
        {
        }

        var answers = new FrameBuffer();
        AddPong(answers, sender.Time, hours: 1);
        LinkFrames.Write(answers, FrameKind.Received, receivedBytes);
        for (int ping = 0; ping < LinkView.PingWindow; ping++)
        {
            AddPong(answers, sender.Time, hours: 2);
        }

        AddPong(answers, sender.Time, hours: 3);
        await receiver.SendAsync(answers.Written);
        await Patience.UntilAsync(() => sender.Transport.Links[0].RoundTrip?.Hours == 3);

        RecentPings pings = sender.Transport.Links[0].Pings;
        Assert.Equal(distanceHours, pings.Min?.Hours);
        Assert.Equal(2, pings.Median?.Hours);
    }

    private static void AddPong(FrameBuffer buffer, TimeProvider time, int hours) =>
        LinkFrames.Write(buffer, FrameKind.Pong, time.GetTimestamp() - (hours * 3600 * time.TimestampFrequency));
}
