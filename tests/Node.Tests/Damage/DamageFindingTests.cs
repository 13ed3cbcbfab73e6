using WebEtcd.Shared.Findings;
using WebEtcd.Shared.Observation;

namespace WebEtcd.Node.Tests.Damage;

public sealed class DamageFindingTests
{
    private const string Damage = "/data/member/META at offset 4096: the record is damaged";

    [Fact]
    public void Without_join_it_names_the_place_and_the_commands()
    {
        Finding finding = FindingOf(Damaged(), Member(2), Member(3));

        Assert.Equal($"{Damage}. The disk may be failing.", finding.Cause);
        Assert.True(finding.IsNotifiedAtOnce);
        Assert.Equal(
            "Check its disk, and replace the member.\n1. Remove n1: etcdctl --endpoints=http://n2:2379 member remove a1\n"
            + "2. Stop n1.\n"
            + "3. If n1 has a --wal-dir, move the files out of that directory. Then set its data aside: "
            + $"mv '{Path.Combine("/my data", "member")}' '{Path.Combine("/my data", "member")}.damaged-a1'\n"
            + "4. Add n1 as a learner. If the command fails at first, repeat it after a few seconds: "
            + "etcdctl --endpoints=http://n2:2379 member add n1 --learner --peer-urls=http://n1:2380\n"
            + "5. Start n1 with --initial-cluster-state existing and the --initial-cluster value that the previous step printed. "
            + "If it uses a configuration file, flags have no effect, so set initial-cluster-state and initial-cluster in that file.\n"
            + "6. When n1 has caught up, promote it with the member ID that 'member add' printed. "
                + "If the command fails at first, repeat it after a few seconds: "
                + "etcdctl --endpoints=http://n2:2379 member promote NEW_ID",
            finding.NextStep);
    }

    [Fact]
    public void With_join_it_has_no_commands_unless_there_are_only_two_members()
    {
        Assert.DoesNotContain("etcdctl", FindingOf(Damaged() with { ClusterSize = 3 }, Member(2), Member(3)).NextStep, StringComparison.Ordinal);
        Assert.EndsWith("member remove a1", FindingOf(Damaged() with { ClusterSize = 2 }, Member(2)).NextStep, StringComparison.Ordinal);
    }

    [Fact]
    public void No_removal_is_advised_without_enough_sound_members()
    {
        MemberView[] unfit = [Member(3) with { Reachable = false }, Member(3) with { Storage = Damaged().Storage }];
        Assert.All(unfit, third => Assert.StartsWith("Do not remove any member", FindingOf(Damaged(), Member(2), third).NextStep, StringComparison.Ordinal));
    }

    [Fact]
    public void A_learner_comes_back_as_a_learner_and_does_not_count_as_a_copy()
    {
        Assert.DoesNotContain("promote", FindingOf(Damaged() with { IsLearner = true }, Member(2)).NextStep, StringComparison.Ordinal);
        Assert.Equal(DamageChecks.RestoreStep, FindingOf(Damaged(), Member(2) with { IsLearner = true }).NextStep);
    }

    [Fact]
    public void A_member_that_cannot_read_its_data_is_not_called_damaged()
    {
        MemberView member = Member(1) with { Storage = new StorageView { VerificationFailure = "Input/output error" } };
        Finding finding = Assert.Single(StorageFindingsOf(member));
        Assert.Equal((FindingLevel.Warning, "n1 cannot verify its data"), (finding.Level, finding.Title));
    }

    [Fact]
    public void A_member_that_waits_with_damaged_data_is_not_to_be_started_again()
    {
        MemberView serving = Member(1) with
        {
            Raft = new RaftView { Role = "leader" },
            Waiting = [new WaitingView { ReplacesMemberId = 0xa3, IsDamaged = true }],
        };
        var view = new ClusterView(1, serving.MemberId, [serving, Member(2), Member(3) with { Reachable = false }], [], []);
        Finding finding = ClusterFindings.Of(view).Single(finding => finding.Title == "n3 cannot be reached");
        Assert.StartsWith("The process of n3 is running", finding.NextStep, StringComparison.Ordinal);
    }

    private static Finding FindingOf(params MemberView[] members) => StorageFindingsOf(members).Single(finding => finding.Title == "The data of n1 is damaged");

    private static IEnumerable<Finding> StorageFindingsOf(params MemberView[] members) =>
        ClusterFindings.Of(new ClusterView(1, members[0].MemberId, members, [], [])).Where(finding => finding.Topic == FindingTopic.Storage);

    private static MemberView Damaged() => Member(1) with { Storage = new StorageView { Damage = Damage, DataDirectory = "/my data" } };

    private static MemberView Member(ulong number) => new()
    {
        MemberId = 0xa0 + number,
        Name = $"n{number}",
        Reachable = true,
        ClientUrls = [$"http://n{number}:2379"],
        PeerUrls = [$"http://n{number}:2380"],
    };
}
