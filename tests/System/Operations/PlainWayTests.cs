using WebEtcd.SystemTests.Harness;

namespace WebEtcd.SystemTests.Operations;

/// <summary>The package starts a node alone. The operator then writes the settings of a cluster, and restarts it.</summary>
public sealed class PlainWayTests
{
    private static readonly Uri Key = new("/api/v1/keys/owner", UriKind.Relative);

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Nodes_that_ran_alone_become_one_cluster(bool withJoin)
    {
        await using var cluster = ServerCluster.Prepare(new ClusterOptions { Program = ServerProgram.WebEtcd(), Size = 2 });
        await Task.WhenAll(cluster.Members.Select(RunAloneAsync));
        await Task.WhenAll(cluster.Members[0].TerminateAsync(), cluster.Members[1].KillAsync());

        // The settings of a cluster may move the log too.
        cluster.Members[0].OwnFlags = [$"--wal-dir={cluster.Members[0].DataDirectory}-log"];
        string join = string.Join(',', cluster.Members.Select(member => member.AdvertisedPeerUrl));
        foreach (ClusterMember member in cluster.Members)
        {
            member.Launch(withJoin ? [$"--join={join}", "--cluster-size=2"] : [$"--initial-cluster={cluster.InitialCluster}"]);
        }

        await Task.WhenAll(cluster.Members.Select(member => member.WaitHealthyAsync()));
        await PutAsync(cluster.Members[0]);
        Assert.Equal("n1", await cluster.Members[1].Process.Http.GetStringAsync(Key));
        Assert.All(cluster.Members, member => Assert.Single(Directory.GetDirectories(member.DataDirectory, "member.unused-*")));
    }

    [Fact]
    public async Task A_node_with_data_keeps_it_and_says_that_it_is_alone()
    {
        await using var cluster = ServerCluster.Prepare(new ClusterOptions { Program = ServerProgram.WebEtcd() });
        ClusterMember member = cluster.Members[0];
        await RunAloneAsync(member);
        await PutAsync(member);
        await member.KillAsync();

        await cluster.RestartAsync(member);
        Assert.Equal("n1", await member.Process.Http.GetStringAsync(Key));
        await Eventually.PrintedAsync("runs as a single-member cluster", () => member.Process.Output);
        string findings = await member.Process.Http.GetStringAsync(new Uri("/api/v1/findings", UriKind.Relative));
        Assert.Contains("This member is alone", findings, StringComparison.Ordinal);
    }

    private static Task RunAloneAsync(ClusterMember member)
    {
        member.Launch(["--name=default", "--initial-advertise-peer-urls=http://localhost:2380"]);
        return Eventually.PrintedAsync("ready to serve client requests", () => member.Process.Output);
    }

    private static async Task PutAsync(ClusterMember member)
    {
        using var value = new StringContent(member.Name);
        using HttpResponseMessage answer = await member.Process.Http.PutAsync(Key, value);
        answer.EnsureSuccessStatusCode();
    }
}
