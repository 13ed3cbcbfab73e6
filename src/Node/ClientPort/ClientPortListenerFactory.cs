using System.Collections.Concurrent;
using System.Net;
using System.Net.Sockets;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Server.Kestrel.Transport.Sockets;

namespace WebEtcd.Node.ClientPort;

/// <summary>Kestrel's transport for <see cref="ClientPortEndPoint"/> and <see cref="BoundedEndPoint"/>.</summary>
internal sealed class ClientPortListenerFactory(ClientPortOptions options, ILoggerFactory loggers) : IConnectionListenerFactory, IConnectionListenerFactorySelector
{
    private const int DefaultSendBytes = 64 * 1024;
    private const int SmallSendBytes = 16 * 1024;

    // IPPROTO_TCP and TCP_NOTSENT_LOWAT of Linux.
    private const int TcpLevel = 6;
    private const int MaxNotSentOption = 25;

    private readonly ConcurrentQueue<IConnectionListener> _listeners = [];
    private readonly SocketTransportFactory _sockets = new(
        Microsoft.Extensions.Options.Options.Create(new SocketTransportOptions
        {
            Backlog = options.Backlog,
            NoDelay = true,
            MaxReadBufferSize = options.InitialStreamWindowBytes,
            MaxWriteBufferSize = options.HasSmallSendBuffers ? SmallSendBytes : DefaultSendBytes,
            CreateBoundListenSocket = endPoint => CreateListenSocket(endPoint, options),
            IOQueueCount = options.IoQueueCount,
            WaitForDataBeforeAllocatingBuffer = options.WaitForDataBeforeAllocatingBuffer,

            // Inline scheduling handles packets one by one, which takes 1.4 to 1.7 times the CPU time per call.
            UnsafePreferInlineScheduling = false,
        }),
        loggers);

    public bool CanBind(EndPoint endpoint) => endpoint is ClientPortEndPoint or BoundedEndPoint;

    public async ValueTask<IConnectionListener> BindAsync(EndPoint endpoint, CancellationToken cancellationToken = default)
    {
        IConnectionListener listener = await OpenAsync(endpoint, cancellationToken);
        _listeners.Enqueue(listener);
        return listener;
    }

    /// <summary>Closes all listening sockets, and leaves open connections alone. Kestrel may unbind them again.</summary>
    public async Task UnbindAllAsync()
    {
        foreach (IConnectionListener listener in _listeners)
        {
            await listener.UnbindAsync();
        }
    }

    private async ValueTask<IConnectionListener> OpenAsync(EndPoint endpoint, CancellationToken cancellationToken)
    {
        if (endpoint is BoundedEndPoint bounded)
        {
            StaleSocket.Delete(bounded.Address);
            return new BoundedListener(await _sockets.BindAsync(bounded.Address, cancellationToken), bounded.Slots, bounded.IsEncrypted);
        }

        var clientEndPoint = (ClientPortEndPoint)endpoint;
        await clientEndPoint.Listener.BindAsync(_sockets, cancellationToken);
        return new ProtocolListener(clientEndPoint);
    }

    /// <summary>
    /// Linux keeps several MiB for each client that reads slowly, and counts them against the limit of the control group. The option bounds
    /// only bytes that are not sent yet, so it does not slow down a distant client. Accepted sockets inherit it.
    /// </summary>
    private static Socket CreateListenSocket(EndPoint address, ClientPortOptions options)
    {
        Socket socket = SocketTransportOptions.CreateDefaultBoundListenSocket(address);
        if (options.HasSmallSendBuffers && OperatingSystem.IsLinux() && address is IPEndPoint)
        {
            try
            {
                socket.SetRawSocketOption(TcpLevel, MaxNotSentOption, BitConverter.GetBytes(SmallSendBytes));
            }
            catch (SocketException)
            {
                // Some sandboxes do not have the option.
            }
        }

        return socket;
    }
}

/// <summary>Kestrel's listener for one protocol of a <see cref="ClientPortListener"/>.</summary>
internal sealed class ProtocolListener(ClientPortEndPoint endPoint) : IConnectionListener
{
    public EndPoint EndPoint => endPoint;

    public ValueTask<ConnectionContext?> AcceptAsync(CancellationToken cancellationToken = default) =>
        endPoint.Listener.AcceptAsync(endPoint.Protocol, cancellationToken);

    public ValueTask UnbindAsync(CancellationToken cancellationToken = default) => endPoint.Listener.StopAsync();

    public ValueTask DisposeAsync() => endPoint.Listener.StopAsync();
}

/// <summary>
/// Kestrel's endpoint for one protocol of a client address. Each address has an endpoint for HTTP/1.1 and an endpoint for HTTP/2, with the same socket.
/// Its text is the address, for logs and error messages.
/// </summary>
internal sealed class ClientPortEndPoint(ClientPortListener listener, ClientProtocol protocol) : EndPoint
{
    /// <summary>The listener, which both endpoints of the address share.</summary>
    public ClientPortListener Listener { get; } = listener;

    public ClientProtocol Protocol { get; } = protocol;

    public override string? ToString() => Listener.Address.ToString();
}

/// <summary>Deletes the socket file of a process that was killed. Otherwise the address would be in use.</summary>
internal static class StaleSocket
{
    /// <summary>Deletes the file only if it is a socket without a listening process.</summary>
    public static void Delete(EndPoint address)
    {
        if (address is UnixDomainSocketEndPoint socket && socket.ToString() is { } path && File.Exists(path) && IsSocket(path) && !HasListener(socket))
        {
            File.Delete(path);
        }
    }

    /// <summary>True if opening the path as a file fails, as it does for a socket.</summary>
    private static bool IsSocket(string path)
    {
        try
        {
            File.OpenHandle(path).Dispose();
            return false;
        }
        catch (UnauthorizedAccessException)
        {
            return false;
        }
        catch (IOException)
        {
            return true;
        }
    }

    private static bool HasListener(UnixDomainSocketEndPoint address)
    {
        using var probe = new Socket(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified);
        try
        {
            probe.Connect(address);
            return true;
        }
        catch (SocketException e)
        {
            return e.SocketErrorCode != SocketError.ConnectionRefused;
        }
    }
}
