using WebEtcd.Node.Backups.Chains;
using WebEtcd.StateMachine.Mvcc;

namespace WebEtcd.Node.Restores;

/// <summary>The recorded times of a period, as far as they matter for one wanted time.</summary>
/// <param name="Times">
/// In the order of the log. The first is the beginning of the period. The last repeats the last revision, with the
/// first millisecond after the period. Revisions are left out only where the clock neither passes the wanted time
/// nor goes back.
/// </param>
internal sealed record PeriodTimes(CoveredPeriod Period, IReadOnlyList<RevisionTime> Times)
{
    /// <summary>Only the names of files show when a period begins and ends. They never overrule a revision's time.</summary>
    /// <param name="baseMarkMs">The time of the first base's revision; 0 if unknown.</param>
    /// <param name="later">The revisions after that one.</param>
    public static PeriodTimes Of(CoveredPeriod period, long baseMarkMs, IReadOnlyList<RevisionTime> later)
    {
        long startMs = Math.Max(baseMarkMs, Math.Min(period.Start.TimeMs, later.Count > 0 ? later[0].TimeMs : long.MaxValue));
        long endMs = Math.Max(period.End.TimeMs, later.Count > 0 ? later[^1].TimeMs : startMs);
        return new PeriodTimes(period, [new(period.Start.Revision, startMs), .. later, new(period.End.Revision, endMs + 1)]);
    }
}

/// <summary>A revision, and the next recorded time.</summary>
internal sealed record RevisionSpan(CoveredPeriod Period, RevisionTime From, RevisionTime To)
{
    public long LengthMs => To.TimeMs - From.TimeMs;

    public bool Includes(long timeMs) => From.TimeMs <= timeMs && timeMs < To.TimeMs;
}

internal enum TimeOutcome
{
    /// <summary>One revision was current at that time.</summary>
    Found,

    /// <summary>A clock was wrong, so several revisions may have been current. Only a person can choose.</summary>
    Ambiguous,

    NotCovered,
}

/// <param name="Revisions">The revision that was found, or those to choose from.</param>
/// <param name="Period">The period of the revision that was found.</param>
internal sealed record TimeChoice(TimeOutcome Outcome, IReadOnlyList<RevisionTime> Revisions, CoveredPeriod? Period = null)
{
    /// <summary>The spans that include the time too, and were taken for jumps of the clock.</summary>
    public IReadOnlyList<RevisionSpan> Jumps { get; init; } = [];
}

/// <summary>Finds the revision that a read at a time would get, unless the recorded times allow another one. Pure.</summary>
internal static class TimeRules
{
    /// <summary>
    /// A clock that jumps forward looks like a pause between two writes. Only a pause of this length counts as a jump,
    /// and only if other revisions have times inside it. A cluster may really be idle for a weekend or a holiday.
    /// </summary>
    private const long MinJumpMs = 30 * TimeSpan.MillisecondsPerDay;

    public static TimeChoice Choose(IReadOnlyList<PeriodTimes> periods, long timeMs)
    {
        RevisionSpan[] spans = [.. periods.SelectMany(SpansOf)];
        RevisionSpan[] matches = Array.FindAll(spans, span => span.Includes(timeMs));
        if (matches.MinBy(span => span.LengthMs) is not { } best)
        {
            return new TimeChoice(TimeOutcome.NotCovered, []);
        }

        RevisionTime[] revisions = [.. spans.Select(span => span.From)];
        long readRevision = OriginSlices.RevisionAt(revisions, timeMs);
        RevisionSpan[] jumps = Array.FindAll(matches, span => IsJump(span, periods) && best.LengthMs < MinJumpMs);
        RevisionTime[] choices =
        [
            .. matches.Except(jumps).Select(span => span.From)
                .Concat(revisions.Where(revision => revision.Revision == readRevision))
                .Concat(FindBreaksIn(best, timeMs, periods))
                .DistinctBy(revision => revision.Revision)
                .OrderBy(revision => revision.Revision),
        ];
        return choices.Length == 1
            ? new TimeChoice(TimeOutcome.Found, choices, best.Period) { Jumps = jumps }
            : new TimeChoice(TimeOutcome.Ambiguous, choices);
    }

    /// <summary>
    /// Whether the next revision was made, but is in no period. Only the writer's clock then says how long the
    /// revision was current, and a clock that is ahead would hide the lost writes.
    /// </summary>
    public static bool IsBeforeGap(long revision, IReadOnlyList<PeriodTimes> periods, long lastRevision) =>
        revision < lastRevision
        && !periods.Any(times => times.Period.Start.Revision <= revision && revision < times.Period.End.Revision);

    /// <summary>
    /// Whether a period reaches the time however far its writer's clock is ahead. The piece that has the revision was
    /// named after that revision was made, so the difference of their times is the most that this clock can be ahead.
    /// </summary>
    public static bool SurelyReaches(CoveredPeriod period, RevisionTime last, long timeMs) =>
        last.Revision > period.Start.Revision
        && period.Pieces.FirstOrDefault(piece => piece.To.Revision >= last.Revision) is { } first
        && timeMs - last.TimeMs <= period.End.TimeMs - first.To.TimeMs;

    /// <summary>A span between the first and the last time of the chain may be a real pause, however long.</summary>
    private static bool IsJump(RevisionSpan span, IReadOnlyList<PeriodTimes> periods) =>
        span.LengthMs >= MinJumpMs
        && (span.From.TimeMs < periods[0].Times[0].TimeMs || span.To.TimeMs > periods[^1].Times[^1].TimeMs);

    private static IEnumerable<RevisionSpan> SpansOf(PeriodTimes period) =>
        period.Times.Zip(period.Times.Skip(1), (from, to) => new RevisionSpan(period.Period, from, to));

    /// <summary>
    /// The record of times breaks where the clock goes back, and at both ends of a period. If a break is nearer to the
    /// wanted time than the ends of the span are, that time may lie in the break. Returns the revisions beside it.
    /// </summary>
    private static IEnumerable<RevisionTime> FindBreaksIn(RevisionSpan span, long timeMs, IReadOnlyList<PeriodTimes> periods)
    {
        return
        [
            .. periods.Select(period => period.Times[0]).Where(ResumesAfter),
            .. periods.Where(period => StopsBefore(period.Times[^1])).Select(period => period.Times[^2]),
            .. periods.SelectMany(SpansOf)
                .Where(step => step.LengthMs < 0 && (StopsBefore(step.From) || ResumesAfter(step.To)))
                .SelectMany(step => new[] { step.From, step.To }),
        ];

        bool StopsBefore(RevisionTime last) => span.From.TimeMs < last.TimeMs && last.TimeMs <= timeMs;

        bool ResumesAfter(RevisionTime first) => timeMs < first.TimeMs && first.TimeMs < span.To.TimeMs;
    }
}
