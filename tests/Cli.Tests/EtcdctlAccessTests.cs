using System.Text.Json;
using WebEtcd.Shared.Copies;
using WebEtcd.Shared.Findings;

namespace WebEtcd.Cli.Tests;

/// <summary>n1 reports a finding about n3.</summary>
public sealed class EtcdctlAccessTests
{
    private const string Both = "--endpoints=https://n1:2379,https://n2:2379";

    private static readonly DoctorAnswer s_reporter = new(new Uri("https://n1:2379"), JsonElement.Parse("{}"));

    [Theory]
    [InlineData("1. Remove n3: etcdctl member remove 3", $"1. Remove n3: etcdctl {Both} --user=root '--cacert=my ca' member remove 3")]
    [InlineData("etcdctl --user=root alarm disarm", $"etcdctl {Both} '--cacert=my ca' --user=root alarm disarm")]
    [InlineData("Run: etcdctl auth enable", $"Run: etcdctl {Both} --user=root '--cacert=my ca' auth enable")]
    [InlineData("etcdctl --endpoints=n3:1 move-leader 2", "etcdctl --user=root '--cacert=my ca' --endpoints=n3:1 move-leader 2")]
    [InlineData("etcdctl '--endpoints=[::1]:1' member list", "etcdctl --user=root '--cacert=my ca' '--endpoints=[::1]:1' member list")]
    [InlineData("Save each with 'etcdctl snapshot save'.", "Save each with 'etcdctl snapshot save'.")]
    public void A_command_gets_the_flags_that_it_lacks(string line, string expected)
    {
        var access = new EtcdctlAccess(["--user=root", "--cacert=my ca"], [Member(1), Member(2), Member(3)], _ => null);

        Assert.Equal([expected], access.Complete([line], s_reporter, "n3"));
    }

    [Theory]
    [InlineData(0, 7, false)]
    [InlineData(2, 8, false)]
    [InlineData(2, 7, true)]
    public void Only_voters_of_the_same_cluster_that_have_a_leader_are_endpoints(ulong leader, ulong cluster, bool isLearner)
    {
        var access = new EtcdctlAccess([], [Member(1), Member(2, leader, cluster, isLearner)], _ => null);

        Assert.Equal(["etcdctl --endpoints=https://n1:2379 alarm list"], access.Complete(["etcdctl alarm list"], s_reporter, "n3"));
    }

    [Fact]
    public void Without_a_serving_member_the_reporter_is_the_endpoint_and_variables_are_unset_before_the_steps()
    {
        var access = new EtcdctlAccess([], [], name => name is "ETCDCTL_ENDPOINTS" or "ETCDCTL_CACERT" ? "set" : name is "ETCDCTL_USER" ? "" : null);

        string[] lines = access.Complete(["Replace it.", "1. etcdctl --user=root member remove 3"], s_reporter, "n3");

        Assert.EndsWith(": unset ETCDCTL_ENDPOINTS ETCDCTL_USER", lines[1], StringComparison.Ordinal);
        Assert.Equal("1. etcdctl --endpoints=https://n1:2379 --user=root member remove 3", lines[2]);
        Assert.Equal(["Wait."], access.Complete(["Wait."], s_reporter, "n3"));
    }

    private static DataCopy Member(ulong id, ulong leader = 1, ulong cluster = 7, bool isLearner = false) =>
        new(CopyKind.Member, $"n{id}", new CopySummary(20, 1000, 19, Term: 2, LastIndex: 25), AppliedIndex: 25)
        {
            Address = $"https://n{id}:2379",
            State = new MemberState(cluster, id, [new KnownMember(id, $"n{id}", []) { IsLearner = isLearner }]) { LeaderId = leader },
        };
}
