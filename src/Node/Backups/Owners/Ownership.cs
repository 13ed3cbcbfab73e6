using WebEtcd.Node.Backups.Chains;
using WebEtcd.StateMachine;

namespace WebEtcd.Node.Backups.Owners;

/// <summary>Whose a file in a place is. Only files of <see cref="Own"/> are ever deleted or continued.</summary>
internal enum Owner
{
    /// <summary>Nothing proves whose it is: it is from before the notes, another program has written it, or its note is lost.</summary>
    Unknown,

    Own,

    /// <summary>Of another founding, or of a copy of this cluster's data that has taken other writes.</summary>
    Other,
}

/// <summary>What a member knows of its own cluster.</summary>
/// <param name="DirectoryIds">This member's data directory, and those in the member table.</param>
/// <param name="TimeMsOf">Returns the time of a revision; 0 if unknown.</param>
internal sealed record OwnCluster(IReadOnlyList<ulong> DirectoryIds, ulong Index, long Revision, Func<long, long> TimeMsOf)
{
    /// <summary>The members that have not announced their data directories yet.</summary>
    public IReadOnlyList<ulong> UnannouncedIds { get; init; } = [];

    /// <summary>The full backups that this member has saved, by its own records.</summary>
    public IReadOnlySet<string> SavedBackups { get; init; } = new HashSet<string>();

    /// <summary>The result of the previous listing, which the notes may not contain yet.</summary>
    public OwnerMemory Memory { get; init; } = new([], [], []);

    /// <inheritdoc cref="TermTable.MarkAt"/>
    public Func<ulong, TermMark> TermMarkAt { get; init; } = static _ => default;

    /// <summary>Whether a file and this cluster both have a term mark for the file's index, and the two differ.</summary>
    public bool HasOtherTermMark(HistoryMark mark) =>
        mark.TermMark.Index > 0 && TermMarkAt(mark.Index) is { Index: > 0 } own && own != mark.TermMark;
}

/// <summary>What a member carries from one listing to the next, and into its notes.</summary>
/// <param name="DirectoryIds">Of present and former members.</param>
/// <param name="Chains">The chains of the cluster.</param>
/// <param name="Disowned">Names of notes and chains of another history. A compaction deletes the times that prove this.</param>
internal sealed record OwnerMemory(IReadOnlyList<ulong> DirectoryIds, IReadOnlyList<ulong> Chains, IReadOnlyList<string> Disowned);

/// <summary>The rules that tell a cluster's own files in a place from all others (decision 25). Pure, and immutable.</summary>
internal sealed class Ownership
{
    private const int MaxDirectories = 256;

    private readonly OwnCluster _own;
    private readonly List<ulong> _directoryIds;
    private readonly HashSet<string> _disowned;
    private readonly Dictionary<string, Owner> _notes = [];
    private readonly Dictionary<ulong, Owner> _chains = [];
    private readonly Dictionary<string, Owner> _backups = [];

    public Ownership(PlaceContent content, OwnCluster own)
    {
        Content = content;
        _own = own;
        _directoryIds = [.. own.DirectoryIds.Union(own.Memory.DirectoryIds)];
        AddFormerDirectories();
        _disowned = [.. own.Memory.Disowned, .. content.Notes.Where(IsRelated).SelectMany(stored => stored.Note.Disowned)];
        foreach (StoredNote stored in content.Notes)
        {
            _notes[stored.Name] = Judge(stored.Name, HistoryMark.Of(stored.Note));
        }

        OwnNotes = [.. content.Notes.Where(stored => OwnerOf(stored) == Owner.Own)];
        JudgeClaimedBackups();
        foreach (BackupChain chain in content.Chains)
        {
            _chains[chain.Id] = content.ChainMarks.TryGetValue(chain.Id, out HistoryMark? mark) ? Judge(chain, mark) : JudgeUnreadable(chain);
        }

        // Backups of releases up to 0.26.12270737 have no notes. A base shows whose such a backup is.
        foreach (BackupChain chain in content.Chains)
        {
            foreach (string backup in PlaceContent.BackupsOf(chain).Where(backup => OwnerOf(backup) == Owner.Unknown))
            {
                _backups[backup] = OwnerOf(chain);
            }
        }

        (string Name, HistoryMark Mark, Owner Owner)[] marks = [.. Marks()];
        IsAnythingAhead = Array.Exists(marks, item => IsAhead(item.Mark));
        AheadNames = [.. marks.Where(item => IsAhead(item.Mark) && KinshipOf(item.Mark) != Kinship.Stranger).Select(item => item.Name)];
        IsAnyWriteLost = content.Chains.Any(HasLostWrites)
            || content.Notes.Any(stored => stored.Note.Backup is { } backup && content.Backups.ContainsKey(backup) && HasLostWrites(backup));
        Memory = new OwnerMemory(
            [.. _directoryIds.Take(MaxDirectories)],
            [.. content.Chains.Where(chain => OwnerOf(chain) == Owner.Own).Select(chain => chain.Id)],
            [.. marks.Where(item => item.Owner == Owner.Other && KinshipOf(item.Mark) != Kinship.Stranger).Select(item => item.Name)]);
    }

    private enum Kinship
    {
        /// <summary>It names no data directory of this cluster.</summary>
        Stranger,

        /// <summary>It names one, but is ahead of this cluster, or has another term mark, or another time for a revision.</summary>
        Branch,

        /// <summary>It names one and is not ahead. The time of its revision is unknown.</summary>
        Likely,

        /// <summary>It names one, and its revision has the same time here.</summary>
        Proven,
    }

    public PlaceContent Content { get; }

    /// <summary>The oldest first.</summary>
    public IReadOnlyList<StoredNote> OwnNotes { get; }

    public OwnerMemory Memory { get; }

    /// <summary>Whether any file is ahead of this member. A new member may not know the directories of its cluster yet.</summary>
    public bool IsAnythingAhead { get; }

    /// <summary>Whether any backup has writes of this founding that the cluster lacks.</summary>
    public bool IsAnyWriteLost { get; }

    /// <summary>The notes and chains that count as another history only if this member had all committed entries.</summary>
    public IReadOnlyList<string> AheadNames { get; }

    /// <summary>This member's revision at the listing.</summary>
    public long Revision => _own.Revision;

    /// <summary>Whether a chain is of this founding, and has writes that the cluster lacks: it was set back, or forced from an old member.</summary>
    public bool HasLostWrites(BackupChain chain)
    {
        if (Content.ChainMarks.TryGetValue(chain.Id, out HistoryMark? mark))
        {
            return HasLostWrites(OwnerOf(chain), mark);
        }

        IReadOnlyList<ulong> directoryIds = [.. Content.Notes.Where(stored => stored.Note.Chains.Contains(chain.Id)).SelectMany(stored => stored.Note.DirectoryIds)];
        return HasLostWrites(OwnerOf(chain), MarkOfUnreadable(chain, directoryIds));
    }

    /// <summary>The same for a full backup.</summary>
    public bool HasLostWrites(string backup) =>
        Content.Notes.Any(stored => stored.Note.Backup == backup && HasLostWrites(OwnerOf(stored), HistoryMark.Of(stored.Note)));

    public Owner OwnerOf(StoredNote note) => _notes[note.Name];

    public Owner OwnerOf(BackupChain chain) => _chains[chain.Id];

    public Owner OwnerOf(string backup) => _backups.GetValueOrDefault(backup);

    /// <summary>A member that has replaced all members of an old backup is linked to it by the notes between.</summary>
    private void AddFormerDirectories()
    {
        for (int known = -1; known != _directoryIds.Count;)
        {
            known = _directoryIds.Count;
            foreach (StoredNote stored in Content.Notes.Reverse().Where(IsRelated))
            {
                _directoryIds.AddRange([.. stored.Note.DirectoryIds.Except(_directoryIds)]);
            }
        }
    }

    private bool IsRelated(StoredNote stored) => KinshipOf(HistoryMark.Of(stored.Note)) is Kinship.Likely or Kinship.Proven;

    /// <summary>A file may be ahead only by entries that changed no key.</summary>
    private bool HasLostWrites(Owner owner, HistoryMark mark) => owner == Owner.Other
        && KinshipOf(mark) != Kinship.Stranger
        && mark.Revision > 1
        && (mark.RevisionTimeMs == 0 || _own.TimeMsOf(mark.Revision) != mark.RevisionTimeMs);

    private bool IsAhead(HistoryMark mark) => mark.Index > _own.Index || mark.Revision > _own.Revision;

    private Kinship KinshipOf(HistoryMark mark)
    {
        if (!mark.DirectoryIds.Any(_directoryIds.Contains))
        {
            return Kinship.Stranger;
        }

        if (IsAhead(mark) || _own.HasOtherTermMark(mark))
        {
            return Kinship.Branch;
        }

        long ownTimeMs = _own.TimeMsOf(mark.Revision);
        if (ownTimeMs == 0 || mark.RevisionTimeMs == 0)
        {
            return Kinship.Likely;
        }

        return ownTimeMs == mark.RevisionTimeMs ? Kinship.Proven : Kinship.Branch;
    }

    private Owner Judge(string name, HistoryMark mark) => KinshipOf(mark) switch
    {
        Kinship.Proven => Owner.Own,
        Kinship.Likely => _disowned.Contains(name) ? Owner.Other : Owner.Own,
        Kinship.Stranger when _own.UnannouncedIds.Contains(mark.Writer) => Owner.Unknown,
        _ => Owner.Other,
    };

    /// <summary>
    /// A chain stays foreign if this cluster has disowned it after reaching the chain's end: the last file may be its own, but a clone
    /// has written an earlier one. A note from before that end does not count, because an idle clone disowns each chain that is ahead of it.
    /// </summary>
    private Owner Judge(BackupChain chain, HistoryMark mark) =>
        OwnNotes.Select(stored => stored.Note).Any(note => note.Index >= mark.Index && note.Revision >= mark.Revision && note.Disowned.Contains(chain.Name))
            ? Owner.Other
            : Judge(chain.Name, mark);

    /// <summary>A chain with another key, or with a damaged last file, is judged by the notes.</summary>
    private Owner JudgeUnreadable(BackupChain chain)
    {
        Owner[] bases = [.. PlaceContent.BackupsOf(chain).Select(OwnerOf)];
        bool isClaimed = _own.Memory.Chains.Contains(chain.Id) || OwnNotes.Any(stored => stored.Note.Chains.Contains(chain.Id));
        if (isClaimed || (bases.Contains(Owner.Own) && !bases.Contains(Owner.Other)))
        {
            return Judge(chain.Name, MarkOfUnreadable(chain, _own.DirectoryIds));
        }

        bool isOfOther = Content.Notes.Any(stored => OwnerOf(stored) == Owner.Other && stored.Note.Chains.Contains(chain.Id));
        return isOfOther || bases.Contains(Owner.Other) ? Owner.Other : Owner.Unknown;
    }

    private static HistoryMark MarkOfUnreadable(BackupChain chain, IReadOnlyList<ulong> directoryIds) =>
        new(chain.Last.Writer, directoryIds, chain.End.Index, chain.End.Revision, RevisionTimeMs: 0);

    /// <summary>A backup is this cluster's only if no other cluster claims it too.</summary>
    private void JudgeClaimedBackups()
    {
        IEnumerable<(string Backup, Owner Owner)> claims = Content.Notes
            .SelectMany(stored => stored.Note.Adopted.Append(stored.Note.Backup).OfType<string>().Select(backup => (backup, OwnerOf(stored))))
            .Concat(_own.SavedBackups.Select(backup => (backup, Owner.Own)));
        foreach (IGrouping<string, Owner> owners in claims.GroupBy(claim => claim.Backup, claim => claim.Owner))
        {
            Owner unlessOther = owners.Contains(Owner.Unknown) ? Owner.Unknown : Owner.Own;
            _backups[owners.Key] = owners.Contains(Owner.Other) ? Owner.Other : unlessOther;
        }
    }

    private IEnumerable<(string Name, HistoryMark Mark, Owner Owner)> Marks()
    {
        foreach (StoredNote stored in Content.Notes)
        {
            yield return (stored.Name, HistoryMark.Of(stored.Note), OwnerOf(stored));
        }

        foreach (BackupChain chain in Content.Chains)
        {
            HistoryMark mark = Content.ChainMarks.GetValueOrDefault(chain.Id) ?? MarkOfUnreadable(chain, _own.DirectoryIds);
            yield return (chain.Name, mark, OwnerOf(chain));
        }
    }
}
