using WebEtcd.Peers.Protocol;
using WebEtcd.Shared.Foundation;

namespace WebEtcd.Peers.Links;

/// <summary>Settings and services that all links and connections of a transport share.</summary>
/// <param name="Blocks">Simulated partitions.</param>
/// <param name="Stopping">Cancelled when the transport stops.</param>
internal sealed record PeerContext(
    PeerIdentity Self,
    PeerTransportOptions Options,
    IPeerHandler Handler,
    PeerDialer Dialer,
    PartitionSwitches Blocks,
    MonotonicClock Clock,
    ILogger Logger,
    CancellationToken Stopping)
{
    public PeerMeters Meters { get; init; } = new();

    /// <summary>Null outside a playground.</summary>
    public LinkDelays? Delays { get; init; }

    public RecentAddresses Addresses { get; } = new(Handler, Clock.Time, Logger);

    /// <summary>Connects to a member. Throws like <see cref="PeerDialer.DialAsync"/>.</summary>
    /// <exception cref="OtherDirectoryException">The member has lost its data.</exception>
    public async Task<PeerConnection> DialAsync(DialTarget target, ulong peer, ChannelKind channel, int maxPayload, CancellationToken cancellation)
    {
        PeerHello hello = PeerDialer.CreateHello(Self, peer, channel, Options.Release) with
        {
            Directory = Handler.Directory,
            Restore = Handler.Restore,
        };
        if (channel == ChannelKind.Raft)
        {
            UrlClaim own = Handler.OwnUrls ?? new UrlClaim(Options.AdvertisedUrls, Index: 0);
            hello = hello with { Urls = own.Urls, UrlFacts = HelloUrls.Of(own.Index, target.Url) };
        }

        PeerConnection connection = await Dialer.DialAsync(target, hello, maxPayload, cancellation);
        if (Handler.Admit(peer, connection.Directory))
        {
            return connection;
        }

        connection.Dispose();
        throw new OtherDirectoryException(peer);
    }
}
