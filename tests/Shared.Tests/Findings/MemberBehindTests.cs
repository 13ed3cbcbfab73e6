using WebEtcd.Shared.Findings;
using WebEtcd.Shared.Observation;

namespace WebEtcd.Shared.Tests.Findings;

/// <summary>The patterns have a letter for each second; see <see cref="LagRun.Pass(int, ulong, ulong)"/>.</summary>
public sealed class MemberBehindTests
{
    private const string Never = @"^\.+$";

    private readonly LagRun _run = new();

    [Fact]
    public void Behind_a_wrong_MTU_the_finding_lasts_through_all_reconnections()
    {
        _run.Reconnects = true;
        Assert.Matches(@"^\.{10}M+$", _run.Pass(120, written: 10, received: 0));
        Assert.Equal(("n3 stays behind the leader", "n3", FindingLevel.Warning), (_run.Finding!.Title, _run.Finding.Subject, _run.Finding.Level));
        Assert.Equal(
            "n3 is running, but does not catch up. It has not confirmed 1\u202f200 entries, of which the first was committed at least 119 s ago. "
            + "The last round trip from leader n1 to it took 31 ms. Its clients wait, and its serializable reads return stale data. "
            + "If one more voting member fails, writes may stop.",
            _run.Finding.Cause);
        Assert.Null(Assert.Single(_run.Notices).End);
    }

    [Fact]
    public void The_MTU_is_named_only_if_connections_get_stuck_and_nothing_arrives()
    {
        Assert.Matches(@"^\.{10}B+$", _run.Pass(40, written: 10, received: 0));
        _run.Reconnects = true;
        Assert.Matches("^B+$", _run.Pass(40, written: 10, received: 1));
    }

    [Fact]
    public void A_thin_link_that_delivers_in_batches_is_named_without_a_gap() =>
        Assert.Matches(@"^\.{10,16}B+$", _run.Pass(2000, () =>
        {
            _run.Commit += 10;
            _run.Index += _run.Second % 3 == 0 ? 20UL : 0;
        }));

    [Fact]
    public void One_missing_entry_in_an_idle_cluster_is_named()
    {
        _run.Commit++;
        Assert.Matches(@"^\.{10}B+$", _run.Pass(30, written: 0, received: 0));
        Assert.Contains("1 entry,", _run.Finding!.Cause, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(20_000)]
    [InlineData(150_000)]
    public void A_busy_distant_member_lacks_many_entries_and_still_follows(ulong missing)
    {
        Assert.Matches(Never, _run.Pass(60, () => _run.Index = (_run.Commit += 100_000) - Math.Min(missing, _run.Commit - 100_000)));
        Assert.Equal(CheckResult.Good, _run.CheckOf(CheckNames.Leader).Result);
    }

    [Fact]
    public void A_commit_index_that_is_newer_than_all_progress_puts_no_member_behind()
    {
        _run.See = view => view with
        {
            Members = [.. view.Members.Select(one => one.MemberId == 1 ? one with { Raft = one.Raft with { CommitIndex = _run.Commit + 500 } } : one)],
        };
        _run.Pass(1, written: 10_000, received: 10_000);
        Assert.Empty(_run.View.Lags);
    }

    [Fact]
    public void A_pause_of_seconds_is_no_finding() =>
        Assert.Matches(Never, _run.Pass(100, () => _run.Index = (_run.Commit += 10) % 90 == 0 ? _run.Commit : _run.Index));

    [Theory]
    [InlineData(0)]
    [InlineData(10)]
    public void A_member_that_catches_up_is_no_finding_but_is_not_said_to_follow(ulong written)
    {
        _run.Pass(3, written: 1000, received: 0);
        Assert.Matches(Never, _run.Pass(100, () =>
        {
            _run.Commit += written;
            _run.Index += _run.Second % 4 == 0 ? 60UL : 0;
        }));
        Assert.Equal("n1 led in term 2, but it is not confirmed that n3 followed", _run.CheckOf(CheckNames.Leader).Fact);
    }

    [Fact]
    public void A_member_that_gains_bytes_catches_up_although_it_lacks_ever_more_entries()
    {
        _run.Commit += 100;
        _run.See = view => view
            .WithStorage(1, storage => storage with { Wal = new WalView { WrittenBytes = (100 << 20) + (_run.Second * 1000) } })
            .WithStorage(3, storage => storage with { Wal = new WalView { WrittenBytes = _run.Second << 20 } });
        Assert.Matches(Never, _run.Pass(60, written: 10, received: 1));
    }

    [Fact]
    public void A_snapshot_that_is_sent_and_installed_slowly_is_no_finding()
    {
        _run.Progress = progress => progress with { State = "snapshot", SnapshotBytes = 8, SnapshotBytesSent = Math.Min(8, _run.Second / 15) };
        Assert.Matches(Never, _run.Pass(200, written: 10, received: 0));
    }

    [Theory]
    [InlineData(0)]
    [InlineData(100)]
    public void Snapshots_that_get_stuck_one_after_the_other_name_the_MTU(long bufferedBytes)
    {
        _run.Link = link => link with { SnapshotsInARow = 1 + (_run.Second / 35), SnapshotFailure = _run.Second < 35 ? "" : "it was silent" };
        _run.Progress = progress => progress with
        {
            State = "snapshot",
            SnapshotBytes = 100,
            SnapshotBytesSent = _run.Second % 35 == 0 ? 0 : bufferedBytes,
        };
        Assert.Matches(@"^\.{20,60}M+$", _run.Pass(200, written: 10, received: 0));
    }

    [Fact]
    public void A_member_whose_reports_are_too_large_is_named_by_what_the_leader_sees()
    {
        _run.Reconnects = true;
        _run.See = view => view.Lose(3);
        Assert.Matches(@"^\.{10}M+$", _run.Pass(30, written: 10, received: 0));
    }

    [Fact]
    public void A_learner_is_named_and_costs_no_quorum()
    {
        _run.See = view => view.With(3, member => member with { IsLearner = true });
        _run.Pass(15, written: 10, received: 0);
        Assert.EndsWith("so writes do not wait for it, but it cannot be promoted.", _run.Finding!.Cause, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("dead")]
    [InlineData("cut from the leader")]
    [InlineData("cannot connect to the leader")]
    [InlineData("slow disk")]
    [InlineData("hanging disk")]
    public void What_another_finding_names_is_not_named_again_nor_after_its_repair(string fault)
    {
        LinkView Closed(LinkView link) => link with { IsConnected = false, Since = SoundViews.Now.AddSeconds(5) };
        _run.Pass(5, written: 10, received: 0);
        _run.Link = fault is "dead" or "cut from the leader" ? Closed : _run.Link;
        _run.See = view => fault switch
        {
            "dead" => view.Lose(3),
            "cannot connect to the leader" => view.With(3, member => member with { Links = [Closed(member.Links[0]), member.Links[1]] }),
            "slow disk" => view.WithStorage(3, storage => storage with { RecentSyncLatency = new LatencyView { P50 = TimeSpan.FromSeconds(1) } }),
            "hanging disk" => view.WithStorage(3, storage => storage with { LongestWait = TimeSpan.FromMinutes(1) }),
            _ => view,
        };
        Assert.Matches(Never, _run.Pass(60, written: 10, received: 0));
        Assert.NotEmpty(ClusterFindings.Of(_run.View));

        (_run.Link, _run.See) = (link => link, view => view);
        Assert.Matches(Never, _run.Pass(5, written: 10, received: 0) + _run.Pass(60, written: 10, received: 30));
    }

    [Fact]
    public void A_member_that_has_diverged_has_only_its_alarm()
    {
        _run.See = view => view with { Alarms = [new AlarmView(3, "CORRUPT")] };
        Assert.Matches(Never, _run.Pass(30, written: 10, received: 0));
    }

    [Fact]
    public void A_restart_gives_the_member_time_again()
    {
        _run.Pass(20, written: 10, received: 0);
        _run.See = view => view.With(3, member => member with { ProcessId = 77 });
        Assert.Matches(@"^\.{10}B+$", _run.Pass(20, written: 10, received: 0));
    }

    [Fact]
    public void The_finding_outlasts_a_change_of_the_leader_but_the_MTU_must_be_seen_again()
    {
        _run.Reconnects = true;
        _run.Pass(20, written: 10, received: 0);
        _run.Elect(2);
        _run.Progress = progress => progress with { State = "probe", Match = 0 };
        Assert.Matches("^B+M+$", _run.Pass(20, written: 10, received: 0));
        Assert.Contains("400 entries", _run.Finding!.Cause, StringComparison.Ordinal);
        Assert.Contains("from leader n2", _run.Finding.Cause, StringComparison.Ordinal);
    }

    [Fact]
    public void A_new_leader_that_has_no_answer_yet_puts_no_member_behind()
    {
        _run.Pass(60, written: 10, received: 10);
        _run.Elect(2);
        _run.Progress = progress => progress with { State = "probe", Match = 0 };
        _run.Pass(1, written: 1, received: 0);
        Assert.Empty(_run.View.Lags);
    }

    [Fact]
    public void An_old_report_of_the_leader_neither_begins_nor_ends_the_finding()
    {
        ClusterView AsOld(ClusterView view) => view.With(1, member => member with { ObservedAt = SoundViews.Now }) with { ServingMemberId = 2 };
        _run.See = AsOld;
        Assert.Matches(Never, _run.Pass(30, written: 10, received: 0));

        _run.See = view => view with { ServingMemberId = 2 };
        _run.Pass(30, written: 10, received: 0);
        _run.See = AsOld;
        _run.Pass(60, written: 0, received: 1000);
        Assert.Null(Assert.Single(_run.Notices).End);
    }

    [Fact]
    public void A_node_that_has_not_seen_the_commit_does_not_take_the_lag_for_short()
    {
        _run.Pass(1, written: 10, received: 0);
        Assert.Equal(CheckResult.Unknown, _run.CheckOf(CheckNames.Leader).Result);
        _run.Pass(1, written: 10, received: 10);
        Assert.Equal(CheckResult.Good, _run.CheckOf(CheckNames.Leader).Result);

        _run.See = view => view.Lose(1);
        _run.Pass(20, written: 10, received: 0);
        _run.See = view => view;
        _run.Index += 10;
        _run.Pass(1, written: 0, received: 0);
        Assert.Equal(CheckResult.Unknown, _run.CheckOf(CheckNames.Leader).Result);
    }

    [Theory]
    [InlineData(0, false)]
    [InlineData(20, true)]
    public void The_advice_for_a_member_without_reports_names_the_MTU_if_its_pings_have_passed_since(int seconds, bool namesMtu)
    {
        _run.See = view => view.With(3, member => member with { Reachable = false, ObservedAt = _run.Now.AddSeconds(-seconds) });
        _run.Pass(1, written: 0, received: 0);
        Assert.Equal(namesMtu, Assert.Single(ClusterFindings.Of(_run.View)).NextStep.Contains("MTU", StringComparison.Ordinal));
    }

    [Fact]
    public void No_check_reassures_about_a_member_that_stays_behind()
    {
        _run.Pass(15, written: 10, received: 0);
        Assert.Equal(new Check(CheckNames.Leader, CheckResult.Bad, "n3 stays behind the leader"), _run.CheckOf(CheckNames.Leader));
        Assert.Equal(CheckResult.Unknown, _run.CheckOf(CheckNames.Connections).Result);
    }

    [Fact]
    public void It_is_solved_when_the_member_has_caught_up_and_not_when_it_gains_or_dies()
    {
        _run.Pass(100, written: 10, received: 0);
        Assert.Matches(@"^B{1,10}\.+$", _run.Pass(60, written: 10, received: 15));
        (_run.Link, _run.See) = (link => link with { IsPortClosed = true }, view => view.Lose(3));
        _run.Pass(60, written: 10, received: 0);
        Assert.Single(_run.Notices);

        (_run.Link, _run.See) = (link => link, view => view);
        _run.Pass(35, written: 10, received: 10_000);
        Assert.Equal([null, FindingEnd.Solved], _run.Notices.Select(notice => notice.End));
    }

    [Fact]
    public void The_age_of_a_long_lag_is_never_too_high_and_hardly_too_low()
    {
        _run.Pass(3000, written: 10, received: 5);
        Assert.InRange(_run.View.Lags[3].Age.TotalSeconds, 1200, 1500);
    }
}
