using System.Globalization;
using WebEtcd.Shared.Values;

namespace WebEtcd.Shared.Tests.Values;

public sealed class TimeTextTests
{
    private static readonly DateTimeOffset Now = new(2030, 1, 31, 9, 30, 0, TimeSpan.FromHours(2));

    [Theory]
    [InlineData("08:00", "18:00", "2030-01-31T18:00:00+02:00")]
    [InlineData("08:00", "16:00 UTC", "2030-01-31T18:00:00+02:00")]
    [InlineData("1h", "08:00", "2030-02-01T08:00:00+02:00")]
    [InlineData("23:00", "10:00", "2030-01-31T10:00:00+02:00")]
    [InlineData("1 Jan", "28 Feb", "2030-02-28T00:00:00+02:00")]
    [InlineData("31 Dec", "1 Feb 14:00", "2030-02-01T14:00:00+02:00")]
    [InlineData("2035-06-01", "1 Jan", "2036-01-01T00:00:00+02:00")]
    [InlineData("22:00", "06:00", "2030-01-31T06:00:00+02:00")]
    [InlineData("10:00", "18:00", "2030-01-30T18:00:00+02:00")]
    [InlineData("3d", "09:00", "2030-01-31T09:00:00+02:00")]
    [InlineData("20 Dec", "31 Dec", "2029-12-31T00:00:00+02:00")]
    [InlineData("08:00", "08:00", "2030-01-31T08:00:00+02:00")]
    [InlineData("1h", "2h", "2030-01-31T07:30:00+02:00")]
    [InlineData("08:00", "2030-01-30 18:00", "2030-01-30T18:00:00+02:00")]
    [InlineData("9999-12-31", "08:00", "2030-01-31T08:00:00+02:00")]
    public void An_end_without_a_day_or_year_moves_only_from_before_the_start(string start, string end, string expected)
    {
        Assert.True(TimeText.TryParse(start, Now, out DateTimeOffset first));
        Assert.True(TimeText.TryParse(end, Now, out DateTimeOffset usual));

        Assert.Equal(DateTimeOffset.Parse(expected, CultureInfo.InvariantCulture), TimeText.ResolveEnd(end, usual, first));
    }

    [Fact]
    public void A_zone_that_is_not_installed_is_named() =>
        Assert.Contains("Mars/Olympus is misspelled or not installed", TimeText.Advise("04:00 Mars/Olympus", Now), StringComparison.Ordinal);

    [Theory]
    [InlineData("90s", "2030-01-31T09:28:30+02:00")]
    [InlineData("1h30m", "2030-01-31T08:00:00+02:00")]
    [InlineData(" 2d ", "2030-01-29T09:30:00+02:00")]
    [InlineData("5 min ago", "2030-01-31T09:25:00+02:00")]
    [InlineData("30 s ago", "2030-01-31T09:29:30+02:00")]
    [InlineData("1 hour 30 minutes", "2030-01-31T08:00:00+02:00")]
    [InlineData("2 days ago", "2030-01-29T09:30:00+02:00")]
    [InlineData("09:00", "2030-01-31T09:00:00+02:00")]
    [InlineData("9:00:05", "2030-01-31T09:00:05+02:00")]
    [InlineData("23:00", "2030-01-30T23:00:00+02:00")]
    [InlineData("2030-01-02", "2030-01-02T00:00:00+02:00")]
    [InlineData("2030-01-02 14:00", "2030-01-02T14:00:00+02:00")]
    [InlineData("2030-01-02T14:00:01", "2030-01-02T14:00:01+02:00")]
    [InlineData("2030-01-02T14:00Z", "2030-01-02T14:00:00+00:00")]
    [InlineData("2030-01-02T14:00:00.123Z", "2030-01-02T14:00:00.123+00:00")]
    [InlineData("2030-01-02T14:00:00-05:00", "2030-01-02T14:00:00-05:00")]
    [InlineData("now", "2030-01-31T09:30:00+02:00")]
    [InlineData("2 h 5 min", "2030-01-31T07:25:00+02:00")]
    [InlineData("09:00:05.123", "2030-01-31T09:00:05.123+02:00")]
    [InlineData("07:00:05 UTC", "2030-01-31T07:00:05Z")]
    [InlineData("2030-01-02 14:00 UTC", "2030-01-02T14:00:00Z")]
    [InlineData("2030-01-02 14:00:05Z", "2030-01-02T14:00:05Z")]
    [InlineData("2030-01-02 14:00:05.123", "2030-01-02T14:00:05.123+02:00")]
    [InlineData("2030-01-02T14:00:05.1234567Z", "2030-01-02T14:00:05.1234567Z")]
    [InlineData("2030-01-02 15:00:05 (2030-01-02 14:00:05.123 UTC)", "2030-01-02T14:00:05.123Z")]
    [InlineData("31 Dec", "2029-12-31T00:00:00+02:00")]
    [InlineData("31 Jan, 23:00", "2030-01-31T23:00:00+02:00")]
    [InlineData("2 Jan", "2030-01-02T00:00:00+02:00")]
    [InlineData("2 Jan, 14:05", "2030-01-02T14:05:00+02:00")]
    [InlineData("20 Oct 2029, 14:05", "2029-10-20T14:05:00+02:00")]
    [InlineData("20 Oct 2029 14:05:07", "2029-10-20T14:05:07+02:00")]
    [InlineData("20 August 2029", "2029-08-20T00:00:00+02:00")]
    [InlineData("20300102T140005Z", "2030-01-02T14:00:05Z")]
    [InlineData("20300102T140005123Z", "2030-01-02T14:00:05.123Z")]
    [InlineData("20300102-140005", "2030-01-02T14:00:05Z")]
    [InlineData("2030-01-02T14-00-05.123", "2030-01-02T14:00:05.123Z")]
    public void A_time_is_parsed_in_every_supported_format(string text, string expected)
    {
        Assert.True(TimeText.TryParse(text, Now, out DateTimeOffset time));
        Assert.Equal(DateTimeOffset.Parse(expected, System.Globalization.CultureInfo.InvariantCulture), time);
    }

    [Fact]
    public void An_expiry_without_a_year_is_in_this_year()
    {
        Assert.True(TimeText.TryParse("31 Dec", Now, out DateTimeOffset time, isFuture: true));
        Assert.Equal(2030, time.Year);
    }

    [Fact]
    public void A_time_of_the_repeated_hour_is_refused_once_it_has_occurred_twice()
    {
        Assert.SkipUnless(TimeZoneInfo.TryFindSystemTimeZoneById("Europe/Berlin", out TimeZoneInfo? zone), "No time zone data.");
        var first = new DateTimeOffset(2030, 10, 27, 2, 30, 0, TimeSpan.FromHours(2));
        Assert.Equal(first, Assert.Single(TimeText.FindMoments("02:30", first.AddMinutes(10), zone)));

        DateTimeOffset later = first.AddHours(5);
        Assert.False(TimeText.TryParse("02:30", later, out _, zone));
        Assert.True(TimeText.TryParse("03:30", later, out _, zone));
        Assert.EndsWith(
            "2030-10-27T02:30:00+02:00 or 2030-10-27T02:30:00+01:00",
            TimeText.Advise("2030-10-27 02:30 Europe/Berlin", later),
            StringComparison.Ordinal);
        string printed = TimeText.FormatLocal(first, zone!, "yyyy-MM-dd HH:mm:ss");
        Assert.Equal(first, Assert.Single(TimeText.FindMoments(printed, later, zone)));
    }

    [Theory]
    [InlineData("1h30m", true)]
    [InlineData("14:00", false)]
    [InlineData("40", false)]
    [InlineData("", false)]
    public void Ages_are_told_from_times_and_revisions(string text, bool isAge) => Assert.Equal(isAge, TimeText.IsAge(text));

    [Theory]
    [InlineData("")]
    [InlineData("yesterday")]
    [InlineData("5")]
    [InlineData("h")]
    [InlineData("-5m")]
    [InlineData("5 ago")]
    [InlineData("5ms")]
    [InlineData("5 months ago")]
    [InlineData("24:00")]
    [InlineData("2030-01-31T24:00:00Z")]
    [InlineData("2030-01-31 24:00 UTC")]
    [InlineData("20300131T240000Z")]
    [InlineData("20300131-240000")]
    [InlineData("2030-01-31T24-00-00.000")]
    [InlineData("Thu Jan 31 24:00:00 UTC 2030")]
    [InlineData("25:00")]
    [InlineData("2030-13-01")]
    [InlineData("99999999999999999999d")]
    [InlineData("2000000000w")]
    [InlineData("30 Feb")]
    [InlineData("0001-01-01")]
    [InlineData("14:00 +99")]
    [InlineData("14:00 ../../../etc/localtime")]
    [InlineData("soon UTC)")]
    public void Texts_that_are_no_time_are_refused(string text) => Assert.False(TimeText.TryParse(text, Now, out _));
}
