using WebEtcd.Node.Joining;
using WebEtcd.Shared.Protos.Join;
using WebEtcd.Simulation.Tests.Joining;
using WebEtcd.Storage.Checkpoints;
using WebEtcd.Testing;

namespace WebEtcd.Simulation.Tests.Drill;

/// <summary>The drill with bits that flip.</summary>
[Trait(Needs.Trait, Needs.Time)]
public sealed class DamageDrillTests(ITestOutputHelper output)
{
    private static readonly string[] s_expected =
        ["damaged members replaced", "members stopped by damage", "clusters that wait without a sound quorum", "clusters that wait after two repairs"];

    [Fact]
    [Trait(Gate.Trait, Gate.MoreSeeds)]
    public void Damaged_members_are_replaced_and_nothing_gets_worse()
    {
        int[] seeds = [.. SeedRange.Of("WEBETCD_SIM_SEEDS", Gate.Count(quick: 1, gate: 6, medium: 40, large: 200))];
        SortedDictionary<string, int> totals = JoinSeeds.RunAll(seeds, output, seed => DrillRun.RunWithDamage(seed).Checks.Counts);

        Assert.True(!SeedRange.AreUsual || seeds.Length < 40 || Array.TrueForAll(s_expected, totals.ContainsKey), "too little happened");
    }

    [Fact]
    [Trait(Gate.Trait, Gate.Only)]
    public void A_damaged_majority_that_has_just_resumed_still_waits_for_a_person() => JoinSeeds.RunAll(
        [1], output, seed => DrillRun.RunWithDamage(seed, plant: null, damage => [damage.JudgeResumedMajority], size: 3).Checks.Counts);

    [Fact]
    [Trait(Gate.Trait, Gate.Only)]
    public void A_member_whose_damaged_store_a_snapshot_has_replaced_is_replaced_after_new_damage()
    {
        SortedDictionary<string, int> totals = JoinSeeds.RunAll([7000029], output, seed => DrillRun.RunWithDamage(seed).Checks.Counts);

        Assert.Contains(DamageOverseer.ReplacedBySnapshot, totals.Keys);
    }
}

/// <summary>Tests the drill: it must find a planted bug for each condition of a replacement, and none in the same episodes without it.</summary>
[Trait(Gate.Trait, Gate.Only)]
public sealed class DamagePlantTests(ITestOutputHelper output)
{
    private const int MaxRuns = 10;

    [Fact]
    public void A_replacement_without_a_sound_quorum_is_found() =>
        FindOut(new Skipping(RepairState.NoSoundQuorum), "without a quorum of sound members", damage => [damage.FlipOnTwo]);

    [Fact]
    public void A_replacement_from_a_damaged_leader_is_found() =>
        FindOut(new Skipping(RepairState.VerifiesLeader), "a damaged leader removes", damage => [damage.FlipOnLeaderToo]);

    [Fact]
    public void Two_replacements_at_once_are_found() =>
        FindOut(new Skipping(RepairState.AwaitsTurn), "two members are replaced at once", damage => [damage.FlipOnTwo], size: 5);

    [Fact]
    public void A_third_replacement_in_a_day_is_found() =>
        FindOut(new Skipping(RepairState.TooManyRepairs), "a third member", damage => [damage.FlipValue, damage.FlipValue, damage.FlipValue]);

    [Fact]
    public void An_error_of_the_disk_that_is_taken_for_damage_is_found() =>
        FindOut(new EveryErrorIsDamage(), "a member without damage is removed", damage => [damage.FailStart]);

    [Fact]
    public void A_member_that_runs_on_after_a_damaged_read_is_found() =>
        FindOut(new DamageForgotten(), "votes and serves from damaged data", damage => [damage.ReadDamagedValue]);

    [Fact]
    public void Data_that_is_set_aside_before_the_removal_is_found() =>
        FindOut(new SettingAsideUnasked(), "set aside before its member was removed", damage => [damage.ReadDamagedValue]);

    private void FindOut(DrillPlant plant, string violation, Func<DamageEpisodes, Action[]> episodes, int size = 3)
    {
        int last = 0;
        JoinSeeds.FindViolation(Enumerable.Range(1, MaxRuns), output, seed => DrillRun.RunWithDamage(last = seed, plant, episodes, size), violation);
        JoinSeeds.RunAll([last], output, seed => DrillRun.RunWithDamage(seed, plant: null, episodes, size).Checks.Counts);
    }

    /// <summary>Planted bug: the leader does not check one condition.</summary>
    private sealed class Skipping(RepairState skipped) : DrillPlant
    {
        public override RepairRules RepairRules { get; } = new Rules(skipped);

        private sealed class Rules(RepairState skipped) : RepairRules
        {
            protected override IEnumerable<(RepairState State, bool Applies)> Check(RepairFacts facts, DamagedMember damaged, Repair? repair) =>
                base.Check(facts, damaged, repair).Where(check => check.State != skipped);
        }
    }

    /// <summary>Planted bug: a full disk counts as damage.</summary>
    private sealed class EveryErrorIsDamage : DrillPlant
    {
        public override DamageReport FindDamage(Exception error) => new() { Text = error.Message };
    }

    /// <summary>Planted bug: a node that damage has stopped leaves no note.</summary>
    private sealed class DamageForgotten : DrillPlant
    {
        public override void NoteFailure(NodeStorage storage, Exception failure)
        {
        }
    }

    /// <summary>Planted bug: a damaged process takes any leader's answer for its removal.</summary>
    private sealed class SettingAsideUnasked : DrillPlant
    {
        protected override async Task<JoinStanding> OnAnswerAsync(Task<JoinStanding> answer, JoinStanding own, Pod? target)
        {
            JoinStanding standing = await answer;
            if (own.Kind == JoinStanding.Types.Kind.Damaged)
            {
                standing.IsCallerRemoved = true;
                standing.Members.Clear();
            }

            return standing;
        }
    }
}
