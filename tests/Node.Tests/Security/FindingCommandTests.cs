using WebEtcd.Node.Observation;
using WebEtcd.Shared.Findings;
using WebEtcd.StateMachine.Auth;

namespace WebEtcd.Node.Tests.Security;

public sealed class FindingCommandTests
{
    [Fact]
    public async Task The_commands_of_findings_name_root_while_authentication_is_on()
    {
        await using AuthNode node = await AuthNode.StartAsync();
        Finding finding = new(FindingLevel.Error, FindingCodes.NoSpace, "", "", "Run etcdctl alarm disarm, or webetcd take-over --fence.")
        {
            LeaderMove = new LeaderMove(3, "n3", "etcdctl move-leader 3"),
        };
        NodeFindings findings = new(node.Get<AuthStore>(), [new Source(finding)]);
        Assert.Equal(finding, findings.Explain(finding));

        await node.EnableAsync();

        foreach (Finding shown in new[] { findings.Explain(finding), findings.FindProblems().Single() })
        {
            Assert.Equal("Run etcdctl --user=root alarm disarm, or webetcd take-over --user=root --fence.", shown.NextStep);
            Assert.Equal("etcdctl --user=root move-leader 3", shown.LeaderMove?.Command);
        }
    }

    private sealed class Source(Finding finding) : IFindingSource
    {
        public IEnumerable<Finding> FindProblems() => [finding];
    }
}
