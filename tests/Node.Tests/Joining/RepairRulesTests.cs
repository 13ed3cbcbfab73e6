using WebEtcd.Node.Joining;
using WebEtcd.Node.Startup;
using WebEtcd.Shared.Protos.Join;
using WebEtcd.StateMachine.Membership;

namespace WebEtcd.Node.Tests.Joining;

/// <summary>The decisions of the leader, n1, about damaged members.</summary>
public sealed class RepairRulesTests
{
    private static readonly Repair Note = new() { MemberId = IdOf(3), Name = "n3", At = 1 };

    [Fact]
    public void A_damaged_member_is_removed_after_the_leader_has_verified_itself_and_all_have_noted_it()
    {
        RepairFacts facts = Facts(Up(1), Up(2), Damaged(3));

        Assert.Equal(RepairState.VerifiesLeader, Decide(facts with { IsLeaderSound = false }));
        Assert.Equal(RepairState.IsBeingNoted, Decide(Facts(Up(1), Up(2, standing => standing.Repairs.Clear()), Damaged(3))));
        Assert.Equal(RepairState.Due, Decide(facts));
    }

    [Fact]
    public void Only_sound_voters_that_answer_count_for_the_quorum()
    {
        Assert.Equal(RepairState.NoSoundQuorum, Decide(Facts(Up(1), Down(2), Damaged(3))));
        Assert.Equal(RepairState.NoSoundQuorum, Decide(Facts(Up(1), Damaged(2), Damaged(3))));
        Assert.Equal(RepairState.NoSoundQuorum, Decide(Facts(Up(1), Learner(Up(2)), Damaged(3))));
        Assert.Equal(RepairState.OtherReleases, Decide(Facts(Up(1), Up(2, standing => standing.Release = ""), Damaged(3))));
    }

    [Fact]
    public void A_member_that_could_not_come_back_is_not_removed()
    {
        Assert.Equal(RepairState.CannotSetAside, Decide(Facts(Up(1), Up(2), Damaged(3, damage => damage.CanSetAside = false))));
        Assert.Equal(RepairState.LacksSpace, Decide(Facts(Up(1), Up(2), Damaged(3)) with { StoreBytes = 1L << 40 }));
        Assert.Equal(RepairState.NoPlace, Decide(Facts(Up(1), Up(2), Damaged(3), Up(4))));

        MemberReport foreign = Damaged(4) with { Member = Down(4).Member with { IsLearner = true, DirectoryId = 777 } };
        Assert.Equal(RepairState.ForeignLearner, Decide(Facts(Up(1), Up(2), Up(3), foreign)));
    }

    [Fact]
    public void A_repair_waits_for_the_last_one_and_the_third_for_a_person()
    {
        RepairFacts facts = Facts(Up(1), Up(2), Damaged(3));
        Repair[] two = [new() { Name = "n4" }, new() { Name = "n2" }];

        Assert.Equal(RepairState.Due, Decide(facts with { Recent = two[1..] }));
        Assert.Equal(RepairState.AwaitsTurn, Decide(facts with { Recent = two[..1], Cluster = facts.Cluster with { Size = 4 } }));
        Assert.Equal(RepairState.TooManyRepairs, Decide(facts with { Recent = two }));
    }

    [Fact]
    public void A_damaged_leader_hands_over_to_a_sound_voter_that_has_caught_up()
    {
        RepairFacts facts = Facts(Damaged(1), Up(2) with { CaughtUp = TimeSpan.Zero }, Up(3));

        Assert.Equal(RepairState.Leads, Decide(facts));
        Assert.Equal("n3", RepairRules.FindSuccessor(facts.Cluster)?.Name);
        Assert.Null(RepairRules.FindSuccessor(Facts(Damaged(1), Damaged(2), Learner(Up(3))).Cluster));
    }

    [Fact]
    public void A_damaged_copy_does_not_speak_for_a_member()
    {
        var process = new JoinStanding(Damaged(3).Standing!) { Kind = JoinStanding.Types.Kind.Damaged };
        RepairFacts silent = Facts(Up(1), Up(2), Down(3));

        Assert.Equal(RepairState.Due, Decide(silent, process));
        Assert.Equal(RepairState.AwaitsSilence, Decide(Facts(Up(1), Up(2), Down(3) with { Silence = TimeSpan.Zero }), process));
        Assert.Empty(RepairRules.FindDamaged(Facts(Up(1), Up(2), Up(3)).Cluster, [process]));
        Assert.Empty(RepairRules.FindDamaged(silent.Cluster, [new(process) { Name = "n4" }, new(process) { DirectoryId = 9 }]));
    }

    private static RepairState Decide(RepairFacts facts, params JoinStanding[] waiting) =>
        new RepairRules().Decide(facts, RepairRules.FindDamaged(facts.Cluster, waiting)[0], Note);

    private static RepairFacts Facts(params MemberReport[] members) =>
        new(new ClusterReport(IdOf(1), Size: 3, MaxLearners: 1, members), [], StoreBytes: 1 << 20, IsLeaderSound: true);

    private static ulong IdOf(int number) => ClusterIds.MemberId((ulong)number);

    private static MemberReport Down(int number) =>
        new(new MemberRecord(IdOf(number), $"n{number}", [], [], IsLearner: false) { DirectoryId = (ulong)number }, false, null, TimeSpan.FromDays(1));

    private static MemberReport Up(int number, Action<JoinStanding>? change = null)
    {
        var standing = new JoinStanding
        {
            Kind = JoinStanding.Types.Kind.Member,
            Name = $"n{number}",
            MemberId = IdOf(number),
            DirectoryId = (ulong)number,
            Size = 3,
            Release = "1",
            Repairs = { Note },
        };
        change?.Invoke(standing);
        return Down(number) with { IsAnswering = true, Silence = TimeSpan.Zero, CaughtUp = TimeSpan.FromSeconds(1), Standing = standing };
    }

    private static MemberReport Damaged(int number, Action<DamageReport>? change = null)
    {
        var damage = new DamageReport { Text = "a bit", CanSetAside = true, FreeBytes = 1L << 30 };
        change?.Invoke(damage);
        return Up(number, standing => standing.Damage = damage);
    }

    private static MemberReport Learner(MemberReport report) => report with { Member = report.Member with { IsLearner = true } };
}
