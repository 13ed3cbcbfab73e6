using WebEtcd.Logic.Cluster;
using WebEtcd.Shared.Findings;
using WebEtcd.Shared.Observation;
using WebEtcd.Testing.Fakes;

namespace WebEtcd.Logic.Tests.Cluster;

public sealed class ClusterSummaryTests
{
    [Fact]
    public void Three_of_three_are_healthy_and_one_may_fail()
    {
        var summary = ClusterSummary.Of(Views.Cluster(3));
        Assert.Equal(ClusterHealth.Healthy, summary.Health);
        Assert.Equal("3 of 3 voting members reachable. You can lose 1 member.", summary.Sentence);
    }

    [Fact]
    public void One_lost_of_three_leaves_no_spare()
    {
        var summary = ClusterSummary.Of(Lose(Views.Cluster(3), 3));
        Assert.Equal(ClusterHealth.Degraded, summary.Health);
        Assert.EndsWith("You cannot lose another member: writes would stop.", summary.Sentence, StringComparison.Ordinal);
    }

    [Fact]
    public void Two_lost_of_three_are_no_quorum()
    {
        var summary = ClusterSummary.Of(Lose(Lose(Views.Cluster(3), 2), 3));
        Assert.Equal(ClusterHealth.Unavailable, summary.Health);
        Assert.Equal("No quorum", summary.Word);
        Assert.Equal("1 of 3 voting members reachable: writes wait until 1 more returns.", summary.Sentence);
    }

    [Fact]
    public void A_learner_does_not_count()
    {
        ClusterView view = Views.Cluster(4).With(4, member => member with { IsLearner = true, Reachable = false });
        Assert.Equal(ClusterHealth.Healthy, ClusterSummary.Of(view).Health);
        Assert.Equal(3, ClusterSummary.Of(view).Voters);
    }

    [Fact]
    public void Without_a_leader_the_summary_says_that_an_election_is_in_progress()
    {
        ClusterView view = Views.Cluster(3).With(1, member => member with { Raft = member.Raft with { LeaderId = 0, Role = "candidate" } });
        Assert.Equal("No leader", ClusterSummary.Of(view).Word);
        Assert.Null(ClusterSummary.Of(view).Leader);
    }

    [Fact]
    public void An_alarm_is_a_degraded_state()
    {
        ClusterView view = Views.Cluster(1) with { Alarms = [new AlarmView(1, "NOSPACE")] };
        Assert.Equal("Alarm", ClusterSummary.Of(view).Word);
    }

    [Theory]
    [InlineData(true, "3 of 3")]
    [InlineData(false, "2 of 3")]
    public void A_damaged_member_is_named_whether_it_runs_or_not(bool runs, string reachable)
    {
        ClusterView view = Views.Cluster(3).With(3, member => member with { Reachable = runs, Storage = member.Storage with { Damage = "log at offset 64" } });
        var summary = ClusterSummary.Of(view);
        Assert.Equal((ClusterHealth.Degraded, "Damage"), (summary.Health, summary.Word));
        string warning = runs ? "" : " You cannot lose another member: writes would stop.";
        Assert.Equal($"{reachable} voting members reachable. The data of infra2 is damaged.{warning}", summary.Sentence);
    }

    [Fact]
    public void A_cluster_is_not_healthy_until_the_successor_of_a_damaged_member_votes()
    {
        WaitingView process = new() { Name = "infra2", PeerUrl = "http://127.0.0.1:22380", IsDamaged = true };
        ClusterView removed = Views.Cluster(2).With(1, member => member with { ClusterSize = 3 });
        ClusterView promoted = Views.Cluster(3).With(1, member => member with { ClusterSize = 3 });
        ClusterView[] steps =
        [
            removed.With(1, member => member with { Waiting = [process] }),
            removed,
            promoted.With(3, member => member with { IsLearner = true }),
            promoted,
        ];
        Assert.Equal(["Damage", "Degraded", "Degraded", "Healthy"], steps.Select(view => ClusterSummary.Of(view).Word));
        Assert.StartsWith("2 of 2 voting members reachable, but the cluster should have 3.", ClusterSummary.Of(removed).Sentence, StringComparison.Ordinal);
    }

    [Fact]
    public void Of_two_leaders_the_one_with_the_higher_term_counts()
    {
        ClusterView view = Views.Cluster(3).With(2, member => member with { Raft = member.Raft with { Role = "leader", Term = 3, LeaderId = 2 } });
        Assert.Equal(2UL, ClusterSummary.Of(view).Leader?.MemberId);
    }

    [Theory]
    [InlineData(0, "is not seen to follow the leader")]
    [InlineData(3, "is behind the leader")]
    public void A_member_is_called_behind_only_when_its_lag_is_known_to_be_long(int knownSeconds, string state)
    {
        var lag = new MemberLag(Entries: 2, TimeSpan.FromSeconds(knownSeconds)) { MayBeOlder = true };
        ClusterView view = Views.Cluster(3) with { Lags = new Dictionary<ulong, MemberLag> { [3] = lag } };

        Assert.Equal($"3 of 3 voting members reachable, but infra2 {state}.", ClusterSummary.Of(view).Sentence);
    }

    private static ClusterView Lose(ClusterView view, ulong id) => view.With(id, member => member with { Reachable = false });

    [Fact]
    public void No_loss_is_allowed_unless_the_voters_follow_the_leader_and_reach_each_other()
    {
        static string SummaryWith(Func<MemberView, MemberView> change) => ClusterSummary.Of(Views.Cluster(3).With(3, change)).Sentence;
        Assert.Equal(
            "3 of 3 voting members reachable, but infra2 is not seen to follow the leader.",
            SummaryWith(member => member with { Raft = member.Raft with { LeaderId = 0 } }));
        Assert.Equal(
            "3 of 3 voting members reachable, but infra2 cannot reach infra1.",
            SummaryWith(member => member with { Links = [member.Links[0], member.Links[1] with { IsConnected = false }] }));
    }

    [Fact]
    public void A_cluster_is_not_healthy_beside_an_error()
    {
        Finding error = new(FindingLevel.Error, FindingCodes.MemberListsDiffer, "They disagree", "", "");
        Assert.Equal(ClusterHealth.Degraded, ClusterSummary.Of(Views.Cluster(3)).With([error]).Health);
    }
}
