using System.Globalization;
using WebEtcd.Dashboard.Navigation;
using WebEtcd.Shared.Values;

namespace WebEtcd.Dashboard.Pages.Metrics;

/// <summary>State of the Metrics page in its address.</summary>
/// <param name="Member">Show only this member; 0 for all.</param>
/// <param name="IsTogether">Show all members as one line.</param>
/// <param name="IsTable">Show tables instead of charts.</param>
public sealed record MetricsAddress(MetricSpan Span, ulong Member, bool IsTogether, bool IsTable)
{
    private const string Together = "together";

    /// <summary>The end of the range as typed; empty for now.</summary>
    public string Until { get; init; } = "";

    public MetricGroup Group { get; init; } = MetricGroup.Default;

    public TimeRange Range => new(Span.Minutes, Until);

    /// <summary>Only what chooses the numbers. Every group and form is shown from the same board.</summary>
    public MetricsAddress WithoutView() => this with { Group = MetricGroup.Default, IsTable = false };

    public static MetricsAddress Of(MetricGroup group) => new(MetricSpan.Usual, 0, IsTogether: false, IsTable: false) { Group = group };

    public static MetricsAddress Parse(string? span, string? member, string? view, string? until = null) => new(
        MetricSpan.Parse(span),
        ulong.TryParse(member, NumberStyles.AllowHexSpecifier, CultureInfo.InvariantCulture, out ulong id) ? id : 0,
        member == Together,
        view == "table") { Until = until?.Trim() ?? "" };

    public string Link => LinkOf(PageLinks.Metrics);

    /// <summary>The download address of the numbers of all groups.</summary>
    public string FileLink => WithoutView().LinkOf(PageLinks.MetricsFile);

    public MetricsAddress With(TimeRange range) => this with { Span = MetricSpan.Parse(range.Span), Until = range.Until };

    private string LinkOf(string page) => PageLinks.With(
        page,
        ("group", Group == MetricGroup.Default ? null : Group.Name),
        ("span", Span.Minutes == MetricSpan.Usual.Minutes ? null : Span.Text),
        ("until", Until),
        ("member", IsTogether ? Together : Member == 0 ? null : Units.MemberId(Member)),
        ("view", IsTable ? "table" : null));
}

/// <summary>Length and resolution of the charts. Users can choose any length by selecting a part of a chart.</summary>
/// <param name="StepSeconds">Time between two points, and between two updates of the charts.</param>
/// <param name="RowEvery">Number of points between two rows of the table.</param>
public sealed record MetricSpan(int Minutes, int StepSeconds, int RowEvery)
{
    public static readonly MetricSpan Usual = new(5, 5, 6);

    public static readonly IReadOnlyList<MetricSpan> All =
    [
        new(1, 2, 3), Usual, new(15, 15, 4),
        new(60, 20, 15), new(360, 120, 15), new(1440, 600, 6), new(10_080, 3600, 12), new(43_200, 14_400, 6),
    ];

    /// <summary>Steps of other lengths, in seconds. The disk has a sample every 10 seconds.</summary>
    private static readonly int[] Steps = [1, 2, 5, 10, 20, 30, 60, 120, 300, 600, 1200, 1800, 3600, 7200, 14_400];

    private const int MaxPoints = 120;
    private const int TableRows = 15;

    /// <summary>Ranges of more minutes are read from disk.</summary>
    private const int MaxMinutesInMemory = 15;

    public int Points => Math.Max(1, Minutes * 60 / StepSeconds);

    public bool IsInMemory => Minutes <= MaxMinutesInMemory;

    /// <summary>The length as in addresses: <c>5m</c>.</summary>
    public string Text => TimeRange.SpanOf(Minutes);

    public static MetricSpan Parse(string? text) => All.FirstOrDefault(span => span.Text == text) ?? Of(TimeRange.ParseLength(text));

    private static MetricSpan Of(int minutes)
    {
        if (minutes == 0)
        {
            return Usual;
        }

        int step = Steps.FirstOrDefault(seconds => minutes * 60 / seconds <= MaxPoints, Steps[^1]);
        return new MetricSpan(minutes, step, Math.Max(1, minutes * 60 / step / TableRows));
    }

    /// <summary>The same length with steps of at least this length.</summary>
    public MetricSpan InSteps(TimeSpan minStep)
    {
        int seconds = Math.Max(StepSeconds, (int)minStep.TotalSeconds);
        return this with { StepSeconds = seconds, RowEvery = Math.Max(1, RowEvery * StepSeconds / seconds) };
    }

    /// <summary>The end of the last complete step. Points are at multiples of the step, so they stay in place when the chart is updated.</summary>
    public DateTimeOffset End(DateTimeOffset now)
    {
        long seconds = now.ToUnixTimeSeconds();
        return DateTimeOffset.FromUnixTimeSeconds(seconds - (seconds % StepSeconds));
    }
}
