using WebEtcd.Simulation.Tests.Joining;
using WebEtcd.Simulation.Tests.World;
using WebEtcd.Testing;

namespace WebEtcd.Simulation.Tests.Drill;

/// <summary>All members are stopped cleanly, in any order, and lose their volumes. Then they start empty beside their backups.</summary>
[Trait(Needs.Trait, Needs.Time)]
public sealed class NewestDataDrillTests(ITestOutputHelper output)
{
    [Fact]
    [Trait(Gate.Trait, Gate.MoreSeeds)]
    public void A_clean_stop_saves_all_writes_and_no_empty_cluster_replaces_them()
    {
        int[] seeds = [.. SeedRange.Of("WEBETCD_SIM_SEEDS", Gate.Count(quick: 1, gate: 6, medium: 20, large: 200))];
        SortedDictionary<string, int> totals = JoinSeeds.RunAll(seeds, output, seed => Run(seed).Checks.Counts);

        Assert.Equal(seeds.Length, totals["foundings refused"]);
    }

    private static DrillWorld Run(int seed)
    {
        var world = new DrillWorld(seed, new DrillPlant(), backups: DrillSettings.Draw(seed) with { IsContinuous = true });
        world.StartFlags = world.Backups.Flags;
        world.RunSeed(seed, nameof(NewestDataDrillTests), () => Live(world, cutsLeaderFromBucket: seed % 2 == 1));
        return world;
    }

    private static void Live(DrillWorld world, bool cutsLeaderFromBucket)
    {
        var tool = new RestoreTool(world);
        var checks = new DrillChecks(world, tool);
        var steps = new DrillSteps(world, checks);
        var backups = new BackupEpisodes(world, checks, steps, tool);
        backups.Adopt();
        steps.Heal();
        steps.Wait(20, 40);

        // The backups hinder no member from joining.
        steps.Empty(steps.Shuffled()[0]);
        steps.Heal();
        steps.Wait(10, 20);
        if (cutsLeaderFromBucket)
        {
            // Only the followers can save the last writes, and none has become the writer yet.
            world.CutFromBucket = world.Production.First(pod => pod.Host.Life!.IsLeader);
            steps.Wait(3);
            checks.AreWritesPaused = true;
            steps.Wait(1);
        }

        string[] owed = StopCleanly(world, checks, steps);
        world.CutFromBucket = null;
        if (owed.Except(tool.ReadKeys(RestoreCall.Latest) ?? []).FirstOrDefault() is { } key)
        {
            DrillChecks.Fail($"a clean stop leaves {key} out of the backup. {tool.LastRefusal}");
        }

        steps.Empty(world.Production);
        checks.OnDisaster();
        backups.CheckRestoreOfFolder();
        steps.Start(world.Production);
        steps.Wait(20, 60);
        if (!world.Production.All(pod => pod.Host.Applicant is ApplicantProcess { Reason: { } reason }
            && reason.Cause.Contains("backups of an earlier cluster", StringComparison.Ordinal)))
        {
            DrillChecks.Fail("empty pods do not wait beside their backups");
        }

        world.Checks.Count("foundings refused");
        checks.Choose(new HashSet<string>());
        world.Bucket.MoveAway(_ => true);
        backups.Adopt();
    }

    /// <summary>Returns the acknowledged keys. A real member has ended its calls before it saves, so writes that end meanwhile do not count.</summary>
    private static string[] StopCleanly(DrillWorld world, DrillChecks checks, DrillSteps steps)
    {
        HashSet<string> late = [];
        foreach (Pod pod in steps.Shuffled())
        {
            bool isSaved = false;
            string[] before = [];
            world.AtNextBackupStep(pod, async backup =>
            {
                before = [.. checks.Owed];
                await backup.SaveLastChangesAsync();
                isSaved = true;
                await new TaskCompletionSource().Task;
            });
            for (int waitedMs = 0; !isSaved && waitedMs < 60_000; waitedMs += 10)
            {
                world.RunFor(WorldSettings.Second / 100);
            }

            late.UnionWith(checks.Owed.Except(before));
            steps.Terminate(pod);
            steps.Wait(0, world.CutFromBucket is null ? 4 : 0);
        }

        return [.. checks.Owed.Except(late)];
    }
}
