using WebEtcd.Raft;
using WebEtcd.Shared.Errors;

namespace WebEtcd.Peers;

/// <summary>
/// The node's side of the transport. Called concurrently on network threads. Every method returns at once, except <see cref="ServeAsync"/>, the methods that
/// use snapshots or addresses, and <see cref="Admit"/> for a member that connects for the first time.
/// </summary>
internal interface IPeerHandler
{
    /// <summary>This member's own data directory.</summary>
    DirectoryClaim Directory { get; }

    /// <summary>This member's peer URLs by its own data. Null if it has no record yet; its hellos then name the advertised URLs.</summary>
    UrlClaim? OwnUrls { get; }

    /// <summary>The last entry that this member has applied. A peer's <see cref="UrlClaim"/> counts only beyond it.</summary>
    ulong AppliedIndex { get; }

    /// <summary>The arguments of the restore that has made the member's data directory; empty if none has. Only for messages.</summary>
    string Restore => "";

    /// <summary>
    /// Whether to communicate with a member that has this data directory. Called before any message from the member is handled. When a member connects for the
    /// first time, its directory is stored durably before the method returns.
    /// </summary>
    bool Admit(ulong memberId, DirectoryClaim directory);

    /// <summary>Called when a peer rejects this member because this member had another data directory before.</summary>
    /// <param name="peerCopy">The peer's <see cref="DescribeCopy"/>.</param>
    void DirectoryRejected(ulong peerId, string peerCopy);

    /// <summary>Called when this process rejects a hello, with the member that the caller has expected at this address.</summary>
    void ReportSought(PeerIdentity member)
    {
    }

    /// <summary>How far this member's data has come, for a peer whose directory it rejects; empty if unknown. Only for messages.</summary>
    string DescribeCopy() => "";

    /// <summary>Returns what <see cref="WriteAddresses"/> has stored, also before a restart. Waits for the disk.</summary>
    byte[] ReadAddresses() => [];

    /// <summary>Stores the transport's note of where it has reached its peers. Waits for the disk; a failure does not stop the node.</summary>
    void WriteAddresses(byte[] content)
    {
    }

    /// <summary>
    /// Handles a raft message. The transport has checked its cluster, sender and receiver. While the node is short of memory, it may block
    /// for a heartbeat interval, which slows the sender down.
    /// </summary>
    void Receive(Message message);

    /// <summary>Called when this member has connected to a peer, so that messages reach it again.</summary>
    void ReportConnected(ulong memberId);

    /// <summary>Called when messages to a peer were lost: once for each lost connection, and once each time its queue becomes full.</summary>
    void ReportUnreachable(ulong memberId);

    /// <summary>
    /// Called when every address of a peer refuses connections, each time this happens. The host lives and no process listens, so the peer has very likely ended.
    /// </summary>
    void ReportEnded(ulong memberId);

    /// <summary>Called when a snapshot was sent to a member, or could not be sent.</summary>
    void ReportSnapshot(ulong memberId, bool delivered);

    /// <summary>Called before <see cref="ReportSnapshot"/> if the receiver has rejected the snapshot, which may be damaged.</summary>
    void ReportSnapshotRejected()
    {
    }

    bool IsRemoved(ulong memberId);

    /// <summary>Whether this member has removed a member by --force-new-cluster, and not by the vote of a quorum.</summary>
    bool IsForcedOut(ulong memberId) => false;

    /// <summary>
    /// Called when a member that is not in the peer list connects. That member may have joined while this one was down, and may be the leader: without its URLs
    /// this member cannot respond to its appends.
    /// </summary>
    void Introduce(PeerAddress member);

    /// <summary>Called when a peer reports that this member was removed from the cluster.</summary>
    void RemovedFromCluster(ulong peerId);

    /// <summary>Serves a call. <paramref name="fromMemberId"/> is 0 for a process that is not a member yet.</summary>
    /// <exception cref="EtcdException">The error is sent to the caller.</exception>
    Task<ReadOnlyMemory<byte>> ServeAsync(ulong fromMemberId, PeerMethod method, ReadOnlyMemory<byte> request, CancellationToken cancellation);

    /// <summary>Tries to take a newer snapshot. Await this task, with a short timeout, before calling <see cref="OpenSnapshot"/>.</summary>
    Task RefreshSnapshotAsync();

    /// <summary>Opens a snapshot of this index or of a later index; null if this member has no such snapshot. The data is kept until the result is disposed.</summary>
    ISnapshotSource? OpenSnapshot(ulong index);

    /// <summary>Begins to receive a snapshot, or resumes a snapshot that was received in part.</summary>
    ISnapshotSink BeginReceive(SnapshotHeader header);
}

/// <summary>The identity of a member's data directory, as the member reports it to others.</summary>
/// <param name="Id">Identity of the directory; 0 from releases without identities.</param>
/// <param name="IsNew">True until the directory contains a committed entry, or any entry from a leader.</param>
internal readonly record struct DirectoryClaim(ulong Id, bool IsNew);

/// <summary>A snapshot to send, whose bytes do not change until it is disposed. Not thread-safe.</summary>
internal interface ISnapshotSource : IDisposable
{
    /// <summary>The last entry that it contains, which can be later than the one that Raft has asked for.</summary>
    ulong Index { get; }

    /// <summary>Description of the data for the receiver's store; at most 64 MiB.</summary>
    ReadOnlyMemory<byte> Manifest { get; }

    /// <summary>Size of the data in bytes.</summary>
    long Length { get; }

    /// <summary>Returns the number of bytes read: at least one while the offset is below <see cref="Length"/>.</summary>
    int Read(long offset, Span<byte> target);
}

/// <summary>
/// Stores a snapshot while it is received. Not thread-safe. If the connection is lost, the sink is disposed before it is complete, and keeps the received data
/// for the next attempt.
/// </summary>
internal interface ISnapshotSink : IDisposable
{
    /// <summary>Bytes received so far, including earlier attempts.</summary>
    long Received { get; }

    /// <summary>Writes bytes at <paramref name="offset"/>, which equals <see cref="Received"/>.</summary>
    void Write(long offset, ReadOnlySpan<byte> data);

    /// <summary>Verifies the data and passes <paramref name="snapshotMessage"/> to Raft. The result is sent to the sender.</summary>
    Task CompleteAsync(Message snapshotMessage);
}

/// <summary>Sent before the data of a snapshot.</summary>
/// <param name="Raft">The raft message of type Snapshot, with the index and term of the snapshot.</param>
/// <param name="Manifest">Description of the data for the receiver's store; opaque to the transport.</param>
/// <param name="Length">Size of the data in bytes.</param>
internal sealed record SnapshotHeader(Message Raft, ReadOnlyMemory<byte> Manifest, long Length);
