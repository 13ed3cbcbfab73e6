using WebEtcd.Node.Joining;
using WebEtcd.Storage;

namespace WebEtcd.Node.Tests.Joining;

public sealed class LoneRulesTests
{
    private static readonly JoinSettings Settings = new("n1", ["http://n1:2380"], [], 0, "token");
    private static readonly LoneMember Unused = new(new NodeIdentity(1, 2), IsOnlyFounder: true, IsRestored: false, HasHadOthers: false, IsWritten: false);

    [Fact]
    public void An_unused_node_gives_way_only_to_several_members()
    {
        Assert.Equal(LoneVerdict.GiveWay, LoneRules.Decide(Settings, 2, Unused));
        Assert.Equal(LoneVerdict.Resume, LoneRules.Decide(Settings, 1, Unused));
    }

    [Fact]
    public void A_node_that_cannot_move_its_files_does_not_start() =>
        Assert.Equal(LoneVerdict.Refuse, LoneRules.Decide(Settings with { CanSetDataAside = false }, 3, Unused));

    [Fact]
    public void A_node_with_data_stays_alone() =>
        Assert.Equal(LoneVerdict.StayAlone, LoneRules.Decide(Settings with { CanSetDataAside = false }, 3, Unused with { IsWritten = true }));

    [Fact]
    public void Members_that_are_rightly_alone_keep_even_an_empty_store()
    {
        Assert.Equal(LoneVerdict.Resume, LoneRules.Decide(Settings with { ForcesCluster = true }, 3, Unused));
        Assert.Equal(LoneVerdict.Resume, LoneRules.Decide(Settings, 3, Unused with { HasHadOthers = true }));
        Assert.Equal(LoneVerdict.Resume, LoneRules.Decide(Settings, 3, Unused with { IsOnlyFounder = false }));
        Assert.Equal(LoneVerdict.StayRestored, LoneRules.Decide(Settings, 3, Unused with { IsRestored = true }));
    }
}
