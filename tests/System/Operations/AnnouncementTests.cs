using WebEtcd.Shared.Protos;
using WebEtcd.SystemTests.Client;
using WebEtcd.SystemTests.Harness;

namespace WebEtcd.SystemTests.Operations;

/// <summary>A new member is listed as started once it serves. Slow syncs widen the gap between its first read and its announcement.</summary>
public sealed class AnnouncementTests : ClusterTest
{
    private const string Warning = "is not committed after 5 s: the client port opens without it";

    [Fact]
    public async Task The_first_response_of_a_new_member_lists_its_name_and_client_URL()
    {
        ServerCluster cluster = PrepareSlowCluster(size: 1);
        ClusterMember member = cluster.Members[0];
        cluster.Launch(member);

        Member listed = await FirstOwnRowAsync(member);
        Assert.Equal(member.Name, listed.Name);
        Assert.Equal([member.Ports.ClientUrl], listed.ClientURLs);
        Assert.DoesNotContain("is not committed", member.Output, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_member_that_opened_its_port_without_a_quorum_has_its_name_once_it_is_healthy()
    {
        Assert.SkipWhen(ServerProgram.TargetIsEtcd, "etcd serves no clients until its announcement is committed");
        ServerCluster cluster = PrepareSlowCluster(size: 2);
        ClusterMember first = cluster.Members[0];
        cluster.Launch(first);
        Assert.Empty((await FirstOwnRowAsync(first)).Name);

        cluster.Launch(cluster.Members[1]);
        await first.WaitHealthyAsync();
        Assert.Equal(first.Name, (await FirstOwnRowAsync(first)).Name);
    }

    [Fact]
    public async Task A_member_whose_announcement_hangs_opens_its_port_with_a_warning()
    {
        Assert.SkipWhen(ServerProgram.TargetIsEtcd, "etcd waits for its announcement without a limit");
        SkipWithoutSlowDisks();
        ServerCluster cluster = await StartAsync(new ClusterOptions { HasSlowDisks = true, Flags = ["--election-timeout=2000"] });

        // A hanging leader that has a sync to do falls silent after five seconds. A member that starts later finds no quorum instead.
        await Eventually.TrueAsync("a start that finds the leader", () => RestartBesideHangingDisksAsync(cluster));
    }

    /// <summary>Returns true if the member has warned about its announcement, and false if it has warned about the quorum.</summary>
    private static async Task<bool> RestartBesideHangingDisksAsync(ServerCluster cluster)
    {
        ClusterMember leader = await cluster.LeaderAsync();
        ClusterMember moved = cluster.Members.First(member => member != leader);
        string oldUrl = Assert.Single((await FirstOwnRowAsync(moved)).ClientURLs);
        await moved.TerminateAsync();

        List<ClusterMember> others = [.. cluster.Running];
        others.ForEach(member => member.Disk!.IsHanging = true);
        string newUrl = $"http://m{Guid.NewGuid():n}.localhost:{moved.Ports.Client}";
        moved.OwnFlags = [$"--advertise-client-urls={newUrl}"];
        cluster.Launch(moved);
        Assert.Equal([oldUrl], (await FirstOwnRowAsync(moved)).ClientURLs);
        await Eventually.TrueAsync("a warning", () => Task.FromResult(HasLogged(Warning) || HasLogged("has no quorum yet")));

        others.ForEach(member => member.Disk!.IsHanging = false);
        await Eventually.TrueAsync("the new client URL", async () => (await FirstOwnRowAsync(moved)).ClientURLs.Contains(newUrl));
        return HasLogged(Warning);

        bool HasLogged(string text) => moved.Process.Output.Contains(text, StringComparison.Ordinal);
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
