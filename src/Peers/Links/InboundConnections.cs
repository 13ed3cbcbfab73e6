using System.Net;
using System.Net.Sockets;
using WebEtcd.Peers.Protocol;

namespace WebEtcd.Peers.Links;

/// <summary>All connections that peers opened to this member. Limits their number, and closes them when they are dead or their member was removed.</summary>
internal sealed class InboundConnections(PeerContext context, IPeerStreamFactory streams, Func<ulong, PeerLink?> findLink)
{
    private readonly Lock _gate = new();
    private readonly HashSet<InboundConnection> _connections = [];
    private readonly LogDeduplicator<string> _loggedProtocolErrors = new();
    private bool _closed;
    private bool _hasLoggedLimit;

    public ReceiveSlot SnapshotSlot { get; } = new();

    /// <summary>The last logged reason for rejecting each member, so that repeated attempts are not logged again.</summary>
    public LogDeduplicator<ulong> LoggedRejections { get; } = new();

    /// <summary>Takes ownership of the socket.</summary>
    public void Accept(Socket socket)
    {
        if (TryAdd(socket) is { } connection)
        {
            connection.Start();
        }
        else
        {
            socket.Dispose();
        }
    }

    /// <summary>
    /// Called after the handshake. Closes older connections that the member opened for the same purpose. Connections for snapshots are left to
    /// <see cref="SnapshotSlot"/>, which allows one at a time.
    /// </summary>
    public void HandshakeCompleted(InboundConnection connection, PeerHello hello)
    {
        if (hello.From == 0 || hello.Channel == ChannelKind.Snapshot)
        {
            return;
        }

        foreach (InboundConnection other in CopyConnections())
        {
            if (other != connection && other.Hello is { } older && older.Channel == hello.Channel && older.From == hello.From)
            {
                other.Abort("the peer has opened a new one");
            }
        }

        if (findLink(hello.From) is { } link)
        {
            link.PeerHasConnected();
        }
        else if (hello is { Channel: ChannelKind.Raft, Urls.Count: > 0 })
        {
            context.Handler.Introduce(new PeerAddress(hello.From, hello.Urls));
        }
    }

    public Arrival? ArrivalOf(ulong peer) =>
        CopyConnections().Where(connection => connection.Hello?.From == peer).Select(connection => connection.Arrival).OfType<Arrival>().FirstOrDefault();

    public void DataReceived(InboundConnection connection, long nowMs)
    {
        if (connection.Hello is { From: not 0 } hello)
        {
            findLink(hello.From)?.DataReceived(nowMs);
        }
    }

    public void Remove(InboundConnection connection)
    {
        lock (_gate)
        {
            _connections.Remove(connection);
        }
    }

    public void Sweep(long nowMs)
    {
        foreach (InboundConnection connection in CopyConnections())
        {
            connection.Sweep(nowMs);
        }
    }

    /// <summary>Closes connections of removed members. A removed member gets the reason when it connects again.</summary>
    public void CloseRemoved()
    {
        foreach (InboundConnection connection in CopyConnections())
        {
            if (connection.Hello is { From: not 0 } hello && context.Handler.IsRemoved(hello.From))
            {
                connection.Abort("the peer was removed from the cluster");
            }
        }
    }

    /// <summary>Closes all connections. Completes when all their work has ended.</summary>
    public Task CloseAllAsync()
    {
        lock (_gate)
        {
            _closed = true;
        }

        InboundConnection[] connections = CopyConnections();
        foreach (InboundConnection connection in connections)
        {
            connection.Abort("the transport ends");
        }

        return Task.WhenAll(connections.Select(connection => connection.Ended));
    }

    public void LogProtocolError(EndPoint? remote, ulong peer, string reason)
    {
        string subject = peer == 0 ? (remote as IPEndPoint)?.Address.ToString() ?? "" : peer.ToString("x");
        if (!_loggedProtocolErrors.IsNew(subject, reason))
        {
            return;
        }

        if (peer == 0)
        {
            PeerLog.NotAPeer(context.Logger, remote, reason);
        }
        else
        {
            PeerLog.ClosedInbound(context.Logger, peer, reason);
        }
    }

    private InboundConnection? TryAdd(Socket socket)
    {
        lock (_gate)
        {
            if (_closed || _connections.Count >= context.Options.MaxConnections)
            {
                LogLimitReached();
                return null;
            }

            _hasLoggedLimit = false;
            var connection = new InboundConnection(socket, streams, this, context);
            _connections.Add(connection);
            return connection;
        }
    }

    private void LogLimitReached()
    {
        if (!_closed && !_hasLoggedLimit)
        {
            _hasLoggedLimit = true;
            PeerLog.TooManyConnections(context.Logger, _connections.Count);
        }
    }

    private InboundConnection[] CopyConnections()
    {
        lock (_gate)
        {
            return [.. _connections];
        }
    }
}
