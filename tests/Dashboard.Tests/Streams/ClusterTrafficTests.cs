using WebEtcd.Dashboard.Streams;
using WebEtcd.Shared.Observation;

namespace WebEtcd.Dashboard.Tests.Streams;

public sealed class ClusterTrafficTests
{
    [Fact]
    public void Rates_of_all_members_are_added_and_the_slowest_writes_count()
    {
        MemberSample[] first = [.. Enumerable.Range(0, 9).Select(second => Sample(second, puts: 10, latency: 2))];
        MemberSample[] second = [.. Enumerable.Range(0, 9).Select(second => Sample(second, puts: 5, latency: 500) with { IsKnown = second < 6 })];
        var traffic = ClusterTraffic.Of([first, second], Views.Start.AddSeconds(8));
        Assert.Equal(ClusterTraffic.Length, traffic.Writes.Count);
        Assert.Equal([double.NaN, 15, 15, 10], traffic.Writes.TakeLast(4));
        Assert.Equal([double.NaN, 200, 200, 100], traffic.Reads.TakeLast(4));
        Assert.Equal([double.NaN, 500, 500, 2], traffic.WriteMs.TakeLast(4));
    }

    [Fact]
    public void Without_writes_the_rate_is_zero_and_there_is_no_latency()
    {
        var traffic = ClusterTraffic.Of([[Sample(0, puts: 0, latency: 0)]], Views.Start);
        Assert.Equal((0, double.NaN), (traffic.Writes[^1], traffic.WriteMs[^1]));
    }

    private static MemberSample Sample(int second, double puts, double latency) =>
        new() { At = Views.Start.AddSeconds(second), IsKnown = true, PutsPerSecond = puts, RangesPerSecond = 100, PutP50Ms = latency };
}
