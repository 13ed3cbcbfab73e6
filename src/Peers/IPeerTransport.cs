using System.Net.Sockets;
using WebEtcd.Raft;
using WebEtcd.Shared.Errors;

namespace WebEtcd.Peers;

/// <summary>Sends messages and calls to other members.</summary>
internal interface IPeerTransport : IAsyncDisposable
{
    /// <summary>Begins to accept connections of peers. Call once.</summary>
    void Start();

    /// <summary>
    /// Sets the list of members, voters and learners, and starts, stops or redials links accordingly. Cheap if nothing has changed.
    /// All connections to a URL that a member no longer has are closed.
    /// </summary>
    void SetPeers(IReadOnlyList<PeerAddress> peers);

    /// <summary>
    /// Sends raft messages. Raft thread only; never blocks. Drops messages to a peer that is unknown, disconnected or has a full queue, and reports
    /// disconnected peers and full queues to the handler. A message of type Snapshot starts the transfer of a snapshot.
    /// </summary>
    void Send(IReadOnlyList<Message> messages);

    /// <summary>
    /// Calls another member. There is no timeout except <paramref name="cancellation"/> while the member is alive. The call fails within seconds if the member
    /// does not respond to pings. Use it through <see cref="PeerQuestions.AskAsync"/>.
    /// </summary>
    /// <exception cref="EtcdException">The member returned an error. If the member cannot be reached, the code is Unavailable.</exception>
    /// <exception cref="OperationCanceledException">The call was cancelled.</exception>
    Task<ReadOnlyMemory<byte>> CallAsync(ulong memberId, PeerMethod method, ReadOnlyMemory<byte> request, CancellationToken cancellation);

    /// <summary>
    /// Discards the raft messages that have not left this machine, also those in the send buffers of the system.
    /// Their connections are reset and dialled again. Raft thread only.
    /// </summary>
    void DiscardUnsent(string reason);

    bool IsConnected(ulong memberId);

    IReadOnlyList<PeerLinkView> Links { get; }

    /// <summary>
    /// Simulates a network partition, for experiments: silently drops everything that this node sends to a member (<paramref name="outbound"/>) or receives
    /// from it (<paramref name="inbound"/>), including calls and snapshots.
    /// </summary>
    void SetBlocked(ulong memberId, bool inbound, bool outbound);
}

/// <summary>A member and its peer URLs. If one URL fails, the next is tried.</summary>
internal sealed record PeerAddress(ulong MemberId, IReadOnlyList<Uri> Urls);

/// <summary>This member's ids. Both are 0 for a process that is not a member yet.</summary>
internal readonly record struct PeerIdentity(ulong ClusterId, ulong MemberId);

/// <summary>
/// Creates the stream over a connected socket, with or without encryption. The stream owns the socket, supports one reader and one writer at a time, and makes
/// both fail when it is disposed. The caller sets the timeouts of the socket, and calls on a thread that may block.
/// </summary>
internal interface IPeerStreamFactory
{
    Stream OpenClient(Socket socket, Uri url);

    Stream OpenServer(Socket socket);
}
