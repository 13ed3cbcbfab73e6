using WebEtcd.Node.Backups.Chains;

namespace WebEtcd.Node.Restores;

/// <summary>The files that lead to a state.</summary>
/// <param name="Revision">The last revision to restore.</param>
/// <param name="TimeMs">Changes of leases and users after that revision are restored up to this time.</param>
internal sealed record RestorePlan(ChainFile Base, IReadOnlyList<ChainFile> Pieces, long Revision, long TimeMs)
{
    /// <summary>Changes of leases and users are restored up to this index of the old log.</summary>
    public ulong MaxIndex { get; init; } = ulong.MaxValue;

    /// <summary>The plan for the last state of a period. A piece that replaces one of its pieces may end later.</summary>
    public static RestorePlan ToEndOf(CoveredPeriod period) =>
        Of(period, period.End.Revision, long.MaxValue, period.End.Index, maxIndex: period.End.Index);

    /// <summary>The plan for the revision that was current at a time.</summary>
    public static RestorePlan ToTime(CoveredPeriod period, long revision, long timeMs)
    {
        // Changes of leases and users after the revision have the writer's times, as the names do.
        ChainFile last = period.Pieces.FirstOrDefault(
            piece => piece.To.Revision > revision || (piece.To.Revision == revision && piece.To.TimeMs >= timeMs),
            period.LastFile);
        return Of(period, revision, timeMs, last.To.Index);
    }

    /// <param name="lastIndex">Pieces up to this index of the log are read, also if they have no wanted revision.</param>
    public static RestorePlan Of(CoveredPeriod period, long revision, long timeMs, ulong lastIndex, ulong maxIndex = ulong.MaxValue)
    {
        // A base at the revision itself may contain later changes of leases and users, or a later compaction.
        ChainFile start = period.Bases.LastOrDefault(
            file => file.To.Index <= maxIndex && (file.To.Revision < revision || (file.To.Revision == revision && timeMs == long.MaxValue)),
            period.Bases[0]);
        BackupPosition position = start.To;
        List<ChainFile> pieces = [];
        foreach (ChainFile piece in period.Pieces)
        {
            if (piece.To.Index > position.Index && (position.Revision < revision || position.Index < lastIndex))
            {
                pieces.Add(piece);
                position = piece.To;
            }
        }

        return new RestorePlan(start, pieces, revision, timeMs) { MaxIndex = maxIndex };
    }

    /// <summary>A plan that reaches the same state without these files; null if the chain has none.</summary>
    public RestorePlan? Without(BackupChain chain, Predicate<ChainFile> isUnusable)
    {
        ulong lastIndex = Math.Min(MaxIndex, (Pieces.Count > 0 ? Pieces[^1] : Base).To.Index);
        CoveredPeriod? period = chain.PeriodsWithout(isUnusable).LastOrDefault(
            other => other.Start.Revision <= Revision && other.End.Revision >= Revision && other.Start.Index <= lastIndex && other.End.Index >= lastIndex);
        return period is null ? null : Of(period, Revision, TimeMs, lastIndex, MaxIndex);
    }
}

/// <summary>A piece or a base of a plan cannot be read, or is of another timeline. Nothing has been written yet.</summary>
internal sealed class UnusableFileException(ChainFile file, string message, Exception? inner = null) : IOException(message, inner)
{
    public ChainFile File => file;

    /// <summary>Whether the cause is the full backup of a base, and not the base itself.</summary>
    public bool IsOfBackup { get; init; }
}
