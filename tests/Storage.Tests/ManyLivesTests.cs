using WebEtcd.Testing;
using WebEtcd.Testing.Disk;

namespace WebEtcd.Storage.Tests;

/// <summary>Many stores, each with several crashes.</summary>
[Trait(Needs.Trait, Needs.Time)]
[Trait(Gate.Trait, Gate.Only)]
public sealed class ManyLivesTests
{
    [Fact]
    public void Hundreds_of_random_lives_with_several_crashes_never_lose_acknowledged_data()
    {
        foreach (int seed in Enumerable.Range(SeedRange.First, LongRun.Count(quick: 40, medium: 250, large: 250)))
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

    /// <summary>Short lives, so that many of them end within a replacement, or with a log that has no entry after its start.</summary>
    [Fact]
    public void Short_lives_of_a_follower_never_bring_replaced_entries_back()
    {
        foreach (int seed in Enumerable.Range(SeedRange.First, LongRun.Count(quick: 12, medium: 100, large: 1000)))
        {
            var world = new StorageWorld(seed, "follower,") { IsFollower = true };
            var random = new Random(seed * 7919);
            for (int life = 0; life < 25; life++)
            {
                world.CatchUpEntries = (ulong)Math.Max(0, random.Next(-5, 4));
                world.LiveUntilCrash(steps: random.Next(1, 8), crashAfter: random.Next(1, random.Next(2) == 0 ? 6 : 60));
                world.Restart(random.Next(), (CrashStyle)random.Next(4));
            }

            world.Open();
            world.Storage!.Dispose();
        }
    }
}
