using System.Globalization;
using WebEtcd.Shared.Errors;
using WebEtcd.Shared.Values;

namespace WebEtcd.Shared.Services;

/// <summary>Finds the revision that a user has entered, either as a number or as a time.</summary>
public static class RevisionSearch
{
    // The clocks of users and server may differ slightly.
    internal static readonly TimeSpan MaxClockDifference = TimeSpan.FromMinutes(1);

    /// <summary>
    /// Returns the entered revision, or the last revision at the entered time. An entered revision is not checked: it may be compacted or in the future.
    /// </summary>
    /// <param name="changes">Provides the times of revisions.</param>
    /// <param name="text">The user's input.</param>
    /// <param name="now">The current time, in the time zone that applies to input without a time zone.</param>
    /// <param name="context">The caller.</param>
    /// <param name="format">Formats the times in error messages; null for UTC.</param>
    /// <exception cref="EtcdException">The message is a sentence for the user. The code is InvalidArgument if the text is neither a revision nor a time, or
    /// is in the future; OutOfRange if the revision is compacted; and NotFound if the revision at that time is unknown.</exception>
    public static async ValueTask<long> FindRevisionAsync(this IChangeLogService changes, string text, DateTimeOffset now, CallContext context, Func<DateTimeOffset, string>? format = null)
    {
        text = text.Trim();
        if (long.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out long revision) && revision > 0)
        {
            return revision;
        }

        if (!TimeText.TryParse(text, now, out DateTimeOffset time))
        {
            throw new EtcdException(
                StatusCode.InvalidArgument,
                $"“{text}” is neither a revision nor a time: {TimeText.Advise(text, now)}.{(format is null ? " Times are UTC where no zone is written." : "")}");
        }

        format ??= FormatUtc;
        if (time > now + MaxClockDifference)
        {
            throw new EtcdException(StatusCode.InvalidArgument, $"{format(time)} is in the future.");
        }

        RevisionAtTime found = await changes.RevisionAtAsync(time, context);
        return found.Revision > 0 && found.Revision == found.Last && found.Revision >= found.CompactRevision ? found.Revision : throw CreateError(changes, time, found, format);
    }

    private static EtcdException CreateError(IChangeLogService changes, DateTimeOffset time, RevisionAtTime found, Func<DateTimeOffset, string> format)
    {
        if (found.Last <= found.CompactRevision)
        {
            return new EtcdException(StatusCode.OutOfRange, $"The history at {format(time)} has been compacted. The oldest revision kept is {found.CompactRevision}.");
        }

        string explanation = (found.Revision, changes.OriginOf(found.Last + 1)) switch
        {
            (0, null) => "no change of this store has a known time yet",
            (0, { } first) => $"times are known from {format(first.Time)} on, when revision {found.Last + 1} was made",
            _ => $"it was a revision from {Math.Max(found.Revision, found.CompactRevision)} to {found.Last}, but an older release did not record the times of these revisions",
        };
        return new EtcdException(StatusCode.NotFound, $"The revision at {format(time)} is unknown: {explanation}. Enter a revision instead.");
    }

    internal static string FormatUtc(DateTimeOffset time) => time.UtcDateTime.ToString("yyyy-MM-dd HH:mm:ss 'UTC'", CultureInfo.InvariantCulture);
}
