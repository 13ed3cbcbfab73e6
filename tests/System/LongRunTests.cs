using WebEtcd.SystemTests.Harness;
using WebEtcd.SystemTests.Packages;
using WebEtcd.Testing;

namespace WebEtcd.SystemTests;

/// <summary>Runs random tests of other projects with more seeds, and those that need the real etcd, each project in its own process.</summary>
public sealed class LongRunTests
{
    private static readonly TimeSpan s_deadline = TimeSpan.FromMinutes(20);

    [Theory]
    [InlineData("Raft", "*RandomWorldTests", "*RandomWorldPlantTests", "*Vector*")]
    [InlineData("Storage", "*CrashTests", "*SnapshotUnderLoadTests", "*.RevisionStoreTests", "*ManyLivesTests", "*WalDamageTests", "*BoltFileTests")]
    [InlineData("Simulation", "*.ClusterTests", "*.PlantTests", "*.SlowLeaderTests", "*.FollowTests", "*.JoinTests", "*.DrillTests")]
    [InlineData("Node", "*WatcherWakeQueueTests", "*EtcdctlTests", "*BesideEtcdTests", "*MalformedCallTests", "*FlagDocumentTests", "*JwtClaimTests")]
    public async Task All_random_tests_pass(string project, params string[] classes)
    {
        string assembly = Path.Combine(SolutionFolder.Path, "tests", $"{project}.Tests", "bin", Checkout.Configuration, "net10.0", $"WebEtcd.{project}.Tests.dll");
        string length = $"{LongRun.Variable}={(LongRun.IsChosen ? "1" : LongRun.Medium)}";
        string[] filters = [.. classes.SelectMany(name => (string[])["-class", name])];
        CommandRun run = await CommandRun.OfAsync("env", [length, "dotnet", assembly, .. filters, "-noColor"], deadline: s_deadline);
        TestContext.Current.TestOutputHelper?.WriteLine(run.Output);
        Assert.True(run.ExitCode == 0, run.Output + run.Errors);
    }
}
