using WebEtcd.Node.Consensus;
using WebEtcd.Simulation.Tests.Plants;
using WebEtcd.Simulation.Tests.World;

namespace WebEtcd.Simulation.Tests.Scenarios;

public sealed class IdleRestartTests
{
    [Fact]
    [Trait(Gate.Trait, Gate.Only)]
    public void A_follower_that_restarts_in_an_idle_cluster_reports_the_term_and_commit_index_of_its_leader()
    {
        var world = new SimulatedWorld(1, WorldSettings.Quiet(founders: 3), new Tampering());
        world.Found();
        world.RunUntil(() => world.Leader is not null);
        world.RunFor(WorldSettings.Second);
        MemberLife leader = world.Leader!;
        SimulatedMember follower = world.Members.Values.First(member => member.Id != leader.MemberId);

        world.Stop(follower);
        world.Start(follower);
        world.RunFor(WorldSettings.Second);

        ConsensusState expected = leader.Runtime.Consensus.State;
        ConsensusState actual = follower.Life!.Runtime.Consensus.State;
        Assert.Equal((leader.MemberId, expected.Term, expected.CommitIndex), (actual.LeaderId, actual.Term, actual.CommitIndex));
    }
}
