using System.Net;
using System.Net.Sockets;
using Google.Protobuf;
using WebEtcd.Peers;
using WebEtcd.Peers.Links;
using WebEtcd.Shared.Errors;
using WebEtcd.Shared.Protos.Join;

namespace WebEtcd.Node.Joining;

/// <summary>Reaches processes by their URLs, whether they are members or not.</summary>
internal interface IJoinNetwork
{
    /// <exception cref="EtcdException">The host name cannot be resolved.</exception>
    Task<IReadOnlyList<IPAddress>> ResolveAsync(Uri url, CancellationToken cancellation);

    /// <summary>Calls <see cref="PeerMethod.Join"/> at one address of a URL.</summary>
    /// <exception cref="EtcdException">Unimplemented or PermissionDenied from a member that runs without --join; otherwise no answer.</exception>
    Task<JoinStanding> AskAsync(Uri url, IPAddress address, JoinStanding own, CancellationToken cancellation);
}

/// <summary>DNS and the peer port.</summary>
internal sealed class JoinNetwork(PeerClient client) : IJoinNetwork
{
    /// <exception cref="EtcdException">The bytes are not a standing.</exception>
    public static JoinStanding Parse(ReadOnlyMemory<byte> bytes)
    {
        try
        {
            return JoinStanding.Parser.ParseFrom(bytes.Span);
        }
        catch (InvalidProtocolBufferException error)
        {
            throw new EtcdException(StatusCode.InvalidArgument, $"malformed message of --join: {error.Message}");
        }
    }

    public async Task<IReadOnlyList<IPAddress>> ResolveAsync(Uri url, CancellationToken cancellation)
    {
        try
        {
            return IPAddress.TryParse(url.DnsSafeHost, out IPAddress? address)
                ? [address]
                : await Dns.GetHostAddressesAsync(url.IdnHost, cancellation).WaitAsync(cancellation);
        }
        catch (Exception error) when (error is SocketException or ArgumentException)
        {
            throw new EtcdException(StatusCode.Unavailable, $"the name cannot be resolved: {error.Message}");
        }
    }

    public async Task<JoinStanding> AskAsync(Uri url, IPAddress address, JoinStanding own, CancellationToken cancellation) =>
        Parse(await client.CallAddressAsync(url, address, PeerMethod.Join, own.ToByteArray(), cancellation));
}
