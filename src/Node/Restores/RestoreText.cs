using System.Globalization;
using WebEtcd.Node.Backups.Chains;
using WebEtcd.Node.Options;
using WebEtcd.Shared.Values;

namespace WebEtcd.Node.Restores;

/// <summary>What <c>snapshot restore</c> prints: the restored state, and the command for each other member.</summary>
internal static class RestoreText
{
    /// <param name="source">The address of the place for a moment, else that of the full backup.</param>
    public static string Of(RestoreResult result, string source, SnapshotOptions options)
    {
        NodeOptions node = options.Node!;
        string members = string.Join(", ", result.Record.FounderIds.Select(static id => id.ToString("x", CultureInfo.InvariantCulture)));
        List<string> lines =
        [
            $"Restored {result.Description} to {node.Storage.DataDir}: revision {result.Record.StartRevision}, "
                + $"{result.LeaseCount} leases, cluster {result.Record.ClusterId:x} of {members}.",
            DescribeState(result),
        ];
        IGrouping<string, InitialMember>[] others =
        [
            .. node.Cluster.InitialCluster.Where(member => member.Name != node.Member.Name).GroupBy(static member => member.Name, StringComparer.Ordinal),
        ];
        if (others.Length > 0)
        {
            lines.Add("Members with another state are refused. Restore each other member with its command, and with its own paths:");
            lines.AddRange(others.Select(member => "  " + CommandText.Of(WordsOf(member, result.ForOthers, source, options))));
        }

        return string.Join(Environment.NewLine, lines);
    }

    public static string DescribeState(RestoreResult result) => $"It has {PlaceText.CountOf(result.KeyCount, "key")}"
        + (result.TimeMs == 0 ? ". The backup does not show its time." : $", as of {BackupPosition.TextOf(result.TimeMs)}.");

    private static IEnumerable<string> WordsOf(IGrouping<string, InitialMember> member, RestoreRequest request, string source, SnapshotOptions options)
    {
        NodeOptions node = options.Node!;
        (string Name, string? Value)[] flags =
        [
            ("chain", request.Chain),
            ("at", request.At?.Argument),
            ("bump-revision", request.Bump?.ToString(CultureInfo.InvariantCulture)),
            ("key-file", options.KeyFile),
            ("s3-endpoint", options.S3.Endpoint?.OriginalString),
            ("s3-region", options.S3.Region),
            ("root-password-file", request.RootPasswordFile),
            ("initial-cluster", string.Join(',', node.Cluster.InitialCluster.Select(static entry => $"{entry.Name}={UrlText.Of(entry.PeerUrl)}"))),
            ("initial-cluster-token", node.Cluster.InitialClusterToken),
            ("name", member.Key),
            ("initial-advertise-peer-urls", string.Join(',', UrlText.Of(member.Select(static entry => entry.PeerUrl)))),
            ("data-dir", Rename(node.Storage.DataDir, node.Member.Name, member.Key)),
            ("wal-dir", node.Storage.WalDir is { } log ? Rename(log, node.Member.Name, member.Key) : null),
        ];
        string[] switches = request.SkipsHashCheck ? ["--skip-hash-check"] : [];
        IEnumerable<string> given = flags.Where(static flag => !string.IsNullOrEmpty(flag.Value)).SelectMany(static flag => new[] { $"--{flag.Name}", flag.Value! });
        return ["webetcd", "snapshot", "restore", source, .. switches, .. given];
    }

    /// <summary>A path that ends with the member's name, like <c>n1.webetcd</c>, gets the name of the other member.</summary>
    private static string Rename(string path, string ownName, string otherName)
    {
        string folder = Path.GetFileName(path);
        return folder == ownName || folder.StartsWith(ownName + ".", StringComparison.Ordinal)
            ? path[..^folder.Length] + otherName + folder[ownName.Length..]
            : path;
    }
}
