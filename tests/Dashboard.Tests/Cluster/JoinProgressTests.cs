using Bunit;
using WebEtcd.Dashboard.Pages.Members;
using WebEtcd.Dashboard.Pages.Overview;
using WebEtcd.Dashboard.Tests.Rendering;
using WebEtcd.Logic.Cluster;
using WebEtcd.Shared.Observation;

namespace WebEtcd.Dashboard.Tests.Cluster;

public sealed class JoinProgressTests
{
    private static readonly WaitingView Newcomer = new() { Name = "infra3", PeerUrl = "http://infra3:2380", Reason = "The cluster is full." };
    private static readonly WaitingView Successor = new() { Name = "infra2", PeerUrl = "http://infra2:2380", Reason = "Too early.", ReplacesMemberId = 3 };

    [Theory]
    [InlineData(1)]
    [InlineData(9)]
    public void Processes_that_wait_are_drawn_once_below_the_members(int count)
    {
        WaitingView[] waiting = [.. Enumerable.Range(3, count).Select(i => Newcomer with { Name = $"infra{i}" })];
        var before = TopologyLayout.Of(Views.Cluster(3));
        var layout = TopologyLayout.Of(Asked(Views.Cluster(3), waiting));

        Assert.Equal(before.Nodes, layout.Nodes);
        Assert.Equal(count, layout.Newcomers.Select(newcomer => (newcomer.X, newcomer.Y)).Distinct().Count());
        Assert.Equal(count, layout.Newcomers.Count);
        Assert.All(layout.Newcomers, newcomer => Assert.InRange(newcomer.Y, before.Height, layout.Height - TopologyLayout.CaptionHeight));
        Assert.All(layout.Newcomers, newcomer => Assert.InRange(newcomer.X, TopologyLayout.Radius, layout.Width - TopologyLayout.Radius));
        Assert.Contains("infra3 waits to join", layout.Description, StringComparison.Ordinal);
    }

    [Fact]
    public void A_member_that_lost_its_data_keeps_its_place()
    {
        var layout = TopologyLayout.Of(Asked(Views.Cluster(3), Successor).With(3, member => member with { Reachable = false }));
        Assert.Empty(layout.Newcomers);
        Assert.Equal(("lost its data", "to be replaced"), (layout.Nodes[2].Word, layout.Nodes[2].Note));
    }

    [Fact]
    public void A_process_with_the_name_of_a_running_member_replaces_nothing()
    {
        var layout = TopologyLayout.Of(Asked(Views.Cluster(3), Successor));
        Assert.Single(layout.Newcomers);
        Assert.Equal("follower", layout.Nodes[2].Word);
    }

    [Theory]
    [InlineData(true, "joins", "votes soon")]
    [InlineData(false, "learner", "caught up")]
    public void Only_a_learner_that_joins_by_itself_votes_soon(bool joinsByItself, string word, string note)
    {
        ClusterView view = Views.Cluster(3).With(3, member => member with { IsLearner = true, JoinsByItself = joinsByItself });
        TopologyNode node = TopologyLayout.Of(view).Nodes[2];
        Assert.Equal((word, note), (node.Word, node.Note));
    }

    [Fact]
    public void A_promotion_is_named_for_a_while()
    {
        var change = new ClusterEvent(0, 1, Views.Start, 1, ClusterEventKind.MemberAdded, 3, "Member 3 is a voter");
        ClusterEvent added = change with { Sequence = 1, Kind = ClusterEventKind.JoinStep, Text = "infra2 is added" };
        ClusterEvent promoted = added with { Sequence = 2, Text = "infra2 is promoted" };
        ClusterView replayed = Asked(Views.Cluster(3)) with { RecentEvents = [change] };
        ClusterView view = replayed with { RecentEvents = [change, added, promoted] };

        Assert.Equal("just promoted", TopologyLayout.Of(view, Views.Start.AddSeconds(5)).Nodes[2].Note);
        Assert.Equal("caught up", TopologyLayout.Of(view, Views.Start.AddMinutes(1)).Nodes[2].Note);
        Assert.Equal("caught up", TopologyLayout.Of(replayed, Views.Start.AddSeconds(5)).Nodes[2].Note);
    }

    [Fact]
    public void Changes_that_a_new_member_replays_are_no_news()
    {
        var replayed = new ClusterEvent(1, 3, Views.Start, 2, ClusterEventKind.MemberAdded, 1, "a founder");
        ClusterView view = Views.Cluster(3) with { RecentEvents = [replayed, replayed with { Sequence = 2, OtherMemberId = 3, Text = "itself" }] };
        Assert.Equal(["itself"], EventDigest.Important(view, Views.Start).Select(incident => incident.Text));
    }

    [Fact]
    public async Task The_list_of_members_gives_the_reasons()
    {
        await using DashboardContext context = new(members: 3);
        ClusterView view = Asked(Views.Cluster(3), Newcomer, Successor).With(3, member => member with { Reachable = false });

        IRenderedComponent<MemberRows> rows = context.Render<MemberRows>(parameters => parameters
            .Add(list => list.View, view)
            .Add(list => list.Layout, TopologyLayout.Of(view))
            .Add(list => list.LinkTo, node => node.Name));

        Assert.Equal(["infra0", "infra1", "infra2", "infra3"], rows.FindAll(".row__name").Select(name => name.TextContent));
        Assert.Equal(["Too early.", "The cluster is full."], rows.FindAll(".row__reason").Select(reason => reason.TextContent));
    }

    private static ClusterView Asked(ClusterView view, params WaitingView[] waiting) =>
        view with { Members = [.. view.Members.Select(member => member with { ClusterSize = 3, Waiting = waiting })] };
}
