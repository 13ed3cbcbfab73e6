using WebEtcd.Node.Backups;
using WebEtcd.Simulation.Tests.Joining;
using WebEtcd.Testing;

namespace WebEtcd.Simulation.Tests.Drill;

/// <summary>A bucket that keeps all files intact, but lists wrongly and loses answers. Members restart all the time, so none waits six hours.</summary>
[Trait(Needs.Trait, Needs.Time)]
public sealed class UnreliablePlaceDrillTests(ITestOutputHelper output)
{
    private const int MaxRuns = 20;

    [Fact]
    [Trait(Gate.Trait, Gate.MoreSeeds)]
    public void Wrong_answers_cost_no_moment_and_old_files_are_still_pruned()
    {
        int[] seeds = [.. SeedRange.Of("WEBETCD_SIM_SEEDS", Gate.Count(quick: 1, gate: 4, medium: 12, large: 200))];
        SortedDictionary<string, int> totals = JoinSeeds.RunAll(seeds, output, seed => Run(seed, new DrillPlant()).Checks.Counts);

        Assert.True(totals.ContainsKey("deletions judged"), "too little happened");
    }

    [Fact]
    [Trait(Gate.Trait, Gate.Only)]
    public void A_member_that_trusts_one_listing_is_found() => FindOut(new TrustingOneListing(), "a deletion costs");

    [Fact]
    [Trait(Gate.Trait, Gate.Only)]
    public void A_member_that_deletes_an_unread_file_is_found() => FindOut(new DeletingUnreadFiles(), "a deletion costs a moment");

    private static DrillWorld Run(int seed, DrillPlant plant)
    {
        var settings = new DrillSettings(IsContinuous: true, TimeSpan.FromSeconds(20), KeepCount: 1 + (seed % 3));
        var world = new DrillWorld(seed, plant, backups: settings);
        world.RunSeed(seed, nameof(UnreliablePlaceDrillTests), () => Live(world));
        return world;
    }

    private static void Live(DrillWorld world)
    {
        var tool = new RestoreTool(world);
        var checks = new DrillChecks(world, tool);
        var steps = new DrillSteps(world, checks);
        var deletions = new DeletionChecks(world);
        world.Bucket.OnDeleting = deletions.OnDeleting;
        new BackupEpisodes(world, checks, steps, tool).Adopt();
        steps.Wait(25, 45);
        for (int episode = 0; episode < 6; episode++)
        {
            if (world.Scheduler.Chance(50))
            {
                HideFiles(world, steps.Random);
            }
            else
            {
                world.Bucket.MaxDownloadMs = world.Scheduler.OneOf([0, 3000]);
                world.Bucket.LosesAnswer = () => world.Scheduler.Chance(20);
            }

            steps.Wait(0, 10);
            steps.Terminate(world.Scheduler.OneOf([.. world.Production]));
            steps.Heal();
            steps.Wait(5, 25);
            world.Bucket.IsUnlisted = _ => false;
            world.Bucket.MaxDownloadMs = 0;
            world.Bucket.LosesAnswer = () => false;
            steps.Wait(5, 15);
            if (deletions.Violation is { } violation)
            {
                DrillChecks.Fail(violation);
            }
        }

        checks.AreWritesPaused = true;
        steps.Wait(10);
        string[] unpruned = deletions.FindUnpruned();
        string? FindRemaining() => deletions.FindUnpruned().Intersect(unpruned).FirstOrDefault();
        if (!steps.WaitUntil(() => FindRemaining() is null, seconds: 120))
        {
            DrillChecks.Fail($"{FindRemaining()} is never pruned");
        }

        if (deletions.Violation is not null || !tool.FindBest(checks.Owed).Keys.IsSupersetOf(checks.Owed))
        {
            DrillChecks.Fail(deletions.Violation ?? "a write cannot be restored");
        }
    }

    /// <summary>Hides some or all of the present full backups, bases or notes.</summary>
    private static void HideFiles(DrillWorld world, Random random)
    {
        Func<string, bool>[] kinds =
        [
            BackupName.IsBackup,
            BackupName.IsBackup,
            path => path.EndsWith(".base", StringComparison.Ordinal),
            path => path.EndsWith(".json", StringComparison.Ordinal),
        ];
        int percent = world.Scheduler.OneOf([50, 100]);
        HashSet<string> hidden = [.. world.Bucket.Files.Keys.Where(world.Scheduler.OneOf(kinds)).Where(_ => random.Next(100) < percent)];
        world.Trace.Add("hides files", 0, text: string.Join(' ', hidden));
        world.Bucket.IsUnlisted = hidden.Contains;
    }

    private void FindOut(DrillPlant plant, string violation) =>
        JoinSeeds.FindViolation(Enumerable.Range(1, MaxRuns), output, seed => Run(seed, plant), violation);
}
