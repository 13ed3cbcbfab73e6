using WebEtcd.Shared.Protos;
using WebEtcd.SystemTests.Client;
using WebEtcd.SystemTests.Faults;
using WebEtcd.SystemTests.Harness;
using WebEtcd.SystemTests.Histories;
using WebEtcd.SystemTests.Upgrades;

namespace WebEtcd.SystemTests.Refusals;

/// <summary>A member that starts without its data must not take part in a quorum that could lose acknowledged writes.</summary>
public sealed class LostDataTests : ClusterTest
{
    private const string Key = "acknowledged";

    [Fact]
    public async Task A_founder_is_refused_by_a_member_that_missed_the_write()
    {
        ServerCluster cluster = await StartAsync();
        (ClusterMember holder, ClusterMember lost, ClusterMember behind) = (cluster.Members[0], cluster.Members[1], cluster.Members[2]);
        await behind.TerminateAsync();
        await PutAsync(cluster);
        await lost.KillAsync();
        await holder.TerminateAsync();
        Directory.Delete(lost.DataDirectory, true);

        // These two would be a quorum.
        cluster.Launch(behind);
        cluster.Launch(lost);
        await ExpectRefusalAsync(lost);
        cluster.Launch(holder);
        await holder.WaitHealthyAsync();
        await behind.WaitHealthyAsync();
        await ExpectWriteAsync(behind);
    }

    [Fact]
    public async Task A_member_that_was_added_is_refused_and_can_be_replaced()
    {
        Assert.SkipWhen(ServerProgram.TargetIsEtcd, "etcd lets it take part again");
        ServerCluster cluster = await StartAsync(new ClusterOptions { Size = 2 });
        await MemberReplacement.AddAsync(cluster, "n3");
        ClusterMember lost = cluster.Members[2];
        await PutAsync(cluster);
        await lost.KillAsync();
        Directory.Delete(lost.DataDirectory, true);
        cluster.LaunchAdded(lost);
        await ExpectRefusalAsync(lost);

        await MemberReplacement.ChangeAsync(cluster, client => client.MemberRemoveAsync(lost.Id));
        await cluster.RemovePlaceAsync(lost);
        await MemberReplacement.AddAsync(cluster, "n4");
        await ExpectWriteAsync(cluster.Members[2]);
    }

    [Fact]
    public async Task A_member_that_loses_its_data_during_an_upgrade_is_refused()
    {
        ServerCluster cluster = await StartAsync(new ClusterOptions { Program = ServerProgram.Released() });
        await PutAsync(cluster);
        await cluster.UpgradeAsync(cluster.Members[0]);
        ClusterMember lost = cluster.Members[1];
        await lost.TerminateAsync();
        Directory.Delete(lost.DataDirectory, true);
        lost.Program = ServerProgram.Target();
        cluster.Launch(lost);
        await ExpectRefusalAsync(lost);
        await ExpectWriteAsync(cluster.Members[0]);
    }

    private static async Task PutAsync(ServerCluster cluster)
    {
        Answer<PutResponse> answer = await (await cluster.LeaderAsync()).Client.PutAsync(Requests.Put(Key, "value"), Eventually.Deadline);
        Assert.True(answer.IsOk, answer.ToString());
    }

    private static async Task ExpectRefusalAsync(ClusterMember lost)
    {
        Assert.NotEqual(0, await lost.Process.WaitForExitAsync());
        Assert.Contains("has already been bootstrapped", lost.Process.Output, StringComparison.Ordinal);
        if (!ServerProgram.TargetIsEtcd)
        {
            string output = lost.Process.Output;
            Assert.Single(output.Split('\n'), text => text.StartsWith("webetcd: ", StringComparison.Ordinal));
            Assert.Contains($"etcdctl --endpoints=CLIENT_URL member remove {lost.Id:x}", output, StringComparison.Ordinal);
            Assert.Contains(
                $"etcdctl --endpoints=CLIENT_URL member add {lost.Name} --learner --peer-urls={lost.AdvertisedPeerUrl}", output, StringComparison.Ordinal);
            Assert.DoesNotContain("   at ", lost.Process.Output, StringComparison.Ordinal);
        }
    }

    private static async Task ExpectWriteAsync(ClusterMember member)
    {
        Answer<RangeResponse> answer = await member.Client.RangeAsync(Requests.Get(Key), Eventually.Deadline);
        Assert.Equal(1, answer.Value.Count);
    }
}
