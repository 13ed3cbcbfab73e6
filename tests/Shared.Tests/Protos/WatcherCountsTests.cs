using Google.Protobuf;
using WebEtcd.Shared.Protos.Watchers;

namespace WebEtcd.Shared.Tests.Protos;

public sealed class WatcherCountsTests
{
    /// <summary>As released members send it: the fields 1 to 7, each with its own number as its value.</summary>
    private const string Released = "0801100218032004280530063807";

    private readonly WatcherCounts _counts =
        new() { Total = 1, Behind = 2, NotReading = 3, Sent = 4, Pending = 5, StartedLater = 6, Unaffected = 7 };

    [Fact]
    public void The_bytes_are_those_of_released_members() => Assert.Equal(Released, Convert.ToHexString(_counts.ToByteArray()));

    [Fact]
    public void A_sum_has_all_counters_and_changes_no_summand()
    {
        WatcherCounts sum = _counts.Plus(_counts);
        Assert.Equal(new() { Total = 2, Behind = 4, NotReading = 6, Sent = 8, Pending = 10, StartedLater = 12, Unaffected = 14 }, sum);
        Assert.Equal(Released, Convert.ToHexString(_counts.ToByteArray()));
    }
}
