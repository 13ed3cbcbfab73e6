using WebEtcd.Node.Backups;
using WebEtcd.Node.Backups.Chains;
using WebEtcd.Shared.Foundation;
using WebEtcd.Shared.Protos.Origins;
using WebEtcd.StateMachine.Mvcc;

namespace WebEtcd.Node.Snapshots;

/// <summary>The files that lead to a state.</summary>
/// <param name="Revision">The last revision to restore.</param>
/// <param name="TimeMs">Changes of leases and users after that revision are restored up to this time.</param>
internal sealed record RestorePlan(ChainFile Base, IReadOnlyList<ChainFile> Pieces, long Revision, long TimeMs);

/// <summary>Finds a moment in the continuous backups of a place.</summary>
/// <param name="remark">Receives what the user should know about the choice.</param>
internal sealed class RestorePlanner(ChainStore store, BackupKey? key, Action<string> remark)
{
    /// <summary>Lists the chains, the newest first.</summary>
    /// <param name="name">The beginning of the name of the wanted chain; empty for all.</param>
    /// <exception cref="IOException">The place has no such chain.</exception>
    public async Task<IReadOnlyList<BackupChain>> ListAsync(string name, DateTimeOffset now, CancellationToken cancellation)
    {
        BackupChain[] all = [.. BackupChain.NewestFirst(await store.ListAsync(cancellation), now)];
        if (all.Length == 0)
        {
            throw new IOException(
                $"There is no continuous backup in {store.Place.Address}. Give the --backup-dir of a member that ran with --backup-continuous.");
        }

        BackupChain[] named = Array.FindAll(all, chain => chain.Name.StartsWith(name, StringComparison.OrdinalIgnoreCase));
        return named.Length > 0 ? named : throw new IOException($"There is no chain '{name}'. The place covers:\n{Describe(all)}");
    }

    public static string Describe(IEnumerable<BackupChain> chains) => string.Join('\n', chains.Select(chain => Describe(chain, chain.Periods)));

    public static string Describe(BackupChain chain, IReadOnlyList<CoveredPeriod> periods)
    {
        List<string> lines = [.. periods.Select(period => $"  from {period.Start} to {period.End}")];
        if (!IsCompleteToItsEnd(chain, periods))
        {
            lines.Add($"  changes up to {chain.End} cannot be restored: a piece or their full backup is missing");
        }

        return $"chain {chain.Name}{(chain.Last.IsEncrypted ? ", encrypted" : "")}\n{string.Join("\n  gap\n", lines)}";
    }

    /// <param name="chains">The result of <see cref="ListAsync"/>.</param>
    /// <exception cref="IOException">The moment is not covered, or by several chains.</exception>
    public async Task<RestorePlan> PlanAsync(IReadOnlyList<BackupChain> chains, RestoreMoment moment, CancellationToken cancellation)
    {
        if (moment is { Revision: null, TimeMs: null })
        {
            return PlanLatest(chains);
        }

        BackupChain[] covering = [.. chains.Where(chain => chain.Periods.Any(period => Covers(period, moment)))];
        if (covering is not [{ } found])
        {
            throw new IOException(covering.Length == 0
                ? $"Cannot restore {moment}: {ExplainMissing(chains, moment)}. The place covers:\n{Describe(chains)}"
                : $"Several clusters have saved {moment} in this place; choose one with --chain:\n{Describe(covering)}");
        }

        CoveredPeriod period = found.Periods.Last(period => Covers(period, moment));
        return moment.TimeMs is { } timeMs
            ? await PlanTimeAsync(period, timeMs, cancellation)
            : Plan(period, moment.Revision!.Value, long.MinValue, lastIndex: 0);
    }

    private static bool IsCompleteToItsEnd(BackupChain chain, IReadOnlyList<CoveredPeriod> periods) =>
        periods is [.., { } last] && last.End.Index >= chain.End.Index;

    private static bool Covers(CoveredPeriod period, RestoreMoment moment) => moment.TimeMs is { } timeMs
        ? (timeMs >= period.Start.TimeMs && timeMs <= period.End.TimeMs) || FindPieceAt(period, timeMs) >= 0
        : moment.Revision >= period.Start.Revision && moment.Revision <= period.End.Revision;

    /// <summary>The last piece whose times include a time; -1 for none.</summary>
    private static int FindPieceAt(CoveredPeriod period, long timeMs)
    {
        int number = period.Pieces.Count - 1;
        while (number >= 0 && (timeMs < (number == 0 ? period.Start : period.Pieces[number].From).TimeMs || timeMs > period.Pieces[number].To.TimeMs))
        {
            number--;
        }

        return number;
    }

    private static string ExplainMissing(IReadOnlyList<BackupChain> chains, RestoreMoment moment)
    {
        long wanted = moment.TimeMs ?? moment.Revision!.Value;
        long ValueOf(BackupPosition position) => moment.TimeMs is null ? position.Revision : position.TimeMs;
        if (chains.All(chain => ValueOf(chain.End) < wanted))
        {
            return "it is after the last saved change; use --at latest for the state after that change";
        }

        return chains.SelectMany(chain => chain.Periods).All(period => ValueOf(period.Start) > wanted)
            ? "it is before the oldest full backup"
            : "it is in a gap, where changes were not saved or a piece is missing";
    }

    /// <param name="lastIndex">Pieces up to this index of the log are read, also if they have no wanted revision.</param>
    private static RestorePlan Plan(CoveredPeriod period, long revision, long timeMs, ulong lastIndex)
    {
        // A base at the revision itself may contain later changes of leases and users, or a later compaction.
        ChainFile start = period.Bases.LastOrDefault(
            file => file.To.Revision < revision || (file.To.Revision == revision && file.To.TimeMs <= timeMs), period.Bases[0]);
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

        return new RestorePlan(start, pieces, revision, timeMs);
    }

    private RestorePlan PlanLatest(IReadOnlyList<BackupChain> chains)
    {
        BackupChain chain = chains[0];
        if (!IsCompleteToItsEnd(chain, chain.Periods))
        {
            throw new IOException($"Cannot restore the latest state. Give an earlier time or revision with --at. The place covers:\n{Describe(chains)}");
        }

        if (chains.Count > 1)
        {
            remark($"Several clusters have saved changes in this place. The first one is used; --chain chooses another:\n{Describe(chains)}");
        }

        CoveredPeriod period = chain.Periods[^1];
        return Plan(period, period.End.Revision, long.MaxValue, period.End.Index);
    }

    private async Task<RestorePlan> PlanTimeAsync(CoveredPeriod period, long timeMs, CancellationToken cancellation)
    {
        if (period.HasClockStep)
        {
            remark("The cluster's clock was set back in this period. Of a time that occurs twice, the later one is used; --at also takes a revision.");
        }

        int number = await FindLaterStepAsync(period, FindPieceAt(period, timeMs), timeMs, cancellation);
        if (number < 0)
        {
            return Plan(period, period.End.Revision, timeMs, period.End.Index);
        }

        // Names have the writer's times, and revisions have the leader's from before they were applied. So the neighbours count too.
        int last = period.Pieces.ElementAtOrDefault(number + 1) is { HasClockStep: false } ? number + 1 : number;
        ChainFile[] near = [.. period.Pieces.Take(Math.Max(0, number - 1)..(last + 1))];
        List<OriginBlockRow> blocks = [];
        long revision = period.Pieces[number].From.Revision;
        foreach (ChainFile piece in near)
        {
            try
            {
                blocks.AddRange(await ReadOriginsAsync(piece, cancellation));
            }
            catch (DamagedPieceException) when (piece != period.Pieces[number])
            {
                // If the restore needs this piece, it reports the damage.
            }
        }

        blocks = [.. OriginSlices.Select(blocks, _ => true)];
        if (blocks.Count > 0)
        {
            long found = OriginSlices.RevisionAt(blocks, timeMs);
            bool isWriterBehind = blocks[0].FirstTimeMs - timeMs < WallClock.Tolerance.TotalMilliseconds;
            revision = found > 0 ? found : isWriterBehind ? Math.Min(revision, blocks[0].FirstRevision - 1) : revision;
        }

        return Plan(period, Math.Max(revision, period.Start.Revision), timeMs, period.Pieces[number].To.Index);
    }

    /// <summary>If the clock was set back during a piece, its name does not show when it begins. Returns such a piece if it has the time.</summary>
    /// <param name="number">The piece to return otherwise.</param>
    private async Task<int> FindLaterStepAsync(CoveredPeriod period, int number, long timeMs, CancellationToken cancellation)
    {
        for (int later = period.Pieces.Count - 1; later > number; later--)
        {
            ChainFile piece = period.Pieces[later];
            if (piece.HasClockStep && timeMs <= piece.To.TimeMs
                && OriginSlices.RevisionAt(await ReadOriginsAsync(piece, cancellation), timeMs) > 0)
            {
                return later;
            }
        }

        return number;
    }

    private async Task<List<OriginBlockRow>> ReadOriginsAsync(ChainFile piece, CancellationToken cancellation) =>
        await store.ReadAsync(piece, key, cancellation)
            .Where(frame => frame.Kind == FrameKind.Origins)
            .Select(frame => OriginBlockRow.Parser.ParseFrom(frame.Message.Span))
            .ToListAsync(cancellation);
}
