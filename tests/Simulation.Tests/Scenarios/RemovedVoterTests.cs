using Google.Protobuf;
using WebEtcd.Node.Hosting;
using WebEtcd.Shared.Protos;
using WebEtcd.Simulation.Tests.Clients;
using WebEtcd.Simulation.Tests.Plants;
using WebEtcd.Simulation.Tests.World;
using WebEtcd.StateMachine.Membership;
using WebEtcd.Testing.Disk;

namespace WebEtcd.Simulation.Tests.Scenarios;

/// <summary>A leader commits a write and the removal of the only other voter in one step, and then loses power.</summary>
public sealed class RemovedVoterTests
{
    [Theory]
    [InlineData(NodeEnvironment.DefaultCommittedBytesPerReady)]
    [InlineData(1UL)]
    public void The_remaining_voter_leads_again_also_if_the_removal_was_behind_a_backlog(ulong bytesPerReady)
    {
        var world = new SimulatedWorld(1, WorldSettings.Quiet(founders: 2), new Tampering()) { MaxCommittedBytesPerReady = bytesPerReady };
        world.Found();
        world.RunUntil(() => world.Leader is not null);
        world.RunFor(WorldSettings.Second);
        MemberLife leader = world.Leader!;
        SimulatedMember removed = world.Members.Values.Single(member => member != leader.Member);
        ulong index = leader.Raft.HardState.Commit;

        removed.Pause();
        Writer.Ask(world, 1, leader.Member, new PutRequest { Key = ByteString.CopyFromUtf8("k") }, _ => { });
        world.RunUntil(() => leader.Runtime.Consensus.Log.LastIndex == index + 1);
        var removal = MembershipChange.OfId(MembershipChangeKind.Remove, removed.Id);
        leader.Enter(() => _ = JoinServices.ClusterOf(leader.Runtime).ChangeAsync(removal, CancellationToken.None));
        world.RunUntil(() => leader.Runtime.Consensus.Log.LastIndex == index + 2);

        // Both acknowledgements wait for the leader.
        leader.Member.Pause();
        removed.Resume();
        world.RunFor(50 * WorldSettings.Millisecond);
        leader.Member.Resume();
        world.RunUntil(() => removed.Life!.IsRemoved);
        world.Crash(removed, CrashStyle.KeepAll);
        world.Crash(leader.Member, CrashStyle.LoseAll);
        world.Start(leader.Member);
        world.RunFor(5 * WorldSettings.Second);

        Assert.Equal(leader.Member, world.Leader?.Member);
    }
}
