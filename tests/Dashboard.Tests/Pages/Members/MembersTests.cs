using Bunit;
using Microsoft.Extensions.DependencyInjection;
using WebEtcd.Dashboard.Controls;
using WebEtcd.Dashboard.Pages.Cluster;
using WebEtcd.Dashboard.Tests.Fakes;
using WebEtcd.Dashboard.Tests.Rendering;
using WebEtcd.Shared.Errors;
using WebEtcd.Shared.Observation;
using WebEtcd.Shared.Services;

namespace WebEtcd.Dashboard.Tests.Pages.Members;

public sealed class MembersTests : IAsyncDisposable
{
    private readonly DashboardContext _context = new(members: 3);

    [Fact]
    public void A_click_on_a_member_opens_its_state_and_its_actions()
    {
        IRenderedComponent<ClusterPage> page = _context.Open<ClusterPage>("/ui/cluster");
        Assert.Equal(["infra0", "infra1", "infra2"], page.FindAll(".row__name").Select(name => name.TextContent));
        Assert.Equal(page.FindAll(".members__link").Select(link => link.GetAttribute("href")), page.FindAll(".node__link").Select(link => link.GetAttribute("href")));
        page = _context.Open<ClusterPage>(page.FindAll(".node__link")[1].GetAttribute("href")!);
        Assert.Contains("http://127.0.0.1:12380", page.Find(".member-panel").TextContent, StringComparison.Ordinal);
        Assert.Equal("ui/cluster?do=move-leader&member=2", page.Find(".member-panel__actions a").GetAttribute("href"));
        page = _context.Open<ClusterPage>("/ui/cluster?member=1");
        Assert.Equal(["Update URLs", "Remove"], page.FindAll(".member-panel__actions a").Select(link => link.TextContent));
    }

    [Fact]
    public void The_list_has_each_address_and_version_as_far_as_they_are_known()
    {
        _context.Observer.Publish(_context.Observer.Current.With(3, member => member with { ClientUrls = [], Version = "" }));
        IRenderedComponent<ClusterPage> page = _context.Open<ClusterPage>("/ui/cluster");
        Assert.Equal(
            ["http://127.0.0.1:2379", "http://127.0.0.1:12379", "peer URL http://127.0.0.1:22380"],
            page.FindAll(".members__address").Select(address => address.TextContent));
        Assert.Equal(["version 0.1.0", "version 0.1.0"], page.FindAll(".members__version").Select(version => version.TextContent));
    }

    [Theory]
    [InlineData("3")]
    [InlineData("infra2")]
    public void A_member_that_has_never_started_has_its_command_after_a_reload(string name)
    {
        _context.Observer.Publish(_context.Observer.Current.With(
            3, member => member with { Name = name, IsLearner = true, Reachable = false, ObservedAt = DateTimeOffset.MinValue, ClientUrls = [] }));
        Assert.Equal(name == "3", _context.Open<ClusterPage>("/ui/cluster").Markup.Contains("NAME=http://127.0.0.1:22380", StringComparison.Ordinal));
        Assert.Empty(_context.Open<ClusterPage>("/ui/cluster?do=remove&member=3").FindAll(".member-steps"));
    }

    [Fact]
    public async Task Only_root_gets_the_steps_for_a_member_that_has_never_started()
    {
        await using DashboardContext limited = new(members: 3);
        limited.Services.AddSingleton<ICallerService>(new FakeCallers { AnybodyIs = "alice", AllAreRoot = false });
        limited.Observer.Publish(limited.Observer.Current.With(3, member => member with { Name = "", Reachable = false, ObservedAt = DateTimeOffset.MinValue }));
        Assert.Empty(limited.Open<ClusterPage>("/ui/cluster").FindAll(".member-steps"));
    }

    [Theory]
    [InlineData(7UL, "n7 was removed.")]
    [InlineData(8UL, "Member not found.")]
    public void The_form_of_a_member_that_is_gone_says_whether_it_was_removed(ulong member, string title)
    {
        ClusterView view = _context.Observer.Current;
        _context.Observer.Publish(view with { Tenures = [.. view.AllTenures(), new MemberTenure(7, 3, 4) { Name = "n7", RemovedTerm = 2 }] });
        Assert.Equal(title, _context.Open<ClusterPage>($"/ui/cluster?do=remove&member={member}").Find(".notice__title").TextContent);
    }

    [Fact]
    public void A_learner_is_added_and_how_to_start_it_is_shown()
    {
        IRenderedComponent<ClusterPage> page = _context.Open<ClusterPage>("/ui/cluster?do=add-learner");
        Assert.Equal(["Votes now", "Votes afterwards"], page.FindAll(".quorum__votes").Select(votes => votes.GetAttribute("aria-label")));
        page.Find("input[name=peer-urls]").Change("http://10.0.0.4:2380, http://10.0.0.5:2380");
        page.Find(".plan form").Submit();
        page.WaitForAssertion(() => Assert.Contains("Learner 77 was added.", page.Find(".notice").TextContent, StringComparison.Ordinal), DashboardContext.Patience);
        Assert.Equal(["add learner http://10.0.0.4:2380,http://10.0.0.5:2380"], _context.Members.Calls);
        Assert.Contains("--initial-cluster=infra0=http://127.0.0.1:2380,", page.Find(".command").TextContent, StringComparison.Ordinal);
        Assert.Contains("NAME=http://10.0.0.4:2380", page.Find(".command").TextContent, StringComparison.Ordinal);
        page.WaitForAssertion(() => Assert.Contains("not started", page.FindAll(".node")[3].TextContent, StringComparison.Ordinal), DashboardContext.Patience);
    }

    [Fact]
    public void A_voter_needs_no_promotion_and_its_flags_survive_a_shell()
    {
        _context.Observer.Publish(_context.Observer.Current.With(3, member => member with { Name = "" }));
        IRenderedComponent<ClusterPage> page = _context.Open<ClusterPage>("/ui/cluster?do=add-voter");
        page.Find("input[name=peer-urls]").Change("http://[fd00::4]:2380");
        page.Find(".plan form").Submit();
        string command = Assert.Single(page.WaitForElements(".member-steps code")).TextContent;
        Assert.StartsWith("webetcd ... --name=NAME '--initial-advertise-peer-urls=http://[fd00::4]:2380' ", command, StringComparison.Ordinal);
        Assert.Contains(",3=http://", command, StringComparison.Ordinal);
    }

    [Fact]
    public void Removing_needs_the_name_typed()
    {
        IRenderedComponent<ClusterPage> page = _context.Open<ClusterPage>("/ui/cluster?do=remove&member=3");
        Assert.True(page.Find(".plan button[type=submit]").HasAttribute("disabled"));
        page.Find("input[name=confirm]").Input("infra1");
        page.Find(".plan form").Submit();
        Assert.Empty(_context.Members.Calls);
        page.Find("input[name=confirm]").Input("infra2");
        page.Find(".plan form").Submit();
        page.WaitForAssertion(() => Assert.Equal(2, page.FindAll(".members__row").Count), DashboardContext.Patience);
        Assert.Equal(["remove 3"], _context.Members.Calls);
        Assert.Contains("infra2 was removed.", page.Find(".notice").TextContent, StringComparison.Ordinal);
    }

    [Fact]
    public void A_refusal_shows_the_message_of_the_service()
    {
        _context.Members.Failure = EtcdErrors.LearnerNotReady;
        _context.Observer.Publish(_context.Observer.Current.With(3, member => member with { IsLearner = true }));
        IRenderedComponent<ClusterPage> page = _context.Open<ClusterPage>("/ui/cluster?do=promote&member=3");
        page.Find(".plan form").Submit();
        page.WaitForAssertion(() => Assert.Contains("Can only promote a learner member which is in sync with leader", page.Find("[role=alert]").TextContent, StringComparison.Ordinal), DashboardContext.Patience);
    }

    [Fact]
    [Trait(Gate.Trait, Gate.Only)]
    public void The_leader_is_moved_from_the_page_of_any_member()
    {
        IRenderedComponent<ClusterPage> page = _context.Open<ClusterPage>("/ui/cluster?do=move-leader&member=2");
        page.Find(".plan form").Submit();
        page.WaitForAssertion(() => Assert.Equal("leader", page.FindAll(".members__row .badge")[1].TextContent), DashboardContext.Patience);
        page = _context.Open<ClusterPage>("/ui/cluster?do=move-leader&member=1");
        page.Find(".plan form").Submit();
        page.WaitForAssertion(() => Assert.Equal("leader", page.FindAll(".members__row .badge")[0].TextContent), DashboardContext.Patience);
    }

    [Fact]
    public void Urls_are_changed_from_what_they_are()
    {
        IRenderedComponent<ClusterPage> page = _context.Open<ClusterPage>("/ui/cluster?do=update&member=2");
        Assert.Equal("http://127.0.0.1:12380", page.Find("input[name=peer-urls]").GetAttribute("value"));
        page.Find("input[name=peer-urls]").Change("http://10.0.0.9:2380");
        page.Find(".plan form").Submit();
        page.WaitForAssertion(() => Assert.Equal(["update 2 http://10.0.0.9:2380"], _context.Members.Calls), DashboardContext.Patience);
    }

    [Fact]
    public void A_form_for_a_removed_member_says_so() =>
        Assert.Contains("Member not found", _context.Open<ClusterPage>("/ui/cluster?do=remove&member=dead").Markup, StringComparison.Ordinal);

    [Fact]
    public async Task Who_is_not_root_may_look()
    {
        await using var limited = DashboardContext.ForLimitedUser();
        IRenderedComponent<ClusterPage> page = limited.Open<ClusterPage>("/ui/cluster?do=add-voter");
        Assert.Contains("Only root can change members.", page.Find(".notice").TextContent, StringComparison.Ordinal);
        Assert.Contains("quorum 2", page.Find(".plan").TextContent, StringComparison.Ordinal);
        Assert.True(page.Find(".plan button[type=submit]").HasAttribute("disabled"));
    }

    public ValueTask DisposeAsync() => _context.DisposeAsync();
}
