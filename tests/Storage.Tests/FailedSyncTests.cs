using WebEtcd.Testing.Disk;

namespace WebEtcd.Storage.Tests;

/// <summary>
/// A sync fails, the process restarts on the same machine, and power is lost later. The data of the failed sync is
/// still in the page cache, but its pages count as clean: readers see it, and no later sync writes it.
/// </summary>
[Trait(Gate.Trait, Gate.Only)]
public sealed class FailedSyncTests
{
    private const int Seed = 45;
    private const int Steps = 30;

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Data_that_is_only_in_the_page_cache_is_never_relied_on(bool cacheCanBeDropped)
    {
        var dry = new StorageWorld(Seed);
        dry.LiveUntilCrash(Steps);
        long operations = dry.Disk.Operations;
        dry.Storage!.Dispose();
        int syncs = 0;
        for (long at = 1; at <= operations; at++)
        {
            var world = new StorageWorld(Seed, $"failure at operation {at},");
            world.Disk.CacheCanBeDropped = cacheCanBeDropped;
            world.Disk.FailAt(at, DiskFault.InputOutputError);
            Assert.NotNull(world.LiveUntilFailure(Steps));
            syncs += world.Disk.FaultedOperation!.StartsWith("sync file", StringComparison.Ordinal) ? 1 : 0;
            GoOnAndLosePower(world, (int)at);
        }

        Assert.True(syncs > 20, $"only {syncs} syncs were hit");
    }

    /// <summary>The recovery overwrites a torn tail with zeros. When only the page cache has the zeros, the tail must not come back.</summary>
    [Theory]
    [InlineData(7)]
    [InlineData(8)]
    [InlineData(9)]
    [InlineData(10)]
    public void A_recovery_whose_syncs_fail_leaves_nothing_that_harms_a_later_one(int seed)
    {
        for (int at = 1; at <= 25; at++)
        {
            var world = new StorageWorld(seed, $"failure at operation {at} of a recovery,");
            world.Disk.FailAt(130 + seed, DiskFault.Crash);
            world.LiveUntilCrash(200);
            world.Restart(seed, CrashStyle.Shuffle);
            world.Disk.FailAt(at, DiskFault.InputOutputError);
            if (world.LiveUntilFailure(2) is not null)
            {
                GoOnAndLosePower(world, at);
            }
        }
    }

    private static void GoOnAndLosePower(StorageWorld world, int seed)
    {
        world.RestartProcess();
        world.LiveUntilCrash(6);
        world.Restart(seed, CrashStyle.LoseAll);
        world.LiveUntilCrash(3);
        world.Storage!.Dispose();
    }
}
