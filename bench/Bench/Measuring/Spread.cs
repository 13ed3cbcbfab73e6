using System.Globalization;

namespace WebEtcd.Bench.Measuring;

/// <summary>The median of the same measurement in several rounds, and how far the rounds are from it.</summary>
/// <param name="DeviationPercent">The largest distance of a round from the median, in percent of the median; null after a single round.</param>
internal readonly record struct Spread(double Median, double? DeviationPercent)
{
    public static Spread Of(IEnumerable<double> rounds)
    {
        double[] values = [.. rounds];
        double median = MedianOf(values);
        return new Spread(median, values.Length < 2 || median == 0 ? null : 100 * values.Max(value => Math.Abs(value - median)) / median);
    }

    /// <param name="format">The number format of the median.</param>
    public string ToString(string format)
    {
        string median = Median.ToString(format, CultureInfo.InvariantCulture);
        return DeviationPercent is { } percent ? string.Create(CultureInfo.InvariantCulture, $"{median} ±{percent:F0} %") : median;
    }

    public static double MedianOf(IEnumerable<double> values)
    {
        double[] sorted = [.. values.Order()];
        int middle = sorted.Length / 2;
        return sorted.Length % 2 == 1 ? sorted[middle] : (sorted[middle - 1] + sorted[middle]) / 2;
    }
}
