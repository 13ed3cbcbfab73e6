using System.Globalization;

namespace WebEtcd.Shared.Values;

/// <summary>Formats numbers with units. Numbers of the same magnitude have the same width.</summary>
public static class Units
{
    /// <summary>Groups digits with thin spaces.</summary>
    public static string Count(long value) => value.ToString("#,0", Grouped);

    public static string Count(ulong value) => value.ToString("#,0", Grouped);

    public static string Bytes(long bytes) => SizeText.Rounded(bytes);

    /// <summary>Formats a rate without its unit: <c>0</c>, <c>0.003</c>, <c>0.4</c>, <c>12</c>, <c>3,400</c>.</summary>
    public static string Rate(double perSecond) => perSecond switch
    {
        0 => "0",
        > 0 and < 0.0001 => "< 0.0001",
        > 0 and < 0.1 => perSecond.ToString("G1", Invariant),
        < 10 => perSecond.ToString("0.0", Invariant),
        _ => perSecond.ToString("#,0", Grouped),
    };

    public static string Latency(TimeSpan latency) => latency.TotalMilliseconds switch
    {
        0 => "–",
        < 1 => $"{latency.TotalMicroseconds.ToString("0", Invariant)} µs",
        < 10 => $"{latency.TotalMilliseconds.ToString("0.00", Invariant)} ms",
        < 1000 => $"{latency.TotalMilliseconds.ToString("0", Invariant)} ms",
        _ => $"{latency.TotalSeconds.ToString("0.0", Invariant)} s",
    };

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

    public static string Plural(long count, string singular, string plural) => $"{Count(count)} {(count == 1 ? singular : plural)}";

    public static string MemberId(ulong id) => id.ToString("x", Invariant);

    private static readonly CultureInfo Invariant = CultureInfo.InvariantCulture;

    // A narrow no-break space, because no country uses it as a decimal sign.
    private static readonly NumberFormatInfo Grouped = new() { NumberGroupSeparator = "\u202F" };
}
