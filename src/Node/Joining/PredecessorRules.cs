using WebEtcd.Node.Backups;
using WebEtcd.Node.Backups.Owners;
using WebEtcd.Node.Options;
using WebEtcd.Shared.Protos.Join;
using WebEtcd.Shared.Values;

namespace WebEtcd.Node.Joining;

/// <summary>An earlier cluster with a member of this name, whose data is in the backup location.</summary>
/// <param name="OtherNames">Its other members, which may still run.</param>
internal sealed record Predecessor(IReadOnlyList<string> OtherNames, bool HasChain);

/// <summary>Keeps a node that has lost its data from serving an empty store beside its own backups. Pure.</summary>
internal static class PredecessorRules
{
    /// <summary>A standby gets its data from its source, and a member of an existing cluster from its leader.</summary>
    public static bool IsChecked(NodeOptions options) =>
        options.Backups.Directory.Length > 0 && !options.Follow.IsOn && !options.Cluster.JoinExisting;

    /// <summary>Whether a process without data would be the only member, whatever other processes answer.</summary>
    /// <param name="hasRunAlone">Whether the directory is that of a node that has run alone, and was never written to.</param>
    public static bool WouldRunAlone(NodeOptions options, bool hasRunAlone) => hasRunAlone || (!options.Join.IsOn
        && (options.Cluster.ForceNewCluster || options.Cluster.InitialCluster.All(member => member.Name == options.Member.Name)));

    /// <summary>
    /// Whether an answer shows that a founder's cluster exists already, so that the founder is late, or is refused as a member that has
    /// lost its disk. Members get their names through the log, so a founder that still waits for its first quorum lists no name.
    /// </summary>
    public static bool Vouches(MemberAnswer answer, ulong clusterId) =>
        answer.Identity.ClusterId == clusterId && answer.Members.Any(member => member.IsStarted);

    /// <summary>Returns the predecessor with the newest note; null if there is none.</summary>
    public static Predecessor? Find(PlaceListing place, string name)
    {
        if (place.Clusters.FirstOrDefault(cluster => cluster.MemberNames.Contains(name) && place.HasData(cluster)) is { } noted)
        {
            return new Predecessor([.. noted.MemberNames.Except([name, ""])], place.Chains.Any(chain => noted.Chains.Contains(chain.Id)));
        }

        // Without names in a note, only the names of its full backups show the members of a chain.
        string[] prefixes = BackupName.PrefixesOf(name, [name]);
        bool hasChain = place.Chains.Any(chain => place.ClusterOf(chain) is not { MemberNames.Count: > 0 }
            && chain.End.Revision > 1
            && PlaceContent.BackupsOf(chain).Any(backup => BackupName.TimeOfOwn(backup, prefixes) is not null));
        return hasChain ? new Predecessor([], HasChain: true) : null;
    }

    /// <summary>A restore of the folder asks if several clusters have backups there, so the command needs no choice of a chain.</summary>
    public static JoinReason Explain(Predecessor predecessor, NodeOptions options)
    {
        BackupOptions backups = options.Backups;
        string[] moment = predecessor.HasChain ? ["--at", "latest"] : [];
        string restore = CommandText.Of(["webetcd", "snapshot", "restore", backups.Directory, .. moment]) + backups.CommandFlags;
        var flags = new RestoreFlags(options, predecessor.OtherNames);
        string? logDirectory = options.Storage.WalDir is { } log ? Path.GetFullPath(log) : null;
        string others = predecessor.OtherNames.Count == 0
            ? "Choose"
            : $"If the other members ({string.Join(", ", predecessor.OtherNames)}) still run with their data, replace this member in their cluster, "
                + "and neither restore nor change the backup location. Otherwise choose";
        return JoinReasons.Of(
            $"This node has no data, but {backups.Directory} has backups of an earlier cluster with a member named {options.Member.Name}. "
                + "A new cluster would serve an empty store in its place.",
            $"{others} one of three ways. (1) Mount the original data at {options.Storage.DataDir}, in place of the new member folder. "
                + "(2) Restore the backups. With the Helm chart, first uninstall the release and delete its volume claims. "
                + $"{flags.Explain("state")}Without the chart, stop this process, move the member folder out of the data directory, "
                + $"and run: {restore} {flags.Of(Path.GetFullPath(options.Storage.DataDir), logDirectory)}\n"
                + "(3) To begin with an empty store, use another --backup-dir.");
    }
}
