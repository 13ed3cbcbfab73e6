using System.Globalization;
using System.Text;
using WebEtcd.Logic.Formatting;

namespace WebEtcd.Dashboard.Pages.Metrics;

/// <summary>Writes the numbers of a board as CSV: a row for each time and member.</summary>
internal static class MetricFile
{
    /// <summary>Scripts read these columns, so they keep their names and their order when a chart changes. Add new ones at the end.</summary>
    private static readonly (string MetricId, string Name)[] Columns =
    [
        ("single-writes", "Puts"), ("single-reads", "Ranges"), ("txns", "Transactions"), ("watch-events", "Watch events"),
        ("watchers", "Watchers"), ("connections", "Connections"),
        ("put-p50", "Put, p50"), ("range-p50", "Range, p50"), ("txn-p50", "Transaction, p50"),
        ("put-p99", "Put, p99"), ("range-p99", "Range, p99"), ("txn-p99", "Transaction, p99"),
        ("sync-p50", "Disk sync, p50"), ("sync-p99", "Disk sync, p99"), ("apply-p99", "Apply, p99"),
        ("pending", "Proposals pending"), ("failed", "Proposals failed"), ("leader-changes", "Leader changes"),
        ("db-size", "Database on disk"), ("db-in-use", "Database in use"), ("leases", "Leases"),
        ("cpu", "CPU, one core"), ("memory", "Memory"), ("log-size", "Log on disk"),
        ("puts-and-txns", "Writes"),
        ("wal-written", "WAL written"), ("since-snapshot", "Entries since the snapshot"), ("snapshots", "Snapshot"),
    ];

    public static string Of(MetricBoard board)
    {
        MetricChart[] charts = [.. Columns.Select(column => board.Charts.Single(chart => chart.Metric.Id == column.MetricId))];
        StringBuilder table = new(CsvText.ByteOrderMark);
        table.AppendRow(["Time (UTC)", "Member", .. charts.SelectMany((chart, i) => TitlesOf(chart, Columns[i].Name))]);
        for (int point = 0; point < board.Span.Points; point++)
        {
            string time = board.TimeOf(point).UtcDateTime.ToString("yyyy-MM-dd HH:mm:ss", CultureInfo.InvariantCulture);
            for (int series = 0; series < charts[0].Series.Count; series++)
            {
                // No row for a member without values at that time.
                string[] numbers = [.. charts.SelectMany(chart => NumbersOf(chart, chart.Series[series], point))];
                if (numbers.Any(number => number.Length > 0))
                {
                    table.AppendRow([time, CsvText.EscapeFormula(charts[0].Series[series].Name), .. numbers]);
                }
            }
        }

        return table.ToString();
    }

    private static bool HasPeaks(MetricChart chart) => chart.Series.Any(series => series.Peaks is not null);

    private static string[] TitlesOf(MetricChart chart, string name)
    {
        string title = name + SuffixOf(chart.Metric.Unit);
        return HasPeaks(chart) ? [title, title + " at most"] : [title];
    }

    private static IEnumerable<string> NumbersOf(MetricChart chart, MetricSeries series, int point)
    {
        yield return Number(series.Values[point]);
        if (HasPeaks(chart))
        {
            yield return Number(series.Peaks?[point] ?? double.NaN);
        }
    }

    private static string Number(double value) => double.IsFinite(value) ? value.ToString("0.###", CultureInfo.InvariantCulture) : "";

    private static string SuffixOf(MetricUnit unit) => unit switch
    {
        MetricUnit.PerSecond => " (per second)",
        MetricUnit.Milliseconds => " (ms)",
        MetricUnit.Bytes => " (bytes)",
        MetricUnit.BytesPerSecond => " (bytes per second)",
        MetricUnit.Percent => " (%)",
        _ => "",
    };
}
