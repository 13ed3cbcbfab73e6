using Google.Protobuf.Collections;
using WebEtcd.Shared.Protos;
using WebEtcd.SystemTests.Client;
using WebEtcd.SystemTests.Harness;
using WebEtcd.SystemTests.Loads;

namespace WebEtcd.SystemTests.Faults;

/// <summary>Replaces members while clients write: one that has lost its disk, and one that is running.</summary>
public sealed class ReplacementTests : ClusterTest
{
    private const int Writes = 100;

    [Fact]
    public async Task Members_are_replaced_under_writes()
    {
        int seed = Setting("WEBETCD_TORTURE_SEED", Environment.TickCount & 0xffff);
        ServerCluster cluster = await StartAsync();
        await using var run = FaultRun.Start(cluster, new TrafficOptions(), seed);
        await run.History.AcknowledgedAsync(Writes);

        await MemberReplacement.ReplaceAsync(cluster, await cluster.LeaderAsync(), "n4");
        await run.History.AcknowledgedAsync(Writes);

        ClusterMember leader = await cluster.LeaderAsync();
        ClusterMember removed = cluster.Members.First(member => member != leader && member.Name != "n4");
        await MemberReplacement.ChangeAsync(cluster, client => client.MemberRemoveAsync(removed.Id));
        await ExpectEndAsync(cluster, removed);
        await cluster.RemovePlaceAsync(removed);
        await MemberReplacement.AddAsync(cluster, "n5");
        await run.History.AcknowledgedAsync(Writes);

        await run.CheckAsync();
        RepeatedField<Member> members = (await cluster.Members[0].Client.MemberListAsync()).Value.Members;
        Assert.Equal(cluster.Members.Select(member => member.Name).Order(), members.Select(member => member.Name).Order());
        Assert.DoesNotContain(members, member => member.IsLearner);
        Tell($"seed {seed}: {run.Summary}");
    }

    /// <summary>A removed member learns of its removal, says how to add it again and stops, also when it is started again.</summary>
    private static async Task ExpectEndAsync(ServerCluster cluster, ClusterMember removed)
    {
        Assert.Equal(0, await removed.Process.WaitForExitAsync());
        cluster.Launch(removed);
        await removed.Process.WaitForExitAsync();
        Assert.DoesNotContain("Unhandled exception", removed.Process.Output, StringComparison.Ordinal);
        if (!ServerProgram.TargetIsEtcd)
        {
            Assert.Contains("add it as described under 'Replace a member'", removed.Process.Output, StringComparison.Ordinal);
        }
    }
}
