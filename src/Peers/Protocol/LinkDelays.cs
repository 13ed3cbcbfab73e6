using WebEtcd.Shared.Connections;

namespace WebEtcd.Peers.Protocol;

/// <summary>
/// Simulated distance: this node reads all that a member sends it later, on every kind of connection. Only the nodes of a playground have this object.
/// Writes are never held back, so the raft thread still knows whether one can block.
/// </summary>
internal sealed class LinkDelays
{
    private volatile Func<ulong, TimeSpan> _delayFrom = static _ => TimeSpan.Zero;

    public TimeSpan From(ulong memberId) => _delayFrom(memberId);

    /// <summary>Also applies to open connections.</summary>
    /// <param name="delayFrom">Called by the readers of all connections, at each read.</param>
    public void Set(Func<ulong, TimeSpan> delayFrom) => _delayFrom = delayFrom;

    /// <summary>Returns the stream from which to read a connection.</summary>
    /// <param name="sender">The member at the other end; 0 before its hello.</param>
    public Stream Apply(Stream connection, Func<ulong> sender) => new DelayedStream(connection, () => new LinkSpeed(From(sender())), TimeProvider.System);
}
