using WebEtcd.Node.Backups.Chains;
using WebEtcd.Shared.Findings;
using WebEtcd.Simulation.Tests.Joining;
using WebEtcd.Testing;

namespace WebEtcd.Simulation.Tests.Drill;

/// <summary>A bucket that is so slow at the founding that several members begin a chain. Then the leader changes several times.</summary>
[Trait(Needs.Trait, Needs.Time)]
public sealed class SlowPlaceDrillTests(ITestOutputHelper output)
{
    private const string SeveralChains = "lives with several chains";

    [Fact]
    [Trait(Gate.Trait, Gate.MoreSeeds)]
    public void Abandoned_chains_cause_no_warning_and_hinder_no_restore()
    {
        int[] seeds = [.. SeedRange.Of("WEBETCD_SIM_SEEDS", Gate.Count(quick: 1, gate: 4, medium: 12, large: 200))];
        SortedDictionary<string, int> totals = JoinSeeds.RunAll(seeds, output, seed => Run(seed).Checks.Counts);

        Assert.True(!SeedRange.AreUsual || seeds.Length < 4 || totals.ContainsKey(SeveralChains), "too little happened");
    }

    private static DrillWorld Run(int seed)
    {
        var world = new DrillWorld(seed, new DrillPlant(), backups: new DrillSettings(IsContinuous: true, TimeSpan.FromDays(1), KeepCount: 2));
        world.RunSeed(seed, nameof(SlowPlaceDrillTests), () => Live(world));
        return world;
    }

    private static void Live(DrillWorld world)
    {
        var tool = new RestoreTool(world);
        var checks = new DrillChecks(world, tool);
        var steps = new DrillSteps(world, checks);
        world.Bucket.MaxUploadMs = 30_000;
        new BackupEpisodes(world, checks, steps, tool).Adopt();
        steps.Wait(15, 40);
        world.Bucket.MaxUploadMs = 0;
        checks.AreWritesPaused = world.Scheduler.Chance(30);
        steps.Wait(100);
        if (world.Bucket.Files.Keys.Select(path => ChainFile.Parse(Path.GetFileName(path))).OfType<ChainFile>().DistinctBy(file => file.Chain).Count() > 1)
        {
            world.Checks.Count(SeveralChains);
        }

        for (int change = 0; change < DrillWorld.Size; change++)
        {
            steps.Terminate([.. world.Production.Where(pod => pod.Host.Life?.IsLeader == true)]);
            RequireNoWarning(world, steps, seconds: 4);
            steps.Heal();
            checks.AreWritesPaused = world.Scheduler.Chance(30);
            RequireNoWarning(world, steps, seconds: 15);
        }

        checks.AreWritesPaused = true;
        steps.Wait(10);
        if (tool.ReadKeys(RestoreCall.Latest)?.IsSupersetOf(checks.Owed) != true)
        {
            DrillChecks.Fail("'latest' does not restore all writes");
        }

        if (tool.ReadCopies(revisions: []) is not { Copies.Count: 1, Faults.Count: 0 } and var listing)
        {
            DrillChecks.Fail($"doctor finds {listing.Copies.Count} backups, and these faults: {string.Join(' ', listing.Faults)}");
        }
    }

    private static void RequireNoWarning(DrillWorld world, DrillSteps steps, int seconds)
    {
        Finding? Find() => world.Production.SelectMany(world.FindingsOf).FirstOrDefault(finding => finding.Code == FindingCodes.ContinuousBackupBehind);

        if (steps.WaitUntil(() => Find() is not null, seconds))
        {
            DrillChecks.Fail($"a false alarm: {Find()}");
        }
    }
}
