using WebEtcd.Node.Monitors;
using WebEtcd.Shared.Findings;
using WebEtcd.Shared.Observation;

namespace WebEtcd.Node.Tests.Monitors;

public sealed class FindingNotifierTests
{
    private static readonly Finding LostData = new(FindingLevel.Warning, FindingCodes.MemberLostData, "n5 has lost its data", "", "");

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
                SendsNotifications = true,
                MembershipFindings = [new FindingView { Title = finders.Contains(id) ? LostData.Title : "n6 waits to join" }],
            }),
        ];
        IEnumerable<ulong> reporters = finders.Where(
            id => id != unreachable && !FindingNotifier.IsReportedByOther(LostData, new ClusterView(1, id, members, [], [])));
        Assert.Equal([reporter], reporters);
    }

    [Fact]
    public void A_member_without_an_address_for_notifications_does_not_silence_the_others()
    {
        var silent = new MemberView { MemberId = 1, Reachable = true, MembershipFindings = [new FindingView { Title = LostData.Title }] };
        MemberView[] members =
        [
            silent,
            silent with { MemberId = 2, SendsNotifications = true },
            silent with { MemberId = 3, SendsNotifications = true },
        ];
        ClusterView second = new(1, 2, members, [], []);
        Assert.False(FindingNotifier.IsReportedByOther(LostData, second));
        Assert.True(FindingNotifier.ReportsCluster(second));

        ClusterView third = new(1, 3, members, [], []);
        Assert.True(FindingNotifier.IsReportedByOther(LostData, third));
        Assert.False(FindingNotifier.ReportsCluster(third));
    }

    [Fact]
    public void A_reported_finding_stays_when_a_lower_member_returns()
    {
        var full = new Finding(FindingLevel.Warning, FindingCodes.FolderBytesLimit, "A folder is near its limit", "", "");
        var lowest = new MemberView { MemberId = 1, Reachable = true, SendsNotifications = true };
        ClusterView view = new(1, 2, [lowest, lowest with { MemberId = 2 }], [], []);
        Assert.DoesNotContain(full, FindingNotifier.FindingsOf(view, new OwnFindings([full]), reported: []));
        Assert.Contains(full, FindingNotifier.FindingsOf(view, new OwnFindings([full]), reported: [full]));
        Assert.DoesNotContain(full, FindingNotifier.FindingsOf(view, new OwnFindings([]), reported: [full]));
    }

    private sealed class OwnFindings(Finding[] findings) : IFindingSource
    {
        public IEnumerable<Finding> FindProblems() => findings;
    }
}
