using WebEtcd.Cli;
using WebEtcd.Node.Backups;
using WebEtcd.Node.Options;
using WebEtcd.Shared.Values;

namespace WebEtcd.Node.Restores;

internal sealed class SnapshotOptions() : CommandOptions<SnapshotOptions>("snapshot", Usage, Flags)
{
    private const string Usage = """
        Usage: webetcd snapshot status <backup> [-w simple|table|json|fields]
               webetcd snapshot restore <backup> [flags]
               webetcd snapshot restore <folder> --at <time>|<revision>|latest [flags]
               webetcd snapshot list <folder> [--check latest|all]
               webetcd snapshot download <backup> <file>
               webetcd snapshot download <folder> <file> --at <time>|<revision>|latest
        A backup is a file, or s3://bucket/folder/file. For a folder, the newest backup in it is used.
        Files that are compressed with gzip or zip are unpacked.
        status shows hash, last revision, number of keys and size of a backup, as etcdutl does.
        restore creates a data directory from a backup that 'etcdctl snapshot save' has written, from WebEtcd or from etcd.
        Restore one member first: that prints the commands for the other members of the new cluster.
        list checks a continuous backup in the folder, and shows the times and revisions that it covers. --at restores one of them.
        Its exit code is 3 if none of it can be restored, 4 if --check fails, and 1 if the folder has no continuous backup or cannot be read.
        download writes a decrypted and unpacked file, which 'etcdutl snapshot restore' accepts. The flags from --config-file on are for restore.
        """;

    private static readonly string[] Actions = ["restore", "status", "list", "download"];

    private static readonly Flag<SnapshotOptions>[] Flags =
    [
        new(
            "write-out", "simple",
            "Format of status: simple, table, json or fields.",
            (o, v) => o.Format = FlagText.ParseChoice(v, BackupStatusText.Names)) { Aliases = ["w"], Repeats = Repeats.AsInEtcd },
        new("key-file", "", "File with the encryption key of an encrypted backup.", (o, v) => o.KeyFile = v) { Aliases = ["backup-key-file"] },
        new("s3-endpoint", "", "URL of an S3-compatible store, such as MinIO. Default: Amazon S3.", (o, v) => o.S3 = o.S3 with { Endpoint = ParseEndpoint(v) }) { IsSecret = true },
        new("s3-region", "", "Region of the S3 bucket. Default: AWS_REGION, or the region of the AWS profile.", (o, v) => o.S3 = o.S3 with { Region = v }),
        new("chain", "", "Which cluster's continuous backup to use, if list shows several.", (o, v) => o.Chain = v.Trim()),
        new("check", "", "For list: read what --at latest needs (latest) or every file (all), however long it takes, and fail on damage.", (o, v) => o.Check = ParseScope(v)),
        new("at", "", $"Point-in-time recovery. Restore or download a continuous backup as of:\n    {RestoreMoment.Forms}.", (o, v) => o.At = ParseMoment(v)),
        new("config-file", "", "The member's configuration file, from which the next six flags are taken unless they are given.", (o, v) => o.ConfigFile = v.Length > 0 ? v : null),
        ServerFlag("data-dir", "${name}.webetcd", "The directory to restore into: a new or empty one, such as a volume."),
        ServerFlag("wal-dir", "", "A separate, empty directory for the write-ahead log."),
        ServerFlag("name", "default", "Name of the member."),
        ServerFlag("initial-cluster", "default=http://localhost:2380", "The members of the new cluster."),
        ServerFlag("initial-cluster-token", "etcd-cluster", "Token of the new cluster, from which its ids are derived."),
        ServerFlag("initial-advertise-peer-urls", "http://localhost:2380", "Peer URLs of this member."),
        new("root-password-file", "", "File with a new password for root. Use the same one on all members.",
            (o, v) => o.RootPassword = v.Length > 0 ? new RootPassword(v) : null),
        new("bump-revision", "1000000000", "Increase the last revision by this number, so that revisions which clients have seen are not used again; 0 to keep it.\n    For a cluster of one member, the clock gives a higher default. So does an earlier restore in the backup's folder.", (o, v) => o.BumpRevision = FlagText.ParseNumber(v, 0, long.MaxValue / 2)) { Repeats = Repeats.AsInEtcd },
        new(
            "mark-compacted", "true",
            "Mark all older revisions as compacted, so that watchers notice the gap. Requires --bump-revision.",
            (o, v) => o.MarkCompacted = FlagText.ParseBoolean(v)) { IsSwitch = true, Repeats = Repeats.AsInEtcd },
        new(
            "skip-hash-check", "false",
            "Accept a file without a valid hash, such as a copy of the database in a data directory.",
            (o, v) => o.SkipHashCheck = FlagText.ParseBoolean(v)) { IsSwitch = true, Repeats = Repeats.AsInEtcd },
    ];

    private readonly List<string> _nodeArguments = [];

    public string Action { get; private set; } = "";

    /// <summary>The backup: a path, or an address in a bucket.</summary>
    public string File { get; private set; } = "";

    /// <summary>The file that a download writes.</summary>
    public string Target { get; private set; } = "";

    /// <summary>File with the secret of an encrypted backup; null for an unencrypted backup.</summary>
    public string? KeyFile { get; private set; }

    public S3Settings S3 { get; private set; } = new(Endpoint: null, Region: null);

    /// <summary>The moment to restore from a continuous backup; null to restore a full backup as it is.</summary>
    public RestoreMoment? At { get; private set; }

    /// <summary>The beginning of the name of a chain; empty for any.</summary>
    public string Chain { get; private set; } = "";

    public string? ConfigFile { get; private set; }

    /// <summary>The flags about the member that the command line has, as <c>--name=value</c>.</summary>
    public IReadOnlyList<string> MemberFlags => _nodeArguments;

    public bool SkipHashCheck { get; private set; }

    /// <summary>Null if the flag is not given.</summary>
    public long? BumpRevision { get; private set; }

    public RootPassword? RootPassword { get; private set; }

    /// <summary>What list must find intact; null for a list that only informs.</summary>
    public CheckScope? Check { get; private set; }

    public RestoreRequest Request => new(At, Chain, BumpRevision) { SkipsHashCheck = SkipHashCheck, RootPassword = RootPassword };

    /// <summary>The value of --mark-compacted; null if it is not given. Then older revisions are marked unless <see cref="BumpRevision"/> is 0.</summary>
    private bool? MarkCompacted { get; set; }

    public string Format { get; private set; } = BackupStatusText.Simple;

    /// <summary>The options of the member to restore; null unless this is a restore without errors.</summary>
    public NodeOptions? Node { get; private set; }

    public static SnapshotOptions Parse(string[] args)
    {
        var options = new SnapshotOptions();
        List<string> operands = [];
        options.ReadArguments(args, operands);
        if (!options.ShowHelp)
        {
            options.Validate(operands);
        }

        return options;
    }

    /// <summary>A flag that has the same meaning as for the server.</summary>
    private static Flag<SnapshotOptions> ServerFlag(string name, string defaultValue, string help) =>
        new(name, defaultValue, help, (o, v) => o._nodeArguments.Add($"--{name}={v}")) { Repeats = Repeats.AsInEtcd };

    internal static RestoreMoment ParseMoment(string text)
    {
        DateTimeOffset now = TimeProvider.System.GetLocalNow();
        TerminalZone.RequireKnown(text, now, TerminalZone.FindUnknown());
        if ((TimeText.ExplainAmbiguity(text, now, TimeZoneInfo.Local) ?? TimeText.ExplainUnknownZone(text)) is { } choices)
        {
            throw new FlagFormatException($"must be one moment: {choices}");
        }

        return RestoreMoment.Parse(text, now, TimeZoneInfo.Local)
            ?? throw new FlagFormatException($"must be {RestoreMoment.Forms}");
    }

    private static CheckScope ParseScope(string text) => FlagText.ParseChoice(text, ["latest", "all"]) == "all" ? CheckScope.All : CheckScope.Latest;

    private static Uri ParseEndpoint(string text) =>
        BackupRules.IsEndpoint(text) ? new Uri(text) : throw new FlagFormatException("must be a URL like https://minio.example:9000, without keys and without the bucket");

    private void Validate(List<string> operands)
    {
        Action = operands.ElementAtOrDefault(0) ?? "";
        File = operands.ElementAtOrDefault(1) ?? "";
        int maxOperands = Action == "download" ? 3 : 2;
        Target = maxOperands == 3 ? operands.ElementAtOrDefault(2) ?? "" : "";
        Errors.AddRange(operands.Skip(maxOperands).Select(word => $"'{word}' is one file too many."));
        if (!Actions.Contains(Action))
        {
            const string Choices = "restore, status, list or download";
            Errors.Add(Action.Length == 0 ? $"snapshot needs an action: {Choices}." : $"'{Action}' is not an action of snapshot: {Choices}.");
            return;
        }

        if (File.Length == 0)
        {
            Errors.Add($"snapshot {Action} needs the name of a backup.");
        }
        else if (Action == "download" && Target.Length == 0)
        {
            Errors.Add("snapshot download needs the name of the file to write.");
        }

        if (At is not null && Action is not ("restore" or "download"))
        {
            Errors.Add("--at is only for snapshot restore and download.");
        }
        else if (Chain.Length > 0 && At is null && Action != "list")
        {
            Errors.Add("--chain needs --at.");
        }

        if (Check is not null && Action != "list")
        {
            Errors.Add("--check is only for snapshot list.");
        }

        if (ConfigFile is not null && Action != "restore")
        {
            Errors.Add("--config-file is only for snapshot restore.");
        }

        if (RootPassword is not null)
        {
            ValidateRootPassword(RootPassword);
        }

        if (Action != "restore")
        {
            return;
        }

        if (MarkCompacted is { } isMarked && isMarked != (BumpRevision != 0))
        {
            Errors.Add(isMarked ? "--mark-compacted needs a --bump-revision above 0." : "--bump-revision needs --mark-compacted; 0 restores everything as it was.");
        }

        List<string> nodeArguments = ConfigFile is null ? _nodeArguments : MemberFile.Merge(ConfigFile, _nodeArguments, Errors, Warnings);
        NodeOptionsResult node = NodeOptionsParser.Parse([.. nodeArguments], new Dictionary<string, string?>());
        Errors.AddRange(node.Errors);
        string[] memberErrors = node.Options is null ? [] : [.. FirstStartRules.Check(node.Options, PeerUrlMatcher.WithoutRetries())];
        Errors.AddRange(memberErrors);
        Node = memberErrors.Length == 0 ? node.Options : null;
    }

    /// <summary>A file that cannot be used is named before a large backup is read.</summary>
    private void ValidateRootPassword(RootPassword file)
    {
        if (Action != "restore")
        {
            Errors.Add("--root-password-file is only for snapshot restore.");
            return;
        }

        try
        {
            file.Read();
        }
        catch (IOException error)
        {
            Errors.Add($"--root-password-file: {error.Message}");
        }
    }
}
