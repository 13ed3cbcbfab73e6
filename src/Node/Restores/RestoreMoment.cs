using System.Globalization;
using System.Text.RegularExpressions;
using WebEtcd.Node.Backups.Chains;
using WebEtcd.Shared.Values;

namespace WebEtcd.Node.Restores;

/// <summary>The value of <c>--at</c>: a revision, a time, or neither for the latest state.</summary>
internal sealed partial record RestoreMoment(long? Revision = null, long? TimeMs = null)
{
    public const string Forms = "latest, a revision, how long ago (90s, 1h30m, 2d), or a time like 14:00, '2030-01-31 14:00:05 UTC' or 2030-01-31T14:00+01:00";

    /// <summary>Times in UTC, as in the names of backups, in HTTP, and as <c>date -u</c> prints them.</summary>
    private static readonly string[] UtcFormats = ["yyyyMMdd'T'HHmmss'Z'", "yyyyMMdd'T'HHmmssfff'Z'", "r", "ddd MMM d HH:mm:ss 'UTC' yyyy"];

    /// <summary>
    /// With a revision: the last entry of the old log whose changes of leases and users are restored. <c>REVISION@INDEX</c> names the state
    /// that <c>latest</c> has found, also after the chain has grown.
    /// </summary>
    public ulong? Index { get; init; }

    public bool IsLatest => Revision is null && TimeMs is null;

    /// <summary>The text that <see cref="Parse"/> reads as this moment, on any machine and at any time.</summary>
    public string Argument => this switch
    {
        { Index: { } index } => FormattableString.Invariant($"{Revision}@{index}"),
        { Revision: { } revision } => revision.ToString(CultureInfo.InvariantCulture),
        _ => ToString(),
    };

    /// <summary>Returns null if the text has none of the <see cref="Forms"/>.</summary>
    /// <param name="localZone">Applies to a time without a zone.</param>
    public static RestoreMoment? Parse(string text, DateTimeOffset now, TimeZoneInfo localZone)
    {
        text = text.Trim();
        if (text.Equals("latest", StringComparison.OrdinalIgnoreCase) || text.Equals("now", StringComparison.OrdinalIgnoreCase))
        {
            return new RestoreMoment();
        }

        if (long.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out long revision))
        {
            return revision > 0 ? new RestoreMoment(revision) : null;
        }

        if (text.Split('@') is [string left, string right]
            && long.TryParse(left, NumberStyles.None, CultureInfo.InvariantCulture, out revision)
            && ulong.TryParse(right, NumberStyles.None, CultureInfo.InvariantCulture, out ulong index))
        {
            return revision > 0 ? new RestoreMoment(revision) { Index = index } : null;
        }

        try
        {
            return ParseTime(text, now, localZone) is { } time ? new RestoreMoment(TimeMs: time.ToUnixTimeMilliseconds()) : null;
        }
        catch (ArgumentException)
        {
            // The date or the offset is out of range.
            return null;
        }
    }

    public override string ToString() => Revision is not null ? $"revision {Argument}" : TimeMs is { } ms ? BackupPosition.TextOf(ms) : "latest";

    private static DateTimeOffset? ParseTime(string text, DateTimeOffset now, TimeZoneInfo zone)
    {
        const DateTimeStyles Styles = DateTimeStyles.AssumeUniversal | DateTimeStyles.AllowInnerWhite;
        if (DateTimeOffset.TryParseExact(text, UtcFormats, CultureInfo.InvariantCulture, Styles, out DateTimeOffset time))
        {
            return time;
        }

        if (text is ['@', .. string seconds] && long.TryParse(seconds, NumberStyles.None, CultureInfo.InvariantCulture, out long unixSeconds))
        {
            return DateTimeOffset.FromUnixTimeSeconds(unixSeconds);
        }

        if (TimeOfDayWithZone().Match(text) is { Success: true } match)
        {
            if (FindZone(match.Groups["zone"].Value, zone) is not { } namedZone)
            {
                return null;
            }

            zone = namedZone;
            string date = match.Groups["date"].Value;
            string clock = match.Groups["hour"].Value.PadLeft(2, '0') + match.Groups["rest"].Value.Replace(',', '.');
            text = date.Length > 0 ? $"{date}T{clock}" : clock;
        }

        return TimeText.TryParse(text, TimeZoneInfo.ConvertTime(now, zone), out time, zone.GetUtcOffset) ? time : null;
    }

    private static TimeZoneInfo? FindZone(string name, TimeZoneInfo localZone)
    {
        if (Offset().Match(name) is { Success: true } match)
        {
            int hours = int.Parse(match.Groups["hours"].ValueSpan, CultureInfo.InvariantCulture);
            int minutes = int.Parse("0" + match.Groups["minutes"].Value, CultureInfo.InvariantCulture);
            var offset = new TimeSpan(hours, minutes, 0);
            return TimeZoneInfo.CreateCustomTimeZone(name, match.Groups["sign"].Value == "-" ? -offset : offset, name, name);
        }

        return name.ToUpperInvariant() switch
        {
            "" => localZone,
            "Z" or "UTC" or "GMT" => TimeZoneInfo.Utc,
            _ => TimeZoneInfo.TryFindSystemTimeZoneById(name, out TimeZoneInfo? zone) ? zone : null,
        };
    }

    /// <summary>Digits beyond milliseconds are dropped.</summary>
    [GeneratedRegex(
        @"^((?<date>[0-9]{4}-[0-9]{2}-[0-9]{2})([Tt]| +))?"
        + @"(?<hour>[0-9]{1,2})(?<rest>:[0-9]{2}(:[0-9]{2}([.,][0-9]{1,3})?)?)((?<=[.,][0-9]{3})[0-9]+)?"
        + @" *(?<zone>.*)$")]
    private static partial Regex TimeOfDayWithZone();

    /// <summary>Go prints the name of the zone after the offset.</summary>
    [GeneratedRegex("^(UTC|GMT)?(?<sign>[+-])(?<hours>[0-9]{1,2}?)(:?(?<minutes>[0-5][0-9]))?( [A-Z]+)?$")]
    private static partial Regex Offset();
}
