using WebEtcd.Peers.Protocol;
using WebEtcd.Raft;

namespace WebEtcd.Peers.Links;

/// <summary>Checks the raft messages of one peer, on whichever connection they arrive.</summary>
internal sealed class InboundMessages(PeerHello hello, PeerContext context)
{
    /// <summary>
    /// The messages that may also be sent on the connection for calls. Raft allows them to arrive twice and out of order.
    /// A proposal that arrived twice would be applied twice.
    /// </summary>
    public static bool MayBypass(MessageType type) =>
        type is MessageType.Heartbeat or MessageType.HeartbeatResponse or MessageType.ReadIndex or MessageType.ReadIndexResponse;

    /// <exception cref="OtherDirectoryException">
    /// An entry applied after the handshake has recorded another directory for the peer. The peer gets the reason at its next handshake.
    /// </exception>
    public void RequireKnownDirectory()
    {
        if (!context.Handler.Admit(hello.From, hello.Directory))
        {
            throw new OtherDirectoryException(hello.From);
        }
    }

    /// <summary>Returns a message that does not refer to the receive buffer.</summary>
    /// <exception cref="PeerProtocolException">The message is malformed, or does not belong on this connection.</exception>
    public Message Decode(ReadOnlyMemory<byte> body)
    {
        if (!MessageCodec.TryDecode(body, out Message? message, out string? error))
        {
            throw new PeerProtocolException($"malformed raft message: {error}");
        }

        if ((message!.From != hello.From && !CanBeForwarded(message.Type)) || message.To != context.Self.MemberId)
        {
            throw new PeerProtocolException(
                $"a raft message from {message.From:x} to {message.To:x} on the connection from {hello.From:x} to {context.Self.MemberId:x}");
        }

        if (hello.Channel == ChannelKind.Call && !MayBypass(message.Type))
        {
            throw new PeerProtocolException($"a raft message of type {message.Type} on the connection for calls");
        }

        if (message.Type == MessageType.Snapshot)
        {
            throw new PeerProtocolException("a snapshot on the connection for raft messages");
        }

        PayloadCopier.Detach(message);
        return message;
    }

    /// <summary>Messages that a follower forwards to the leader. A forwarded message keeps the id of its original sender.</summary>
    private static bool CanBeForwarded(MessageType type) => type is MessageType.Propose or MessageType.ReadIndex or MessageType.TransferLeader;
}
