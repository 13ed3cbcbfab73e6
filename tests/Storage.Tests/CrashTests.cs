using WebEtcd.Storage.Disk;
using WebEtcd.Testing;
using WebEtcd.Testing.Disk;

namespace WebEtcd.Storage.Tests;

/// <summary>Loses power at every single disk operation.</summary>
[Trait(Needs.Trait, Needs.Time)]
public sealed class CrashTests
{
    [Theory]
    [Trait(Gate.Trait, Gate.Only)]
    [InlineData(CrashStyle.LoseAll)]
    [InlineData(CrashStyle.KeepAll)]
    [InlineData(CrashStyle.Shuffle)]
    public void A_crash_at_any_operation_leaves_a_legal_state(CrashStyle style)
    {
        long operations = Run(Seed, long.MaxValue, style);
        Assert.InRange(operations, 150, 5000);

        // In a quick run, the three styles share the operations.
        int stride = LongRun.Count(quick: 3, medium: 1, large: 1);
        for (long at = 1 + ((int)style % stride); at <= operations; at += stride)
        {
            Run(Seed, at, style);
        }
    }

    [Fact]
    public void A_crash_never_leaves_a_renamed_file_with_two_names()
    {
        for (int seed = 1; seed <= 100; seed++)
        {
            var disk = new SimulatedDisk();
            disk.Open("/a", DiskOpenMode.CreateNew).Write(0, [1]);
            disk.SyncDirectory("/");
            disk.Rename("/a", "/b");
            disk.Rename("/b", "/c");
            Assert.Single(disk.Restart(seed).Files());
        }
    }

    /// <summary>A life that recycles log segments and frees files of the revision store.</summary>
    private const int Seed = 45;
    private const int Steps = 60;

    private static long Run(int seed, long crashAt, CrashStyle style)
    {
        var world = new StorageWorld(seed, $"crash {style} at operation {crashAt},");
        world.Disk.FailAt(crashAt, DiskFault.Crash);
        world.LiveUntilCrash(Steps);
        long operations = world.Disk.Operations;
        if (crashAt == long.MaxValue)
        {
            Assert.Contains(world.Disk.Files(), file => file.EndsWith("raft.spare", StringComparison.Ordinal));
            Assert.True(world.Storage!.View().RecycledSegments > 0, "the workload recycles no segment");
            world.Storage.Dispose();
            return operations;
        }

        world.Restart((int)crashAt, style);
        world.LiveUntilCrash(6);
        world.Restart((int)crashAt, CrashStyle.LoseAll);
        world.Open();
        world.Storage!.Dispose();
        return operations;
    }
}
