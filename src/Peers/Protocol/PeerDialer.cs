using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Cryptography.X509Certificates;

namespace WebEtcd.Peers.Protocol;

/// <summary>Opens connections to other members, including the handshake.</summary>
internal sealed class PeerDialer(PeerTransportOptions options, IPeerStreamFactory streams, PartitionSwitches blocks)
{
    /// <summary>The address to connect to; null for any address of the URL's host. A certificate must name that host in both cases.</summary>
    public IPAddress? Address { get; init; }

    public static PeerHello CreateHello(PeerIdentity self, ulong to, ChannelKind channel, string release) =>
        new(PeerProtocol.Version, channel, self.ClusterId, self.MemberId, to, release);

    /// <exception cref="PeerRefusedException">The other side rejected this member.</exception>
    /// <exception cref="PeerProtocolException">The other side did not send a valid answer.</exception>
    /// <exception cref="IOException">The other side cannot be reached or does not answer in time.</exception>
    /// <exception cref="SocketException">The other side cannot be reached.</exception>
    public async Task<PeerConnection> DialAsync(Uri url, PeerHello hello, int maxPayload, CancellationToken cancellation)
    {
        using var timeout = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        timeout.CancelAfter(options.DialTimeout);
        var socket = new Socket(SocketType.Stream, ProtocolType.Tcp) { NoDelay = true };
        IPAddress[]? addresses = null;
        try
        {
            await using CancellationTokenRegistration abort = timeout.Token.UnsafeRegister(static s => ((Socket)s!).Dispose(), socket);
            addresses = Address is null ? await ResolveAsync(url, timeout.Token) : [Address];
            if (blocks.IsOutboundBlocked(hello.To))
            {
                // Simulates a partition: waits until the dial times out.
                await Task.Delay(Timeout.Infinite, timeout.Token);
            }

            return await OpenAsync(socket, addresses, url, hello, maxPayload, timeout.Token);
        }
        catch (Exception e) when (timeout.IsCancellationRequested && PeerFailure.IsConnectionLoss(e))
        {
            socket.Dispose();
            cancellation.ThrowIfCancellationRequested();
            string source = addresses is null ? $" from the resolver for {url.Host}" : "";
            throw new IOException($"no answer{source} within {options.DialTimeout.TotalSeconds:0.###} s", e);
        }
        catch
        {
            socket.Dispose();
            throw;
        }
    }

    private async Task<PeerConnection> OpenAsync(
        Socket socket, IPAddress[] addresses, Uri url, PeerHello hello, int maxPayload, CancellationToken cancellation)
    {
        IPAddress[] usable = Array.FindAll(
            addresses, address => address.AddressFamily != AddressFamily.InterNetworkV6 || socket.AddressFamily == AddressFamily.InterNetworkV6);
        if (usable.Length == 0)
        {
            // The socket would throw NotSupportedException, which callers do not take for an unreachable address.
            throw new IOException("this machine has no IPv6");
        }

        await socket.ConnectAsync(usable, url.Port, cancellation);
        Stream stream = Encrypt(socket, url);
        var reader = new FrameReader(stream, PeerProtocol.MaxHelloBytes);
        HelloAnswer answer = await GreetAsync(stream, reader, hello, cancellation);
        if (answer.Code != HelloCode.Ok)
        {
            throw new PeerRefusedException(answer, HelloValidator.Explain(answer, hello));
        }

        reader.MaxPayload = maxPayload;
        return new PeerConnection(socket, stream, reader) { Software = answer.Software, Directory = answer.Directory };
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

    /// <summary>The system's resolver cannot be cancelled, so a lookup that hangs is left behind.</summary>
    private async Task<IPAddress[]> ResolveAsync(Uri url, CancellationToken cancellation)
    {
        string host = url.Host.Trim('[', ']');
        return IPAddress.TryParse(host, out IPAddress? address) ? [address] : await options.ResolveAsync(host, cancellation).WaitAsync(cancellation);
    }
}
