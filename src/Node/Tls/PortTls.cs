using System.Net;
using System.Net.Security;
using System.Security.Cryptography.X509Certificates;
using WebEtcd.Node.Options;
using WebEtcd.Shared.Connections;
using WebEtcd.Shared.Secrets;

namespace WebEtcd.Node.Tls;

/// <summary>TLS settings of one port. Each handshake uses the current certificate files. Thread-safe.</summary>
internal sealed class PortTls
{
    private static readonly TlsCipherSuite[] Tls13Suites =
        [TlsCipherSuite.TLS_AES_128_GCM_SHA256, TlsCipherSuite.TLS_AES_256_GCM_SHA384, TlsCipherSuite.TLS_CHACHA20_POLY1305_SHA256];

    private readonly TlsOptions _options;
    private readonly AuthorityKind _kind;
    private readonly ILogger _logger;
    private readonly SecretFile? _secret;
    private readonly CertificateValidator _validator;
    private readonly Func<CertificateFile> _serverCertificate;
    private readonly Func<CertificateFile> _clientCertificate;
    private readonly CipherSuitesPolicy? _suites;
    private readonly List<ReloadedFile<CertificateFile>> _ownFiles = [];
    private readonly string[] _issuedHosts = [];
    private readonly IssuerNames _issuerNames = new();

    /// <param name="kind">Who connects to the port.</param>
    /// <param name="names">Host names and addresses for a generated or issued certificate.</param>
    /// <exception cref="IOException">A file cannot be used; the message has its name and the reason.</exception>
    public PortTls(TlsOptions options, AuthorityKind kind, IEnumerable<string> names, TimeProvider time, ILogger logger, SecretFile? secret = null)
    {
        _options = options;
        _kind = kind;
        _logger = logger;
        _secret = secret;
        _validator = new CertificateValidator(options, logger, secret, kind);
        Connections = new OpenConnections(kind, logger);
        if (options is { CertFile: { } cert, KeyFile: { } key })
        {
            _serverCertificate = ReadAtEachHandshake(cert, key);
        }
        else if (secret is not null)
        {
            _issuedHosts = [.. names, .. options.ExtraNames, "localhost", "127.0.0.1", "::1"];
            var issued = new IssuedCertificate(secret, kind, _issuedHosts, options.IssuedLifetime, time);
            _serverCertificate = () => Alone(issued.Current);
        }
        else
        {
            CertificateFile generated = Alone(CertificatePair.SelfSigned(names, options.SelfSignedYears, time.GetUtcNow()));
            _serverCertificate = () => generated;
            TlsLog.SelfSigned(logger, Use);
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
        secret?.Read();
    }

    /// <summary>Called with the remote address and the reason when a client certificate is rejected.</summary>
    public Action<EndPoint?, string>? Rejected { get; init; }

    public OpenConnections Connections { get; }

    /// <summary>The authority of the secret file that signs now; null without that file.</summary>
    public AuthorityName? SigningAuthority => _secret?.Last.Signing.Of(_kind).Name;

    /// <summary>Whether a file can end the port's open connections.</summary>
    public bool WatchesConnections => _secret is not null || _options.CrlFile is not null;

    /// <summary>The hosts of the port's certificate for which browsers refuse it. Empty until the secret file has names for browsers.</summary>
    public IEnumerable<string> HostsThatBrowsersLack =>
        _secret?.Last.Notes.BrowserNames is { Chosen.Count: > 0 } names ? _issuedHosts.Where(host => !names.Covers(host)).Distinct() : [];

    /// <summary>The certificates on whose dates the port depends. Reads their files.</summary>
    public IEnumerable<WatchedCertificate> Certificates
    {
        get
        {
            X509Certificate2Collection server = _serverCertificate().Chain;
            X509Certificate2Collection client = _clientCertificate().Chain;
            CertificateRole role = _secret is null ? CertificateRole.Own : CertificateRole.Issued;
            return
            [
                .. _options.CertFile is { } file
                    ? WatchedCertificate.OfChain(server, Use, file)
                    : [WatchedCertificate.Of(server[0], Use, role, $"the generated certificate of the {Use} port")],
                .. _options.ClientCertFile is { } clientFile ? WatchedCertificate.OfChain(client, Use, clientFile) : [],
                .. _validator.FindAuthoritiesInUse([.. server, .. client]).Select(one => WatchedCertificate.OfIssuer(one, Use, _options.TrustedCaFile!)),
                .. (_secret?.Read().Generations ?? []).Select(one => WatchedCertificate.Of(
                    one.Of(_kind).Certificate, Use, CertificateRole.Generation, $"the generation {one.Number} in {_secret!.Path}")),
                .. Connections.Users,
            ];
        }
    }

    /// <summary>The files that cannot be used now, each with the reason. Reads them.</summary>
    public IEnumerable<string> FileProblems =>
        _ownFiles.Select(files => files.Problem).Concat(_validator.FileProblems).Append(_secret?.Problem).OfType<string>();

    private string Use => _kind == AuthorityKind.Members ? "peer" : "client";

    /// <summary>Whether a client may show a certificate to be a user, while others connect without one.</summary>
    private bool InvitesCertificate => _secret is not null && _kind == AuthorityKind.Clients && !_options.RequiresCertificate;

    /// <summary>Has a connection closed when the secret file or a revocation list ends its certificate. Ignores all other connections.</summary>
    /// <param name="certificate">The certificate of the other side after the handshake.</param>
    /// <param name="ownIssuer"><see cref="SigningAuthority"/> before the handshake.</param>
    public void Watch(X509Certificate? certificate, AuthorityName? ownIssuer, ConnectionControl control)
    {
        if (certificate is not X509Certificate2 shown)
        {
            return;
        }

        bool isVerified = _options.RequiresCertificate || InvitesCertificate;
        Issuers? issuers = ownIssuer is not null && isVerified
            && AuthorityName.Parse(shown.Issuer) is { } issuer && _validator.IsJudgedBySecret(shown)
            ? new Issuers(issuer, ownIssuer)
            : null;
        Predicate<RevocationList>? isRevoked = _validator.RevocationCheckOf(shown);
        if (issuers is not null || isRevoked is not null)
        {
            Connections.Add(shown, issuers, isRevoked, control);
        }
    }

    /// <summary>Reads the secret file and the revocation list, and applies them to the open connections.</summary>
    public void CheckConnections() => Connections.Check(_secret, _validator.ReadRevocationList);

    /// <summary>Returns the options for the handshake of an incoming connection.</summary>
    /// <param name="comparesAddress">Whether the certificate of the other side must be valid for its address.</param>
    /// <param name="protocols">The protocols for ALPN, in order of preference; null to skip ALPN.</param>
    public SslServerAuthenticationOptions ForServer(EndPoint? remote, bool comparesAddress, List<SslApplicationProtocol>? protocols = null)
    {
        bool requiresCertificate = _options.RequiresCertificate;
        bool asksForCertificate = requiresCertificate || InvitesCertificate;
        IPAddress? address = comparesAddress && !_options.SkipsClientSan ? (remote as IPEndPoint)?.Address : null;
        return new SslServerAuthenticationOptions
        {
            ServerCertificateContext = asksForCertificate
                ? _issuerNames.AddTo(_serverCertificate(), _validator.ReadAuthorities())
                : _serverCertificate().Context,
            ClientCertificateRequired = asksForCertificate,
            RemoteCertificateValidationCallback = (_, certificate, chain, _) => !asksForCertificate || (certificate is null && !requiresCertificate) || AcceptOrLog(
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
            AllowTlsResume = !asksForCertificate,
        };
    }

    /// <summary>Returns the options for the handshake of an outgoing connection.</summary>
    /// <param name="rejected">Called with the reason when the server's certificate is rejected.</param>
    public SslClientAuthenticationOptions ForClient(string host, Action<string>? rejected = null) => new()
    {
        TargetHost = host,
        ClientCertificateContext = _clientCertificate().Context,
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

    private static CertificateFile Alone(SslStreamCertificateContext context) => new(context, [context.TargetCertificate]);

    private Func<CertificateFile> ReadAtEachHandshake(string cert, string key)
    {
        var files = new ReloadedFile<CertificateFile>([cert, key], CertificatePair.Parse, _logger);
        _ownFiles.Add(files);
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

internal static partial class TlsLog
{
    [LoggerMessage(1, LogLevel.Information, "{Files} changed and are used from now on")]
    public static partial void Reloaded(ILogger logger, string files);

    [LoggerMessage(2, LogLevel.Warning, "{Files} changed but are not valid, so the previous content stays in use: {Reason}")]
    public static partial void NotReloaded(ILogger logger, string files, string reason);

    [LoggerMessage(3, LogLevel.Warning, "the certificate of {Remote} is rejected: {Reason}")]
    public static partial void Refused(ILogger logger, string? remote, string reason);

    [LoggerMessage(4, LogLevel.Warning, "the {Port} port uses a generated certificate: connections are encrypted, but clients cannot verify this node")]
    public static partial void SelfSigned(ILogger logger, string port);

    [LoggerMessage(5, LogLevel.Warning, "{Certificate} {Remark}")]
    public static partial void Dates(ILogger logger, string certificate, string remark);

    [LoggerMessage(6, LogLevel.Warning, "closed {Count} connections of the {Port} port: {Reason}")]
    public static partial void Closed(ILogger logger, int count, string port, string reason);

    [LoggerMessage(7, LogLevel.Error, "the open connections could not be compared with the files for TLS; the node tries again in a second")]
    public static partial void NotChecked(ILogger logger, Exception error);
}
