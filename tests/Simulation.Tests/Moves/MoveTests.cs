using WebEtcd.Testing;

namespace WebEtcd.Simulation.Tests.Moves;

/// <summary>Searches random worlds for harm that automatic leader moves do.</summary>
[Trait(Needs.Trait, Needs.Time)]
[Trait(Gate.Trait, Gate.Only)]
public sealed class MoveTests(ITestOutputHelper output)
{
    private const string SeedVariable = "WEBETCD_SIM_SEEDS";
    private const int FirstFixedSeed = 1001;
    private const int FixedSeeds = 500;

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

    /// <summary>No leader knows the bandwidth of idle links, so some new worlds will always violate an invariant. They only report that.</summary>
    [Fact]
    public void Moves_do_no_harm_in_the_fixed_worlds()
    {
        List<int> reported = [];
        foreach (int seed in ChooseSeeds())
        {
            if (Judge(seed) is { } violation)
            {
                bool isFixed = seed is >= FirstFixedSeed and < FirstFixedSeed + FixedSeeds;
                bool isKnown = Known.TryGetValue(seed, out Invariant known) && known == violation.Invariant;
                Assert.True(
                    !isFixed || isKnown,
                    $"seed {seed} violates {violation.Text}\n"
                        + $"again with: {SeedVariable}={seed}-{seed} dotnet test tests/Simulation.Tests --filter {nameof(MoveTests)}");
                reported.Add(seed);
            }
        }

        output.WriteLine($"{reported.Count} worlds violate an invariant: {string.Join(' ', reported)}");
    }

    /// <summary>The seeds of the variable. Without it, the fixed seeds, and new ones if the run has another first seed.</summary>
    private static IEnumerable<int> ChooseSeeds()
    {
        IEnumerable<int> chosen = SeedRange.Of(SeedVariable, SeedRange.AreUsual ? 0 : LongRun.Count(quick: 0, medium: 30, large: 500));
        return string.IsNullOrEmpty(Environment.GetEnvironmentVariable(SeedVariable))
            ? Enumerable.Range(FirstFixedSeed, Gate.Count(quick: 1, gate: 6, medium: 60, large: FixedSeeds)).Concat(chosen)
            : chosen;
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
