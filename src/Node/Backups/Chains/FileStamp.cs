namespace WebEtcd.Node.Backups.Chains;

/// <summary>The size and date that a listing shows for a piece or a base.</summary>
/// <param name="Backup">For a base, those of its full backup; null if the listing lacks it.</param>
internal sealed record FileStamp(StoredFile File, StoredFile? Backup);

/// <summary>The full backups, pieces and bases that one listing of a place shows.</summary>
/// <param name="Backups">The files of the place itself, by name.</param>
internal sealed record StampedChains(IReadOnlyDictionary<string, StoredFile> Backups, IReadOnlyDictionary<ChainFile, StoredFile> ChainFiles)
{
    /// <summary>Ordered by their IDs.</summary>
    public IReadOnlyList<BackupChain> Chains { get; } = ChainsOf(ChainFiles.Keys, [.. Backups.Keys]);

    public string[] BackupNames => [.. Backups.Keys.Where(BackupName.IsBackup)];

    /// <summary>Those of all pieces and bases.</summary>
    public IReadOnlyDictionary<ChainFile, FileStamp> Stamps => ChainFiles.ToDictionary(
        file => file.Key, file => new FileStamp(file.Value, file.Key.Backup is { } backup ? Backups.GetValueOrDefault(backup) : null));

    private static BackupChain[] ChainsOf(IEnumerable<ChainFile> files, HashSet<string> backups) =>
        [.. files.GroupBy(file => file.Chain).OrderBy(chain => chain.Key).Select(chain => new BackupChain([.. chain], backups))];
}
