using System.Net;

namespace WebEtcd.Peers;

/// <summary>Limits and timeouts of the transport between members.</summary>
internal sealed class PeerTransportOptions
{
    /// <summary>Version of this program. Other members put it into their logs.</summary>
    public string Release { get; init; } = "";

    /// <summary>The peer URLs in the settings of this process. Peers dial its address only in place of one of these.</summary>
    public IReadOnlyList<Uri> AdvertisedUrls { get; init; } = [];

    /// <summary>Returns the addresses of a host name.</summary>
    public Func<string, CancellationToken, Task<IPAddress[]>> Lookup { get; init; } = Dns.GetHostAddressesAsync;

    /// <summary>Maximum number of raft messages queued for one peer. Default: 4096.</summary>
    public int QueueMessages { get; init; } = 4096;

    /// <summary>Maximum size of the raft messages queued for one peer. An empty queue accepts a message of any size. Default: 64 MiB.</summary>
    public long QueueBytes { get; init; } = 64L << 20;

    /// <summary>Largest frame with a raft message in bytes. Default: 64 MiB for the entries and 64 KiB for the other fields.</summary>
    public int MaxRaftFrameBytes { get; init; } = (64 << 20) + (64 << 10);

    /// <summary>Largest request or response of a call in bytes. Default: 2 MiB.</summary>
    public int MaxCallBytes { get; init; } = 2 << 20;

    /// <summary>Maximum number of concurrent calls on one connection; further calls are rejected. Default: 1024.</summary>
    public int MaxCallsInFlight { get; init; } = 1024;

    /// <summary>Maximum number of open connections from peers; further connections are closed at once. Default: 256.</summary>
    public int MaxConnections { get; init; } = 256;

    /// <summary>Maximum rate at which a snapshot is sent to one peer, in bytes per second; 0 for no limit. Default: 256 MiB.</summary>
    public long SnapshotBytesPerSecond { get; init; } = 256L << 20;

    /// <summary>Time between two pings of a link. Default: 1 s.</summary>
    public TimeSpan PingInterval { get; init; } = TimeSpan.FromSeconds(1);

    /// <summary>A connection that receives no data for this long is closed. Default: 5 s.</summary>
    public TimeSpan SilenceLimit { get; init; } = TimeSpan.FromSeconds(5);

    /// <summary>How long heartbeats bypass a backlog after it has last moved. The node sets its election timeout. Default: 1 s.</summary>
    public TimeSpan BypassTime { get; init; } = TimeSpan.FromSeconds(1);

    /// <summary>Limit for connecting, including the hello. Default: 2 s.</summary>
    public TimeSpan DialTimeout { get; init; } = TimeSpan.FromSeconds(2);

    /// <summary>Limit for connecting, without the handshake, while another address of the peer waits for its turn. Default: 500 ms.</summary>
    public TimeSpan ShortConnectTimeout { get; init; } = TimeSpan.FromMilliseconds(500);

    /// <summary>Delay after the first failed dial; doubles up to <see cref="MaxBackoff"/>. Default: 50 ms.</summary>
    public TimeSpan MinBackoff { get; init; } = TimeSpan.FromMilliseconds(50);

    /// <summary>Longest delay between two dials, without jitter. Default: 1 s.</summary>
    public TimeSpan MaxBackoff { get; init; } = TimeSpan.FromSeconds(1);

    /// <summary>How long an interrupted transfer of a snapshot is retried without progress before it fails. Default: 30 s.</summary>
    public TimeSpan SnapshotRetryTime { get; init; } = TimeSpan.FromSeconds(30);

    /// <summary>A connection for calls that is unused for this long is closed. Default: 60 s.</summary>
    public TimeSpan CallIdleTime { get; init; } = TimeSpan.FromSeconds(60);
}
