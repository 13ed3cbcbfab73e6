using Bunit;
using WebEtcd.Dashboard.Controls;
using WebEtcd.Dashboard.Tests.Rendering;
using WebEtcd.Logic.Cluster;

namespace WebEtcd.Dashboard.Tests.Controls;

public sealed class QuorumBarTests
{
    [Fact]
    public async Task Reachable_votes_are_counted_in_words()
    {
        await using DashboardContext context = new();
        var state = QuorumState.Of(Views.Cluster(3).With(2, member => member with { IsLearner = true }).With(3, member => member with { Reachable = false }));
        IRenderedComponent<QuorumBar> bar = context.Render<QuorumBar>(parameters => parameters.Add(quorum => quorum.State, state));
        Assert.Equal(["infra0 votes", "infra1 learner, no vote", "infra2 unreachable"], bar.FindAll(".quorum__vote").Select(vote => vote.TextContent.Trim()));
        Assert.Equal("Quorum is 2 of 2. Only 1 of them can be reached: writes wait until 1 more member returns.", bar.Find(".quorum__text").TextContent);
    }
}
