using System.Net;
using WebEtcd.Cli;
using WebEtcd.Node.Backups;
using WebEtcd.Node.Options;
using WebEtcd.Node.Restores;
using WebEtcd.Shared.Values;
using static WebEtcd.Cli.FlagText;

namespace WebEtcd.Node.Consoles;

/// <summary>The arguments of <c>webetcd console</c>. Of the environment it reads only etcdctl's variables, never those of a server.</summary>
internal sealed class ConsoleOptions()
    : CommandOptions<ConsoleOptions>("console", Usage, [.. OwnFlags, .. EtcdctlFlags.Concat(IgnoredFlags).Select(WithRuleOfEtcdctl)])
{
    private const string DefaultEndpoint = "127.0.0.1:2379";

    private const string Usage = """
        Usage: webetcd console <endpoints> [flags]
               webetcd console <backup> [flags]
        Opens the dashboard on a running etcd or on a backup, on this machine only, until Ctrl+C.
        Endpoints are like host:2379,https://other:2379 or unix:///run/etcd.sock.
        The flags from --endpoints on are those of etcdctl, and can be given as
        its variables, such as ETCDCTL_CACERT. With authentication on, the user needs the root role.
        A backup is a file, the data directory of a stopped etcd, or s3://bucket/folder/file. For a folder, its newest full backup is used,
        or with --at a point in time from its continuous backup.
        """;

    private static readonly Flag<ConsoleOptions>[] OwnFlags =
    [
        new("port", "0", "Port of the dashboard on 127.0.0.1; 0 for a free one.", (o, v) => o.Port = ParseCount(v, 0, ushort.MaxValue)),
        new("allow-writes", "false", "Let the dashboard change keys and leases of the running etcd.", (o, v) => o.AllowsWrites = ParseBoolean(v))
        {
            IsSwitch = true,
        },
        new("cluster-name", "", "Name shown in the dashboard.", (o, v) => o.Label = o.Label with { Name = LabelText.ParseName(v) }),
        new(
            "cluster-color", ClusterLabel.DefaultColor, LabelText.ColorHelp,
            (o, v) => o.Label = o.Label with { Color = LabelText.ParseColor(v) })
        {
            Aliases = ["cluster-colour"],
        },
        new("temp-dir", "", "Directory for the temporary copy. Default: the system's.", (o, v) => o.TempDirectory = RequireText(v)),
        new("at", "", $"Open a point in time from a continuous backup:\n    {RestoreMoment.Forms}.", (o, v) => o.At = CheckMoment(v)),
        new("chain", "", "With --at: which cluster's continuous backup to use, if snapshot list shows several.", (o, v) => o.Chain = v),
        new("key-file", "", "File with the secret of an encrypted backup. With endpoints, the same as --key.", (o, v) => o.SecretFile = RequireText(v)),
        new("s3-endpoint", "", "URL of an S3-compatible store. Default: Amazon S3.", (o, v) => o.S3 = o.S3 with { Endpoint = ParseStore(v) })
        {
            IsSecret = true,
        },
        new("s3-region", "", "Region of the S3 bucket. Default: AWS_REGION.", (o, v) => o.S3 = o.S3 with { Region = v }),
    ];

    private static readonly Flag<ConsoleOptions>[] EtcdctlFlags =
    [
        new("endpoints", DefaultEndpoint, "Client URLs of the etcd cluster. One is enough: the other members are discovered.", (o, v) => o._endpointList = v)
        {
            Aliases = ["endpoint"],
        },
        new("cacert", "", "Trust the CA certificates in this file, instead of the system's.", (o, v) => o._authorityFile = TextOrNull(v))
        {
            Aliases = ["ca-file"],
        },
        new("cert", "", "Client certificate.", (o, v) => o._certificateFile = TextOrNull(v)) { Aliases = ["cert-file"] },
        new("key", "", "Private key of --cert.", (o, v) => o._keyFile = TextOrNull(v)),
        new("user", "", "name:password, or a name to be asked for the password.", (o, v) => o._login = TextOrNull(v))
        {
            IsSecret = true,
            Aliases = ["login"],
        },
        new("password", "", "Password of --user. Other users see flags, so prefer ETCDCTL_PASSWORD.", (o, v) => o.Password = TextOrNull(v))
        {
            IsSecret = true,
        },
        new("insecure-skip-tls-verify", "false", "Do not verify etcd's certificates.", (o, v) => o._skipsVerification = ParseBoolean(v))
        {
            IsSwitch = true,
        },
        new("insecure-transport", "true", "Do not use TLS for endpoints without a scheme or TLS flags.", (o, v) => o._prefersTls = !ParseBoolean(v))
        {
            IsSwitch = true,
        },
        new("dial-timeout", "3s", "Timeout for connecting to a member.", (o, v) => o._dialTimeout = ParseTimeout(v)),
        new("discovery-srv", "", "Not supported: name the endpoints.", (o, v) => o._usesDiscovery = v.Length > 0) { Aliases = ["d"] },
    ];

    /// <summary>Accepted, so that a command line of etcdctl can be copied.</summary>
    private static readonly Flag<ConsoleOptions>[] IgnoredFlags =
    [
        new("command-timeout", "", "Has no effect.", (_, _) => { })
        {
            Aliases = ["keepalive-time", "keepalive-timeout", "write-out", "w", "max-request-bytes", "max-recv-bytes", "discovery-srv-name"],
        },
        new("debug", "false", "Has no effect.", (_, _) => { }) { IsSwitch = true, Aliases = ["hex", "insecure-discovery"] },
    ];

    private string? _endpointList;
    private string? _authorityFile;
    private string? _certificateFile;
    private string? _keyFile;
    private string? _login;
    private bool _skipsVerification;
    private bool _prefersTls;
    private bool _usesDiscovery;
    private TimeSpan? _dialTimeout;

    public int Port { get; private set; }

    public bool AllowsWrites { get; private set; }

    public ClusterLabel Label { get; private set; } = ClusterLabel.None;

    public string TempDirectory { get; private set; } = Path.GetTempPath();

    /// <summary>The address of the backup; null for a running cluster.</summary>
    public string? Backup { get; private set; }

    /// <summary>The moment of a continuous backup, as <c>snapshot restore --at</c> takes it; null for a full backup.</summary>
    public string? At { get; private set; }

    /// <summary>The beginning of the name of a chain; empty for any.</summary>
    public string Chain { get; private set; } = "";

    /// <summary>File with the secret of an encrypted backup.</summary>
    public string? SecretFile { get; private set; }

    public S3Settings S3 { get; private set; } = new(Endpoint: null, Region: null);

    /// <summary>Empty for a backup.</summary>
    public IReadOnlyList<Uri> Endpoints { get; private set; } = [];

    public string? User { get; private set; }

    /// <summary>Null if the user must be asked for it.</summary>
    public string? Password { get; set; }

    /// <param name="variable">Returns a variable of the environment.</param>
    public static ConsoleOptions Parse(string[] args, Func<string, string?> variable)
    {
        // The first pass finds out whether the variables matter at all. In the second one, flags overwrite them.
        var options = new ConsoleOptions();
        List<string> operands = [];
        options.ReadArguments(args, operands);
        options.Errors.AddRange(LabelText.Check(options.Label));
        if (options.ShowHelp || options.Errors.Count > 0)
        {
            return options;
        }

        if (operands.Any(IsBackup))
        {
            options.CheckBackup(operands);
            return options;
        }

        string? givenEndpoints = options._endpointList;
        options.ReadVariables(variable);
        options.ReadArguments(args, []);
        options.CheckCluster(operands, givenEndpoints);
        return options;
    }

    /// <summary>How to reach some members of the cluster.</summary>
    public FollowOptions ToSource(IReadOnlyList<Uri> endpoints)
    {
        var source = new FollowOptions
        {
            Endpoints = endpoints,
            IsConsole = true,
            IsReadOnly = !AllowsWrites,
            ForwardsWrites = AllowsWrites,
            User = User,
            Password = Password,
            TrustedCaFile = _authorityFile,
            CertFile = _certificateFile,
            KeyFile = _keyFile,
            SkipsVerification = _skipsVerification,
        };
        source.ConnectTimeout = _dialTimeout ?? source.ConnectTimeout;
        return source;
    }

    /// <summary>The flags that let etcdctl reach the same cluster from any directory, without user and password.</summary>
    public IReadOnlyList<string> ToEtcdctlFlags()
    {
        string?[] flags =
        [
            "--endpoints=" + string.Join(',', UrlText.Of(Endpoints)),
            _authorityFile is null ? null : "--cacert=" + Path.GetFullPath(_authorityFile),
            _certificateFile is null ? null : "--cert=" + Path.GetFullPath(_certificateFile),
            _keyFile is null ? null : "--key=" + Path.GetFullPath(_keyFile),
            _skipsVerification ? "--insecure-skip-tls-verify" : null,
        ];
        return [.. flags.OfType<string>()];
    }

    private static Flag<ConsoleOptions> WithRuleOfEtcdctl(Flag<ConsoleOptions> flag) =>
        flag with { Repeats = flag.Name == "endpoints" ? Repeats.AddUp : Repeats.AsInEtcd };

    private static string? TextOrNull(string text) => text.Length == 0 ? null : text;

    private static string CheckMoment(string text)
    {
        SnapshotOptions.ParseMoment(text);
        return text;
    }

    private static Uri ParseStore(string text) => BackupRules.IsEndpoint(text)
        ? new Uri(text)
        : throw new FlagFormatException("must be a URL like https://minio.example:9000, without keys and without the bucket");

    /// <summary>As in etcdctl, 0 means the default.</summary>
    private static TimeSpan? ParseTimeout(string text) => ParseDuration(text) switch
    {
        { Ticks: 0 } => null,
        { TotalHours: > 1 } => throw new FlagFormatException("must be at most 1h"),
        TimeSpan timeout => timeout,
    };

    private static bool IsBackup(string operand) => S3Address.IsS3(operand) || Path.Exists(operand);

    /// <summary>A bare name may be a misspelled file, which must not be looked up as a host.</summary>
    private static bool IsEndpoint(string operand) =>
        operand.Contains("://", StringComparison.Ordinal)
        || operand == "localhost"
        || (operand.Contains('.', StringComparison.Ordinal) && IPAddress.TryParse(operand, out _))
        || (operand.LastIndexOf(':') is >= 0 and int colon && operand.Length > colon + 1 && operand[(colon + 1)..].All(char.IsAsciiDigit));

    private void ReadVariables(Func<string, string?> variable)
    {
        foreach (Flag<ConsoleOptions> flag in EtcdctlFlags)
        {
            // The variables of etcdctl's API 2 come last, and count only without those of API 3.
            IEnumerable<string> names = flag.Name == "key" ? ["key", "key-file"] : flag.Names.Where(name => name is { Length: > 1 } and not "login");
            string? name = names
                .Select(static name => "ETCDCTL_" + name.Replace('-', '_').ToUpperInvariant())
                .FirstOrDefault(name => !string.IsNullOrEmpty(variable(name)));
            try
            {
                if (name is not null)
                {
                    flag.Set(this, variable(name)!);
                }
            }
            catch (FlagFormatException error)
            {
                Errors.Add($"{name} {error.Message}.");
            }
        }
    }

    private void CheckBackup(List<string> operands)
    {
        Backup = operands.First(IsBackup);
        if (operands.Count > 1 || _endpointList is not null)
        {
            Errors.Add($"'{Backup}' is a backup, and a console shows one backup or one cluster: remove the other file or the endpoints.");
        }

        if (Chain.Length > 0 && At is null)
        {
            Errors.Add("--chain needs --at.");
        }

        if (AllowsWrites)
        {
            Errors.Add("--allow-writes is for a running etcd. A backup is never changed.");
        }
    }

    /// <param name="givenEndpoints">The value of the flag, as opposed to that of the variable.</param>
    private void CheckCluster(List<string> operands, string? givenEndpoints)
    {
        _keyFile = SecretFile ?? _keyFile;
        string[] named = [.. operands.SelectMany(ParseList)];
        if (named.FirstOrDefault(operand => !IsEndpoint(operand)) is { } unknown)
        {
            Errors.Add($"'{WithoutPassword(unknown)}' is neither an existing file nor an endpoint like host:2379.");
            return;
        }

        string[] texts = operands.Count > 0 ? [.. named, .. ParseList(givenEndpoints ?? "")] : [.. ParseList(_endpointList ?? DefaultEndpoint)];
        Endpoints = [.. texts.Select(ParseEndpoint).OfType<Uri>().Distinct()];
        if (texts.Length == 0 || (_usesDiscovery && operands.Count == 0 && _endpointList is null))
        {
            Errors.Add("Name at least one endpoint, like host:2379. Members are not looked up in DNS records.");
        }

        if (At is not null || Chain.Length > 0)
        {
            Errors.Add("--at and --chain are for the folder of a continuous backup. For a running etcd, choose the time on the Keys page.");
        }

        if (_certificateFile is null != _keyFile is null)
        {
            Errors.Add("--cert and --key go together.");
        }

        SplitLogin();
    }

    /// <summary>As in etcdctl, the name may contain a colon if the password is given separately.</summary>
    private void SplitLogin()
    {
        int colon = Password is null ? _login?.IndexOf(':', StringComparison.Ordinal) ?? -1 : -1;
        User = colon < 0 ? _login : _login![..colon];
        Password = colon < 0 ? Password : _login![(colon + 1)..];
        if (User is "")
        {
            Errors.Add("--user needs a name before the colon.");
        }
    }

    private Uri? ParseEndpoint(string text)
    {
        bool usesTls = _prefersTls || _skipsVerification || _authorityFile is not null || _certificateFile is not null;
        Uri? url = EndpointText.Parse(text, usesTls);
        if (url is not null && UrlText.IsSocket(url))
        {
            return url;
        }

        if (url is not { UserInfo: "", PathAndQuery: "/" })
        {
            Errors.Add($"'{WithoutPassword(text)}' must be an endpoint like https://10.0.0.1:2379, without a user or a path.");
            return null;
        }

        bool hasPort = !text.Contains("://", StringComparison.Ordinal) || UrlText.HasPort(text);
        return hasPort ? url : new UriBuilder(url) { Port = EndpointText.DefaultPort }.Uri;
    }

    private static string WithoutPassword(string text) => text.LastIndexOf('@') is >= 0 and int at ? Flag<ConsoleOptions>.Mask + text[at..] : text;
}
