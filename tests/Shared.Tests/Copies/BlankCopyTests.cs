using WebEtcd.Shared.Copies;
using static WebEtcd.Shared.Tests.Copies.Samples;

namespace WebEtcd.Shared.Tests.Copies;

/// <summary>No plan starts a cluster from a member that has no keys and has never announced itself.</summary>
public sealed class BlankCopyTests
{
    [Theory]
    [InlineData(CopyKind.Member)]
    [InlineData(CopyKind.Directory)]
    public void A_blank_copy_alone_gets_no_steps(CopyKind kind) => Assert.All([Added(3), Founder(3)], blank =>
    {
        RecoveryPlan plan = Plan(blank with { Kind = kind });

        Assert.Equal(PlanKind.FindOut, plan.Kind);
        Assert.Empty(plan.Options);
    });

    [Fact]
    public void One_key_or_one_client_URL_makes_a_copy_count()
    {
        Assert.Equal(["Force n3"], OptionsOf(Plan(Unannounced(Member(3, 2)))));
        Assert.Equal(["Force n3"], OptionsOf(Plan(Member(3, 1))));
    }

    [Fact]
    public void A_blank_copy_that_is_ahead_gives_way_and_is_set_aside()
    {
        DataCopy ahead = Founder(3) with { AppliedIndex = 9, State = Founder(3).State with { ClusterId = 8 } };

        RecoveryPlan plan = Plan(Member(1, 1), ahead);

        Assert.Equal(["Force n1"], OptionsOf(plan));
        Assert.Contains(plan.Options[0].Steps, step => step.Kind == Shared.Findings.StepKind.SetAside && step.Members.SequenceEqual(["n3"]));
    }

    [Fact]
    public void Founders_that_cannot_reach_each_other_are_only_connected()
    {
        DataCopy Moved(DataCopy copy) => copy with { State = copy.State with { AdvertisedPeerUrls = [$"https://10.0.0.{copy.State.MemberId}:1"] } };

        RecoveryOption option = Assert.Single(Plan(Moved(Founder(1)), Moved(Founder(2)), Moved(Founder(3))).Options);

        Assert.Equal(Remedy.Resume, option.Remedy);
        Assert.Null(option.IfMoved);
        Assert.NotNull(Plan(Moved(Member(1, 1)), Moved(Member(2, 1)), Moved(Member(3, 1))).Options[0].IfMoved);
    }

    [Fact]
    public void A_backup_is_never_blank() => Assert.Equal(["Restore chain"], OptionsOf(Plan(Added(3), Backup(1))));

    private static DataCopy Added(ulong id) => Member(id, 1) with { State = Member(id, 1).State with { Members = [] } };

    private static DataCopy Founder(ulong id) => Unannounced(Member(id, 1));

    private static DataCopy Unannounced(DataCopy copy) => WithRows(copy, row => row with { ClientUrls = [] });

    private static RecoveryPlan Plan(params DataCopy[] copies) => RecoveryRules.Plan(new RecoveryFacts(copies, []));

    private static IEnumerable<string> OptionsOf(RecoveryPlan plan) => plan.Options.Select(option => $"{option.Remedy} {option.Kept.Name}");
}
