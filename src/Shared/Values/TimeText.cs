using System.Globalization;
using System.Text.RegularExpressions;

namespace WebEtcd.Shared.Values;

/// <summary>
/// The one grammar of times, for commands, the REST API and pages: how long ago (<c>90s</c>, <c>1h30m</c>, <c>5 min ago</c>), a time of day, or a date
/// with or without a time. A time may have a zone. It must accept every time that the product prints.
/// </summary>
public static partial class TimeText
{
    /// <summary>Describes the accepted forms, for error messages.</summary>
    public const string Forms =
        "enter how long ago (90s, 5m, 1h30m, 2d), a time today (14:00) or a date (2030-01-31, 2030-01-31 14:00 UTC, 2030-01-31T14:00:00Z)";

    private const string Units = "smhdw";
    private const int MaxYearsToLeapDay = 8;
    private static readonly long[] SecondsOfUnit = [1, 60, 3600, 86400, 604800];
    private static readonly string[] TimesOfDay = ["H:mm", "H:mm:ss", "H:mm:ss.FFFFFFF"];
    private static readonly string[] Dates = ["yyyy-MM-dd", "d MMM yyyy", "d MMMM yyyy"];

    /// <summary>Times in UTC, as in the names of backups, downloads and audit logs, in HTTP, and as <c>date -u</c> prints them.</summary>
    private static readonly string[] UtcFormats =
    [
        "yyyyMMdd'T'HHmmss'Z'", "yyyyMMdd'T'HHmmssfff'Z'", "yyyyMMdd-HHmmss", "yyyy-MM-dd'T'HH-mm-ss.fff", "r", "ddd MMM d HH:mm:ss 'UTC' yyyy",
    ];

    /// <summary>Whether a text says how long ago something was, such as <c>1h30m</c>.</summary>
    public static bool IsAge(string text) => TryParseAgo(text.Trim(), DateTimeOffset.MaxValue, out _);

    /// <summary>Returns false unless the text means exactly one moment.</summary>
    /// <inheritdoc cref="FindMoments"/>
    public static bool TryParse(
        string text, DateTimeOffset now, out DateTimeOffset time, TimeZoneInfo? zone = null, bool isFuture = false)
    {
        DateTimeOffset[] moments = FindMoments(text, now, zone, isFuture);
        time = moments is [var only] ? only : default;
        return moments.Length == 1;
    }

    /// <summary>Says what to enter in place of a text that <see cref="TryParse"/> has refused.</summary>
    public static string Advise(string text, DateTimeOffset now, TimeZoneInfo? zone = null) =>
        ExplainAmbiguity(text, now, zone) ?? ExplainUnknownZone(text) ?? Forms;

    /// <summary>Asks for an offset if a time names a zone like <c>Asia/Seoul</c> that this machine lacks; null for any other text.</summary>
    public static string? ExplainUnknownZone(string text)
    {
        string name = DateAndTime().Match(text.Trim()).Groups["zone"].Value;
        return name.Contains('/', StringComparison.Ordinal) && ZoneName().IsMatch(name) && FindZone(name) is null
            ? $"the time zone {name} is misspelled or not installed, so enter its offset instead, such as +01:00"
            : null;
    }

    /// <summary>
    /// Returns the end of a period. An end without a day or a year usually means its last occurrence. If that is before the start, it means
    /// its first occurrence from the start on. Any other end stays as it is, also before the start.
    /// </summary>
    /// <param name="end">The moment that <see cref="TryParse"/> has found for the text, with its offset.</param>
    /// <param name="start">Null for a period without a start time.</param>
    /// <param name="zone">The time zone for input without one; null for the offset of <paramref name="end"/>.</param>
    public static DateTimeOffset ResolveEnd(string text, DateTimeOffset end, DateTimeOffset? start, TimeZoneInfo? zone = null)
    {
        if (start is not { } first || end >= first || IsAge(text) || first.Year >= DateTimeOffset.MaxValue.Year - MaxYearsToLeapDay)
        {
            return end;
        }

        // Reads the text as at later moments. Half days skip no occurrence, also where the clocks change.
        IEnumerable<DateTimeOffset> halfDays = Enumerable.Range(0, 4).Select(count => first.AddHours(12 * count));
        IEnumerable<DateTimeOffset> years = Enumerable.Range(1, MaxYearsToLeapDay).Select(first.AddYears);
        return halfDays.Concat(years)
            .SelectMany(later => FindMoments(text, zone is null ? later.ToOffset(end.Offset) : TimeZoneInfo.ConvertTime(later, zone), zone))
            .Where(moment => moment >= first)
            .DefaultIfEmpty(end)
            .Min();
    }

    /// <summary>Names both moments of a local time that occurs twice; null for any other text.</summary>
    public static string? ExplainAmbiguity(string text, DateTimeOffset now, TimeZoneInfo? zone)
    {
        return FindMoments(text, now, zone) is [var first, var second]
            ? $"that local time occurs twice, so enter {TextOf(first)} or {TextOf(second)}"
            : null;

        static string TextOf(DateTimeOffset time) =>
            time.ToString("yyyy-MM-dd'T'HH:mm:ss.FFFzzz", CultureInfo.InvariantCulture);
    }

    /// <summary>Formats a local time so that it can be read again: in a repeated hour, it gets its offset.</summary>
    public static string FormatLocal(DateTimeOffset time, TimeZoneInfo zone, string format) => TimeZoneInfo
        .ConvertTime(time, zone)
        .ToString(zone.IsAmbiguousTime(time) ? format + "zzz" : format, CultureInfo.InvariantCulture);

    /// <summary>The moments that a text can mean: none if it is no time, and two when summer time ends.</summary>
    /// <param name="now">The current time, in the time zone that applies to input without a time zone.</param>
    /// <param name="zone">That time zone; null for the offset of <paramref name="now"/>.</param>
    /// <param name="isFuture">Whether a date without a year stays in this year, although it is still to come.</param>
    public static DateTimeOffset[] FindMoments(
        string text, DateTimeOffset now, TimeZoneInfo? zone = null, bool isFuture = false)
    {
        text = text.Trim();
        if (TryParseAgo(text, now, out DateTimeOffset time))
        {
            return [time];
        }

        try
        {
            // Pages show a local time with the exact one in parentheses.
            text = text.EndsWith(" UTC)", StringComparison.Ordinal) ? text[(text.LastIndexOf('(') + 1)..^1] : text;
            return ParseUtc(text) is { } utc ? [utc] : ParseDateAndTime(text, now, zone, isFuture);
        }
        catch (ArgumentException)
        {
            // The date or the offset is out of range.
            return [];
        }
    }

    private static DateTimeOffset? ParseUtc(string text)
    {
        if (text is ['@', .. string digits] && long.TryParse(digits, NumberStyles.None, CultureInfo.InvariantCulture, out long unixSeconds))
        {
            return DateTimeOffset.FromUnixTimeSeconds(unixSeconds);
        }

        const DateTimeStyles Styles = DateTimeStyles.AssumeUniversal | DateTimeStyles.AllowInnerWhite;
        bool isTime = DateTimeOffset.TryParseExact(text, UtcFormats, CultureInfo.InvariantCulture, Styles, out DateTimeOffset time);
        return isTime && !Hour24().IsMatch(text) ? time : null;
    }

    private static DateTimeOffset[] ParseDateAndTime(string text, DateTimeOffset now, TimeZoneInfo? zone, bool isFuture)
    {
        Match match = DateAndTime().Match(text);
        string date = match.Groups["date"].Value;
        string clock = match.Groups["clock"].Success ? match.Groups["clock"].Value.Replace(',', '.') : "0:00";
        if (match.Length == 0 || !TimeOnly.TryParseExact(clock, TimesOfDay, CultureInfo.InvariantCulture, DateTimeStyles.None, out TimeOnly timeOfDay))
        {
            return [];
        }

        if (match.Groups["zone"].Value is { Length: > 0 } zoneName)
        {
            zone = FindZone(zoneName);
            if (zone is null)
            {
                return [];
            }

            now = TimeZoneInfo.ConvertTime(now, zone);
        }

        var today = DateOnly.FromDateTime(now.DateTime);
        if (date.Length > 0)
        {
            // Pages leave out the current year. A day that is still to come means last year.
            int year = isFuture || InYear(now.Year) <= today ? now.Year : now.Year - 1;
            return (ParseDate(date) ?? InYear(year)) is { } day ? At(day) : [];
        }

        // A time of day that is still in the future means yesterday.
        return Array.FindAll(At(today), time => time <= now) is [_, ..] past ? past : At(today.AddDays(-1));

        DateOnly? InYear(int number) => ParseDate(FormattableString.Invariant($"{date} {number}"));

        DateTimeOffset[] At(DateOnly localDay)
        {
            var local = localDay.ToDateTime(timeOfDay);
            TimeSpan[] offsets = zone?.IsAmbiguousTime(local) == true
                ? zone.GetAmbiguousTimeOffsets(local)
                : [zone?.GetUtcOffset(local) ?? now.Offset];
            return [.. offsets.Select(offset => new DateTimeOffset(local, offset)).Order()];
        }
    }

    private static DateOnly? ParseDate(string text) =>
        DateOnly.TryParseExact(text, Dates, CultureInfo.InvariantCulture, DateTimeStyles.None, out DateOnly date) ? date : null;

    private static TimeZoneInfo? FindZone(string name)
    {
        if (Offset().Match(name) is { Success: true } match)
        {
            int hours = int.Parse(match.Groups["hours"].ValueSpan, CultureInfo.InvariantCulture);
            int minutes = int.Parse("0" + match.Groups["minutes"].Value, CultureInfo.InvariantCulture);
            var offset = new TimeSpan(hours, minutes, 0);
            return TimeZoneInfo.CreateCustomTimeZone(name, match.Groups["sign"].Value == "-" ? -offset : offset, name, name);
        }

        if (name.ToUpperInvariant() is "Z" or "UTC" or "GMT")
        {
            return TimeZoneInfo.Utc;
        }

        return ZoneName().IsMatch(name) && TimeZoneInfo.TryFindSystemTimeZoneById(name, out TimeZoneInfo? zone) ? zone : null;
    }

    private static bool TryParseAgo(string text, DateTimeOffset now, out DateTimeOffset time)
    {
        time = now;
        Match match = Age().Match(text);
        double seconds = 0;
        foreach ((Capture count, Capture unit) in match.Groups["count"].Captures.Zip(match.Groups["unit"].Captures))
        {
            long secondsOfUnit = SecondsOfUnit[Units.IndexOf(unit.ValueSpan[0], StringComparison.Ordinal)];
            seconds += secondsOfUnit * long.Parse(count.ValueSpan, CultureInfo.InvariantCulture);
        }

        if (!match.Success || seconds > (now - DateTimeOffset.UnixEpoch).TotalSeconds)
        {
            return false;
        }

        time = now.AddSeconds(-seconds);
        return true;
    }

    /// <summary>Includes the forms in which the pages print ages. A unit is known by its first letter.</summary>
    [GeneratedRegex(@"^((?i:now)|( *(?<count>[0-9]{1,10}) *(?<unit>s|secs?|seconds?|m|mins?|minutes?|h|hours?|d|days?|w|weeks?)){1,8}( +(?i:ago))?)\z")]
    private static partial Regex Age();

    /// <summary>The hour 24 in any of the <see cref="UtcFormats"/>, which the runtime accepts.</summary>
    [GeneratedRegex("[T -]24[:-]?00[:-]?00")]
    private static partial Regex Hour24();

    /// <summary>Digits of a second beyond the seventh are dropped. The runtime would read 24:00 as the beginning of the day.</summary>
    [GeneratedRegex(
        @"^((?<date>[0-9]{4}-[0-9]{2}-[0-9]{2}|[0-9]{1,2} [A-Za-z]{3,9}( [0-9]{4})?)([Tt]|,? +|\z))?"
        + @"((?<clock>([01]?[0-9]|2[0-3]):[0-9]{2}(:[0-9]{2}([.,][0-9]{1,7})?)?)((?<=[.,][0-9]{7})[0-9]{1,9})? *(?<zone>[^ ].{0,63})?)?\z")]
    private static partial Regex DateAndTime();

    /// <summary>Go prints the name of the zone after the offset.</summary>
    [GeneratedRegex("^(UTC|GMT)?(?<sign>[+-])(?<hours>[0-9]{1,2}?)(:?(?<minutes>[0-5][0-9]))?( [A-Z]+)?$")]
    private static partial Regex Offset();

    /// <summary>Without a dot, because the name becomes part of a file's path.</summary>
    [GeneratedRegex(@"^[A-Za-z][A-Za-z0-9+_/ -]*\z")]
    private static partial Regex ZoneName();
}
