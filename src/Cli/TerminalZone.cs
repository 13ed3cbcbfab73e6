using System.Globalization;
using System.Text.RegularExpressions;
using WebEtcd.Shared.Values;

namespace WebEtcd.Cli;

/// <summary>The time zone of a command's times. .NET silently uses UTC if it cannot load the zone of <c>TZ</c>, as without zone files.</summary>
internal static partial class TerminalZone
{
    /// <summary>The value of <c>TZ</c> if its zone cannot be loaded; otherwise null. Windows ignores the variable.</summary>
    public static string? FindUnknown() =>
        OperatingSystem.IsWindows() ? null : FindUnknown(Environment.GetEnvironmentVariable("TZ"), TimeZoneInfo.Local);

    /// <param name="loaded">The zone that the runtime has chosen for the variable.</param>
    public static string? FindUnknown(string? variable, TimeZoneInfo loaded)
    {
        string name = (variable ?? "").TrimStart(':');
        bool isKnown = name.Length == 0
            || loaded.Id != TimeZoneInfo.Utc.Id
            || UtcName().IsMatch(name)
            || (name.StartsWith('/') && IsZoneFile(name));
        return isKnown ? null : variable;
    }

    /// <summary>Refuses a time whose meaning depends on a zone that is unknown. Ages and times with their own zone do not.</summary>
    /// <param name="unknownZone">The result of <see cref="FindUnknown()"/>.</param>
    /// <exception cref="FlagFormatException">The text is such a time.</exception>
    public static void RequireKnown(string text, DateTimeOffset now, string? unknownZone)
    {
        if (unknownZone is not null && !MomentsAt(TimeSpan.Zero).SequenceEqual(MomentsAt(TimeSpan.FromHours(1))))
        {
            throw new FlagFormatException(
                $"is a local time, but the time zone of TZ={unknownZone} cannot be loaded. Add its offset, as in '2030-01-31 14:00 +01:00'");
        }

        DateTimeOffset[] MomentsAt(TimeSpan offset) => TimeText.FindMoments(text, now.ToOffset(offset));
    }

    /// <summary>Parses the time of a flag.</summary>
    /// <exception cref="FlagFormatException">The text is no time, or depends on a zone that is unknown.</exception>
    public static DateTimeOffset Parse(string text, DateTimeOffset now, TimeZoneInfo? zone, string? unknownZone)
    {
        RequireKnown(text, now, unknownZone);
        return TimeText.TryParse(text, now, out DateTimeOffset time, zone)
            ? time
            : throw new FlagFormatException($"must be a time: {TimeText.Advise(text, now, zone)}");
    }

    /// <summary>The REST API does not know the terminal's zone, so it gets times in UTC.</summary>
    public static string ToParameter(DateTimeOffset time) => time.UtcDateTime.ToString("yyyy-MM-dd'T'HH:mm:ss.fff'Z'", CultureInfo.InvariantCulture);

    /// <summary>The runtime names a zone file after its content, so one for UTC looks like the fallback.</summary>
    private static bool IsZoneFile(string path)
    {
        try
        {
            using FileStream file = File.OpenRead(path);
            Span<byte> magic = stackalloc byte[4];
            file.ReadExactly(magic);
            return magic.SequenceEqual("TZif"u8);
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            return false;
        }
    }

    [GeneratedRegex(@"^(Etc/)?((UTC|UCT|GMT)([+-]?0+(:00)*)?|Universal|Zulu|Greenwich|Z)\z", RegexOptions.IgnoreCase | RegexOptions.CultureInvariant)]
    private static partial Regex UtcName();
}
