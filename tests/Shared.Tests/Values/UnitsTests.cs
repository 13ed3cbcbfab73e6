using WebEtcd.Shared.Values;

namespace WebEtcd.Shared.Tests.Values;

public sealed class UnitsTests
{
    [Theory]
    [InlineData(0, "0 B")]
    [InlineData(1023, "1023 B")]
    [InlineData(1024, "1.0 KiB")]
    [InlineData(134_217_728, "128 MiB")]
    [InlineData(2_147_483_648, "2.0 GiB")]
    public void Bytes_are_short(long bytes, string shown) => Assert.Equal(shown, Units.Bytes(bytes));

    [Theory]
    [InlineData(0.21, "210 µs")]
    [InlineData(3.4, "3.40 ms")]
    [InlineData(42, "42 ms")]
    [InlineData(1500, "1.5 s")]
    [InlineData(0, "–")]
    public void Latencies_have_the_unit_that_fits(double milliseconds, string shown) =>
        Assert.Equal(shown, Units.Latency(TimeSpan.FromMilliseconds(milliseconds)));

    [Theory]
    [InlineData(-5, "now")]
    [InlineData(0.4, "now")]
    [InlineData(59, "59 s ago")]
    [InlineData(3_700, "1 h ago")]
    [InlineData(200_000, "2 d ago")]
    public void Ages_have_one_unit(double seconds, string shown) => Assert.Equal(shown, Units.Ago(TimeSpan.FromSeconds(seconds)));

    [Theory]
    [InlineData(0, "0")]
    [InlineData(1e-9, "< 0.0001")]
    [InlineData(0.0001, "0.0001")]
    [InlineData(1.0 / 3600, "0.0003")]
    [InlineData(0.034, "0.03")]
    [InlineData(0.097, "0.1")]
    [InlineData(3, "3.0")]
    public void A_low_rate_is_not_shown_as_zero(double perSecond, string shown) => Assert.Equal(shown, Units.Rate(perSecond));

    [Theory]
    [InlineData(0, "0 %")]
    [InlineData(0.01, "< 0.1 %")]
    [InlineData(0.05, "0.1 %")]
    [InlineData(42.4, "42 %")]
    public void A_small_share_is_not_shown_as_zero(double percent, string shown) => Assert.Equal(shown, Units.Percent(percent));

    [Fact]
    public void Large_numbers_are_grouped() => Assert.Equal("1\u202F204\u202F000", Units.Count(1_204_000L));
}
