using WebEtcd.Shared.Copies;
using WebEtcd.Shared.Findings;
using static WebEtcd.Shared.Tests.Copies.Samples;

namespace WebEtcd.Shared.Tests.Copies;

public sealed class MisplacedDataTests
{
    private static readonly DataCopy[] s_serving = [Member(1, 22, leader: 1), Member(2, 22, leader: 1)];

    [Theory]
    [InlineData("m")]
    [InlineData("n")]
    public void The_member_returns_at_its_own_address_and_the_other_installation_is_left_alone(string names)
    {
        DataCopy[] copies = [.. s_serving, MisplacedData.Confine(Foreign(names), s_serving)];

        RecoveryPlan plan = RecoveryRules.Plan(new RecoveryFacts(copies, MemberSearch.FindAbsent([], copies)));

        Assert.Empty(plan.Facts.Absent);
        RecoveryOption option = Assert.Single(plan.Options, option => option.Remedy == Remedy.Replace);
        Assert.Equal(["n3"], option.Steps.SelectMany(step => step.Members).Distinct());
        RecoveryStep add = Assert.Single(option.Steps, step => step.Kind == StepKind.Add);
        Assert.EndsWith("--peer-urls=https://n3:2380", add.Command, StringComparison.Ordinal);
    }

    [Fact]
    public void The_members_of_the_other_installation_are_not_asked()
    {
        MemberReply[] replies = [.. s_serving.Append(Foreign("m")).Select(ReplyOf)];

        Assert.Empty(MemberSearch.FindNext(replies, [], verifiesTls: true));
        Assert.Contains("m1", MemberSearch.FindNext(replies[2..], [], verifiesTls: true).Select(address => address.Name));
    }

    [Theory]
    [InlineData(true, 1)]
    [InlineData(false, 3)]
    public void A_member_without_a_leader_counts_only_if_it_has_seen_the_other_data(bool hasSeen, int members)
    {
        DataCopy witness = WithRows(Member(1, 22), row => row with { HasOtherData = hasSeen && row.Id == 3 });

        Assert.Equal(members, MisplacedData.Confine(Foreign("m"), [witness]).State.Members.Count);
    }

    [Fact]
    public void Data_at_its_own_address_or_with_a_leader_or_beside_the_expected_member_keeps_its_list()
    {
        DataCopy foreign = Foreign("m");
        DataCopy restored = Member(3, 30) with { State = Member(3, 30).State with { ClusterId = 8 } };
        DataCopy led = foreign with { State = foreign.State with { LeaderId = 1 } };

        Assert.Same(restored, MisplacedData.Confine(restored, s_serving));
        Assert.Same(led, MisplacedData.Confine(led, s_serving));
        Assert.Same(foreign, MisplacedData.Confine(foreign, [.. s_serving, Member(3, 22, leader: 1)]));
    }

    /// <summary>The process n3, with the data of a cluster on the hosts x1, x2 and x3.</summary>
    private static DataCopy Foreign(string names)
    {
        DataCopy copy = WithRows(Member(3, 30, history: 1), row =>
            row with { Name = $"{names}{row.Id}", PeerUrls = [$"https://x{row.Id}:2380"], ClientUrls = [$"https://x{row.Id}:2379"] });
        return copy with { State = copy.State with { ClusterId = 8 } };
    }

    private static MemberReply ReplyOf(DataCopy copy) => new(new MemberAddress(new Uri(copy.Address)), copy.Name, new CopyListing([copy], []));
}
