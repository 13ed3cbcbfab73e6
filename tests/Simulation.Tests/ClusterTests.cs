using WebEtcd.Simulation.Tests.World;
using WebEtcd.Testing;

namespace WebEtcd.Simulation.Tests;

/// <summary>Runs whole clusters with simulated time, disks and network. One thread runs one seed after the other.</summary>
[Trait(Needs.Trait, Needs.Time)]
public sealed class ClusterTests(ITestOutputHelper output)
{
    [Fact]
    [Trait(Gate.Trait, Gate.MoreSeeds)]
    public void Random_faults_never_break_an_invariant()
    {
        var sum = new RunTotals();
        List<SimulationFailure> failures = [];
        foreach (int seed in Seeds.OfClusters())
        {
            try
            {
                sum.Add(SimulationRun.Run(seed));
            }
            catch (SimulationFailure failure)
            {
                // The other seeds still run: their failures may show the cause better.
                failures.Add(failure);
                output.WriteLine(failure.Message);
            }
        }

        output.WriteLine(sum.ToString());
        if (failures.Count > 0)
        {
            output.WriteLine(failures[0].Trace);
            Assert.Fail($"{failures.Count} of {sum.Worlds + failures.Count} seeds: {failures[0].Message}");
        }

        sum.AssertThatMuchHappened();
    }

    [Theory]
    [Trait(Gate.Trait, Gate.Only)]
    [InlineData(11)]
    [InlineData(12)]
    [InlineData(13)]
    [InlineData(14)]
    [InlineData(15)]
    [InlineData(16)]
    public void The_same_seed_gives_the_same_world(int seed)
    {
        ulong first = SimulationRun.Run(seed).World.Trace.Hash;
        output.WriteLine($"seed {seed}: {first:x16}");
        Assert.Equal(first, SimulationRun.Run(seed).World.Trace.Hash);
    }
}
