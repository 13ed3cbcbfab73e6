using System.Net;
using System.Net.Sockets;
using System.Threading.Channels;
using Microsoft.AspNetCore.Connections;
using WebEtcd.Node.Clients;
using WebEtcd.Node.Logs;

namespace WebEtcd.Node.ClientPort;

/// <summary>
/// One listening socket with two queues. It reads the first bytes of each connection without consuming them, and adds the connection to the queue for HTTP/1.1 or for
/// HTTP/2. Kestrel binds, unbinds and disposes each of the two endpoints; only the first call has an effect.
/// </summary>
internal sealed class ClientPortListener(EndPoint address, ClientPortOptions options, ConnectionSlots slots, TimeProvider time, ILogger logger) : IAsyncDisposable
{
    // Kestrel's accept loops take connections from the queues at once, so this limit is never reached.
    private const int QueueCapacity = 1024;

    private readonly Channel<ConnectionContext> _http1 = NewConnectionQueue();
    private readonly Channel<ConnectionContext> _http2 = NewConnectionQueue();
    private readonly PendingConnections _pending = new(options.MaxPendingConnections, options.FirstBytesTimeout);
    private readonly SemaphoreSlim _startStopLock = new(1, 1);
    private readonly LogSummary _tlsAttempts = new("TLS connections to an address without TLS", LogLevel.Information, logger, time);
    private IConnectionListener? _socket;
    private ITimer? _expiryTimer;
    private Task _acceptLoop = Task.CompletedTask;
    private bool _isStopped;

    /// <summary>The requested address. After binding, port 0 is replaced with the actual port.</summary>
    public EndPoint Address { get; private set; } = address;

    /// <summary>Opens the socket unless the other endpoint has done so.</summary>
    /// <exception cref="IOException">The address cannot be bound; the message has the address and the reason.</exception>
    public async ValueTask BindAsync(IConnectionListenerFactory transport, CancellationToken cancellation)
    {
        await _startStopLock.WaitAsync(cancellation);
        try
        {
            if (_socket is not null)
            {
                return;
            }

            _socket = await OpenAsync(transport, cancellation);
            Address = _socket.EndPoint;
            TimeSpan period = _pending.CheckInterval;
            _expiryTimer = time.CreateTimer(static state => ((PendingConnections)state!).CloseExpired(), _pending, period, period);
            _acceptLoop = Task.Run(AcceptLoopAsync, CancellationToken.None);
        }
        finally
        {
            _startStopLock.Release();
        }
    }

    /// <summary>Waits for the next connection with this protocol; null when the port is closed.</summary>
    public async ValueTask<ConnectionContext?> AcceptAsync(ClientProtocol protocol, CancellationToken cancellation)
    {
        ChannelReader<ConnectionContext> queue = (protocol == ClientProtocol.Http2 ? _http2 : _http1).Reader;
        while (await queue.WaitToReadAsync(cancellation))
        {
            if (queue.TryRead(out ConnectionContext? connection))
            {
                return connection;
            }
        }

        return null;
    }

    /// <summary>Stops accepting connections, and closes connections that have sent nothing yet. Other connections stay open.</summary>
    public async ValueTask StopAsync()
    {
        await _startStopLock.WaitAsync();
        try
        {
            if (_isStopped || _socket is null)
            {
                return;
            }

            _isStopped = true;
            await _socket.UnbindAsync();
            await _acceptLoop;
            if (_expiryTimer is not null)
            {
                await _expiryTimer.DisposeAsync();
            }

            _http1.Writer.TryComplete();
            _http2.Writer.TryComplete();
            _pending.CloseAll();
            await _socket.DisposeAsync();
        }
        finally
        {
            _startStopLock.Release();
        }
    }

    public ValueTask DisposeAsync() => StopAsync();

    private static Channel<ConnectionContext> NewConnectionQueue() => Channel.CreateBounded<ConnectionContext>(
        new BoundedChannelOptions(QueueCapacity) { SingleReader = true, FullMode = BoundedChannelFullMode.Wait });

    private async Task<IConnectionListener> OpenAsync(IConnectionListenerFactory transport, CancellationToken cancellation)
    {
        try
        {
            StaleSocket.Delete(Address);
            return new BoundedListener(await transport.BindAsync(Address, cancellation), slots);
        }
        catch (AddressInUseException e)
        {
            throw new IOException($"cannot listen for clients on {Address}: the address is in use by another process", e);
        }
        catch (SocketException e)
        {
            throw new IOException($"cannot listen for clients on {Address}: {ReasonOf(e)}", e);
        }
    }

    private static string ReasonOf(SocketException e) => e.SocketErrorCode switch
    {
        SocketError.AccessDenied => "permission denied (ports below 1024 need a privilege)",
        SocketError.AddressNotAvailable => "no interface of this machine has the address",
        SocketError.AddressFamilyNotSupported => "this machine does not support the address family",
        _ => e.Message,
    };

    private async Task AcceptLoopAsync()
    {
        try
        {
            while (await _socket!.AcceptAsync() is { } connection)
            {
                _ = SniffAsync(connection);
            }
        }
        catch (Exception e)
        {
            // The port cannot accept connections any more. Kestrel logs the error for each endpoint.
            ClientPortLog.AcceptFailed(logger, Address, e);
            _http1.Writer.TryComplete(e);
            _http2.Writer.TryComplete(e);
        }
    }

    private async Task SniffAsync(ConnectionContext connection)
    {
        LinkedListNode<(ConnectionContext Connection, long AcceptedAtCheck)> pending = _pending.Add(connection);
        ClientProtocol protocol = ClientProtocol.Undecided;
        try
        {
            protocol = await ReadProtocolAsync(connection);
        }
        catch (Exception e) when (e is IOException or OperationCanceledException or ConnectionAbortedException or InvalidOperationException)
        {
            // The client has closed the connection, or it was closed after a timeout.
            ClientPortLog.GoneBeforeFirstBytes(logger, connection.RemoteEndPoint, e.Message);
        }

        bool isOpen = _pending.Remove(pending);
        if (isOpen && protocol is ClientProtocol.Http1 or ClientProtocol.Http2)
        {
            if (await HandOverAsync(connection, protocol))
            {
                return;
            }
        }

        if (protocol == ClientProtocol.Tls)
        {
            LogLevel level = _tlsAttempts.Count();
            ClientPortLog.TlsOnClearPort(logger, level, Address, connection.RemoteEndPoint);
        }

        await connection.DisposeAsync();
    }

    private async ValueTask<bool> HandOverAsync(ConnectionContext connection, ClientProtocol protocol)
    {
        connection.Features.Set<IClientPeerFeature>(new ClientPeerFeature(ClientConnections.TextOf(connection.RemoteEndPoint)));
        try
        {
            await (protocol == ClientProtocol.Http2 ? _http2 : _http1).Writer.WriteAsync(connection);
            return true;
        }
        catch (ChannelClosedException)
        {
            return false;
        }
    }

    private static async ValueTask<ClientProtocol> ReadProtocolAsync(ConnectionContext connection)
    {
        System.IO.Pipelines.PipeReader input = connection.Transport.Input;
        while (true)
        {
            System.IO.Pipelines.ReadResult read = await input.ReadAsync();
            ClientProtocol protocol = ProtocolSniffer.Detect(read.Buffer);
            bool isDecided = protocol != ClientProtocol.Undecided;

            // Consumes no bytes. After a decision, no bytes are marked as examined either, since the next reader would then wait for more bytes.
            input.AdvanceTo(read.Buffer.Start, isDecided ? read.Buffer.Start : read.Buffer.End);
            if (isDecided || read.IsCompleted || read.IsCanceled)
            {
                return protocol;
            }
        }
    }
}
