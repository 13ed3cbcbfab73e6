using WebEtcd.Testing;

namespace WebEtcd.Simulation.Tests.Locks;

/// <summary>The cleanup of an abandoned Lock or Campaign call never deletes a held key, and the random worlds find each injected bug.</summary>
[Trait(Needs.Trait, Needs.Time)]
public sealed class QueueGuaranteeTests(ITestOutputHelper output)
{
    private const int MostSeedsForBug = 60;

    [Fact]
    [Trait(Gate.Trait, Gate.MoreSeeds)]
    public void No_cleanup_deletes_a_held_key_and_single_cancelled_calls_leave()
    {
        (int sharedHolds, int cleanupsAtHead) = (0, 0);
        foreach (int seed in SeedRange.Of("WEBETCD_SIM_SEEDS", Gate.Count(quick: 1, gate: 4, medium: 60, large: 500)))
        {
            QueueChecker run = QueueRun.Run(seed, new QueueTampering());
            Assert.True(
                run.Violations.Count == 0,
                $"{string.Join('\n', run.Violations)}\n"
                + $"again with: WEBETCD_SIM_SEEDS={seed}-{seed} dotnet test tests/Simulation.Tests --filter {nameof(QueueGuaranteeTests)}");
            sharedHolds += run.SharedHolds;
            cleanupsAtHead += run.CleanupsAtHead;
        }

        output.WriteLine($"{sharedHolds} holds after a repeated call, {cleanupsAtHead} cleanups at the head");
        Assert.True(sharedHolds > 0 && cleanupsAtHead > 0);
    }

    [Fact]
    [Trait(Gate.Trait, Gate.Only)]
    public void A_repeated_call_that_does_not_write_is_found() => Find(new UnmarkedRepeats(), QueueChecker.DeletedByEarlierCall);

    [Fact]
    [Trait(Gate.Trait, Gate.Only)]
    public void A_late_call_that_deletes_at_the_head_is_found() => Find(new CleanupsAtHead(), QueueChecker.DeletedByLaterCall);

    [Fact]
    [Trait(Gate.Trait, Gate.Only)]
    public void A_campaign_that_stays_after_changing_its_value_is_found() => Find(new ForgottenValueChanges(), QueueChecker.Stays);

    private void Find(QueueTampering bug, string violation)
    {
        for (int seed = 1; seed <= MostSeedsForBug; seed++)
        {
            if (QueueRun.Run(seed, bug).Violations.Find(text => text.StartsWith(violation, StringComparison.Ordinal)) is { } found)
            {
                output.WriteLine($"{bug.GetType().Name}: found by seed {seed}: {found}");
                return;
            }
        }

        Assert.Fail($"{bug.GetType().Name} was not found in {MostSeedsForBug} worlds");
    }
}
