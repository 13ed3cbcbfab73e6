namespace WebEtcd.Node.Options;

/// <summary>
/// etcd and WebEtcd have different default data directories. So a node that replaces an etcd without --data-dir would start empty, and
/// without its users. A node that has data of its own only warns, because both programs may run in one folder on purpose.
/// </summary>
internal static class UnusedEtcdData
{
    /// <summary>Set only in the container image.</summary>
    internal const string ImageVariable = "WEBETCD_IMAGE_DIRECTORY";

    /// <summary>The image's default, which it sets as ETCD_DATA_DIR (see Node.csproj).</summary>
    internal const string ImageDataDir = "/home/app/webetcd";

    /// <summary>Whether the operator has not chosen the value.</summary>
    public static bool IsDefault(EffectiveOption option, bool isImage) =>
        option.Origin == OptionOrigin.Default || (isImage && option is { Name: "data-dir", Value: ImageDataDir, Origin: OptionOrigin.Environment });

    /// <param name="imageRoot">In the image, the folder in which etcd's image runs; otherwise null.</param>
    public static (string[] Errors, string[] Warnings) Check(NodeOptions options, string workingDirectory, string? imageRoot)
    {
        string own = options.Storage.DataDir;
        bool isDefault = options.Effective().Any(option => option.Name == "data-dir" && IsDefault(option, isImage: imageRoot is not null));
        string[] folders = isDefault ? [workingDirectory, imageRoot ?? workingDirectory] : [];

        // The content is not read: etcd hides it from other users, and an empty volume at this path is a mistake too.
        string[] unused = [.. folders.Distinct().Select(folder => Path.Combine(folder, options.Member.Name + ".etcd")).Where(Directory.Exists)];
        string[] Describe(string effect, string choice) =>
        [
            .. unused.Select(etcds =>
                $"etcd's data directory {etcds} is not used, so its keys, users and passwords do not count: this node {effect} in {own}. "
                + $"{DescribeImport(options)}\n{ConfigFileAdvice.AddTo(choice, options)}"),
        ];

        return Directory.Exists(Path.Combine(workingDirectory, own, "member"))
            ? ([], Describe("keeps its data", "Any --data-dir ends this warning."))
            : (Describe("would have no keys", "For a new cluster beside it, name this node's own directory in --data-dir."), []);
    }

    private static string DescribeImport(NodeOptions options)
    {
        // etcd's own log is in the present --wal-dir.
        string? logDirectory = options.Storage.WalDir is null ? null : "NEW_WAL";
        var flags = new RestoreFlags(options, knownOthers: []);
        return $"To import them, run etcd on that directory and save a backup with 'etcdctl snapshot save FILE'. {flags.Explain("file")}"
            + $"Run this command, and then start with --data-dir NEW{(logDirectory is null ? "" : $" --wal-dir {logDirectory}")}: "
            + $"webetcd snapshot restore FILE {flags.Of("NEW", logDirectory)}";
    }
}
