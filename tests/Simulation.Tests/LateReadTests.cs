using WebEtcd.Simulation.Tests.World;
using WebEtcd.Testing;

namespace WebEtcd.Simulation.Tests;

/// <summary>
/// Read requests and their answers arrive late, twice and out of order, across elections, restarts, transfers and changes of members.
/// No read is stale, no lease ends early, and no member stops as diverged.
/// </summary>
[Trait(Needs.Trait, Needs.Time)]
public sealed class LateReadTests(ITestOutputHelper output)
{
    [Fact]
    [Trait(Gate.Trait, Gate.Only)]
    public void Late_messages_of_reads_never_break_an_invariant()
    {
        var sum = new RunTotals();
        long lateReads = 0;
        foreach (int seed in SeedRange.Of("WEBETCD_SIM_SEEDS", Gate.Count(quick: 4, gate: 15, medium: 100, large: 500)))
        {
            try
            {
                var run = SimulationRun.Run(seed, WorldSettings.DrawForReads(seed));
                sum.Add(run);
                lateReads += run.World.Network.LateReads;
            }
            catch (SimulationFailure failure)
            {
                output.WriteLine(failure.Trace);
                throw;
            }
        }

        output.WriteLine($"{sum}\n{lateReads,12} late messages of reads");
        Assert.True(!SeedRange.AreUsual || lateReads > sum.Worlds, $"only {lateReads} messages were late in {sum.Worlds} worlds");
    }
}
