using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Authentication;
using System.Security.Cryptography.X509Certificates;
using WebEtcd.Peers;
using WebEtcd.Shared.Foundation;
using WebEtcd.Shared.Secrets;

namespace WebEtcd.Node.Tls;

/// <summary>Connections between members. Outgoing ones use TLS if the URL is https, accepted ones if the peer port of this member does.</summary>
/// <param name="listensWithTls">Whether this member's peer port uses TLS.</param>
internal sealed class TlsPeerStreams(PortTls context, bool listensWithTls) : IPeerStreamFactory
{
    private static readonly TimeSpan RepeatTimeout = TimeSpan.FromSeconds(10);

    public Stream OpenClient(Socket socket, Uri url)
    {
        var networkStream = new NetworkStream(socket, ownsSocket: true);
        if (url.Scheme != Uri.UriSchemeHttps)
        {
            return networkStream;
        }

        string host = url.Host.Trim('[', ']');
        EndPoint remote = socket.RemoteEndPoint!;
        Task repeated = Task.CompletedTask;
        string? problem = null;
        ShownCertificate? shown = null;
        try
        {
            return Authenticate(
                networkStream,
                stream => stream.AuthenticateAsClient(Showing(context.ForClient(host, reason => problem = reason), one => shown = one)),
                () => repeated = repeated.IsCompleted ? RepeatHandshakeAsync(remote, host) : repeated);
        }
        catch (IOException error) when (shown is not null)
        {
            // The message of SslStream names only its callback.
            throw problem is null
                ? PeerCertificateException.Closed(shown, error)
                : new PeerCertificateException($"its certificate is rejected: {problem}", shown with { Problem = problem }, error);
        }
    }

    public Stream OpenServer(Socket socket)
    {
        var networkStream = new NetworkStream(socket, ownsSocket: true);
        return listensWithTls
            ? Authenticate(networkStream, stream => stream.AuthenticateAsServer(context.ForServer(AnyAddress.Unwrap(socket.RemoteEndPoint), comparesAddress: true)))
            : networkStream;
    }

    /// <summary>Reports the other side's certificate during the handshake, since a stream whose handshake has failed no longer has it.</summary>
    private static SslClientAuthenticationOptions Showing(SslClientAuthenticationOptions options, Action<ShownCertificate?> show)
    {
        RemoteCertificateValidationCallback validate = options.RemoteCertificateValidationCallback!;
        options.RemoteCertificateValidationCallback = (sender, certificate, chain, errors) =>
        {
            show(certificate is X509Certificate2 known ? ShownCertificate.Of(known) : null);
            return validate(sender, certificate, chain, errors);
        };
        return options;
    }

    /// <summary>The transport often disposes only the socket of a connection, so the stream cannot report the end.</summary>
    private static ConnectionControl ControlOf(Socket socket) => new(socket.Dispose, () => socket.SafeHandle.IsClosed);

    /// <summary>Shows both members each other's current certificate on a connection of its own, for <see cref="OpenConnections"/>.</summary>
    private async Task RepeatHandshakeAsync(EndPoint remote, string host)
    {
        try
        {
            using var timeout = new CancellationTokenSource(RepeatTimeout);
            using var socket = new Socket(SocketType.Stream, ProtocolType.Tcp);
            await socket.ConnectAsync(remote, timeout.Token);
            await using var stream = new SslStream(new NetworkStream(socket));
            AuthorityName? ownIssuer = context.SigningAuthority;
            await stream.AuthenticateAsClientAsync(context.ForClient(host), timeout.Token);

            // The other side closes the connection when it has read this member's certificate, and no hello follows.
            await stream.ShutdownAsync();
            _ = await stream.ReadAsync(new byte[1], timeout.Token);
            context.Watch(stream.RemoteCertificate, ownIssuer, ControlOf(socket));
        }
        catch (Exception error) when (error is IOException or SocketException or AuthenticationException or OperationCanceledException)
        {
            // The next check of the open connections tries again.
        }
    }

    private SslStream Authenticate(NetworkStream networkStream, Action<SslStream> authenticate, Action? repeatHandshake = null)
    {
        var stream = new SslStream(networkStream);
        try
        {
            AuthorityName? ownIssuer = context.SigningAuthority;
            authenticate(stream);
            context.Watch(stream.RemoteCertificate, ownIssuer, ControlOf(networkStream.Socket) with { RepeatHandshake = repeatHandshake });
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
