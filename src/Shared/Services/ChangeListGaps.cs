using System.Globalization;

namespace WebEtcd.Shared.Services;

/// <summary>Says what a list of changes leaves out, in the same words for the REST API, the command and the page.</summary>
public static class ChangeListGaps
{
    /// <summary>For <see cref="ChangeListPage.IsPartial"/>, and for other answers that cover only readable keys.</summary>
    public const string OnlyReadableKeys = "Keys that you may not read are left out.";

    /// <summary>For <see cref="ChangeListPage.ReachesCompacted"/>.</summary>
    public static string ExplainCompaction(long compactRevision) => string.Create(
        CultureInfo.InvariantCulture,
        $"Changes may be missing: the history before revision {compactRevision} has been compacted, which drops deletions and overwritten values.");

    /// <summary>Says that the end of a period is on a later day than today, both at the offset of the end; null otherwise.</summary>
    public static string? ExplainLaterEnd(DateTimeOffset end, DateTimeOffset now)
    {
        int days = (end.Date - now.ToOffset(end.Offset).Date).Days;
        string time = end.Offset == TimeSpan.Zero
            ? RevisionSearch.FormatUtc(end)
            : end.ToString("yyyy-MM-dd HH:mm:ss zzz", CultureInfo.InvariantCulture);
        return days > 0 ? $"The end is read as {(days == 1 ? "tomorrow, " : "")}{time}. For an earlier end, give its full date." : null;
    }

    /// <summary>Says why the bounds of a query can match no change; null if they can, or if the page has changes.</summary>
    /// <param name="format">Formats the times; null for UTC.</param>
    public static string? ExplainEmptyRange(
        this IChangeLogService changes, ChangesQuery query, ChangeListPage page, DateTimeOffset now, Func<DateTimeOffset, string>? format = null)
    {
        if (page.Changes.Count > 0)
        {
            return null;
        }

        (long from, long to) = (query.FromRevision, query.ToRevision);
        string? cause = query switch
        {
            { SinceMs: { } since, UntilMs: { } until } when until < since => $"its end, {TextOf(until)}, is before its start, {TextOf(since)}",
            { SinceMs: { } since, UntilMs: { } until } when until == since =>
                $"it begins and ends at {TextOf(since)}. A date without a time means the beginning of that day",
            { SinceMs: { } since } when since > (now + RevisionSearch.MaxClockDifference).ToUnixTimeMilliseconds() =>
                $"its start, {TextOf(since)}, is in the future",

            // A poller asks from the revision after the last one that it has seen.
            _ when from - 1 > page.Revision =>
                $"it begins at revision {from}, but the store is at revision {page.Revision}. A Unix time needs @ before it",
            _ when to > 0 && to < from && to < page.Revision => $"its end, revision {to}, is before its start, revision {from}",
            { UntilMs: { } until } when from > 1 && changes.OriginOf(from - 1)?.TimeMs > until =>
                $"its end, {TextOf(until)}, is before its start, revision {from}",
            { SinceMs: { } since } when to > 0 && to < page.Revision && changes.OriginOf(to + 1)?.TimeMs < since =>
                $"its end, revision {to}, is before its start, {TextOf(since)}",
            _ => null,
        };
        return cause is null ? null : $"The range is empty: {cause}.";

        string TextOf(long timeMs) => (format ?? RevisionSearch.FormatUtc)(DateTimeOffset.FromUnixTimeMilliseconds(timeMs));
    }
}
