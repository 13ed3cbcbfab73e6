using System.Net;

namespace WebEtcd.Peers;

internal static partial class PeerLog
{
    [LoggerMessage(1, LogLevel.Information, "connected to peer {Peer:x} at {Url}, release {Software}")]
    public static partial void Connected(ILogger logger, ulong peer, string url, string? software);

    [LoggerMessage(2, LogLevel.Warning, "lost the connection to peer {Peer:x}: {Reason}")]
    public static partial void Lost(ILogger logger, ulong peer, string reason);

    [LoggerMessage(3, LogLevel.Warning, "cannot reach peer {Peer:x} at {Url}: {Reason}; retrying")]
    public static partial void CannotReach(ILogger logger, ulong peer, string url, string reason);

    [LoggerMessage(4, LogLevel.Error, "peer {Peer:x} at {Url} rejects this member: {Reason}; retrying")]
    public static partial void RefusedBy(ILogger logger, ulong peer, string url, string reason);

    [LoggerMessage(5, LogLevel.Error, "rejected a connection of peer {Peer:x} from {Remote}: {Reason}")]
    public static partial void Refused(ILogger logger, ulong peer, EndPoint? remote, string reason);

    [LoggerMessage(6, LogLevel.Warning, "closed a connection from {Remote} on the peer port: {Reason}")]
    public static partial void NotAPeer(ILogger logger, EndPoint? remote, string reason);

    [LoggerMessage(7, LogLevel.Warning, "closed the connection from peer {Peer:x}: {Reason}")]
    public static partial void ClosedInbound(ILogger logger, ulong peer, string reason);

    [LoggerMessage(8, LogLevel.Debug, "the connection from peer {Peer:x} ended: {Reason}")]
    public static partial void InboundEnded(ILogger logger, ulong peer, string reason);

    [LoggerMessage(9, LogLevel.Warning, "dropping messages to peer {Peer:x}: its queue is full with {Messages} messages")]
    public static partial void QueueFull(ILogger logger, ulong peer, int messages);

    [LoggerMessage(10, LogLevel.Error, "a raft message of {Bytes} bytes to peer {Peer:x} exceeds the limit of {Limit}; dropped")]
    public static partial void MessageTooLarge(ILogger logger, ulong peer, int bytes, int limit);

    [LoggerMessage(11, LogLevel.Error, "failed to handle data from peer {Peer:x}; the connection is closed")]
    public static partial void HandlerFailed(ILogger logger, ulong peer, Exception error);

    [LoggerMessage(12, LogLevel.Error, "the link to peer {Peer:x} failed; restarting it")]
    public static partial void LinkFailed(ILogger logger, ulong peer, Exception error);

    [LoggerMessage(13, LogLevel.Error, "call {Method} of peer {Peer:x} failed")]
    public static partial void CallFailed(ILogger logger, ulong peer, PeerMethod method, Exception error);

    [LoggerMessage(14, LogLevel.Error, "cannot accept connections on peer address {Address}; retrying")]
    public static partial void AcceptFailed(ILogger logger, EndPoint? address, Exception error);

    [LoggerMessage(15, LogLevel.Warning, "there are {Count} connections on the peer port, which is the limit; rejecting new ones")]
    public static partial void TooManyConnections(ILogger logger, int count);

    [LoggerMessage(16, LogLevel.Information, "sending a snapshot of {Bytes} bytes at index {Index} to peer {Peer:x}")]
    public static partial void SnapshotStarts(ILogger logger, ulong peer, ulong index, long bytes);

    [LoggerMessage(17, LogLevel.Information, "peer {Peer:x} has installed the snapshot at index {Index}")]
    public static partial void SnapshotDelivered(ILogger logger, ulong peer, ulong index);

    [LoggerMessage(18, LogLevel.Warning, "cannot send the snapshot at index {Index} to peer {Peer:x}: {Reason}")]
    public static partial void SnapshotFailed(ILogger logger, ulong peer, ulong index, string reason);

    [LoggerMessage(19, LogLevel.Warning, "the transfer of a snapshot to peer {Peer:x} was interrupted after {Sent} of {Total} bytes: {Reason}; retrying")]
    public static partial void SnapshotInterrupted(ILogger logger, ulong peer, long sent, long total, string reason);

    [LoggerMessage(20, LogLevel.Information, "receiving a snapshot of {Bytes} bytes at index {Index} from peer {Peer:x}, from byte {Offset}")]
    public static partial void SnapshotArrives(ILogger logger, ulong peer, ulong index, long bytes, long offset);

    [LoggerMessage(21, LogLevel.Error, "rejected a snapshot from peer {Peer:x}")]
    public static partial void SnapshotRejected(ILogger logger, ulong peer, Exception error);

    [LoggerMessage(22, LogLevel.Error, "peer {Peer:x} reports that this member was removed from the cluster")]
    public static partial void Removed(ILogger logger, ulong peer);

    [LoggerMessage(23, LogLevel.Information, "reached peer {Peer:x} at {Address}, since the attempt at its name {Host} has failed")]
    public static partial void UsesFallback(ILogger logger, ulong peer, IPAddress address, string host);

    [LoggerMessage(24, LogLevel.Debug, "cannot reach peer {Peer:x} at {Address} either: {Reason}")]
    public static partial void FallbackFailed(ILogger logger, ulong peer, IPAddress address, string reason);

    [LoggerMessage(28, LogLevel.Debug, "cannot reach peer {Peer:x} at {Url} either, which its hello names: {Reason}")]
    public static partial void ClaimFailed(ILogger logger, ulong peer, string url, string reason);

    [LoggerMessage(25, LogLevel.Warning, "the name {Host} still does not lead to peer {Peer:x} at {Address}; correct it, or a restart may disconnect them")]
    public static partial void NameStaysWrong(ILogger logger, string host, ulong peer, IPAddress? address);

    [LoggerMessage(26, LogLevel.Warning, "cannot keep the addresses of peers on the disk: {Reason}; a start then has only their names")]
    public static partial void AddressesNotKept(ILogger logger, string reason);

    [LoggerMessage(27, LogLevel.Information, "the name {Host} now leads to peer {Peer:x} at {Address}")]
    public static partial void NameConfirmed(ILogger logger, string host, ulong peer, IPAddress? address);

    [LoggerMessage(29, LogLevel.Error, "rejected peer {Peer:x} at {Url}: {Reason}")]
    public static partial void ReleaseTooOld(ILogger logger, ulong peer, string url, string reason);
}
