using WebEtcd.Shared.Protos;
using WebEtcd.SystemTests.Client;
using WebEtcd.SystemTests.Harness;

namespace WebEtcd.SystemTests.Operations;

/// <summary>A new member is listed as started once it serves. Slow syncs widen the gap between its first read and its announcement.</summary>
public sealed class AnnouncementTests : ClusterTest
{
    [Fact]
    public async Task The_first_response_of_a_new_member_lists_its_name_and_client_URL()
    {
        ServerCluster cluster = PrepareSlowCluster(size: 1);
        ClusterMember member = cluster.Members[0];
        cluster.Launch(member);

        Member listed = await FirstOwnRowAsync(member);
        Assert.Equal(member.Name, listed.Name);
        Assert.Equal([member.Ports.ClientUrl], listed.ClientURLs);
    }

    [Fact]
    public async Task A_member_that_opened_its_port_without_a_quorum_has_its_name_once_it_is_healthy()
    {
        Assert.SkipWhen(ServerProgram.TargetIsEtcd, "etcd serves nothing without a quorum");
        ServerCluster cluster = PrepareSlowCluster(size: 2);
        ClusterMember first = cluster.Members[0];
        cluster.Launch(first);
        Assert.Empty((await FirstOwnRowAsync(first)).Name);

        cluster.Launch(cluster.Members[1]);
        await first.WaitHealthyAsync();
        Assert.Equal(first.Name, (await FirstOwnRowAsync(first)).Name);
    }

    private ServerCluster PrepareSlowCluster(int size)
    {
        SkipWithoutSlowDisks();
        ServerCluster cluster = Prepare(new ClusterOptions { Size = size, HasSlowDisks = true, Flags = ["--election-timeout=2000"] });
        foreach (ClusterMember member in cluster.Members)
        {
            member.Disk!.DelayMs = 250;
        }

        return cluster;
    }

    private static Task<Member> FirstOwnRowAsync(ClusterMember member) => Eventually.GetAsync($"the member list of {member.Name}", async () =>
    {
        Answer<MemberListResponse> answer = await member.Client.CallAsync(
            "etcdserverpb.Cluster/MemberList", new MemberListRequest(), MemberListResponse.Parser, TimeSpan.FromSeconds(5));
        return answer.IsOk ? answer.Value.Members.SingleOrDefault(row => row.ID == answer.Value.Header.MemberId) : null;
    });
}
