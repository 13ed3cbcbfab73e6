using AngleSharp.Dom;
using Bunit;
using WebEtcd.Dashboard.Controls;
using WebEtcd.Dashboard.Pages.RaftLog;
using WebEtcd.Dashboard.Tests.Rendering;
using WebEtcd.Shared.Errors;

namespace WebEtcd.Dashboard.Tests.Pages.RaftLog;

public sealed class RaftLogTests : IAsyncDisposable
{
    private readonly DashboardContext _context = new(3);

    [Fact]
    public void The_end_of_the_log_is_shown_with_what_each_entry_asks_for()
    {
        IRenderedComponent<RaftPage> page = _context.Open<RaftPage>("/ui/raft");
        IReadOnlyList<IElement> rows = page.FindAll(".table--log tbody tr");
        Assert.Equal(50, rows.Count);
        Assert.Equal(["stored", "stored", "committed", "committed", "applied"], rows.Take(5).Select(row => row.QuerySelector(".tag")!.TextContent));
        IElement put = rows.Single(row => row.QuerySelector(".log__index")!.TextContent == "1200");
        Assert.Equal("put", put.QuerySelector(".log__kind")!.TextContent);
        Assert.Contains("/config/app/database", put.TextContent, StringComparison.Ordinal);
        Assert.Contains("value of 512 B", put.TextContent, StringComparison.Ordinal);
        Assert.Matches("alice\\s*through infra0", put.QuerySelector(".log__from")!.TextContent);
        IElement delete = rows.Single(row => row.QuerySelector(".log__index")!.TextContent == "1201");
        Assert.Contains("/jobs/", delete.TextContent, StringComparison.Ordinal);
        Assert.Contains("(prefix)", delete.TextContent, StringComparison.Ordinal);
        Assert.Contains("<b>viewer</b>", rows.First(row => row.TextContent.Contains("permit", StringComparison.Ordinal)).TextContent, StringComparison.Ordinal);
        Assert.Contains("2 entries wait for a quorum, 2 entries are committed and not applied yet.", page.Find(".log-sentence").TextContent, StringComparison.Ordinal);
        Assert.Equal("1000", page.FindAll(".facts .fact").Single(fact => fact.TextContent.Contains("Compacted", StringComparison.Ordinal)).QuerySelector("dd")!.TextContent);
    }

    [Fact]
    public void A_follower_with_all_entries_is_neither_ahead_of_the_leader_nor_behind_it()
    {
        _context.Observer.Publish(_context.Observer.Current
            .With(1, member => member with { Raft = member.Raft with { Progress = [member.Raft.Progress[2] with { Match = 1202 }] } })
            .With(3, member => member with { Raft = member.Raft with { AppliedIndex = 1210, CommitIndex = 1210, LastIndex = 1210 } }));
        IRenderedComponent<RaftPage> page = _context.Open<RaftPage>("/ui/raft");
        Assert.Equal("2 entries not confirmed yet, at 1204", page.FindAll(".lane__words")[2].TextContent);
    }

    [Fact]
    [Trait(Gate.Trait, Gate.Only)]
    public void Following_shows_new_entries_and_counts_skipped_ones()
    {
        IRenderedComponent<RaftPage> page = _context.Open<RaftPage>("/ui/raft");
        _context.Log.Grow(80);
        _context.Observer.Publish(_context.Observer.Current);
        page.WaitForAssertion(() => Assert.Equal("1284", page.Find(".log__index").TextContent), DashboardContext.Patience);
        Assert.Contains("30 skipped", page.Find(".watch-bar__numbers").TextContent, StringComparison.Ordinal);
        Assert.Contains("ui/raft?at=1284", page.Markup, StringComparison.Ordinal);
    }

    [Fact]
    public void A_page_at_an_index_stays_and_links_to_older_and_newer_entries()
    {
        IRenderedComponent<RaftPage> page = _context.Open<RaftPage>("/ui/raft?at=1100");
        Assert.Equal("1100", page.Find(".log__index").TextContent);
        Assert.Equal(["ui/raft?at=1150", "ui/raft?at=1050", "ui/raft?at=1050"], page.FindAll(".pager a").Select(link => link.GetAttribute("href")));
        Assert.Contains("Paused at entry 1100", page.Find(".watch-bar__state").TextContent, StringComparison.Ordinal);
        page.Find("input[name=at]").Change("nothing");
        page.Find(".log-jump").Submit();
        Assert.Contains("whole number", page.Find("[role=alert]").TextContent, StringComparison.Ordinal);
        page.Find("input[name=at]").Change("1010");
        page.Find(".log-jump").Submit();
        page.WaitForAssertion(() => Assert.Equal("1010", page.Find(".log__index").TextContent), DashboardContext.Patience);
    }

    [Theory]
    [InlineData(7, "These entries have been removed")]
    [InlineData(9999, "There is no such entry yet")]
    public void A_missing_index_is_explained(int at, string title) =>
        Assert.Equal(title, _context.Open<RaftPage>($"/ui/raft?at={at}").Find(".empty__title").TextContent);

    [Fact]
    public void The_position_of_each_member_is_drawn_and_in_a_table()
    {
        _context.Observer.Publish(_context.Observer.Current
            .With(1, member => member with { Raft = member.Raft with { Progress = [.. member.Raft.Progress.Select(item => item.MemberId == 3 ? item with { Match = 1104, Next = 1105 } : item)] } })
            .With(3, member => member with { Raft = member.Raft with { AppliedIndex = 1100, CommitIndex = 1104, LastIndex = 1104 } }));
        IRenderedComponent<RaftPage> page = _context.Open<RaftPage>("/ui/raft");
        Assert.Equal(
            ["leader, at 1204", "caught up, at 1204", "100 entries behind the leader, applied 1100 of 1104 committed, last 1104"],
            page.FindAll(".lane__words").Select(words => words.TextContent));
        Assert.Equal(2, page.FindAll(".lane__plot .lane__match").Count);
        Assert.Equal(["infra2", "follower", "replicate", "1104", "1105", "1100"], page.FindAll(".twin tbody tr")[2].Children.Take(6).Select(cell => cell.TextContent.Trim()));
    }

    [Fact]
    [Trait(Gate.Trait, Gate.Only)]
    public async Task A_refused_user_gets_the_reason()
    {
        _context.Log.Failure = EtcdErrors.PermissionDenied;
        IRenderedComponent<RaftPage> page = _context.Open<RaftPage>("/ui/raft");
        Assert.Contains("you need the root role", page.Find("[role=alert]").TextContent, StringComparison.Ordinal);
        Assert.Empty(page.FindAll(".table--log"));

        // One step, because the page also retries by itself, which removes the button.
        await page.InvokeAsync(() =>
        {
            _context.Log.Failure = null;
            page.FindAll("button").Single(button => button.TextContent == "Try again").Click();
        });
        page.WaitForAssertion(() => Assert.NotEmpty(page.FindAll(".table--log")), DashboardContext.Patience);
    }

    public ValueTask DisposeAsync() => _context.DisposeAsync();
}
