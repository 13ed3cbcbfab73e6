using System.Net;
using System.Net.Sockets;

namespace WebEtcd.Shared.Foundation;

/// <summary>Converts wildcard addresses, which mean all addresses of the machine. As in Go and etcd, <c>0.0.0.0</c> and <c>[::]</c> both mean IPv4 and IPv6.</summary>
public static class AnyAddress
{
    // The system may support IPv6 but have it turned off, so try to listen on an IPv6 address.
    private static readonly Lazy<bool> HasIPv6 = new(CanListenOnIPv6);

    /// <summary>
    /// Returns the address to listen on for the address in a URL. Both wildcards become <c>[::]</c>, which serves IPv4 too in dual mode; without IPv6, both become
    /// <c>0.0.0.0</c>.
    /// </summary>
    public static IPAddress ToBind(IPAddress address) => !IsWildcard(address) ? address : HasIPv6.Value ? IPAddress.IPv6Any : IPAddress.Any;

    /// <summary>Sockets for both IP versions report IPv4 addresses in IPv6 form. Converts such an address back to IPv4.</summary>
    public static EndPoint? Unwrap(EndPoint? remote) =>
        remote is IPEndPoint { Address.IsIPv4MappedToIPv6: true } wrapped ? new IPEndPoint(wrapped.Address.MapToIPv4(), wrapped.Port) : remote;

    /// <summary>Whether the host of a URL is <c>0.0.0.0</c> or <c>[::]</c>.</summary>
    public static bool IsHostOf(Uri url)
    {
        ArgumentNullException.ThrowIfNull(url);
        return IPAddress.TryParse(url.DnsSafeHost, out IPAddress? address) && IsWildcard(address);
    }

    private static bool IsWildcard(IPAddress address) => address.Equals(IPAddress.Any) || address.Equals(IPAddress.IPv6Any);

    private static bool CanListenOnIPv6()
    {
        try
        {
            using var socket = new Socket(AddressFamily.InterNetworkV6, SocketType.Stream, ProtocolType.Tcp) { DualMode = true };
            socket.Bind(new IPEndPoint(IPAddress.IPv6Any, 0));
            return true;
        }
        catch (SocketException)
        {
            return false;
        }
    }
}
