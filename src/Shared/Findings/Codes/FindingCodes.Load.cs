namespace WebEtcd.Shared.Findings;

public static partial class FindingCodes
{
    public static FindingCode DiskSlow { get; } = new(
        "disk-slow", FindingTopic.Storage, FindingScope.Member,
        "A member's disk is slow, but writes do not wait for it.")
    {
        HiddenBy = ["writes-slow", "disk-hangs"],
    };

    public static FindingCode DiskHangs { get; } = new(
        "disk-hangs", FindingTopic.Storage, FindingScope.Member,
        "An I/O operation on a member's data or WAL disk has been blocked for 10 seconds or more.")
    {
        Checks = [CheckNames.Writes],
    };

    public static FindingCode WritesSlow { get; } = new(
        "writes-slow", FindingTopic.Writes, FindingScope.Cluster,
        "Writes are slow. The finding names the disks that cause it, if any do.")
    {
        Checks = [CheckNames.Writes],
        HiddenBy = ["write-flood", "disk-hangs"],
    };

    public static FindingCode WriteFlood { get; } = new(
        "write-flood", FindingTopic.Load, FindingScope.Cluster,
        "Clients send writes faster than the cluster can store them.")
    {
        Checks = [CheckNames.Writes],
        HiddenBy = ["disk-hangs"],
    };

    public static FindingCode KeyRewritten { get; } = new(
        "key-rewritten", FindingTopic.Load, FindingScope.Cluster,
        "One key accounts for most of the history.");

    public static FindingCode FolderGrows { get; } = new(
        "folder-grows", FindingTopic.Load, FindingScope.Cluster,
        "The store is growing quickly, mostly in one folder.");

    public static FindingCode FolderBytesLimit { get; } = new(
        "folder-bytes-limit", FindingTopic.Load, FindingScope.Cluster,
        "A folder uses at least 80 % of its size limit.");

    public static FindingCode FolderWritesLimit { get; } = new(
        "folder-writes-limit", FindingTopic.Load, FindingScope.Cluster,
        "A folder uses at least 80 % of its write rate limit.");
}
