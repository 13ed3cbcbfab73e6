using WebEtcd.Shared.Findings;
using WebEtcd.Shared.Observation;
using WebEtcd.Shared.Services;

namespace WebEtcd.Shared.Tests.Findings;

public sealed class ClusterChecksTests
{
    private static readonly ClusterView s_sound = SoundViews.Of(3);
    private static readonly BackupState s_backups = new("/backups", false, SoundViews.Now.AddMinutes(-20), 100, null, SoundViews.Now.AddMinutes(40));

    [Fact]
    public void Each_good_result_names_its_observation_and_its_age() => Assert.Equal(
        [
            "3 of 3 members answered, just now.",
            "n1 led in term 2, and all other members followed, just now.",
            "Each member was connected to each other one, just now.",
            "3 members had the same list of members, just now.",
            "All clocks were within a second of this member's, just now.",
            "3 members had the same hash at revision 812, 40 s ago.",
            "No alarm was active at entry 900, just now.",
            "Half of the writes took 2.0 ms or less, just now.",
            "Each disk had at least 50 GiB free, and each store used less than 3 % of its quota, just now.",
            "Each member read all its files without finding damage, 3 h ago.",
            "The last full backup was saved, 20 min ago.",
        ],
        ChecksOf(s_sound, s_backups).Where(check => check.Result == CheckResult.Good).Select(check => check.Sentence));

    [Fact]
    public void Nothing_is_good_about_a_member_that_does_not_answer() => Assert.Equal(
        "members Bad, leader Unknown, connections Unknown, member-lists Unknown, clocks Unknown, hashes Unknown, space Unknown, files Unknown",
        NotGood(s_sound.Lose(3)));

    [Fact]
    public void Old_reports_prove_nothing()
    {
        ClusterView thawed = s_sound.With(1, member => member with { ObservedAt = SoundViews.Now.AddMinutes(1) });
        Assert.Empty(ClusterFindings.Of(thawed));
        Assert.DoesNotContain(ChecksOf(thawed, backups: null), check => check.Result == CheckResult.Good);
    }

    [Fact]
    public void What_an_earlier_release_does_not_report_is_not_known() => Assert.Equal(
        "member-lists Unknown, files Unknown",
        NotGood(s_sound.With(2, member => member with { MemberList = new MemberListView() }).WithStorage(2, storage => storage with { VerifiedAt = null })));

    [Fact]
    public void A_comparison_does_not_vouch_for_a_member_that_was_left_out_or_has_started_since()
    {
        Assert.Equal("hashes Unknown", NotGood(s_sound.With(3, member => member with { StartedAt = SoundViews.Now.AddSeconds(-20) })));
        Assert.Equal("hashes Unknown", NotGood(s_sound.With(2, member => member with { Comparison = new ComparisonView { At = SoundViews.Now } })));
    }

    [Fact]
    public void A_broken_connection_between_two_other_members_becomes_a_finding()
    {
        ClusterView Cut(int seconds) => s_sound.With(2, member => member with
        {
            Links = [member.Links[0], new LinkView { MemberId = 3, Since = SoundViews.Now.AddSeconds(-seconds) }],
        });
        Assert.Equal("connections Unknown", NotGood(Cut(seconds: 2)));
        Assert.Equal("connections Bad", NotGood(Cut(seconds: 20)));
        Assert.StartsWith("There is no connection between n2 and n3.", Assert.Single(ClusterFindings.Of(Cut(seconds: 20))).Cause, StringComparison.Ordinal);
    }

    [Fact]
    public void Backups_that_are_missing_or_overdue_are_not_good()
    {
        Assert.Equal(new Check("backups", CheckResult.Unknown, "No backups are set up"), ChecksOf(s_sound, backups: null)[^1]);
        Assert.Equal(CheckResult.Unknown, ChecksOf(s_sound, s_backups with { LastAt = null })[^1].Result);
        Assert.Equal(CheckResult.Unknown, ChecksOf(s_sound, s_backups with { NextAt = SoundViews.Now.AddDays(-1) })[^1].Result);
        Finding failed = new(FindingLevel.Warning, FindingCodes.BackupFailed, "Failed", "", "");
        Assert.Equal(CheckResult.Bad, ClusterChecks.Of(s_sound, [failed], s_backups)[^1].Result);
    }

    [Fact]
    public void Notifications_are_good_only_if_each_sender_has_delivered_one()
    {
        ClusterView one = s_sound.With(1, member => member with { SendsNotifications = true, NotifiedAt = SoundViews.Now.AddMinutes(-5) });
        Assert.Contains(
            "The receiver accepted the last notification of n1, 5 min ago.", ChecksOf(one, s_backups).Select(check => check.Sentence));
        ClusterView untried = one.With(2, member => member with { SendsNotifications = true });
        Assert.Equal("notifications Unknown", NotGood(untried));
        ClusterView failing = untried.With(2, member => member with { NotificationFailure = "It fails." });
        Assert.Equal("notifications Bad", NotGood(failing));

        // A restart forgets the failure.
        Finding failure = Assert.Single(ClusterFindings.Of(failing));
        Assert.Equal(FindingEnd.NotSeen, FindingEnds.Of(failure, subject: null, new ClusterEvidence(untried), []));
    }

    private static IReadOnlyList<Check> ChecksOf(ClusterView view, BackupState? backups) => ClusterChecks.Of(view, ClusterFindings.Of(view), backups);

    private static string NotGood(ClusterView view) =>
        string.Join(", ", ChecksOf(view, s_backups).Where(check => check.Result != CheckResult.Good).Select(check => $"{check.Name} {check.Result}"));
}
