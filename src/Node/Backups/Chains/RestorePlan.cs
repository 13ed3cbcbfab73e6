namespace WebEtcd.Node.Backups.Chains;

/// <summary>The files that lead to a state.</summary>
/// <param name="Revision">The last revision to restore.</param>
/// <param name="TimeMs">Changes of leases and users after that revision are restored up to this time.</param>
internal sealed record RestorePlan(ChainFile Base, IReadOnlyList<ChainFile> Pieces, long Revision, long TimeMs)
{
    /// <summary>Changes of leases and users are restored up to this index of the old log.</summary>
    public ulong MaxIndex { get; init; } = ulong.MaxValue;

    /// <summary>The base, and then the pieces.</summary>
    public IEnumerable<ChainFile> Files => Pieces.Prepend(Base);

    /// <summary>The end of the last file, which may lie after the wanted state.</summary>
    public BackupPosition End => LastFile.To;

    public ChainFile LastFile => Pieces is [.., { } last] ? last : Base;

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
        // Files that end before the last piece does may have the wanted revision too, but could be of another timeline.
        ulong lastIndex = Math.Min(MaxIndex, End.Index);
        CoveredPeriod? period = chain.PeriodsWithout(isUnusable)
            .Where(other => other.Start.Revision <= Revision && other.End.Revision >= Revision)
            .LastOrDefault(other => other.Start.Index <= lastIndex && other.End.Index >= lastIndex);
        return period is null ? null : Of(period, Revision, TimeMs, lastIndex, MaxIndex);
    }
}
