using WebEtcd.Node.Options;

namespace WebEtcd.Node.Tests.Options;

public sealed class JoinFlagTests
{
    [Theory]
    [InlineData("--join=http://all:2380", "--join needs --cluster-size")]
    [InlineData("--cluster-size=3", "--cluster-size needs --join")]
    [InlineData("--join=http://all:2380 --cluster-size=0", "--cluster-size")]
    [InlineData("--join=n1=http://all:2380 --cluster-size=3", "--join")]
    [InlineData("--join=http://all:2380 --cluster-size=3 --initial-cluster=default=http://localhost:2380", "give only one of them")]
    [InlineData("--join=http://all:2380 --cluster-size=3 --initial-advertise-peer-urls=http://0.0.0.0:2380", "not an address that other members")]
    public void Contradictions_are_refused(string flags, string error)
    {
        NodeOptionsResult result = NodeOptionsParser.Parse(flags.Split(' '), new Dictionary<string, string?>());

        Assert.Contains(result.Errors, text => text.Contains(error, StringComparison.Ordinal));
    }

    [Fact]
    public void The_variables_work_like_the_flags()
    {
        Dictionary<string, string?> variables = new() { ["ETCD_JOIN"] = "http://a:2380, http://b:2380/", ["ETCD_CLUSTER_SIZE"] = "3" };

        JoinOptions join = NodeOptionsParser.Parse([], variables).Options!.Join;

        Assert.Equal(["a", "b"], join.Urls.Select(url => url.Host));
        Assert.Equal(3, join.ClusterSize);
    }
}
