using AngleSharp.Dom;
using Bunit;
using Microsoft.Extensions.DependencyInjection;
using WebEtcd.Dashboard.Controls;
using WebEtcd.Dashboard.Layout;
using WebEtcd.Dashboard.Pages.Playground;
using WebEtcd.Dashboard.Tests.Fakes;
using WebEtcd.Dashboard.Tests.Rendering;
using WebEtcd.Shared.Services;

namespace WebEtcd.Dashboard.Tests.Pages.Playground;

public sealed class PlaygroundTests : IAsyncDisposable
{
    private readonly DashboardContext _context = new(members: 3);
    private readonly FakePlayground _playground = new();

    [Fact]
    public void A_node_outside_a_playground_has_no_bar_and_says_how_to_start_one()
    {
        Assert.Empty(_context.Render<PlaygroundBar>().Markup.Trim());
        Assert.Contains("webetcd playground --first-port 2479", _context.Open<PlaygroundPage>("/ui/playground").Find(".command").TextContent, StringComparison.Ordinal);
        Assert.DoesNotContain(PageDirectory.Of(_context.Services), page => page.Name == "Playground");
    }

    [Fact]
    public void The_bar_kills_and_restarts_nodes_and_shows_their_state()
    {
        IRenderedComponent<PlaygroundBar> bar = OpenBar();
        Assert.Equal(["leader", "follower", "follower"], Words(bar));
        Assert.Contains("here", bar.FindAll(".playbar__name")[0].TextContent, StringComparison.Ordinal);
        bar.Find("[aria-label='Kill infra0']").Click();
        bar.WaitForAssertion(() => Assert.Equal("killed", Words(bar)[0]), DashboardContext.Patience);
        Assert.Equal("Kill 1 0 0", bar.Find("[role=status]").TextContent);
        bar.Find("[aria-label='Restart infra0']").Click();
        bar.WaitForAssertion(() => Assert.Equal("leader", Words(bar)[0]), DashboardContext.Patience);
    }

    [Fact]
    public void The_list_of_events_can_be_scrolled_by_keyboard()
    {
        OpenBar().Find("[aria-label='Kill infra1']").Click();
        IRenderedComponent<PlaygroundPage> page = _context.Open<PlaygroundPage>("/ui/playground");
        page.WaitForAssertion(() => Assert.Equal("0", page.Find(".play__notes").GetAttribute("tabindex")), DashboardContext.Patience);
    }

    [Fact]
    public void Only_root_gets_the_bar()
    {
        _context.Services.AddSingleton<ICallerService>(new FakeCallers { AnybodyIs = "ann", AllAreRoot = false });
        Assert.Empty(OpenBar().Markup.Trim());
    }

    [Fact]
    public void The_page_prepares_to_move_when_its_own_node_is_paused()
    {
        IRenderedComponent<PlaygroundBar> bar = OpenBar();
        bar.Find("[aria-label='Pause infra1']").Click();
        bar.WaitForAssertion(() => Assert.Equal("paused", Words(bar)[1]), DashboardContext.Patience);
        Assert.DoesNotContain(_context.JSInterop.Invocations, call => call.Identifier == "webetcd.expectLoss");
        bar.Find("[aria-label='Pause infra0']").Click();
        bar.WaitForAssertion(() => Assert.Equal("paused", Words(bar)[0]), DashboardContext.Patience);
        Assert.Contains(_context.JSInterop.Invocations, call => call.Identifier == "webetcd.expectLoss");
    }

    [Fact]
    public void The_last_running_node_cannot_be_killed()
    {
        IRenderedComponent<PlaygroundBar> bar = OpenBar();
        bar.Find("[aria-label='Kill infra1']").Click();
        bar.WaitForAssertion(() => Assert.Equal("killed", Words(bar)[1]), DashboardContext.Patience);
        bar.Find("[aria-label='Pause infra2']").Click();
        bar.WaitForAssertion(() => Assert.True(bar.Find("[aria-label='Kill infra0']").HasAttribute("disabled")), DashboardContext.Patience);
        Assert.Contains("last running node", bar.Find("[aria-label='Kill infra0']").GetAttribute("title"), StringComparison.Ordinal);
    }

    [Fact]
    public void The_page_cuts_links_slows_disks_and_writes()
    {
        _context.Services.AddSingleton<IPlaygroundService>(_playground);
        IRenderedComponent<PlaygroundPage> page = _context.Open<PlaygroundPage>("/ui/playground");
        Choice(page, "Link between infra0 and infra2", "infra2 → infra0 cut").Click();
        page.WaitForAssertion(() => Assert.Equal("true", Choice(page, "Link between infra0 and infra2", "infra2 → infra0 cut").GetAttribute("aria-pressed")), DashboardContext.Patience);
        Choice(page, "Disk of infra1", "+100 ms").Click();
        page.WaitForAssertion(() => Assert.Equal("true", Choice(page, "Disk of infra1", "+100 ms").GetAttribute("aria-pressed")), DashboardContext.Patience);
        Choice(page, "Values a second", "50 a second").Click();
        page.WaitForAssertion(() => Assert.Equal("true", Choice(page, "Values a second", "50 a second").GetAttribute("aria-pressed")), DashboardContext.Patience);
        page.FindAll("button").Single(button => button.TextContent == "Heal all links").Click();
        page.WaitForAssertion(() => Assert.Equal("true", Choice(page, "Link between infra0 and infra2", "Connected").GetAttribute("aria-pressed")), DashboardContext.Patience);
        Assert.Equal(
            [new Experiment(ExperimentKind.CutOneWay, 3, 1), new Experiment(ExperimentKind.Slow, 2, Amount: 100), new Experiment(ExperimentKind.Traffic, Amount: 50), new Experiment(ExperimentKind.Heal)],
            _playground.Done);
        Assert.Equal(4, page.FindAll(".play__notes li").Count);
    }

    [Fact]
    public void A_click_on_a_link_in_the_drawing_cuts_it_and_another_one_connects_it()
    {
        _context.Services.AddSingleton<IPlaygroundService>(_playground);
        IRenderedComponent<PlaygroundPage> page = _context.Open<PlaygroundPage>("/ui/playground");
        page.Find("[aria-label='Cut the link between infra0 and infra1']").Click();
        page.WaitForAssertion(() => Assert.Equal("cut", page.Find(".link[data-state=broken] .link__label").TextContent), DashboardContext.Patience);
        page.Find("[aria-label='Cut the link between infra0 and infra1'][aria-pressed=true]").Click();
        page.WaitForAssertion(() => Assert.Empty(page.FindAll(".link[data-state=broken]")), DashboardContext.Patience);
        Assert.Equal([new Experiment(ExperimentKind.Cut, 1, 2), new Experiment(ExperimentKind.Heal, 1, 2)], _playground.Done);
    }

    [Fact]
    public void The_drawing_shows_experiments_at_once()
    {
        _context.Services.AddSingleton<IPlaygroundService>(_playground);
        IRenderedComponent<PlaygroundPage> page = _context.Open<PlaygroundPage>("/ui/playground");
        Choice(page, "Disk of infra1", "+500 ms").Click();
        page.WaitForAssertion(() => Assert.Contains("disk +500 ms", page.Find(".topology").TextContent, StringComparison.Ordinal), DashboardContext.Patience);
        page.Find("[aria-label='Pause infra2']").Click();
        page.WaitForAssertion(() => Assert.Equal("paused", page.FindAll(".node__role")[2].TextContent), DashboardContext.Patience);
    }

    [Fact]
    public void The_page_says_when_the_playground_process_is_missing()
    {
        _playground.IsGone = true;
        _context.Services.AddSingleton<IPlaygroundService>(_playground);
        Assert.Contains("does not answer", _context.Open<PlaygroundPage>("/ui/playground").Find("[role=alert]").TextContent, StringComparison.Ordinal);
    }

    public ValueTask DisposeAsync() => _context.DisposeAsync();

    private IRenderedComponent<PlaygroundBar> OpenBar()
    {
        _context.Services.AddSingleton<IPlaygroundService>(_playground);
        return _context.Render<PlaygroundBar>();
    }

    private static string[] Words(IRenderedComponent<PlaygroundBar> bar) => [.. bar.FindAll(".badge").Select(badge => badge.TextContent)];

    private static IElement Choice(IRenderedComponent<PlaygroundPage> page, string group, string name) =>
        page.FindAll($"[aria-label='{group}'] button").Single(button => button.TextContent == name);
}
