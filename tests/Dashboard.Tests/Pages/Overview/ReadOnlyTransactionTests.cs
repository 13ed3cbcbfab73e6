using Bunit;
using WebEtcd.Dashboard.Pages.Overview;
using WebEtcd.Dashboard.Streams;
using WebEtcd.Dashboard.Tests.Rendering;
using WebEtcd.Shared.Observation;

namespace WebEtcd.Dashboard.Tests.Pages.Overview;

/// <summary>A member has 40 read-only transactions a second, and no other request. Earlier releases report only the sum of both kinds.</summary>
public sealed class ReadOnlyTransactionTests
{
    [Theory]
    [InlineData(false, "0", "40")]
    [InlineData(true, "40", "0")]
    public async Task The_figures_count_them_as_reads(bool isEarlierRelease, string writes, string reads)
    {
        await using DashboardContext context = new();
        TrafficView sum = new() { TxnsPerSecond = 40, TxnLatency = Views.Latency(1, 2, 3) };
        TrafficView traffic = isEarlierRelease ? sum : sum with { ReadTxnsPerSecond = 40 };
        context.Observer.Publish(context.Observer.Current.With(1, member => member with { Traffic = traffic }));
        IRenderedComponent<OverviewPage> page = context.Open<OverviewPage>("/ui");
        Assert.Equal([$"{writes} per second", $"{reads} per second"], page.FindAll(".curve__value:has(.curve__unit)").Select(value => value.TextContent));
        Assert.Equal([$"{writes} writes/s", $"{reads} reads/s"], page.FindAll(".link__label").Take(2).Select(label => label.TextContent));
        Assert.Equal(!isEarlierRelease, page.FindAll(".curve__note")[1].TextContent == "no writes now");
    }

    [Theory]
    [InlineData(false, 0, 40)]
    [InlineData(true, 40, 0)]
    public void The_curves_count_them_as_reads(bool isEarlierRelease, double writes, double reads)
    {
        SampleMeter meter = new();
        MemberSample Take(int second)
        {
            int[] counts = [0, 0, 40 * second];
            TotalsView totals = new() { Uptime = TimeSpan.FromSeconds(second), Txns = counts, ReadTxns = isEarlierRelease ? [] : counts };
            ClusterView view = Views.Cluster(1).With(1, member => member with { Traffic = new TrafficView { Totals = totals } });
            return meter.Take(view, Views.Start)[0].Sample;
        }

        var curves = ClusterTraffic.Of([[Take(1), Take(2)]], Views.Start);
        Assert.Equal((writes, reads), (curves.Writes[^1], curves.Reads[^1]));
        Assert.Equal(isEarlierRelease, curves.WriteMs[^1] > 0);
    }
}
