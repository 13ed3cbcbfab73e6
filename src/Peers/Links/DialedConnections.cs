using WebEtcd.Peers.Protocol;

namespace WebEtcd.Peers.Links;

/// <summary>
/// Opens all connections to one peer, and closes each of them as soon as its URL is outdated. The process at an old URL may be an outdated
/// copy of the member. Thread-safe.
/// </summary>
internal sealed class DialedConnections(ulong peer, PeerUrls urls, PeerContext context)
{
    private const string Moved = "the peer has moved";

    private readonly Lock _gate = new();
    private readonly List<(DialTarget Target, PeerConnection Connection)> _open = [];

    /// <summary>Throws like <see cref="PeerContext.DialAsync"/>, and also if the URL has become outdated during the dial.</summary>
    public async Task<PeerConnection> DialAsync(DialTarget target, ChannelKind channel, int maxPayload, CancellationToken cancellation)
    {
        PeerConnection connection = await context.DialAsync(target, peer, channel, maxPayload, cancellation);
        lock (_gate)
        {
            // A change of the URLs either comes before this check, or finds the connection in the list.
            if (IsCurrent(target))
            {
                _open.Add((target, connection));
                return connection;
            }
        }

        connection.Dispose();
        throw new IOException(Moved);
    }

    /// <summary>Call it after each change of the members, and periodically, because a claim ends with an applied index.</summary>
    public void CloseOutdated()
    {
        PeerConnection[] outdated;
        lock (_gate)
        {
            _open.RemoveAll(open => open.Connection.IsClosed);
            outdated = [.. _open.Where(open => !IsCurrent(open.Target)).Select(open => open.Connection)];
        }

        Array.ForEach(outdated, connection => connection.Abort(Moved));
    }

    private bool IsCurrent(DialTarget target) => urls.Contains(target.Url) || context.Handler.AppliedIndex < target.ClaimIndex;
}
