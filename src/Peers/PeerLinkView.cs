using System.Net;
using WebEtcd.Shared.Observation;

namespace WebEtcd.Peers;

/// <summary>The state of the link to a peer.</summary>
/// <param name="IsConnected">Whether raft messages can be sent.</param>
/// <param name="Since">Time of the last change of <paramref name="IsConnected"/>.</param>
/// <param name="RoundTrip">The latest measured round-trip time; null before the first measurement on the latest connection.</param>
/// <param name="LastHeard">When the peer last sent data on any connection; null if it never did.</param>
/// <param name="QueuedMessages">Number of raft messages that wait to be sent.</param>
/// <param name="Snapshot">Progress of the snapshot that is being sent; null while no snapshot is sent.</param>
/// <param name="Version">Software version of the peer; null before the first connection.</param>
internal sealed record PeerLinkView(
    ulong MemberId,
    bool IsConnected,
    DateTimeOffset Since,
    TimeSpan? RoundTrip,
    DateTimeOffset? LastHeard,
    int QueuedMessages,
    SnapshotProgress? Snapshot,
    string? Version)
{
    /// <summary>Of the present connection.</summary>
    public RecentPings Pings { get; init; } = RecentPings.None;

    /// <summary>Set if the peer has refused the last attempt to connect, because it is in another cluster.</summary>
    public PeerRefusal? Refusal { get; init; }

    /// <summary>Why the latest attempts to connect have failed; null while connected, and before the first attempt.</summary>
    public DialFailure? Failure { get; init; }

    /// <summary>The snapshots that were lately sent one after the other; null if none was.</summary>
    public SnapshotSeries? SnapshotSeries { get; init; }

    /// <summary>The snapshot that is being sent, or else the last one; null if none was.</summary>
    public TransferView? Transfer { get; init; }

    /// <summary>Whether the peer is dialed by a host name, for which a cache can have an old address.</summary>
    public bool HasName { get; init; }

    /// <summary>The URL of the connection for raft messages; null while disconnected.</summary>
    public Uri? Url { get; init; }

    public InboundState Inbound { get; init; }

    /// <summary>What the peer's open connection says about URLs.</summary>
    public HelloUrls InboundUrls { get; init; } = HelloUrls.None;

    /// <summary>Null unless the peer is connected under a host name.</summary>
    public PeerLocation? Location { get; init; }
}

/// <summary>The address at which a member is reached under a URL. The host name of the URL may lead elsewhere.</summary>
internal sealed record PeerLocation(ulong MemberId, Uri Url, IPAddress Address);

/// <summary>The connection on which a peer sends raft messages to this member.</summary>
internal enum InboundState
{
    None,
    Open,
}

/// <param name="ClusterId">The cluster of the process that has refused this member.</param>
/// <param name="IsForced">Whether it has left this member's cluster with --force-new-cluster.</param>
internal sealed record PeerRefusal(ulong ClusterId, bool IsForced);

/// <param name="Count">The transfers that have begun, each soon after the end of the one before.</param>
/// <param name="LastFailure">Why the last transfer that has ended has failed; null if it was delivered.</param>
internal sealed record SnapshotSeries(int Count, string? LastFailure);

/// <summary>Progress of a transfer in bytes. Data that the receiver has from an earlier attempt counts as sent.</summary>
internal sealed record SnapshotProgress(long Sent, long Total);
