using WebEtcd.Shared.Findings;
using WebEtcd.Simulation.Tests.Joining;
using WebEtcd.Simulation.Tests.Plants;

namespace WebEtcd.Simulation.Tests.Drill;

/// <summary>A follower gets no entries, but sees in the bucket that the leader goes on saving changes.</summary>
public sealed class BadLinkDrillTests
{
    private const int Seed = 1;

    [Theory]
    [Trait(Gate.Trait, Gate.Only)]
    [InlineData(false, "Check the state of the backup on the leader")]
    [InlineData(true, "This member has no leader, so resolve that first.")]
    public void A_member_behind_a_bad_link_neither_calls_saved_changes_lost_nor_blames_the_place(bool isCutOff, string nextStep)
    {
        var link = new LostEntries();
        var world = new DrillWorld(Seed, new WithLink(link), backups: new DrillSettings(IsContinuous: true, TimeSpan.FromDays(1), KeepCount: 2));
        world.RunSeed(Seed, nameof(BadLinkDrillTests), () =>
        {
            var tool = new RestoreTool(world);
            var checks = new DrillChecks(world, tool);
            var steps = new DrillSteps(world, checks);
            new BackupEpisodes(world, checks, steps, tool).Adopt();
            steps.Wait(30);
            Pod follower = world.Production.First(pod => !pod.Host.Life!.IsLeader);
            Finding? Find() => world.FindingsOf(follower).FirstOrDefault(finding => finding.Code == FindingCodes.ContinuousBackupBehind);

            link.To = follower.Host.Life!.MemberId;
            foreach (Pod other in world.Production.Where(pod => isCutOff && pod != follower))
            {
                world.Network.Cut(other.Host.Id, follower.Host.Id);
            }

            Assert.True(steps.WaitUntil(() => Find() is not null, seconds: 120));
            Finding found = Find()!;
            Assert.Equal("The continuous backup may be behind", found.Title);
            Assert.Contains("did not catch up with a leader in time", found.Cause, StringComparison.Ordinal);
            Assert.EndsWith("does not know what a disaster would lose.", found.Cause, StringComparison.Ordinal);
            Assert.StartsWith(nextStep, found.NextStep, StringComparison.Ordinal);
            if (!isCutOff)
            {
                Assert.DoesNotContain(world.BackupsOf(follower)!.Continuous!.State.Place, found.NextStep, StringComparison.Ordinal);
            }

            link.To = 0;
            world.Network.Heal();
            Assert.True(steps.WaitUntil(() => Find() is null, seconds: 120));
        });
    }

    private sealed class WithLink(LostEntries link) : DrillPlant
    {
        public override Tampering Tampering => link;
    }
}
