using WebEtcd.Shared.Foundation;

namespace WebEtcd.Node.Tests.Foundation;

public sealed class WallClockTests
{
    [Theory]
    [InlineData(0, false)]
    [InlineData(4, false)]
    [InlineData(5, true)]
    [InlineData(-4, false)]
    [InlineData(-365 * 86_400, true)]
    public void Repeated_work_is_due_after_its_interval_and_after_the_clock_was_set_back(int secondsLater, bool isDue)
    {
        DateTimeOffset since = DateTimeOffset.UnixEpoch.AddYears(50);
        Assert.Equal(isDue, WallClock.HasPassed(TimeSpan.FromSeconds(5), since, since.AddSeconds(secondsLater)));
    }
}
