using WebEtcd.Simulation.Tests.Joining;
using WebEtcd.Testing;

namespace WebEtcd.Simulation.Tests.Drill;

/// <summary>Runs joining, backups, pruning and restores together, with an operator who errs.</summary>
[Trait(Needs.Trait, Needs.Time)]
public sealed class DrillTests(ITestOutputHelper output)
{
    private static readonly string[] s_expected = ["second restores", "'latest' asked for a chain", "'latest' chose by itself", "findings 'is in another cluster'"];

    [Fact]
    [Trait(Gate.Trait, Gate.MoreSeeds)]
    public void No_mistake_in_a_disaster_loses_data()
    {
        int[] seeds = [.. SeedRange.Of("WEBETCD_SIM_SEEDS", Gate.Count(quick: 1, gate: 6, medium: 40, large: 200))];
        SortedDictionary<string, int> totals = JoinSeeds.RunAll(seeds, output, seed => DrillRun.Run(seed).Checks.Counts);

        Assert.True(!SeedRange.AreUsual || seeds.Length < 40 || Array.TrueForAll(s_expected, totals.ContainsKey), "too little happened");
    }

    [Fact]
    [Trait(Gate.Trait, Gate.Only)]
    public void The_same_seed_gives_the_same_world() => Assert.Equal(DrillRun.Run(3).Trace.Hash, DrillRun.Run(3).Trace.Hash);
}

/// <summary>Tests the drill: it must find a planted bug for each of its four rules.</summary>
[Trait(Gate.Trait, Gate.Only)]
public sealed class DrillPlantTests(ITestOutputHelper output)
{
    private const int MaxRuns = 60;

    [Fact]
    public void A_cluster_that_deletes_the_backups_of_another_is_found() => FindOut(new PruningByName(), "a saved write is lost");

    [Fact]
    public void Members_that_serve_together_with_different_states_are_found() =>
        FindOut(new RestoresLookAlike(), "members that serve disagree", knownSeed: 5);

    [Fact]
    public void A_silent_choice_of_the_wrong_chain_is_found() => FindOut(new NewestChainWins(), "silently restores the wrong state", knownSeed: 3);

    [Fact]
    public void A_flag_that_defeats_a_live_quorum_is_found() => FindOut(new ForcingUnasked(), "an acknowledged write is lost", knownSeed: 8);

    private void FindOut(DrillPlant plant, string violation, int knownSeed = 1) =>
        JoinSeeds.FindViolation(Enumerable.Range(1, MaxRuns).KnownFirst(knownSeed), output, seed => DrillRun.Run(seed, plant), violation);
}
