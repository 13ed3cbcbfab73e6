using WebEtcd.Testing;

namespace WebEtcd.Simulation.Tests.Moves;

/// <summary>Searches random worlds for harm that automatic leader moves do.</summary>
[Trait(Needs.Trait, Needs.Time)]
public sealed class MoveTests(ITestOutputHelper output)
{
    private const int FirstFixedSeed = 1001;

    /// <summary>The fixed seeds that violate an invariant. The manual names their kinds.</summary>
    private static readonly Dictionary<int, Invariant> Known = new()
    {
        [1026] = Invariant.Latency,
        [1062] = Invariant.Latency,
        [1090] = Invariant.Latency,
        [1158] = Invariant.Latency,
        [1167] = Invariant.Recovery,
        [1207] = Invariant.Puts,
        [1298] = Invariant.Recovery,
        [1302] = Invariant.Latency,
        [1365] = Invariant.Recovery,
        [1415] = Invariant.Calm,
        [1428] = Invariant.Recovery,
    };

    [Fact]
    public void Moves_do_no_harm_in_the_fixed_worlds()
    {
        foreach (int seed in Enumerable.Range(FirstFixedSeed, LongRun.Count(quick: 6, medium: 60, large: 500)))
        {
            Violation? violation = Judge(seed);
            bool isKnown = violation is not null && Known.TryGetValue(seed, out Invariant known) && known == violation.Invariant;
            Assert.True(violation is null || isKnown, $"WEBETCD_SIM_SEEDS={seed}-{seed} violates {violation?.Text}");
        }
    }

    /// <summary>No leader knows the bandwidth of idle links, so some worlds will always violate an invariant. A crash fails the test.</summary>
    [Fact]
    public void Violations_in_new_worlds_are_reported()
    {
        int[] seeds = SeedRange.AreUsual ? [] : [.. SeedRange.Of("WEBETCD_SIM_SEEDS", LongRun.Count(quick: 0, medium: 30, large: 500))];
        int[] violating = [.. seeds.Where(seed => Judge(seed) is not null)];
        output.WriteLine($"{violating.Length} of {seeds.Length} new worlds violate an invariant: {string.Join(' ', violating)}");
    }

    private Violation? Judge(int seed)
    {
        var judge = new MoveJudge(PlanDraw.Of(seed), Variant.Product);
        Violation? violation = judge.FindViolation();
        output.WriteLine($"seed {seed}, {PlanDraw.ThemeOf(seed)}: {violation?.Text ?? judge.Outcome.ToString()}");
        if (judge.WithoutMoves is { } baseline)
        {
            output.WriteLine($"  without moves: {baseline}");
        }

        return violation;
    }
}
