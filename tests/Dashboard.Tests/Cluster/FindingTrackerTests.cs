using WebEtcd.Dashboard.Cluster;
using WebEtcd.Shared.Findings;

namespace WebEtcd.Dashboard.Tests.Cluster;

public sealed class FindingTrackerTests
{
    private static readonly DateTimeOffset Start = new(2026, 3, 1, 12, 0, 0, TimeSpan.Zero);
    private readonly FindingTracker _news = new();

    [Fact]
    public void Findings_from_before_the_page_are_counted_without_a_notice()
    {
        See(0, "old");
        Assert.Equal("old; news: ", Told());
        See(2, "old", "new");
        Assert.Equal("old; news: ", Told());
        See(5, "old", "new");
        Assert.Equal("old, new; news: new", Told());
    }

    [Fact]
    public void Findings_of_a_few_seconds_are_ignored()
    {
        See(0);
        See(1, "election");
        See(3);
        See(5, "election");
        See(7, "election");
        Assert.Equal("; news: ", Told());
        See(8, "election");
        Assert.Equal("election; news: election", Told());
    }

    [Fact]
    public void A_seen_finding_gets_a_new_notice_only_after_a_long_absence()
    {
        See(0);
        See(1, "lost");
        See(4, "lost");
        _news.MarkSeen(_news.News.Single());
        Assert.Equal("lost; news: ", Told());
        See(5);
        Assert.Equal("; news: ", Told());
        See(20, "lost");
        Assert.Equal("lost; news: ", Told());
        See(50);
        See(60, "lost");
        See(63, "lost");
        Assert.Equal("lost; news: lost", Told());
    }

    [Fact]
    public void Notices_are_limited_and_leave_out_advice()
    {
        See(0);
        Finding advice = Of("advice") with { Level = FindingLevel.Advice };
        _news.Update([Of("a"), Of("b"), Of("c"), Of("d"), advice], Start.AddSeconds(1));
        _news.Update([Of("a"), Of("b"), Of("c"), Of("d"), advice], Start.AddSeconds(4));
        Assert.Equal("a, b, c, d; news: a, b, c", Told());
        _news.MarkSeen(Of("b"));
        Assert.Equal("a, b, c, d; news: a, c, d", Told());
    }

    private void See(int second, params string[] titles) => _news.Update(titles.Select(Of), Start.AddSeconds(second));

    private string Told() => $"{Titles(_news.Current)}; news: {Titles(_news.News)}";

    private static string Titles(IEnumerable<Finding> findings) => string.Join(", ", findings.Select(finding => finding.Title));

    private static Finding Of(string title) => new(FindingLevel.Warning, FindingCodes.MemberUnreachable, title, "", "") { Subject = title };
}
