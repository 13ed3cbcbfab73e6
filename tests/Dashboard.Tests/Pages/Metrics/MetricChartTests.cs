using WebEtcd.Dashboard.Controls;
using WebEtcd.Dashboard.Pages.Metrics;

namespace WebEtcd.Dashboard.Tests.Pages.Metrics;

public sealed class MetricChartTests
{
    private static readonly Metric Puts = Metric.All.Single(metric => metric.Id == "puts");

    [Fact]
    public void A_line_has_gaps_and_a_single_point_is_visible()
    {
        MetricSeries series = new("n1", 1, [0, 5, double.NaN, 10, double.NaN]);
        MetricChart chart = new(Puts, [series]);
        Assert.Equal(10, chart.Top);
        Assert.Equal("M0 100L25 50M75 0m-0.5 0h1", chart.Paths[0]);
        Assert.Equal("M0 100L25 50V100H0ZM75 0V100H75Z", chart.AreaPath);
        Assert.Equal("n1 now –, at most 10/s", chart.Summary);
        Assert.False(chart.IsEmpty);
        Assert.True(new MetricChart(Puts, [new MetricSeries("n1", 1, [double.NaN])]).IsEmpty);
    }

    [Fact]
    public void Equal_lines_lie_side_by_side_and_others_stay_in_place()
    {
        MetricChart chart = new(Puts, [new("n1", 1, [0, 5, 10]), new("n2", 2, [0, 5, 2]), new("n3", 3, [0, 5, double.NaN])]);
        Assert.Equal(["M0 97L50 48.5L100 0", "M0 98.5L50 50L100 80", "M0 100L50 51.5"], chart.Paths);
    }

    [Theory]
    [InlineData(0.8, MetricUnit.Milliseconds, "800 µs|600 µs|400 µs|200 µs|0")]
    [InlineData(2000, MetricUnit.Milliseconds, "2 s|1.5 s|1 s|0.5 s|0")]
    [InlineData(1, MetricUnit.Count, "1|0")]
    [InlineData(2, MetricUnit.Count, "2|1|0")]
    [InlineData(30_000, MetricUnit.PerSecond, "30k/s|20k/s|10k/s|0")]
    [InlineData(1024, MetricUnit.Bytes, "1 KiB|0.5 KiB|0")]
    [InlineData(100, MetricUnit.Percent, "100 %|75 %|50 %|25 %|0")]
    public void An_axis_has_round_values_in_one_unit(double top, MetricUnit unit, string labels) =>
        Assert.Equal(labels, string.Join('|', new ChartAxis(top, unit, maxParts: 5).Labels));

    [Theory]
    [InlineData(0, MetricUnit.PerSecond, 1)]
    [InlineData(0.04, MetricUnit.PerSecond, 1)]
    [InlineData(1.2, MetricUnit.Count, 2)]
    [InlineData(730, MetricUnit.PerSecond, 800)]
    [InlineData(0.031, MetricUnit.Milliseconds, 0.04)]
    [InlineData(134_217_728, MetricUnit.Bytes, 209_715_200)]
    public void A_scale_ends_at_a_round_number(double largest, MetricUnit unit, double top) => Assert.Equal(top, MetricText.Top(largest, unit), 6);

    [Theory]
    [InlineData(12.34, MetricUnit.PerSecond, "12/s")]
    [InlineData(0.04, MetricUnit.PerSecond, "0.04/s")]
    [InlineData(0.25, MetricUnit.Milliseconds, "250 µs")]
    [InlineData(double.NaN, MetricUnit.Bytes, "–")]
    [InlineData(1536, MetricUnit.Bytes, "1.5 KiB")]
    [InlineData(7.4, MetricUnit.Percent, "7.4 %")]
    public void A_value_has_its_unit(double value, MetricUnit unit, string text) => Assert.Equal(text, MetricText.Of(value, unit));

    [Theory]
    [InlineData("12:00:10", "12:05:10", "12:01 12:02 12:03 12:04")]
    [InlineData("11:58:00", "12:00:00", "11:58:30 11:59:00 11:59:30")]
    [InlineData("02:00:00", "23:59:00", "06:00 12:00 18:00")]
    public void The_axis_has_round_times(string from, string until, string labels)
    {
        DateTimeOffset At(string time) => new(new DateTime(2026, 3, 1) + TimeSpan.Parse(time, System.Globalization.CultureInfo.InvariantCulture), TimeSpan.FromHours(5.5));
        Assert.Equal(labels, string.Join(' ', TimeTicks.Of(At(from), At(until)).Select(tick => tick.Label)));
    }

    [Fact]
    public void Midnight_is_labelled_with_its_date()
    {
        DateTimeOffset noon = new(2026, 2, 28, 12, 0, 0, TimeSpan.FromHours(-8));
        (double position, string label) = TimeTicks.Of(noon, noon.AddDays(1)).Single(tick => tick.Label.Contains("Mar", StringComparison.Ordinal));
        Assert.Equal((50, "1 Mar"), (position, label));
    }

    [Theory]
    [InlineData(null, null, null, "ui/metrics")]
    [InlineData("15m", "together", "table", "ui/metrics?span=15m&member=together&view=table")]
    [InlineData("7x", "ab", "other", "ui/metrics?member=ab")]
    [InlineData("7m", null, null, "ui/metrics?span=7m")]
    [InlineData("99d", null, null, "ui/metrics")]
    public void The_address_holds_the_state(string? span, string? member, string? view, string link) => Assert.Equal(link, MetricsAddress.Parse(span, member, view).Link);

    [Theory]
    [InlineData("puts", "50/s (at most 150/s)")]
    [InlineData("failed", "150")]
    [InlineData("pending", "150")]
    [InlineData("watchers", "0 (at most 150)")]
    public void A_row_of_the_table_keeps_the_peak_between_two_rows(string metric, string text)
    {
        MetricSeries series = new("n1", 0, [900, 0, 150, double.NaN, 0, 900]);
        MetricChart chart = new(Metric.All.Single(other => other.Id == metric), [series]);
        Assert.Equal(text, chart.TextOfRow(series, last: 4, points: 4));
        Assert.Equal("–", chart.TextOfRow(series, last: 3, points: 1));
    }
}
