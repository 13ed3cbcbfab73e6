using WebEtcd.Node.Consensus;
using WebEtcd.Shared.Protos.Join;
using WebEtcd.Simulation.Tests.Joining;
using WebEtcd.Simulation.Tests.Plants;
using WebEtcd.Testing;
using WebEtcd.Testing.Disk;

namespace WebEtcd.Simulation.Tests.Drill;

/// <summary>The drill with disks that are set back, with and without --join. Its operator does what the product advises.</summary>
[Trait(Needs.Trait, Needs.Time)]
public sealed class SetBackDrillTests(ITestOutputHelper output)
{
    private static readonly string[] s_expected =
    [
        "members stopped with another history", "comparisons with the outcome Newest", "comparisons with the outcome Branched",
        "backups chosen", "quorums chosen", "single members chosen", "recoveries without a comparison", "backups that had to stay",
    ];

    [Fact]
    [Trait(Gate.Trait, Gate.Only)]
    public void The_newest_copy_is_never_thrown_away()
    {
        int[] seeds = [.. SeedRange.Of("WEBETCD_SIM_SEEDS", Gate.Count(quick: 2, gate: 8, medium: 60, large: 200))];
        SortedDictionary<string, int> totals = JoinSeeds.RunAll(seeds, output, seed => DrillRun.RunWithSetBack(seed).Checks.Counts);

        Assert.True(!SeedRange.AreUsual || seeds.Length < 60 || Array.TrueForAll(s_expected, totals.ContainsKey), "too little happened");
    }

    [Fact]
    [Trait(Gate.Trait, Gate.Only)]
    public void The_same_seed_gives_the_same_world() => Assert.Equal(DrillRun.RunWithSetBack(3).Trace.Hash, DrillRun.RunWithSetBack(3).Trace.Hash);
}

/// <summary>Tests the drill: it must find each planted bug when two of three disks are set back, and none in the same seed without it.</summary>
[Trait(Gate.Trait, Gate.Only)]
public sealed class SetBackPlantTests(ITestOutputHelper output)
{
    private const int MaxRuns = 100;

    [Fact]
    public void A_member_that_serves_reads_ahead_of_its_leader_is_found() =>
        FindOut(new Ignoring(DivergenceProof.Log, DivergenceProof.ReadIndex), "a read is answered from a log that contradicts", knownSeed: 8);

    [Fact]
    public void A_snapshot_that_overwrites_the_newest_copy_is_found() =>
        FindOut(new Ignoring(DivergenceProof.Snapshot), "the newest copy is deleted", knownSeed: 11);

    [Fact]
    public void A_store_that_differs_and_serves_on_is_found() => FindOut(new Ignoring(Enum.GetValues<DivergenceProof>()), "goes on serving");

    [Fact]
    public void The_replacement_of_a_member_that_only_differs_is_found() => FindOut(new DifferenceIsDamage(), "the newest copy is deleted");

    private void FindOut(DrillPlant plant, string violation, int knownSeed = 1)
    {
        int last = 0;
        JoinSeeds.FindViolation(Enumerable.Range(1, MaxRuns).KnownFirst(knownSeed), output, seed => Run(last = seed, plant), violation);
        JoinSeeds.RunAll([last], output, seed => Run(seed, plant: null).Checks.Counts);

        static DrillWorld Run(int seed, DrillPlant? plant) => DrillRun.RunWithSetBack(seed, plant, episodes => episodes.SetBackMajority);
    }

    /// <summary>Planted bug: a member sends no <see cref="TermMarks"/>, which would stop it first, and goes on despite these proofs.</summary>
    private sealed class Ignoring(params DivergenceProof[] ignored) : DrillPlant
    {
        public override Tampering Tampering => new WithoutTermMarks();

        public override DivergenceRules DivergenceRules { get; } = new Rules(ignored);

        private sealed class Rules(DivergenceProof[] ignored) : DivergenceRules
        {
            public override bool Stops(DivergenceProof proof) => !ignored.Contains(proof);
        }
    }

    /// <summary>Planted bug: a member with another history reports damage, so --join replaces it.</summary>
    private sealed class DifferenceIsDamage : DrillPlant
    {
        public override void OnDiverged(DrillWorld world, Pod pod)
        {
            if (world.RunsWithJoin)
            {
                pod.Host.Life!.Runtime.State.Storage.DamageMark.Clear();
                world.Crash(pod.Host, CrashStyle.KeepAll);
                pod.FoundDamage = new DamageReport { Text = "its store differs" };
            }
        }
    }
}
