using WebEtcd.Node.Backups.Chains;
using WebEtcd.Shared.Copies;

namespace WebEtcd.Node.Backups.Owners;

/// <summary>
/// Decides which backups of a location are replaced, and which chain is the newest. Pure: <see cref="SavedCopies"/>
/// reads the facts, and <see cref="ChoiceText"/> words the result.
/// </summary>
internal static class ChoiceRules
{
    /// <summary>A chain comes after those that may contain it. Of equal ones, that with a new key has begun later.</summary>
    public static IEnumerable<BackupChain> FurthestFirst(IEnumerable<BackupChain> chains) =>
        chains.OrderByDescending(chain => (chain.End.Revision, chain.End.Index, chain.StartTimeMs, chain.Id));

    /// <summary>Whether names and notes allow that another chain contains a chain. <see cref="Contains"/> then decides.</summary>
    public static bool MayContain(ChainStanding other, BackupChain chain, Lineage lineage)
    {
        if (other.End is not { } end || (end.Revision, end.Index).CompareTo((chain.End.Revision, chain.End.Index)) < 0)
        {
            return false;
        }

        // A chain that is itself replaced can replace only chains of its own cluster.
        return !lineage.HaveParted(chain, other.Chain) && (!other.IsReplaced || lineage.AreOfOneFounding(chain, other.Chain));
    }

    public static bool Contains(ChainOverlap overlap, bool areOfOneFounding)
    {
        if (overlap is { HasReadFailed: true, End.Revision: > CopySummary.EmptyRevision })
        {
            // The mark that could not be read may differ.
            return false;
        }

        DataCopy own = CopyOf(overlap.End);
        Dictionary<long, long> marks = new() { [overlap.End.Revision] = overlap.OtherMarkMs };
        DataCopy other = CopyOf(overlap.OtherEnd) with { Times = marks };

        // Another key or a pruning hides the mark. The members have compared it, and would have noted a difference.
        return CopyRules.Contains(other, own)
            || (areOfOneFounding && CopyRules.Choose([other, own]).Outcome != CopyOutcome.Branched);
    }

    /// <summary>A restored cluster replaces its source only if it has left a backup that counts.</summary>
    public static bool Holds(Succession succession, IEnumerable<ChainStanding> chains, IEnumerable<BackupStanding> backups) =>
        backups.Any(backup => backup.Problem is null && backup.Founding == succession.Restored)
        || chains.Any(chain => chain.End is not null && succession.Restored.Chains.Contains(chain.Chain.Id));

    public static ChainVerdict Judge(IReadOnlyList<BackupChain> chains, IReadOnlyList<ChainStanding> standings)
    {
        Dictionary<DataCopy, BackupChain> offers = new(ReferenceEqualityComparer.Instance);
        foreach (ChainStanding standing in standings.Where(standing => standing.Offer is not null))
        {
            offers[CopyOf(standing.Offer!.Summary)] = standing.Chain;
        }

        CopyChoice? choice = offers.Count == 0 ? null : CopyRules.Choose([.. offers.Keys]);
        BackupChain[] offered = choice is null ? [] : [.. choice.Rivals.Prepend(choice.Newest).Select(copy => offers[copy])];

        // A chain that cannot be restored to its end matters only if it has come further, as in the plan of doctor.
        BackupChain? unusable = chains
            .Except(standings.Where(standing => standing.IsReplaced).Select(standing => standing.Chain))
            .Where(chain => choice is null || chain.End.Revision > choice.Newest.Summary.Revision)
            .MaxBy(chain => chain.End.Revision);
        BackupChain newest = unusable ?? offered[0];
        return new ChainVerdict(chains, newest, [.. offered.Where(chain => chain != newest)]);
    }

    /// <summary>In one timeline, no revision is lower than one at an earlier index.</summary>
    public static ChainFork? FindFork(BackupChain chain) =>
        chain.Files.MaxBy(file => file.To.Revision) is { } file && file.To.Revision > chain.End.Revision
            ? new ChainFork(file, chain.EndFile)
            : null;

    /// <summary>
    /// The full backups of a cluster that are ahead of its chains, the newest first. Those of its present timeline
    /// are one list, and those that it has disowned are another.
    /// </summary>
    /// <param name="existing">The names of the full backups in the location.</param>
    public static IEnumerable<ClusterNote[]> FindBackupsAfterChains(
        Founding founding, IReadOnlyList<StoredNote> notes, IReadOnlySet<string> existing, IReadOnlyList<ChainStanding> chains)
    {
        ChainStanding[] usable = [.. chains.Where(chain => chain.End is not null)];
        HashSet<string> disowned = [.. notes.SelectMany(stored => stored.Note.Disowned)];
        var ranking = new BackupRanking(notes, [.. chains.Select(chain => chain.Chain)]);
        HashSet<string?> bases = [.. usable.SelectMany(FilesUpToEnd).Select(file => file.Backup)];
        return notes
            .Where(stored => stored.Note.Backup is { } name && existing.Contains(name) && !bases.Contains(name))
            .Where(stored => founding.Notes.Contains(stored.Note))
            .GroupBy(stored => disowned.Contains(stored.Name), stored => stored.Note)
            .Select(timeline => timeline
                .OrderBy(note => (note.Revision, note.Index))
                .Reverse()
                .TakeWhile(note => !usable.Any(chain => Has(chain, note)))
                .ToArray());

        static IEnumerable<ChainFile> FilesUpToEnd(ChainStanding chain) =>
            chain.Chain.Files.Where(file => file.To.Index <= chain.End!.Index);

        bool Has(ChainStanding chain, ClusterNote note) => ranking.Compare(note.Backup!, chain.Chain, chain.End!)
            is { Age: not BackupAge.Newer, Evidence: RankEvidence.Position or RankEvidence.Disowned };
    }

    /// <summary>
    /// Whether a mark may prove that a chain contains another data set. A chain has not replaced one from which it
    /// has parted, even if it has all its writes.
    /// </summary>
    public static bool IsProof(BackupChain chain, long revision, long markMs, IEnumerable<ChainStanding> others, Lineage lineage) =>
        markMs > 0 && !others.Any(other => other.Offer is { Summary: var end }
            && (end.Revision, end.LastWriteMs) == (revision, markMs)
            && lineage.HaveParted(chain, other.Chain));

    private static DataCopy CopyOf(CopySummary end) => new(CopyKind.Backup, "", end, end.LastIndex);
}
