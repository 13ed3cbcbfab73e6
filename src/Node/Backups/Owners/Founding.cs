using WebEtcd.Node.Backups.Chains;

namespace WebEtcd.Node.Backups.Owners;

/// <summary>
/// A cluster from its founding or restore on, as its notes in a place describe it. A data directory that was copied or set back stays
/// in its founding, so two chains of one founding may have different histories.
/// </summary>
/// <param name="Notes">At least one, the oldest first.</param>
internal sealed record Founding(IReadOnlyList<ClusterNote> Notes)
{
    /// <summary>Members reach a revision at about the same time by their clocks. A larger difference may come from another history.</summary>
    private const long MaxMemberLagMs = 2000;

    /// <summary>For messages.</summary>
    public string Name => $"{Notes.SelectMany(note => note.DirectoryIds).DefaultIfEmpty().Min():x16}";

    public ulong ClusterId => Notes[^1].ClusterId;

    public IReadOnlyList<string> MemberNames => Notes[^1].MemberNames;

    public IReadOnlySet<ulong> StartedMemberIds => Notes.SelectMany(note => note.StartedMemberIds).ToHashSet();

    public IReadOnlySet<ulong> Chains => Notes.SelectMany(note => note.Chains).ToHashSet();

    /// <inheritdoc cref="ClusterNote.SeenRestores"/>
    public IReadOnlySet<ulong> SeenRestores => Notes.SelectMany(note => note.SeenRestores).ToHashSet();

    /// <summary>The notes of full backups, the newest first. The file of a backup may be gone.</summary>
    public IReadOnlyList<ClusterNote> Backups => [.. Notes.Where(note => note.Backup is not null).Reverse()];

    /// <summary>The record of the restore that founded the cluster; empty if there was none.</summary>
    public byte[] Restore => Notes.Select(note => note.Restore).FirstOrDefault(record => record.Length > 0) ?? [];

    /// <summary>The highest revision in a note. A chain may reach further.</summary>
    public long Revision => Notes.Max(note => note.Revision);

    public long KeyCount => Notes[^1].KeyCount;

    public DateTimeOffset FirstNotedAt => DateTimeOffset.FromUnixTimeMilliseconds(Notes[0].TimeMs);

    public DateTimeOffset LastNotedAt => DateTimeOffset.FromUnixTimeMilliseconds(Notes[^1].TimeMs);

    /// <summary>Notes that share a data directory, directly or through other notes, belong to one founding. The one with the newest note comes first.</summary>
    public static IReadOnlyList<Founding> Group(IEnumerable<ClusterNote> notes)
    {
        List<List<ClusterNote>> groups = [];
        foreach (ClusterNote note in notes)
        {
            List<List<ClusterNote>> related = groups.FindAll(group => group.Exists(other => other.DirectoryIds.Intersect(note.DirectoryIds).Any()));
            groups.RemoveAll(related.Contains);
            groups.Add([.. related.SelectMany(group => group), note]);
        }

        return [.. groups.Select(group => new Founding([.. group.OrderBy(note => note.TimeMs)])).OrderByDescending(founding => founding.LastNotedAt)];
    }

    /// <summary>
    /// Whether a chain goes on from another one: it began later, as after a change of the key, or has outlasted one that another member had
    /// begun. A member claims both in one note only if they have its own history.
    /// </summary>
    public static bool Continues(IReadOnlyList<ClusterNote> notes, BackupChain later, BackupChain earlier) =>
        later.End.Revision >= earlier.End.Revision
        && later.Periods.Count > 0
        && (HasBegunLater(later, earlier) || HasOutlasted(later, earlier))
        && notes.Any(note => note.Chains.Contains(later.Id) && note.Chains.Contains(earlier.Id))
        && !HasLeft(notes, later, earlier)
        && !HasLeft(notes, earlier, later);

    /// <summary>Whether a writer of one chain has found that the other one has another history.</summary>
    public static bool HasLeft(IReadOnlyList<ClusterNote> notes, BackupChain chain, BackupChain other) =>
        notes.Any(note => note.Chains.Contains(chain.Id) && note.Disowned.Contains(other.Name));

    public bool HasBackup(string name) => Notes.Any(note => note.Backup == name || note.Adopted.Contains(name));

    private static bool HasBegunLater(BackupChain chain, BackupChain other) =>
        other.Periods.Count > 0 && (chain.StartTimeMs, chain.Id).CompareTo((other.StartTimeMs, other.Id)) > 0;

    /// <summary>
    /// A cluster that was set back may have continued an abandoned chain since the note. That chain then has a revision which the other one
    /// had passed earlier.
    /// </summary>
    private static bool HasOutlasted(BackupChain chain, BackupChain other) => chain.End.Index >= other.End.Index
        && !chain.Files.Any(file => IsSetBack(file.To, other.End) || IsSetBack(other.End, file.To));

    private static bool IsSetBack(BackupPosition from, BackupPosition to) => to.Revision < from.Revision && to.TimeMs > from.TimeMs + MaxMemberLagMs;
}
