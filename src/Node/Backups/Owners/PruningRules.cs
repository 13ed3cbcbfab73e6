using WebEtcd.Node.Backups.Chains;

namespace WebEtcd.Node.Backups.Owners;

/// <summary>The rules by which a member deletes files of a place. Each returns only files that <see cref="Ownership"/> has proved its own.</summary>
internal static class PruningRules
{
    /// <summary>The scheduled backups that have a member's name, including those of other clusters; the newest first.</summary>
    /// <param name="prefixes">See <see cref="BackupName.PrefixesOf"/>.</param>
    public static IReadOnlyList<NamedBackup> BackupsNamed(Ownership place, string[] prefixes) =>
    [
        .. place.Content.Backups.Values
            .Select(file => BackupName.TimeOfOwn(file.Name, prefixes) is { } takenAt
                ? new NamedBackup(file, takenAt, place.OwnerOf(file.Name), place.Content.IsCut(file.Name))
                {
                    IsUnread = place.Content.UnreadBackups.Contains(file.Name),
                }
                : null)
            .OfType<NamedBackup>()
            .OrderByDescending(backup => backup.TakenAt)
            .ThenBy(backup => backup.File.Name, StringComparer.Ordinal),
    ];

    /// <summary>
    /// A member's own backups before its newest good ones. Backups with a later date neither count nor are deleted: they would displace
    /// every new backup, and if it is this clock that is wrong, they are the good ones.
    /// </summary>
    /// <param name="savedAt">The time in the name of the backup that the member has just saved.</param>
    public static IEnumerable<string> FindOldBackups(Ownership place, string[] prefixes, int keepCount, DateTimeOffset savedAt)
    {
        // A cluster that was set back shares its early backups with the chain of the history that it has left.
        // An unread base does not keep its own backup, or a bad sector would end the pruning for ever.
        HashSet<string?> neededByOthers =
        [
            .. place.Content.Chains.Where(chain => !MayPrune(place, chain))
                .SelectMany(chain => chain.Files.Where(file => place.OwnerOf(chain) != Owner.Own || !place.Content.UnreadEnds.Contains(file)))
                .Select(file => file.Backup),
        ];
        int keptCount = 0;
        foreach (NamedBackup backup in BackupsNamed(place, prefixes).Where(backup => backup.Owner == Owner.Own && backup.TakenAt <= savedAt))
        {
            if (keptCount < keepCount)
            {
                keptCount += backup.Counts ? 1 : 0;
            }
            else if (!neededByOthers.Contains(backup.File.Name))
            {
                yield return backup.File.Name;
            }
        }
    }

    /// <summary>
    /// A member's newest good backup that has a base. A continuous backup needs it until a later one has a base. A listing without any
    /// base may be wrong, so the backup before the newest one is taken then. Null if no such backup is listed.
    /// </summary>
    /// <inheritdoc cref="FindOldBackups"/>
    public static string? FindLastBase(Ownership place, string[] prefixes, DateTimeOffset savedAt)
    {
        string[] good =
        [
            .. BackupsNamed(place, prefixes).Where(backup => backup.Counts && backup.TakenAt <= savedAt).Select(backup => backup.File.Name),
        ];
        return Array.Find(good, place.Content.HasBase) ?? good.ElementAtOrDefault(1);
    }

    /// <summary>
    /// The notes of a member's backups that are gone. A backup that is only displaced may exist although it is not listed, and would never
    /// be pruned without its note. Call it only while the member saves no backup.
    /// </summary>
    /// <param name="deleted">The backups that the member has deleted since the listing.</param>
    public static IEnumerable<string> FindOldNotes(Ownership place, string[] prefixes, IReadOnlyList<string> deleted)
    {
        HashSet<string> existing = [.. place.Content.Backups.Keys.Except(deleted).Select(BackupName.Unpacked)];
        return place.OwnNotes.Where(stored => stored.Note.Backup is { } backup && IsGone(backup)).Select(stored => stored.Name);

        bool IsGone(string backup) => BackupName.TimeOfOwn(backup, prefixes) is not null
            && !existing.Contains(backup)
            && (deleted.Contains(backup) || place.Content.Absences.GetValueOrDefault(backup) != BackupAbsence.InDoubt);
    }

    /// <summary>
    /// The files of the cluster's chains that no restore needs, whether the listing is right or lacks full backups or bases.
    /// A damaged file makes no other one obsolete.
    /// </summary>
    /// <param name="writtenChain">The chain that the member writes.</param>
    public static IEnumerable<ChainFile> FindObsoleteFiles(
        Ownership place, ulong writtenChain, Predicate<ChainFile> isDamaged, IReadOnlyList<string> memberNames, int keepCount, DateTimeOffset now)
    {
        PlaceContent content = place.Content;
        HashSet<string> listed = [.. content.Backups.Keys];
        HashSet<string> possible =
        [
            .. content.NamedBackups.Where(name => listed.Contains(name) || AbsenceRules.Judge(place, name, keepCount, now) == BackupAbsence.InDoubt),
        ];
        return content.Chains.Where(chain => MayPrune(place, chain)).SelectMany(chain =>
        {
            ChainFile[] files = [.. content.ChainFiles.Keys.Where(file => file.Chain == chain.Id)];
            return ObsoleteBesideDamage(files, listed).Intersect(ObsoleteBesideDamage([.. files, .. FindUnlistedBases(place, chain)], possible));
        });

        IEnumerable<ChainFile> ObsoleteBesideDamage(ChainFile[] files, HashSet<string> backups)
        {
            HashSet<ChainFile> withoutDamaged = [.. Obsolete(Array.FindAll(files, file => !isDamaged(file)), backups)];
            return Obsolete(files, backups).Where(file => withoutDamaged.Contains(file) || isDamaged(file));
        }

        IEnumerable<ChainFile> Obsolete(ChainFile[] files, HashSet<string> backups)
        {
            BackupChain? chain = files.Length == 0 ? null : new BackupChain(files, backups);
            return chain?.FindObsolete(now, chain.Id == writtenChain ? chain.FindFirstCountingBase(memberNames, keepCount) : 0) ?? [];
        }
    }

    /// <summary>The kept pieces of a chain that contain obsolete ones. A merged piece may never have been read back.</summary>
    public static IEnumerable<ChainFile> FindMergedPieces(PlaceContent content, ulong chain, IReadOnlyList<ChainFile> obsolete)
    {
        ChainFile[] parts = [.. obsolete.Where(IsPiece)];
        return content.ChainFiles.Keys.Where(IsPiece).Except(parts).Where(piece => Array.Exists(parts, part => Contains(piece, part)));

        bool IsPiece(ChainFile file) => file.Chain == chain && file.Backup is null;

        static bool Contains(ChainFile piece, ChainFile part) =>
            piece.Writer == part.Writer && piece.From.Index <= part.From.Index && piece.To.Index >= part.To.Index;
    }

    /// <summary>The bases that a listing may lack: those of the listed full backups that have none, and from which pieces lead on.</summary>
    private static IEnumerable<ChainFile> FindUnlistedBases(Ownership place, BackupChain chain)
    {
        foreach (ClusterNote note in place.OwnNotes.Select(stored => stored.Note))
        {
            bool isInChain = note.Index >= chain.FirstPieceStart?.Index && note.Index <= chain.Last.To.Index;
            if (isInChain && note.Backup is { } backup && place.Content.Backups.ContainsKey(backup) && !place.Content.HasBase(backup))
            {
                var position = new BackupPosition(note.Index, note.Revision, note.TimeMs);
                yield return new ChainFile(chain.Id, position, position, note.MemberId, chain.Last.IsEncrypted, backup);
            }
        }
    }

    private static bool MayPrune(Ownership place, BackupChain chain) =>
        place.OwnerOf(chain) == Owner.Own && !place.Content.UnreadEnds.Any(file => file.Chain == chain.Id);
}

/// <param name="TakenAt">The time in its name.</param>
/// <param name="IsCut">Whether it has another size than it was saved with.</param>
internal sealed record NamedBackup(StoredFile File, DateTimeOffset TakenAt, Owner Owner, bool IsCut)
{
    /// <summary>Whether this process has uploaded it, and has not read it back.</summary>
    public bool IsUnread { get; init; }

    /// <summary>Whether it counts as a good backup of this cluster.</summary>
    public bool Counts => Owner == Owner.Own && !IsCut && !IsUnread;
}
