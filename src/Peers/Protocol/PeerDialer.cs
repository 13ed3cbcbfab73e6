using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Cryptography.X509Certificates;
using WebEtcd.Shared.Foundation;
using WebEtcd.Shared.Values;

namespace WebEtcd.Peers.Protocol;

/// <param name="Url">A certificate must name its host, at whichever address.</param>
/// <param name="Addresses">Tried in their order; null to look the host up.</param>
internal sealed record DialTarget(Uri Url, IPAddress[]? Addresses = null)
{
    /// <summary>Ends the lookup and the connecting early, but not the handshake.</summary>
    public CancellationToken ConnectLimit { get; init; }

    /// <summary>The <see cref="UrlClaim.Index"/> of a URL that only the peer's hello names; 0 for a recorded URL.</summary>
    public ulong ClaimIndex { get; init; }
}

/// <summary>The port has accepted the connection and then said nothing, as that of a frozen process does.</summary>
internal sealed class SilentPortException(string message, Exception inner) : IOException(message, inner);

/// <summary>Opens connections to other members, including the handshake.</summary>
internal sealed class PeerDialer(PeerTransportOptions options, IPeerStreamFactory streams, PartitionSwitches blocks, LinkDelays? delays = null)
{
    public static PeerHello CreateHello(PeerIdentity self, ulong to, ChannelKind channel, string release) =>
        new(PeerProtocol.Version, channel, self.ClusterId, self.MemberId, to, release);

    /// <exception cref="PeerRefusedException">The other side rejected this member.</exception>
    /// <exception cref="PeerProtocolException">The other side did not send a valid answer.</exception>
    /// <exception cref="IOException">The other side cannot be reached or does not answer in time.</exception>
    /// <exception cref="SocketException">The other side cannot be reached.</exception>
    public async Task<PeerConnection> DialAsync(DialTarget target, PeerHello hello, int maxPayload, CancellationToken cancellation)
    {
        using var timeout = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        timeout.CancelAfter(options.DialTimeout);
        var socket = new Socket(SocketType.Stream, ProtocolType.Tcp) { NoDelay = true };
        bool isResolving = false;
        bool isAccepted = false;
        try
        {
            await using CancellationTokenRegistration abort = timeout.Token.UnsafeRegister(static s => ((Socket)s!).Dispose(), socket);
            if (blocks.IsOutboundBlocked(hello.To))
            {
                // Simulates a partition: waits until the dial times out.
                await Task.Delay(Timeout.Infinite, timeout.Token);
            }

            using var limit = CancellationTokenSource.CreateLinkedTokenSource(timeout.Token, target.ConnectLimit);
            isResolving = true;
            IPAddress[] addresses = target.Addresses ?? await ResolveAsync(target.Url, limit.Token);
            isResolving = false;
            await socket.ConnectAsync(UsableBy(socket, addresses), target.Url.Port, limit.Token);
            isAccepted = true;
            return await OpenAsync(socket, target.Url, hello, maxPayload, timeout.Token);
        }
        catch (Exception e) when (e is OperationCanceledException || (timeout.IsCancellationRequested && PeerFailure.IsConnectionLoss(e)))
        {
            socket.Dispose();
            cancellation.ThrowIfCancellationRequested();
            string source = isResolving ? $" from the resolver for {target.Url.Host}" : "";
            TimeSpan wait = timeout.IsCancellationRequested ? options.DialTimeout : options.ShortConnectTimeout;
            string reason = $"no answer{source} within {wait.TotalSeconds:0.###} s";
            throw isAccepted ? new SilentPortException(reason, e) : new IOException(reason, e);
        }
        catch (IOException e) when (isAccepted && e.InnerException is SocketException { SocketErrorCode: SocketError.TimedOut })
        {
            // The TLS handshake blocks, and its own limit can come before the timer.
            socket.Dispose();
            throw new SilentPortException(e.Message, e);
        }
        catch
        {
            socket.Dispose();
            throw;
        }
    }

    /// <summary>A lookup of the system cannot be cancelled, so it is left behind.</summary>
    /// <exception cref="SocketException">The host name cannot be resolved.</exception>
    public async Task<IPAddress[]> ResolveAsync(Uri url, CancellationToken cancellation) =>
        IPAddress.TryParse(url.Host.Trim('[', ']'), out IPAddress? address)
            ? [address]
            : await options.Lookup(url.IdnHost, cancellation).WaitAsync(cancellation);

    /// <summary>The socket would throw NotSupportedException for the others, which callers do not take for an unreachable address.</summary>
    private static IPAddress[] UsableBy(Socket socket, IPAddress[] addresses)
    {
        IPAddress[] usable = socket.AddressFamily == AddressFamily.InterNetworkV6
            ? addresses
            : Array.FindAll(addresses, address => address.AddressFamily == AddressFamily.InterNetwork);
        return usable.Length > 0 ? usable : throw new IOException(addresses.Length == 0 ? "the name has no address" : "this machine has no IPv6");
    }

    private async Task<PeerConnection> OpenAsync(Socket socket, Uri url, PeerHello hello, int maxPayload, CancellationToken cancellation)
    {
        IPAddress remote = AddressOf(socket.RemoteEndPoint);
        if (hello.Channel == ChannelKind.Raft)
        {
            hello = hello with { Origin = PeerOrigin.Of(AddressOf(socket.LocalEndPoint), options.AdvertisedUrls) };
        }

        Stream stream = Encrypt(socket, url);
        var reader = new FrameReader(delays?.Apply(stream, () => hello.To) ?? stream, PeerProtocol.MaxHelloBytes);
        HelloAnswer answer = await GreetAsync(stream, reader, hello, cancellation);
        if (answer.Code != HelloCode.Ok)
        {
            throw new PeerRefusedException(answer, HelloValidator.Explain(answer, hello));
        }

        // A process that is no member must see old members too. Otherwise it could force a new cluster beside them.
        if (hello.From != 0 && MemberReleases.IsTooOld(answer.Software, hello.Software))
        {
            throw new OldReleaseException(MemberReleases.Explain(answer.Software, hello.Software));
        }

        reader.MaxPayload = maxPayload;
        return new PeerConnection(socket, stream, reader) { Software = answer.Software, Directory = answer.Directory, RemoteAddress = remote };
    }

    private static async Task<HelloAnswer> GreetAsync(Stream stream, FrameReader reader, PeerHello hello, CancellationToken cancellation)
    {
        var buffer = new FrameBuffer();
        buffer.AddRaw(PeerProtocol.Magic);
        hello.Write(buffer);

        // The other side rejects this member's certificate only after the client's part of the handshake has succeeded.
        ShownCertificate? shown = stream is SslStream { RemoteCertificate: X509Certificate2 certificate } ? ShownCertificate.Of(certificate) : null;
        try
        {
            await stream.WriteAsync(buffer.Written, cancellation);
            return HelloAnswer.Read(await ReadFrameAsync(reader, cancellation));
        }
        catch (IOException e) when (shown is not null)
        {
            throw PeerCertificateException.Closed(shown, e);
        }
    }

    private Stream Encrypt(Socket socket, Uri url)
    {
        socket.SendTimeout = socket.ReceiveTimeout = (int)options.DialTimeout.TotalMilliseconds;
        Stream stream = streams.OpenClient(socket, url);
        socket.SendTimeout = socket.ReceiveTimeout = 0;
        return stream;
    }

    private static async ValueTask<Frame> ReadFrameAsync(FrameReader reader, CancellationToken cancellation)
    {
        Frame frame;
        while (!reader.TryTake(out frame))
        {
            if (!await reader.FillAsync(cancellation))
            {
                throw new IOException("the other side closed the connection before it answered the hello");
            }
        }

        return frame;
    }

    private static IPAddress AddressOf(EndPoint? end) =>
        (AnyAddress.Unwrap(end) as IPEndPoint)?.Address ?? throw new IOException("the connection was closed at once");
}
