using System.Net.Security;
using System.Net.Sockets;
using System.Security.Authentication;
using WebEtcd.Peers;
using WebEtcd.Shared.Foundation;

namespace WebEtcd.Node.Hosting.Tls;

/// <summary>Connections between members. Outgoing ones use TLS if the URL is https, accepted ones if the peer port of this member does.</summary>
/// <param name="listensWithTls">Whether this member's peer port uses TLS.</param>
internal sealed class TlsPeerStreams(TlsContext context, bool listensWithTls) : IPeerStreamFactory
{
    public Stream OpenClient(Socket socket, Uri url)
    {
        var networkStream = new NetworkStream(socket, ownsSocket: true);
        if (url.Scheme != Uri.UriSchemeHttps)
        {
            return networkStream;
        }

        string? problem = null;
        try
        {
            return Authenticate(
                new SslStream(networkStream),
                stream => stream.AuthenticateAsClient(context.ForClient(url.Host.Trim('[', ']'), reason => problem = reason)));
        }
        catch (IOException error) when (problem is not null)
        {
            // The message of SslStream names only its callback.
            throw new IOException($"its certificate is rejected: {problem}", error);
        }
    }

    public Stream OpenServer(Socket socket)
    {
        var networkStream = new NetworkStream(socket, ownsSocket: true);
        return listensWithTls
            ? Authenticate(new SslStream(networkStream), stream => stream.AuthenticateAsServer(context.ForServer(AnyAddress.Unwrap(socket.RemoteEndPoint), comparesAddress: true)))
            : networkStream;
    }

    private static SslStream Authenticate(SslStream stream, Action<SslStream> authenticate)
    {
        try
        {
            authenticate(stream);
            return stream;
        }
        catch (AuthenticationException e)
        {
            stream.Dispose();
            throw new IOException($"the TLS handshake failed: {(e.InnerException ?? e).Message}", e);
        }
        catch
        {
            stream.Dispose();
            throw;
        }
    }
}
