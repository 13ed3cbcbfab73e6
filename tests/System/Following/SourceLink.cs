using System.Net;
using System.Net.Sockets;
using WebEtcd.SystemTests.Network;
using WebEtcd.Testing.Network;

namespace WebEtcd.SystemTests.Following;

/// <summary>The network between a copy and its source, which can be cut or slowed down.</summary>
internal sealed class SourceLink : IDisposable
{
    private readonly TcpListener _listener = new(IPAddress.Loopback, LoopbackPorts.Free());
    private readonly List<ProxiedConnection> _connections = [];
    private readonly Link _link = new();

    public SourceLink(int sourcePort)
    {
        _listener.Start();
        Url = $"http://{_listener.LocalEndpoint}";
        _ = AcceptAsync(sourcePort);
    }

    public string Url { get; }

    public bool IsCut => _link.IsCut;

    public void Slow(TimeSpan delay) => _link.Delay = delay;

    /// <summary>Drops all bytes without closing a connection.</summary>
    public void Cut() => _link.IsCut = true;

    /// <summary>Ends a cut. The connections from before it are closed.</summary>
    public void Heal()
    {
        if (_link.IsCut)
        {
            CloseAll();
            _link.IsCut = false;
            CloseAll();
        }
    }

    public void Dispose()
    {
        _listener.Dispose();
        CloseAll();
    }

    private void CloseAll()
    {
        lock (_connections)
        {
            _connections.ForEach(static connection => connection.Dispose());
            _connections.Clear();
        }
    }

    private async Task AcceptAsync(int sourcePort)
    {
        try
        {
            while (true)
            {
                var connection = new ProxiedConnection(await _listener.AcceptSocketAsync(), sourcePort, _link, _link);
                lock (_connections)
                {
                    _connections.Add(connection);
                    _ = connection.RunAsync();
                }
            }
        }
        catch (Exception error) when (error is SocketException or ObjectDisposedException or InvalidOperationException)
        {
            // The test has ended.
        }
    }
}
