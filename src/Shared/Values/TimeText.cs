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

    /// <param name="now">The current time, in the time zone that applies to input without a time zone.</param>
    /// <param name="offsetAt">The offset from UTC at a local time, which summer time changes; null for the offset of <paramref name="now"/>.</param>
    public static bool TryParse(string text, DateTimeOffset now, out DateTimeOffset time, Func<DateTime, TimeSpan>? offsetAt = null)
    {
        text = text.Trim();
        if (TryParseAgo(text, now, out time))
        {
            return true;
        }

        try
        {
            // Pages show a local time with the exact one in parentheses.
            text = text.EndsWith(" UTC)", StringComparison.Ordinal) ? text[(text.LastIndexOf('(') + 1)..^1] : text;
            DateTimeOffset? found = ParseUtc(text) ?? ParseDateAndTime(text, now, offsetAt ?? (_ => now.Offset));
            time = found.GetValueOrDefault();
            return found is not null;
        }
        catch (ArgumentException)
        {
            // The date or the offset is out of range.
            return false;
        }
    }

    private static DateTimeOffset? ParseUtc(string text)
    {
        if (text is ['@', .. string digits] && long.TryParse(digits, NumberStyles.None, CultureInfo.InvariantCulture, out long unixSeconds))
        {
            return DateTimeOffset.FromUnixTimeSeconds(unixSeconds);
        }

        const DateTimeStyles Styles = DateTimeStyles.AssumeUniversal | DateTimeStyles.AllowInnerWhite;
        return DateTimeOffset.TryParseExact(text, UtcFormats, CultureInfo.InvariantCulture, Styles, out DateTimeOffset time) ? time : null;
    }

    private static DateTimeOffset? ParseDateAndTime(string text, DateTimeOffset now, Func<DateTime, TimeSpan> offsetAt)
    {
        Match match = DateAndTime().Match(text);
        string date = match.Groups["date"].Value;
        string clock = match.Groups["clock"].Success ? match.Groups["clock"].Value.Replace(',', '.') : "0:00";
        if (match.Length == 0 || !TimeOnly.TryParseExact(clock, TimesOfDay, CultureInfo.InvariantCulture, DateTimeStyles.None, out TimeOnly timeOfDay))
        {
            return null;
        }

        if (match.Groups["zone"].Value is { Length: > 0 } zoneName)
        {
            if (FindZone(zoneName) is not { } zone)
            {
                return null;
            }

            now = TimeZoneInfo.ConvertTime(now, zone);
            offsetAt = zone.GetUtcOffset;
        }

        if (date.Length > 0)
        {
            // Pages leave out the current year.
            DateOnly? day = ParseDate(date) ?? ParseDate(FormattableString.Invariant($"{date} {now.Year}"));
            return day is null ? null : At(day.Value);
        }

        // A time of day that is still in the future means yesterday.
        var today = DateOnly.FromDateTime(now.DateTime);
        return At(today) > now ? At(today.AddDays(-1)) : At(today);

        DateTimeOffset At(DateOnly localDay) => new(localDay.ToDateTime(timeOfDay), offsetAt(localDay.ToDateTime(timeOfDay)));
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

    /// <summary>Digits of a second beyond the seventh are dropped.</summary>
    [GeneratedRegex(
        @"^((?<date>[0-9]{4}-[0-9]{2}-[0-9]{2}|[0-9]{1,2} [A-Za-z]{3,9}( [0-9]{4})?)([Tt]|,? +|\z))?"
        + @"((?<clock>[0-9]{1,2}:[0-9]{2}(:[0-9]{2}([.,][0-9]{1,7})?)?)((?<=[.,][0-9]{7})[0-9]{1,9})? *(?<zone>[^ ].{0,63})?)?\z")]
    private static partial Regex DateAndTime();

    /// <summary>Go prints the name of the zone after the offset.</summary>
    [GeneratedRegex("^(UTC|GMT)?(?<sign>[+-])(?<hours>[0-9]{1,2}?)(:?(?<minutes>[0-5][0-9]))?( [A-Z]+)?$")]
    private static partial Regex Offset();

    /// <summary>Without a dot, because the name becomes part of a file's path.</summary>
    [GeneratedRegex(@"^[A-Za-z][A-Za-z0-9+_/ -]*\z")]
    private static partial Regex ZoneName();
}
