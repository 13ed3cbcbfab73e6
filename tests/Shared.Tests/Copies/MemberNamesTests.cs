using WebEtcd.Shared.Copies;
using WebEtcd.Shared.Findings;
using static WebEtcd.Shared.Tests.Copies.Samples;

namespace WebEtcd.Shared.Tests.Copies;

public sealed class MemberNamesTests
{
    private static readonly DataCopy[] s_serving = [Member(1, 22, leader: 1), Member(2, 22, leader: 1)];

    [Theory]
    [InlineData(true, 8)]
    [InlineData(false, 8)]
    [InlineData(false, 7)]
    public void Data_with_other_names_at_the_same_urls_replaces_only_its_own_member(bool isRunning, ulong clusterId)
    {
        DataCopy foreign = isRunning ? Foreign(clusterId) : OnDisk(Foreign(clusterId)) with { Name = "m3" };

        RecoveryPlan plan = Plan(MemberNames.Align([.. s_serving, foreign]));

        Assert.Empty(plan.Facts.Absent);
        RecoveryOption option = Assert.Single(plan.Options, option => option.Remedy == Remedy.Replace);
        Assert.Equal(["n3"], option.Steps.SelectMany(step => step.Members).Distinct());
        Assert.EndsWith("member remove 3", Assert.Single(option.Steps, step => step.Kind == StepKind.Remove).Command, StringComparison.Ordinal);
    }

    [Fact]
    public void Whatever_the_names_no_member_that_stays_is_removed_and_none_twice()
    {
        RecoveryPlan plan = Plan([.. s_serving, OnDisk(Foreign(clusterId: 8)) with { Name = "m3" }]);

        RecoveryOption option = Assert.Single(plan.Options, option => option.Remedy == Remedy.Replace);
        Assert.EndsWith("member remove 3", Assert.Single(option.Steps, step => step.Kind == StepKind.Remove).Command, StringComparison.Ordinal);
    }

    [Fact]
    public void The_directory_of_a_replaced_member_does_not_stand_for_its_successor()
    {
        DataCopy[] serving = [.. s_serving.Select(copy => WithRows(copy, row => row.Id == 3 ? row with { Id = 4, Name = "n4" } : row))];

        DataCopy[] copies = MemberNames.Align([.. serving, OnDisk(Member(3, 20))]);

        Assert.Equal("n3", copies[^1].Name);
        Assert.Equal("n4", Assert.Single(MemberSearch.FindAbsent([], copies)).Member.Name);
    }

    [Fact]
    public void Two_processes_with_one_peer_url_keep_their_names()
    {
        DataCopy[] copies = MemberNames.Align([Member(3, 20), Foreign(clusterId: 8) with { Name = "m3" }]);

        Assert.Equal(["n3", "m3"], copies.Select(copy => copy.State.Own!.Name));
    }

    /// <summary>The process n3, with the data of a cluster of m1, m2 and m3.</summary>
    private static DataCopy Foreign(ulong clusterId)
    {
        DataCopy copy = WithRows(Member(3, 30, history: 1), row => row with { Name = $"m{row.Id}" });
        return copy with { State = copy.State with { ClusterId = clusterId } };
    }

    private static RecoveryPlan Plan(DataCopy[] copies) => RecoveryRules.Plan(new RecoveryFacts(copies, MemberSearch.FindAbsent([], copies)));
}
