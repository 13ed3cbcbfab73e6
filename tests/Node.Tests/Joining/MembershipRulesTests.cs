using WebEtcd.Node.Joining;
using WebEtcd.Node.Startup;
using WebEtcd.Shared.Protos.Join;
using WebEtcd.StateMachine.Membership;

namespace WebEtcd.Node.Tests.Joining;

/// <summary>The decisions of the leader, n1, about a cluster of members n1, n2 and so on.</summary>
public sealed class MembershipRulesTests
{
    private static readonly TimeSpan Day = TimeSpan.FromDays(1);

    [Fact]
    public void A_wiped_member_is_removed_and_added_as_a_learner()
    {
        JoinDecision decision = MembershipRules.Admit(Cluster(Up(1), Up(2), Down(3)), Empty(3));

        Assert.Equal([(MembershipChangeKind.Remove, IdOf(3)), (MembershipChangeKind.Add, Empty(3).MemberId)], ChangesOf(decision));
        Assert.True(decision.Steps[1].Change!.Member.IsLearner);
    }

    [Fact]
    public void A_replacement_waits_for_silence_for_a_quorum_and_for_its_turn()
    {
        Waits("is still running", MembershipRules.Admit(Cluster(Up(1), Up(2), Up(3)), Empty(3)));
        Waits("has not responded", MembershipRules.Admit(Cluster(Up(1), Up(2), Down(3) with { Silence = TimeSpan.FromSeconds(4) }), Empty(3)));
        Waits("Only 1 of 3 voters", MembershipRules.Admit(Cluster(Up(1), Down(2), Down(3)), Empty(3)));
        Waits("one at a time", MembershipRules.Admit(Cluster(Up(1), Up(2), Down(3), Learner(Up(4))), Empty(3)));
        Waits("not managed automatically", MembershipRules.Admit(Cluster(Up(1), Up(2), Down(3), Foreign(Up(4))), Empty(3)));
        Waits("not managed automatically", MembershipRules.Admit(Cluster(Up(1), Up(2), Foreign(Down(3))), Empty(3)));
    }

    [Fact]
    public void A_process_at_the_address_of_a_stopped_member_does_not_replace_it()
    {
        JoinStanding applicant = Empty(3, size: 5);
        applicant.Name = "n4";

        Waits("belongs to the member n3", MembershipRules.Admit(Cluster(Up(1), Up(2), Down(3)), applicant));
    }

    [Fact]
    public void A_new_member_needs_room_by_its_own_size()
    {
        ClusterReport cluster = Cluster(Up(1), Up(2), Up(3));

        Waits("has 3 members", MembershipRules.Admit(cluster, Empty(4)));
        Assert.Equal([(MembershipChangeKind.Add, Empty(4).MemberId)], ChangesOf(MembershipRules.Admit(cluster, Empty(4, size: 5))));
    }

    [Fact]
    public void A_learner_that_went_silent_gives_way_only_to_an_applicant()
    {
        ClusterReport cluster = Cluster(Up(1), Up(2), Down(3), Learner(Down(4)));

        Assert.Empty(MembershipRules.Resize(cluster).Steps);
        Assert.Equal([(MembershipChangeKind.Remove, IdOf(4))], ChangesOf(MembershipRules.Admit(cluster, Empty(3))));
    }

    [Fact]
    public void A_silent_learner_does_not_fill_the_cluster() =>
        Assert.Equal([(MembershipChangeKind.Remove, IdOf(4))], ChangesOf(MembershipRules.Admit(Cluster(Up(1), Up(2), Learner(Down(4))), Empty(3))));

    [Fact]
    public void Only_own_learners_are_promoted_and_only_after_a_while()
    {
        MemberReport caughtUp = Up(3) with { CaughtUp = JoinTimes.CaughtUp };

        Assert.Equal([(MembershipChangeKind.Promote, IdOf(3))], ChangesOf(MembershipRules.Promote(Cluster(Up(1), Up(2), Learner(caughtUp)))));
        Assert.Empty(MembershipRules.Promote(Cluster(Up(1), Up(2), Foreign(caughtUp))).Steps);
        Assert.Empty(MembershipRules.Promote(Cluster(Up(1), Up(2), Learner(caughtUp with { CaughtUp = JoinTimes.CaughtUp / 2 }))).Steps);
    }

    [Fact]
    public void A_learner_with_a_nearly_full_volume_is_not_promoted()
    {
        MemberReport full = Up(3) with { CaughtUp = JoinTimes.CaughtUp, Standing = new JoinStanding { Size = 3, LacksSpace = true } };

        Waits("nearly full", MembershipRules.Promote(Cluster(Up(1), Up(2), Learner(full))));
    }

    [Fact]
    public void Silent_members_stay_unless_the_size_was_lowered_on_all_others()
    {
        Assert.Equal(JoinDecision.None, MembershipRules.Resize(Cluster(Up(1), Up(2), Down(3))));
        Waits("was not lowered", MembershipRules.Resize(Cluster(Up(1), Up(2), Up(3), Down(4), Down(5))));
        Waits("different sizes", MembershipRules.Resize(Cluster(Lowered(1), Lowered(2), Up(3, size: 5), Down(4), Down(5))));
        Waits("different sizes", MembershipRules.Resize(Cluster(Lowered(1), Lowered(2), Lowered(3), Up(4, size: 5), Down(5))));
        Waits("runs without --join", MembershipRules.Resize(Cluster(Lowered(1), Lowered(2), Up(3) with { Standing = null }, Down(4))));
    }

    [Fact]
    public void The_last_names_leave_and_silent_ones_first()
    {
        Assert.Equal(IdOf(10), Leaver(Lowered(1), Lowered(2), Lowered(3), Lowered(10), Lowered(4)));
        Assert.Equal(IdOf(4), Leaver(Lowered(1), Lowered(2), Lowered(3), Down(4), Lowered(5)));
    }

    [Fact]
    public void A_member_that_is_to_stay_may_restart_while_the_cluster_shrinks()
    {
        Waits("no answer from n2", MembershipRules.Resize(Cluster(Lowered(1), Down(2), Lowered(3), Lowered(4), Lowered(5))));
        Waits("no answer from n2", MembershipRules.Resize(Cluster(Lowered(1), Down(2) with { Silence = JoinTimes.Silence }, Lowered(3), Lowered(4))));
        Waits("no answer from n3", MembershipRules.Resize(Cluster(Lowered(1), Lowered(2), Down(3), Down(4))));
        Waits("no answer from n2", MembershipRules.Resize(Cluster(Lowered(1), Down(2), Lowered(3), Lowered(4))));
    }

    [Fact]
    public void A_leader_that_is_to_leave_hands_over()
    {
        ClusterReport cluster = Cluster(Lowered(1), Lowered(2), Lowered(3), Lowered(4)) with { LeaderId = IdOf(4) };

        JoinStep step = Assert.Single(MembershipRules.Resize(cluster).Steps);

        Assert.Equal((null, IdOf(1)), (step.Change, step.MemberId));
    }

    [Fact]
    public void A_member_moves_unless_the_table_has_its_new_url_for_another()
    {
        Assert.Equal([(MembershipChangeKind.Update, IdOf(2))], ChangesOf(MembershipRules.Move(Cluster(Up(1), Up(2) with { NewUrls = [UrlOf(9)] }))));
        Assert.Empty(MembershipRules.Move(Cluster(Up(1), Up(2) with { NewUrls = [UrlOf(3)] }, Down(3))).Steps);
    }

    private static void Waits(string cause, JoinDecision decision)
    {
        Assert.Empty(decision.Steps);
        Assert.Contains(cause, decision.Reason?.Cause, StringComparison.Ordinal);
    }

    private static ulong Leaver(params MemberReport[] members)
    {
        (MembershipChangeKind kind, ulong id) = Assert.Single(ChangesOf(MembershipRules.Resize(Cluster(members))));
        Assert.Equal(MembershipChangeKind.Remove, kind);
        return id;
    }

    private static (MembershipChangeKind, ulong)[] ChangesOf(JoinDecision decision) => [.. decision.Steps.Select(step => (step.Change!.Kind, step.MemberId))];

    private static ClusterReport Cluster(params MemberReport[] members) => new(IdOf(1), Size: 3, MaxLearners: 1, members);

    private static ulong IdOf(int number) => ClusterIds.MemberId((ulong)number);

    private static string UrlOf(int number) => $"http://10.0.0.{number}:2380";

    private static MemberReport Down(int number) =>
        new(new MemberRecord(IdOf(number), $"n{number}", [UrlOf(number)], [], IsLearner: false) { DirectoryId = (ulong)number }, false, null, Day);

    private static MemberReport Up(int number, int size = 3) =>
        Down(number) with { IsAnswering = true, Silence = TimeSpan.Zero, Standing = new JoinStanding { Size = size } };

    private static MemberReport Lowered(int number) =>
        Up(number) with { Standing = new JoinStanding { Size = 3, LoweredIds = { Enumerable.Range(1, 10).Select(IdOf) } } };

    private static MemberReport Learner(MemberReport report) => report with { Member = report.Member with { IsLearner = true } };

    private static MemberReport Foreign(MemberReport report) => report with { Member = report.Member with { IsLearner = true, DirectoryId = 777 } };

    private static JoinStanding Empty(int number, int size = 3) =>
        new() { Name = $"n{number}", PeerUrls = { UrlOf(number) }, Size = size, DirectoryId = 100, MemberId = IdOf(100) };
}
