using Bunit;
using WebEtcd.Dashboard.Pages.Cluster;
using WebEtcd.Dashboard.Pages.RaftLog;
using WebEtcd.Dashboard.Tests.Rendering;
using WebEtcd.Shared.Observation;

namespace WebEtcd.Dashboard.Tests.Pages;

/// <summary>A new leader has the match index 0 for every member that has not answered it.</summary>
public sealed class SilentMemberTests
{
    [Theory]
    [InlineData(true, true, true)]
    [InlineData(false, true, false)]
    [InlineData(true, false, false)]
    public async Task Only_a_member_that_answers_has_a_figure_for_its_lag(bool answersNode, bool answersLeader, bool hasFigure)
    {
        await using DashboardContext context = new(members: 3);
        ProgressView progress = new() { MemberId = 3, State = "probe", RecentlyActive = answersLeader };
        context.Observer.Publish(context.Observer.Current
            .With(1, member => member with { Raft = member.Raft with { Progress = [progress] } })
            .With(3, member => member with { Reachable = answersNode }));

        IRenderedComponent<RaftPage> entries = context.Open<RaftPage>("/ui/raft");
        Assert.Equal(!hasFigure, entries.FindAll(".lane__words")[2].TextContent.StartsWith("no answer", StringComparison.Ordinal));
        Assert.Equal(hasFigure ? "1\u202F204" : "", entries.FindAll("[aria-label^='Log indexes'] td:nth-last-child(2)")[2].TextContent);
        string panel = context.Open<ClusterPage>("/ui/cluster?member=infra2").Find(".member-panel").TextContent;
        Assert.Equal(hasFigure, panel.Contains("entries behind", StringComparison.Ordinal));
    }
}
