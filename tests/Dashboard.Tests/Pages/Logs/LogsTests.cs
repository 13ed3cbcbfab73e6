using Bunit;
using WebEtcd.Dashboard.Calls;
using WebEtcd.Dashboard.Controls;
using WebEtcd.Dashboard.Pages.Logs;
using WebEtcd.Dashboard.Tests.Rendering;
using WebEtcd.Shared.Errors;
using WebEtcd.Shared.Services;

namespace WebEtcd.Dashboard.Tests.Pages.Logs;

public sealed class LogsTests : IAsyncDisposable
{
    private readonly DashboardContext _context = new();

    [Fact]
    public void Lines_are_newest_first_filtered_and_open_to_their_parts()
    {
        _context.Logs.Write(NodeLogLevel.Info, "Log segment 2 started");
        _context.Logs.Write(NodeLogLevel.Error, "A sync failed", "System.IO.IOException: no space\n   at Here", ("Segment", "2"));
        _context.Logs.Write(NodeLogLevel.Warn, "<b>slow</b>");
        IRenderedComponent<LogsPage> page = _context.Open<LogsPage>("/ui/logs");
        Assert.Equal(["warn", "error", "info"], page.FindAll(".log__head .tag").Select(tag => tag.TextContent));
        Assert.Contains("&lt;b&gt;slow", page.Markup, StringComparison.Ordinal);
        Assert.Contains("Segment", page.FindAll(".log__facts")[1].TextContent, StringComparison.Ordinal);
        Assert.Contains("at Here", page.Find("pre").TextContent, StringComparison.Ordinal);
        page = _context.Open<LogsPage>("/ui/logs?level=warn&text=SYNC");
        Assert.Equal("A sync failed System.IO.IOException: no space", page.Find(".log__text").TextContent);
        Assert.Single(page.FindAll(".log__item"));
        page = _context.Open<LogsPage>("/ui/logs?text=nothing");
        Assert.Contains("None of the last 3 lines", page.Find(".empty").TextContent, StringComparison.Ordinal);
    }

    [Fact]
    [Trait(Gate.Trait, Gate.Only)]
    public void New_lines_are_followed_until_the_page_is_paused()
    {
        _context.Logs.Write(NodeLogLevel.Info, "one");
        IRenderedComponent<LogsPage> page = _context.Open<LogsPage>("/ui/logs");
        _context.Logs.Write(NodeLogLevel.Info, "two");
        page.WaitForAssertion(() => Assert.Equal(2, page.FindAll(".log__item").Count), DashboardContext.Patience);
        page.FindAll("button").Single(button => button.TextContent == "Pause").Click();
        page.WaitForAssertion(() => Assert.Equal("Paused", page.Find(".live").TextContent), DashboardContext.Patience);
        _context.Logs.Write(NodeLogLevel.Info, "three");
        page.WaitForAssertion(() => Assert.Contains("1 line since", page.Find(".log-note").TextContent, StringComparison.Ordinal), DashboardContext.Patience);
        Assert.Equal(2, page.FindAll(".log__item").Count);
        page.FindAll("button").Single(button => button.TextContent == "Resume").Click();
        page.WaitForAssertion(() => Assert.Equal(3, page.FindAll(".log__item").Count), DashboardContext.Patience);
    }

    [Fact]
    public void The_level_is_changed_on_the_page()
    {
        IRenderedComponent<LogsPage> page = _context.Open<LogsPage>("/ui/logs");
        Assert.Equal("info", page.Find("select[name=least]").GetAttribute("value"));
        page.Find("select[name=least]").Change("debug");
        page.WaitForAssertion(() => Assert.Equal(NodeLogLevel.Debug, _context.Logs.Least), DashboardContext.Patience);
        page.WaitForAssertion(() => Assert.Contains("now logs at level debug", page.Find(".notice").TextContent, StringComparison.Ordinal), DashboardContext.Patience);
    }

    [Fact]
    public async Task Lines_of_all_members_have_their_name_and_a_member_can_be_chosen()
    {
        await using DashboardContext context = new(members: 3);
        context.Logs.Run = 1;
        context.Logs.Write(NodeLogLevel.Info, "one");
        context.Logs.Member = 2;
        context.Logs.Run = 7;
        context.Logs.Write(NodeLogLevel.Info, "two");
        context.Logs.Member = 1;
        context.Logs.Run = 2;
        context.Logs.Write(NodeLogLevel.Info, "three");
        context.Logs.Missing.Add(new MemberLog(2, MemberLogState.Unreachable));
        context.Logs.Missing.Add(new MemberLog(3, MemberLogState.Unreachable));
        IRenderedComponent<LogsPage> page = context.Open<LogsPage>("/ui/logs");
        Assert.Equal(["infra0", "infra1", "infra0"], page.FindAll(".log__head .member").Select(name => name.TextContent));
        Assert.Equal(["1", "2", "1"], page.FindAll(".log__head .member").Select(name => name.GetAttribute("data-member")));
        Assert.Equal("infra0 restarted", page.Find(".log__break--restart").TextContent);
        Assert.Equal("Missing: infra1, infra2: no answer", page.Find(".log-note__missing").TextContent);
        Assert.Equal("ui/logs?member=2", page.FindAll("nav[aria-label=Members] a")[2].GetAttribute("href"));
        page = context.Open<LogsPage>("/ui/logs?member=2");
        Assert.Equal(2UL, context.Logs.AskedCluster?.MemberId);
        Assert.Equal("two", page.Find(".log__text").TextContent.Trim());
    }

    [Fact]
    public void It_is_for_root()
    {
        _context.Logs.Refusal = EtcdErrors.PermissionDenied;
        IRenderedComponent<LogsPage> page = _context.Open<LogsPage>("/ui/logs");
        Assert.Contains("Only root can read the log.", page.Find("[role=alert]").TextContent, StringComparison.Ordinal);
        Assert.Empty(page.FindAll(".log"));
    }

    [Fact]
    public async Task A_read_only_dashboard_does_not_change_the_level()
    {
        await using DashboardContext context = new(switches: new DashboardRestrictions { IsReadOnly = true });
        IRenderedComponent<LogsPage> page = context.Open<LogsPage>("/ui/logs");
        Assert.True(page.Find("select[name=least]").HasAttribute("disabled"));
        await page.Find("select[name=least]").ChangeAsync(new Microsoft.AspNetCore.Components.ChangeEventArgs { Value = "debug" });
        Assert.Equal(NodeLogLevel.Info, context.Logs.Least);
    }

    public ValueTask DisposeAsync() => _context.DisposeAsync();
}
