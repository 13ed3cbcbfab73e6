using WebEtcd.Shared.Findings;
using WebEtcd.Shared.Observation;

namespace WebEtcd.Shared.Tests.Findings;

public sealed class LeaderChecksTests
{
    [Theory]
    [InlineData(SlowLeaderState.Chosen, FindingLevel.Advice, "because leadership was transferred to it", true)]
    [InlineData(SlowLeaderState.TurnedOff, FindingLevel.Advice, "--slow-disk-handover=false", true)]
    [InlineData(SlowLeaderState.Paused, FindingLevel.Warning, "within the last hour", true)]
    [InlineData(SlowLeaderState.NoSuccessor, FindingLevel.Advice, "a healthy disk", false)]
    [InlineData((SlowLeaderState)99, FindingLevel.Advice, "from n3.", true)]
    public void A_distant_leader_that_stays_is_named_with_the_reason(SlowLeaderState state, FindingLevel level, string reason, bool offersMove)
    {
        Finding finding = Assert.Single(FindingsOf(ViewWith(state)));
        Assert.Equal((FindingCodes.LeaderDistant, level, "Leader n1 is far from the other voters"), (finding.Code, finding.Level, finding.Title));
        Assert.Contains("at least 200 ms from n1, and 12 ms from n3.", finding.Cause, StringComparison.Ordinal);
        Assert.Contains(reason, finding.Cause, StringComparison.Ordinal);
        Assert.Equal(offersMove ? "n3" : null, finding.LeaderMove?.Name);
    }

    [Fact]
    public void Late_pings_get_no_cause_and_no_move()
    {
        Finding finding = Assert.Single(FindingsOf(ViewWith(SlowLeaderState.LatePings)));
        Assert.Equal((FindingCodes.LeaderPingsLate, FindingLevel.Advice), (finding.Code, finding.Level));
        Assert.Contains("The cause is not known.", finding.Cause, StringComparison.Ordinal);
        Assert.Null(finding.LeaderMove);
    }

    [Fact]
    public void A_leader_that_is_about_to_hand_over_is_not_named() => Assert.Empty(FindingsOf(ViewWith(SlowLeaderState.Waiting)));

    [Fact]
    public void The_last_report_of_an_unreachable_leader_is_not_repeated() => Assert.Empty(FindingsOf(ViewWith(SlowLeaderState.Chosen).Lose(1)));

    [Theory]
    [InlineData(LateCommitsState.BudgetSpent, true)]
    [InlineData(LateCommitsState.NoOtherQuorum, true)]
    [InlineData(LateCommitsState.OthersCatchUp, true)]
    [InlineData(LateCommitsState.TurnedOff, true)]
    [InlineData((LateCommitsState)99, true)]
    [InlineData(LateCommitsState.Resigning, false)]
    [InlineData(LateCommitsState.SlowDisks, false)]
    public void A_leader_that_commits_late_and_stays_is_named(LateCommitsState state, bool isNamed)
    {
        var report = new LateCommitsView { State = state, Delay = TimeSpan.FromSeconds(12) };
        var run = new LagRun { See = view => view.With(1, leader => leader with { Raft = leader.Raft with { LateCommits = report } }) };
        run.Pass(20, written: 10, received: 1);
        Finding? late = ClusterFindings.Of(run.View).SingleOrDefault(finding => finding.Code == FindingCodes.LeaderCommitsLate);
        Assert.Equal(isNamed ? "Leader n1 does not commit in time" : null, late?.Title);

        // Without another quorum, the link of the one follower may be the cause.
        Assert.Equal(state is LateCommitsState.BudgetSpent or LateCommitsState.TurnedOff, run.Finding is null);
    }

    private static IEnumerable<Finding> FindingsOf(ClusterView view) =>
        ClusterFindings.Of(view).Where(finding => finding.Code == FindingCodes.LeaderDistant || finding.Code == FindingCodes.LeaderPingsLate);

    private static ClusterView ViewWith(SlowLeaderState state)
    {
        var report = new SlowLeaderView
        {
            State = state,
            RoundTrip = TimeSpan.FromMilliseconds(200),
            NearMemberId = 3,
            NearRoundTrip = TimeSpan.FromMilliseconds(12),
        };
        return SoundViews.Of(3).With(1, leader => leader with { Raft = leader.Raft with { SlowLeader = report } });
    }
}
