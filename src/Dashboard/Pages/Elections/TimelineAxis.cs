using System.Globalization;
using WebEtcd.Shared.Values;

namespace WebEtcd.Dashboard.Pages.Elections;

/// <summary>The time axis of the timelines, in the time zone of its end. Positions are percentages of its width.</summary>
internal sealed class TimelineAxis(DateTimeOffset from, DateTimeOffset until)
{
    private const int MaxTicks = 7;
    private const double EdgeMargin = 5;

    private static readonly int[] StepSeconds = [1, 2, 5, 10, 15, 30, 60, 120, 300, 600, 900, 1800, 3600, 7200, 21600, 43200, 86400, 172800, 604800];

    public DateTimeOffset From { get; } = from;

    public DateTimeOffset Until { get; } = until;

    private TimeSpan Length => Until - From;

    public double PositionOf(DateTimeOffset moment) => Math.Clamp((moment - From) / Length * 100, 0, 100);

    /// <summary>Labels at round times of the clock, or at round distances from the end.</summary>
    public IEnumerable<(double Position, string Label)> Ticks(bool isAbsolute)
    {
        var step = TimeSpan.FromSeconds(StepSeconds.FirstOrDefault(seconds => Length.TotalSeconds / seconds <= MaxTicks, StepSeconds[^1]));
        DateTimeOffset tick = isAbsolute ? new DateTimeOffset(Until.Ticks - (Until.Ticks % step.Ticks), Until.Offset) : Until;
        for (; tick >= From; tick -= step)
        {
            if (PositionOf(tick) < EdgeMargin)
            {
                yield break;
            }

            string age = tick == Until ? "now" : "−" + Units.Duration(Until - tick);
            yield return (PositionOf(tick), isAbsolute ? FormatClockTime(tick, step) : age);
        }
    }

    private static string FormatClockTime(DateTimeOffset moment, TimeSpan step) =>
        moment.ToString(step < TimeSpan.FromMinutes(1) ? "HH:mm:ss" : step < TimeSpan.FromDays(1) ? "HH:mm" : "MM-dd", CultureInfo.InvariantCulture);
}
