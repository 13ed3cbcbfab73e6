using WebEtcd.Simulation.Tests.World;
using WebEtcd.Testing;

namespace WebEtcd.Simulation.Tests.Plants;

/// <summary>Tests the simulation itself: the seeds that pass without a bug must find each planted one.</summary>
[Trait(Needs.Trait, Needs.Time)]
public sealed class PlantTests(ITestOutputHelper output)
{
    private static readonly int s_most = int.Parse(Environment.GetEnvironmentVariable("WEBETCD_SIM_PLANT_SEEDS") ?? "400");

    [Fact]
    public void A_read_without_confirmed_leadership_is_found() => FindOut(new StaleReads());

    [Fact]
    public void A_write_that_is_acknowledged_before_it_is_synced_is_caught() => FindOut(new LyingDisk());

    [Fact]
    public void A_transaction_that_is_carried_out_in_two_is_caught() => FindOut(new SplitTransactions());

    [Fact]
    public void A_revision_that_comes_in_two_responses_is_caught() => FindOut(new SplitRevisions(), firstSeed: 3);

    [Fact]
    public void An_event_that_comes_twice_is_caught() => FindOut(new DoubledEvents(), firstSeed: 4);

    [Fact]
    public void An_event_that_never_comes_is_caught() => FindOut(new LostEvents());

    [Fact]
    public void A_vote_that_is_forgotten_is_caught() => FindOut(new ForgottenVotes(), firstSeed: 251);

    [Fact]
    public void A_log_that_has_lost_its_end_is_caught() => FindOut(new TruncatedLogs());

    [Fact]
    [Trait(Gate.Trait, Gate.Only)]
    public void A_forwarded_write_without_a_term_is_caught() => FindOut(new UnboundProposals(), firstSeed: 28);

    [Fact]
    public void A_write_that_is_proposed_again_too_soon_is_caught() => FindOut(new HastyRepeats(), firstSeed: 11);

    [Fact]
    public void A_write_that_is_proposed_again_after_a_snapshot_has_skipped_it_is_caught() => FindOut(new ForgottenGaps(), firstSeed: 69);

    [Fact]
    public void A_member_that_takes_part_without_its_data_is_caught() => FindOut(new NamelessDirectories(), firstSeed: 3);

    [Fact]
    public void A_member_that_takes_part_without_its_data_is_seen_from_outside() =>
        FindOut(new NamelessDirectories { IsJudgedFromOutside = true }, firstSeed: 635);

    [Fact]
    public void A_write_that_is_acknowledged_before_it_is_synced_is_seen_from_outside() =>
        FindOut(new LyingDisk { IsJudgedFromOutside = true }, firstSeed: 129);

    [Fact]
    public void A_vote_that_is_forgotten_is_seen_from_outside() => FindOut(new ForgottenVotes { IsJudgedFromOutside = true }, firstSeed: 251);

    [Fact]
    public void A_log_that_has_lost_its_end_is_seen_from_outside() => FindOut(new TruncatedLogs { IsJudgedFromOutside = true }, firstSeed: 195);

    [Fact]
    public void Losing_power_after_votes_is_harmless()
    {
        for (int seed = 1; seed <= LongRun.Count(quick: 3, medium: 10, large: 25); seed++)
        {
            SimulationRun.Run(seed, new ForgottenVotes { IsHarmless = true });
        }
    }

    /// <param name="firstSeed">A seed that shows the bug. After a change of the product, the search may have to go on from there.</param>
    private void FindOut(Tampering plant, int firstSeed = 1)
    {
        // Only few seeds show a forgotten vote, or make a bug visible to clients.
        bool isRare = plant is ForgottenVotes || plant.IsJudgedFromOutside;
        Assert.SkipWhen(isRare && LongRun.IsQuick, LongRun.SkipMessage);
        for (int seed = firstSeed; seed < firstSeed + s_most; seed++)
        {
            try
            {
                SimulationRun.Run(seed, plant);
            }
            catch (SimulationFailure failure)
            {
                string where = plant.IsJudgedFromOutside ? " from outside" : "";
                output.WriteLine($"{plant.GetType().Name}: caught{where} by seed {seed}: {failure.Violation}");
                return;
            }
        }

        Assert.Fail($"{plant.GetType().Name} was not caught in {s_most} worlds");
    }
}
