using System.Globalization;

namespace WebEtcd.Logic.Formatting;

/// <summary>Formats a period in the past as briefly as its distance from now allows.</summary>
internal static class PeriodText
{
    /// <summary>Formats the period with the offsets of its times.</summary>
    public static string Of(DateTimeOffset from, DateTimeOffset until, DateTimeOffset now)
    {
        string start = from.Date == now.Date && until.Date == now.Date ? TimeOf(from) : $"{DayOf(from, now)} {TimeOf(from)}";
        return $"{start} – {(until.Date == from.Date ? "" : DayOf(until, now) + " ")}{TimeOf(until)}";
    }

    private static string DayOf(DateTimeOffset time, DateTimeOffset now) => time.ToString(time.Year == now.Year ? "d MMM" : "d MMM yyyy", CultureInfo.InvariantCulture);

    private static string TimeOf(DateTimeOffset time) => time.ToString(time.Second == 0 ? "HH:mm" : "HH:mm:ss", CultureInfo.InvariantCulture);
}
