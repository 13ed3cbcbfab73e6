using WebEtcd.Node.Damage;
using WebEtcd.Shared.Copies;
using WebEtcd.Shared.Findings;

namespace WebEtcd.Node.Tests.Damage;

public sealed class DivergenceCaseTests
{
    private static readonly CopySummary Older = new(3, 2000, 2, 3, 11);
    private static readonly CopySummary Newer = new(32, 1000, 31, 2, 38);

    [Fact]
    public void Both_histories_are_shown_and_none_is_chosen()
    {
        MemberHistory[] members =
            [new(1, "n1", Older), new(2, "n2", Older), new(3, "n3", Newer) { Reason = "its log differs" }, new(4, "n4", null)];
        var finding = new DivergenceCase(members, HasQuorum: true).ToFinding();

        Assert.StartsWith("n3 has stopped serving, and keeps its data: its log differs.", finding.Cause, StringComparison.Ordinal);
        Assert.Contains($"The timeline of n1, n2: {Older.Describe()}. The timeline of n3: {Newer.Describe()}.", finding.Cause, StringComparison.Ordinal);
        Assert.Contains("The state of n4 is not known.", finding.Cause, StringComparison.Ordinal);
        Assert.Equal(RecoverySteps.AskDoctor, finding.NextStep);
    }
}
