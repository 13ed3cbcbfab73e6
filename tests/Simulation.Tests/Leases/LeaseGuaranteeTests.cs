using WebEtcd.Simulation.Tests.World;
using WebEtcd.Testing;

namespace WebEtcd.Simulation.Tests.Leases;

/// <summary>The guarantees of leases hold in random worlds, and those worlds find each injected bug.</summary>
[Trait(Needs.Trait, Needs.Time)]
[Trait(Gate.Trait, Gate.Only)]
public sealed class LeaseGuaranteeTests(ITestOutputHelper output)
{
    private const int MostSeedsForBug = 60;

    [Fact]
    public void No_lease_ends_early_is_lost_or_ends_late()
    {
        (int renewals, int checkpoints, int ended) = (0, 0, 0);
        foreach (int seed in SeedRange.Of("WEBETCD_SIM_SEEDS", Gate.Count(quick: 2, gate: 12, medium: 60, large: 500)))
        {
            (int Renewals, int Checkpoints, int Ended) run = Run(seed, electionMs: null);
            (renewals, checkpoints, ended) = (renewals + run.Renewals, checkpoints + run.Checkpoints, ended + run.Ended);
        }

        output.WriteLine($"{renewals} renewals, {checkpoints} checkpoints, {ended} abandoned leases");
        Assert.True(renewals > 0 && checkpoints > 0 && ended > 0);
    }

    [Theory]
    [InlineData(100)]
    [InlineData(5000)]
    public void The_guarantees_hold_with_other_election_timeouts(int electionMs)
    {
        foreach (int seed in SeedRange.Of("WEBETCD_SIM_SEEDS", LongRun.Count(quick: 1, medium: 6, large: 50)))
        {
            Assert.NotEqual(0, Run(seed, electionMs).Ended);
        }
    }

    [Fact]
    public void Renewals_that_wait_for_each_other_are_found() => Find(new SerialRenewals(), LeaseGuarantees.Lost, LeaseFault.ApplyLag);

    [Fact]
    public void A_checkpoint_that_undoes_a_renewal_is_found() => Find(new OverlookedCheckpoints(), LeaseGuarantees.Early, LeaseFault.SlowCommits);

    [Fact]
    public void A_stall_without_a_grace_is_found() => Find(new NoGrace(), LeaseGuarantees.Lost, LeaseFault.PauseAll);

    [Fact]
    public void A_grace_without_a_stall_is_found() => Find(new GraceWithoutStall(), LeaseGuarantees.Late, LeaseFault.HandOver);

    [Fact]
    public void A_countdown_from_a_cleared_checkpoint_is_found() => Find(new EarlyPromotion(), LeaseGuarantees.Early, LeaseFault.CrashAll);

    [Fact]
    public void A_countdown_before_the_first_commit_is_found() => Find(new HeldBackRenewals(), LeaseGuarantees.Lost, LeaseFault.LongCatchUp);

    [Fact]
    public void An_expiry_that_ends_the_next_lease_with_its_id_is_found() => Find(new UncheckedExpiries(), LeaseGuarantees.Early, LeaseFault.ApplyLag);

    [Fact]
    public void A_renewal_without_confirmed_leadership_is_found() => Find(new RenewalsWithoutQuorum(), LeaseGuarantees.Early, LeaseFault.PauseLeader);

    private (int Renewals, int Checkpoints, int Ended) Run(int seed, int? electionMs)
    {
        try
        {
            return LeaseRun.Run(seed, new LeaseTampering(), electionMs: electionMs);
        }
        catch (SimulationFailure failure)
        {
            output.WriteLine((string)failure.Data["trace"]!);
            throw;
        }
    }

    /// <summary>The worlds have only the fault that shows the bug, which keeps the search short. The same world must pass without the bug.</summary>
    private void Find(LeaseTampering bug, string guarantee, LeaseFault fault)
    {
        for (int seed = 1; seed <= MostSeedsForBug; seed++)
        {
            try
            {
                LeaseRun.Run(seed, bug, [fault]);
            }
            catch (SimulationFailure failure)
            {
                output.WriteLine($"{bug.GetType().Name}: found by seed {seed}: {failure.Violation}");
                Assert.StartsWith(guarantee, failure.Violation, StringComparison.Ordinal);
                LeaseRun.Run(seed, new LeaseTampering(), [fault]);
                return;
            }
        }

        Assert.Fail($"{bug.GetType().Name} was not found in {MostSeedsForBug} worlds");
    }
}
