using System.Net;
using WebEtcd.Node.Options;
using WebEtcd.Node.Restores;
using WebEtcd.Node.Startup;
using WebEtcd.Shared.Protos;

namespace WebEtcd.Node.Tests.Options;

/// <summary>--initial-cluster must fit a member without data, and a name and its address are the same URL.</summary>
public sealed class FirstStartRulesTests
{
    private readonly Dictionary<string, string[]> _dns = new()
    {
        ["db1"] = ["fd00::1", "10.0.0.1"],
        ["db1.example.test"] = ["10.0.0.1"],
        ["db2"] = ["10.0.0.2"],
    };

    [Theory]
    [InlineData("default=http://db1:2380", "http://10.0.0.1:2380", null)]
    [InlineData("default=http://[fd00::1]:2380", "http://db1:2380", null)]
    [InlineData("default=http://db1:2380", "http://db1.example.test:2380", null)]
    [InlineData("default=http://db1:2380,default=http://db2:2380", "http://10.0.0.2:2380,http://10.0.0.1:2380", null)]
    [InlineData("default=http://db1:2380", "http://10.0.0.1:2380,http://10.0.0.2:2380", "other URLs")]
    [InlineData("default=http://db1:2380", "http://db2:2380", "other URLs (http://db1:2380) than --initial-advertise-peer-urls (http://db2:2380).")]
    [InlineData("default=http://db1:9", "http://10.0.0.1:2380", "other URLs")]
    [InlineData("default=https://db1:2380", "http://10.0.0.1:2380", "other URLs")]
    [InlineData("default=http://db9:2380", "http://10.0.0.1:2380", "; db9 cannot be resolved.")]
    [InlineData("other=http://db1:2380", "http://db1:2380", "does not contain this member, 'default'")]
    [InlineData("default=http://db1:2380,b=http://db1:2380", "http://db1:2380", "gives http://db1:2380 to default and b")]
    public void The_list_must_name_this_member_by_any_name_of_its_address(string cluster, string advertised, string? expected)
    {
        string[] errors = [.. FirstStartRules.Check(OptionsOf(cluster, advertised), CreateMatcher(static () => { }))];

        Assert.Equal(expected is null ? 0 : 1, errors.Length);
        Assert.All(errors, error => Assert.Contains(expected!, error, StringComparison.Ordinal));
    }

    [Fact]
    public void A_name_that_appears_late_is_waited_for()
    {
        PeerUrlMatcher matcher = CreateMatcher(() => _dns["pod"] = ["10.0.0.7"]);
        Assert.Empty(FirstStartRules.Check(OptionsOf("default=http://pod:2380", "http://10.0.0.7:2380"), matcher));
    }

    [Fact]
    public void Equal_urls_need_no_DNS()
    {
        var matcher = new PeerUrlMatcher(0, static _ => throw new InvalidOperationException("resolved"), static () => { });
        Assert.Empty(FirstStartRules.Check(OptionsOf("default=http://db9:2380", "http://db9:2380"), matcher));
    }

    [Fact]
    public void A_joiner_finds_the_members_under_other_names_and_each_only_once()
    {
        var running = new MemberListResponse { Header = new ResponseHeader { ClusterId = 77 } };
        running.Members.Add(new Member { ID = 1, PeerURLs = { "http://10.0.0.1:2380" } });
        running.Members.Add(new Member { ID = 2, PeerURLs = { "http://db2:2380" } });
        PeerUrlMatcher matcher = CreateMatcher(static () => { });

        NodeOptions right = OptionsOf("a=http://db1:2380,default=http://10.0.0.2:2380", "http://10.0.0.2:2380");
        NodeOptions twice = OptionsOf("default=http://db1:2380,a=http://10.0.0.1:2380", "http://db1:2380");

        Assert.Equal(2UL, ClusterStart.Join(right, running, matcher).Identity.MemberId);
        IOException error = Assert.Throws<IOException>(() => ClusterStart.Join(twice, running, matcher));
        Assert.Contains("peer URLs of 'default'", error.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void A_restore_checks_the_list()
    {
        var options = SnapshotOptions.Parse(["restore", "b.db", "--name=n2", "--initial-cluster=n1=http://localhost:2380"]);

        Assert.Equal(["--initial-cluster does not contain this member, 'n2'."], options.Errors);
        Assert.Null(options.Node);
    }

    private static NodeOptions OptionsOf(string cluster, string advertised) =>
        NodeOptionsParser.Parse([$"--initial-cluster={cluster}", $"--initial-advertise-peer-urls={advertised}"], new Dictionary<string, string?>()).Options!;

    private PeerUrlMatcher CreateMatcher(Action pause) => new(2, name => [.. _dns.GetValueOrDefault(name, []).Select(IPAddress.Parse)], pause);
}
