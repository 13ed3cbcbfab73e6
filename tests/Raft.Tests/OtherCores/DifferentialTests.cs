using WebEtcd.Raft.Tests.Worlds;
using WebEtcd.Testing;

namespace WebEtcd.Raft.Tests.OtherCores;

/// <summary>Checks that a refactoring of the core has changed no behaviour since a commit that the developer names.</summary>
public sealed class DifferentialTests
{
    private const string CommitVariable = "WEBETCD_RAFT_COMMIT";

    [Fact]
    public async Task The_current_core_behaves_as_that_of_the_named_commit()
    {
        string commit = Environment.GetEnvironmentVariable(CommitVariable) ?? "";
        Assert.SkipWhen(commit.Length == 0, $"{CommitVariable} names no commit to compare with");
        OtherCore earlier = await OtherCore.OfCommitAsync(commit);
        Assert.NotEqual(CoreModule(), earlier.Bind(CoreModule)());
        IEnumerable<int> seeds = SeedRange.Of(RandomWorldTests.SeedsVariable, 2000);

        string? difference = Differential.FindDifference(earlier.Bind(Differential.Record), Differential.Record, seeds)
            ?? Differential.FindDifference(earlier.Bind(LoneMember.Record), LoneMember.Record, seeds);

        Assert.True(difference is null, difference);
    }

    private static Guid CoreModule() => typeof(RaftNode).Module.ModuleVersionId;
}
