using WebEtcd.Shared.Findings;
using WebEtcd.Shared.Observation;

namespace WebEtcd.Shared.Tests.Findings;

public sealed class FindingTrackerTests
{
    private static readonly ClusterView s_sound = SoundViews.Of(3);
    private static readonly Finding s_own = new(FindingLevel.Warning, FindingCodes.CertificateDates, "expires soon", "", "") { Subject = "n1" };

    private FindingTracker _tracker = new(TimeSpan.FromSeconds(10));
    private DateTimeOffset _now = SoundViews.Now;

    [Fact]
    public void A_lost_member_is_not_solved_by_the_loss_of_the_quorum()
    {
        Assert.Equal(["member-unreachable n3: begins"], See(60, s_sound.Lose(3)));
        Assert.Equal(["no-quorum: begins"], See(600, s_sound.Lose(3).Lose(2)));
        Assert.Equal(["no-quorum: Solved"], See(600, s_sound.Lose(3)));
        Assert.Equal(["member-unreachable n3: Solved"], See(60, s_sound));
        Assert.Empty(_tracker.Open);
    }

    [Fact]
    public void A_second_lost_member_has_a_finding_of_its_own()
    {
        ClusterView five = SoundViews.Of(5);
        See(60, five.Lose(3));
        Assert.Equal(["member-unreachable n4: begins"], See(60, five.Lose(3).Lose(4)));
    }

    [Fact]
    public void A_member_that_was_removed_is_not_called_solved()
    {
        See(60, s_sound.Lose(3));
        Assert.Equal(["member-unreachable n3: NoMember"], See(60, SoundViews.Of(2)));
    }

    [Fact]
    public void A_member_that_gets_its_name_is_still_the_subject()
    {
        See(60, s_sound.Lose(3).With(3, member => member with { Name = "" }));
        Assert.Equal(["member-unreachable 3: Solved"], See(60, s_sound));
    }

    [Fact]
    public void A_full_disk_is_not_solved_by_an_alarm_or_by_the_loss_of_its_member()
    {
        ClusterView full = s_sound.WithStorage(3, storage => storage with { DiskFreeBytes = 1 });
        See(60, full);
        Assert.Equal(["member-unreachable n3: begins"], See(600, full.Lose(3)));
        Assert.Equal(["no-space: begins", "member-unreachable n3: Solved"], See(600, full with { Alarms = [new AlarmView(3, "NOSPACE")] }));
        Assert.Equal(["disk-nearly-full n3: Solved", "no-space: Solved"], See(60, s_sound));
    }

    [Fact]
    public void A_slow_disk_is_not_solved_while_it_is_idle()
    {
        See(60, s_sound.WithStorage(3, storage => storage with { RecentSyncLatency = new LatencyView { P50 = TimeSpan.FromSeconds(1) } }));
        Assert.Empty(See(600, s_sound.WithStorage(3, storage => storage with { RecentSyncCount = 0 })));
        Assert.Equal(["disk-slow n3: Solved"], See(60, s_sound));
    }

    [Fact]
    public void Slow_writes_end_on_a_copy_that_has_no_writes_of_clients()
    {
        ClusterView copy = s_sound with { Members = [.. s_sound.Members.Select(member => member with { Traffic = new TrafficView() })] };
        var slow = new LatencyView { P50 = TimeSpan.FromSeconds(1) };
        Assert.Equal(["writes-slow: begins"], See(60, copy.WithStorage(1, storage => storage with { RecentSyncLatency = slow })));
        Assert.Empty(See(600, copy.WithStorage(1, storage => storage with { RecentSyncCount = 0 })));
        Assert.Equal(["writes-slow: NotSeen"], See(60, copy));
    }

    [Fact]
    public void A_finding_that_ends_when_its_client_or_its_source_leaves_is_not_called_solved()
    {
        FindingCode[] codes =
        [
            FindingCodes.ClientCertificateDates, FindingCodes.ConnectionMemoryFull,
            FindingCodes.CopyDiffers, FindingCodes.SourceOtherHistory, FindingCodes.SourceStillChanges,
        ];
        See(60, s_sound, [.. codes.Select(code => s_own with { Code = code })]);
        Assert.Equal(codes.Select(code => $"{code} n1: NotSeen"), See(60, s_sound));
    }

    [Fact]
    public void Damage_is_reported_at_once_and_solved_only_by_a_later_pass()
    {
        Assert.Equal(["data-damaged n3: begins"], See(5, s_sound.WithStorage(3, storage => storage with { Damage = "a wrong checksum" })));
        Assert.Empty(See(600, s_sound));
        Assert.Equal(["data-damaged n3: Solved"], See(60, s_sound.WithStorage(3, storage => storage with { VerifiedAt = SoundViews.Now.AddSeconds(1) })));
    }

    [Fact]
    public void Stores_that_differ_are_not_solved_by_disarming_the_alarm()
    {
        ClusterView differing = s_sound.With(1, member => member with { Comparison = member.Comparison with { Equal = [member.Comparison.Equal[0]] } });
        See(60, differing with { Alarms = [new AlarmView(3, "CORRUPT")] });
        Assert.Empty(See(600, differing));
        Assert.Equal(["stores-differ: Solved"], See(60, s_sound));
    }

    [Fact]
    public void A_finding_keeps_its_first_title_and_is_announced_again_as_an_error()
    {
        See(60, s_sound, s_own);
        Assert.Empty(See(60, s_sound, s_own with { Title = "expires very soon" }));
        Assert.Equal(["certificate-dates n1: begins"], See(60, s_sound, s_own with { Level = FindingLevel.Error, Title = "has expired" }));
        Assert.Equal(["expires soon", "has expired"], Assert.Single(_tracker.Open).Announced.Select(finding => finding.Title));
    }

    [Fact]
    public void Only_a_cause_that_is_gone_is_called_solved()
    {
        See(60, s_sound, s_own, s_own with { Code = FindingCodes.MemberRepaired }, s_own with { Code = FindingCodes.ContinuousBackupUndeleted });
        Assert.Equal(
            ["certificate-dates n1: Advice", "member-repaired n1: NotSeen", "continuous-backup-undeleted n1: HandedOver"],
            See(60, s_sound with { ServingMemberId = 2 }, s_own with { Level = FindingLevel.Advice }));
    }

    [Fact]
    public void Short_findings_short_interruptions_and_advice_are_not_announced()
    {
        Assert.Empty(See(10, s_sound, s_own));
        Assert.Empty(See(5, s_sound));
        Assert.Empty(See(10, s_sound, s_own));
        Assert.Empty(See(60, s_sound, s_own with { Level = FindingLevel.Advice }));
        Assert.Single(See(15, s_sound, s_own));
        Assert.Empty(See(25, s_sound));
        Assert.Empty(See(60, s_sound, s_own));
    }

    [Fact]
    public void A_finding_that_has_begun_is_followed_when_another_member_would_begin_it()
    {
        Finding urgent = s_own with { IsNotifiedAtOnce = true };
        Assert.Empty(_tracker.Update(s_sound, [urgent], _now, mayBegin: _ => false));
        Assert.Single(_tracker.Update(s_sound, [urgent], _now));
        Assert.Empty(_tracker.Update(s_sound, [urgent], _now.AddHours(1), mayBegin: _ => false));
        Assert.Equal([urgent], _tracker.Current);
    }

    [Fact]
    public void Findings_from_before_a_page_are_no_news_and_seen_ones_are_news_again_only_after_their_end()
    {
        _tracker = new FindingTracker(TimeSpan.FromSeconds(3)) { AdoptsFirstFindings = true };
        See(5, s_sound, s_own);
        Assert.Equal((1, 0), (_tracker.Current.Count, _tracker.News.Count()));
        See(10, s_sound.Lose(3), s_own);
        _tracker.MarkSeen(Assert.Single(_tracker.News));
        See(10, s_sound);
        See(10, s_sound.Lose(3));
        Assert.Equal((1, 0), (_tracker.Current.Count, _tracker.News.Count()));
        See(30, s_sound);
        See(10, s_sound.Lose(3));
        Assert.Single(_tracker.News);
    }

    /// <summary>Shows the tracker a view every five seconds. Returns its notices.</summary>
    private List<string> See(int seconds, ClusterView view, params Finding[] own)
    {
        List<string> notices = [];
        for (int passed = 0; passed < seconds; passed += 5)
        {
            _now = _now.AddSeconds(5);
            notices.AddRange(_tracker.Update(view, [.. ClusterFindings.Of(view), .. own], _now)
                .Select(notice => $"{notice.Finding.Key}: {notice.End?.ToString() ?? "begins"}"));
        }

        return notices;
    }
}
