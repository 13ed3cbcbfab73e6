using System.Buffers;
using System.Net;
using System.Net.Security;
using System.Security.Authentication;
using WebEtcd.Cli;
using WebEtcd.Node.Backups;
using WebEtcd.Shared.Values;
using static WebEtcd.Cli.FlagText;
using static WebEtcd.Node.Options.FlagKind;

namespace WebEtcd.Node.Options;

/// <summary>The flags of a node, with etcd's names and meanings. <see cref="FixedFlags"/> has etcd's flags that have no effect here.</summary>
internal static class ServerFlags
{
    private const long MaxRequestBytes = int.MaxValue / 8;

    public const string DefaultClientUrl = "http://localhost:2379";
    public const string DefaultPeerUrl = "http://localhost:2380";

    private const int MaxIntervalMs = 50_000;
    private const int MaxHistoryMebibytes = 4096;

    public static readonly IReadOnlyList<Flag> Flags =
    [
        .. Member(), .. Cluster(), .. JoinFlags.All(), .. Raft(), .. Storage(), .. BackupFlags.All(), .. Limits(),
        .. Logging(), .. AuditFlags.All(), .. Security(), .. TlsSecretFlags.All(), .. TlsFlags.All(), .. Monitoring(), .. Dashboard(),
        .. ProxyFlags.All(), .. FollowFlags.All(), .. TracingFlags.All(),
    ];

    private static IEnumerable<Flag> Member()
    {
        const string Section = "Member";
        yield return new(Section, Ordinary, "name", "default", "Name of this member.", (o, v) => o.Member.Name = RequireText(v));
        yield return new(Section, Ordinary, "listen-client-urls", DefaultClientUrl, "URLs to listen on for clients. unix:// and unixs:// URLs are unix sockets.", (o, v) => o.Member.ListenClientUrls = ParseListenClientUrls(v)) { EmptyIsDefault = true };
        yield return new(
            Section, Ordinary, "listen-client-http-urls", "",
            "Additional URLs to listen on for clients. Unlike in etcd, they serve HTTP and gRPC. With required client certificates and "
                + "--enable-grpc-gateway=false, one without TLS serves only health, version and metrics while authentication is disabled.",
            (o, v) => o.Member.ListenClientHttpUrls = v.Length == 0 ? [] : ParseListenClientUrls(v));
        yield return new(
            Section, Ordinary, "advertise-client-urls", DefaultClientUrl,
            "Client URLs to advertise. Required with --listen-client-urls, except in a configuration file.",
            (o, v) => o.Member.AdvertiseClientUrls = ParseClientUrls(v)) { EmptyIsDefault = true };
        yield return new(Section, Ordinary, "listen-peer-urls", DefaultPeerUrl, "URLs to listen on for other members.", (o, v) => o.Member.ListenPeerUrls = ParseListenUrls(v)) { EmptyIsDefault = true };
        yield return new(
            Section, Ordinary, "initial-advertise-peer-urls", DefaultPeerUrl,
            "Peer URLs to advertise. A peer port on 0.0.0.0 takes them from --initial-cluster by default. "
                + "Without --join, a later change needs etcdctl member update.",
            (o, v) => o.Member.InitialAdvertisePeerUrls = ParseUrls(v)) { EmptyIsDefault = true };
        yield return new(
            Section, Ordinary, "enable-grpc-gateway", "true",
            "Serve etcd's JSON gateway under /v3. gRPC, /api/v1 and the dashboard do not need it.",
            (o, v) => o.Member.ServesGateway = ParseBoolean(v)) { IsSwitch = true };
    }

    private static IEnumerable<Flag> Cluster()
    {
        const string Section = "Cluster";
        yield return new(
            Section, Ordinary, "cluster-name", "",
            "Name shown in the dashboard, at sign-in and in notifications, such as production. Give all members the same value.",
            (o, v) => o.Cluster.Label = o.Cluster.Label with { Name = LabelText.ParseName(v) });
        yield return new(
            Section, Ordinary, "cluster-color", ClusterLabel.DefaultColor,
            LabelText.ColorHelp,
            (o, v) => o.Cluster.Label = o.Cluster.Label with { Color = LabelText.ParseColor(v) })
        { EmptyIsDefault = true, Aliases = ["cluster-colour"] };
        yield return new(
            Section, Safety, "initial-cluster", null,
            "Members at the first start, as name=peer-url,... A member with data ignores it. Default: this member alone.",
            (o, v) => o.Cluster.InitialCluster = ParseMembers(v));
        yield return new(
            Section, Safety, "initial-cluster-state", "new",
            "At the first start, new allows bootstrapping a cluster; existing only joins.",
            (o, v) => o.Cluster.JoinExisting = ParseChoice(v, "new", "existing") == "existing");
        yield return new(
            Section, Safety, "initial-cluster-token", "etcd-cluster",
            "Clusters with the same peer URLs need different tokens.",
            (o, v) => o.Cluster.InitialClusterToken = v);
        yield return new(
            Section, Ordinary, "strict-reconfig-check", "true",
            "Reject membership changes that would cause quorum loss, except adding a second voter.",
            (o, v) => o.Cluster.StrictReconfigCheck = ParseBoolean(v)) { IsSwitch = true };
        yield return new(
            Section, Ordinary, "force-new-cluster", "false",
            "Start a one-member cluster from this member's data. Writes that it lacks are lost.",
            (o, v) => o.Cluster.ForceNewCluster = ParseBoolean(v)) { IsSwitch = true };
        yield return new(
            Section, Ordinary, "max-learners", "1",
            "Maximum number of learners. Give all members the same value.",
            (o, v) => o.Cluster.MaxLearners = ParseCount(v, 1)) { Aliases = ["experimental-max-learners"] };
        yield return new(
            Section, Ordinary, "feature-gates", "",
            "etcd's feature gates, as name=true,... Gates cannot be changed; a different value logs a warning.",
            (_, v) => FeatureGates.FindWarnings(v)) { Warnings = FeatureGates.FindWarnings };
    }

    private static IEnumerable<Flag> Raft()
    {
        const string Section = "Consensus";
        yield return new(Section, Ordinary, "heartbeat-interval", "100", "Time between heartbeats, in milliseconds.", (o, v) => o.Raft.HeartbeatIntervalMs = ParseCount(v, 1, MaxIntervalMs));
        yield return new(
            Section, Ordinary, "election-timeout", "1000",
            "A voter starts an election after one to two times this many milliseconds without a leader; at least five heartbeat intervals. With --pre-vote, sooner if the leader's address refuses connections.",
            (o, v) => o.Raft.ElectionTimeoutMs = ParseCount(v, 1, MaxIntervalMs));
        yield return new(
            Section, Ordinary, "pre-vote", "true",
            "Poll the voters before an election, so that a rejoining member does not disrupt the leader.",
            (o, v) => o.Raft.PreVote = ParseBoolean(v)) { IsSwitch = true };
        yield return new(
            Section, Ordinary, "initial-election-tick-advance", "true",
            "The only member of a cluster becomes leader at once after a start.",
            (o, v) => o.Raft.InitialElectionTickAdvance = ParseBoolean(v)) { IsSwitch = true };
        yield return new(
            Section, Ordinary, "slow-disk-handover", "true",
            "A leader with a slow disk, or far from the others, may transfer leadership to a much faster voter.",
            (o, v) => o.Raft.SlowDiskHandover = ParseBoolean(v)) { IsSwitch = true };
        yield return new(
            Section, Ordinary, "auto-leader-moves", "true",
            "A leader may resign if it commits late, and hand over for a slow disk or for distance. "
                + "It does not affect handovers before a stop or a removal.",
            (o, v) => o.Raft.AutoLeaderMoves = ParseBoolean(v)) { IsSwitch = true };
    }

    private static IEnumerable<Flag> Storage()
    {
        const string Section = "Storage";
        yield return new(Section, Safety, "data-dir", null, "Data directory. Default: <name>.webetcd.", (o, v) => o.Storage.DataDir = RequireText(v)) { EmptyIsDefault = true };
        yield return new(
            Section, Safety, "wal-dir", "",
            "Directory of the write-ahead log (WAL). Default: its current location, initially in the data directory.",
            (o, v) => o.Storage.WalDir = v.Length == 0 ? null : v);
        yield return new(
            Section, Ordinary,
            "verify-every",
            "24h",
            "Interval between disk scrubs, which detect corruption early. 0 disables scheduled scrubs; unscheduled ones still run.",
            (o, v) => o.Storage.VerifyInterval = ParseDuration(v) is { Ticks: >= 0 } time ? time : throw new FlagFormatException("must not be negative"))
        { IsDuration = true };
        yield return new(
            Section, Ordinary,
            "snapshot-count",
            "100000",
            "Take a snapshot after this many log entries, or earlier.",
            (o, v) => o.Storage.SnapshotCount = ParseNumber(v, 1));
        yield return new(
            Section, Ordinary, "snapshot-catchup-entries", $"{StorageOptions.DefaultCatchUpEntries}",
            "Log entries to keep after a snapshot for slow followers, if space allows. 0 means the default.",
            (o, v) => o.Storage.SnapshotCatchUpEntries = ParseNumber(v, 0) is > 0 and var count ? count : StorageOptions.DefaultCatchUpEntries)
        { Aliases = ["experimental-snapshot-catchup-entries"] };
        yield return new(Section, Ordinary, "quota-backend-bytes", "0", "Size of the store that raises the NOSPACE alarm, in bytes; 0 for 2 GiB, negative for no limit.", (o, v) => o.Storage.QuotaBackendBytes = ParseNumber(v) is var n && n == 0 ? StorageOptions.DefaultQuotaBytes : n);
        yield return new(Section, Safety, "auto-compaction-mode", "periodic", "periodic to compact by age, revision to keep a number of revisions.", (o, v) => o.Compaction.Mode = ParseChoice(v, "periodic", "revision") == "revision" ? CompactionMode.Revision : CompactionMode.Periodic) { EmptyIsDefault = true };
        yield return new(
            Section, Safety,
            "auto-compaction-retention",
            null,
            "History to keep, except on a standby: a duration (a number alone is hours) or revisions; 0 for no automatic compaction. "
                + "Default: 1h if memory allows, and all history while it is small; in revision mode 0.",
            SetRetention) { EmptyIsDefault = true };
    }

    private static IEnumerable<Flag> Limits()
    {
        const string Section = "Limits";
        yield return new(
            Section, Ordinary, "max-txn-ops", "128",
            "Maximum comparisons per transaction, and operations per branch. Nested transactions get fewer.",
            (o, v) => o.Limits.MaxTxnOps = ParseCount(v, 1));
        yield return new(
            Section, Ordinary, "max-request-bytes", "1572864",
            "Maximum size of a write request, in bytes.",
            (o, v) => o.Limits.MaxRequestBytes = ParseNumber(v, 1, MaxRequestBytes)) { LoweredTo = MaxRequestBytes };
        yield return new(
            Section, Ordinary,
            "memory-limit",
            "0",
            "Memory that the node may use, such as 512MiB or 2G; at least 256MiB. "
                + "0 for the container's limit, or else the machine's memory.",
            (o, v) => o.Limits.MemoryLimitBytes = MemoryLimitText.Parse(v)) { EmptyIsDefault = true };
        yield return new(
            Section, Ordinary,
            "max-concurrent-streams",
            "4294967295",
            "Maximum open gRPC streams per connection. At most 16384 are served.",
            (o, v) => o.Limits.MaxConcurrentStreams = (int)Math.Min(ParseNumber(v, 1, uint.MaxValue), int.MaxValue));
        yield return new(
            Section, Ordinary, "grpc-keepalive-interval", "1m",
            "Idle time after which the server pings an HTTP/2 client; 0 for no pings.",
            (o, v) => o.Limits.KeepAliveInterval = ParsePingTime(v)) { IsDuration = true };
        yield return new(Section, Ordinary, "grpc-keepalive-timeout", "20s", "Time a client has to answer a ping before its connection is closed; 0 for no limit.", (o, v) => o.Limits.KeepAliveTimeout = ParsePingTime(v)) { IsDuration = true };
        yield return new(
            Section, Ordinary, "watch-progress-notify-interval", "10m",
            "Interval between progress notifications for idle watchers that request them.",
            (o, v) => o.Watch.ProgressNotifyInterval = ParseDuration(v)) { IsDuration = true, Aliases = ["experimental-watch-progress-notify-interval"] };
    }

    /// <summary>Parses an interval or timeout of pings: 0 means never, and the HTTP/2 server supports no value below a second.</summary>
    private static TimeSpan ParsePingTime(string text) => ParseDuration(text) switch
    {
        { Ticks: 0 } => TimeSpan.MaxValue,
        { TotalSeconds: < 1 } => throw new FlagFormatException("must be 0 or at least 1s"),
        var pace => pace,
    };

    private static IEnumerable<Flag> Logging()
    {
        const string Section = "Logging";
        yield return new(Section, Ordinary, "log-level", "info", "debug, info, warn, error, panic or fatal.", (o, v) => o.Log.Level = ParseLevel(v)) { EmptyIsDefault = true };
        yield return new(
            Section, Ordinary, "log-format", "json",
            "json or console. If unset, a terminal and the systemd journal get short lines.",
            (o, v) => o.Log.Json = ParseChoice(v, "json", "console") == "json") { EmptyIsDefault = true };
        yield return new(Section, Ordinary, "log-outputs", "default", "stdout, stderr, or files to append to. default is stderr.", (o, v) => o.Log.Outputs = ParseList(v) is { Count: > 0 } outputs ? outputs : ["default"]) { Aliases = ["log-output"], EmptyIsDefault = true };
    }

    private static IEnumerable<Flag> Security()
    {
        const string Section = "Security";
        yield return new(
            Section, Safety, "origin-addresses", "true",
            "Store client addresses with the changes that this member receives.",
            (o, v) => o.Security.KeepsOriginAddresses = ParseBoolean(v)) { IsSwitch = true };
        yield return new(
            Section, Safety, "cors", "",
            "Origins of other web pages that may call the REST APIs; * for all. They cannot use Basic authentication.",
            (o, v) => o.Security.CorsOrigins = ParseList(v));
        yield return new(
            Section, Safety,
            "host-whitelist",
            "",
            "Allowed hosts in HTTP requests without TLS, besides the name localhost; * for all. gRPC is not checked.",
            (o, v) => o.Security.HostWhitelist = ParseList(v));
        yield return new(
            Section, Safety,
            "root-password-file",
            "",
            "File with a password for root. At startup with a quorum, enables authentication with it if disabled, "
                + "even after auth disable. Cannot be used with --follow.",
            (o, v) => o.Security.RootPasswordFile = v.Length == 0 ? null : v);
        yield return new(Section, Safety, "auth-token", "simple", "Type of authentication tokens: simple, or jwt,sign-method=...,pub-key=...,priv-key=...,ttl=...", (o, v) => o.Security.AuthToken = TokenOptions.Parse(v));
        yield return new(Section, Safety, "auth-token-ttl", "300", "Seconds after which an unused simple token expires.", (o, v) => o.Security.AuthTokenTtlSeconds = ParseCount(v, 1));
        yield return new(
            Section, Safety, "bcrypt-cost", "10",
            "Cost of hashing a new password, 4 to 31. Each step doubles the time.",
            (o, v) => o.Security.BcryptCost = ParseCount(v, SecurityOptions.MinBcryptCost, SecurityOptions.MaxBcryptCost));
        yield return new(
            Section, Ordinary, "allow-insecure-listen", "false",
            "On non-loopback addresses, allow client and peer URLs without TLS, a peer port that requires no certificates, "
                + "and a client port that requires neither a login nor certificates.",
            (o, v) => o.Security.AllowInsecureListen = ParseBoolean(v)) { IsSwitch = true };
    }

    private static IEnumerable<Flag> Monitoring()
    {
        const string Section = "Monitoring";
        yield return new(Section, Ordinary, "metrics", "basic", "basic, or extensive to include gRPC latency histograms.", (o, v) => o.Metrics.IsExtensive = ParseChoice(v, "basic", "extensive") == "extensive") { EmptyIsDefault = true };
        yield return new(Section, Ordinary, "experimental-warning-apply-duration", "100ms", "Requests that take longer to apply count as slow in /metrics.", (o, v) => o.Metrics.SlowApply = ParseDuration(v)) { IsDuration = true, Aliases = ["warning-apply-duration"] };
        yield return new(
            Section, Ordinary,
            "experimental-warning-unary-request-duration",
            "300ms",
            "Log unary gRPC requests that take longer, at most 10 in 10 s; 0 to log none.",
            (o, v) => o.Limits.SlowCall = ParseDuration(v)) { IsDuration = true, Aliases = ["warning-unary-request-duration"] };
        yield return new(
            Section, Safety, "notify-url", "",
            "Webhook that gets a message when a persistent problem needs attention, and when it is resolved.",
            (o, v) => o.Notifications.Url = v.Length == 0 ? null : ParseWebUrl(v)) { IsSecret = true };
        yield return new(Section, Ordinary, "notify-format", "auto", "Format of these messages: json, slack, teams, discord, google-chat or alertmanager. auto chooses by the URL.", (o, v) => o.Notifications.Format = v == "auto" ? null : MessageFormats.ByName[ParseChoice(v, ["auto", .. MessageFormats.ByName.Keys])]) { EmptyIsDefault = true };
        yield return new(
            Section, Ordinary,
            "listen-metrics-urls",
            "",
            "Additional URLs, only for /metrics, /health, /livez and /readyz. With https, the client port's TLS flags apply.",
            (o, v) => o.Metrics.ListenUrls = v.Length == 0 ? [] : ParseListenUrls(v));
    }

    private static IEnumerable<Flag> Dashboard()
    {
        const string Section = "Dashboard";
        yield return new(
            Section, Safety, "dashboard", "true",
            "Serve the dashboard: true (or on), false (or off), or read-only. The value needs =, as in --ui=off.",
            SetDashboard) { IsSwitch = true, Aliases = ["ui"] };
        yield return new(
            Section, Ordinary, "history-size", "64",
            "Maximum disk space for the dashboard's archive of metrics, events and log lines, in MiB; 0 to record none.",
            (o, v) => o.Storage.HistoryMebibytes = ParseCount(v, 0, MaxHistoryMebibytes));
        yield return new(
            Section, Safety, "ui-mask-prefix", "",
            "This member's dashboard neither shows nor writes values of keys with these prefixes. It can delete them. "
            + "Separate several prefixes with commas, or repeat the flag.",
            (o, v) => o.Dashboard.MaskedPrefixes = ParseList(v)) { IsCumulative = true };
    }

    private static Uri ParseWebUrl(string text) =>
        Uri.TryCreate(text, UriKind.Absolute, out Uri? url) && (url.Scheme == Uri.UriSchemeHttp || url.Scheme == Uri.UriSchemeHttps)
            ? url
            : throw new FlagFormatException("must be an http or https URL; in a password, write @ / ? # as %40 %2F %3F %23");

    private static void SetDashboard(NodeOptions options, string text)
    {
        options.Dashboard.IsReadOnly = text == "read-only";
        options.Dashboard.Enabled = text switch
        {
            "read-only" => true,
            _ when TryParseBoolean(text, out bool isOn) => isOn,
            _ => throw new FlagFormatException("must be on, off or read-only"),
        };
    }

    // The mode is known here, since flags are set in the order of the table, and the table has the mode first.
    private static void SetRetention(NodeOptions options, string text)
    {
        if (options.Compaction.Mode == CompactionMode.Revision)
        {
            options.Compaction.RetentionRevisions = ParseNumber(text, 0);
        }
        else
        {
            bool isHours = int.TryParse(text, out int hours);
            options.Compaction.RetentionPeriod = isHours && hours >= 0 ? TimeSpan.FromHours(hours) : ParseDuration(text);
        }
    }

    private static LogLevel ParseLevel(string text) => ParseChoice(text.ToLowerInvariant(), "debug", "info", "warn", "error", "dpanic", "panic", "fatal") switch
    {
        "debug" => LogLevel.Debug,
        "info" => LogLevel.Information,
        "warn" => LogLevel.Warning,
        "error" => LogLevel.Error,
        _ => LogLevel.Critical,
    };

    private static List<InitialMember> ParseMembers(string text)
    {
        List<InitialMember> members = [];
        foreach (string part in ParseList(text))
        {
            int at = part.IndexOf('=', StringComparison.Ordinal);
            if (at <= 0)
            {
                throw new FlagFormatException($"must be a list of name=peer-url, not {part}");
            }

            members.Add(new InitialMember(part[..at], ParseUrl(part[(at + 1)..])));
        }

        return members.Count > 0 ? members : throw new FlagFormatException("must be a list of name=peer-url");
    }
}

internal static class AuditFlags
{
    private const string Section = "Audit log";
    private const int MaxFileMebibytes = 1 << 20;

    public static IEnumerable<Flag> All()
    {
        yield return new(
            Section, Safety, "audit-log", "",
            "File that gets a JSON line for each change, login, and denied or administrative request to this member; - for standard output. Default: no audit log.",
            (o, v) => o.Audit.Path = v switch { "" => null, "/dev/stdout" => AuditOptions.StandardOutput, _ => v }) { Aliases = ["audit-log-path"] };
        yield return new(Section, Safety, "audit-log-reads", "false", "Include reads and watches in the audit log.", (o, v) => o.Audit.WithReads = ParseBoolean(v)) { IsSwitch = true };
        yield return new(
            Section, Safety, "audit-log-max-size", "100",
            "Size at which the audit file is rotated, in MiB; 0 to leave rotation to another program.",
            (o, v) => o.Audit.MaxSizeMebibytes = ParseCount(v, 0, MaxFileMebibytes)) { Aliases = ["audit-log-maxsize"] };
        yield return new(Section, Safety, "audit-log-max-files", "10", "Number of rotated audit log files to keep; 0 for all.", (o, v) => o.Audit.MaxFiles = ParseCount(v, 0)) { Aliases = ["audit-log-maxbackup"] };
    }
}

internal static class BackupFlags
{
    public static IEnumerable<Flag> All()
    {
        const string Section = "Backups";
        yield return new(Section, Safety, "backup-schedule", "", "When this member takes full backups: an interval like 6h, or a time of day in UTC like 03:00. Default: never.", (o, v) => o.Backups.Schedule = BackupPace.Parse(v));
        const string Continuous = "Also save changes every few seconds, for point-in-time recovery. Without a schedule, full backups are daily.";
        yield return new(Section, Safety, "backup-continuous", "false", Continuous, (o, v) => o.Backups.IsContinuous = ParseBoolean(v)) { IsSwitch = true };
        yield return new(
            Section, Safety, "backup-dir", "",
            "Backup location: a directory, preferably on another disk, or s3://bucket/folder.",
            (o, v) => o.Backups.Directory = v);
        yield return new(Section, Safety, "backup-keep", "7", "Number of this member's scheduled backups to keep.", (o, v) => o.Backups.KeepCount = ParseCount(v, 1));
        yield return new(Section, Safety, "backup-key-file", "", "File with the secret that encrypts scheduled backups, at least 32 characters. Default: no encryption.", (o, v) => o.Backups.KeyFile = v.Length == 0 ? null : v);
        yield return new(Section, Safety, "backup-s3-endpoint", "", "URL of an S3-compatible store, such as MinIO. Default: Amazon S3.", (o, v) => o.Backups.S3Endpoint = v.Length == 0 ? null : v);
        yield return new(
            Section, Safety, "backup-s3-region", "",
            "Region of the S3 bucket. Default: AWS_REGION, AWS_DEFAULT_REGION or the AWS profile's.",
            (o, v) => o.Backups.S3Region = v.Length == 0 ? null : v);
    }
}

internal static class ProxyFlags
{
    private const string Section = "Proxies";

    private static readonly SearchValues<char> SegmentCharacters = SearchValues.Create("abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789-_.~");

    // Paths of the client port itself. They cannot be prefixes of the dashboard, since clients without a proxy need them.
    private static readonly string[] OwnPaths = ["ui", "v3", "v3beta", "hubs", "swagger", "metrics", "health", "livez", "readyz", "version", "debug"];

    public static IEnumerable<Flag> All()
    {
        yield return new(Section, Ordinary, "trusted-proxies", "127.0.0.0/8,::1", "Addresses or networks of trusted proxies. The X-Forwarded-For, -Proto, -Host and -Prefix headers of others are ignored.", (o, v) => o.Proxy.Trusted = [.. ParseList(v).Select(ParseNetwork)]);
        yield return new(Section, Ordinary, "ui-base-path", "", "Path under which a proxy serves the dashboard, such as /etcd.", (o, v) => o.Proxy.BasePath = ParseBasePath(v));
    }

    private static IPNetwork ParseNetwork(string text)
    {
        if (IPAddress.TryParse(text, out IPAddress? address))
        {
            return new IPNetwork(address, address.GetAddressBytes().Length * 8);
        }

        return IPNetwork.TryParse(text, out IPNetwork network)
            ? network
            : throw new FlagFormatException($"must be IP addresses or networks like 10.244.0.0/16, not {text}");
    }

    private static string ParseBasePath(string text)
    {
        string path = text.TrimEnd('/');
        string[] segments = path.Split('/');
        if (path.Length > 0 && (segments[0].Length > 0 || !segments.Skip(1).All(IsSegment)))
        {
            throw new FlagFormatException("must be a path like /etcd, of letters, digits and -_.~");
        }

        return path.Length == 0 || !OwnPaths.Contains(segments[1], StringComparer.OrdinalIgnoreCase)
            ? path
            : throw new FlagFormatException($"must not begin with /{segments[1]}, which is a path of the client port itself");
    }

    private static bool IsSegment(string segment) => segment is not ("" or "." or "..") && !segment.AsSpan().ContainsAnyExcept(SegmentCharacters);
}

internal static class TlsFlags
{
    private const string Section = "TLS";

    // Go's names of these suites lack the hash at the end.
    private static readonly string[] SuitesWithoutHash = ["TLS_ECDHE_RSA_WITH_CHACHA20_POLY1305", "TLS_ECDHE_ECDSA_WITH_CHACHA20_POLY1305"];

    public static IEnumerable<Flag> All() => [.. PortFlags("", "client", o => o.ClientTls), .. PortFlags("peer-", "peer", o => o.PeerTls), .. ClientOnly(), .. PeerOnly(), .. BothPorts()];

    private static IEnumerable<Flag> PortFlags(string prefix, string port, Func<NodeOptions, TlsOptions> tls)
    {
        string crl = prefix.Length == 0 ? "client-crl-file" : "peer-crl-file";
        string certAuthHelp = $"TLS connections to the {port} port need a certificate (mTLS). "
            + $"The CAs must come from --{prefix}trusted-ca-file or --tls-secret-file.";
        yield return new(Section, Safety, prefix + "cert-file", "", $"Certificate of the {port} port, a PEM file. It may include intermediate certificates.", (o, v) => tls(o).CertFile = PathOrNull(v));
        yield return new(Section, Safety, prefix + "key-file", "", $"Key of --{prefix}cert-file, a PEM file.", (o, v) => tls(o).KeyFile = PathOrNull(v));
        yield return new(
            Section, Safety, prefix + "trusted-ca-file", "",
            $"TLS connections to the {port} port need a certificate signed by a CA in this PEM file.",
            (o, v) => tls(o).TrustedCaFile = PathOrNull(v));
        yield return new(Section, Safety, prefix + "client-cert-auth", "false", certAuthHelp, (o, v) => tls(o).ClientCertAuth = ParseBoolean(v)) { IsSwitch = true };
        yield return new(Section, Safety, prefix + "auto-tls", "false", $"Generate a certificate for the {port} port at each start if none is given.", (o, v) => tls(o).Auto = ParseBoolean(v)) { IsSwitch = true };
        yield return new(
            Section, Safety, crl, "",
            $"Revocation list for certificates that the {port} port verifies, PEM or DER.",
            (o, v) => tls(o).CrlFile = PathOrNull(v));
    }

    private static IEnumerable<Flag> ClientOnly()
    {
        yield return new(
            Section, Safety,
            "client-cert-allowed-cn",
            "",
            "Where client certificates are required, accept only those with these common names. In etcd's file, this is allowed-cn.",
            (o, v) => o.ClientTls.AllowedCommonNames = ParseList(v));
        yield return new(
            Section, Safety,
            "client-cert-allowed-hostname",
            "",
            "Where client certificates are required, accept only those for these host names.",
            (o, v) => o.ClientTls.AllowedHostnames = ParseList(v));
        yield return new(
            Section, Safety, "client-cert-file", "",
            "Certificate of etcd's JSON gateway. Unused here, but with TLS it must be valid.",
            (o, v) => o.ClientTls.ClientCertFile = PathOrNull(v));
        yield return new(Section, Safety, "client-key-file", "", "Key of --client-cert-file.", (o, v) => o.ClientTls.ClientKeyFile = PathOrNull(v));
    }

    private static IEnumerable<Flag> PeerOnly()
    {
        yield return new(
            Section, Safety,
            "peer-cert-allowed-cn",
            "",
            "Where peer certificates are required, accept connections only from these common names.",
            (o, v) => o.PeerTls.AllowedCommonNames = ParseList(v));
        yield return new(
            Section, Safety,
            "peer-cert-allowed-hostname",
            "",
            "Where peer certificates are required, incoming ones must be for one of these host names.",
            (o, v) => o.PeerTls.AllowedHostnames = ParseList(v));
        yield return new(Section, Safety, "peer-client-cert-file", "", "Certificate for connections to other members. Default: --peer-cert-file.", (o, v) => o.PeerTls.ClientCertFile = PathOrNull(v));
        yield return new(Section, Safety, "peer-client-key-file", "", "Key of --peer-client-cert-file.", (o, v) => o.PeerTls.ClientKeyFile = PathOrNull(v));
        yield return new(Section, Safety, "experimental-peer-skip-client-san-verification", "false", "Do not compare the address of a connecting member with the names in its certificate.", (o, v) => o.PeerTls.SkipsClientSan = ParseBoolean(v))
        {
            IsSwitch = true, Aliases = ["peer-skip-client-san-verification"],
        };
    }

    private static IEnumerable<Flag> BothPorts()
    {
        yield return new(Section, Safety, "self-signed-cert-validity", "1", "Validity of certificates that the node generates, in years.", (o, v) => o.ClientTls.SelfSignedYears = o.PeerTls.SelfSignedYears = ParseCount(v, 1, 100));
        yield return new(
            Section, Safety, "tls-min-version", "TLS1.2",
            "Minimum TLS version of both ports: TLS1.2 or TLS1.3.",
            (o, v) => RestrictVersions(o, v == "TLS1.3" ? SslProtocols.Tls13 : ParseVersion(v) | SslProtocols.Tls13)) { EmptyIsDefault = true };
        yield return new(
            Section, Safety, "tls-max-version", "",
            "Maximum TLS version of both ports: TLS1.2 or TLS1.3. Default: the newest.",
            (o, v) => RestrictVersions(o, v == "TLS1.2" ? SslProtocols.Tls12 : v.Length == 0 ? AllVersions : ParseVersion(v) | SslProtocols.Tls12));
        yield return new(
            Section, Safety, "cipher-suites", "",
            "Cipher suites of both ports for TLS 1.2, with Go's names; Linux only. Default: those of OpenSSL's configuration, else of .NET.",
            (o, v) => o.ClientTls.CipherSuites = o.PeerTls.CipherSuites = [.. ParseList(v).Select(ParseSuite)]);
    }

    private const SslProtocols AllVersions = SslProtocols.Tls12 | SslProtocols.Tls13;

    private static string? PathOrNull(string text) => text.Length == 0 ? null : text;

    private static void RestrictVersions(NodeOptions options, SslProtocols protocols) => options.PeerTls.Protocols = options.ClientTls.Protocols &= protocols;

    private static SslProtocols ParseVersion(string text) => text switch
    {
        "TLS1.2" => SslProtocols.Tls12,
        "TLS1.3" => SslProtocols.Tls13,
        _ => throw new FlagFormatException("must be TLS1.2 or TLS1.3; older versions are not safe"),
    };

    private static TlsCipherSuite ParseSuite(string name)
    {
        string full = SuitesWithoutHash.Contains(name, StringComparer.Ordinal) ? name + "_SHA256" : name;
        return Enum.TryParse(full, out TlsCipherSuite suite) && !char.IsAsciiDigit(full[0]) ? suite : throw new FlagFormatException($"names {name}, which is no cipher suite");
    }
}
