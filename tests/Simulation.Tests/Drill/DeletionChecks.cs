using WebEtcd.Node.Backups;
using WebEtcd.Node.Backups.Chains;
using WebEtcd.Node.Backups.Owners;

namespace WebEtcd.Simulation.Tests.Drill;

/// <summary>Judges each deletion by what the bucket really contains. No file of that bucket may be damaged.</summary>
internal sealed class DeletionChecks(DrillWorld world)
{
    private string[] Backups => [.. world.Bucket.Files.Keys.Where(BackupName.IsBackup)];

    /// <summary>The newest backups of each member, as many as it keeps.</summary>
    private IEnumerable<string> KeptBackups => Backups.GroupBy(BackupName.PrefixOf).SelectMany(names => names.TakeLast(world.Backups.KeepCount));

    /// <summary>The first violation. A member would take an exception for an error of the bucket.</summary>
    public string? Violation { get; private set; }

    public void OnDeleting(string path)
    {
        world.Checks.Count("deletions judged");
        if (Backups.Any(backup => IsNoteOf(path, backup)))
        {
            // Without its note, a backup has no owner, and is never pruned.
            Violation ??= $"a deletion costs the note of a backup: {path}";
        }

        BackupChain[] before = ChainsWithout(null);
        BackupChain[] after = ChainsWithout(path);
        if (LatestOf(after) < LatestOf(before))
        {
            Violation ??= $"a deletion costs a moment: {path} is needed for the latest state";
        }

        foreach (string backup in KeptBackups)
        {
            if (ReachOf(backup, after) < ReachOf(backup, before))
            {
                Violation ??= $"a deletion costs a moment: {path} is needed for those after {backup}";
            }
        }
    }

    /// <summary>The names of the files that no restore needs.</summary>
    public string[] FindUnpruned()
    {
        IEnumerable<ChainFile> obsolete = ChainsWithout(null).SelectMany(chain => chain.FindObsolete(DateTimeOffset.UnixEpoch));
        return [.. Backups.Except(KeptBackups), .. obsolete.Select(file => file.Name)];
    }

    private static bool IsNoteOf(string path, string backup) => path.StartsWith($"{NoteStore.Folder}/{backup}.", StringComparison.Ordinal);

    private static ulong LatestOf(BackupChain[] chains) =>
        chains.SelectMany(chain => chain.Periods).Select(period => period.End.Index).DefaultIfEmpty().Max();

    /// <summary>The last index that can be restored from a full backup; 0 if it has no base.</summary>
    private static ulong ReachOf(string backup, BackupChain[] chains) => chains.SelectMany(chain => chain.Periods)
        .Where(period => period.Bases.Any(file => file.Backup == backup))
        .Select(period => period.End.Index)
        .DefaultIfEmpty()
        .Max();

    private BackupChain[] ChainsWithout(string? path)
    {
        HashSet<string> names = [.. world.Bucket.Files.Keys.Where(other => other != path).Select(other => other.Split('/')[^1])];
        return [.. names.Select(ChainFile.Parse).OfType<ChainFile>().GroupBy(file => file.Chain).Select(files => new BackupChain([.. files], names))];
    }
}
