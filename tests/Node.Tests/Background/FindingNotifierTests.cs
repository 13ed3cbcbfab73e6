using WebEtcd.Node.Background;
using WebEtcd.Shared.Findings;
using WebEtcd.Shared.Observation;

namespace WebEtcd.Node.Tests.Background;

public sealed class FindingNotifierTests
{
    private static readonly Finding LostData = new(FindingLevel.Warning, FindingTopic.Members, "n5 has lost its data", "", "");

    [Theory]
    [InlineData(new ulong[] { 1, 2, 3, 4 }, 0ul, 1ul)]
    [InlineData(new ulong[] { 3, 4 }, 0ul, 3ul)]
    [InlineData(new ulong[] { 1, 2, 4 }, 1ul, 2ul)]
    public void One_of_the_members_that_have_a_finding_reports_it(ulong[] finders, ulong unreachable, ulong reporter)
    {
        ulong[] ids = [1, 2, 3, 4];
        MemberView[] members =
        [
            .. ids.Select(id => new MemberView
            {
                MemberId = id,
                Reachable = id != unreachable,
                MembershipFindings = [new FindingView { Title = finders.Contains(id) ? LostData.Title : "n6 waits to join" }],
            }),
        ];
        IEnumerable<ulong> reporters = finders.Where(
            id => id != unreachable && !FindingNotifier.IsReportedByOther(LostData, new ClusterView(1, id, members, [], [])));
        Assert.Equal([reporter], reporters);
    }
}
