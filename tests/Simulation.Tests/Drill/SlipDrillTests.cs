using WebEtcd.Shared.Copies;
using WebEtcd.Shared.Findings;
using WebEtcd.Simulation.Tests.Joining;
using WebEtcd.Testing;

namespace WebEtcd.Simulation.Tests.Drill;

/// <summary>The drill with <see cref="SlipEpisodes"/> and a <see cref="SlipOperator"/>.</summary>
[Trait(Needs.Trait, Needs.Time)]
public sealed class SlipDrillTests(ITestOutputHelper output)
{
    [Theory]
    [InlineData(nameof(SlipEpisodes.StartOneAlone), false, "remedies Replace")]
    [InlineData(nameof(SlipEpisodes.StartOneAlone), true, "remedies Replace")]
    [InlineData(nameof(SlipEpisodes.RestoreOneAlone), false, "remedies Replace")]
    [InlineData(nameof(SlipEpisodes.RestoreEachAlone), false, "updates")]
    [InlineData(nameof(SlipEpisodes.LoseAllButRemoved), false, "remedies Rescue")]
    [InlineData(nameof(SlipEpisodes.LoseAllButRemoved), true, "remedies Rescue")]
    [InlineData(nameof(SlipEpisodes.LoseOneAfterRemoval), false, "remedies Force")]
    [InlineData(nameof(SlipEpisodes.LoseOneAfterRemoval), true, "remedies Force")]
    [InlineData(nameof(SlipEpisodes.RestoreOnlyOne), true, "remedies FinishRestore")]
    [InlineData(nameof(SlipEpisodes.LoseTwoAfterRestore), true, "remedies Force")]
    [Trait(Gate.Trait, Gate.Only)]
    public void The_printed_steps_serve_the_chosen_timeline_and_keep_the_others(string episode, bool joins, string expected)
    {
        int[] seeds = [.. SeedRange.Of("WEBETCD_SIM_SEEDS", Gate.Count(quick: 1, gate: 4, medium: 10, large: 100))];

        SortedDictionary<string, int> totals = JoinSeeds.RunAll(seeds, output, seed => Run(seed, episode, joins, new DrillPlant()).Checks.Counts);

        Assert.True(!SeedRange.AreUsual || totals.ContainsKey(expected), $"there were no {expected}");
    }

    [Fact]
    public void Advice_to_empty_the_others_is_found() =>
        Find(new CarelessAdvice(), nameof(SlipEpisodes.StartOneAlone), "before it was compared or saved");

    [Fact]
    public void A_forced_start_on_a_removed_member_is_found() =>
        Find(new UnknownRemoval(), nameof(SlipEpisodes.LoseAllButRemoved), "was removed from its cluster");

    [Fact]
    [Trait(Gate.Trait, Gate.Only)]
    public void A_plan_that_leaves_the_default_peer_URL_is_found() =>
        Find(new WithoutSteps(StepKind.Update), nameof(SlipEpisodes.RestoreEachAlone), "has no effect");

    [Fact]
    public void A_plan_that_does_not_check_its_backup_is_found() =>
        Find(new WithoutSteps(StepKind.CheckBackup), nameof(SlipEpisodes.LoseAllButRemoved), "before it was compared or saved");

    [Fact]
    [Trait(Gate.Trait, Gate.Only)]
    public void A_plan_that_overlooks_the_leader_of_a_restored_cluster_is_found() => JoinSeeds.FindViolation(
        [1], output, seed => Run(seed, nameof(SlipEpisodes.LoseTwoAfterRestore), joins: true, new OverlookedLeader()), "would outvote");

    private static DrillWorld Run(int seed, string episode, bool joins, DrillPlant plant)
    {
        var world = new DrillWorld(seed, plant) { RunsWithJoin = joins, ExpectsRejections = true };
        world.RunSeed(seed, nameof(SlipDrillTests), () => Live(world, episode));
        return world;
    }

    private static void Live(DrillWorld world, string episode)
    {
        var tool = new RestoreTool(world);
        var checks = new DrillChecks(world, tool);
        var steps = new DrillSteps(world, checks);
        var episodes = new SlipEpisodes(world, checks, steps, tool);
        new BackupEpisodes(world, checks, steps, tool).Adopt();
        steps.Heal();
        steps.Wait(5, 15);

        checks.ExpectsSeveralClusters = true;
        Func<Pod>[] kinds =
        [
            episodes.StartOneAlone, episodes.RestoreOneAlone, episodes.RestoreEachAlone, episodes.LoseAllButRemoved,
            episodes.LoseOneAfterRemoval, episodes.RestoreOnlyOne, episodes.LoseTwoAfterRestore,
        ];
        world.Trace.Add("begins an episode", 0, text: episode);
        Pod asked = kinds.Single(kind => kind.Method.Name == episode)();
        checks.AreWritesPaused = true;
        steps.Wait(10, 15);

        HashSet<string> surviving = [.. world.Volumes.SelectMany(volume => VolumeContent.Of(world, volume).All).Intersect(checks.Writer.Keys)];
        new SlipOperator(world, checks, steps, tool).Recover(asked, surviving);
    }

    private void Find(DrillPlant plant, string episode, string violation) =>
        JoinSeeds.FindViolation([1], output, seed => Run(seed, episode, joins: false, plant), violation);

    /// <summary>Planted bug: a finding assumes that the other members are new machines.</summary>
    private sealed class CarelessAdvice : DrillPlant
    {
        public override string AdviceOf(string nextStep) => nextStep.Replace(RecoverySteps.CompareWithOthers, "", StringComparison.Ordinal);
    }

    /// <summary>Planted bug: doctor does not notice that a directory has removed its own member.</summary>
    private sealed class UnknownRemoval : DrillPlant
    {
        public override MemberState StateOf(MemberState state) => state with { IsRemoved = false };
    }

    /// <summary>Planted bug: doctor takes each member for one that has just been restored.</summary>
    private sealed class OverlookedLeader : DrillPlant
    {
        public override RecoveryPlan? PlanOf(RecoveryPlan? plan) =>
            RecoveryRules.Plan(plan!.Facts with { Copies = [.. plan.Facts.Copies.Where(copy => copy.Kind != CopyKind.Backup).Select(AsFresh)] });

        private static DataCopy AsFresh(DataCopy copy) => copy with
        {
            Summary = copy.Summary with { Term = 1 },
            State = copy.State with { RestoredFrom = new RestoreSource("a.db", "", "", Revision: 1, StartRevision: 1) },
        };
    }

    /// <summary>Planted bug: plans lack one kind of step.</summary>
    private sealed class WithoutSteps(StepKind kind) : DrillPlant
    {
        public override RecoveryPlan? PlanOf(RecoveryPlan? plan) => plan! with
        {
            Options = [.. plan.Options.Select(option => option with { Steps = [.. option.Steps.Where(step => step.Kind != kind)] })],
        };
    }
}
