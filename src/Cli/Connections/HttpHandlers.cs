using System.Net;
using System.Net.Security;

namespace WebEtcd.Cli.Connections;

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
