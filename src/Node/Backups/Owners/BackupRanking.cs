using WebEtcd.Node.Backups.Chains;

namespace WebEtcd.Node.Backups.Owners;

/// <summary>How a full backup compares with the end of a chain.</summary>
internal enum BackupAge
{
    /// <summary>The chain has changes that the file lacks.</summary>
    Older,

    /// <summary>Neither has changes that the other lacks, as far as the evidence shows.</summary>
    Same,

    Newer,
}

internal enum RankEvidence
{
    /// <summary>Both are of one cluster, so the revision decides, and then the index.</summary>
    Position,

    /// <summary>The file is of a cluster that was restored from the chain's, and has replaced it.</summary>
    Succession,

    /// <summary>As <see cref="Position"/>, but the cluster has disowned both, so they may be of a timeline that it has left.</summary>
    Disowned,

    /// <summary>They are of two timelines: only one of them is disowned, or revision and index contradict each other.</summary>
    Branch,

    /// <summary>The file has no note, or is of an unrelated cluster. Times prove nothing about its content.</summary>
    Time,
}

internal readonly record struct BackupRank(BackupAge Age, RankEvidence Evidence)
{
    public bool IsProven => Evidence is RankEvidence.Position or RankEvidence.Succession;
}

/// <summary>A full backup that is newer than a chain by its note.</summary>
internal sealed record NewerBackup(string Name, ClusterNote Note, Founding Founding, BackupRank Rank);

/// <summary>The one rule that says whether a full backup is newer than a chain. Pure, and immutable.</summary>
internal sealed class BackupRanking
{
    private readonly IReadOnlyList<StoredNote> _notes;
    private readonly Lineage _lineage;
    private readonly Succession[] _successions;
    private readonly HashSet<string> _disowned;

    /// <param name="chains">All chains of the location.</param>
    public BackupRanking(IReadOnlyList<StoredNote> notes, IReadOnlyList<BackupChain> chains)
    {
        _notes = notes;
        _lineage = new Lineage(notes.Select(stored => stored.Note));
        _successions = [.. _lineage.FindSuccessions(chains)];
        _disowned = [.. notes.SelectMany(stored => stored.Note.Disowned)];
    }

    public BackupRank Compare(string backup, BackupChain chain) => Compare(backup, chain, chain.End);

    /// <param name="end">The last state of the chain that counts.</param>
    public BackupRank Compare(string backup, BackupChain chain, BackupPosition end)
    {
        if (chain.Files.FirstOrDefault(file => file.Backup == backup) is { } start)
        {
            return ComparePositions(start.To.Revision, start.To.Index, end, RankEvidence.Position);
        }

        if (FindNote(backup) is not { } stored || _lineage.FoundingOf(chain) is not { } ofChain)
        {
            return CompareTimes(backup, end);
        }

        Founding founding = FoundingOf(stored.Note);
        (bool isNoteDisowned, bool isChainDisowned) = (_disowned.Contains(stored.Name), _disowned.Contains(chain.Name));
        if (founding == ofChain)
        {
            RankEvidence evidence = isNoteDisowned != isChainDisowned ? RankEvidence.Branch
                : isNoteDisowned ? RankEvidence.Disowned
                : RankEvidence.Position;
            return ComparePositions(stored.Note.Revision, stored.Note.Index, end, evidence);
        }

        return HasReplaced(founding, ofChain)
            ? new BackupRank(BackupAge.Newer, isNoteDisowned || isChainDisowned ? RankEvidence.Disowned : RankEvidence.Succession)
            : CompareTimes(backup, end);
    }

    /// <summary>Those of some full backups that are newer than a state of a chain by their notes, the newest first.</summary>
    public IReadOnlyList<NewerBackup> FindNewer(IEnumerable<string> backups, BackupChain chain, BackupPosition end)
    {
        List<NewerBackup> newer = [];
        foreach (string name in backups)
        {
            if (Compare(name, chain, end) is { Age: BackupAge.Newer, Evidence: not RankEvidence.Time } rank && FindNote(name) is { } stored)
            {
                newer.Add(new NewerBackup(name, stored.Note, FoundingOf(stored.Note), rank));
            }
        }

        // A restore may keep its revisions, so the cluster with the most predecessors comes first.
        return
        [
            .. newer.OrderByDescending(backup => FindReplaced(backup.Founding).Count)
                .ThenByDescending(backup => (backup.Note.Revision, backup.Note.Index))
                .ThenByDescending(backup => backup.Name, StringComparer.Ordinal),
        ];
    }

    /// <summary>Whether a cluster was restored from another one, directly or through others, and none of these has lived on.</summary>
    public bool HasReplaced(Founding restored, Founding source) => FindReplaced(restored).Contains(source);

    private static BackupRank ComparePositions(long revision, ulong index, BackupPosition end, RankEvidence evidence)
    {
        // A change of users or leases adds an entry without a revision. No timeline adds a revision without an entry.
        (int byRevision, int byIndex) = (revision.CompareTo(end.Revision), index.CompareTo(end.Index));
        BackupAge age = (byRevision != 0 ? byRevision : byIndex) switch { < 0 => BackupAge.Older, 0 => BackupAge.Same, _ => BackupAge.Newer };
        return new BackupRank(age, byRevision != 0 && byRevision != byIndex ? RankEvidence.Branch : evidence);
    }

    /// <summary>A file without a time may lack any write.</summary>
    private static BackupRank CompareTimes(string backup, BackupPosition end) => new(
        BackupName.FindTime(backup) > end.Time ? BackupAge.Newer : end.Revision > 1 ? BackupAge.Older : BackupAge.Same, RankEvidence.Time);

    private StoredNote? FindNote(string backup) => _notes.LastOrDefault(stored => stored.Note.Backup == backup);

    private Founding FoundingOf(ClusterNote note) => _lineage.Foundings.First(founding => founding.Notes.Contains(note));

    private List<Founding> FindReplaced(Founding restored)
    {
        List<Founding> line = [restored];
        for (int next = 0; next < line.Count; next++)
        {
            if (Array.Find(_successions, succession => succession.Restored == line[next]) is { Record: var record })
            {
                line.AddRange([.. _lineage.Foundings.Where(source => source.IsSourceOf(record)).Except(line)]);
            }
        }

        return line[1..];
    }
}
