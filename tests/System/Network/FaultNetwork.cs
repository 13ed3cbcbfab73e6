using System.Net;
using System.Net.Sockets;
using WebEtcd.Shared.Connections;

namespace WebEtcd.SystemTests.Network;

/// <summary>
/// A network between members. The advertised peer address of each member is a port of this process, and each ordered pair of members has a link that can be cut or slowed.
/// If only one of two links is cut, bytes pass in one direction only, on connections of either side.
/// </summary>
internal sealed class FaultNetwork : IDisposable
{
    private readonly Lock _lock = new();
    private readonly Dictionary<string, Port> _ports = [];
    private readonly Dictionary<(string From, string To), Link> _links = [];
    private readonly HashSet<ProxiedConnection> _connections = [];
    private readonly CancellationTokenSource _end = new();

    /// <summary>Adds a member, and returns the port at which the others reach it.</summary>
    /// <param name="process">Returns its process ID, or 0 if it has no process.</param>
    public int Add(string member, int listenPort, Func<int> process)
    {
        var listener = new TcpListener(IPAddress.Loopback, 0);
        listener.Start();
        lock (_lock)
        {
            _ports.Add(member, new Port(listener, listenPort, process));
        }
        _ = AcceptAsync(member, listener);
        return ((IPEndPoint)listener.LocalEndpoint).Port;
    }

    /// <summary>The link from one member to another.</summary>
    public Link this[string from, string to]
    {
        get
        {
            lock (_lock)
            {
                return _links.TryGetValue((from, to), out Link? link) ? link : _links[(from, to)] = new Link();
            }
        }
    }

    /// <summary>Drops all bytes from one member to another, but not those in the other direction.</summary>
    public void CutOneWay(string from, string to) => this[from, to].IsCut = true;

    /// <summary>Cuts the connection between two members in both directions.</summary>
    public void Cut(string one, string other)
    {
        CutOneWay(one, other);
        CutOneWay(other, one);
    }

    /// <summary>Cuts the connections of a member with all others.</summary>
    public void Isolate(string member) => Others(member).ForEach(other => Cut(member, other));

    /// <summary>Delays all bytes from and to a member.</summary>
    public void Slow(string member, TimeSpan delay) => Others(member).ForEach(other => (this[member, other].Delay, this[other, member].Delay) = (delay, delay));

    /// <summary>Gives all links this delay and rate, in each direction.</summary>
    public void SlowAll(LinkSpeed speed)
    {
        lock (_lock)
        {
            foreach (Link link in _ports.Keys.SelectMany(from => Others(from).Select(to => this[from, to])))
            {
                (link.Delay, link.BytesPerSecond) = speed;
            }
        }
    }

    /// <summary>Ends all faults at once, and closes connections that have lost bytes.</summary>
    public void Heal()
    {
        SlowAll(default);
        EndCuts();
    }

    /// <summary>Ends all cuts, and closes connections that have lost bytes. Slow links stay slow.</summary>
    public void EndCuts()
    {
        lock (_lock)
        {
            foreach (Link link in _links.Values)
            {
                link.IsCut = false;
            }
            foreach (ProxiedConnection? connection in _connections.Where(connection => connection.HasLostBytes))
            {
                connection.Dispose();
            }
        }
    }

    public void Dispose()
    {
        _end.Cancel();
        lock (_lock)
        {
            foreach (Port port in _ports.Values)
            {
                port.Listener.Dispose();
            }
            foreach (ProxiedConnection connection in _connections)
            {
                connection.Dispose();
            }
        }
        _end.Dispose();
    }

    private List<string> Others(string member)
    {
        lock (_lock)
        {
            return [.. _ports.Keys.Where(name => name != member)];
        }
    }

    private async Task AcceptAsync(string member, TcpListener listener)
    {
        try
        {
            while (true)
            {
                Socket socket = await listener.AcceptSocketAsync(_end.Token);
                _ = Task.Run(() => CarryAsync(socket, member), CancellationToken.None);
            }
        }
        catch (Exception e) when (e is OperationCanceledException or ObjectDisposedException or SocketException)
        {
            // The network was disposed.
        }
    }

    private async Task CarryAsync(Socket socket, string target)
    {
        if (SourceOf(socket) is not { } source)
        {
            socket.Dispose(); // who dialled is gone
            return;
        }
        Link forth = this[source, target], back = this[target, source];
        ProxiedConnection connection;
        lock (_lock)
        {
            connection = new ProxiedConnection(socket, _ports[target].ListenPort, forth, back);
            _connections.Add(connection);
        }
        await connection.RunAsync();
        lock (_lock)
        {
            _connections.Remove(connection);
        }
    }

    private string? SourceOf(Socket socket)
    {
        if (socket.Poll(0, SelectMode.SelectRead) && socket.Available == 0)
        {
            return null; // it has given up already
        }
        Dictionary<int, string> members;
        lock (_lock)
        {
            members = _ports.Where(port => port.Value.Process() != 0).ToDictionary(port => port.Value.Process(), port => port.Key);
        }
        return SocketOwner.Of((IPEndPoint)socket.RemoteEndPoint!, (IPEndPoint)socket.LocalEndPoint!, members.Keys) is { } process ? members[process] : null;
    }

    private sealed record Port(TcpListener Listener, int ListenPort, Func<int> Process);
}

/// <summary>One direction between two members, with its faults. It applies to connections that either of them has opened.</summary>
internal sealed class Link
{
    private long _delayTicks;
    private int _bytesPerSecond;
    private volatile bool _isCut;

    /// <summary>Whether all bytes are dropped.</summary>
    public bool IsCut
    {
        get => _isCut;
        set => _isCut = value;
    }

    /// <summary>The most bytes a second that each connection carries; 0 for no limit.</summary>
    public int BytesPerSecond
    {
        get => Volatile.Read(ref _bytesPerSecond);
        set => Volatile.Write(ref _bytesPerSecond, value);
    }

    /// <summary>The delay of all bytes.</summary>
    public TimeSpan Delay
    {
        get => TimeSpan.FromTicks(Interlocked.Read(ref _delayTicks));
        set => Interlocked.Exchange(ref _delayTicks, value.Ticks);
    }

    public LinkSpeed Speed => new(Delay, BytesPerSecond);
}
