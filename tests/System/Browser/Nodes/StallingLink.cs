using System.Collections.Concurrent;
using System.Net;
using System.Net.Sockets;
using WebEtcd.Testing.Network;

namespace WebEtcd.SystemTests.Browser.Nodes;

/// <summary>
/// The network between a browser and its node. As with TCP, bytes that the browser writes during a cut can still arrive later,
/// even after the browser has given up that connection.
/// </summary>
internal sealed class StallingLink : IDisposable
{
    private readonly TcpListener _listener = new(IPAddress.Loopback, LoopbackPorts.Free());
    private readonly ConcurrentBag<Connection> _connections = [];
    private readonly Lock _gate = new();
    private bool _isCut;

    public StallingLink(int nodePort)
    {
        _listener.Start();
        Address = new Uri($"http://{_listener.LocalEndpoint}");
        _ = UntilClosedAsync(() => AcceptAsync(nodePort));
    }

    public Uri Address { get; }

    /// <summary>Stops all bytes, which neither side notices. New connections fail.</summary>
    public void Cut()
    {
        lock (_gate)
        {
            _isCut = true;
            _connections.ToList().ForEach(connection => connection.IsStalled = true);
        }
    }

    /// <summary>Ends the stalled connections for the browser only, as its timeout would.</summary>
    public void LetBrowserNotice() => Stalled().ForEach(connection => connection.EndForBrowser());

    /// <summary>New connections work again.</summary>
    public void Restore()
    {
        lock (_gate)
        {
            _isCut = false;
        }
    }

    /// <summary>The node gets what the browser wrote during the cut.</summary>
    public void DeliverLate() => Stalled().ForEach(connection => connection.Released.TrySetResult());

    /// <summary>Completes when the node has closed the stalled live connections.</summary>
    public Task ClosedByNodeAsync() => Task.WhenAll(Stalled().Where(connection => connection.IsWebSocket).Select(connection => connection.Ended));

    public void Dispose()
    {
        _listener.Dispose();
        _connections.ToList().ForEach(connection => connection.Dispose());
    }

    private List<Connection> Stalled() => [.. _connections.Where(connection => connection.IsStalled)];

    private async Task AcceptAsync(int nodePort)
    {
        while (true)
        {
            Connection connection = new(await _listener.AcceptSocketAsync());
            lock (_gate)
            {
                if (_isCut)
                {
                    connection.Dispose();
                }
                else
                {
                    _connections.Add(connection);
                    connection.Start(nodePort);
                }
            }
        }
    }

    private static async Task UntilClosedAsync(Func<Task> work)
    {
        try
        {
            await work();
        }
        catch (Exception error) when (error is SocketException or InvalidOperationException)
        {
            // One side or the test has closed the socket.
        }
    }

    private sealed class Connection(Socket browser) : IDisposable
    {
        private const int BufferBytes = 64 * 1024;
        private readonly Socket _node = new(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp) { NoDelay = true };
        private volatile bool _isStalled;

        public bool IsStalled
        {
            get => _isStalled;
            set => _isStalled = value;
        }

        public bool IsWebSocket { get; private set; }

        public TaskCompletionSource Released { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public Task Ended { get; private set; } = Task.CompletedTask;

        public void Start(int nodePort) => Ended = UntilClosedAsync(async () =>
        {
            browser.NoDelay = true;
            await _node.ConnectAsync(IPAddress.Loopback, nodePort);
            _ = UntilClosedAsync(CarryToNodeAsync);
            await UntilClosedAsync(CarryToBrowserAsync);
            EndForBrowser();
        });

        public void EndForBrowser()
        {
            try
            {
                browser.Shutdown(SocketShutdown.Send);
            }
            catch (SocketException)
            {
                // The browser has closed it already.
            }
        }

        public void Dispose()
        {
            browser.Dispose();
            _node.Dispose();
            Released.TrySetResult();
        }

        private async Task CarryToNodeAsync()
        {
            Memory<byte> buffer = new byte[BufferBytes];
            while (await browser.ReceiveAsync(buffer) is > 0 and int count)
            {
                await (IsStalled ? Released.Task : Task.CompletedTask);
                await _node.SendAsync(buffer[..count]);
            }
        }

        private async Task CarryToBrowserAsync()
        {
            Memory<byte> buffer = new byte[BufferBytes];
            while (await _node.ReceiveAsync(buffer) is > 0 and int count)
            {
                IsWebSocket |= buffer.Span.StartsWith("HTTP/1.1 101"u8);
                if (!IsStalled)
                {
                    await browser.SendAsync(buffer[..count]);
                }
            }
        }
    }
}
