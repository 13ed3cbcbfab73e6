namespace WebEtcd.Node.Backups.Chains;

/// <summary>The size and date that a listing shows for a piece or a base.</summary>
/// <param name="Backup">For a base, those of its full backup; null if the listing lacks it.</param>
internal sealed record FileStamp(StoredFile File, StoredFile? Backup);

/// <param name="Stamps">Those of all pieces and bases.</param>
internal sealed record StampedChains(IReadOnlyList<BackupChain> Chains, IReadOnlyDictionary<ChainFile, FileStamp> Stamps);
