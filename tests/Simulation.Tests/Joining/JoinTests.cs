using WebEtcd.Testing;

namespace WebEtcd.Simulation.Tests.Joining;

/// <summary>Runs members that found, join and replace themselves with --join.</summary>
[Trait(Needs.Trait, Needs.Time)]
public sealed class JoinTests(ITestOutputHelper output)
{
    private static readonly string[] s_expected =
        ["changes of size", "members replaced", "members removed to shrink", "old volumes refused", "waits without a majority"];

    private static readonly string[] s_expectedOfLoneNodes =
        ["lone nodes that gave way", "lone nodes that kept their data", "learners promoted"];

    [Fact]
    [Trait(Gate.Trait, Gate.Only)]
    public void Random_starts_wipes_and_changes_of_size_never_make_two_clusters_or_lose_a_write()
    {
        int[] seeds = [.. SeedRange.Of("WEBETCD_SIM_SEEDS", LongRun.Count(quick: 10, medium: 40, large: 100))];
        SortedDictionary<string, int> totals = JoinSeeds.RunAll(seeds, output, seed =>
        {
            var run = JoinRun.Run(seed);
            return run.World.Checks.Counts.Append(new("writes acknowledged", run.Writer.Acknowledged));
        });

        Assert.True(!SeedRange.AreUsual || seeds.Length < 40 || Array.TrueForAll(s_expected, totals.ContainsKey), "too little happened");
    }

    [Fact]
    [Trait(Gate.Trait, Gate.Only)]
    public void A_size_that_is_lowered_without_a_quorum_founds_no_empty_cluster()
    {
        int[] seeds = [.. SeedRange.Of("WEBETCD_SIM_SEEDS", LongRun.Count(quick: 3, medium: 9, large: 60))];
        SortedDictionary<string, int> totals = JoinSeeds.RunAll(seeds, output, seed => JoinRun.RunWithLoweredSize(seed).World.Checks.Counts);

        Assert.Equal(seeds.Length, totals.GetValueOrDefault("lower sizes refused"));
    }

    [Fact]
    [Trait(Gate.Trait, Gate.Only)]
    public void Empty_pods_wait_for_the_operator_if_only_a_learner_without_entries_is_left() =>
        Assert.Equal(1, JoinRun.RunWithBlankLearner(seed: 1).World.Checks.Counts.GetValueOrDefault("blank learners given up"));

    [Fact]
    public void Nodes_that_ran_alone_become_one_cluster_and_keep_every_write()
    {
        int[] seeds = [.. SeedRange.Of("WEBETCD_SIM_SEEDS", LongRun.Count(quick: 4, medium: 16, large: 60))];
        SortedDictionary<string, int> totals = JoinSeeds.RunAll(seeds, output, seed => JoinRun.RunFromLoneNodes(seed).World.Checks.Counts);

        Assert.True(!SeedRange.AreUsual || seeds.Length < 4 || Array.TrueForAll(s_expectedOfLoneNodes, totals.ContainsKey), "too little happened");
    }

    [Theory]
    [Trait(Gate.Trait, Gate.Only)]
    [InlineData(3)]
    [InlineData(4)]
    public void The_same_seed_gives_the_same_world(int seed) => Assert.Equal(JoinRun.Run(seed).World.Trace.Hash, JoinRun.Run(seed).World.Trace.Hash);
}

/// <summary>Tests the simulation of --join: it must find a planted bug for each rule, and name that rule.</summary>
[Trait(Gate.Trait, Gate.Only)]
public sealed class JoinPlantTests(ITestOutputHelper output)
{
    private const int MaxRuns = 100;

    [Fact]
    public void A_cluster_that_is_founded_on_silence_is_found() => FindOut(static () => new FoundingOnSilence(), "two clusters");

    [Fact]
    public void Empty_members_that_outvote_one_with_data_are_found() => FindOut(static () => new EmptyMajority(), "two clusters");

    [Fact]
    public void Empty_members_that_found_a_smaller_cluster_are_found() =>
        JoinSeeds.FindViolation(Enumerable.Range(1, MaxRuns), output, static seed => JoinRun.RunWithLoweredSize(seed, new SizeForgotten()), "two clusters");

    [Fact]
    public void A_member_that_is_removed_because_it_stopped_is_found() => FindOut(static () => new RemovalOnStop(), "a stopped member is removed");

    [Fact]
    public void Shrinking_without_a_lower_size_is_found() => FindOut(static () => new ShrinkingUnasked(), "the size was not lowered");

    [Fact]
    public void Shrinking_below_a_quorum_of_live_members_is_found() =>
        FindOut(static () => new DeadVotersCounted(), "below a quorum of live members", knownSeed: 367);

    [Fact]
    public void An_old_volume_that_is_not_refused_is_found() => FindOut(static () => new OldVolumeAccepted(), "an old volume is not refused");

    [Fact]
    public void A_foreign_learner_that_is_promoted_is_found() => FindOut(static () => new ForeignLearnerPromoted(), "a foreign learner is not left alone");

    [Fact]
    public void A_start_without_the_step_for_lone_nodes_is_found() =>
        FindAmongLoneNodes(new LoneStepSkipped(), "an unused node stays alone");

    [Fact]
    public void A_lone_node_that_gives_up_its_writes_is_found() =>
        FindAmongLoneNodes(new LoneWritesOverlooked(), "a node with data gives way");

    private void FindAmongLoneNodes(JoinPlant plant, string violation) =>
        JoinSeeds.FindViolation(Enumerable.Range(1, MaxRuns), output, seed => JoinRun.RunFromLoneNodes(seed, plant), violation);

    private void FindOut(Func<JoinPlant> createPlant, string violation, int knownSeed = 1)
    {
        IEnumerable<int> seeds = Enumerable.Range(1, int.MaxValue).Where(seed => createPlant().CanShowIn(JoinScenario.Draw(seed))).Take(MaxRuns);
        JoinSeeds.FindViolation(seeds.KnownFirst(knownSeed), output, seed => JoinRun.Run(seed, createPlant()), violation);
    }
}
