using System.Globalization;
using Bunit;
using Microsoft.Extensions.DependencyInjection;
using WebEtcd.Dashboard.Controls;
using WebEtcd.Dashboard.Pages.Cluster;
using WebEtcd.Dashboard.Tests.Rendering;
using WebEtcd.Shared.Observation;

namespace WebEtcd.Dashboard.Tests.Pages.Elections;

public sealed class ElectionsTests
{
    [Fact]
    public async Task A_cluster_of_one_explains_how_to_see_an_election()
    {
        await using DashboardContext context = new();
        IRenderedComponent<ClusterPage> page = context.Open<ClusterPage>("/ui/cluster");
        Assert.Contains("webetcd playground --first-port 2479", page.Find(".empty").TextContent, StringComparison.Ordinal);
        Assert.Empty(page.FindAll(".ribbon"));
    }

    [Fact]
    public async Task Without_elections_the_page_explains_how_to_cause_one()
    {
        await using DashboardContext context = new(members: 3);
        IRenderedComponent<ClusterPage> page = context.Open<ClusterPage>("/ui/cluster");
        Assert.Contains("No elections yet", page.Find(".card--episodes").TextContent, StringComparison.Ordinal);
        Assert.Equal(3, page.FindAll(".ribbon__name").Count);
    }

    [Fact]
    public async Task The_latest_election_is_told_once_by_the_diagram_with_its_sentences()
    {
        await using DashboardContext context = Killed();
        IRenderedComponent<ClusterPage> page = context.Open<ClusterPage>("/ui/cluster");
        Assert.Equal("infra1 became leader in term 2", page.Find("#episode-title").TextContent);
        Assert.Equal("Writes waited for 1.2 s.", page.Find(".sequence__ending").TextContent);
        Assert.Equal(7, page.FindAll(".step .step__shape").Count);
        Assert.Equal(1, page.Find(".cluster").TextContent.AsSpan().Count("infra2 votes for infra1"));
        Assert.Equal(["infra1 became leader in term 2", "infra0 became leader in term 1"], page.FindAll(".episodes__title").Select(title => title.TextContent));
    }

    [Fact]
    public async Task Members_named_after_hosts_have_short_names_in_the_list_the_steps_and_the_replay()
    {
        await using DashboardContext context = Killed();
        context.Observer.Rewrite(CloudHosts.Rename);
        IRenderedComponent<ClusterPage> page = context.Open<ClusterPage>("/ui/cluster");
        Assert.Equal("ip-10-0-2-17 became leader in term 2", page.Find("#episode-title").TextContent);
        string[] texts = [page.Find(".election").TextContent, page.Find(".replay").GetAttribute("data-film")!];
        Assert.All(texts, text => Assert.Contains("ip-10-0-3-17 votes for ip-10-0-2-17", text, StringComparison.Ordinal));
        Assert.All([.. texts, page.Find(".episodes").TextContent], text => Assert.DoesNotContain(CloudHosts.Domain, text, StringComparison.Ordinal));
        Assert.Equal(CloudHosts.NameOf(1), page.Find(".row__name").TextContent);
    }

    [Fact]
    public async Task The_address_chooses_the_term()
    {
        await using DashboardContext context = Killed();
        IRenderedComponent<ClusterPage> page = context.Open<ClusterPage>("/ui/cluster?term=1");
        Assert.Equal("infra0 became leader in term 1", page.Find("#episode-title").TextContent);
        Assert.Contains("No election is recorded for term 77", context.Open<ClusterPage>("/ui/cluster?term=77").Markup, StringComparison.Ordinal);
    }

    [Fact]
    [Trait(Gate.Trait, Gate.Only)]
    public async Task An_election_appears_by_itself()
    {
        await using DashboardContext context = new(members: 3);
        IRenderedComponent<ClusterPage> page = context.Open<ClusterPage>("/ui/cluster");
        ElectionScript script = Script();
        context.Observer.Publish(Led(context.Observer.Current), [.. script.Events]);
        page.WaitForAssertion(() => Assert.Equal("infra1 became leader in term 2", page.Find("#episode-title").TextContent), DashboardContext.Patience);
    }

    [Fact]
    [Trait(Gate.Trait, Gate.Only)]
    public async Task A_leader_that_was_just_killed_is_not_praised_for_its_time()
    {
        await using DashboardContext context = new(members: 3);
        ElectionScript script = new ElectionScript(DateTimeOffset.UtcNow.AddMinutes(-2)).Founding();
        context.Observer.Publish(context.Observer.Current, [.. script.Events]);
        IRenderedComponent<ClusterPage> page = context.Open<ClusterPage>("/ui/cluster");
        Assert.Contains("infra0 has been leader for", page.Find(".page-head").TextContent, StringComparison.Ordinal);
        RaftView silent = context.Observer.Current.Members[1].Raft with { ElectionTimeout = TimeSpan.FromSeconds(1.5), LeaderSilence = TimeSpan.FromSeconds(0.7) };
        context.Observer.Publish(context.Observer.Current.With(2, member => member with { Raft = silent }).With(3, member => member with { Raft = silent }));
        page.WaitForAssertion(() => Assert.Contains("Leader infra0 has stopped answering", page.Find(".page-head").TextContent, StringComparison.Ordinal), DashboardContext.Patience);
    }

    [Fact]
    public async Task The_selected_election_can_be_replayed()
    {
        await using DashboardContext context = Killed();
        IRenderedComponent<ClusterPage> page = context.Open<ClusterPage>("/ui/cluster");
        Assert.Single(page.FindAll("svg.topology--live"));
        Assert.Equal(["unreachable", "leader", "follower"], page.FindAll(".replay__then .node__role").Select(role => role.TextContent));
        Assert.Equal(page.FindAll(".step").Count, page.FindAll(".replay__mark").Count);
        Assert.Equal("The election of term 2", page.Find(".replay__title").TextContent);
    }

    [Theory]
    [InlineData(62, "/ui/cluster", true)]
    [InlineData(62, "/ui/cluster?term=2", false)]
    [InlineData(600, "/ui/cluster", false)]
    public async Task Only_a_new_election_that_the_user_has_not_chosen_plays_by_itself(int age, string address, bool plays)
    {
        await using DashboardContext context = new(members: 3);
        context.Observer.Publish(Led(context.Observer.Current), [.. new ElectionScript(DateTimeOffset.UtcNow.AddSeconds(-age)).Founding().KillOfLeader(60_000).Events]);
        Assert.Equal(plays, context.Open<ClusterPage>(address).Find(".replay").HasAttribute("data-new"));
    }

    [Fact]
    public async Task A_handover_plays_only_on_request()
    {
        await using DashboardContext context = new(members: 3);
        ElectionScript script = new ElectionScript(DateTimeOffset.UtcNow.AddSeconds(-61)).Founding().Transfer(60_000);
        context.Observer.Publish(context.Observer.Current, [.. script.Events]);
        IRenderedComponent<ClusterPage> page = context.Open<ClusterPage>("/ui/cluster");
        Assert.Equal("The election of term 2", page.Find(".replay__title").TextContent);
        Assert.False(page.Find(".replay").HasAttribute("data-new"));
    }

    [Fact]
    public async Task A_degraded_state_is_followed_by_its_reason()
    {
        await using DashboardContext context = new(members: 3);
        context.Observer.Publish(context.Observer.Current.With(3, member => member with { Reachable = false }));
        IRenderedComponent<ClusterPage> page = context.Open<ClusterPage>("/ui/cluster");
        Assert.Equal("Degraded", page.Find(".page-head .health").TextContent.Trim());
        Assert.StartsWith("2 of 3 voting members reachable.", page.Find(".page-head .health + span").TextContent, StringComparison.Ordinal);
        Assert.Equal("ui/storage", page.Find(".cluster__wals").GetAttribute("href"));
    }

    [Fact]
    [Trait(Gate.Trait, Gate.Only)]
    public async Task The_replay_is_told_of_each_failure_but_that_of_the_leader_which_it_shows()
    {
        await using DashboardContext context = Killed();
        IRenderedComponent<ClusterPage> page = context.Open<ClusterPage>("/ui/cluster");
        Assert.Equal("", page.Find(".replay").GetAttribute("data-failures"));
        context.Observer.Publish(context.Observer.Current.With(3, member => member with { Reachable = false }));
        page.WaitForAssertion(() => Assert.Equal("away 3", page.Find(".replay").GetAttribute("data-failures")), DashboardContext.Patience);
    }

    [Fact]
    public async Task After_a_handover_the_replay_is_told_of_the_old_leader_and_of_damage_and_links()
    {
        await using DashboardContext context = new(members: 3);
        ClusterView view = context.Observer.Current
            .With(1, member => member with { Reachable = false })
            .With(2, member => member with { Storage = member.Storage with { Damage = "log at offset 64" } })
            .With(3, member => member with { Raft = member.Raft with { Role = "leader", LeaderId = 3 }, Links = [new() { MemberId = 2 }] });
        context.Observer.Publish(view, [.. new ElectionScript(DateTimeOffset.UtcNow.AddMinutes(-2)).Founding().Transfer(60_000).Events]);
        Assert.Equal("away 1,damaged 2,cut 2 3", context.Open<ClusterPage>("/ui/cluster").Find(".replay").GetAttribute("data-failures"));
    }

    [Fact]
    public async Task An_open_election_has_one_age_and_its_band_reaches_the_present()
    {
        await using DashboardContext context = new(members: 3);
        ElectionScript script = new ElectionScript(DateTimeOffset.UtcNow.AddMinutes(-95)).Founding()
            .At(60_000).TimesOut(3, 2, 1, 1200, 1, 2)
            .At(3_600_000).TimesOut(3, 2, 0, 1200, 1, 2);
        ClusterView view = (context.Observer.Current with { ServingMemberId = 3 })
            .With(1, member => member with { Reachable = false })
            .With(2, member => member with { Reachable = false })
            .With(3, member => member with { Raft = member.Raft with { Role = "pre-candidate", LeaderId = 0 } });
        context.Observer.Publish(view, [.. script.Events]);
        IRenderedComponent<ClusterPage> page = context.Open<ClusterPage>("/ui/cluster");
        Assert.Equal("No leader", page.Find("#episode-title").TextContent);
        Assert.Equal("1 h ago", page.Find(".election .moment__ago").TextContent);
        Assert.StartsWith("1 h ago", page.Find(".episodes__item[aria-current] .episodes__note").TextContent, StringComparison.Ordinal);

        double PercentOf(string attribute) =>
            double.Parse(page.Find(".ribbon__episode--here rect").GetAttribute(attribute)!.TrimEnd('%'), CultureInfo.InvariantCulture);
        Assert.Equal(100, PercentOf("x") + PercentOf("width"), tolerance: 0.1);
    }

    [Fact]
    public async Task An_election_after_a_lost_quorum_is_dated_by_its_winning_round()
    {
        ElectionScript script = new ElectionScript(DateTimeOffset.UtcNow.AddHours(-3)).Founding()
            .At(60_000).TimesOut(2, 2, 1, 1200, 1, 3)
            .At(7_260_000).TimesOut(2, 2, 0, 1200, 1, 3).Grants(3, 2, 2, preVote: true).Hears(2, 3, 2, preVote: true)
            .At(7_260_100).Campaigns(2, 2, asked: [1, 3]).Grants(3, 2, 2).Hears(2, 3, 2).At(7_260_200).Leads(2, 2).Follows(3, 2, 2);
        await using DashboardContext context = new(members: 3);
        context.Observer.Publish(Led(context.Observer.Current), [.. script.Events]);
        IRenderedComponent<ClusterPage> page = context.Open<ClusterPage>("/ui/cluster");
        Assert.Matches(@"^5\d min ago", page.Find(".episodes__note").TextContent);
        Assert.Matches(@"5\d min ago", page.Find(".election .card__note").TextContent);
        Assert.Matches(@"Voting took\s*(19\d|20\d) ms", page.Find(".episode__facts").TextContent);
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
