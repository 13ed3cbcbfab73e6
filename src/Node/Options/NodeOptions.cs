using System.Net;
using System.Net.Security;
using System.Security.Authentication;
using WebEtcd.Node.Backups;
using WebEtcd.Shared.Values;

namespace WebEtcd.Node.Options;

/// <summary>
/// The configuration of a node, read by <see cref="NodeOptionsParser"/>. <see cref="ServerFlags"/> describes each flag and has its default; the comments here
/// only explain the values as the code uses them.
/// </summary>
internal sealed class NodeOptions
{
    public MemberOptions Member { get; } = new();
    public ClusterOptions Cluster { get; } = new();
    public JoinOptions Join { get; } = new();
    public RaftOptions Raft { get; } = new();
    public StorageOptions Storage { get; } = new();
    public LimitOptions Limits { get; } = new();
    public CompactionOptions Compaction { get; } = new();
    public NotificationOptions Notifications { get; } = new();
    public BackupOptions Backups { get; } = new();
    public WatchOptions Watch { get; } = new();
    public LogOptions Log { get; } = new();
    public AuditOptions Audit { get; } = new();
    public SecurityOptions Security { get; } = new();
    public TlsOptions ClientTls { get; } = new();
    public TlsOptions PeerTls { get; } = new();
    public MetricsOptions Metrics { get; } = new();
    public DashboardOptions Dashboard { get; } = new();
    public ProxyOptions Proxy { get; } = new();
    public FollowOptions Follow { get; } = new();
    public TracingOptions Tracing { get; } = new();
    internal IReadOnlyList<EffectiveOption> Values { get; set; } = [];

    /// <summary>The path that --config-file names; null without it.</summary>
    public string? ConfigFile { get; init; }

    /// <summary>All options with value and origin; secrets are masked.</summary>
    public IReadOnlyList<EffectiveOption> Effective() => Values;
}

internal sealed class MemberOptions
{
    public string Name { get; set; } = "";

    /// <summary>
    /// URLs to listen on for clients. After all options are read, they include <see cref="ListenClientHttpUrls"/>. <c>localhost</c> means both loopback
    /// addresses.
    /// </summary>
    public IReadOnlyList<Uri> ListenClientUrls { get; set; } = [];
    public IReadOnlyList<Uri> ListenClientHttpUrls { get; set; } = [];

    /// <summary>Those of <see cref="ListenClientHttpUrls"/> that serve only health, version and metrics while authentication is off.</summary>
    public IReadOnlyList<Uri> HealthOnlyUrls { get; set; } = [];
    public IReadOnlyList<Uri> AdvertiseClientUrls { get; set; } = [];
    public IReadOnlyList<Uri> ListenPeerUrls { get; set; } = [];
    public IReadOnlyList<Uri> InitialAdvertisePeerUrls { get; set; } = [];

    /// <summary>Whether <see cref="InitialAdvertisePeerUrls"/> were taken from --initial-cluster, by the member's name alone.</summary>
    public bool ArePeerUrlsDerived { get; set; }
    public bool ServesGateway { get; set; }
}

internal sealed class ClusterOptions
{
    public IReadOnlyList<InitialMember> InitialCluster { get; set; } = [];

    /// <summary>True to join a running cluster, false to found a new cluster.</summary>
    public bool JoinExisting { get; set; }
    public string InitialClusterToken { get; set; } = "";
    public bool StrictReconfigCheck { get; set; }
    public bool ForceNewCluster { get; set; }
    public int MaxLearners { get; set; }
    public ClusterLabel Label { get; set; } = ClusterLabel.None;

    /// <summary>The places of the settings that ask for etcd's discovery, for messages.</summary>
    public IReadOnlyList<string> DiscoverySettings { get; set; } = [];

    /// <summary>Whether one of these settings asks for discovery by DNS SRV records.</summary>
    public bool AsksForDnsDiscovery { get; set; }
}

/// <summary>One peer URL of a member in --initial-cluster. A member with several URLs has several of these.</summary>
internal sealed record InitialMember(string Name, Uri PeerUrl);

internal sealed class RaftOptions
{
    /// <summary>The length of a raft tick.</summary>
    public int HeartbeatIntervalMs { get; set; }
    public int ElectionTimeoutMs { get; set; }
    public bool PreVote { get; set; }
    public bool InitialElectionTickAdvance { get; set; }
    public bool SlowDiskHandover { get; set; }
    public bool AutoLeaderMoves { get; set; }
}

internal sealed class StorageOptions
{
    /// <summary>The quota for --quota-backend-bytes=0.</summary>
    public const long DefaultQuotaBytes = 2L * 1024 * 1024 * 1024;

    public const long DefaultCatchUpEntries = 5000;

    public string DataDir { get; set; } = "";

    /// <summary>Directory of the write-ahead log; null to leave the log where it is.</summary>
    public string? WalDir { get; set; }

    /// <summary>Time between two passes over the data on disk; zero for none.</summary>
    public TimeSpan VerifyInterval { get; set; }

    /// <summary>Segment size of a new WAL; null for the default. It has no flag: only a playground sets it.</summary>
    public long? WalSegmentBytes { get; set; }

    public long SnapshotCount { get; set; }
    public long SnapshotCatchUpEntries { get; set; }

    /// <summary>Maximum size of the store; negative for no limit.</summary>
    public long QuotaBackendBytes { get; set; }

    /// <summary>Maximum size of the dashboard's history; 0 for no history.</summary>
    public int HistoryMebibytes { get; set; }
}

internal sealed class CompactionOptions
{
    public CompactionMode Mode { get; set; }

    /// <summary>How long revisions are kept with <see cref="CompactionMode.Periodic"/>; zero for no compaction.</summary>
    public TimeSpan RetentionPeriod { get; set; }

    /// <summary>Whether history older than <see cref="RetentionPeriod"/> stays while it is small. False if a retention is set.</summary>
    public bool KeepsSmallHistory { get; set; }

    /// <summary>Number of revisions to keep with <see cref="CompactionMode.Revision"/>; zero for no compaction.</summary>
    public long RetentionRevisions { get; set; }
}

internal enum CompactionMode
{
    Periodic,
    Revision,
}

internal sealed class BackupOptions
{
    /// <summary>When to take backups; null for no scheduled backups.</summary>
    public BackupPace? Schedule { get; set; }

    /// <summary>Whether all changes are saved between the full backups.</summary>
    public bool IsContinuous { get; set; }

    /// <summary>A path or <c>s3://bucket/folder</c>. Required with a schedule.</summary>
    public string Directory { get; set; } = "";

    /// <summary>URL of an S3-compatible store; null for Amazon S3.</summary>
    public string? S3Endpoint { get; set; }

    /// <summary>Region of the bucket; null for the region of the environment or the AWS profile.</summary>
    public string? S3Region { get; set; }

    /// <summary>File with the secret that encrypts backups; null for no encryption.</summary>
    public string? KeyFile { get; set; }
    public int KeepCount { get; set; }

    /// <summary>The options for S3. Read them only after <see cref="BackupRules"/> were checked, since the endpoint may be invalid before.</summary>
    public S3Settings S3 => new(S3Endpoint is null ? null : new Uri(S3Endpoint), S3Region);

    /// <summary>For messages: the flags that a command needs to read the backups, each after a blank.</summary>
    public string CommandFlags => FlagOf("s3-endpoint", S3Endpoint) + FlagOf("s3-region", S3Region) + FlagOf("key-file", KeyFile);

    private static string FlagOf(string name, string? value) => value is null ? "" : $" --{name} {CommandText.Of(value)}";
}

internal sealed class LimitOptions
{
    /// <summary>Upper limit of <see cref="MaxConcurrentStreams"/>. It bounds the memory that one client can use.</summary>
    public const int MaxCallsPerConnection = 16 * 1024;

    public int MaxTxnOps { get; set; }
    public long MaxRequestBytes { get; set; }
    public int MaxConcurrentStreams { get; set; }

    /// <summary>Memory that the process may use; 0 for the limit of its control group, or else the memory of the machine.</summary>
    public long MemoryLimitBytes { get; set; }

    /// <summary><see cref="TimeSpan.MaxValue"/> for no pings.</summary>
    public TimeSpan KeepAliveInterval { get; set; }

    /// <summary><see cref="TimeSpan.MaxValue"/> for no limit.</summary>
    public TimeSpan KeepAliveTimeout { get; set; }

    /// <summary>Unary gRPC calls that take longer than this are logged; zero to log no calls.</summary>
    public TimeSpan SlowCall { get; set; }
}

internal sealed class WatchOptions
{
    public TimeSpan ProgressNotifyInterval { get; set; }
}

internal sealed class LogOptions
{
    public LogLevel Level { get; set; }

    /// <summary>Whether each log line is a JSON object; false for text.</summary>
    public bool Json { get; set; }

    /// <summary>Whether --log-format is set. It then holds for a terminal and the journal too.</summary>
    public bool IsFormatChosen { get; set; }

    /// <summary><c>stdout</c>, <c>stderr</c> or file names; <c>default</c> is stderr.</summary>
    public IReadOnlyList<string> Outputs { get; set; } = [];
}

internal sealed class AuditOptions
{
    /// <summary>The <see cref="Path"/> that means standard output.</summary>
    public const string StandardOutput = "-";

    private const long Mebibyte = 1L << 20;

    /// <summary>Path of the audit log; null for no audit log.</summary>
    public string? Path { get; set; }
    public bool WithReads { get; set; }

    /// <summary>Size at which the file is rotated; 0 for never.</summary>
    public int MaxSizeMebibytes { get; set; }
    public long MaxSizeBytes => MaxSizeMebibytes * Mebibyte;

    /// <summary>Rotated files to keep; 0 for all.</summary>
    public int MaxFiles { get; set; }
}

internal sealed class SecurityOptions
{
    public const int MinBcryptCost = 4;
    public const int MaxBcryptCost = 31;

    /// <summary>Origins of other web pages that may call the client port; <c>*</c> for all. Default: none (etcd: all).</summary>
    public IReadOnlyList<string> CorsOrigins { get; set; } = [];

    /// <summary>Host names that requests may be sent to. If empty, browsers may use this node's own addresses and localhost, and other clients any host name.</summary>
    public IReadOnlyList<string> HostWhitelist { get; set; } = [];
    public TokenOptions AuthToken { get; set; } = TokenOptions.Simple;
    public int AuthTokenTtlSeconds { get; set; }
    public int BcryptCost { get; set; }
    public bool KeepsOriginAddresses { get; set; }
    public bool AllowInsecureListen { get; set; }

    /// <summary>File with the password with which authentication is turned on at the start; null to leave authentication as it is.</summary>
    public string? RootPasswordFile
    {
        get => RootPassword?.File;
        set => RootPassword = value is null ? null : new RootPassword(value);
    }

    public RootPassword? RootPassword { get; private set; }

    /// <summary>Whether ETCD_ROOT_PASSWORD is set, so that the operator expects authentication to be on.</summary>
    public bool HasIgnoredRootPassword { get; set; }
}

/// <summary>TLS of the client port or of the peer port.</summary>
internal sealed class TlsOptions
{
    public string? CertFile { get; set; }
    public string? KeyFile { get; set; }

    /// <summary>Certificate for outgoing connections; null for <see cref="CertFile"/>.</summary>
    public string? ClientCertFile { get; set; }
    public string? ClientKeyFile { get; set; }

    /// <summary>File with the certificates of trusted authorities. Without it, only servers are verified by those of the system.</summary>
    public string? TrustedCaFile { get; set; }
    public string? CrlFile { get; set; }
    public bool ClientCertAuth { get; set; }

    /// <summary>Empty for any.</summary>
    public IReadOnlyList<string> AllowedCommonNames { get; set; } = [];

    /// <summary>Empty for any.</summary>
    public IReadOnlyList<string> AllowedHostnames { get; set; } = [];

    /// <summary>Whether to generate a certificate if <see cref="CertFile"/> is not set.</summary>
    public bool Auto { get; set; }
    public int SelfSignedYears { get; set; }

    /// <summary>Whether to accept certificates without comparing the names in them with the address of the connection.</summary>
    public bool SkipsClientSan { get; set; }
    public SslProtocols Protocols { get; set; } = SslProtocols.Tls12 | SslProtocols.Tls13;

    /// <summary>Cipher suites for TLS 1.2; empty for the system's choice.</summary>
    public IReadOnlyList<TlsCipherSuite> CipherSuites { get; set; } = [];

    /// <summary>File with the cluster's own authorities, the same for both ports. <see cref="CertFile"/> replaces the certificate from it.</summary>
    public string? SecretFile { get; set; }

    /// <summary>Hosts for the certificate from <see cref="SecretFile"/> besides those of the URLs.</summary>
    public IReadOnlyList<string> ExtraNames { get; set; } = [];

    /// <summary>Validity of the certificate from <see cref="SecretFile"/>.</summary>
    public TimeSpan IssuedLifetime { get; set; }

    /// <summary>Whether the common name in a client's certificate is a user. Certificates of <c>webetcd tls client</c> exist for that.</summary>
    public bool CertificatesNameUsers => ClientCertAuth || (SecretFile is not null && TrustedCaFile is null);

    /// <summary>Whether the port has a certificate.</summary>
    public bool IsConfigured => Auto || SecretFile is not null || (CertFile is not null && KeyFile is not null);

    /// <summary>Whether clients of this port need a certificate. As in etcd, --trusted-ca-file alone implies it.</summary>
    public bool RequiresCertificate => ClientCertAuth || TrustedCaFile is not null;
}

internal sealed class MetricsOptions
{
    /// <summary>Whether /metrics includes the durations of gRPC calls, which are many lines.</summary>
    public bool IsExtensive { get; set; }
    public TimeSpan SlowApply { get; set; }

    /// <summary>URLs that serve only metrics and health, and require no client certificate.</summary>
    public IReadOnlyList<Uri> ListenUrls { get; set; } = [];
}

internal sealed class NotificationOptions
{
    /// <summary>URL of the webhook; null for no notifications.</summary>
    public Uri? Url { get; set; }

    /// <summary>Format of the messages; null to choose it by <see cref="Url"/>.</summary>
    public MessageFormat? Format { get; set; }
}

internal sealed class DashboardOptions
{
    public bool Enabled { get; set; }
    public bool IsReadOnly { get; set; }

    /// <summary>The dashboard hides the values of keys with these prefixes.</summary>
    public IReadOnlyList<string> MaskedPrefixes { get; set; } = [];
}

internal sealed class ProxyOptions
{
    /// <summary>Networks of the trusted proxies. Forwarded headers from other addresses are ignored.</summary>
    public IReadOnlyList<IPNetwork> Trusted { get; set; } = [];

    /// <summary>The path under which a proxy serves the dashboard, such as <c>/etcd</c>; empty for the root.</summary>
    public string BasePath { get; set; } = "";
}

/// <summary>The cluster that this cluster copies, and how to reach it.</summary>
internal sealed class FollowOptions
{
    /// <summary>Client URLs of the source; empty if this cluster follows no other.</summary>
    public IReadOnlyList<Uri> Endpoints { get; set; } = [];

    /// <summary>Whether writes of clients are sent to the source instead of refused.</summary>
    public bool ForwardsWrites { get; set; }

    /// <summary>Whether this member never changes the source, and never lets this cluster take over.</summary>
    public bool IsReadOnly { get; set; }

    /// <summary>The shortest time between two comparisons of the histories; zero for none.</summary>
    public TimeSpan CompareInterval { get; set; }

    /// <summary>User of the source, with the role root; null if the source has no users.</summary>
    public string? User { get; set; }

    public string? Password { get; set; }

    /// <summary>File with the password of <see cref="User"/>; null if <see cref="Password"/> is set.</summary>
    public string? PasswordFile { get; set; }

    /// <summary>File with the certificates of authorities that the source's certificate may come from; null for the authorities that the system trusts.</summary>
    public string? TrustedCaFile { get; set; }
    public string? CertFile { get; set; }
    public string? KeyFile { get; set; }

    /// <summary>Whether any certificate of the source is accepted.</summary>
    public bool SkipsVerification { get; set; }

    public TimeSpan ConnectTimeout { get; set; } = TimeSpan.FromSeconds(3);

    /// <summary>Whether the copy belongs to <c>webetcd console</c>, which may make only a few kinds of calls and has its own flags.</summary>
    public bool IsConsole { get; set; }

    public bool IsOn => Endpoints.Count > 0;

    /// <summary>Returns the password. Reads the file each time, since it may have been replaced.</summary>
    /// <exception cref="IOException">The file cannot be read.</exception>
    public string ReadPassword() => Password ?? (PasswordFile is { } file ? File.ReadAllText(file).TrimEnd('\r', '\n') : "");
}
