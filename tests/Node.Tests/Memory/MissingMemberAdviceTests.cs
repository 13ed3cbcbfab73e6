using WebEtcd.Node.Memory;
using WebEtcd.Node.Observation.Peers;
using WebEtcd.Shared.Findings;
using WebEtcd.Shared.Memory;
using WebEtcd.Shared.Observation;

namespace WebEtcd.Node.Tests.Memory;

public sealed class MissingMemberAdviceTests
{
    private const ulong MissingId = 2;

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_limit_that_is_too_small_must_be_raised_before_the_start(bool isLearner)
    {
        Finding finding = FindingOf(isLearner);
        Assert.Equal(MissingId, Assert.Single(finding.MembersToStart));

        Finding explained = Explain(finding, limitMiB: 256, indexMiB: 200);
        Assert.Equal(
            $"{finding.Cause} The memory limit of member n2 is too small for the store: "
                + "keys, versions and leases take 200 MiB, and member n2 has 108 MiB for them.",
            explained.Cause);
        Assert.Equal($"First raise the memory limit of member n2 to 512 MiB or more. {finding.NextStep}", explained.NextStep);
        Assert.Equal("Raise the memory limit of member n2 to 512 MiB or more.", explained.FirstStep);
    }

    [Theory]
    [InlineData(0, 200, 512)]
    [InlineData(448, 200, 512)]
    [InlineData(512, 253, 640)]
    public void A_limit_that_is_unknown_or_large_enough_or_that_of_this_member_is_not_blamed(long limitMiB, long indexMiB, long neededMiB)
    {
        Finding finding = FindingOf(isLearner: true);
        Finding explained = Explain(finding, limitMiB, indexMiB);
        Assert.Equal(finding.Cause, explained.Cause);
        Assert.Equal(
            $"{finding.NextStep} If a member has exited with \"out of memory\", raise its memory limit to {neededMiB} MiB or more.",
            explained.NextStep);
    }

    [Fact]
    public void A_store_that_fits_every_limit_adds_nothing()
    {
        Finding finding = FindingOf(isLearner: true);
        Assert.Same(finding, Explain(finding, limitMiB: 256, indexMiB: 80));
    }

    private static Finding Explain(Finding finding, long limitMiB, long indexMiB)
    {
        var heap = new MemberHeap("member n2", Ceilings.HeapOf(limitMiB << 20));
        return MissingMemberAdvice.Explain(finding, [heap], indexMiB << 20, ownHeapBytes: Ceilings.HeapOf(512 << 20));
    }

    /// <summary>Without the second voter, the cluster has no quorum. Without the learner, it works.</summary>
    private static Finding FindingOf(bool isLearner)
    {
        var serving = new MemberView { MemberId = 1, Name = "n1", Reachable = true, Raft = new RaftView { Role = "leader" } };
        var missing = new MemberView { MemberId = MissingId, Name = "n2", IsLearner = isLearner, Reachable = false };
        string title = isLearner ? "n2 cannot be reached" : "No quorum: writes wait";
        return ClusterFindings.Of(new ClusterView(1, serving.MemberId, [serving, missing], [], [])).Single(finding => finding.Title == title);
    }
}
