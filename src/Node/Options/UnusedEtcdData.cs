namespace WebEtcd.Node.Options;

/// <summary>
/// etcd and WebEtcd have different default data directories. So a node that replaces an etcd without --data-dir starts empty.
/// That is only a warning, because both programs may run in one folder on purpose.
/// </summary>
internal static class UnusedEtcdData
{
    /// <summary>The image's default, which it sets as ETCD_DATA_DIR (see Node.csproj).</summary>
    internal const string ImageDataDir = "/home/app/webetcd";

    /// <param name="imageRoot">In the image, the folder in which etcd's image runs; otherwise null.</param>
    public static IEnumerable<string> Warnings(NodeOptions options, string workingDirectory, string? imageRoot)
    {
        string own = options.Storage.DataDir;
        bool isOfImage = imageRoot is not null && own == ImageDataDir;
        bool isDefault = options.Effective().Any(option => option.Name == "data-dir"
            && (option.Origin == OptionOrigin.Default || (isOfImage && option.Origin == OptionOrigin.Environment)));
        string[] folders = isDefault ? [workingDirectory, imageRoot ?? workingDirectory] : [];

        // The content is not read: etcd hides it from other users, and an empty volume at this path is a mistake too.
        return folders.Distinct()
            .Select(folder => Path.Combine(folder, options.Member.Name + ".etcd"))
            .Where(Directory.Exists)
            .Select(etcds => ConfigFileAdvice.AddTo(Describe(etcds, own), options));
    }

    private static string Describe(string etcds, string own) =>
        $"etcd's data directory {etcds} is not used, so its keys, users and passwords do not count: this node keeps its data in {own}. "
        + "To import them, run etcd on that directory and save a backup with 'etcdctl snapshot save FILE'. "
        + "Then run 'webetcd snapshot restore FILE --data-dir NEW', and start with --data-dir NEW. Any --data-dir ends this warning.";
}
