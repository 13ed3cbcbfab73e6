using System.Net;
using System.Security.Cryptography.X509Certificates;
using WebEtcd.Node.Audit;
using WebEtcd.Node.Options;
using WebEtcd.Shared.Foundation;
using WebEtcd.Shared.Observation;
using WebEtcd.Shared.Secrets;
using WebEtcd.Shared.Values;

namespace WebEtcd.Node.Tls;

/// <summary>TLS of this node's ports. Thread-safe.</summary>
internal sealed class NodeTls(PortTls? client, PortTls? peer) : IDisposable
{
    private static readonly TimeSpan CheckInterval = TimeSpan.FromSeconds(1);
    private static readonly SecretView NoSecret = new();

    private PeriodicTimer? _checks;
    private SecretFile? _secret;
    private SecretView _flags = NoSecret;
    private FollowCertificates? _follow;

    /// <summary>Null for a port without TLS.</summary>
    public PortTls? Client => client;

    /// <summary>Null for a port without TLS.</summary>
    public PortTls? Peer => peer;

    /// <summary>The certificates on whose dates this node depends. Reads their files.</summary>
    public IEnumerable<WatchedCertificate> Certificates => Ports.SelectMany(port => port.Certificates).Concat(_follow?.Certificates ?? []);

    /// <summary>The files of the ports that cannot be used now, each with the reason. Reads them.</summary>
    public IEnumerable<string> FileProblems => Ports.SelectMany(port => port.FileProblems).Distinct();

    /// <summary>The hosts for which browsers trust the cluster. Reads no file.</summary>
    public BrowserNames BrowserNames => _secret?.Last.Notes.BrowserNames ?? BrowserNames.Loopback;

    private IEnumerable<PortTls> Ports => new[] { client, peer }.OfType<PortTls>();

    /// <param name="refusals">Records rejected certificates in the audit log; null if there is no audit log.</param>
    /// <exception cref="IOException">A file cannot be used; the message has its name and the reason.</exception>
    public static NodeTls Open(NodeOptions options, TimeProvider time, ILoggerFactory loggers, CertificateRefusals? refusals = null)
    {
        ILogger logger = loggers.CreateLogger("WebEtcd.Tls");
        MemberOptions member = options.Member;
        TlsOptions peerTls = options.PeerTls;
        SecretFile? secret = peerTls.SecretFile is { } path ? new SecretFile(path, logger) : null;
        Uri[] clientUrls = [.. member.ListenClientUrls, .. member.AdvertiseClientUrls, .. options.Metrics.ListenUrls];
        Uri[] peerUrls = [.. member.ListenPeerUrls, .. member.InitialAdvertisePeerUrls, .. secret is null ? [] : options.Join.Urls];
        var tls = new NodeTls(
            OpenPort(options.ClientTls, AuthorityKind.Clients, clientUrls, refusals is null ? null : refusals.AddClient),
            OpenPort(peerTls, AuthorityKind.Members, peerUrls, refusals is null ? null : refusals.AddMember))
        {
            _secret = secret,

            // A console is temporary, and its certificates are those of its user.
            _follow = options.Follow is { IsOn: true, IsConsole: false } ? new FollowCertificates(options.Follow, logger) : null,
            _flags = new SecretView
            {
                ShowsOtherCertificate = (peerTls.CertFile ?? peerTls.ClientCertFile) is not null || !member.ListenPeerUrls.All(UrlText.IsEncrypted),
                AcceptsOtherCertificates = peerTls.TrustedCaFile is not null || !peerTls.RequiresCertificate,
            },
        };
        if (tls.Ports.Any(port => port.WatchesConnections))
        {
            // Not a hosted service: those start only when the process is a member, and a process that waits to join has connections too.
            tls._checks = new PeriodicTimer(CheckInterval, time);
            _ = tls.CheckUntilDisposedAsync(tls._checks, logger);
        }

        return tls;

        PortTls? OpenPort(TlsOptions port, AuthorityKind kind, Uri[] urls, Action<EndPoint?, string>? rejected)
        {
            IEnumerable<string> hosts = urls.Where(url => !UrlText.IsSocket(url) && (secret is null || !AnyAddress.IsHostOf(url))).Select(url => url.Host);
            return port.IsConfigured ? new PortTls(port, kind, hosts, time, logger, secret) { Rejected = rejected } : null;
        }
    }

    /// <summary>What this member reports about its secret file. Reads no file.</summary>
    public SecretView ViewSecret()
    {
        if (_secret?.Last is not { } secret)
        {
            return NoSecret;
        }

        SecretView view = secret.ToView() with
        {
            ShowsOtherCertificate = _flags.ShowsOtherCertificate,
            AcceptsOtherCertificates = _flags.AcceptsOtherCertificates,
            OldConnections = Ports.Sum(port => port.Connections.CountOld(secret)),
        };
        return client?.Connections.WithUsers(view) ?? view;
    }

    /// <summary>Reads the secret file and the revocation lists, and applies them to the open connections.</summary>
    public void CheckConnections()
    {
        foreach (PortTls port in Ports)
        {
            port.CheckConnections();
        }
    }

    public void Dispose() => _checks?.Dispose();

    private async Task CheckUntilDisposedAsync(PeriodicTimer timer, ILogger logger)
    {
        while (await timer.WaitForNextTickAsync())
        {
            try
            {
                CheckConnections();
            }
#pragma warning disable CA1031 // Without further checks, the last step of a rotation would leave the old connections open.
            catch (Exception error)
#pragma warning restore CA1031
            {
                TlsLog.NotChecked(logger, error);
            }
        }
    }
}

/// <summary>The certificates with which this node connects to the cluster that it follows.</summary>
internal sealed class FollowCertificates(FollowOptions options, ILogger logger)
{
    private const string Use = "follow";

    private readonly ReloadedFile<X509Certificate2Collection>? _own = Open(options.CertFile, logger);
    private readonly ReloadedFile<X509Certificate2Collection>? _authorities = Open(options.TrustedCaFile, logger);

    public IEnumerable<WatchedCertificate> Certificates
    {
        get
        {
            try
            {
                X509Certificate2Collection own = _own?.Current ?? [];
                IEnumerable<X509Certificate2> authorities = _authorities is null ? [] : new AuthoritiesInUse().Of(_authorities.Current, own);
                return
                [
                    .. own.Count == 0 ? [] : WatchedCertificate.OfChain(own, Use, options.CertFile!),
                    .. authorities.Select(authority => WatchedCertificate.OfIssuer(authority, Use, options.TrustedCaFile!)),
                ];
            }
            catch (IOException)
            {
                // The connection to the source reports a file that cannot be used.
                return [];
            }
        }
    }

    private static ReloadedFile<X509Certificate2Collection>? Open(string? path, ILogger logger) =>
        path is null ? null : new ReloadedFile<X509Certificate2Collection>([path], CertificatePair.ParseAuthorities, logger);
}
