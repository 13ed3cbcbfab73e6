using WebEtcd.Node.Backups.Owners;
using WebEtcd.Node.Restores;
using WebEtcd.Simulation.Tests.Joining;
using WebEtcd.Testing;

namespace WebEtcd.Simulation.Tests.Drill;

/// <summary>Each way back to the data finds the newest, and no start serves less. Every second cluster runs without --join.</summary>
[Trait(Needs.Trait, Needs.Time)]
public sealed class WayBackDrillTests(ITestOutputHelper output)
{
    [Fact]
    [Trait(Gate.Trait, Gate.Only)]
    public void All_entrances_name_the_full_backup_that_is_newer_than_a_chain() =>
        RunAll(gate: 4, seed => Run(seed, episodes => episodes.AbandonChain()));

    [Fact]
    [Trait(Gate.Trait, Gate.Only)]
    public void A_latest_that_only_compares_chains_is_found() => JoinSeeds.FindViolation(
        [1, 2, 3], output, seed => Run(seed, episodes => episodes.AbandonChain(), new OnlyChains()), "'latest' does not give the newest state");

    [Fact]
    [Trait(Gate.Trait, Gate.Only)]
    public void Static_founders_start_beside_their_backups_only_if_their_cluster_runs() =>
        RunAll(gate: 2, seed => Run(2 * seed, episodes => episodes.LoseStaticFounders()));

    [Fact]
    [Trait(Gate.Trait, Gate.Only)]
    public void A_compaction_hides_no_lost_writes_and_stops_no_pruning() =>
        RunAll(gate: 2, seed => Run(seed, episodes => episodes.SetBackAndCompact()));

    [Fact]
    [Trait(Gate.Trait, Gate.Only)]
    public void A_young_member_does_not_start_without_its_log() => RunAll(gate: 2, seed => Run(seed, episodes => episodes.LoseYoungLog()));

    [Fact]
    [Trait(Gate.Trait, Gate.Only)]
    public void A_second_restore_of_one_member_gives_out_no_revision_again() =>
        RunAll(gate: 2, seed => Run(seed, episodes => episodes.RestoreOneMemberTwice()));

    private static DrillWorld Run(int seed, Action<WayBackEpisodes> live, DrillPlant? plant = null)
    {
        var backups = new DrillSettings(IsContinuous: true, TimeSpan.FromSeconds(20), KeepCount: 1 + (seed / 2 % 2 * 3));
        var world = new DrillWorld(seed, plant ?? new DrillPlant(), backups: backups)
        {
            RunsWithJoin = seed % 2 == 1,
            ExpectsRejections = true,
            Refusals = [],
            StartFlags = backups.Flags,
        };
        world.RunSeed(seed, nameof(WayBackDrillTests), () => live(new WayBackEpisodes(world)));
        return world;
    }

    private void RunAll(int gate, Func<int, DrillWorld> run) => JoinSeeds.RunAll(
        [.. SeedRange.Of("WEBETCD_SIM_SEEDS", Gate.Count(quick: 1, gate, medium: 10, large: 50))], output, seed => run(seed).Checks.Counts);

    /// <summary>Planted bug: 'latest' does not look at full backups.</summary>
    private sealed class OnlyChains : DrillPlant
    {
        public override RestoreRules RestoreRules { get; } = new Rules();

        private sealed class Rules : RestoreRules
        {
            public override LatestChoice ChooseLatestOfAll(PlaceListing place, ChainVerdict verdict, Founders? founders) =>
                ChooseLatest(place, verdict, founders);
        }
    }
}
