using System.Globalization;

namespace WebEtcd.Shared.Values;

/// <summary>
/// Prints numbers, sizes, durations and ages. Each form is named for its use, and no two give the same texts.
/// <see cref="SizeText"/> and <see cref="TimeText"/> read what users type.
/// </summary>
public static class Units
{
    private const long Mebibyte = 1 << 20;

    private static readonly string[] DecimalUnits = ["B", "kB", "MB", "GB", "TB"];

    /// <summary>Groups digits with thin spaces.</summary>
    public static string Count(long value) => value.ToString("#,0", Grouped);

    public static string Count(ulong value) => value.ToString("#,0", Grouped);

    /// <summary>Formats a revision, a version, a log index or a term. It has no groups, so that it can be pasted into a field or a command.</summary>
    public static string Ordinal(long value) => value.ToString(Invariant);

    /// <inheritdoc cref="Ordinal(long)"/>
    public static string Ordinal(ulong value) => value.ToString(Invariant);

    /// <summary>Formats a size with two or three digits: <c>17 B</c>, <c>1.5 MiB</c>, <c>340 MiB</c>.</summary>
    public static string Bytes(long bytes)
    {
        double amount = bytes;
        int power = 0;
        while (Math.Abs(amount) >= 1024 && power < SizeText.Prefixes.Length)
        {
            amount /= 1024;
            power++;
        }

        string digits = amount.ToString(power > 0 && amount < 10 ? "0.0" : "0");
        return power == 0 ? $"{digits} B" : $"{digits} {SizeText.Prefixes[power - 1]}iB";
    }

    /// <summary>Formats a size so that <see cref="SizeText.Parse"/> returns it exactly, in the largest unit that divides it.</summary>
    public static string BytesToEdit(long bytes)
    {
        int power = 0;
        while (power < SizeText.Prefixes.Length && bytes > 0 && bytes % 1024 == 0)
        {
            bytes /= 1024;
            power++;
        }

        return power == 0 ? $"{bytes}" : $"{bytes} {SizeText.Prefixes[power - 1]}iB";
    }

    /// <summary>Formats a size that a flag sets in bytes: <c>512 bytes</c>, <c>1.5 MiB (1 572 864 bytes)</c>.</summary>
    public static string BytesOfSetting(long bytes)
    {
        string exact = $"{Count(bytes)} bytes";
        double mebibytes = (double)bytes / Mebibyte;
        return bytes < Mebibyte ? exact : $"{mebibytes.ToString("#,0.##", Grouped)} MiB ({exact})";
    }

    /// <summary>Formats a size like etcdutl: with decimal units, and with one decimal place below 10.</summary>
    public static string BytesLikeEtcdutl(long bytes)
    {
        double amount = bytes;
        int power = 0;
        while (amount >= 1000 && power < DecimalUnits.Length - 1)
        {
            amount /= 1000;
            power++;
        }

        double rounded = Math.Floor((amount * 10) + 0.5) / 10;
        string digits = rounded.ToString(power > 0 && rounded < 10 ? "F1" : "F0");
        return $"{digits} {DecimalUnits[power]}";
    }

    /// <summary>Formats a rate without its unit: <c>0</c>, <c>0.003</c>, <c>0.4</c>, <c>12</c>, <c>3,400</c>.</summary>
    public static string Rate(double perSecond) => perSecond switch
    {
        0 => "0",
        > 0 and < 0.0001 => "< 0.0001",
        > 0 and < 0.1 => perSecond.ToString("G1", Invariant),
        < 10 => perSecond.ToString("0.0", Invariant),
        _ => perSecond.ToString("#,0", Grouped),
    };

    /// <summary>Formats a latency in a table or drawing, where a dash means that none was measured.</summary>
    public static string Latency(TimeSpan latency) => latency.TotalMilliseconds switch
    {
        0 => "–",
        < 1 => $"{latency.TotalMicroseconds.ToString("0", Invariant)} µs",
        < 10 => $"{latency.TotalMilliseconds.ToString("0.00", Invariant)} ms",
        < 1000 => $"{latency.TotalMilliseconds.ToString("0", Invariant)} ms",
        _ => $"{latency.TotalSeconds.ToString("0.0", Invariant)} s",
    };

    /// <summary>Formats a latency in a finding or the cause of a slow request: in milliseconds, and in seconds from one on.</summary>
    public static string LatencyInSentence(TimeSpan latency) => latency.TotalMilliseconds switch
    {
        < 10 => $"{latency.TotalMilliseconds:0.0} ms",
        < 1000 => $"{latency.TotalMilliseconds:0} ms",
        _ => $"{latency.TotalSeconds:0.0} s",
    };

    /// <summary>Formats a latency that stands beside another one. The unit is always the same, so that readers can compare them.</summary>
    public static string LatencyToCompare(TimeSpan latency) => $"{latency.TotalMilliseconds:0.#} ms";

    public static string Percent(double percent) => percent switch
    {
        > 0 and < 0.05 => "< 0.1 %",
        > 0 and < 10 => $"{percent.ToString("0.0", Invariant)} %",
        _ => $"{percent.ToString("0", Invariant)} %",
    };

    /// <summary>Formats a time from seconds to days in its two largest units. Leaves out the second unit if its number is zero.</summary>
    public static string Duration(TimeSpan duration) => duration switch
    {
        { TotalSeconds: < 1 } => "0 s",
        { TotalMinutes: < 1 } => $"{(int)duration.TotalSeconds} s",
        { TotalHours: < 1 } => $"{duration.Minutes} min{SmallerUnit(duration.Seconds, "s")}",
        { TotalDays: < 1 } => $"{duration.Hours} h{SmallerUnit(duration.Minutes, "min")}",
        _ => $"{(int)duration.TotalDays} d{SmallerUnit(duration.Hours, "h")}",
    };

    private static string SmallerUnit(int count, string unit) => count == 0 ? "" : $" {count} {unit}";

    /// <summary>Formats a time from milliseconds to days.</summary>
    public static string Span(TimeSpan span) => span.Duration() switch
    {
        { TotalMilliseconds: < 1 } => "less than 1 ms",
        { TotalMilliseconds: < 1000 } => $"{span.TotalMilliseconds.ToString("0", Invariant)} ms",
        { TotalSeconds: < 10 } => $"{span.TotalSeconds.ToString("0.0", Invariant)} s",
        _ => Duration(span),
    };

    /// <summary>Formats a time that is usually near one second, such as the silence before an election: <c>0.4 s</c>.</summary>
    public static string Seconds(TimeSpan time) => $"{time.TotalSeconds:0.0} s";

    /// <summary>Formats the period of a report, to follow "in the last": <c>12 seconds</c>, <c>10 minutes</c>.</summary>
    public static string ReportPeriod(TimeSpan period) => period.TotalSeconds < 120
        ? Plural(Math.Max(1, (long)period.TotalSeconds), "second", "seconds")
        : Plural((long)period.TotalMinutes, "minute", "minutes");

    /// <summary>Formats how far a clock is off at least, in either direction: <c>90 min</c>, <c>72 h</c>.</summary>
    public static string ClockDistance(TimeSpan ahead)
    {
        TimeSpan distance = ahead.Duration();
        return distance.TotalHours < 2 ? $"{(int)distance.TotalMinutes} min" : $"{(long)distance.TotalHours} h";
    }

    /// <summary>Formats the difference of two times: <c>+38 ms</c>, <c>−1.2 s</c>, <c>0</c>.</summary>
    public static string Offset(TimeSpan offset)
    {
        TimeSpan size = offset.Duration();
        string sign = offset < TimeSpan.Zero ? "−" : "+";
        return size switch
        {
            { TotalMilliseconds: < 0.05 } => "0",
            { TotalMilliseconds: < 10 } => $"{sign}{size.TotalMilliseconds.ToString("0.0", Invariant)} ms",
            { TotalMilliseconds: < 1000 } => $"{sign}{size.TotalMilliseconds.ToString("0", Invariant)} ms",
            { TotalSeconds: < 10 } => $"{sign}{size.TotalSeconds.ToString("0.000", Invariant)} s",
            { TotalSeconds: < 100 } => $"{sign}{size.TotalSeconds.ToString("0.0", Invariant)} s",
            _ => $"{sign}{Duration(size)}",
        };
    }

    /// <summary>Formats the age of something in its largest unit.</summary>
    public static string Ago(TimeSpan age) => age switch
    {
        { TotalSeconds: < 1 } => "now",
        { TotalMinutes: < 1 } => $"{(int)age.TotalSeconds} s ago",
        { TotalHours: < 1 } => $"{(int)age.TotalMinutes} min ago",
        { TotalDays: < 1 } => $"{(int)age.TotalHours} h ago",
        _ => $"{(int)age.TotalDays} d ago",
    };

    /// <summary>Formats the age of an observation in a check or finding, without "ago". A unit is used from two of it on.</summary>
    public static string AgeInSentence(TimeSpan age) => age switch
    {
        { TotalMinutes: < 2 } => $"{Math.Max(0, (int)age.TotalSeconds)} s",
        { TotalHours: < 2 } => $"{(int)age.TotalMinutes} min",
        { TotalDays: < 2 } => $"{(int)age.TotalHours} h",
        _ => $"{(int)age.TotalDays} days",
    };

    public static string Plural(long count, string singular, string plural) => $"{Count(count)} {(count == 1 ? singular : plural)}";

    public static string MemberId(ulong id) => id.ToString("x", Invariant);

    private static readonly CultureInfo Invariant = CultureInfo.InvariantCulture;

    // A narrow no-break space, because no country uses it as a decimal sign.
    private static readonly NumberFormatInfo Grouped = new() { NumberGroupSeparator = "\u202F" };
}
