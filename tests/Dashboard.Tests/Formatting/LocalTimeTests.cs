using WebEtcd.Dashboard.Controls;
using WebEtcd.Dashboard.Tests.Rendering;
using WebEtcd.Logic.Formatting;

namespace WebEtcd.Dashboard.Tests.Formatting;

public sealed class LocalTimeTests
{
    private static readonly DateTimeOffset Now = new(2026, 12, 22, 13, 5, 7, TimeSpan.Zero);

    [Theory]
    [InlineData("60:Europe/Berlin", "14:05:07")]
    [InlineData("-210:", "09:35:07")]
    [InlineData("330", "18:35:07")]
    [InlineData("60:No/Such_Zone", "14:05:07")]
    [InlineData("60:Europe", "14:05:07")]
    [InlineData("60:../../../dev/zero", "14:05:07")]
    [InlineData("60:/dev/zero", "14:05:07")]
    [InlineData("99999:", "13:05:07")]
    [InlineData("junk", "13:05:07")]
    [InlineData("", "13:05:07")]
    [InlineData(null, "13:05:07")]
    public void The_cookie_decides_the_time_zone(string? cookie, string shown) => Assert.Equal(shown, LocalTime.Of(cookie).Clock(Now, Now));

    [Theory]
    [InlineData("2026-12-22T00:30:00Z", "01:30:00")]
    [InlineData("2026-12-21T23:30:00Z", "00:30:00")]
    [InlineData("2026-12-21T22:30:00Z", "21 Dec, 23:30")]
    [InlineData("2026-07-01T12:00:00Z", "1 Jul, 14:00")]
    [InlineData("2025-12-31T12:00:00Z", "31 Dec 2025, 13:00")]
    public void Other_days_are_named(string moment, string shown)
    {
        Assert.SkipUnless(HasZoneData, "This machine has no data of time zones.");
        Assert.Equal(shown, Berlin.Clock(DateTimeOffset.Parse(moment, System.Globalization.CultureInfo.InvariantCulture), Now));
    }

    [Theory]
    [InlineData("14:00", "2026-12-22T13:00Z", "14:00")]
    [InlineData("14:30", "2026-12-21T13:30Z", "2026-12-21 14:30")]
    [InlineData("2026-07-01 14:00", "2026-07-01T12:00Z", "2026-07-01 14:00")]
    [InlineData("2026-12-20", "2026-12-19T23:00Z", "2026-12-20 00:00")]
    [InlineData("9:00:05", "2026-12-22T08:00:05Z", "09:00:05")]
    [InlineData("2026-12-22T10:00Z", "2026-12-22T10:00Z", "11:00")]
    [InlineData("2026-10-25 02:30", "2026-10-25 02:30 Europe/Berlin", "2026-10-25 02:30 Europe/Berlin")]
    [InlineData("2026-10-25 02:30+02:00", "2026-10-25T00:30Z", "2026-10-25 02:30+02:00")]
    [InlineData("1h", "1h", "1h")]
    [InlineData("40", "40", "40")]
    [InlineData(" soon ", "soon", "soon")]
    [InlineData("", "", "")]
    public void Typed_times_are_local_and_addresses_contain_UTC(string typed, string address, string shown)
    {
        Assert.SkipUnless(HasZoneData, "This machine has no data of time zones.");
        Assert.Equal((address, shown), (Berlin.ToAddress(typed, Now), Berlin.ToInput(address, Now)));
    }

    [Fact]
    public void Shared_addresses_without_a_zone_are_UTC()
    {
        Assert.SkipUnless(HasZoneData, "This machine has no data of time zones.");
        Assert.Equal("11:00", Berlin.ToInput("2026-12-22T10:00:00", Now));
        Assert.Equal("11:00", Berlin.ToInput("10:00", Now));
    }

    [Fact]
    public async Task Pages_show_the_local_time_and_UTC_in_the_title()
    {
        await using DashboardContext context = new() { TimeZone = "60:" };
        AngleSharp.Dom.IElement time = context.Render<Moment>(moment => moment.Add(m => m.At, Now.AddMinutes(-12)).Add(m => m.Now, Now).Add(m => m.ShowsTime, true)).Find("time");
        Assert.Contains("12 min ago", time.TextContent, StringComparison.Ordinal);
        Assert.Contains("13:53:07", time.TextContent, StringComparison.Ordinal);
        Assert.Equal("2026-12-22 13:53:07 (2026-12-22 12:53:07.000 UTC)", time.GetAttribute("title"));
    }

    // Small containers have no data of time zones.
    private static bool HasZoneData => TimeZoneInfo.TryFindSystemTimeZoneById("Europe/Berlin", out _);

    private static LocalTime Berlin => LocalTime.Of("60:Europe/Berlin");
}
