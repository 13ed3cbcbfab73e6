using WebEtcd.Node.Monitors;
using WebEtcd.Shared.Copies;
using WebEtcd.Shared.Findings;

namespace WebEtcd.Node.Tests.Monitors;

public sealed class DivergenceCaseTests
{
    private static readonly CopySummary Older = new(3, 2000, 2, 3, 11);
    private static readonly CopySummary Newer = new(32, 1000, 31, 2, 38);

    [Fact]
    public void Both_histories_are_shown_with_the_commands_for_each()
    {
        Finding finding = FindingOf(hasQuorum: true, Member(1, Older), Member(2, Older), Stopped(3, Newer));

        Assert.Contains($"The history of n1, n2: {Older.Describe()}. The history of n3: {Newer.Describe()}.", finding.Cause, StringComparison.Ordinal);
        Assert.Equal(["n3:", "n1, n2:"], ChoicesOf(finding));
        Assert.Contains("etcdctl --endpoints=http://n1:2379,http://n2:2379 member remove 3\n", finding.NextStep, StringComparison.Ordinal);
        Assert.Contains("mv '/data of 3/member' '/data of 3/member.kept-3'\n", finding.NextStep, StringComparison.Ordinal);
        Assert.EndsWith("member add n3 --peer-urls=http://n3:2380", finding.NextStep, StringComparison.Ordinal);
    }

    [Fact]
    public void Without_a_quorum_each_member_can_be_forced_and_none_removed() =>
        Assert.Equal(["n1:", "n2:", "n3:"], ChoicesOf(FindingOf(hasQuorum: false, Stopped(1, Older), Stopped(2, Older), Member(3, Newer))));

    [Fact]
    public void The_history_of_members_that_do_not_report_is_a_choice_too() => Assert.Equal(
        ["n3:", "n1, n2, if they have a quorum:"], ChoicesOf(FindingOf(hasQuorum: false, Member(1, null), Member(2, null), Stopped(3, Newer))));

    [Fact]
    public void Last_writes_do_not_decide_between_stores_that_end_alike() => Assert.DoesNotContain(
        "--compare", FindingOf(hasQuorum: true, Member(1, Older), Member(2, Older), Stopped(3, Older)).NextStep, StringComparison.Ordinal);

    private static Finding FindingOf(bool hasQuorum, params MemberHistory[] members) => new DivergenceCase(members, hasQuorum, Joins: false).ToFinding();

    private static IEnumerable<string> ChoicesOf(Finding finding) =>
        finding.NextStep.Split("\nTo keep the history of ").Skip(1).Select(choice => choice.Split('\n')[0]);

    private static MemberHistory Stopped(ulong id, CopySummary summary) => Member(id, summary) with { Reason = "its store differs" };

    private static MemberHistory Member(ulong id, CopySummary? summary) => new(id, $"n{id}", summary)
    {
        DataDirectory = $"/data of {id}",
        PeerUrls = [$"http://n{id}:2380"],
        ClientUrls = [$"http://n{id}:2379"],
    };
}
