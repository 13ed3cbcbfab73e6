using WebEtcd.SystemTests.Faults;
using WebEtcd.SystemTests.Harness;

namespace WebEtcd.SystemTests.Upgrades;

/// <summary>A half upgraded cluster with a round trip between its members. The leader has a follower of each version.</summary>
public sealed class MixedDistanceTests : ClusterTest
{
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Distant_members_of_both_versions_give_a_linearizable_history_through_partitions_and_pauses(bool isLeaderReleased)
    {
        var released = ServerProgram.Released();
        ServerCluster cluster = Prepare(new ClusterOptions { HasFaultNetwork = true });
        ClusterMember leader = cluster.Members[0];
        leader.Program = isLeaderReleased ? released : leader.Program;
        cluster.Members[1].Program = released;
        await cluster.StartAsync();
        Tell(await DistantFaults.CheckAsync(cluster, Setting("WEBETCD_TORTURE_SEED", Environment.TickCount & 0xffff), leader));
    }
}
