using System.Globalization;
using WebEtcd.Node.Backups;
using WebEtcd.Node.Backups.Chains;
using WebEtcd.Node.Backups.Owners;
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
            DescribeState(result, options.At),
        ];
        if (result.OwnerRemark is { } remark)
        {
            lines.Add(remark);
        }

        IGrouping<string, InitialMember>[] others =
        [
            .. node.Cluster.InitialCluster.Where(member => member.Name != node.Member.Name).GroupBy(static member => member.Name, StringComparer.Ordinal),
        ];
        if (others.Length > 0 && options.ConfigFile is { } file)
        {
            // The other flags of this command, such as --name, are about this member only.
            string[] shared = [.. options.MemberFlags.Where(static flag => flag.StartsWith("--initial-cluster", StringComparison.Ordinal))];
            lines.Add("All members must be restored to the same state, or they reject each other. "
                + "Restore each other member with this command, and with its own configuration file:");
            lines.Add("  " + CommandText.Of([.. SourceWordsOf(result.ForOthers, source, options), "--config-file", file, .. shared]));
        }
        else if (others.Length > 0)
        {
            lines.Add("All members must be restored to the same state, or they reject each other. "
                + "Restore each other member with its command, and with its own paths:");
            lines.AddRange(others.Select(member => "  " + CommandText.Of([.. SourceWordsOf(result.ForOthers, source, options), .. WordsOf(member, node)])));
        }
        else if (node.Effective().Any(static option => option is { Name: "initial-cluster", Origin: OptionOrigin.Default }))
        {
            lines.Add($"This is a cluster of one member, with the peer URL {string.Join(',', UrlText.Of(node.Member.InitialAdvertisePeerUrls))}. "
                + "For several members, restore each with its --name and --initial-advertise-peer-urls, "
                + "and with the same --initial-cluster that lists all of them.");
        }

        return string.Join(Environment.NewLine, lines);
    }

    /// <summary>The user's command with the chain and the moment of a request.</summary>
    public static string CommandOf(RestoreRequest request, string source, SnapshotOptions options)
    {
        string[] target = options.Target.Length > 0 ? [options.Target] : [];
        IEnumerable<string> file = WordsOf([("config-file", options.ConfigFile)]);
        return CommandText.Of([.. SourceWordsOf(request, source, options), .. file, .. options.MemberFlags, .. target]);
    }

    /// <summary>Says why the newest file of a folder is not taken, and gives the command for each choice.</summary>
    public static string ExplainRefusal(FolderChoice choice, PlaceListing place, FoundBackup newest, SnapshotOptions options)
    {
        string cause = choice.Outcome switch
        {
            FolderOutcome.LaterChanges => $"The continuous backup has changes that the newest full backup, {newest.Name}, lacks.",
            FolderOutcome.OtherCluster => $"Several clusters have backups in this location, and the newest, {newest.Name}, may be from the wrong one.",
            _ => $"{place.Problem} It is therefore not known whether {newest.Name} has the newest data. Try again, or name the file.",
        };
        IEnumerable<string> descriptions = choice.Chains.Select(chain => PlaceText.Describe(place, chain, chain.Periods)).Concat(
            place.Clusters.Where(cluster => cluster.Backups is [{ } last, ..] && choice.Backups.Contains(last.Name)).Select(PlaceText.DescribeLastBackup));
        IEnumerable<string> commands = choice.Chains
            .Select(chain => options.Request with { Chain = chain.Name, At = RestoreMoment.LastOf(chain) })
            .Where(static request => request.At is not null)
            .Select(request => CommandOf(request, newest.Place.Address, options))
            .Concat(choice.Backups.Select(name => CommandOf(options.Request, newest.Place.AddressOf(name), options)));
        string[] parts = [cause, .. descriptions, PlaceText.DescribeCutBackups(place.CutBackups, newest.Place.Address), PlaceText.ListChoices(commands)];
        return string.Join('\n', parts.Where(static part => part.Length > 0));
    }

    /// <param name="wanted">A time is repeated in UTC, so that a wrong day or time zone shows.</param>
    public static string DescribeState(RestoreResult result, RestoreMoment? wanted) => $"It has {PlaceText.CountOf(result.KeyCount, "key")}"
        + (result.TimeMs == 0 ? ". The backup does not show its time." : $", as of {BackupPosition.TextOf(result.TimeMs)}.")
        + (wanted is { TimeMs: not null } ? $" --at was read as {wanted}." : "");

    private static string[] SourceWordsOf(RestoreRequest request, string source, SnapshotOptions options)
    {
        (string Name, string? Value)[] flags =
        [
            ("chain", request.Chain),
            ("at", request.At?.Argument),
            ("bump-revision", request.Bump?.ToString(CultureInfo.InvariantCulture)),
            ("key-file", options.KeyFile),
            ("s3-endpoint", options.S3.Endpoint?.OriginalString),
            ("s3-region", options.S3.Region),
            ("root-password-file", request.RootPassword?.File),
        ];
        string[] switches = request.SkipsHashCheck ? ["--skip-hash-check"] : [];
        return ["webetcd", "snapshot", options.Action, request.File ?? source, .. switches, .. WordsOf(flags)];
    }

    private static IEnumerable<string> WordsOf(IGrouping<string, InitialMember> member, NodeOptions node)
    {
        (string Name, string? Value)[] flags =
        [
            ("initial-cluster", string.Join(',', node.Cluster.InitialCluster.Select(static entry => $"{entry.Name}={UrlText.Of(entry.PeerUrl)}"))),
            ("initial-cluster-token", node.Cluster.InitialClusterToken),
            ("name", member.Key),
            ("initial-advertise-peer-urls", string.Join(',', UrlText.Of(member.Select(static entry => entry.PeerUrl)))),
            ("data-dir", Rename(node.Storage.DataDir, node.Member.Name, member.Key)),
            ("wal-dir", node.Storage.WalDir is { } log ? Rename(log, node.Member.Name, member.Key) : null),
        ];
        return WordsOf(flags);
    }

    private static IEnumerable<string> WordsOf((string Name, string? Value)[] flags) =>
        flags.Where(static flag => !string.IsNullOrEmpty(flag.Value)).SelectMany(static flag => new[] { $"--{flag.Name}", flag.Value! });

    /// <summary>A path that ends with the member's name, like <c>n1.webetcd</c>, gets the name of the other member.</summary>
    private static string Rename(string path, string ownName, string otherName)
    {
        string folder = Path.GetFileName(path);
        return folder == ownName || folder.StartsWith(ownName + ".", StringComparison.Ordinal)
            ? path[..^folder.Length] + otherName + folder[ownName.Length..]
            : path;
    }
}
