using WebEtcd.Logic.Elections;
using WebEtcd.Testing;
using Xunit.Sdk;

namespace WebEtcd.Simulation.Tests.Elections;

/// <summary>The page Cluster agrees with the true roles and terms. Events are recorded, exchanged and read by the product's own code.</summary>
[Trait(Needs.Trait, Needs.Time)]
public sealed class ElectionPageTests(ITestOutputHelper output)
{
    [Fact]
    [Trait(Gate.Trait, Gate.MoreSeeds)]
    public void Every_frame_of_a_replay_and_every_stretch_of_a_lane_agrees_with_the_true_state()
    {
        int frames = 0;
        int fastElections = 0;
        int lateLeaders = 0;
        RunSeeds(check =>
        {
            frames += check.CheckReplays();
            check.CheckTimelines();
            ElectionHistory history = check.History;
            foreach (Election election in history.Elections.Where(election => election.After is not null))
            {
                DateTimeOffset wonAt = election.After!.From;
                fastElections += wonAt - election.Zero <= TimeSpan.FromMilliseconds(2) ? 1 : 0;
                lateLeaders += history.Members.Count(member => member.At(wonAt.AddMilliseconds(100))?.Role == "leader") > 1 ? 1 : 0;
            }
        });
        output.WriteLine($"{frames} frames; seen {fastElections} times: an election of 2 ms; {lateLeaders} times: an old leader that learns late");
        Assert.True(frames > 0);
        Assert.True(!Gate.HasRareEvents || (fastElections > 0 && lateLeaders > 0));
    }

    private void RunSeeds(Action<ElectionPageCheck> check)
    {
        List<int> failedSeeds = [];
        foreach (int seed in SeedRange.Of("WEBETCD_SIM_SEEDS", Gate.Count(quick: 3, gate: 24, medium: 24, large: 60)))
        {
            ElectionRun run = new(seed);
            try
            {
                run.Run(() => check(new ElectionPageCheck(run)));
            }
            catch (XunitException failure)
            {
                failedSeeds.Add(seed);
                string story = string.Join("; ", run.Story);
                output.WriteLine($"seed {seed}, page of member {run.View.ServingMemberId} at {run.NowUs} us, after {story}\n{failure.Message}\n");
            }
        }

        Assert.True(failedSeeds.Count == 0, $"seeds {string.Join(", ", failedSeeds)} failed; run one again with WEBETCD_SIM_SEEDS=N-N");
    }
}
