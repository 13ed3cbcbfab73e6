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
    public void Findings_are_compared_by_code_and_subject_if_the_other_member_sends_them()
    {
        bool IsLeftTo(FindingView other)
        {
            var lowest = new MemberView { MemberId = 1, Reachable = true, SendsNotifications = true, MembershipFindings = [other] };
            return FindingNotifier.IsReportedByOther(LostData with { Subject = "n5" }, new ClusterView(1, 2, [lowest], [], []));
        }

        Assert.True(IsLeftTo(new FindingView { Title = "another wording", Code = "member-lost-data", Subject = "n5" }));
        Assert.False(IsLeftTo(new FindingView { Title = LostData.Title, Code = "member-lost-data", Subject = "n6" }));
    }

    [Fact]
    public void A_member_that_does_not_report_the_cluster_still_reports_itself()
    {
        var full = new Finding(FindingLevel.Warning, FindingCodes.FolderBytesLimit, "A folder is near its limit", "", "");
        Finding expiring = full with { Code = FindingCodes.CertificateDates };
        var lowest = new MemberView { MemberId = 1, Reachable = true, SendsNotifications = true };
        ClusterView view = new(1, 2, [lowest, lowest with { MemberId = 2, Name = "n2" }], [], []);
        var own = new OwnFindings([full, expiring]);
        IEnumerable<Finding> assigned = ClusterFindings.Of(view, own).Where(finding => FindingNotifier.IsAssigned(finding, view, own));
        Assert.Equal("certificate-dates n2", Assert.Single(assigned).Key.ToString());
    }

    private sealed class OwnFindings(Finding[] findings) : IFindingSource
    {
        public IEnumerable<Finding> FindProblems() => findings;
    }
}
