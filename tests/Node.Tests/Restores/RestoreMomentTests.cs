using WebEtcd.Node.Restores;

namespace WebEtcd.Node.Tests.Restores;

public sealed class RestoreMomentTests
{
    private static readonly DateTimeOffset Now = new(2030, 1, 31, 15, 0, 0, TimeSpan.Zero);
    private static readonly TimeZoneInfo Local = TimeZoneInfo.CreateCustomTimeZone("local", TimeSpan.FromHours(2), "local", "local");

    [Theory]
    [InlineData(" Latest ", "latest")]
    [InlineData("1234", "revision 1234")]
    [InlineData("1234@56", "revision 1234@56")]
    [InlineData("0@56", null)]
    [InlineData("1234@", null)]
    [InlineData("1h30m", "2030-01-31T13:30:00.000Z")]
    [InlineData("90s ago", "2030-01-31T14:58:30.000Z")]
    [InlineData("1 min ago", "2030-01-31T14:59:00.000Z")]
    [InlineData("9:05", "2030-01-31T07:05:00.000Z")]
    [InlineData("16:00 UTC", "2030-01-30T16:00:00.000Z")]
    [InlineData("2030-01-30", "2030-01-29T22:00:00.000Z")]
    [InlineData("2030-01-30 14:00:05.5", "2030-01-30T12:00:05.500Z")]
    [InlineData("2030-01-30t14:00z", "2030-01-30T14:00:00.000Z")]
    [InlineData("2030-01-30T14:00:05,123456789-05:30", "2030-01-30T19:30:05.123Z")]
    [InlineData("2030-01-30 14:00:05 +0100 CET", "2030-01-30T13:00:05.000Z")]
    [InlineData("2030-01-30 14:00:05+10", "2030-01-30T04:00:05.000Z")]
    [InlineData("2030-01-30 14:00 UTC+1", "2030-01-30T13:00:00.000Z")]
    [InlineData("20300130T140005Z", "2030-01-30T14:00:05.000Z")]
    [InlineData("Wed, 30 Jan 2030 14:00:05 GMT", "2030-01-30T14:00:05.000Z")]
    [InlineData("Wed Jan  2 14:00:05 UTC 2030", "2030-01-02T14:00:05.000Z")]
    [InlineData("@1896102000", "2030-01-31T15:00:00.000Z")]
    [InlineData("", null)]
    [InlineData("0", null)]
    [InlineData("-5", null)]
    [InlineData("25:00", null)]
    [InlineData("14:001", null)]
    [InlineData("14:00 +99", null)]
    [InlineData("14:00 Nowhere/Town", null)]
    [InlineData("0001-01-01", null)]
    [InlineData("@99999999999999999", null)]
    public void Times_are_read_in_their_usual_spellings(string text, string? expected) =>
        Assert.Equal(expected, RestoreMoment.Parse(text, Now, Local)?.ToString());

    [Fact]
    public void A_named_zone_has_the_offset_of_the_date()
    {
        Assert.SkipUnless(TimeZoneInfo.TryFindSystemTimeZoneById("Europe/Berlin", out _), "this machine has no names of time zones");
        Assert.Equal("2029-07-01T12:00:00.000Z", RestoreMoment.Parse("2029-07-01 14:00 Europe/Berlin", Now, Local)?.ToString());
    }
}
