using Microsoft.Extensions.Logging.Abstractions;
using WebEtcd.Node.Notifications;
using WebEtcd.Node.Options;
using WebEtcd.Node.Tests.Consensus;
using WebEtcd.Shared.Findings;
using WebEtcd.Shared.Observation;

namespace WebEtcd.Node.Tests.Notifications;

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
                MembershipFindings = [new FindingView { Code = finders.Contains(id) ? LostData.Code.Name : "another-code" }],
            }),
        ];
        IEnumerable<ulong> reporters = finders.Where(
            id => id != unreachable && !FindingNotifier.IsReportedByOther(LostData, new ClusterView(1, id, members, [], [])));
        Assert.Equal([reporter], reporters);
    }

    [Fact]
    public void A_member_without_an_address_for_notifications_does_not_silence_the_others()
    {
        var silent = new MemberView { MemberId = 1, Reachable = true, MembershipFindings = [new FindingView { Code = LostData.Code.Name }] };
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
    public void Findings_are_compared_by_code_and_subject()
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

    [Fact]
    public void The_next_member_reports_the_cluster_while_the_first_cannot_deliver()
    {
        var first = new MemberView { MemberId = 1, Name = "n1", Reachable = true, SendsNotifications = true };
        MemberView[] members = [first with { NotificationFailure = "It fails." }, first with { MemberId = 2, Name = "n2" }];
        ClusterView view = new(1, 2, members, [], []);
        Finding failure = ClusterFindings.Of(view).Single(finding => finding.Code == FindingCodes.NotificationFailed);
        Assert.Equal("n1", failure.Subject);
        Assert.True(FindingNotifier.IsAssigned(failure, view, new OwnFindings([])));
    }

    [Fact]
    [Trait(Gate.Trait, Gate.Only)]
    public async Task A_lost_message_is_repeated_until_it_arrives_and_its_failure_is_then_solved()
    {
        await using FakeReceiver chat = await FakeReceiver.StartAsync();
        ManualTime time = new();
        using NotificationSender sender = new(chat.Url("/hook"), MessageFormat.Json, time, NullLogger.Instance) { RetryDelays = [] };
        var expiring = new Finding(FindingLevel.Warning, FindingCodes.CertificateDates, "A certificate expires", "", "");
        using FindingNotifier notifier = new(sender, new LoneObserver(sender, time), new OwnFindings([expiring]), () => "00c1", time);
        Task<string[]> PassAsync(int minutes) => ReceivedWithinAsync(minutes, chat, time, notifier);

        chat.Status = 503;
        Assert.Equal(["begins certificate-dates", "begins notification-failed"], await PassAsync(minutes: 1));
        chat.Status = 200;
        Assert.Equal(["begins certificate-dates", "begins notification-failed", "over notification-failed"], await PassAsync(minutes: 6));
        Assert.StartsWith("Solved: ", chat.Requests.Last().Json.GetProperty("text").GetString(), StringComparison.Ordinal);
        Assert.Empty(await PassAsync(minutes: 20));
    }

    [Theory]
    [InlineData(200, "<html>Saved</html>")]
    [InlineData(302, "")]
    public async Task A_message_that_may_have_arrived_is_repeated_only_after_the_receiver_has_accepted_a_test(int status, string body)
    {
        await using FakeReceiver chat = await FakeReceiver.StartAsync();
        ManualTime time = new();
        using NotificationSender sender = new(chat.Url("/hook"), MessageFormat.Json, time, NullLogger.Instance)
        {
            RetryDelays = [TimeSpan.Zero],
        };
        var expiring = new Finding(FindingLevel.Warning, FindingCodes.CertificateDates, "A certificate expires", "", "");
        using FindingNotifier notifier = new(sender, new LoneObserver(sender, time), new OwnFindings([expiring]), () => "00c1", time);

        (chat.Status, chat.Body) = (status, body);
        Assert.Equal(["begins certificate-dates", "begins notification-failed"], await ReceivedWithinAsync(20, chat, time, notifier));

        (chat.Status, chat.Body) = (200, "");
        Assert.True((await notifier.TestAsync(TestContext.Current.CancellationToken)).IsAccepted);
        Assert.Single(await ReceivedWithinAsync(20, chat, time, notifier), message => message == "begins certificate-dates");
    }

    /// <summary>Lets the time pass, and returns the state and the code of each message that the chat got meanwhile.</summary>
    private static async Task<string[]> ReceivedWithinAsync(int minutes, FakeReceiver chat, ManualTime time, FindingNotifier notifier)
    {
        chat.Requests.Clear();
        for (int step = 0; step < minutes * 12; step++)
        {
            time.Advance(TimeSpan.FromSeconds(5));
            await notifier.StepAsync(TestContext.Current.CancellationToken);
        }

        return [.. chat.Requests.Select(request => $"{request.Json.GetProperty("state")} {request.Json.GetProperty("code")}")];
    }

    private sealed class OwnFindings(Finding[] findings) : IFindingSource
    {
        public IEnumerable<Finding> FindProblems() => findings;
    }
}
