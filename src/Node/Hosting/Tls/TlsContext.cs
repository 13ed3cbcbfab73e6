using System.Net;
using System.Net.Security;
using System.Security.Cryptography.X509Certificates;
using WebEtcd.Cli.Connections;
using WebEtcd.Node.Audit;
using WebEtcd.Node.Options;
using WebEtcd.Shared.Values;

namespace WebEtcd.Node.Hosting.Tls;

/// <summary>TLS settings of one port. Each handshake uses the current certificate files. Thread-safe.</summary>
internal sealed class TlsContext
{
    private static readonly TlsCipherSuite[] Tls13Suites =
        [TlsCipherSuite.TLS_AES_128_GCM_SHA256, TlsCipherSuite.TLS_AES_256_GCM_SHA384, TlsCipherSuite.TLS_CHACHA20_POLY1305_SHA256];

    private readonly TlsOptions _options;
    private readonly string _port;
    private readonly ILogger _logger;
    private readonly CertificateValidator _validator;
    private readonly Func<SslStreamCertificateContext> _serverCertificate;
    private readonly Func<SslStreamCertificateContext> _clientCertificate;
    private readonly CipherSuitesPolicy? _suites;

    /// <param name="port">The port's name in logs.</param>
    /// <param name="names">Host names and addresses for a generated certificate.</param>
    /// <exception cref="IOException">A file cannot be used; the message has its name and the reason.</exception>
    public TlsContext(TlsOptions options, string port, IEnumerable<string> names, TimeProvider time, ILogger logger)
    {
        _options = options;
        _port = port;
        _logger = logger;
        _validator = new CertificateValidator(options, logger);
        if (options is { CertFile: { } cert, KeyFile: { } key })
        {
            _serverCertificate = ReadAtEachHandshake(cert, key);
        }
        else
        {
            SslStreamCertificateContext generated = CertificatePair.SelfSigned(names, options.SelfSignedYears, time.GetUtcNow());
            _serverCertificate = () => generated;
            TlsLog.SelfSigned(logger, port);
        }

        _clientCertificate = options is { ClientCertFile: { } clientCert, ClientKeyFile: { } clientKey } ? ReadAtEachHandshake(clientCert, clientKey) : _serverCertificate;
        if (options.CipherSuites.Count > 0 && OperatingSystem.IsLinux())
        {
            // As in etcd, the list applies to TLS 1.2.
            _suites = new CipherSuitesPolicy([.. options.CipherSuites, .. Tls13Suites]);
        }

        _serverCertificate();
        _clientCertificate();
        _validator.Check();
    }

    /// <summary>Called with the remote address and the reason when a client certificate is rejected.</summary>
    public Action<EndPoint?, string>? Rejected { get; init; }

    /// <summary>The current certificates, with the file name or a description for messages.</summary>
    public IEnumerable<(string Name, X509Certificate2 Certificate)> OwnCertificates =>
    [
        (_options.CertFile ?? $"the generated certificate of {_port}", _serverCertificate().TargetCertificate),
        .. _options.ClientCertFile is { } client ? [(client, _clientCertificate().TargetCertificate)] : Array.Empty<(string, X509Certificate2)>(),
    ];

    /// <summary>Returns the options for the handshake of an incoming connection.</summary>
    /// <param name="comparesAddress">Whether the certificate of the other side must be valid for its address.</param>
    /// <param name="protocols">The protocols for ALPN, in order of preference; null to skip ALPN.</param>
    public SslServerAuthenticationOptions ForServer(EndPoint? remote, bool comparesAddress, List<SslApplicationProtocol>? protocols = null)
    {
        bool requiresCertificate = _options.RequiresCertificate;
        IPAddress? address = comparesAddress && !_options.SkipsClientSan ? (remote as IPEndPoint)?.Address : null;
        return new SslServerAuthenticationOptions
        {
            ServerCertificateContext = _serverCertificate(),
            ClientCertificateRequired = requiresCertificate,
            RemoteCertificateValidationCallback = (_, certificate, chain, _) => !requiresCertificate || AcceptOrLog(
                remote?.ToString(),
                _validator.FindClientProblem(certificate as X509Certificate2, chain, address),
                reason => Rejected?.Invoke(remote, reason)),
            EnabledSslProtocols = _options.Protocols,
            CipherSuitesPolicy = _suites,
            CertificateChainPolicy = CreateEmptyPolicy(),
            CertificateRevocationCheckMode = X509RevocationMode.NoCheck,
            ApplicationProtocols = protocols,
            AllowRenegotiation = false,

            // A resumed session would skip the check of a certificate that was revoked meanwhile.
            AllowTlsResume = !requiresCertificate,
        };
    }

    /// <summary>Returns the options for the handshake of an outgoing connection.</summary>
    /// <param name="rejected">Called with the reason when the server's certificate is rejected.</param>
    public SslClientAuthenticationOptions ForClient(string host, Action<string>? rejected = null) => new()
    {
        TargetHost = host,
        ClientCertificateContext = _clientCertificate(),
        RemoteCertificateValidationCallback = (_, certificate, chain, _) =>
            AcceptOrLog(host, _validator.FindServerProblem(certificate as X509Certificate2, chain, host), rejected),
        EnabledSslProtocols = _options.Protocols,
        CipherSuitesPolicy = _suites,
        CertificateChainPolicy = CreateEmptyPolicy(),
        CertificateRevocationCheckMode = X509RevocationMode.NoCheck,
        AllowTlsResume = false,
    };

    /// <summary>SslStream builds a chain of its own before it calls the validator. That chain is not used, and must cause no download.</summary>
    private static X509ChainPolicy CreateEmptyPolicy() => CertificateTrust.CreateOfflinePolicy(roots: []);

    private Func<SslStreamCertificateContext> ReadAtEachHandshake(string cert, string key)
    {
        var files = new ReloadedFile<SslStreamCertificateContext>([cert, key], CertificatePair.Parse, _logger);
        return () => files.Current;
    }

    private bool AcceptOrLog(string? remote, string? reason, Action<string>? rejected)
    {
        if (reason is not null)
        {
            TlsLog.Refused(_logger, remote, reason);
            rejected?.Invoke(reason);
        }

        return reason is null;
    }
}

/// <summary>TLS of this node's ports; null for a port without TLS.</summary>
internal sealed record NodeTls(TlsContext? Client, TlsContext? Peer)
{
    /// <summary>This node's certificates, with their file names.</summary>
    public IEnumerable<(string Name, X509Certificate2 Certificate)> OwnCertificates => new[] { Client, Peer }.OfType<TlsContext>().SelectMany(context => context.OwnCertificates);

    /// <param name="refusals">Records rejected certificates in the audit log; null if there is no audit log.</param>
    /// <exception cref="IOException">A file cannot be used; the message has its name and the reason.</exception>
    public static NodeTls Open(NodeOptions options, TimeProvider time, ILoggerFactory loggers, CertificateRefusals? refusals = null)
    {
        ILogger logger = loggers.CreateLogger("WebEtcd.Tls");
        MemberOptions member = options.Member;
        return new NodeTls(
            Open(options.ClientTls, "the client port", [.. member.ListenClientUrls, .. member.AdvertiseClientUrls, .. options.Metrics.ListenUrls], time, logger, refusals is null ? null : refusals.AddClient),
            Open(options.PeerTls, "the peer port", [.. member.ListenPeerUrls, .. member.InitialAdvertisePeerUrls], time, logger, refusals is null ? null : refusals.AddMember));
    }

    private static TlsContext? Open(TlsOptions options, string port, IReadOnlyList<Uri> urls, TimeProvider time, ILogger logger, Action<EndPoint?, string>? rejected) =>
        options.IsConfigured ? new TlsContext(options, port, urls.Where(url => !UrlText.IsSocket(url)).Select(url => url.Host).DefaultIfEmpty("localhost"), time, logger) { Rejected = rejected } : null;
}

internal static partial class TlsLog
{
    [LoggerMessage(1, LogLevel.Information, "{Files} changed and are used from now on")]
    public static partial void Reloaded(ILogger logger, string files);

    [LoggerMessage(2, LogLevel.Warning, "{Files} changed but are not valid, so the previous content stays in use: {Reason}")]
    public static partial void NotReloaded(ILogger logger, string files, string reason);

    [LoggerMessage(3, LogLevel.Warning, "the certificate of {Remote} is rejected: {Reason}")]
    public static partial void Refused(ILogger logger, string? remote, string reason);

    [LoggerMessage(4, LogLevel.Warning, "{Port} uses a generated certificate: connections are encrypted, but clients cannot verify this node")]
    public static partial void SelfSigned(ILogger logger, string port);

    [LoggerMessage(5, LogLevel.Warning, "{Certificate} {Remark}")]
    public static partial void Dates(ILogger logger, string certificate, string remark);
}
