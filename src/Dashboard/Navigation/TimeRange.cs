using System.Globalization;
using WebEtcd.Shared.Values;

namespace WebEtcd.Dashboard.Navigation;

/// <summary>The period of charts and log lines.</summary>
/// <param name="Minutes">Length of the period; 0 if no period is chosen.</param>
/// <param name="Until">End of the period, see <see cref="TimeText"/>; UTC where no zone is written; empty for now.</param>
public sealed record TimeRange(int Minutes, string Until = "")
{
    private const int Hour = 60;
    private const int Day = 24 * Hour;
    private const string TimeFormat = "yyyy-MM-dd'T'HH:mm:ss.FFF";

    /// <summary>The lengths that pages offer, in minutes. Addresses may have any length up to the longest, because users select a part of a chart.</summary>
    public static readonly IReadOnlyList<int> Lengths = [1, 5, 15, Hour, 6 * Hour, Day, 7 * Day, 30 * Day];

    /// <summary>The length as in addresses, such as <c>5m</c> or <c>1d</c>; null when none is chosen.</summary>
    public string? Span => Minutes == 0 ? null : SpanOf(Minutes);

    public static string SpanOf(int minutes) => FormatLength(minutes, "", "m", "h", "d");

    /// <summary>The length as pages show it.</summary>
    public static string NameOf(int minutes) => FormatLength(minutes, " ", "min", "h", "d");

    public static TimeRange Parse(string? span, string? until) => new(ParseLength(span), until?.Trim() ?? "");

    /// <summary>Returns the minutes of a length such as <c>5m</c>; 0 if the text is not a length.</summary>
    public static int ParseLength(string? span)
    {
        int unitMinutes = span is { Length: > 1 } ? span[^1] switch { 'm' => 1, 'h' => Hour, 'd' => Day, _ => 0 } : 0;
        return unitMinutes > 0 && int.TryParse(span.AsSpan(0, span!.Length - 1), NumberStyles.None, CultureInfo.InvariantCulture, out int count) && count <= Lengths[^1] / unitMinutes
            ? count * unitMinutes
            : 0;
    }

    public static TimeRange EndingAt(DateTimeOffset moment, int minutes) => new(minutes, moment.UtcDateTime.ToString(TimeFormat, CultureInfo.InvariantCulture));

    /// <summary>The end of the period; null for now, and when <see cref="Until"/> is invalid.</summary>
    public DateTimeOffset? End(DateTimeOffset now) => TimeText.TryParse(Until, now, out DateTimeOffset end) && end < now ? end : null;

    /// <summary>Why <see cref="Until"/> is invalid; null when it is valid.</summary>
    public string? Problem(DateTimeOffset now) => Until.Length == 0 || TimeText.TryParse(Until, now, out _)
        ? null
        : $"“{Until}” is not a valid time: {TimeText.Advise(Until, now)}.";

    public TimeRange Earlier(DateTimeOffset now) => EndingAt(RoundDownIfNow(End(now) ?? now) - TimeSpan.FromMinutes(Minutes), Minutes);

    /// <summary>The next period; null when this is the latest.</summary>
    public TimeRange? Later(DateTimeOffset now) =>
        End(now) is not { } end ? null : end + TimeSpan.FromMinutes(Minutes) is var later && later >= now ? this with { Until = "" } : EndingAt(later, Minutes);

    // Whole minutes: a link that changes every second loses the keyboard focus.
    private DateTimeOffset RoundDownIfNow(DateTimeOffset moment) =>
        Until.Length > 0 ? moment : new DateTimeOffset(moment.UtcTicks - (moment.UtcTicks % TimeSpan.TicksPerMinute), TimeSpan.Zero);

    private static string FormatLength(int minutes, string separator, string minuteUnit, string hourUnit, string dayUnit) => minutes switch
    {
        >= Day when minutes % Day == 0 => $"{minutes / Day}{separator}{dayUnit}",
        >= Hour when minutes % Hour == 0 => $"{minutes / Hour}{separator}{hourUnit}",
        _ => $"{minutes}{separator}{minuteUnit}",
    };
}
