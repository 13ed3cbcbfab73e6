using WebEtcd.Shared.Copies;
using WebEtcd.Simulation.Tests.Joining;
using WebEtcd.Testing;

namespace WebEtcd.Simulation.Tests.Drill;

/// <summary>The drill with disks that are set back, misleading disasters, and a <see cref="LazyOperator"/>.</summary>
[Trait(Needs.Trait, Needs.Time)]
[Trait(Gate.Trait, Gate.Only)]
public sealed class LazyDrillTests(ITestOutputHelper output)
{
    private static readonly string[] s_expected =
    [
        "plans of the kind Step", "plans of the kind Choice", "plans that ask for more",
        "remedies Replace", "remedies Force", "remedies Restore", "skipped steps SetAside",
    ];

    [Fact]
    public void The_first_advice_of_any_member_keeps_the_newest_copy()
    {
        int[] seeds = [.. SeedRange.Of("WEBETCD_SIM_SEEDS", Gate.Count(quick: 1, gate: 4, medium: 60, large: 1000))];
        SortedDictionary<string, int> totals = JoinSeeds.RunAll(seeds, output, seed => DrillRun.RunWithLazyOperator(seed).Checks.Counts);

        Assert.True(!SeedRange.AreUsual || seeds.Length < 60 || Array.TrueForAll(s_expected, totals.ContainsKey), "too little happened");
    }

    [Theory]
    [InlineData(nameof(MisleadingEpisodes.HangDisks))]
    [InlineData(nameof(MisleadingEpisodes.MislayKey))]
    [InlineData(nameof(MisleadingEpisodes.EmptyPlace))]
    public void A_misleading_disaster_ends_with_the_newest_data(string episode) =>
        JoinSeeds.RunAll([2], output, seed => DrillRun.RunWithLazyOperator(seed, episode: episode).Checks.Counts);

    /// <summary>The seed runs without --join, and sets a replaced member back to its removed ID. Only its own message has a next step.</summary>
    [Fact]
    public void A_removed_member_that_comes_back_says_how_to_replace_it()
    {
        SortedDictionary<string, int> totals = JoinSeeds.RunAll([7000411], output, seed => DrillRun.RunWithLazyOperator(seed).Checks.Counts);

        Assert.Contains("snapshots from before a replacement", totals.Keys);
        Assert.Contains("members replaced on advice", totals.Keys);
    }

    [Theory]
    [InlineData(7000029, nameof(MisleadingEpisodes.DamageBackups))] // The only usable base has damage after its header.
    [InlineData(2, "members replaced on advice", nameof(SetBackEpisodes.SetBackOne))] // Beside a quorum, a member exits because it has lost entries.
    [InlineData(1000104, "plans of the kind Choice")] // The chosen member exits while doctor runs.
    [InlineData(2, "replacements that fail", nameof(SetBackEpisodes.SetBackMajority))] // After a skipped step, a command of an advised replacement has no effect.
    public void A_seed_with_a_rare_event_ends_with_the_newest_data(int known, string counted, string? episode = null) =>
        Assert.Contains(counted, JoinSeeds.RunAll([known], output, seed => DrillRun.RunWithLazyOperator(seed, episode: episode).Checks.Counts).Keys);
}

/// <summary>Tests the lazy operator: it must find the planted bug, and none in the same seed without it.</summary>
[Trait(Gate.Trait, Gate.Only)]
public sealed class LazyPlantTests(ITestOutputHelper output)
{
    private const int MaxRuns = 100;

    [Fact]
    public void A_doctor_that_judges_from_one_copy_is_found() =>
        Find(new OneCopy(), nameof(SetBackEpisodes.SetBackMajority), "passes over the newest copy");

    [Fact]
    public void A_learner_that_reports_a_remembered_leader_is_found() =>
        Find(new RememberedLeader(), nameof(MisleadingEpisodes.LeaveLearner), "is said to serve");

    [Fact]
    public void A_backup_that_counts_by_its_names_is_found() =>
        Find(new BackupsByName(), nameof(MisleadingEpisodes.DamageBackups), "cannot be restored");

    [Fact]
    public void A_plan_that_takes_a_damaged_survivor_for_sound_is_found() =>
        Find(new UnreportedDamage(), nameof(MisleadingEpisodes.DamageSurvivor), "goes on with a damaged member");

    private void Find(DrillPlant plant, string episode, string violation)
    {
        // Only even seeds run without --join, and so can have a learner.
        IEnumerable<int> seeds = Enumerable.Range(1, MaxRuns).Where(seed => seed % 2 == 0 || episode != nameof(MisleadingEpisodes.LeaveLearner));
        int last = 0;
        JoinSeeds.FindViolation(seeds, output, seed => DrillRun.RunWithLazyOperator(last = seed, plant, episode), violation);
        JoinSeeds.RunAll([last], output, seed => DrillRun.RunWithLazyOperator(seed, plant: null, episode).Checks.Counts);
    }

    /// <summary>Planted bug: a learner names a leader, although no quorum has confirmed one.</summary>
    private sealed class RememberedLeader : DrillPlant
    {
        public override MemberState StateOf(MemberState state) => state is { Own.IsLearner: true, LeaderId: 0 }
            ? state with { LeaderId = state.Members.First(member => !member.IsLearner).Id, UnconfirmedLeaderId = 0 }
            : state;
    }

    /// <summary>Planted bug: a member does not tell doctor of the damage that it has found.</summary>
    private sealed class UnreportedDamage : DrillPlant
    {
        public override MemberState StateOf(MemberState state) => state with { Damage = null };
    }

    /// <summary>Planted bug: the end of a backup is taken from the names of its files.</summary>
    private sealed class BackupsByName : DrillPlant
    {
        public override CopyListing BackupsOf(CopyListing listing, RestoreTool tool, IReadOnlyList<long> revisions) =>
            new([.. tool.ReadCopies(revisions, checksFiles: false).Copies.Select(copy => copy with { IsUnchecked = false })], []);
    }

    /// <summary>Planted bug: doctor neither asks the other members nor misses them, and recovers from the copy that it has.</summary>
    private sealed class OneCopy : DrillPlant
    {
        public override MemberState StateOf(MemberState state) =>
            state with { Members = [.. state.Members.Where(member => member.Id == state.MemberId)], LeaderId = 0, HasStopped = true };
    }
}
