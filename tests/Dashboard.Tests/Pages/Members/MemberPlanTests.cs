using Microsoft.Extensions.Primitives;
using WebEtcd.Dashboard.Controls;
using WebEtcd.Dashboard.Pages.Members;
using WebEtcd.Shared.Observation;

namespace WebEtcd.Dashboard.Tests.Pages.Members;

public sealed class MemberPlanTests
{
    [Fact]
    public void A_voter_that_is_not_started_takes_the_spare_vote_of_three()
    {
        MemberPlan plan = Plan(Views.Cluster(3), MemberAction.AddVoter);
        Assert.Equal((2, 1), (plan.Before.Needed, plan.Before.TolerableFailures));
        Assert.Equal((3, 0), (plan.After!.Needed, plan.After.TolerableFailures));
        Assert.Contains(plan.Notes, note => note is { Kind: "warning", Text: "Until the new member is started and has caught up, you cannot lose any member. Now you can lose 1." });
        Assert.Contains(plan.Notes, note => note.Text.StartsWith("4 voting members tolerate no more failures than 3", StringComparison.Ordinal));
    }

    [Fact]
    public void A_second_voter_stops_a_cluster_of_one()
    {
        MemberPlan plan = Plan(Views.Cluster(1), MemberAction.AddVoter);
        Assert.Contains(plan.Notes, note => note.Kind == "error" && note.Text.Contains("has no quorum: only 1 of the 2 votes", StringComparison.Ordinal));
    }

    [Fact]
    public void A_learner_changes_no_votes()
    {
        MemberPlan plan = Plan(Views.Cluster(3), MemberAction.AddLearner);
        Assert.Equal((3, 1), (plan.After!.Voters, plan.After.TolerableFailures));
        Assert.DoesNotContain(plan.Notes, note => note.Kind != "info");
    }

    [Fact]
    public void Removing_a_reachable_member_while_another_is_lost_stops_the_cluster()
    {
        ClusterView view = Views.Cluster(3).With(3, member => member with { Reachable = false });
        Assert.Equal("error", Plan(view, MemberAction.Remove, 2).Notes[0].Kind);
        Assert.Equal("Quorum is 2 of 2. You cannot lose another member: writes would stop.", Plan(view, MemberAction.Remove, 3).After!.Sentence);
    }

    [Fact]
    public void A_voter_that_answers_but_does_not_follow_is_no_spare_vote()
    {
        ClusterView view = Views.Cluster(3).With(3, member => member with { Raft = member.Raft with { LeaderId = 0 } });
        const string Doubt = "because infra2 is not seen to follow the leader.";
        MemberPlan plan = Plan(view, MemberAction.Remove, 2);
        Assert.Equal($"Quorum is 2 of 3. Writes may stop if a member fails, {Doubt}", plan.Before.Sentence);
        Assert.Equal($"After this change, writes may stop, {Doubt}", plan.Notes[0].Text);
        Assert.Equal("After this change, you cannot lose any member.", Plan(view, MemberAction.Remove, 3).Notes[0].Text);
    }

    [Fact]
    public void Removing_the_leader_or_the_serving_node_has_a_warning()
    {
        MemberPlan plan = Plan(Views.Cluster(5), MemberAction.Remove, 1);
        Assert.Contains(plan.Notes, note => note.Text.StartsWith("It is the leader", StringComparison.Ordinal));
        Assert.Contains(plan.Notes, note => note.Text.StartsWith("It serves this page", StringComparison.Ordinal));
    }

    [Fact]
    public void A_promotion_shows_the_vote_that_is_added()
    {
        ClusterView view = Views.Cluster(3).With(3, member => member with { IsLearner = true });
        MemberPlan plan = Plan(view, MemberAction.Promote, 3);
        Assert.Equal((2, 3), (plan.Before.Voters, plan.After!.Voters));
        Assert.Equal((0, 1), (plan.Before.TolerableFailures, plan.After.TolerableFailures));
    }

    [Theory]
    [InlineData(MemberAction.AddLearner, 0UL)]
    [InlineData(MemberAction.AddVoter, 0UL)]
    [InlineData(MemberAction.Promote, 0xabcUL)]
    [InlineData(MemberAction.Remove, 0xffffffffffffffffUL)]
    [InlineData(MemberAction.MoveLeader, 1UL)]
    [InlineData(MemberAction.Update, 2UL)]
    [InlineData(MemberAction.None, 0UL)]
    public void The_address_holds_the_state(MemberAction action, ulong member)
    {
        MembersAddress address = new(action, member);
        Dictionary<string, StringValues> query = Microsoft.AspNetCore.WebUtilities.QueryHelpers.ParseQuery(new Uri("http://x" + address.Link).Query);
        Assert.Equal(address, MembersAddress.Parse(query.TryGetValue("do", out StringValues what) ? what.ToString() : null, query.TryGetValue("member", out StringValues id) ? id.ToString() : null));
    }

    [Fact]
    public void A_removed_member_has_no_plan() => Assert.Null(MemberPlan.For(Views.Cluster(3), new MembersAddress(MemberAction.Remove, 99)));

    private static MemberPlan Plan(ClusterView view, MemberAction action, ulong member = 0) => MemberPlan.For(view, new MembersAddress(action, member))!;
}
