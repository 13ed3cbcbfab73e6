using System.Net.Sockets;

namespace WebEtcd.Peers.Protocol;

/// <summary>Recognizes exceptions after which only the connection must be closed.</summary>
internal static class PeerFailure
{
    public static bool IsConnectionLoss(Exception e) =>
        e is IOException or SocketException or ObjectDisposedException or OperationCanceledException or PeerProtocolException;
}

/// <summary>The other side violates the protocol, so the connection is closed.</summary>
internal sealed class PeerProtocolException(string message) : Exception(message);

/// <summary>The other member rejected this member.</summary>
internal sealed class PeerRefusedException(HelloAnswer answer, string reason) : Exception(reason)
{
    public HelloAnswer Answer { get; } = answer;
}

/// <summary>The member has another data directory than before, so nothing is exchanged with it.</summary>
internal sealed class OtherDirectoryException(ulong memberId) : IOException($"member {memberId:x} had another data directory before");

/// <summary>The member runs a release that is too old, so nothing is exchanged with it.</summary>
internal sealed class OldReleaseException(string reason) : IOException(reason);
