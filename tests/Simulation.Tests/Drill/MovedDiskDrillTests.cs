using WebEtcd.Simulation.Tests.Joining;
using WebEtcd.Testing;

namespace WebEtcd.Simulation.Tests.Drill;

/// <summary>The drill with disks on new machines, and a <see cref="LiteralOperator"/>.</summary>
[Trait(Needs.Trait, Needs.Time)]
public sealed class MovedDiskDrillTests(ITestOutputHelper output)
{
    [Theory]
    [InlineData(nameof(MovedDiskEpisodes.MoveSurvivor), Novelty.Address)]
    [InlineData(nameof(MovedDiskEpisodes.MoveSurvivor), Novelty.Name)]
    [InlineData(nameof(MovedDiskEpisodes.MoveSurvivor), Novelty.Both)]
    [InlineData(nameof(MovedDiskEpisodes.MoveAll), Novelty.Address)]
    [InlineData(nameof(MovedDiskEpisodes.MountForeignDisk), Novelty.Address)]
    [InlineData(nameof(MovedDiskEpisodes.MountForeignDisk), Novelty.Name)]
    [InlineData(nameof(MovedDiskEpisodes.MountForeignDisk), Novelty.Both)]
    [Trait(Gate.Trait, Gate.MoreSeeds)]
    public void The_printed_steps_end_with_all_members_and_hide_no_newer_data(string episode, Novelty novelty)
    {
        int[] seeds = [.. SeedRange.Of("WEBETCD_SIM_SEEDS", Gate.Count(quick: 1, gate: 3, medium: 10, large: 100))];
        JoinSeeds.RunAll(seeds, output, seed => Run(seed, episode, novelty).Checks.Counts);
    }

    /// <summary>Every third cluster runs with --join.</summary>
    private static DrillWorld Run(int seed, string episode, Novelty novelty)
    {
        var world = new DrillWorld(seed, new DrillPlant()) { RunsWithJoin = seed % 3 == 0, ExpectsRejections = true };
        world.RunSeed(seed, nameof(MovedDiskDrillTests), () => Live(world, episode, novelty));
        return world;
    }

    private static void Live(DrillWorld world, string episode, Novelty novelty)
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
        Action[] kinds = [episodes.MoveSurvivor, episodes.MoveAll, episodes.MountForeignDisk];
        world.Trace.Add("begins an episode", 0, text: $"{episode}, {novelty}");
        kinds.Single(kind => kind.Method.Name == episode)();

        Pod moved = world.Production.First(pod => pod.Volume.ClusterId == clusterId);
        new LiteralOperator(world, checks, steps, tool, moves).Recover(stopped: world.Scheduler.Chance(35) ? [moved] : []);
    }
}
