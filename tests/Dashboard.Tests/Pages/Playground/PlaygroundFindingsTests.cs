using WebEtcd.Dashboard.Pages.Playground;
using WebEtcd.Shared.Findings;
using WebEtcd.Shared.Services;

namespace WebEtcd.Dashboard.Tests.Pages.Playground;

public sealed class PlaygroundFindingsTests
{
    private static readonly PlaygroundNodeView Node = new(1, "n1", "", PlaygroundNodeState.Running, null, 0);

    [Fact]
    public void A_killed_or_paused_node_is_planned_and_a_crashed_one_is_not()
    {
        Assert.True(IsPlanned(FindingCodes.MemberUnreachable, With(Node with { State = PlaygroundNodeState.Stopped })));
        Assert.True(IsPlanned(FindingCodes.MemberUnreachable, With(Node with { State = PlaygroundNodeState.Paused })));
        Assert.False(IsPlanned(FindingCodes.MemberUnreachable, With(Node with { State = PlaygroundNodeState.Stopped, ExitCode = 1 })));
        Assert.False(IsPlanned(FindingCodes.MemberUnreachable, With(Node)));
    }

    [Fact]
    public void A_slow_or_damaged_disk_is_planned_only_on_the_node_of_the_experiment()
    {
        Assert.True(IsPlanned(FindingCodes.DiskSlow, With(Node with { SlowSyncMs = 150 })));
        Assert.False(IsPlanned(FindingCodes.DiskSlow, With(Node, Node with { Name = "n2", SlowSyncMs = 150 })));
        Assert.True(IsPlanned(FindingCodes.MemberRepaired, With(Node) with { DamagedNames = ["n1"] }));
        Assert.False(IsPlanned(FindingCodes.DataDamaged, With(Node) with { DamagedNames = ["n2"] }));
    }

    [Fact]
    public void Slow_writes_are_planned_while_a_link_is_slow()
    {
        Assert.True(IsPlanned(FindingCodes.WritesSlow, With(Node) with { SlowLinks = [new PlaygroundSlowLink(1, 2, 500)] }));
        Assert.False(IsPlanned(FindingCodes.WritesSlow, With(Node)));
    }

    [Fact]
    public void Repeated_snapshots_are_planned_only_for_a_node_that_was_made_to_fall_behind()
    {
        Assert.True(IsPlanned(FindingCodes.SnapshotsRepeat, With(Node) with { LaggedNames = ["n1"] }));
        Assert.False(IsPlanned(FindingCodes.SnapshotsRepeat, With(Node) with { LaggedNames = ["n2"] }));
    }

    [Fact]
    public void The_time_after_an_experiment_excuses_only_what_experiments_cause()
    {
        PlaygroundView settling = With(Node) with { IsSettling = true };
        Assert.True(IsPlanned(FindingCodes.MemberUnreachable, settling));
        Assert.False(IsPlanned(FindingCodes.DiskNearlyFull, settling));
        Assert.False(IsPlanned(FindingCodes.NoSpace, settling));
    }

    private static PlaygroundView With(params PlaygroundNodeView[] nodes) => new(nodes, [], new(0, 0, 0, null), [], CanPause: true);

    private static bool IsPlanned(FindingCode code, PlaygroundView playground) =>
        PlaygroundFindings.IsPlanned(new Finding(FindingLevel.Warning, code, "", "", "") { Subject = "n1" }, playground);
}
