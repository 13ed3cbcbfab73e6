using WebEtcd.Shared.Values;

namespace WebEtcd.Shared.Tests.Values;

/// <summary>The forms of one quantity side by side. Users and their scripts know these texts.</summary>
public sealed class UnitFormsTests
{
    [Theory]
    [InlineData(0, "0 B", "0", "0 B")]
    [InlineData(999, "999 B", "999", "999 B")]
    [InlineData(1000, "1000 B", "1000", "1.0 kB")]
    [InlineData(1024, "1.0 KiB", "1 KiB", "1.0 kB")]
    [InlineData(9_950, "9.7 KiB", "9950", "10 kB")]
    [InlineData(1_572_864, "1.5 MiB", "1536 KiB", "1.6 MB")]
    [InlineData(134_217_728, "128 MiB", "128 MiB", "134 MB")]
    [InlineData(2_147_483_648, "2.0 GiB", "2 GiB", "2.1 GB")]
    [InlineData(1L << 50, "1024 TiB", "1024 TiB", "1126 TB")]
    public void Sizes(long bytes, string rounded, string toEdit, string likeEtcdutl)
    {
        Assert.Equal((rounded, toEdit, likeEtcdutl), (Units.Bytes(bytes), Units.BytesToEdit(bytes), Units.BytesLikeEtcdutl(bytes)));
        Assert.Equal(bytes, SizeText.Parse(toEdit));
    }

    [Theory]
    [InlineData(512, "512 bytes")]
    [InlineData(1_048_575, "1_048_575 bytes")]
    [InlineData(1_048_576, "1 MiB (1_048_576 bytes)")]
    [InlineData(1_572_864, "1.5 MiB (1_572_864 bytes)")]
    [InlineData(2_000_000_000, "1_907.35 MiB (2_000_000_000 bytes)")]
    public void Sizes_of_settings(long bytes, string shown) => Assert.Equal(shown.Replace('_', '\u202F'), Units.BytesOfSetting(bytes));

    [Theory]
    [InlineData(0, "–", "0.0 ms", "0 ms", "less than 1 ms", "0")]
    [InlineData(0.21, "210 µs", "0.2 ms", "0.2 ms", "less than 1 ms", "+0.2 ms")]
    [InlineData(3, "3.00 ms", "3.0 ms", "3 ms", "3 ms", "+3.0 ms")]
    [InlineData(42.4, "42 ms", "42 ms", "42.4 ms", "42 ms", "+42 ms")]
    [InlineData(1500, "1.5 s", "1.5 s", "1500 ms", "1.5 s", "+1.500 s")]
    [InlineData(61_000, "61.0 s", "61.0 s", "61000 ms", "1 min 1 s", "+61.0 s")]
    public void Short_times(double milliseconds, string latency, string inSentence, string toCompare, string span, string offset)
    {
        var time = TimeSpan.FromMilliseconds(milliseconds);
        Assert.Equal(
            (latency, inSentence, toCompare, span, offset),
            (Units.Latency(time), Units.LatencyInSentence(time), Units.LatencyToCompare(time), Units.Span(time), Units.Offset(time)));
    }

    [Theory]
    [InlineData(0.4, "0 s", "0.4 s", "1 second", "0 min")]
    [InlineData(59, "59 s", "59.0 s", "59 seconds", "0 min")]
    [InlineData(119, "1 min 59 s", "119.0 s", "119 seconds", "1 min")]
    [InlineData(120, "2 min", "120.0 s", "2 minutes", "2 min")]
    [InlineData(7_199, "1 h 59 min", "7199.0 s", "119 minutes", "119 min")]
    [InlineData(7_200, "2 h", "7200.0 s", "120 minutes", "2 h")]
    [InlineData(90_000, "1 d 1 h", "90000.0 s", "1\u202F500 minutes", "25 h")]
    public void Long_times(double seconds, string duration, string inSeconds, string period, string clockDistance)
    {
        var time = TimeSpan.FromSeconds(seconds);
        Assert.Equal(
            (duration, inSeconds, period, clockDistance, clockDistance),
            (Units.Duration(time), Units.Seconds(time), Units.ReportPeriod(time), Units.ClockDistance(time), Units.ClockDistance(-time)));
    }

    [Theory]
    [InlineData(-5, "now", "0 s")]
    [InlineData(60, "1 min ago", "60 s")]
    [InlineData(120, "2 min ago", "2 min")]
    [InlineData(7_199, "1 h ago", "119 min")]
    [InlineData(7_200, "2 h ago", "2 h")]
    [InlineData(172_799, "1 d ago", "47 h")]
    [InlineData(172_800, "2 d ago", "2 days")]
    public void Ages(double seconds, string ago, string inSentence)
    {
        var age = TimeSpan.FromSeconds(seconds);
        Assert.Equal((ago, inSentence), (Units.Ago(age), Units.AgeInSentence(age)));
    }
}
