using System.Globalization;
using System.Text.RegularExpressions;

namespace WebEtcd.Shared.Values;

/// <summary>
/// Parses times as users write them: how long ago (<c>90s</c>, <c>5m</c>, <c>1h30m</c>, <c>2d</c>, <c>5 min ago</c>), a time of day,
/// or a date with or without a time.
/// </summary>
public static partial class TimeText
{
    /// <summary>Describes the accepted forms, for error messages.</summary>
    public const string Forms = "enter how long ago (90s, 5m, 1h30m, 2d), a time today (14:00) or a date (2030-01-31, 2030-01-31T14:00, 2030-01-31T14:00:00Z)";

    private const string Units = "smhdw";
    private static readonly long[] SecondsOfUnit = [1, 60, 3600, 86400, 604800];
    private static readonly string[] TimesOfDay = ["H:mm", "H:mm:ss"];
    private static readonly string[] Dates = ["yyyy-MM-dd", "yyyy-MM-dd HH:mm", "yyyy-MM-dd'T'HH:mm", "yyyy-MM-dd HH:mm:ss", "yyyy-MM-dd'T'HH:mm:ss", "yyyy-MM-dd'T'HH:mm:ss.FFFFFFF"];
    private static readonly string[] DatesWithOffset = ["yyyy-MM-dd'T'HH:mmK", "yyyy-MM-dd'T'HH:mm:ssK", "yyyy-MM-dd'T'HH:mm:ss.FFFFFFFK"];

    /// <summary>Whether a text says how long ago something was, such as <c>1h30m</c>.</summary>
    public static bool IsAge(string text) => TryParseAgo(text.Trim(), DateTimeOffset.MaxValue, out _);

    /// <param name="now">The current time, in the time zone that applies to input without a time zone.</param>
    /// <param name="offsetAt">The offset from UTC at a local time, which summer time changes; null for the offset of <paramref name="now"/>.</param>
    public static bool TryParse(string text, DateTimeOffset now, out DateTimeOffset time, Func<DateTime, TimeSpan>? offsetAt = null)
    {
        offsetAt ??= _ => now.Offset;
        text = text.Trim();
        if (TryParseAgo(text, now, out time))
        {
            return true;
        }

        if (TimeOnly.TryParseExact(text, TimesOfDay, CultureInfo.InvariantCulture, DateTimeStyles.None, out TimeOnly timeOfDay))
        {
            // A time of day that is still in the future means yesterday.
            DateTime today = now.Date + timeOfDay.ToTimeSpan();
            time = new DateTimeOffset(today, offsetAt(today));
            time = time > now ? new DateTimeOffset(today.AddDays(-1), offsetAt(today.AddDays(-1))) : time;
            return true;
        }

        if (DateTime.TryParseExact(text, Dates, CultureInfo.InvariantCulture, DateTimeStyles.None, out DateTime date))
        {
            time = new DateTimeOffset(date, offsetAt(date));
            return true;
        }

        return DateTimeOffset.TryParseExact(text.Replace(' ', 'T'), DatesWithOffset, CultureInfo.InvariantCulture, DateTimeStyles.None, out time);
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
    [GeneratedRegex(@"^( *(?<count>[0-9]{1,10}) *(?<unit>s|secs?|seconds?|m|mins?|minutes?|h|hours?|d|days?|w|weeks?)){1,8}( +(?i:ago))?\z")]
    private static partial Regex Age();
}
