using AngleSharp.Dom;
using Bunit;
using Microsoft.Extensions.DependencyInjection;
using WebEtcd.Dashboard.Calls;
using WebEtcd.Dashboard.Controls;
using WebEtcd.Dashboard.Layout;
using WebEtcd.Dashboard.Pages.Cluster;
using WebEtcd.Dashboard.Pages.Playground;
using WebEtcd.Dashboard.Tests.Fakes;
using WebEtcd.Dashboard.Tests.Rendering;
using WebEtcd.Shared.Observation;
using WebEtcd.Shared.Services;

namespace WebEtcd.Dashboard.Tests.Pages.Playground;

public sealed class PlaygroundTests : IAsyncDisposable
{
    private readonly DashboardContext _context = new(members: 3);
    private readonly FakePlayground _playground = new();

    [Fact]
    public void A_node_outside_a_playground_has_no_bar_and_no_experiments()
    {
        Assert.Empty(_context.Render<PlaygroundBar>().Markup.Trim());
        Assert.Empty(_context.Open<ClusterPage>("/ui/cluster?member=infra1").FindAll("[data-experiment]"));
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
    public void Killing_the_leader_is_the_only_primary_button()
    {
        _context.Services.AddSingleton<IPlaygroundService>(_playground);
        IRenderedComponent<ClusterPage> page = _context.Open<ClusterPage>("/ui/cluster");
        Assert.Equal("Kill the leader", Assert.Single(page.FindAll(".button--primary")).TextContent);
    }

    [Fact]
    public void Only_root_gets_experiments()
    {
        _context.Services.AddSingleton<ICallerService>(new FakeCallers { AnybodyIs = "ann", AllAreRoot = false });
        Assert.Empty(OpenBar().Markup.Trim());
        Assert.Empty(_context.Open<ClusterPage>("/ui/cluster?member=infra1").FindAll("[data-experiment]"));
    }

    [Fact]
    [Trait(Gate.Trait, Gate.Only)]
    public void A_user_who_loses_the_role_root_is_refused_and_then_loses_the_buttons()
    {
        FakeCallers callers = new() { AnybodyIs = "ann" };
        (_context.Access.IsEnabled, _context.Access.Caller) = (true, "ann");
        _context.Services.AddSingleton<ICallerService>(callers);
        IRenderedComponent<PlaygroundBar> bar = OpenBar();
        callers.AllAreRoot = false;
        bar.Find("[aria-label='Kill infra1']").Click();
        bar.WaitForAssertion(() => Assert.Equal(PageServices.RootOnly, bar.Find("[role=status]").TextContent), DashboardContext.Patience);
        Assert.Empty(_playground.Done);

        // The menu reads the rights for all parts of the page.
        _context.Render<NavMenu>();
        bar.WaitForAssertion(() => Assert.Empty(bar.Markup.Trim()), DashboardContext.Patience);
    }

    [Fact]
    [Trait(Gate.Trait, Gate.Only)]
    public void The_open_page_Cluster_follows_the_role_root()
    {
        FakeCallers callers = new() { AnybodyIs = "ann" };
        (_context.Access.IsEnabled, _context.Access.Caller) = (true, "ann");
        _context.Services.AddSingleton<ICallerService>(callers).AddSingleton<IPlaygroundService>(_playground);
        IRenderedComponent<ClusterPage> page = _context.Open<ClusterPage>("/ui/cluster");
        callers.AllAreRoot = false;
        page.Find("[aria-label='Cut the link between infra0 and infra1']").Click();
        page.WaitForAssertion(() => Assert.Equal(PageServices.RootOnly, page.Find(".result--pinned").TextContent.Trim()), DashboardContext.Patience);
        Assert.Empty(_playground.Done);

        _context.Render<NavMenu>();
        page.WaitForAssertion(() => Assert.Empty(page.FindAll("[data-experiment], .page-head a.button")), DashboardContext.Patience);
        callers.AllAreRoot = true;
        _context.Render<NavMenu>();
        page.WaitForAssertion(() => Assert.NotEmpty(page.FindAll("[data-experiment]")), DashboardContext.Patience);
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
        IRenderedComponent<ClusterPage> page = _context.Open<ClusterPage>("/ui/cluster?member=infra0");
        Choice(page, "Link between infra0 and infra2", "infra2 → infra0 cut").Click();
        page.WaitForAssertion(() => Assert.Equal("true", Choice(page, "Link between infra0 and infra2", "infra2 → infra0 cut").GetAttribute("aria-pressed")), DashboardContext.Patience);
        Choice(page, "Disk of infra0", "+100 ms").Click();
        page.WaitForAssertion(() => Assert.Equal("true", Choice(page, "Disk of infra0", "+100 ms").GetAttribute("aria-pressed")), DashboardContext.Patience);
        page = _context.Open<ClusterPage>("/ui/cluster");
        Choice(page, "Writes per second", "50 per second").Click();
        page.WaitForAssertion(() => Assert.Equal("true", Choice(page, "Writes per second", "50 per second").GetAttribute("aria-pressed")), DashboardContext.Patience);
        page.FindAll("button").Single(button => button.TextContent == "Repair everything").Click();
        page.WaitForAssertion(() => Assert.Empty(page.FindAll(".link[data-state=broken]")), DashboardContext.Patience);
        page.WaitForAssertion(() => Assert.Equal(5, page.FindAll(".lessons__notes li").Count));
        Assert.Equal(
            [
                new Experiment(ExperimentKind.CutOneWay, 3, 1), new Experiment(ExperimentKind.Slow, 1, Amount: 100),
                new Experiment(ExperimentKind.Traffic, Amount: 50), new Experiment(ExperimentKind.Heal), new Experiment(ExperimentKind.Slow, 1),
            ],
            _playground.Done);
    }

    [Fact]
    public void A_slow_link_is_marked_and_repaired()
    {
        const string Link = "Link between infra0 and infra2";
        _context.Services.AddSingleton<IPlaygroundService>(_playground);
        IRenderedComponent<ClusterPage> page = _context.Open<ClusterPage>("/ui/cluster?member=infra0");
        Choice(page, Link, "Slow").Click();
        page.WaitForAssertion(() => Assert.Equal("true", Choice(page, Link, "Slow").GetAttribute("aria-pressed")), DashboardContext.Patience);
        Assert.Equal("false", Choice(page, Link, "Works").GetAttribute("aria-pressed"));
        Assert.Single(page.FindAll("[data-slow] .link__label"), label => label.TextContent.StartsWith("slow", StringComparison.Ordinal));
        page.FindAll("button").Single(button => button.TextContent == "Repair everything").Click();
        page.WaitForAssertion(() => Assert.Equal("true", Choice(page, Link, "Works").GetAttribute("aria-pressed")), DashboardContext.Patience);
        Assert.Equal([new Experiment(ExperimentKind.SlowLink, 1, 3, 200), new Experiment(ExperimentKind.Heal)], _playground.Done);
    }

    [Fact]
    public void A_click_on_a_link_in_the_drawing_cuts_it_and_another_one_connects_it()
    {
        _context.Services.AddSingleton<IPlaygroundService>(_playground);
        IRenderedComponent<ClusterPage> page = _context.Open<ClusterPage>("/ui/cluster");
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
        IRenderedComponent<ClusterPage> page = _context.Open<ClusterPage>("/ui/cluster?member=infra2");
        Choice(page, "Disk of infra2", "+500 ms").Click();
        page.WaitForAssertion(() => Assert.Contains("disk +500 ms", page.Find(".topology").TextContent, StringComparison.Ordinal), DashboardContext.Patience);
        page.Find("[aria-label='Pause infra2']").Click();
        page.WaitForAssertion(() => Assert.Equal("paused", page.FindAll(".node__role")[2].TextContent), DashboardContext.Patience);
    }

    [Fact]
    public void A_serving_node_that_is_cut_off_draws_the_others_as_they_are()
    {
        ClusterView before = _context.Observer.Current;
        _context.Observer.Publish(before.With(2, member => member with { Reachable = false }).With(3, member => member with { Reachable = false }));
        RaftView elected = new() { Role = "leader", LeaderId = 2, Term = before.Members[0].Raft.Term + 1 };
        _playground.Change(view => view with
        {
            Nodes =
            [
                view.Nodes[0],
                view.Nodes[1] with { Member = before.Members[1] with { Raft = elected } },
                view.Nodes[2] with { Member = before.Members[2] with { Raft = elected with { Role = "follower" } } },
            ],
            Cuts = [new(1, 2), new(2, 1), new(1, 3), new(3, 1)],
        });
        _context.Services.AddSingleton<IPlaygroundService>(_playground);
        IRenderedComponent<ClusterPage> page = _context.Open<ClusterPage>("/ui/cluster");
        Assert.Equal(["deposed", "leader", "follower"], page.FindAll(".node").Select(node => node.GetAttribute("data-role")));
        Assert.Equal(2, page.FindAll(".link[data-state=broken]").Count);
        Assert.NotEqual("broken", page.Find(".link[data-from='2'][data-to='3']").GetAttribute("data-state"));
        Assert.Contains("You cannot lose another member", page.Find(".quorum__text").TextContent, StringComparison.Ordinal);
    }

    [Fact]
    public void One_click_lets_a_follower_fall_behind()
    {
        _context.Services.AddSingleton<IPlaygroundService>(_playground);
        IRenderedComponent<ClusterPage> page = _context.Open<ClusterPage>("/ui/cluster");
        Assert.Empty(page.FindAll("#wal"));
        page.FindAll("button").Single(button => button.TextContent == "Send a snapshot").Click();
        page.WaitForElement(".replay ~ .cluster__lesson > #wal");
        page.WaitForAssertion(() => Assert.Equal([new Experiment(ExperimentKind.FallBehind, 3)], _playground.Done), DashboardContext.Patience);
    }

    [Theory]
    [InlineData("Outrun a follower", true)]
    [InlineData("Lose the quorum", false)]
    public void The_repair_closes_the_view_of_a_lesson_and_keeps_the_text_of_the_others(string lesson, bool hasView)
    {
        _context.Services.AddSingleton<IPlaygroundService>(_playground);
        IRenderedComponent<ClusterPage> page = _context.Open<ClusterPage>("/ui/cluster");
        page.FindAll("button").Single(button => button.TextContent == lesson).Click();
        page.WaitForAssertion(() => Assert.Contains(lesson, page.Find(".lessons__text").TextContent, StringComparison.Ordinal));
        Assert.Equal(hasView ? ["ui/cluster"] : [], page.FindAll(".cluster__lesson a[aria-label^=Close]").Select(link => link.GetAttribute("href")));
        page.WaitForElement(".lessons__repair:not([disabled])").Click();
        page.WaitForAssertion(() => Assert.Empty(page.FindAll(".lessons__repair, .cluster__lesson")));
        Assert.Equal(!hasView, page.Find(".lessons__text").TextContent.Contains(lesson, StringComparison.Ordinal));
    }

    [Fact]
    public void A_lesson_waits_for_the_repair_of_the_last_one()
    {
        _context.Services.AddSingleton<IPlaygroundService>(_playground);
        IRenderedComponent<ClusterPage> page = _context.Open<ClusterPage>("/ui/cluster");
        page.FindAll("button").Single(button => button.TextContent == "Lose the quorum").Click();
        page.WaitForAssertion(() => Assert.Equal(2, page.FindAll(".node[data-role=down]").Count), DashboardContext.Patience);
        Assert.All(page.FindAll(".lessons__start"), button => Assert.Equal("Repair the cluster first.", button.GetAttribute("title")));
        page.FindAll("button").Single(button => button.TextContent == "Repair everything").Click();
        page.WaitForAssertion(() => Assert.Empty(page.FindAll(".lessons__start[disabled]")), DashboardContext.Patience);
        Assert.Equal(["Traffic 0", "Kill 2", "Kill 3", "Restart 2", "Restart 3"], _playground.Done.Select(done => $"{done.Kind} {done.Node}"));
    }

    [Fact]
    public void A_damaged_member_that_the_leader_leaves_to_a_person_is_replaced_by_the_repair()
    {
        _context.Observer.Publish(_context.Observer.Current.With(3, member => member with { Storage = member.Storage with { Damage = "log at offset 64" } }));
        _playground.Change(view => view with { Nodes = [.. view.Nodes.SkipLast(1), view.Nodes[2] with { Healing = new(false, "A person must decide.") }] });
        _context.Services.AddSingleton<IPlaygroundService>(_playground);
        IRenderedComponent<ClusterPage> page = _context.Open<ClusterPage>("/ui/cluster");
        Assert.Equal("damaged data", page.Find(".node[data-damaged][data-id='3'] .node__note--disk").TextContent);
        Assert.Single(page.FindAll(".node[data-damaged]"));
        Assert.Equal("Its data is damaged: log at offset 64.", page.Find(".members .row__reason").TextContent);
        Assert.Contains("A person must decide.", page.Find(".lessons__healing").TextContent, StringComparison.Ordinal);
        page.FindAll("button").Single(button => button.TextContent == "Repair everything").Click();
        page.WaitForAssertion(() => Assert.Equal([new Experiment(ExperimentKind.Replace, 3)], _playground.Done), DashboardContext.Patience);
    }

    [Fact]
    public void A_damaged_member_keeps_its_place_in_the_drawing_while_it_is_removed()
    {
        _context.Observer.Publish(_context.Observer.Current.With(1, member => member with { Waiting = [new() { Name = "infra2" }] }));
        _playground.Change(view => view with
        {
            Nodes = [.. view.Nodes.SkipLast(1), view.Nodes[2] with { MemberId = 3, Healing = new(true, null) }],
            RemovedIds = [3],
        });
        _context.Services.AddSingleton<IPlaygroundService>(_playground);
        IRenderedComponent<ClusterPage> page = _context.Open<ClusterPage>("/ui/cluster");
        Assert.Equal(["leader", "follower", "removed"], page.FindAll(".node__role").Select(role => role.TextContent));
        Assert.Equal(["infra0", "infra1", "infra2"], page.FindAll(".node__name").Select(name => name.TextContent));
        Assert.Equal(3, page.FindAll(".members__row").Count);
        Assert.StartsWith("Quorum is 2 of 2.", page.Find(".quorum__text").TextContent, StringComparison.Ordinal);
        Assert.All(page.FindAll(".lessons__start"), button => Assert.Equal("Wait until infra2 is replaced.", button.GetAttribute("title")));
        Assert.Equal("Damage", page.Find(".page-head .health").TextContent.Trim());
        Assert.Equal("Damage", _context.Render<ServingNode>().Find(".serving__word").TextContent);
        Assert.Equal(["infra0", "infra1", "infra2"], page.FindAll(".ribbon__who").Select(name => name.TextContent));
    }

    [Fact]
    public void A_successor_that_the_serving_node_does_not_list_yet_has_its_name_and_place_and_no_past()
    {
        ElectionScript script = new ElectionScript(DateTimeOffset.UtcNow.AddMinutes(-2)).Founding().At(60_000).Add(1, ClusterEventKind.MemberRemoved, 1, 3);
        _context.Observer.Publish(Views.Cluster(2), [.. script.Events]);
        _playground.Change(view => view with
        {
            Nodes = [.. view.Nodes.SkipLast(1), view.Nodes[2] with { MemberId = 0xb7ea }],
            RemovedIds = [3],
            Tenures =
            [
                new(1, 0, 1) { VoterTerm = 0 },
                new(2, 1, 2) { VoterTerm = 0 },
                new(3, 2, 3) { VoterTerm = 0, RemovedTerm = 1, Name = "infra2" },
                new(0xb7ea, 2, 4) { AddedTerm = 1 },
            ],
        });
        _context.Services.AddSingleton<IPlaygroundService>(_playground);
        IRenderedComponent<ClusterPage> page = _context.Open<ClusterPage>("/ui/cluster");
        Assert.Equal(["leader", "follower", "starting"], page.FindAll(".replay__now .node__role").Select(role => role.TextContent));
        Assert.Equal(
            ["infra0", "infra1", "infra2 removed", "infra2"],
            page.FindAll(".ribbon__name").Select(lane => string.Join(' ', lane.Children.Select(part => part.TextContent)).Trim()));
        Assert.Empty(page.FindAll(".span--unheard"));
    }

    [Fact]
    public void The_page_says_when_the_playground_process_is_missing()
    {
        _playground.IsGone = true;
        _context.Services.AddSingleton<IPlaygroundService>(_playground);
        Assert.Contains("does not answer", _context.Open<ClusterPage>("/ui/cluster").Find("[role=alert]").TextContent, StringComparison.Ordinal);
    }

    public ValueTask DisposeAsync() => _context.DisposeAsync();

    [Fact]
    public async Task Writes_without_an_answer_are_not_called_unwritten()
    {
        await using DashboardContext context = new();
        IRenderedComponent<TrafficControls> counts = context.Render<TrafficControls>(
            controls => controls.Add(parameter => parameter.Traffic, new PlaygroundTrafficView(0, Written: 401, Failed: 6, Problem: null)));
        Assert.Equal(["Written", "Not confirmed"], counts.FindAll("dt").Select(label => label.TextContent));
    }

    private IRenderedComponent<PlaygroundBar> OpenBar()
    {
        _context.Services.AddSingleton<IPlaygroundService>(_playground);
        return _context.Render<PlaygroundBar>();
    }

    private static string[] Words(IRenderedComponent<PlaygroundBar> bar) => [.. bar.FindAll(".badge").Select(badge => badge.TextContent)];

    private static IElement Choice(IRenderedComponent<ClusterPage> page, string group, string name) =>
        page.FindAll($"[aria-label='{group}'] button").Single(button => button.TextContent == name);
}
