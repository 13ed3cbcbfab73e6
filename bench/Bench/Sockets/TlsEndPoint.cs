using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Authentication;
using System.Security.Cryptography.X509Certificates;

namespace WebEtcd.Bench.Sockets;

/// <summary>The client port of a server with TLS.</summary>
/// <param name="host">A name or an address for which the server's certificate must be valid.</param>
/// <param name="authorities">The trusted authorities; null to trust the authorities of the machine.</param>
internal sealed class TlsEndPoint(string host, int port, X509Certificate2Collection? authorities) : DnsEndPoint(host, port)
{
    /// <summary>The certificate of the client; null to show none.</summary>
    public SslStreamCertificateContext? ClientCertificate { get; init; }

    /// <summary>Reads the certificate of a client, and its key, from PEM files.</summary>
    public static SslStreamCertificateContext ReadClientCertificate(string certificateFile, string keyFile)
    {
        var chain = new X509Certificate2Collection();
        chain.ImportFromPemFile(certificateFile);
        return SslStreamCertificateContext.Create(X509Certificate2.CreateFromPemFile(certificateFile, keyFile), chain, offline: true);
    }

    public SslClientAuthenticationOptions ClientOptions(params SslApplicationProtocol[] protocols)
    {
        var options = new SslClientAuthenticationOptions { TargetHost = Host, ClientCertificateContext = ClientCertificate };
        if (protocols.Length > 0)
        {
            options.ApplicationProtocols = [.. protocols];
        }
        if (authorities is not null)
        {
            options.CertificateChainPolicy = new X509ChainPolicy
            {
                TrustMode = X509ChainTrustMode.CustomRootTrust,
                RevocationMode = X509RevocationMode.NoCheck,
            };
            options.CertificateChainPolicy.CustomTrustStore.AddRange(authorities);
        }
        return options;
    }

    /// <summary>Starts TLS on a connected socket, and takes ownership of it.</summary>
    /// <exception cref="IOException">The server's certificate is not trusted, or it does not support this protocol.</exception>
    public async Task<SslStream> EncryptAsync(Socket socket, SslApplicationProtocol protocol)
    {
        var stream = new SslStream(new ReadAheadStream(socket));
        try
        {
            await stream.AuthenticateAsClientAsync(ClientOptions(protocol));
            return IsAccepted(stream.NegotiatedApplicationProtocol, protocol)
                ? stream
                : throw new IOException($"{Host}:{Port} does not speak {protocol} over TLS");
        }
        catch (Exception e)
        {
            await stream.DisposeAsync();
            throw e is AuthenticationException ? new IOException($"no TLS with {Host}:{Port}: {e.Message}", e) : e;
        }
    }

    /// <summary>
    /// Accepts HTTP/1.1 also without a negotiated protocol. Servers that offer only HTTP/2 in TLS, such as etcd, negotiate no protocol with an HTTP/1.1 client,
    /// but still serve it.
    /// </summary>
    private static bool IsAccepted(SslApplicationProtocol negotiated, SslApplicationProtocol requested)
        => negotiated == requested || (requested == SslApplicationProtocol.Http11 && negotiated.Protocol.IsEmpty);
}

/// <summary>Receives many TLS records with one system call. <see cref="SslStream"/> alone asks for one record at a time.</summary>
internal sealed class ReadAheadStream(Socket socket) : NetworkStream(socket, ownsSocket: true)
{
    private readonly byte[] _received = new byte[256 * 1024];
    private int _start;
    private int _end;

    public override async ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default)
    {
        if (_start == _end)
        {
            _end = await base.ReadAsync(_received, cancellationToken);
            _start = 0;
        }

        int count = Math.Min(buffer.Length, _end - _start);
        _received.AsMemory(_start, count).CopyTo(buffer);
        _start += count;
        return count;
    }
}
