using WebEtcd.Shared.Protos.Backups;

namespace WebEtcd.Node.Backups.Owners;

/// <summary>
/// A cluster from its founding or restore on, as its notes in a place describe it. A data directory that was copied or set back stays
/// in its founding, so two chains of one founding may have different histories.
/// </summary>
/// <param name="Notes">At least one, the oldest first.</param>
internal sealed record Founding(IReadOnlyList<ClusterNote> Notes)
{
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

    public bool IsSourceOf(RestoreRecord restore) => Chains.Contains(restore.SourceChain) || HasBackup(restore.SourceBackup);

    public bool HasBackup(string name) => Notes.Any(note => note.Backup == name || note.Adopted.Contains(name));
}
