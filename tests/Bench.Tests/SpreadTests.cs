using WebEtcd.Bench.Measuring;

namespace WebEtcd.Bench.Tests;

/// <summary>The figures of the table about more keys.</summary>
public sealed class SpreadTests
{
    [Theory]
    [InlineData("1,000", 1000.0)]
    [InlineData("1,000 ±20 %", 900.0, 1200.0, 1000.0)]
    [InlineData("0", 0.0, 0.0)]
    public void A_figure_is_the_median_with_the_largest_deviation(string expected, params double[] rounds) => Assert.Equal(expected, Spread.Of(rounds).ToString("N0"));
}
