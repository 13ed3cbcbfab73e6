using Bunit;
using WebEtcd.Dashboard.Controls;
using WebEtcd.Dashboard.Pages.Elections;
using WebEtcd.Dashboard.Tests.Fakes;
using WebEtcd.Dashboard.Tests.Rendering;
using WebEtcd.Shared.Observation;

namespace WebEtcd.Dashboard.Tests.Pages.Elections;

public sealed class ElectionsTests
{
    [Fact]
    public async Task A_cluster_of_one_explains_how_to_see_an_election()
    {
        await using DashboardContext context = new();
        IRenderedComponent<ElectionsPage> page = context.Open<ElectionsPage>("/ui/elections");
        Assert.Contains("webetcd playground --first-port 2479", page.Find(".empty").TextContent, StringComparison.Ordinal);
        Assert.Empty(page.FindAll(".ribbon"));
    }

    [Fact]
    public async Task Without_elections_the_page_explains_how_to_cause_one()
    {
        await using DashboardContext context = new(members: 3);
        IRenderedComponent<ElectionsPage> page = context.Open<ElectionsPage>("/ui/elections");
        Assert.Contains("No elections yet", page.Find(".empty").TextContent, StringComparison.Ordinal);
        Assert.Equal(3, page.FindAll(".ribbon__name").Count);
    }

    [Fact]
    public async Task The_latest_election_has_sentences_a_drawing_and_a_table()
    {
        await using DashboardContext context = Killed();
        IRenderedComponent<ElectionsPage> page = context.Open<ElectionsPage>("/ui/elections");
        Assert.Equal("infra1 became leader in term 2", page.Find("#episode-title").TextContent);
        Assert.Contains("There was no leader for 1.2 s", page.Find(".story").TextContent, StringComparison.Ordinal);
        Assert.Equal(2, page.FindAll("svg.sequence").Count);
        Assert.Equal(page.FindAll("svg.sequence--wide .step").Count, page.FindAll(".table--steps tbody tr").Count);
        Assert.Equal(["infra1 became leader in term 2", "infra0 became leader in term 1"], page.FindAll(".episodes__title").Select(title => title.TextContent));
    }

    [Fact]
    public async Task The_address_chooses_the_term_the_member_and_the_clock()
    {
        await using DashboardContext context = Killed();
        IRenderedComponent<ElectionsPage> page = context.Open<ElectionsPage>("/ui/elections?term=1&time=clock");
        Assert.Equal("infra0 became leader in term 1", page.Find("#episode-title").TextContent);
        Assert.Matches(@"^\d\d:\d\d:\d\d\.\d{3}$", page.Find(".table--steps .table__time").TextContent);
        Assert.Contains(page.FindAll(".tabs__tab"), tab => tab.GetAttribute("href") == "ui/elections?member=infra2&time=clock");
        Assert.Contains("No election is recorded for term 77", context.Open<ElectionsPage>("/ui/elections?term=77").Markup, StringComparison.Ordinal);
    }

    [Fact]
    public async Task An_election_appears_by_itself_and_a_pause_keeps_the_picture()
    {
        await using DashboardContext context = new(members: 3);
        IRenderedComponent<ElectionsPage> page = context.Open<ElectionsPage>("/ui/elections");
        page.Find("button[aria-pressed=false]").Click();
        ElectionScript script = Script();
        context.Observer.Publish(Led(context.Observer.Current), [.. script.Events]);
        page.Find("button[aria-pressed=true]").Click();
        page.WaitForAssertion(() => Assert.Equal("infra1 became leader in term 2", page.Find("#episode-title").TextContent), DashboardContext.Patience);
    }

    [Fact]
    public async Task A_leader_that_was_just_killed_is_not_praised_for_its_time()
    {
        await using DashboardContext context = new(members: 3);
        ElectionScript script = new ElectionScript(DateTimeOffset.UtcNow.AddMinutes(-2)).Founding();
        context.Observer.Publish(context.Observer.Current, [.. script.Events]);
        IRenderedComponent<ElectionsPage> page = context.Open<ElectionsPage>("/ui/elections");
        Assert.Contains("infra0 has been leader for", page.Find(".page-head").TextContent, StringComparison.Ordinal);
        RaftView silent = context.Observer.Current.Members[1].Raft with { ElectionTimeout = TimeSpan.FromSeconds(1.5), LeaderSilence = TimeSpan.FromSeconds(0.7) };
        context.Observer.Publish(context.Observer.Current.With(2, member => member with { Raft = silent }).With(3, member => member with { Raft = silent }));
        page.WaitForAssertion(() => Assert.Contains("Leader infra0 has stopped answering", page.Find(".page-head").TextContent, StringComparison.Ordinal), DashboardContext.Patience);
    }

    [Fact]
    public async Task The_selected_election_can_be_replayed()
    {
        await using DashboardContext context = Killed();
        IRenderedComponent<ElectionsPage> page = context.Open<ElectionsPage>("/ui/elections");
        Assert.Single(page.FindAll("svg.topology--live"));
        Assert.Equal(["unreachable", "leader", "follower"], page.FindAll(".replay__then .node__role").Select(role => role.TextContent));
        Assert.Equal(page.FindAll(".table--steps tbody tr").Count, page.FindAll(".replay__mark").Count);
        Assert.Equal("infra1 became leader in term 2", page.Find(".replay__title").TextContent);
    }

    private static DashboardContext Killed()
    {
        DashboardContext context = new(members: 3);
        context.Observer.Publish(Led(context.Observer.Current), [.. Script().Events]);
        return context;
    }

    private static ElectionScript Script() => new ElectionScript(DateTimeOffset.UtcNow.AddMinutes(-2)).Founding().KillOfLeader(60_000);

    private static ClusterView Led(ClusterView view) => view
        .With(1, member => member with { Reachable = false, Raft = member.Raft with { Role = "follower", LeaderId = 2 } })
        .With(2, member => member with { Raft = member.Raft with { Role = "leader", LeaderId = 2, Term = 2 } });
}
