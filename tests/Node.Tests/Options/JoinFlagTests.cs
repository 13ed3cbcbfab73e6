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

    [Theory]
    [InlineData("--cluster-size=3 --initial-cluster=default=http://localhost:2380", "has no effect without --join")]
    [InlineData("--cluster-size=3 --join=https://all:2380", "but no URL of --join does")]
    public void Doubtful_flags_are_warnings(string flags, string warning)
    {
        NodeOptionsResult result = NodeOptionsParser.Parse(flags.Split(' '), new Dictionary<string, string?>());

        Assert.Empty(result.Errors);
        Assert.Contains(warning, Assert.Single(result.Warnings), StringComparison.Ordinal);
    }

    [Fact]
    public void A_configuration_file_may_list_the_urls()
    {
        const string File = "initial-cluster:\njoin:\n  - HTTP://A:2380\n  - http://[::1]:2380\ncluster-size: '3'\n";

        JoinOptions join = NodeOptionsParser.Parse(["--config-file=f"], new Dictionary<string, string?>(), readFile: _ => File).Options!.Join;

        Assert.Equal(["a", "[::1]"], join.Urls.Select(url => url.Host));
        Assert.Equal(3, join.ClusterSize);
    }

    [Fact]
    public void The_variables_work_like_the_flags()
    {
        Dictionary<string, string?> variables = new() { ["ETCD_JOIN"] = "http://a:2380, http://b:2380", ["ETCD_CLUSTER_SIZE"] = "3" };

        JoinOptions join = NodeOptionsParser.Parse([], variables).Options!.Join;

        Assert.Equal(["a", "b"], join.Urls.Select(url => url.Host));
        Assert.Equal(3, join.ClusterSize);
    }
}
