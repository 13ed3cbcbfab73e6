using WebEtcd.Shared.Copies;
using WebEtcd.Simulation.Tests.Joining;
using WebEtcd.Testing;

namespace WebEtcd.Simulation.Tests.Drill;

/// <summary>The drill with disks on new machines, and a <see cref="LiteralOperator"/>.</summary>
[Trait(Needs.Trait, Needs.Time)]
[Trait(Gate.Trait, Gate.Only)]
public sealed class MovedDiskDrillTests(ITestOutputHelper output)
{
    [Theory]
    [InlineData(nameof(MovedDiskEpisodes.MoveSurvivor), Novelty.Address)]
    [InlineData(nameof(MovedDiskEpisodes.MoveSurvivor), Novelty.Name)]
    [InlineData(nameof(MovedDiskEpisodes.MoveSurvivor), Novelty.Both)]
    [InlineData(nameof(MovedDiskEpisodes.MoveAll), Novelty.Address)]
    [InlineData(nameof(MovedDiskEpisodes.SwapAddresses), Novelty.Address)]
    [InlineData(nameof(MovedDiskEpisodes.MountForeignDisk), Novelty.Address)]
    [InlineData(nameof(MovedDiskEpisodes.MountForeignDisk), Novelty.Name)]
    [InlineData(nameof(MovedDiskEpisodes.MountForeignDisk), Novelty.Both)]
    public void The_printed_steps_end_with_all_members_and_hide_no_newer_data(string episode, Novelty novelty)
    {
        JoinSeeds.RunAll(DrawSeeds(), output, seed => Run(seed, episode, novelty, joins: seed % 3 == 0, stopsMember: null).Checks.Counts);
    }

    /// <summary>The members run without --join, which would correct the recorded URLs.</summary>
    [Theory]
    [InlineData(nameof(MovedDiskEpisodes.AdvertiseAliases))]
    [InlineData(nameof(MovedDiskEpisodes.KeepStaleFlags))]
    public void A_network_fault_is_repaired_without_a_forced_start_whatever_the_flags_say(string episode)
    {
        int[] seeds = DrawSeeds();

        SortedDictionary<string, int> totals = RunWithoutJoin(seeds, episode, stopsMember: null);

        Assert.InRange(totals.GetValueOrDefault("networks repaired"), seeds.Length, int.MaxValue);
        Assert.DoesNotContain($"remedies {Remedy.Force}", totals.Keys);
    }

    [Theory]
    [InlineData(nameof(MovedDiskEpisodes.SwapAddresses))]
    [InlineData(nameof(MovedDiskEpisodes.MoveAll))]
    public void The_conditional_steps_end_with_all_members_at_their_advertised_URLs(string episode)
    {
        int[] seeds = DrawSeeds();

        SortedDictionary<string, int> totals = RunWithoutJoin(seeds, episode, stopsMember: false);

        // In a few seeds, the backup has a write that no killed member has applied again, and the plan restores it.
        int taken = totals.GetValueOrDefault("conditional steps taken");
        Assert.Equal(seeds.Length, taken + totals.GetValueOrDefault("restores of a backup that is ahead"));
        Assert.True(!SeedRange.AreUsual || taken > 0, "no conditional step was taken");
    }

    [Theory]
    [InlineData(nameof(MovedDiskEpisodes.MoveAll), false, "updates")]
    [InlineData(nameof(MovedDiskEpisodes.MoveSurvivor), false, "updates")]
    [InlineData(nameof(MovedDiskEpisodes.MoveSurvivor), true, "conditional updates")]
    public void The_forced_member_gets_its_new_URL_by_a_printed_update(string episode, bool stopsMember, string update) =>
        Assert.Contains(update, RunWithoutJoin([1], episode, stopsMember).Keys);

    [Fact]
    public void A_plan_names_a_member_that_has_newer_data() => Assert.Contains(
        "members named for their newer data", RunWithoutJoin([1, 2, 3, 4], nameof(MovedDiskEpisodes.MountForeignDisk), stopsMember: null).Keys);

    [Theory]
    [InlineData(nameof(MovedDiskEpisodes.AdvertiseAliases))]
    [InlineData(nameof(MovedDiskEpisodes.KeepStaleFlags))]
    public void A_plan_that_takes_a_flag_for_a_move_is_found(string episode) => JoinSeeds.FindViolation(
        [1],
        output,
        seed => Run(seed, episode, Novelty.Address, joins: false, stopsMember: false, new GuessingMoves()),
        "an unconditional step sets data aside");

    private static int[] DrawSeeds() => [.. SeedRange.Of("WEBETCD_SIM_SEEDS", Gate.Count(quick: 1, gate: 3, medium: 10, large: 100))];

    /// <param name="stopsMember">Whether doctor first reads one member from its directory; null leaves that to the seed.</param>
    private static DrillWorld Run(int seed, string episode, Novelty novelty, bool joins, bool? stopsMember, DrillPlant? plant = null)
    {
        var world = new DrillWorld(seed, plant ?? new DrillPlant()) { RunsWithJoin = joins, ExpectsRejections = true };
        world.RunSeed(seed, nameof(MovedDiskDrillTests), () => Live(world, episode, novelty, stopsMember));
        return world;
    }

    private static void Live(DrillWorld world, string episode, Novelty novelty, bool? stopsMember)
    {
        var tool = new RestoreTool(world);
        var checks = new DrillChecks(world, tool);
        var steps = new DrillSteps(world, checks);
        var moves = new MovedDiskChecks(world, checks, tool);
        var episodes = new MovedDiskEpisodes(world, checks, steps, moves, novelty);
        new BackupEpisodes(world, checks, steps, tool).Adopt();
        steps.Heal();
        steps.Wait(3, 10);

        ulong clusterId = checks.ClusterId;
        Action[] kinds =
        [
            episodes.MoveSurvivor, episodes.MoveAll, episodes.SwapAddresses, episodes.MountForeignDisk,
            episodes.AdvertiseAliases, episodes.KeepStaleFlags,
        ];
        world.Trace.Add("begins an episode", 0, text: $"{episode}, {novelty}");
        kinds.Single(kind => kind.Method.Name == episode)();

        Pod moved = world.Production.First(pod => pod.Volume.ClusterId == clusterId);
        new LiteralOperator(world, checks, steps, tool, moves).Recover(stopped: stopsMember ?? world.Scheduler.Chance(35) ? [moved] : []);
    }

    private SortedDictionary<string, int> RunWithoutJoin(int[] seeds, string episode, bool? stopsMember) =>
        JoinSeeds.RunAll(seeds, output, seed => Run(seed, episode, Novelty.Address, joins: false, stopsMember).Checks.Counts);
}
