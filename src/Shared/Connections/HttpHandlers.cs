using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using WebEtcd.Shared.Values;

namespace WebEtcd.Shared.Connections;

/// <summary>Creates the handlers of all HTTP clients of the program that obey <c>http_proxy</c> and <c>https_proxy</c>.</summary>
internal static class HttpHandlers
{
    /// <summary>Returns a handler that uses no proxy for this machine, and downloads nothing to verify a certificate.</summary>
    /// <param name="tls">Null to trust the authorities of the system.</param>
    public static SocketsHttpHandler Create(SslClientAuthenticationOptions? tls = null) => new()
    {
        Proxy = new ProxyForOtherMachines(HttpClient.DefaultProxy),
        SslOptions = tls ?? ServerTrust.CreateOptions(authorities: null),
    };

    /// <summary>Makes a handler connect to the endpoint if that is a unix socket. Returns the address that requests to the endpoint must have.</summary>
    public static Uri ConnectTo(this SocketsHttpHandler handler, Uri endpoint)
    {
        if (!UrlText.IsSocket(endpoint))
        {
            return endpoint;
        }

        handler.UseProxy = false;
        handler.ConnectCallback = (_, cancellation) => ConnectAsync(UrlText.SocketPath(endpoint), cancellation);

        // The certificate must have this host. As in etcd, a file named like host:port stands for that host.
        return new Uri($"{(UrlText.IsEncrypted(endpoint) ? "https" : "http")}://{(endpoint.Port > 0 ? endpoint.Host : "localhost")}");
    }

    private static async ValueTask<Stream> ConnectAsync(string path, CancellationToken cancellation)
    {
        var socket = new Socket(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified);
        try
        {
            await socket.ConnectAsync(new UnixDomainSocketEndPoint(path), cancellation);
            return new NetworkStream(socket, ownsSocket: true);
        }
        catch (Exception error)
        {
            socket.Dispose();
            if (error is SocketException && !Path.Exists(path))
            {
                // The runtime's message for this case is about addresses.
                throw new IOException($"there is no socket {path}");
            }

            throw;
        }
    }
}

/// <summary>Skips a proxy for loopback addresses, as Go does. The proxy would call its own machine, and would get the request's token.</summary>
internal sealed class ProxyForOtherMachines(IWebProxy proxy) : IWebProxy
{
    public ICredentials? Credentials
    {
        get => proxy.Credentials;
        set => proxy.Credentials = value;
    }

    public Uri? GetProxy(Uri destination) => IsThisMachine(destination) ? null : proxy.GetProxy(destination);

    public bool IsBypassed(Uri host) => IsThisMachine(host) || proxy.IsBypassed(host);

    private static bool IsThisMachine(Uri url)
    {
        if (IPAddress.TryParse(url.DnsSafeHost, out IPAddress? address))
        {
            return IPAddress.IsLoopback(address.IsIPv4MappedToIPv6 ? address.MapToIPv4() : address);
        }

        // All names below "localhost" mean this machine too (RFC 6761, section 6.3).
        return $".{url.Host.TrimEnd('.')}".EndsWith(".localhost", StringComparison.OrdinalIgnoreCase);
    }
}
