using WebEtcd.Node.Backups.Chains;
using WebEtcd.StateMachine;

namespace WebEtcd.Node.Backups.Owners;

/// <summary>One listing of a place, with what was read to tell whose files these are.</summary>
/// <param name="Notes">The oldest first.</param>
internal sealed record PlaceContent(StampedChains Files, IReadOnlyList<StoredNote> Notes)
{
    private readonly HashSet<string?> _withBase = [.. Files.ChainFiles.Keys.Select(file => file.Backup)];

    /// <summary>The files of the place itself, by name.</summary>
    public IReadOnlyDictionary<string, StoredFile> Backups => Files.Backups;

    /// <summary>The pieces and bases of all chains.</summary>
    public IReadOnlyDictionary<ChainFile, StoredFile> ChainFiles => Files.ChainFiles;

    public IReadOnlyList<BackupChain> Chains => Files.Chains;

    /// <summary>
    /// From the header of each chain's last file, or of an earlier one that contradicts the member's history. A chain is missing if that file is
    /// damaged, is refused or needs another key.
    /// </summary>
    public IReadOnlyDictionary<ulong, HistoryMark> ChainMarks { get; init; } = new Dictionary<ulong, HistoryMark>();

    /// <summary>The <see cref="BackupChain.FindLooseEnds">loose ends</see> whose reading has failed. Each may be of another timeline.</summary>
    public IReadOnlySet<ChainFile> UnreadEnds { get; init; } = new HashSet<ChainFile>();

    /// <summary>The full backups that this process has begun to save, and has not read back.</summary>
    public IReadOnlySet<string> UnreadBackups { get; init; } = new HashSet<string>();

    /// <summary>What the process knows of the missing full backups from before this listing.</summary>
    public IReadOnlyDictionary<string, BackupAbsence> Absences { get; init; } = new Dictionary<string, BackupAbsence>();

    /// <summary>The full backups that a base or a note names, whether they exist or not.</summary>
    public IEnumerable<string> NamedBackups =>
        ChainFiles.Keys.Select(file => file.Backup).Union(Notes.Select(stored => stored.Note.Backup)).OfType<string>();

    /// <summary>The names of the existing full backups that a chain continues.</summary>
    public static IEnumerable<string> BackupsOf(BackupChain chain) => chain.Files.Select(file => file.Backup).OfType<string>();

    public bool HasBase(string backup) => _withBase.Contains(backup);

    /// <summary>Whether a full backup has another size than it was saved with.</summary>
    public bool IsCut(string backup) => Backups.TryGetValue(backup, out StoredFile? file)
        && Notes.Where(stored => stored.Note.Backup == backup).ToArray() is [_, ..] notes
        && notes.All(stored => stored.Note.Bytes != file.Bytes);

    public string[] FindCutBackups() => [.. Files.BackupNames.Where(IsCut).Order(StringComparer.Ordinal)];
}

/// <summary>A point in the history of a cluster, as a note or the header of a piece names it.</summary>
/// <param name="Writer">ID of the member that wrote the file.</param>
/// <param name="RevisionTimeMs">0 if unknown.</param>
internal sealed record HistoryMark(ulong Writer, IReadOnlyList<ulong> DirectoryIds, ulong Index, long Revision, long RevisionTimeMs)
{
    /// <summary>The term mark at <see cref="Index"/>; its own index is 0 if it is unknown.</summary>
    public TermMark TermMark { get; init; }

    public static HistoryMark Of(ClusterNote note) => new(note.MemberId, note.DirectoryIds, note.Index, note.Revision, note.RevisionTimeMs)
    {
        TermMark = new TermMark(note.TermMarkIndex, note.TermMarkValue),
    };
}
