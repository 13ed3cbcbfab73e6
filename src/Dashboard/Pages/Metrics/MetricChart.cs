using System.Text;

namespace WebEtcd.Dashboard.Pages.Metrics;

/// <summary>The chart of one metric, in coordinates from 0 to 100. Open pages share it, so its texts are made once.</summary>
public sealed record MetricChart(Metric Metric, IReadOnlyList<MetricSeries> Series)
{
    private const int MaxAxisParts = 5;

    private string? _valueTexts;

    /// <summary>Top of the scale.</summary>
    public double Top { get; } = MetricText.Top(Series.Select(series => series.Peak).Where(double.IsFinite).DefaultIfEmpty(0).Max(), Metric.Unit);

    /// <summary>Whether the chart has no values at all.</summary>
    public bool IsEmpty => Series.All(series => !double.IsFinite(series.Peak));

    /// <summary>A description for screen readers.</summary>
    public string Summary => string.Join("; ", Series.Select(series =>
        $"{series.Name} {(Metric.HasBars ? "last" : "now")} {LatestText(series)}, at most {MetricText.Of(series.Peak, Metric.Unit)}"));

    public ChartAxis Axis => field ??= new ChartAxis(Top, Metric.Unit, MaxAxisParts);

    /// <summary>The line of each series as SVG path data, with gaps for missing values. No line hides another one.</summary>
    public IReadOnlyList<string> Paths => field ??= CreatePaths();

    /// <summary>The line of the peaks of each series; empty for a series without peaks.</summary>
    public IReadOnlyList<string> PeakPaths => field ??= [.. Series.Select(series => ChartLines.Line(ChartLines.Heights(series.Peaks ?? [], Top)))];

    /// <summary>The area below the only line. Empty if there are several, and for bars.</summary>
    public string AreaPath => field ??= Series is [MetricSeries only] && !Metric.HasBars
        ? ChartLines.Area(ChartLines.Heights(only.Values, Top))
        : "";

    /// <summary>
    /// The values as text for charts.js: a line for each series, with the values between bars. An empty value repeats the previous one, since many values stay the same.
    /// </summary>
    public string ValueTexts => _valueTexts ??= string.Join('\n', Series.Select(TextsOf));

    /// <summary>The value in the legend: that of the last point, or of the last bar.</summary>
    public string LatestText(MetricSeries series) =>
        MetricText.Of(Metric.HasBars ? series.Values.LastOrDefault(double.IsFinite, double.NaN) : series.Now, Metric.Unit);

    /// <summary>Combines the points up to a last one, and names their peak, so that a table loses no burst.</summary>
    public string TextOfRow(MetricSeries series, int last, int points)
    {
        double[] KnownOf(IReadOnlyList<double> all) => [.. all.Take(Math.Max(0, last + 1 - points)..(last + 1)).Where(double.IsFinite)];
        double[] values = KnownOf(series.Values);
        return values.Length == 0 ? TextOf(double.NaN, null) : Metric.OverTime switch
        {
            MetricFold.Sum => TextOf(values.Sum(), null),
            MetricFold.Worst => TextOf(values.Max(), null),
            var fold => TextOf(fold == MetricFold.Average ? values.Average() : values[^1], values.Concat(KnownOf(series.Peaks ?? [])).Max()),
        };
    }

    private string TextsOf(MetricSeries series)
    {
        StringBuilder texts = new();
        string previousText = "";
        for (int point = 0; point < series.Values.Count; point++)
        {
            string text = TextOf(series.Values[point], series.Peaks?[point]);
            texts.Append(point > 0 ? "|" : "").Append(text == previousText ? "" : text);
            previousText = text;
        }

        return texts.ToString();
    }

    private string TextOf(double value, double? peak)
    {
        string text = MetricText.Of(value, Metric.Unit);
        return peak is { } peakValue && MetricText.Of(peakValue, Metric.Unit) is var peakText && peakText != text ? $"{text} (at most {peakText})" : text;
    }

    private string[] CreatePaths()
    {
        double[][] lines = [.. Series.Select(series => ChartLines.Heights(series.Values, Top))];
        if (Metric.HasBars)
        {
            return [.. lines.Select((heights, series) => ChartLines.Bars(heights, series, lines.Length))];
        }

        ChartLines.Separate(lines);
        return [.. lines.Select(ChartLines.Line)];
    }
}

/// <summary>The line of one member, or of all members together.</summary>
/// <param name="Color">The colour of the member, see <see cref="Logic.Cluster.MemberColors"/>; null for all members together.</param>
/// <param name="Values">One for each point, oldest first; NaN when unknown.</param>
public sealed record MetricSeries(string Name, int? Color, IReadOnlyList<double> Values)
{
    /// <summary>The name, shortened for the legend.</summary>
    public string Label { get; init; } = Name;

    /// <summary>The maximum around each point, when points are averages of a long time; else null.</summary>
    public IReadOnlyList<double>? Peaks { get; init; }

    /// <summary>The newest value; NaN when unknown.</summary>
    public double Now => Values.Count > 0 ? Values[^1] : double.NaN;

    /// <summary>The largest value; NaN when all are unknown.</summary>
    public double Peak => (Peaks ?? Values).Where(double.IsFinite).DefaultIfEmpty(double.NaN).Max();
}
