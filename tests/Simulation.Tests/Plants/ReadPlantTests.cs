using WebEtcd.Simulation.Tests.World;
using WebEtcd.Testing;

namespace WebEtcd.Simulation.Tests.Plants;

/// <summary>The worlds of <see cref="LateReadTests"/> find a bug in each rule of reads. <c>Scenarios</c> has those that need a fixed run.</summary>
[Trait(Needs.Trait, Needs.Time)]
[Trait(Gate.Trait, Gate.Only)]
public sealed class ReadPlantTests(ITestOutputHelper output)
{
    private const int MostSeeds = 400;
    private const string StaleRead = "shows less than what had been seen";
    private const string FalseStop = "has diverged, although no disk was set back";

    [Fact]
    public void A_learner_that_counts_is_caught() => FindOut(() => new CountedLearners(), [StaleRead], knownSeed: 25);

    /// <summary>The follower mostly knows a higher commit index than that answer has, and then stops.</summary>
    [Fact]
    public void An_answer_before_the_first_commit_is_caught() => FindOut(() => new AnswersBeforeFirstCommit(), [StaleRead, FalseStop]);

    [Fact]
    public void A_request_that_confirms_other_reads_is_caught() => FindOut(() => new RequestsAsAcknowledgements(), [StaleRead]);

    [Fact]
    public void An_answer_that_confirms_a_later_round_is_caught() => FindOut(() => new Tampering { ReadRules = new ConfirmedLaterRounds() }, [StaleRead]);

    /// <summary>Here too, the member mostly stops before it serves a stale read.</summary>
    [Fact]
    public void An_answer_from_before_a_restart_is_caught() =>
        FindOut(() => new Tampering { ReadRules = new AnswersFromBeforeRestart() }, [StaleRead, FalseStop]);

    [Fact]
    public void A_comparison_with_a_later_round_is_caught() => FindOut(() => new Tampering { ReadRules = new ComparedLaterRounds() }, [FalseStop]);

    private void FindOut(Func<Tampering> plant, string[] violations, int knownSeed = 1)
    {
        foreach (int seed in Enumerable.Range(1, MostSeeds).KnownFirst(knownSeed))
        {
            Exception? error = Record.Exception(() => SimulationRun.Run(seed, WorldSettings.DrawForReads(seed), plant()));
            if (error is SimulationFailure failure && violations.Any(failure.Violation.Contains))
            {
                output.WriteLine($"caught by seed {seed}: {failure.Violation}");
                return;
            }
        }

        Assert.Fail($"no world of {MostSeeds} has the violation '{violations[0]}'");
    }
}
