using System.Net.Security;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using WebEtcd.Shared.Connections;

namespace WebEtcd.Client.Calls;

/// <summary>Creates the HTTP handler, with its certificates and timeouts.</summary>
internal static class Transport
{
    private static readonly TimeSpan ConnectTimeout = TimeSpan.FromSeconds(3);

    // etcd closes connections that send pings more often than every 5 s.
    private static readonly TimeSpan PingDelay = TimeSpan.FromSeconds(7);
    private static readonly TimeSpan PingTimeout = TimeSpan.FromSeconds(3);

    /// <exception cref="ArgumentException">A file is not valid.</exception>
    public static HttpMessageHandler Create(EtcdClientOptions options)
    {
        X509Certificate2Collection? authorities = options.CaFile is { Length: > 0 } file ? ReadAuthorities(file) : null;
        if (options.CertFile is { Length: > 0 } certificate)
        {
            ClientCertificate clientCertificate = new(certificate, options.KeyFile is { Length: > 0 } key ? key : certificate);
            return new CertifiedConnections(clientCertificate, certificateContext => CreateHandler(options, authorities, certificateContext));
        }

        return options.KeyFile is { Length: > 0 } ? throw new ArgumentException("a KeyFile is given without its CertFile") : CreateHandler(options, authorities, null);
    }

    private static X509Certificate2Collection ReadAuthorities(string file)
    {
        try
        {
            return PemFiles.ParseCertificates(File.ReadAllText(file));
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException or CryptographicException)
        {
            throw new ArgumentException($"the CaFile {file} cannot be read: {error.Message}", error);
        }
    }

    private static CertificateRefusalHandler CreateHandler(
        EtcdClientOptions options, X509Certificate2Collection? authorities, SslStreamCertificateContext? certificateContext)
    {
        SocketsHttpHandler handler = new()
        {
            ConnectTimeout = ConnectTimeout,
            EnableMultipleHttp2Connections = true,
            KeepAlivePingDelay = PingDelay,
            KeepAlivePingTimeout = PingTimeout,
            KeepAlivePingPolicy = HttpKeepAlivePingPolicy.WithActiveRequests,
            UseProxy = false,
            SslOptions = ServerTrust.CreateOptions(authorities),
        };
        handler.SslOptions.ClientCertificateContext = certificateContext;
        X509ChainPolicy policy = handler.SslOptions.CertificateChainPolicy!;
        options.ConfigureTransport?.Invoke(handler);

        // A program may turn on revocation checks, but .NET ignores that setting if there is a policy.
        if (handler.SslOptions.CertificateRevocationCheckMode != X509RevocationMode.NoCheck)
        {
            policy.RevocationMode = handler.SslOptions.CertificateRevocationCheckMode;
        }

        return new CertificateRefusalHandler(handler, options.CertFile, "set CertFile and KeyFile");
    }
}
