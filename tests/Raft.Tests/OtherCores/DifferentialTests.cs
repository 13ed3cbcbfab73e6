using WebEtcd.Raft.Tests.Worlds;
using WebEtcd.Testing;

namespace WebEtcd.Raft.Tests.OtherCores;

[Trait(Needs.Trait, Needs.Time)]
public sealed class DifferentialTests
{
    [Fact]
    public async Task The_current_core_behaves_as_the_released_one()
    {
        Assert.SkipWhen(LongRun.IsQuick, LongRun.SkipMessage);
        OtherCore released = await OtherCore.ReleasedAsync();
        int worlds = LongRun.Count(quick: 0, medium: 1000, large: 20_000);
        Assert.NotEqual(CoreModule(), released.Bind(CoreModule)());

        string? difference = Differential.FindDifference(
            released.Bind(Differential.Record), Differential.Record, SeedRange.Of(RandomWorldTests.SeedsVariable, worlds));

        Assert.True(difference is null, difference);
    }

    [Fact]
    public async Task Both_cores_treat_arbitrary_inputs_alike()
    {
        Assert.SkipWhen(LongRun.IsQuick, LongRun.SkipMessage);
        OtherCore released = await OtherCore.ReleasedAsync();
        int runs = LongRun.Count(quick: 0, medium: 5000, large: 100_000);

        string? difference = Differential.FindDifference(
            released.Bind(LoneMember.Record), LoneMember.Record, SeedRange.Of(RandomWorldTests.SeedsVariable, runs));

        Assert.True(difference is null, difference);
    }

    private static Guid CoreModule() => typeof(RaftNode).Module.ModuleVersionId;
}
