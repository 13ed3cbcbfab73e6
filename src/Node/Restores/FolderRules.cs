using WebEtcd.Node.Backups.Chains;
using WebEtcd.Node.Backups.Owners;

namespace WebEtcd.Node.Restores;

internal enum FolderOutcome
{
    /// <summary>Nothing in the folder shows newer data, or data of another cluster.</summary>
    Newest,

    /// <summary>A note or a folder that was not read may show either.</summary>
    UnreadNote,

    /// <summary>A cluster that the file's cluster has not replaced has saved data there.</summary>
    OtherCluster,

    /// <summary>A continuous backup has changes that the file lacks.</summary>
    LaterChanges,
}

/// <param name="Chains">The chains that may have what the user wants.</param>
/// <param name="Backups">The same for full backups, beginning with the newest file.</param>
internal sealed record FolderChoice(FolderOutcome Outcome, IReadOnlyList<BackupChain> Chains, IReadOnlyList<string> Backups);

/// <summary>Whether the newest file of a folder may stand for the folder. Pure.</summary>
internal static class FolderRules
{
    public static FolderChoice Judge(PlaceListing place, string backup)
    {
        BackupChain[] later = [.. place.Chains.Where(chain => HasChangesAfter(place, chain, backup))];
        SavedCluster[] rivals = FindRivals(place, backup);
        FolderOutcome outcome = rivals.Length > 0 ? FolderOutcome.OtherCluster
            : later.Length > 0 ? FolderOutcome.LaterChanges
            : place.UnusableNotes.Any(static note => note.HasFailed || note.IsOfFolder) ? FolderOutcome.UnreadNote
            : FolderOutcome.Newest;
        IEnumerable<string> ofRivals = rivals.SelectMany(static cluster => cluster.Backups.Take(1)).Select(static file => file.Name);
        return new FolderChoice(
            outcome,
            [.. place.Chains.Where(chain => later.Contains(chain) || rivals.Contains(place.ClusterOf(chain)))],
            [.. ofRivals.Prepend(backup).Except(place.CutBackups)]);
    }

    public static bool HasChangesAfter(PlaceListing place, BackupChain chain, string backup) =>
        place.Ranking.Compare(backup, chain) is { Age: BackupAge.Older } or { Evidence: RankEvidence.Branch };

    /// <summary>A file without a note, such as one of <c>etcdctl snapshot save</c>, is taken for one of the cluster that wrote last.</summary>
    private static SavedCluster[] FindRivals(PlaceListing place, string backup)
    {
        var lineage = new Lineage(place.Clusters.SelectMany(static cluster => cluster.Notes));
        Succession[] successions = [.. lineage.FindSuccessions(place.Chains)];
        SavedCluster[] withData = [.. place.Clusters.Where(place.HasData)];
        SavedCluster? own = place.Clusters.FirstOrDefault(cluster => cluster.BackupNames.Contains(backup)) ?? withData.FirstOrDefault();
        List<SavedCluster> ownLine = [];
        while (own is not null && !ownLine.Contains(own))
        {
            ownLine.Add(own);
            Succession? restore = Array.Find(successions, succession => succession.Restored.Notes.Contains(own.Notes[0]));
            own = restore is null ? null : place.Clusters.FirstOrDefault(cluster => new Founding(cluster.Notes).IsSourceOf(restore.Record));
        }

        return [.. withData.Except(ownLine)];
    }
}
