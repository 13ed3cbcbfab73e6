using WebEtcd.Node.Consensus;
using WebEtcd.Simulation.Tests.World;

namespace WebEtcd.Simulation.Tests.Plants;

/// <summary>Random runs find a bug in each rule by which a member waits for its disk, and name the invariant of that rule.</summary>
[Trait(Gate.Trait, Gate.Only)]
public sealed class LogPlantTests(ITestOutputHelper output)
{
    private const int MostSeeds = 200;

    [Fact]
    public void A_follower_that_acknowledges_before_its_sync_is_caught() =>
        FindOut(new Tampering { LogRules = new EarlyAcknowledgements(isOwn: false) }, "SentIsDurable");

    [Fact]
    public void A_leader_that_counts_itself_before_its_sync_is_caught() =>
        FindOut(new Tampering { LogRules = new EarlyAcknowledgements(isOwn: true) }, "CommittedIsDurable");

    [Fact]
    public void A_candidate_that_asks_before_its_sync_is_caught() => FindOut(new Tampering { LogRules = new EarlyCampaigns() }, "SentIsDurable");

    [Fact]
    public void A_change_of_members_that_passes_the_log_is_caught() =>
        FindOut(new Tampering { LogRules = new SkippedWait(DiskWait.Members) }, "MembersAreDurable");

    [Fact]
    public void A_checkpoint_that_passes_the_log_is_caught() => FindOut(new CheckpointsAheadOfLog(), "CheckpointFollowsLog", firstSeed: 7);

    [Fact]
    public void An_unlimited_lead_over_the_disk_is_caught() =>
        FindOut(new Tampering { LogRules = new SkippedWait(DiskWait.Limit) }, "LeadIsLimited", firstSeed: 64);

    [Fact]
    public void A_commit_that_is_never_flushed_is_caught() => FindOut(new Tampering { LogRules = new UnflushedCommits() }, "CommitIsStored");

    /// <param name="firstSeed">A seed that shows the bug. After a change of the product, the search may have to go on from there.</param>
    private void FindOut(Tampering plant, string invariant, int firstSeed = 1)
    {
        for (int seed = firstSeed; seed < firstSeed + MostSeeds; seed++)
        {
            if (Record.Exception(() => SimulationRun.Run(seed, plant)) is SimulationFailure failure && failure.Violation.Contains(invariant))
            {
                output.WriteLine($"caught by seed {seed}: {failure.Violation}");
                return;
            }
        }

        Assert.Fail($"{invariant} was not violated in {MostSeeds} worlds");
    }
}
