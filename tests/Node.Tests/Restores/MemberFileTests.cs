using WebEtcd.Node.Options;
using WebEtcd.Node.Restores;
using WebEtcd.Node.Startup;

namespace WebEtcd.Node.Tests.Restores;

public sealed class MemberFileTests : IDisposable
{
    private const string Joining = "join: http://10.0.0.1:2380,http://10.0.0.2:2380\ncluster-size: 2\n";

    private readonly string _folder = Directory.CreateTempSubdirectory("webetcd-").FullName;

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Fact]
    public void Flags_override_the_file()
    {
        string settings = Member(1) + "initial-cluster: n1=http://10.0.0.1:2380,n2=http://10.0.0.2:2380\ninitial-cluster-token: a\n";
        NodeOptions node = Parse(settings, "--initial-cluster-token=b").Node!;
        Assert.Equal(("n1", _folder, 2, "b"), (node.Member.Name, node.Storage.DataDir, node.Cluster.InitialCluster.Count, node.Cluster.InitialClusterToken));
    }

    [Fact]
    public void Members_with_join_are_restored_as_founders_of_one_cluster()
    {
        var first = ClusterStart.Found(Parse(Member(1) + Joining).Node!);
        var second = ClusterStart.Found(Parse(Member(2) + Joining).Node!);
        Assert.Equal(first.Identity.ClusterId, second.Identity.ClusterId);
        Assert.NotEqual(first.Identity.MemberId, second.Identity.MemberId);
    }

    [Fact]
    public void What_the_file_leaves_open_is_not_guessed()
    {
        Assert.Contains("--data-dir", Assert.Single(Parse("name: n1\n").Errors), StringComparison.Ordinal);
        string byOneName = Member(1) + "join: http://peers:2380\ncluster-size: 3\n";
        Assert.Contains("--initial-cluster", Assert.Single(Parse(byOneName).Errors), StringComparison.Ordinal);
        Assert.Empty(Parse(byOneName, "--initial-cluster=n1=http://10.0.0.1:2380").Errors);
    }

    [Fact]
    public void A_peer_url_that_only_the_name_has_chosen_is_shown()
    {
        const string Cluster = "initial-cluster: n1=http://10.0.0.1:2380\nlisten-peer-urls: http://0.0.0.0:2380\nallow-insecure-listen: true\n";
        string warning = Assert.Single(Parse($"name: n1\ndata-dir: {_folder}\n{Cluster}").Warnings);
        Assert.Contains("'n1' at http://10.0.0.1:2380", warning, StringComparison.Ordinal);
        Assert.Empty(Parse(Member(1) + Cluster).Warnings);
    }

    [Fact]
    public void A_file_with_discovery_needs_the_list_of_members()
    {
        string settings = Member(1) + "discovery-srv: cluster.invalid\n";
        Assert.Contains("--initial-cluster", Assert.Single(Parse(settings).Errors), StringComparison.Ordinal);
        Assert.Empty(Parse(settings, "--initial-cluster=n1=http://10.0.0.1:2380").Errors);
    }

    private string Member(int number) => $"name: n{number}\ndata-dir: {_folder}\ninitial-advertise-peer-urls: http://10.0.0.{number}:2380\n";

    private SnapshotOptions Parse(string settings, params string[] flags)
    {
        string file = Path.Combine(_folder, "webetcd.yaml");
        File.WriteAllText(file, settings);
        return SnapshotOptions.Parse(["restore", "backup.db", "--config-file", file, .. flags]);
    }
}
