using WebEtcd.Shared.Findings;
using WebEtcd.Shared.Observation;

namespace WebEtcd.Node.Tests.Observation;

public sealed class MemberListFindingTests
{
    private const string Disagreement = "The members disagree about the members";

    private static readonly MemberListView Four = new() { Fingerprint = 4, Count = 4, FromIndex = 10, ToIndex = 20, MaxLearners = 1 };

    [Theory]
    [InlineData(20, true)]
    [InlineData(21, false)]
    public void Lists_disagree_only_if_they_hold_at_the_same_index(ulong fromIndex, bool disagree) =>
        Assert.Equal(disagree, TitlesOf(Four, Four with { Fingerprint = 5, Count = 5, FromIndex = fromIndex, ToIndex = 30 }).Contains(Disagreement));

    [Fact]
    public void Different_limits_of_learners_are_reported_before_the_lists_differ() =>
        Assert.Equal(["--max-learners differs"], TitlesOf(Four, Four with { MaxLearners = 2 }));

    [Fact]
    public void A_member_of_an_earlier_release_is_left_out() => Assert.Empty(TitlesOf(Four, new MemberListView()));

    private static string[] TitlesOf(params MemberListView[] lists)
    {
        MemberView[] members = [.. lists.Select((list, index) => new MemberView
        {
            MemberId = (ulong)index + 1, Name = $"n{index + 1}", Reachable = true, MemberList = list, Raft = new RaftView { LeaderId = 1 },
        })];
        return [.. ClusterFindings.Of(new ClusterView(7, 1, members, [], [])).Where(finding => finding.Topic == FindingTopic.Members).Select(finding => finding.Title)];
    }
}
