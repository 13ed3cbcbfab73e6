using WebEtcd.Node.Backups.Chains;
using WebEtcd.Node.Backups.Owners;
using WebEtcd.Node.Backups.Verdicts;
using WebEtcd.StateMachine.Mvcc;

namespace WebEtcd.Node.Restores;

/// <summary>Finds a revision or a time in the continuous backups of a place.</summary>
/// <param name="remark">Receives what the user should know about the choice.</param>
/// <param name="commandOf">Returns the command that restores a moment of a chain.</param>
/// <param name="isFinal">See <see cref="TimeReader"/>.</param>
internal sealed class RestorePointFinder(
    FileCheck files, Predicate<FileVerdict> isFinal, RestoreRules rules, Action<string> remark, Func<BackupChain, RestoreMoment, string> commandOf)
{
    /// <param name="chains">The chains of the place that the user allows.</param>
    /// <exception cref="IOException">The moment is ambiguous, or is not covered.</exception>
    public async Task<RestorePlan> PlanAsync(
        PlaceListing place, IReadOnlyList<BackupChain> chains, RestoreMoment moment, CancellationToken cancellation)
    {
        BackupChain[] covering = [.. chains.Where(chain => chain.Periods.Any(period => Covers(chain, period, moment)))];
        if (covering.Length > 1)
        {
            throw new IOException(
                $"Several clusters have saved {moment} in this backup location; choose one with --chain:\n"
                    + $"{PlaceText.Describe(place, covering)}\n"
                + PlaceText.ListChoices(covering.Select(chain => commandOf(chain, moment))));
        }

        // The names may have the times of a wrong clock, so the only chain is read in any case.
        BackupChain? found = chains is [{ } only] ? only : covering.FirstOrDefault();
        RestorePlan? plan = (found, moment.TimeMs) switch
        {
            (null, _) => null,
            ({ } chain, { } timeMs) => await PlanTimeAsync(chain, timeMs, cancellation),
            ({ } chain, null) => PlanRevision(chain, moment),
        };
        return plan ?? throw new IOException(
            $"Cannot restore {moment}: {ExplainMissing(chains, moment)}. The backup location covers:\n{PlaceText.Describe(place, chains)}");
    }

    private static RestorePlan? PlanRevision(BackupChain chain, RestoreMoment moment)
    {
        if (chain.Periods.LastOrDefault(period => Covers(chain, period, moment)) is not { } found)
        {
            return null;
        }

        return moment.Index is { } index
            ? RestorePlan.Of(found, moment.Revision!.Value, long.MaxValue, index, maxIndex: index)
            : RestorePlan.Of(found, moment.Revision!.Value, long.MinValue, lastIndex: 0);
    }

    /// <summary>If two timelines have written to a chain, its revisions do not rise with its indexes.</summary>
    private static bool Covers(BackupChain chain, CoveredPeriod period, RestoreMoment moment) => moment switch
    {
        { TimeMs: { } timeMs } => NamedTimesOf(period).Min() <= timeMs && timeMs <= NamedTimesOf(period).Max(),
        { Index: { } index } => index <= period.End.Index
            && period.Bases.Any(file => file.To.Index <= index && file.To.Revision <= moment.Revision)
            && chain.Files.Any(file => Spans(file, moment)),
        _ => moment.Revision >= period.Start.Revision && moment.Revision <= period.End.Revision,
    };

    private static bool Spans(ChainFile file, RestoreMoment moment) =>
        moment.Index >= file.From.Index && moment.Index <= file.To.Index && moment.Revision >= file.From.Revision && moment.Revision <= file.To.Revision;

    private static IEnumerable<long> NamedTimesOf(CoveredPeriod period) =>
        period.Pieces.Select(piece => piece.To.TimeMs).Append(period.Start.TimeMs).Append(period.End.TimeMs);

    private static string Describe(RevisionTime time) => $"revision {time.Revision} of {BackupPosition.TextOf(time.TimeMs)}";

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
            : "it is in a gap, where changes were not saved or a change file is missing";
    }

    /// <summary>Says why a time is not covered without the unusable files, and names the last state before it.</summary>
    private static string ExplainUnusable(TimeReader reader, BackupChain chain, long timeMs)
    {
        FileVerdict first = reader.Failures.OrderBy(verdict => verdict.Kind != Verdict.NotRead).First();
        CoveredPeriod? before = reader.UsablePeriodsOf(chain).LastOrDefault(period => period.End.TimeMs <= timeMs);
        string lastState = RouteText.DescribeLastState(before?.End, "all later changes");
        string doubt = before is null ? "" : " Those files were not all read; 'webetcd snapshot list --check all' verifies them.";
        return first.Kind == Verdict.OtherKey ? first.Problem : $"{RouteText.Explain(first)} {lastState}{doubt}";
    }

    private async Task<RestorePlan?> PlanTimeAsync(BackupChain chain, long timeMs, CancellationToken cancellation)
    {
        var reader = new TimeReader(files, timeMs, isFinal);
        IReadOnlyList<PeriodTimes> periods = await reader.ReadAsync(chain, cancellation);
        TimeChoice choice = rules.ChooseRevision(periods, timeMs);
        if (choice.Outcome == TimeOutcome.NotCovered)
        {
            return reader.Failures.Any() ? throw new IOException(ExplainUnusable(reader, chain, timeMs)) : null;
        }

        if (choice.Outcome == TimeOutcome.Ambiguous)
        {
            throw new IOException(
                $"Cannot tell which revision was current at {BackupPosition.TextOf(timeMs)}, because a clock was wrong. "
                    + $"Pass one of these revisions as --at, or one between them: {string.Join(", ", choice.Revisions.Select(Describe))}.\n"
                + PlaceText.ListChoices(choice.Revisions.Select(time => commandOf(chain, new RestoreMoment(time.Revision)))));
        }

        RevisionTime found = choice.Revisions[0];
        CoveredPeriod period = choice.Period!;
        if (TimeRules.IsBeforeGap(found.Revision, periods, chain.End.Revision) && !TimeRules.SurelyReaches(period, found, timeMs))
        {
            // The revision alone would undo the later changes of users and leases.
            var end = new RestoreMoment(found.Revision) { Index = period.End.Index };
            throw new IOException(
                string.Concat(reader.Failures.Select(verdict => $"{RouteText.Explain(verdict)}\n"))
                + $"Cannot tell which revision was current at {BackupPosition.TextOf(timeMs)}, "
                + $"because a gap follows {Describe(found)}. This restores the last state before the gap:\n"
                + PlaceText.ListChoices([commandOf(chain, end)]));
        }

        foreach (FileVerdict failure in reader.Failures)
        {
            remark($"The revision for this time was determined without a file that cannot be used: {failure.Problem}");
        }

        foreach (RevisionSpan jump in choice.Jumps)
        {
            remark($"After {Describe(jump.From)}, the clock jumped over this time. That revision is not used.");
        }

        return RestorePlan.ToTime(period, found.Revision, timeMs);
    }
}
