using WebEtcd.Node.Backups.Chains;
using WebEtcd.Node.Backups.Verdicts;
using WebEtcd.Shared.Protos.Origins;
using WebEtcd.StateMachine.Mvcc;

namespace WebEtcd.Node.Restores;

/// <summary>
/// Reads the times of revisions that <see cref="TimeRules"/> needs for one wanted time. A chain may hold terabytes, so
/// it begins with the pieces that the names suggest, and bisects until the revisions themselves enclose that time.
/// </summary>
/// <param name="isFinal">Whether to go around a file with this verdict. Otherwise its error is thrown.</param>
internal sealed class TimeReader(FileCheck files, long timeMs, Predicate<FileVerdict> isFinal)
{
    private readonly Dictionary<(ChainFile File, long AfterRevision), List<RevisionTime>> _read = [];
    private readonly List<ChainFile> _failures = [];

    /// <summary>The files that are damaged, unreadable or archived. The periods are those without them.</summary>
    public IEnumerable<FileVerdict> Failures => _failures.Select(file => files.Verdicts.Of(file)!);

    public IReadOnlyList<CoveredPeriod> UsablePeriodsOf(BackupChain chain) => chain.PeriodsWithout(_failures.Contains);

    public async Task<IReadOnlyList<PeriodTimes>> ReadAsync(BackupChain chain, CancellationToken cancellation)
    {
        while (true)
        {
            try
            {
                List<PeriodTimes> periods = [];
                foreach (CoveredPeriod period in UsablePeriodsOf(chain))
                {
                    periods.Add(await ReadPeriodAsync(period, cancellation));
                }

                return periods;
            }
            catch (UnusableFileException failure) when (isFinal(failure.Verdict))
            {
                _failures.Add(failure.File!);
                await files.RecordAsync(chain, failure.File!, failure.Verdict, cancellation);
            }
        }
    }

    /// <summary>Whether the clock passes the wanted time, or goes back, between two times.</summary>
    private bool Matters(long fromMs, long toMs) => toMs < fromMs || (fromMs <= timeMs && timeMs < toMs);

    private async Task<PeriodTimes> ReadPeriodAsync(CoveredPeriod period, CancellationToken cancellation)
    {
        ChainFile start = period.Bases[0];
        long markMs = await files.Reader.ReadMarkAsync(start, start.To.Revision, cancellation);
        (List<ChainFile> pieces, int[] next) = FindHints(period);
        SortedDictionary<int, List<RevisionTime>> known = [];
        while (next.Length > 0)
        {
            foreach (int number in next)
            {
                long afterRevision = (number == 0 ? start : pieces[number - 1]).To.Revision;
                known[number] = await ReadPieceAsync(pieces[number], afterRevision, cancellation);
            }

            next =
            [
                .. known.Keys.Zip(known.Keys.Skip(1))
                    .Where(pair => pair.Second > pair.First + 1)
                    .Where(pair => Matters(known[pair.First][^1].TimeMs, known[pair.Second][0].TimeMs))
                    .Select(pair => (pair.First + pair.Second) / 2),
            ];
        }

        return PeriodTimes.Of(period, markMs, [.. known.Values.SelectMany(times => times)]);
    }

    /// <summary>Returns the pieces that add revisions, and the numbers of those to read first.</summary>
    private (List<ChainFile> Pieces, int[] Hints) FindHints(CoveredPeriod period)
    {
        List<ChainFile> pieces = [];
        List<int> hints = [0];
        BackupPosition previous = period.Start;
        foreach (ChainFile piece in period.Pieces)
        {
            if (Matters(previous.TimeMs, piece.To.TimeMs))
            {
                hints.AddRange([pieces.Count - 1, pieces.Count, pieces.Count + 1]);
            }

            if (piece.To.Revision > (pieces.Count == 0 ? period.Start : pieces[^1].To).Revision)
            {
                pieces.Add(piece);
            }

            previous = piece.To;
        }

        return (pieces, [.. hints.Append(pieces.Count - 1).Distinct().Where(number => number >= 0 && number < pieces.Count)]);
    }

    /// <summary>Returns the first and the last revision, and both sides of each step that matters.</summary>
    private async Task<List<RevisionTime>> ReadPieceAsync(ChainFile piece, long afterRevision, CancellationToken cancellation)
    {
        if (_read.TryGetValue((piece, afterRevision), out List<RevisionTime>? times))
        {
            return times;
        }

        times = [];
        await foreach (OriginBlockRow block in files.Reader.ReadTimesAsync(piece, cancellation).OfType<OriginBlockRow>())
        {
            foreach (RevisionTime next in OriginSlices.TimesOf(block).Where(time => time.Revision > afterRevision))
            {
                if (times is [.., var before, var last] && !Matters(before.TimeMs, last.TimeMs) && !Matters(last.TimeMs, next.TimeMs))
                {
                    times.RemoveAt(times.Count - 1);
                }

                times.Add(next);
            }
        }

        // Revisions that 0.1.0 has written have no time.
        return _read[(piece, afterRevision)] = times.Count > 0 ? times : [new RevisionTime(piece.To.Revision, piece.To.TimeMs)];
    }
}
