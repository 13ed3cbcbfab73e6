using WebEtcd.Simulation.Tests.Joining;

namespace WebEtcd.Simulation.Tests.Drill;

/// <summary>Runs one seed: a cluster is founded, and lives through random episodes. Each life has at least one disaster.</summary>
internal static class DrillRun
{
    /// <exception cref="JoinFailure">An invariant was violated.</exception>
    public static DrillWorld Run(int seed, DrillPlant? plant = null)
    {
        var world = new DrillWorld(seed, plant ?? new DrillPlant());
        world.RunSeed(seed, nameof(DrillTests), () => Live(world));
        return world;
    }

    /// <summary>A life in which bits flip, between power failures and lost volumes. A third of the clusters have five members.</summary>
    /// <inheritdoc cref="Run"/>
    public static DrillWorld RunWithDamage(int seed, DrillPlant? plant = null, Func<DamageEpisodes, Action[]>? choose = null, int size = 0)
    {
        var world = new DrillWorld(seed, plant ?? new DrillPlant(), size > 0 ? size : seed % 3 == 0 ? 5 : 3);
        world.RunSeed(seed, nameof(DamageDrillTests), () => LiveWithDamage(world, choose));
        return world;
    }

    private static void LiveWithDamage(DrillWorld world, Func<DamageEpisodes, Action[]>? choose)
    {
        var tool = new RestoreTool(world);
        var checks = new DrillChecks(world, tool);
        var steps = new DrillSteps(world, checks);
        var members = new MemberEpisodes(world, checks, steps);
        var damage = new DamageEpisodes(world, world.Damage = new DamageOverseer(world), steps);
        Action[] kinds =
        [
            damage.FlipAnywhere, damage.FlipAnywhere, damage.FlipAnywhere, damage.ReadDamagedValue, damage.FlipOnLeaderToo, damage.FlipOnTwo,
            damage.FlipOnMajority, damage.FlipDuringReplacement, damage.FailStart, members.LosePower, members.LoseVolume,
        ];
        new BackupEpisodes(world, checks, steps, tool).Adopt();
        steps.Heal();
        steps.Wait(5, 15);
        foreach (Action episode in choose?.Invoke(damage) ?? [.. Enumerable.Range(0, steps.Random.Next(2, 5)).Select(_ => world.Scheduler.OneOf(kinds))])
        {
            world.Trace.Add("begins an episode", 0, text: episode.Method.Name);
            world.Checks.Count(episode.Method.Name);
            episode();
            steps.Start(world.Production);
            steps.Wait(3, 15);
            if (!damage.Settle())
            {
                return;
            }
        }
    }

    private static void Live(DrillWorld world)
    {
        var tool = new RestoreTool(world);
        var checks = new DrillChecks(world, tool);
        var steps = new DrillSteps(world, checks);
        var members = new MemberEpisodes(world, checks, steps);
        var backups = new BackupEpisodes(world, checks, steps, tool);
        Action[] kinds =
        [
            members.LosePower, members.LoseVolume, members.Unmount, members.CloneVolume, members.LoseQuorum, members.ForceBesideQuorum,
            backups.FailPlace, backups.CutFile, backups.RunTestCopy, backups.LoseAllVolumes,
        ];
        List<Action> episodes = [.. Enumerable.Range(0, steps.Random.Next(2, 5)).Select(_ => world.Scheduler.OneOf(kinds))];
        episodes.Insert(steps.Random.Next(episodes.Count / 2, episodes.Count + 1), backups.LoseAllVolumes);

        backups.Adopt();
        steps.Heal();
        foreach (Action episode in episodes)
        {
            steps.Wait(3, 25);
            checks.CheckBackups();
            world.Trace.Add("begins an episode", 0, text: episode.Method.Name);
            world.Checks.Count(episode.Method.Name);
            episode();
            checks.CheckBackups();
            steps.Heal();
        }
    }
}
