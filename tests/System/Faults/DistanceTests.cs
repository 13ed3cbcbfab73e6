using WebEtcd.SystemTests.Harness;

namespace WebEtcd.SystemTests.Faults;

/// <summary>Members with a round trip between them. <c>WEBETCD_TORTURE_SEED</c> replays the choices.</summary>
public sealed class DistanceTests : ClusterTest
{
    [Fact]
    public async Task Distant_members_give_a_linearizable_history_through_partitions_and_pauses()
    {
        ServerCluster cluster = await StartAsync(new ClusterOptions { HasFaultNetwork = true });
        Tell(await DistantFaults.CheckAsync(cluster, Setting("WEBETCD_TORTURE_SEED", Environment.TickCount & 0xffff)));
    }
}
