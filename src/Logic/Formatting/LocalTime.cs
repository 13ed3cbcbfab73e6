using System.Buffers;
using System.Globalization;
using WebEtcd.Shared.Values;

namespace WebEtcd.Logic.Formatting;

/// <summary>
/// Shows and reads times in the time zone of the browser. Addresses of pages contain UTC instead, so that a shared link means the same everywhere:
/// <see cref="ToAddress"/> and <see cref="ToInput"/> convert between the two.
/// </summary>
public sealed class LocalTime
{
    /// <summary>The cookie in which the browser sends its offset from UTC in minutes, and its time zone: <c>60:Europe/Berlin</c>. Written by after-paint.js.</summary>
    public const string Cookie = "webetcd-zone";

    private const int MaxOffsetMinutes = 14 * 60;

    // Without a dot, because the name becomes part of a file's path.
    private static readonly SearchValues<char> ZoneCharacters = SearchValues.Create("abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789-+_/");

    private readonly TimeZoneInfo _zone;

    private LocalTime(TimeZoneInfo zone) => _zone = zone;

    public static LocalTime Utc { get; } = new(TimeZoneInfo.Utc);

    /// <summary>Reads the text of the cookie. Without data for the time zone, as in small containers, its current offset is used for all times; without a valid text, UTC.</summary>
    public static LocalTime Of(string? cookie)
    {
        string[] parts = (cookie ?? "").Split(':', 2);
        if (parts is [_, { Length: > 0 and < 64 } name] && char.IsAsciiLetter(name[0]) && !name.AsSpan().ContainsAnyExcept(ZoneCharacters)
            && TimeZoneInfo.TryFindSystemTimeZoneById(name, out TimeZoneInfo? zone))
        {
            return new LocalTime(zone);
        }

        return int.TryParse(parts[0], NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out int minutes) && minutes != 0 && Math.Abs(minutes) <= MaxOffsetMinutes
            ? new LocalTime(TimeZoneInfo.CreateCustomTimeZone("browser", TimeSpan.FromMinutes(minutes), null, null))
            : Utc;
    }

    /// <summary>The same moment with the offset of the browser.</summary>
    public DateTimeOffset At(DateTimeOffset moment) => TimeZoneInfo.ConvertTime(moment, _zone);

    /// <summary>Formats a moment in the time zone of the browser.</summary>
    public string Format(DateTimeOffset moment, string format) => At(moment).ToString(format, CultureInfo.InvariantCulture);

    /// <summary>The time of day, and the date if it is not today: <c>14:05:07</c>, <c>20 Dec, 14:05</c>, <c>20 Dec 2025, 14:05</c>.</summary>
    public string Clock(DateTimeOffset moment, DateTimeOffset now)
    {
        DateTimeOffset today = At(now);
        return At(moment) is var local && local.Date == today.Date ? Format(moment, "HH:mm:ss") : Format(moment, local.Year == today.Year ? "d MMM, HH:mm" : "d MMM yyyy, HH:mm");
    }

    /// <summary>The exact time, in the time zone of the browser and in UTC, for titles.</summary>
    public string Exact(DateTimeOffset moment)
    {
        string utc = moment.UtcDateTime.ToString("yyyy-MM-dd HH:mm:ss.fff", CultureInfo.InvariantCulture) + " UTC";
        return At(moment).Offset == TimeSpan.Zero ? utc : $"{Format(moment, "yyyy-MM-dd HH:mm:ss")} ({utc})";
    }

    /// <summary>Converts what a user typed to its form in an address: a time becomes UTC; an age such as <c>1h</c>, a revision, and text that is no time stay as they are.</summary>
    /// <param name="start">For the end of a period: its start, as the address has it.</param>
    public string ToAddress(string typed, DateTimeOffset now, string start = "")
    {
        string text = typed.Trim();
        DateTimeOffset[] moments = TimeText.FindMoments(text, At(now), _zone);
        if (moments is [var first, _] && TimeText.TryParse(text, now, out _))
        {
            // Without its zone, a time that occurs twice would be read as UTC. With it, the page names both moments.
            return $"{Format(first, FormatFor(first.DateTime, "yyyy-MM-dd HH:mm"))} {_zone.Id}";
        }

        if (TimeText.IsAge(text) || moments is not [var time])
        {
            return text;
        }

        time = TimeText.ResolveEnd(text, time, MomentOf(start, now), _zone);
        return time.UtcDateTime.ToString(FormatFor(time.UtcDateTime, "yyyy-MM-dd'T'HH:mm"), CultureInfo.InvariantCulture) + "Z";
    }

    /// <summary>Converts a text of an address to what a user would type for it.</summary>
    /// <inheritdoc cref="ToAddress"/>
    public string ToInput(string text, DateTimeOffset now, string start = "")
    {
        if (TimeText.IsAge(text) || MomentOf(text, now) is not { } usual)
        {
            return text;
        }

        DateTimeOffset? first = MomentOf(start, now);
        DateTimeOffset time = TimeText.ResolveEnd(text, usual, first);
        DateTimeOffset local = At(time);

        // Without its date, an end before the start would be read as that of a later day.
        bool needsDate = time > now || local.Date != At(now).Date || time < first;
        return TimeText.FormatLocal(time, _zone, FormatFor(local.DateTime, needsDate ? "yyyy-MM-dd HH:mm" : "HH:mm"));
    }

    private static DateTimeOffset? MomentOf(string addressText, DateTimeOffset now) =>
        TimeText.TryParse(addressText, now.ToUniversalTime(), out DateTimeOffset time) ? time : null;

    // Leaves out seconds that are zero.
    private static string FormatFor(DateTime time, string format) => time.Millisecond > 0 && format.Length > 5 ? format + ":ss.fff" : time.Second > 0 || time.Millisecond > 0 ? format + ":ss" : format;
}
