using WebEtcd.Node.Damage;
using WebEtcd.Node.Joining;
using WebEtcd.Node.Options;
using WebEtcd.Node.Tests.Testing;
using WebEtcd.Shared.Findings;
using WebEtcd.StateMachine;
using WebEtcd.StateMachine.Membership;
using WebEtcd.Storage;
using WebEtcd.Testing.State;

namespace WebEtcd.Node.Tests.Joining;

/// <summary>What a member that is alone tells its operator.</summary>
public sealed class LoneAdviceTests
{
    private const string Flag = "--initial-advertise-peer-urls=";

    private static readonly JoinSettings Settings = new("n1", ["http://n1:2380"], [], 0, "token");

    [Theory]
    [InlineData(false, false)]
    [InlineData(false, true)]
    [InlineData(true, false)]
    public void A_member_that_stays_alone_warns_and_first_asks_for_a_comparison(bool isRestored, bool joins)
    {
        JoinSettings settings = joins ? new("n1", ["http://n1:2380"], [new Uri("http://n2:2380")], 3, "token") : Settings;
        LoneVerdict verdict = isRestored ? LoneVerdict.StayRestored : LoneVerdict.StayAlone;

        Finding finding = Assert.Single(new LoneFindings(LoneRules.Explain(verdict, settings, 3), Members(1)).FindProblems());

        Assert.Equal(FindingLevel.Warning, finding.Level);
        Assert.StartsWith(RecoverySteps.CompareWithOthers, finding.NextStep, StringComparison.Ordinal);
    }

    [Fact]
    public void A_sole_member_with_another_URL_than_its_record_gets_the_command()
    {
        Finding finding = Assert.Single(FindingsOf(1, Flag + "http://10.0.0.1:2380"));

        Assert.Equal(FindingLevel.Advice, finding.Level);
        Assert.EndsWith(
            "etcdctl --endpoints=http://localhost:2379 member update 1 --peer-urls=http://10.0.0.1:2380", finding.NextStep, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(1)]
    [InlineData(1, Flag + "http://127.0.0.1:2380")]
    [InlineData(1, Flag + "http://10.0.0.1:2380", "--join=http://10.0.0.1:2380", "--cluster-size=1", "--allow-insecure-listen")]
    [InlineData(2, Flag + "http://10.0.0.1:2380")]
    public void No_other_member_is_told_to_update(int members, params string[] flags) => Assert.Empty(FindingsOf(members, flags));

    private static IEnumerable<Finding> FindingsOf(int members, params string[] flags)
    {
        NodeOptionsResult parsed = NodeOptionsParser.Parse(flags, new Dictionary<string, string?>());
        Assert.Empty(parsed.Errors);
        return new PeerUrlFindings(parsed.Options!, new NodeIdentity(7, 1), Members(members)).FindProblems();
    }

    private static MembershipStore Members(int count)
    {
        EtcdStateMachine machine = new(TestState.Options, new EmptyRevisions());
        for (ulong id = 1; id <= (ulong)count; id++)
        {
            var member = new MemberRecord(id, $"n{id}", [$"http://localhost:{2379 + id}"], [], IsLearner: false);
            machine.ApplyMembership(id, term: 1, new MembershipChange(MembershipChangeKind.Add, member));
        }

        return machine.Membership;
    }
}
