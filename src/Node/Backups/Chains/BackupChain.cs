using WebEtcd.Shared.Foundation;

namespace WebEtcd.Node.Backups.Chains;

/// <summary>The files that one cluster has written to a place, and what can be restored from them. Pieces may overlap.</summary>
internal sealed class BackupChain
{
    /// <summary>How long pieces without any base are kept: their full backup may still be under way.</summary>
    private static readonly TimeSpan BaseTimeout = TimeSpan.FromDays(1);

    /// <summary>WebEtcd is not older than this, so an earlier date is that of a clock that was reset.</summary>
    private static readonly DateTimeOffset EarliestDate = new(2026, 1, 1, 0, 0, 0, TimeSpan.Zero);

    private readonly ChainFile[] _bases;
    private readonly ChainFile[] _deadBases;

    /// <summary>Ordered by their beginnings; of those with the same beginning, the longest comes first.</summary>
    private readonly ChainFile[] _pieces;

    /// <param name="files">At least one file.</param>
    /// <param name="backups">The names of the full backups that exist.</param>
    public BackupChain(IReadOnlyList<ChainFile> files, IReadOnlySet<string> backups)
    {
        Id = files[0].Chain;
        _pieces = [.. files.Where(file => file.Backup is null).OrderBy(file => file.From.Index).ThenByDescending(file => file.To.Index)];
        ChainFile[] bases = [.. files.Where(file => file.Backup is not null).OrderBy(file => file.To.Index).ThenBy(file => file.To.TimeMs)];
        _bases = Array.FindAll(bases, file => backups.Contains(file.Backup!));
        _deadBases = Array.FindAll(bases, file => !backups.Contains(file.Backup!));
        Last = _pieces.MaxBy(file => file.To.Index) ?? bases[^1];
        Periods = FindPeriods(_bases, _pieces);
    }

    public ulong Id { get; }

    public string Name => $"{Id:x16}";

    /// <summary>The piece that the next one continues; a base if there is no piece.</summary>
    public ChainFile Last { get; }

    /// <summary>Where the earliest piece begins; null if there is no piece.</summary>
    public BackupPosition? FirstPieceStart => _pieces is [{ } first, ..] ? first.From : null;

    /// <summary>The periods that can be restored, in the order of the log.</summary>
    public IReadOnlyList<CoveredPeriod> Periods { get; }

    /// <summary>The pieces, and the bases whose full backups exist; the newest of each first.</summary>
    public IEnumerable<ChainFile> Files => Enumerable.Reverse(_pieces).Concat(Enumerable.Reverse(_bases));

    /// <summary>The latest position in any file, whether it can be restored or not.</summary>
    public BackupPosition End => EndFile.To;

    public ChainFile EndFile => Periods is [.., { } period] && period.End.Index >= Last.To.Index ? period.LastFile : Last;

    /// <summary>The time at which the first period begins; 0 for a chain without a full backup.</summary>
    public long StartTimeMs => Periods is [{ } first, ..] ? first.Start.TimeMs : 0;

    public IReadOnlyList<CoveredPeriod> PeriodsWithout(Predicate<ChainFile> isUnusable) =>
        FindPeriods(Array.FindAll(_bases, file => !isUnusable(file)), Array.FindAll(_pieces, file => !isUnusable(file)));

    /// <summary>The pieces that lead from one index to another, with or without a base; null if there is a hole.</summary>
    public IReadOnlyList<ChainFile>? FindPath(ulong fromIndex, ulong toIndex, Predicate<ChainFile> isUnusable)
    {
        ChainFile[] usable = Array.FindAll(_pieces, piece => !isUnusable(piece));
        List<ChainFile> path = [];
        int next = 0;
        for (ulong index = fromIndex; index < toIndex; index = path[^1].To.Index)
        {
            if (TakeLongest(usable, index, ref next) is not { } piece)
            {
                return null;
            }

            path.Add(piece);
        }

        return path;
    }

    /// <summary>
    /// The files at whose end no piece begins. A position includes the time of its writer, so if two timelines have written to the chain,
    /// each has such a file.
    /// </summary>
    public IEnumerable<ChainFile> FindLooseEnds()
    {
        HashSet<BackupPosition> continued = [.. _pieces.Where(piece => piece.From != piece.To).Select(piece => piece.From)];
        return Files.Where(file => !continued.Contains(file.To));
    }

    public bool HasPieceOf(ulong writer, ulong afterIndex) => Array.Exists(_pieces, piece => piece.Writer == writer && piece.To.Index > afterIndex);

    /// <summary>The last hole between pieces; null if they are complete. A listing during a pruning has holes before the oldest base.</summary>
    public BackupGap? FindLastGap()
    {
        BackupGap? gap = null;
        BackupPosition? end = null;
        foreach (ChainFile piece in _pieces)
        {
            bool isNeeded = _bases.Length == 0 || piece.From.Index > _bases[0].To.Index;
            gap = isNeeded && end is not null && piece.From.Index > end.Index ? new BackupGap(end, piece.From) : gap;
            end = end is null || piece.To.Index > end.Index ? piece.To : end;
        }

        return gap;
    }

    /// <summary>
    /// The full backups of a removed member, and those with a date in the future, are never pruned, and would keep all later changes for
    /// ever. Returns the number of the oldest base that still counts: they count until the present members have as many backups as they keep.
    /// </summary>
    public int FindFirstCountingBase(IEnumerable<string> memberNames, int keepCount)
    {
        int[] oldestOfMembers =
        [
            .. memberNames.Select(name => BackupName.PrefixesOf(name, memberNames))
                .Select(prefixes => FindOldestBaseOf(prefixes, keepCount))
                .Where(number => number >= 0),
        ];
        return oldestOfMembers.Length == 0 ? 0 : (int)Math.Clamp(_bases.Length - ((long)keepCount * oldestOfMembers.Length), 0, oldestOfMembers.Min());
    }

    /// <summary>The files that no restore needs: those before the oldest full backup, and pieces that their writer has merged.</summary>
    /// <param name="firstBase">Number of the oldest base whose changes are kept.</param>
    public IEnumerable<ChainFile> FindObsolete(DateTimeOffset now, int firstBase = 0)
    {
        if (_bases.Length == 0)
        {
            return _pieces.Concat(_deadBases).Where(file => now - file.To.Time > BaseTimeout);
        }

        List<ChainFile> obsolete = [.. _deadBases];
        Dictionary<ulong, ulong> endOfWriter = [];
        foreach (ChainFile piece in _pieces)
        {
            if (piece.To.Index <= _bases[firstBase].To.Index || piece.To.Index <= endOfWriter.GetValueOrDefault(piece.Writer))
            {
                obsolete.Add(piece);
            }
            else
            {
                endOfWriter[piece.Writer] = piece.To.Index;
            }
        }

        // A base that no kept piece continues would look like a gap. It is deleted first, and its full backup stays.
        ulong firstIndex = _pieces.Except(obsolete).Select(piece => piece.From.Index).Append(_bases[firstBase].To.Index).Min();
        return [.. _bases.Where(file => file.To.Index < firstIndex), .. obsolete];
    }

    /// <summary>Orders chains by the time of their last change. A time in the future counts as the oldest, unless all are.</summary>
    public static IEnumerable<BackupChain> NewestFirst(IEnumerable<BackupChain> chains, DateTimeOffset now) =>
        chains.OrderBy(chain => WallClock.IsInFuture(chain.End.Time, now)).ThenByDescending(chain => chain.End.TimeMs);

    /// <summary>
    /// The number of a member's oldest base; -1 for none. A base is skipped if the member has since taken as many backups as it keeps,
    /// all with earlier but possible dates. This asks no clock, since that of the pruning member may be the wrong one.
    /// </summary>
    private int FindOldestBaseOf(string[] prefixes, int keepCount)
    {
        DateTimeOffset?[] dates = Array.ConvertAll(_bases, file => BackupName.TimeOfOwn(file.Backup!, prefixes));
        return Enumerable.Range(0, dates.Length).FirstOrDefault(
            number => dates[number] is { } date
                && dates.Skip(number + 1).Count(later => later >= EarliestDate && later < date) < keepCount,
            -1);
    }

    private static List<CoveredPeriod> FindPeriods(ChainFile[] allBases, ChainFile[] pieces)
    {
        List<CoveredPeriod> periods = [];
        int nextPiece = 0;
        for (int nextBase = 0; nextBase < allBases.Length;)
        {
            List<ChainFile> path = [];
            ulong end = allBases[nextBase].To.Index;
            while (TakeLongest(pieces, end, ref nextPiece) is { } piece)
            {
                path.Add(piece);
                end = piece.To.Index;
            }

            ChainFile[] bases = [.. allBases.Skip(nextBase).TakeWhile(file => file.To.Index <= end)];
            nextBase += bases.Length;

            // The first backups of a new cluster's members differ only in the entries with which members announce themselves.
            if (periods is [{ Pieces: [] } first] && first.Start.Revision == bases[0].To.Revision)
            {
                periods.Clear();
            }

            periods.Add(new CoveredPeriod(bases, path));
        }

        return periods;
    }

    /// <summary>Of the pieces that begin at or before an index, returns the one that ends last; null if none ends after the index.</summary>
    private static ChainFile? TakeLongest(ChainFile[] pieces, ulong index, ref int next)
    {
        ChainFile? longest = null;
        for (; next < pieces.Length && pieces[next].From.Index <= index; next++)
        {
            longest = pieces[next].To.Index > (longest?.To.Index ?? index) ? pieces[next] : longest;
        }

        return longest;
    }
}

/// <summary>A period in which every state can be restored.</summary>
/// <param name="Bases">At least one, in the order of the log.</param>
/// <param name="Pieces">They lead from the first base to the end.</param>
internal sealed record CoveredPeriod(IReadOnlyList<ChainFile> Bases, IReadOnlyList<ChainFile> Pieces)
{
    public BackupPosition Start => Bases[0].To;

    public BackupPosition End => LastFile.To;

    /// <summary>In an idle cluster, the last base has the same index as the last piece, and a later time.</summary>
    public ChainFile LastFile => Pieces is [.., { } last] && (last.To.Index > Bases[^1].To.Index || last.To.TimeMs > Bases[^1].To.TimeMs)
        ? last
        : Bases[^1];

    /// <summary>The files that a restore of the last state reads, its base first.</summary>
    public IEnumerable<ChainFile> FilesOfEnd => Pieces.Where(piece => piece.To.Index > Bases[^1].To.Index).Prepend(Bases[^1]);

    /// <summary>The piece that goes on from an index; null at the end of the period.</summary>
    public ChainFile? FindPieceAfter(ulong index)
    {
        (int low, int high) = (0, Pieces.Count);
        while (low < high)
        {
            int middle = (low + high) / 2;
            (low, high) = Pieces[middle].To.Index <= index ? (middle + 1, high) : (low, middle);
        }

        return low < Pieces.Count && Pieces[low].From.Index <= index ? Pieces[low] : null;
    }
}

/// <summary>The states between two positions were not saved.</summary>
internal sealed record BackupGap(BackupPosition From, BackupPosition To);
