namespace WebEtcd.Shared.Copies;

public enum CopyKind
{
    /// <summary>A running member.</summary>
    Member,

    /// <summary>The data directory of a member.</summary>
    Directory,

    Backup,
}

/// <summary>A copy of a cluster's data, with what is needed to compare it and to recover from it.</summary>
/// <param name="Name">The name of the member, or the chain or file with its place.</param>
/// <param name="AppliedIndex">The last entry that the revision of <paramref name="Summary"/> covers.</param>
public sealed record DataCopy(CopyKind Kind, string Name, CopySummary Summary, ulong AppliedIndex)
{
    /// <summary>
    /// The times that this copy has for the last revisions of the other copies, in milliseconds since 1970. A revision whose time is unknown
    /// here is missing. A data directory also has the revisions that its unapplied entries will make.
    /// </summary>
    public IReadOnlyDictionary<long, long> Times { get; init; } = new Dictionary<long, long>();

    /// <summary>Whether a quorum has just confirmed the member's leader, and no alarm says that stores differ.</summary>
    public bool IsServing { get; init; }

    /// <summary>Whether the member has stopped because the hash of its store differs. Its last write then proves nothing about the earlier ones.</summary>
    public bool StoreDiffers { get; init; }

    /// <summary>The member's data directory; empty for a backup.</summary>
    public string DataDirectory { get; init; } = "";

    /// <summary>The flags of <c>snapshot restore</c>: those that select this backup, or those that describe this member.</summary>
    public string RestoreArguments { get; init; } = "";

    /// <summary>Whether a backup counts only by the names of its files, because the time ran out.</summary>
    public bool IsUnchecked { get; init; }

    /// <summary>The folder of <see cref="DataDirectory"/> to which this data was set aside; null for data that a member would start with.</summary>
    public string? KeptFolder { get; init; }

    public MemberState State { get; init; } = MemberState.None;

    /// <summary>The client URL at which the member was asked; empty for a directory or a backup.</summary>
    public string Address { get; init; } = "";

    /// <summary>
    /// Whether nothing shows that the member has ever had its cluster's state: it has no keys, and has neither announced its client URLs nor been removed.
    /// Its cluster may well have keys, so no plan starts a cluster from it.
    /// </summary>
    public bool IsBlank =>
        Kind != CopyKind.Backup && Summary.KeyCount == 0 && State is { IsRemoved: false, RecordedOwn: not { ClientUrls.Count: > 0 } };
}

/// <summary>The copies that one source can reach: a running member with its backups, or the files of a machine.</summary>
/// <param name="Problems">What could not be read, and why.</param>
public sealed record CopyListing(IReadOnlyList<DataCopy> Copies, IReadOnlyList<string> Problems)
{
    public IReadOnlyList<BackupFault> Faults { get; init; } = [];

    /// <summary>The paths of the folders to which earlier plans have set data aside.</summary>
    public IReadOnlyList<string> KeptFolders { get; init; } = [];

    /// <summary>A place of backups that yields nothing.</summary>
    public static CopyListing OfUnusablePlace(string text) => new([], []) { Faults = [BackupFault.OfPlace(text)] };
}

/// <summary>A backup that cannot be restored to its end, or a place that yields no backup.</summary>
/// <param name="Backup">The name that its <see cref="DataCopy"/> has or would have; empty for a place.</param>
/// <param name="Revision">The revision that its names promise; 0 for a place.</param>
/// <param name="Text">Whole sentences.</param>
public sealed record BackupFault(string Backup, long Revision, string Text)
{
    /// <summary>Whether the fault says nothing about the files: one was not read, or only one of the reader and the backup has a key.</summary>
    public bool IsInconclusive { get; init; }

    public bool IsOfPlace => Backup.Length == 0;

    public static BackupFault OfPlace(string text) => new("", 0, text);
}
