using WebEtcd.Testing;
using WebEtcd.Testing.Disk;

namespace WebEtcd.Storage.Tests;

/// <summary>Many stores, each with several crashes.</summary>
public sealed class ManyLivesTests
{
    [Fact]
    public void Hundreds_of_random_lives_with_several_crashes_never_lose_acknowledged_data()
    {
        for (int seed = 1; seed <= LongRun.Count(quick: 60, medium: 250, large: 250); seed++)
        {
            var world = new StorageWorld(seed, "several crashes,");
            var random = new Random(seed * 7919);
            for (int life = 0; life < 4; life++)
            {
                world.Disk.FailAt(random.Next(1, 200), DiskFault.Crash);
                world.LiveUntilCrash(40);
                world.Restart(random.Next(), (CrashStyle)random.Next(3));
            }

            world.Open();
            world.Storage!.Dispose();
        }
    }
}
