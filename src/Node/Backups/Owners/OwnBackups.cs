using WebEtcd.Node.Backups.Chains;
using WebEtcd.Shared.Foundation;

namespace WebEtcd.Node.Backups.Owners;

/// <summary>What the notes of a place prove to be from the cluster of a data directory. It needs no open store.</summary>
/// <param name="Names">The member's full backups, the newest first.</param>
/// <param name="Chain">The newest chain that can be restored; null if there is none.</param>
internal sealed record OwnBackups(IReadOnlyList<string> Names, BackupChain? Chain)
{
    /// <summary>Those of <see cref="Names"/> that are newer than the end of <see cref="Chain"/>.</summary>
    public IReadOnlyList<string> NewerThanChain { get; init; } = [];

    /// <param name="directoryId">0 if it is unknown. Nothing is proven then.</param>
    /// <exception cref="IOException">The place cannot be listed.</exception>
    public static async Task<OwnBackups> FindAsync(IBackupPlace place, string member, ulong directoryId, DateTimeOffset now, CancellationToken cancellation)
    {
        var content = new PlaceContent(await new ChainStore(place).ListAsync(cancellation), await new NoteStore(place).ListAsync(cancellation));

        // The damage may hide how far the cluster has come, so no file counts as ahead of it.
        var ownership = new Ownership(content, new OwnCluster(directoryId == 0 ? [] : [directoryId], ulong.MaxValue, long.MaxValue, _ => 0));
        string[] prefixes = BackupName.PrefixesOf(member, [member]);
        IEnumerable<string> names = content.Backups.Keys
            .Where(name => ownership.OwnerOf(name) == Owner.Own && !content.IsCut(name))
            .Select(name => (Name: name, TakenAt: BackupName.TimeOfOwn(name, prefixes)))
            .Where(backup => backup.TakenAt <= now + WallClock.Tolerance)
            .OrderByDescending(backup => backup.TakenAt)
            .Select(backup => backup.Name);
        IEnumerable<BackupChain> chains = content.Chains.Where(chain => ownership.OwnerOf(chain) == Owner.Own && chain.Periods.Count > 0);
        BackupChain? newest = BackupChain.NewestFirst(chains, now).FirstOrDefault();
        IReadOnlyList<NewerBackup> newer = newest is null ? [] : new BackupRanking(content.Notes, content.Chains).FindNewer(names, newest, newest.End);
        return new OwnBackups([.. names], newest) { NewerThanChain = [.. newer.Select(backup => backup.Name)] };
    }
}
