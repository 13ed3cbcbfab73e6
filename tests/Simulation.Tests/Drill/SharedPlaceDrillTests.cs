using WebEtcd.Node.Backups.Chains;
using WebEtcd.Node.Restores;
using WebEtcd.Simulation.Tests.Joining;
using WebEtcd.Testing;

namespace WebEtcd.Simulation.Tests.Drill;

/// <summary>The drill with clones and rehearsals that share the place of production.</summary>
[Trait(Needs.Trait, Needs.Time)]
public sealed class SharedPlaceDrillTests(ITestOutputHelper output)
{
    private static readonly string[] s_expected =
        [nameof(SharedPlaceEpisodes.RunClone), nameof(SharedPlaceEpisodes.Rehearse), "wrong links refused", "'latest' asked for a chain"];

    [Fact]
    [Trait(Gate.Trait, Gate.MoreSeeds)]
    public void Each_restore_equals_a_state_that_one_cluster_had()
    {
        int[] seeds = [.. SeedRange.Of("WEBETCD_SIM_SEEDS", Gate.Count(quick: 1, gate: 4, medium: 30, large: 500))];
        SortedDictionary<string, int> totals = JoinSeeds.RunAll(seeds, output, seed => DrillRun.RunWithSharedPlace(seed).Checks.Counts);

        Assert.True(!SeedRange.AreUsual || seeds.Length < 30 || Array.TrueForAll(s_expected, totals.ContainsKey), "too little happened");
    }
}

/// <summary>Tests the drill: it must find the planted bug, and none in the same seed without it.</summary>
[Trait(Gate.Trait, Gate.Only)]
public sealed class SharedPlacePlantTests(ITestOutputHelper output)
{
    private const int MaxRuns = 60;

    [Fact]
    public void A_restore_that_skips_the_check_of_links_is_found()
    {
        int last = 0;
        JoinSeeds.FindViolation(
            Enumerable.Range(1, MaxRuns).KnownFirst(3),
            output,
            seed => DrillRun.RunWithSharedPlace(last = seed, new LinksUnchecked()),
            "a state that no cluster had");
        JoinSeeds.RunAll([last], output, seed => DrillRun.RunWithSharedPlace(seed).Checks.Counts);
    }

    /// <summary>Planted bug: a restore joins pieces by their indexes alone.</summary>
    private sealed class LinksUnchecked : DrillPlant
    {
        public override RestoreRules RestoreRules { get; } = new Rules();

        private sealed class Rules : RestoreRules
        {
            public override bool Accepts(ChainLink link) => true;
        }
    }
}
