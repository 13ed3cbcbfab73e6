using WebEtcd.Node.Monitors;
using WebEtcd.Raft;
using WebEtcd.Shared.Observation;

namespace WebEtcd.Node.Tests.Monitors;

/// <summary>Member 1 leads. The views of the others are a minute old, as behind a bad link.</summary>
public sealed class ResignationRulesTests
{
    private static readonly DateTimeOffset Now = new(2026, 3, 1, 12, 0, 0, TimeSpan.Zero);

    [Theory]
    [InlineData(3.9, 0.2, null)]
    [InlineData(3.9, 1, null)]
    [InlineData(4, 1, LateCommitsState.Resigning)]
    [InlineData(7.9, 2, null)]
    [InlineData(8, 2, LateCommitsState.Resigning)]
    public void The_limit_grows_with_the_election_timeout(double delay, double timeout, LateCommitsState? expected) =>
        Assert.Equal(expected, Decide(Views(3), delay, timeout));

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    public void Learners_are_no_successors(int voters)
    {
        MemberView[] views = [.. Views(4).Select((view, i) => view with { IsLearner = i >= voters })];
        Assert.Equal(LateCommitsState.NoOtherQuorum, Decide(views));
    }

    [Fact]
    public void The_others_must_be_connected_in_both_directions()
    {
        MemberView[] views = Views(3);
        views[2] = views[2] with { Links = [] };
        Assert.Equal(LateCommitsState.NoOtherQuorum, Decide(views));
    }

    [Theory]
    [InlineData(100, 100, LateCommitsState.Resigning)]
    [InlineData(1, 900, LateCommitsState.NoOtherQuorum)]
    [InlineData(900, 900, LateCommitsState.SlowDisks)]
    public void Only_disks_that_can_delay_a_commit_for_seconds_keep_the_leader(int secondMs, int thirdMs, LateCommitsState expected)
    {
        MemberView[] views = Views(3);
        views[1] = views[1] with { Storage = new StorageView { RunningSync = TimeSpan.FromMilliseconds(secondMs) } };
        views[2] = views[2] with { Storage = new StorageView { RunningSync = TimeSpan.FromMilliseconds(thirdMs) } };
        Assert.Equal(expected, Decide(views));
    }

    [Theory]
    [InlineData(3, 2, 8, LateCommitsState.BudgetSpent)]
    [InlineData(3, 2, 9, LateCommitsState.Resigning)]
    [InlineData(4, 2, 1, LateCommitsState.BudgetSpent)]
    [InlineData(5, 2, 1, LateCommitsState.Resigning)]
    [InlineData(7, 2, 3, LateCommitsState.BudgetSpent)]
    [InlineData(7, 2, 9, LateCommitsState.Resigning)]
    [InlineData(5, 1, 1, LateCommitsState.BudgetSpent)]
    public void A_minority_resigns_once_in_ten_minutes(int voters, int resigned, int minutes, LateCommitsState expected)
    {
        MemberView[] views = Views(voters);
        var resignation = new ResignationView { Age = TimeSpan.FromMinutes(minutes) };
        views[resigned - 1] = views[resigned - 1] with { Raft = new RaftView { Resignation = resignation } };
        Assert.Equal(expected, Decide(views));
    }

    [Fact]
    public void A_predecessor_that_has_not_reported_since_may_have_resigned()
    {
        MemberView[] views = Views(3);
        views[1] = views[1] with { Raft = new RaftView { Role = "leader" } };
        Assert.Equal(LateCommitsState.BudgetSpent, Decide(views));
    }

    private static MemberView[] Views(int count)
    {
        ulong[] ids = [.. Enumerable.Range(1, count).Select(id => (ulong)id)];
        return Array.ConvertAll(ids, id => new MemberView
        {
            MemberId = id,
            ObservedAt = id == 1 ? Now : Now.AddMinutes(-1),
            Links = [.. ids.Where(other => other != id).Select(other => new LinkView { MemberId = other, IsConnected = true })],
        });
    }

    private static LateCommitsState? Decide(MemberView[] views, double delay = 10, double timeout = 1)
    {
        MemberProgress[] progress = Array.ConvertAll(
            views, view => new MemberProgress(view.MemberId, ProgressState.Replicate, 5, 9, view.IsLearner, true, 3));
        var raft = new RaftStatus(1, new HardState(4, 1, 5), new SoftState(1, RaftRole.Leader), 5, 8, 0, new ConfState(), progress);
        var facts = new HandoverFacts(0, raft, IsByTransfer: false, views[0], views[1..]);
        return new ResignationRules().Decide(facts, TimeSpan.FromSeconds(delay), TimeSpan.FromSeconds(timeout));
    }
}
