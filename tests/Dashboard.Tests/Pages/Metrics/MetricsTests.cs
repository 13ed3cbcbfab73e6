using System.Text.Json;
using Bunit;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Time.Testing;
using WebEtcd.Dashboard.Controls;
using WebEtcd.Dashboard.Pages.Metrics;
using WebEtcd.Dashboard.Streams;
using WebEtcd.Dashboard.Tests.Rendering;

namespace WebEtcd.Dashboard.Tests.Pages.Metrics;

public sealed class MetricsTests : IAsyncDisposable
{
    private readonly DashboardContext _context = new(members: 3);

    public MetricsTests() => _context.Services.AddSingleton<TimeProvider>(new FakeTimeProvider(Views.Start));

    [Fact]
    public void Every_metric_is_drawn_for_each_member_and_can_be_read()
    {
        Sample();
        IRenderedComponent<MetricsPage> page = _context.Open<MetricsPage>("/ui/metrics?group=all");
        Assert.Equal(Metric.All.Count(metric => metric.HasChart), page.FindAll(".chart").Count);
        Assert.Equal(["infra0 46/s", "infra1 46/s", "infra2 46/s"], page.Find(".chart").QuerySelectorAll("li").Select(item => item.TextContent.Trim()));
        Assert.Contains("infra1 now 46/s, at most 46/s", page.Find(".chart svg[role=img]").GetAttribute("aria-label"), StringComparison.Ordinal);

        // The values before the first sample are unknown, and an empty value repeats the previous one.
        Assert.Equal("–" + new string('|', 59) + "46/s", page.Find(".chart").GetAttribute("data-chart")!.Split('\n')[2]);
        using var board = JsonDocument.Parse(page.Find("[data-board]").GetAttribute("data-board")!);
        Assert.Equal((5, 60), (board.RootElement.GetProperty("step").GetInt32(), board.RootElement.GetProperty("points").GetInt32()));
    }

    [Theory]
    [InlineData("", "Requests and clients", 6)]
    [InlineData("unknown", "Requests and clients", 6)]
    [InlineData("latency", "Request latency", 6)]
    [InlineData("wal", "WAL and snapshots", 6)]
    [InlineData("consensus", "Consensus", 3)]
    [InlineData("database", "Database and process", 6)]
    public void The_address_chooses_one_group(string name, string title, int charts)
    {
        IRenderedComponent<MetricsPage> page = _context.Open<MetricsPage>("/ui/metrics?group=" + name);
        Assert.Equal([title, title], page.FindAll(".metric-tabs [aria-current], .metric-group h2").Select(item => item.TextContent));
        Assert.Equal(charts, page.FindAll(".chart").Count);
    }

    [Fact]
    public void The_group_and_the_other_choices_keep_each_other()
    {
        IRenderedComponent<MetricsPage> page = _context.Open<MetricsPage>("/ui/metrics?group=wal&span=1m");
        string?[] links = [.. page.FindAll("a").Select(link => link.GetAttribute("href"))];
        Assert.Contains("ui/metrics?group=all&span=1m", links);
        Assert.Contains("ui/metrics?group=wal&span=1m&view=table", links);
        Assert.Contains("ui/metrics.csv?span=1m", links);
    }

    [Fact]
    public void One_member_or_all_together_come_by_address()
    {
        Sample();
        IRenderedComponent<MetricsPage> page = _context.Open<MetricsPage>("/ui/metrics?member=together&span=1m");
        Assert.Equal("138/s", page.Find(".chart b").TextContent);
        page = _context.Open<MetricsPage>("/ui/metrics?member=2");
        Assert.Equal("46/s", page.Find(".chart li").TextContent.Trim());
        Assert.Equal("2", page.Find(".chart .chart__line").GetAttribute("data-member"));
        page = _context.Open<MetricsPage>("/ui/metrics?member=99");
        Assert.Contains("Member not found", page.Find(".empty").TextContent, StringComparison.Ordinal);
    }

    [Fact]
    public void The_tables_hold_what_the_drawings_show()
    {
        Sample();
        IRenderedComponent<MetricsPage> page = _context.Open<MetricsPage>("/ui/metrics?group=all&view=table&span=15m");
        Assert.Equal(Metric.All.Count(metric => metric.HasChart), page.FindAll("table").Count);
        Assert.Equal(15, page.Find("tbody").QuerySelectorAll("tr").Length);
        Assert.Equal(["46/s", "46/s", "46/s"], page.Find("tbody tr").QuerySelectorAll("td").Select(cell => cell.TextContent));
        Assert.Equal(["–", "–", "–"], page.FindAll("tbody")[0].QuerySelectorAll("tr")[14].QuerySelectorAll("td").Select(cell => cell.TextContent));
    }

    [Fact]
    public void A_member_that_does_not_answer_leaves_a_gap()
    {
        _context.Observer.Publish(_context.Observer.Current.With(3, member => member with { Reachable = false }));
        Sample();
        IRenderedComponent<MetricsPage> page = _context.Open<MetricsPage>("/ui/metrics");
        Assert.Equal("infra2 –", page.FindAll(".chart li")[2].TextContent.Trim());
        Assert.Equal("", page.FindAll(".chart .chart__svg .chart__line")[2].GetAttribute("d"));
    }

    [Fact]
    public void The_history_is_bounded_and_forgets_members_that_left()
    {
        ClusterHistory history = _context.Services.GetRequiredService<ClusterHistory>();
        for (int i = 0; i < ClusterHistory.SamplesKept + 5; i++)
        {
            history.Sample();
        }

        Assert.Equal(ClusterHistory.SamplesKept, history.Of(1, int.MaxValue).Count);
        _context.Observer.Publish(_context.Observer.Current with { Members = [.. _context.Observer.Current.Members.Take(1)] });
        history.Sample();
        Assert.Empty(history.Of(2, int.MaxValue));
    }

    public ValueTask DisposeAsync() => _context.DisposeAsync();

    private void Sample() => _context.SampleASecond();
}
