using Bunit;
using Microsoft.AspNetCore.Components.Web;
using Microsoft.Extensions.DependencyInjection;
using WebEtcd.Dashboard.Layout;
using WebEtcd.Dashboard.Pages.Help;
using WebEtcd.Dashboard.Pages.Overview;
using WebEtcd.Dashboard.Streams;
using WebEtcd.Dashboard.Tests.Rendering;
using WebEtcd.Shared.Errors;
using WebEtcd.Shared.Observation;

namespace WebEtcd.Dashboard.Tests.Pages.Overview;

public sealed class OverviewTests
{
    [Fact]
    public async Task The_traffic_of_the_whole_cluster_is_on_top_and_details_of_the_node_at_the_end()
    {
        await using DashboardContext context = new(members: 3);
        context.Services.GetRequiredService<ClusterHistory>().Sample();
        IRenderedComponent<OverviewPage> page = context.Open<OverviewPage>("/ui");
        Assert.Contains("Healthy", page.Find(".page-head").TextContent, StringComparison.Ordinal);
        Assert.Equal(["138 per second", "1.60 ms", "930 per second"], page.FindAll(".curve__value").Select(value => value.TextContent));
        Assert.Equal("1 % take 4.80 ms or longer", page.FindAll(".curve__note")[1].TextContent);
        Assert.Equal("913", page.Find(".pairs--node .fact dd").TextContent);
        Assert.Contains("0.2 % of 2.0 GiB", page.Find(".pairs--node").TextContent, StringComparison.Ordinal);
    }

    [Fact]
    public async Task The_checks_behind_the_health_say_what_is_not_known()
    {
        await using DashboardContext context = new(members: 3);
        IRenderedComponent<OverviewPage> page = context.Open<OverviewPage>("/ui");
        string[] FactsOf(string result) => [.. page.FindAll($".checks__result--{result} + span").Select(fact => fact.TextContent)];
        Assert.Contains("3 of 3 members answered, just now.", FactsOf("good"));
        Assert.Contains("The stores have not been compared since the members started.", FactsOf("unknown"));
    }

    [Fact]
    public async Task The_summary_of_the_checks_does_not_repeat_a_finding()
    {
        await using DashboardContext context = new(members: 3);
        context.Observer.Publish(context.Observer.Current.With(3, member => member with { Reachable = false }));
        Assert.Equal("What was checked, and what could not be checked", context.Open<OverviewPage>("/ui").Find(".checks summary").TextContent);
    }

    [Fact]
    public async Task A_lost_quorum_is_explained_once()
    {
        await using DashboardContext context = new(members: 3);
        context.Services.GetRequiredService<ClusterHistory>().Sample();
        context.Observer.Publish(context.Observer.Current.With(2, member => member with { Reachable = false }).With(3, member => member with { Reachable = false }));
        IRenderedComponent<OverviewPage> page = context.Open<OverviewPage>("/ui");
        Assert.Equal("No quorum: writes wait", Assert.Single(page.FindAll(".problem__title")).TextContent);
        Assert.Contains("You see the data of infra0, from ", page.Find(".page-head").TextContent, StringComparison.Ordinal);
        Assert.DoesNotContain("writes wait", page.Find(".page-head").TextContent, StringComparison.Ordinal);
        Assert.Empty(page.FindAll(".page-head .health"));
        Assert.Empty(context.Render<SafetyNote>().FindAll(".safety"));
    }

    [Fact]
    public async Task Recent_changes_are_left_out_while_they_cannot_be_read()
    {
        await using DashboardContext context = new(members: 3);
        context.Changes.Failure = EtcdErrors.NoLeader;
        Assert.Empty(context.Render<RecentChanges>().FindAll("section, [role=status]"));
        context.Changes.Failure = null;
        Assert.Equal("Recent changes", context.Render<RecentChanges>().Find("h2").TextContent);
    }

    [Fact]
    public async Task A_click_moves_leadership_away_from_a_slow_disk()
    {
        await using DashboardContext context = new(members: 3);
        context.Observer.Publish(context.Observer.Current.With(1, member => member with
        {
            Storage = member.Storage with { RecentSyncCount = 20, RecentSyncLatency = Views.Latency(505, 510, 510) },
        }));
        IRenderedComponent<OverviewPage> page = context.Open<OverviewPage>("/ui");
        Assert.Contains("Slow writes", page.Find(".page-head").TextContent, StringComparison.Ordinal);

        context.Upkeep.Failure = EtcdErrors.Timeout;
        await page.Find(".problem button").ClickAsync(new());
        Assert.Contains("infra1 did not become the leader", page.Find(".problem .problem__actions [role=alert]").TextContent, StringComparison.Ordinal);

        context.Upkeep.Failure = null;
        await page.Find(".problem button").ClickAsync(new());
        page.WaitForAssertion(() => Assert.Contains("Healthy", page.Find(".page-head").TextContent, StringComparison.Ordinal), DashboardContext.Patience);
        Assert.Equal("The disk of infra0 is slow", page.Find(".problem__title").TextContent);
        Assert.Empty(page.FindAll(".problem button"));
    }

    [Fact]
    public async Task The_keys_that_were_changed_last_are_shown_once_each()
    {
        await using DashboardContext context = new();
        context.Store.Put("/config/a", "blue");
        context.Store.Put("/config/b", "1");
        context.Store.Put("/config/a", "red");
        IRenderedComponent<OverviewPage> page = context.Open<OverviewPage>("/ui");
        page.WaitForAssertion(() => Assert.Equal(["/config/a", "/config/b"], page.FindAll(".recent__key").Select(key => key.TextContent)), DashboardContext.Patience);
        Assert.Contains("red", page.Find(".recent__row .brief").TextContent, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Recent_changes_say_when_the_pointer_holds_back_a_change()
    {
        await using DashboardContext context = new();
        context.Store.Put("/a", "1");
        IRenderedComponent<RecentChanges> card = context.Render<RecentChanges>();
        card.WaitForElement(".recent__row", DashboardContext.Patience);
        await card.InvokeAsync(() => card.Find(".recent").TriggerEventAsync("onpointerenter", new PointerEventArgs()));
        Assert.Empty(card.Find(".recent__state").TextContent);

        context.Store.Put("/b", "1");
        card.WaitForAssertion(() => Assert.Equal(PointerHold.Note, card.Find(".recent__state").TextContent), DashboardContext.Patience);
        await card.InvokeAsync(() => card.Find(".recent").TriggerEventAsync("onpointerleave", new PointerEventArgs()));
        Assert.Empty(card.Find(".recent__state").TextContent);
    }

    [Fact]
    public async Task The_playground_of_the_first_steps_leaves_the_default_port_to_this_node()
    {
        await using DashboardContext context = new();
        IRenderedComponent<FirstSteps> steps = context.Render<FirstSteps>(parameters => parameters.Add(card => card.IsOnHelpPage, true));
        Assert.Contains("dotnet run --project src/Node --", steps.Markup, StringComparison.Ordinal);
        Assert.Contains("webetcd playground --first-port 2479", steps.FindAll(".command code").Select(code => code.TextContent));
    }

    [Fact]
    public async Task A_user_who_may_not_read_every_key_sees_no_recent_changes()
    {
        await using DashboardContext context = new();
        context.Changes.Failure = EtcdErrors.PermissionDenied;
        IRenderedComponent<OverviewPage> page = context.Open<OverviewPage>("/ui");
        Assert.Contains("Healthy", page.Find(".page-head").TextContent, StringComparison.Ordinal);
        Assert.Empty(page.FindAll(".card--changes"));
    }

    [Fact]
    public async Task A_new_leader_and_its_event_appear_by_themselves()
    {
        await using DashboardContext context = new(members: 3);
        IRenderedComponent<OverviewPage> page = context.Open<OverviewPage>("/ui");
        Assert.Contains("infra0 is leader in term 2", page.Markup, StringComparison.Ordinal);
        ClusterView after = context.Observer.Current
            .With(1, member => member with { Raft = member.Raft with { Role = "follower", LeaderId = 2, Term = 3 } })
            .With(2, member => member with { Raft = member.Raft with { Role = "leader", LeaderId = 2, Term = 3 } });
        context.Observer.Publish(after, Views.Happened(9, ClusterEventKind.LeaderElected, "") with { Term = 3, OtherMemberId = 2 });
        page.WaitForAssertion(() => Assert.Equal("infra1 became leader", page.Find(".events__text").TextContent), DashboardContext.Patience);
        Assert.Contains("infra1", page.Find(".node[data-role=leader] .node__name").TextContent, StringComparison.Ordinal);
    }

    [Theory]
    [Trait(Gate.Trait, Gate.Only)]
    [InlineData(ClusterEventKind.QuotaNearlyFull, "warn", "warning")]
    [InlineData(ClusterEventKind.AlarmRaised, "bad", "problem")]
    [InlineData(ClusterEventKind.AlarmDisarmed, "good", "good")]
    [InlineData(ClusterEventKind.Defragmented, "good", "good")]
    public async Task An_important_event_has_a_colour_a_shape_and_a_word(ClusterEventKind kind, string weight, string word)
    {
        await using DashboardContext context = new();
        IRenderedComponent<OverviewPage> page = context.Open<OverviewPage>("/ui");
        context.Observer.Publish(context.Observer.Current, Views.Happened(9, kind, "of a test"));
        page.WaitForAssertion(() => Assert.Equal("of a test", page.Find(".events__text").TextContent), DashboardContext.Patience);
        Assert.Equal(word, page.Find($".events__item--{weight} .events__mark").GetAttribute("aria-label"));
    }

    [Fact]
    public async Task Each_problem_has_one_card_with_its_cause_and_what_to_do()
    {
        await using DashboardContext context = new(members: 3);
        context.Observer.Publish(context.Observer.Current.With(3, member => member with { Reachable = false }) with { Alarms = [new AlarmView(1, "NOSPACE")] });
        IRenderedComponent<OverviewPage> page = context.Open<OverviewPage>("/ui");
        Assert.Equal(["No space: writes are refused", "infra2 cannot be reached"], page.FindAll(".problem__title").Select(title => title.TextContent));
        Assert.Equal(["ui/storage", "ui/cluster"], page.FindAll(".problem__actions a").Select(link => link.GetAttribute("href")));
        Assert.Equal(["alert", "status"], page.FindAll(".problem").Select(card => card.GetAttribute("role")));
    }

    [Fact]
    public async Task Routine_events_are_shown_on_request()
    {
        await using DashboardContext context = new();
        context.Observer.Publish(context.Observer.Current, Views.Happened(9, ClusterEventKind.CheckpointTaken, "of a test"));
        Assert.Empty(context.Open<OverviewPage>("/ui").FindAll(".events__text"));
        IRenderedComponent<OverviewPage> all = context.Open<OverviewPage>("/ui?events=all");
        all.WaitForAssertion(() => Assert.Equal("of a test", all.Find(".events__text").TextContent), DashboardContext.Patience);
    }

    [Fact]
    public async Task The_drawing_is_repeated_as_a_table()
    {
        await using DashboardContext context = new(members: 3);
        context.Observer.Publish(context.Observer.Current.With(3, member => member with { Reachable = false }));
        IRenderedComponent<OverviewPage> page = context.Open<OverviewPage>("/ui");
        Assert.Contains("infra2 is unreachable", page.Find("svg.topology").GetAttribute("aria-label"), StringComparison.Ordinal);
        Assert.Equal(["leader", "follower", "unreachable"], page.FindAll(".node__role").Select(role => role.TextContent));
    }

    [Fact]
    public async Task A_member_that_never_connected_is_marked()
    {
        await using DashboardContext context = new(members: 3);
        context.Observer.Publish(context.Observer.Current.With(3, member => member with { Reachable = false, ObservedAt = DateTimeOffset.MinValue }));
        IRenderedComponent<OverviewPage> page = context.Open<OverviewPage>("/ui");
        Assert.Contains("No answer since this node started", page.Find(".card--wals").TextContent, StringComparison.Ordinal);
        Assert.Contains(page.FindAll(".node__note"), note => note.TextContent == "never connected");
    }

    [Fact]
    public async Task An_alarm_has_its_remedy()
    {
        await using DashboardContext context = new();
        context.Observer.Publish(context.Observer.Current with { Alarms = [new AlarmView(1, "NOSPACE")] });
        IRenderedComponent<OverviewPage> page = context.Open<OverviewPage>("/ui");
        Assert.Contains("end the alarm on the Storage page", page.Find("[role=alert]").TextContent, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_node_without_members_is_starting()
    {
        await using DashboardContext context = new();
        context.Observer.Publish(context.Observer.Current with { Members = [] });
        Assert.Contains("This node is starting", context.Open<OverviewPage>("/ui").Markup, StringComparison.Ordinal);
    }
}
