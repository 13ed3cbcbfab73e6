using WebEtcd.Testing;

namespace WebEtcd.Raft.Tests;

/// <summary>Tests the random worlds themselves: they must find a planted bug.</summary>
[Trait(Needs.Trait, Needs.Time)]
public sealed class RandomWorldPlantTests(ITestOutputHelper output)
{
    private const int MostWorlds = 20_000;

    /// <summary>Few worlds show the bug, and this one does. After a change of the core, the search may have to go on from here.</summary>
    private const int FirstSeed = 4119;

    [Fact]
    public void Entries_of_older_terms_that_are_committed_by_counting_are_caught()
    {
        Assert.SkipWhen(LongRun.IsQuick, LongRun.SkipMessage);
        for (int seed = FirstSeed; seed < FirstSeed + MostWorlds; seed++)
        {
            // The network needs the members, which exist only after the world is created.
            CountingNetwork? network = null;
            var world = new RandomWorld(seed, changesMembers: false, message => network!.Tamper(message));
            network = new CountingNetwork(world.StoredLogs);
            try
            {
                world.Run(steps: 2000);
            }
            catch (Exception found)
            {
                output.WriteLine($"caught in world {seed}: {found.Message}");
                return;
            }
        }

        Assert.Fail($"not caught in {MostWorlds} worlds");
    }
}
