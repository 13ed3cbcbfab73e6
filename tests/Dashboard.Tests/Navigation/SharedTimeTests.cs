using WebEtcd.Dashboard.Navigation;

namespace WebEtcd.Dashboard.Tests.Navigation;

public sealed class SharedTimeTests
{
    [Theory]
    [InlineData("ui/logs", "ui/metrics?member=2&span=1h&until=2026-03-01T10:00", "ui/logs?span=1h&until=2026-03-01T10%3A00")]
    [InlineData("ui/cluster", "ui/logs?span=1d", "ui/cluster?span=1d")]
    [InlineData("ui/metrics", "ui/metrics?span=1h", "ui/metrics")]
    [InlineData("ui/keys", "ui/metrics?span=1h", "ui/keys")]
    [InlineData("ui/logs", "ui/changes?until=1h", "ui/logs")]
    [InlineData("ui/logs", "ui/metrics", "ui/logs")]
    public void The_time_range_is_kept_between_pages_that_have_one(string link, string current, string expected) => Assert.Equal(expected, SharedTime.Carry(link, current));
}
