using WebEtcd.Node.Leadership;
using WebEtcd.Node.Observation.Peers;
using WebEtcd.Raft;
using WebEtcd.Shared.Observation;

namespace WebEtcd.Node.Tests.Leadership;

/// <summary>The rules for distance. Member 1 leads, and is 200 ms from all others, which are 1 ms apart.</summary>
public sealed class HandoverRulesTests
{
    private const ulong Commit = 100;

    private static readonly DateTimeOffset Now = new(2026, 3, 1, 12, 0, 0, TimeSpan.Zero);

    private readonly Dictionary<ulong, MemberView> _views = [];
    private readonly Dictionary<ulong, MemberProgress> _progress = [];
    private HandoverRules _rules = new(isOn: true);
    private HandoverDecision _last = new(new HandoverMemory(), null, null);
    private long _nowMs;
    private ulong _term = 4;
    private ulong _transferee;
    private bool _isByTransfer;

    public HandoverRulesTests() => Found(3);

    [Fact]
    public void A_new_leader_waits_half_a_minute_and_a_distance_must_last_five_seconds()
    {
        Assert.Empty(SuccessorsIn(30));
        SetBetween(2, 3, 100);
        Assert.Empty(SuccessorsIn(1));
        SetBetween(2, 3, 1);
        Assert.Empty(SuccessorsIn(5));
        Assert.Equal(SlowLeaderState.Waiting, _last.Report?.State);
        Assert.Equal([2UL], SuccessorsIn(1));
    }

    [Theory]
    [InlineData(50, 10, 1)]
    [InlineData(49, 1, 0)]
    [InlineData(200, 41, 0)]
    public void The_leader_must_need_50_ms_and_the_successor_a_fifth(double own, double other, int handovers)
    {
        SetBetween(1, 2, own);
        SetBetween(1, 3, own);
        SetBetween(2, 3, other);
        Assert.Equal(handovers, SuccessorsIn(40).Count);
    }

    [Fact]
    public void One_fast_direction_shows_that_a_link_is_short()
    {
        Change(2, 1, link => link with { MinRoundTrip = TimeSpan.FromMilliseconds(1) });
        Assert.Empty(SuccessorsIn(40));
    }

    [Theory]
    [InlineData(1, 2)]
    [InlineData(2, 1)]
    [InlineData(3, 2)]
    public void A_link_with_too_few_pings_proves_nothing(ulong from, ulong to)
    {
        Change(from, to, link => link with { Pings = LinkView.PingWindow - 1 });
        Assert.Empty(SuccessorsIn(40));
        Assert.Null(_last.Report);
    }

    [Theory]
    [InlineData(-4, true)]
    [InlineData(4, true)]
    [InlineData(0, false)]
    public void A_stale_view_proves_nothing(int seconds, bool isReachable)
    {
        _views[3] = _views[3] with { ObservedAt = Now.AddSeconds(seconds), Reachable = isReachable };
        Assert.Empty(SuccessorsIn(40));
    }

    [Theory]
    [InlineData(3, 0)]
    [InlineData(5, 1)]
    public void A_voter_of_an_earlier_release_may_be_next_to_the_leader(int voters, int handovers)
    {
        Found(voters);
        _views[2] = _views[2] with { Links = [.. _views[2].Links.Select(link => link with { Pings = 0, MinRoundTrip = null, MedianRoundTrip = null })] };
        List<ulong> successors = SuccessorsIn(40);
        Assert.Equal(handovers, successors.Count);
        Assert.DoesNotContain(2UL, successors);
    }

    [Fact]
    public void A_voter_that_is_down_does_not_bring_the_leader_near_a_quorum()
    {
        Found(5);
        SetBetween(1, 2, 1);
        SetBetween(1, 3, 1);
        Assert.Empty(SuccessorsIn(40));
        Change(1, 2, link => link with { IsConnected = false });
        _views[2] = _views[2] with { Reachable = false };
        Assert.Equal([3UL], SuccessorsIn(10));
    }

    [Fact]
    public void A_successor_has_all_entries_and_a_sound_disk_which_may_be_idle()
    {
        _progress[2] = _progress[2] with { Match = Commit - 1 };
        var slow = new LatencyView { P50 = TimeSpan.FromMilliseconds(50) };
        StorageView idle = _views[3].Storage with { RecentSyncCount = 0 };
        StorageView[] unsound =
        [
            idle with { RecentSyncCount = 1, RecentSyncLatency = slow },
            idle with { SyncLatency = slow },
            idle with { SyncCount = 0 },
            idle with { RunningSync = TimeSpan.FromSeconds(1) },
            idle with { Damage = "a checksum differs" },
        ];
        foreach (StorageView storage in unsound)
        {
            _views[3] = _views[3] with { Storage = storage };
            Assert.Empty(SuccessorsIn(40));
            Assert.Equal(SlowLeaderState.NoSuccessor, _last.Report?.State);
        }

        _views[3] = _views[3] with { Storage = idle };
        Assert.Equal([3UL], SuccessorsIn(1));
    }

    [Fact]
    public void A_member_hands_over_once_an_hour_whatever_its_term()
    {
        Assert.Single(SuccessorsIn(31));
        _term += 2;
        Assert.Empty(SuccessorsIn(3599));
        Assert.Equal(SlowLeaderState.Paused, _last.Report?.State);
        Assert.Single(SuccessorsIn(1));
    }

    [Fact]
    public void A_transfer_that_fails_is_tried_twice_more_and_then_once_an_hour()
    {
        Assert.Single(SuccessorsIn(59));
        Assert.Equal(SlowLeaderState.Waiting, _last.Report?.State);
        Assert.Equal(2, SuccessorsIn(3000).Count);
        Assert.Equal(SlowLeaderState.Paused, _last.Report?.State);
        Assert.Single(SuccessorsIn(3000));
    }

    [Fact]
    public void A_chosen_leader_recommends_no_voter_with_a_slow_disk()
    {
        _isByTransfer = true;
        SetSync(2, 300);
        SetSync(3, 300);
        Assert.Empty(SuccessorsIn(40));
        Assert.Equal(SlowLeaderState.NoSuccessor, _last.Report?.State);
    }

    [Fact]
    public void A_choice_outlasts_the_absence_of_a_near_voter_but_not_the_term()
    {
        _isByTransfer = true;
        _views[3] = _views[3] with { Reachable = false };
        Assert.Empty(SuccessorsIn(60));
        _views[3] = _views[3] with { Reachable = true };
        Assert.Empty(SuccessorsIn(60));
        Assert.Equal(SlowLeaderState.Chosen, _last.Report?.State);

        _term++;
        _isByTransfer = false;
        Assert.Single(SuccessorsIn(31));
    }

    [Fact]
    public void A_ping_from_before_the_transfer_does_not_end_a_choice()
    {
        _isByTransfer = true;
        SetBetween(1, 2, 1);
        Assert.Empty(SuccessorsIn(1));
        SetBetween(1, 2, 200);
        Assert.Empty(SuccessorsIn(60));
    }

    [Fact]
    public void A_leader_that_was_chosen_among_equally_distant_voters_was_not_distant()
    {
        _isByTransfer = true;
        SetBetween(2, 3, 200);
        Assert.Empty(SuccessorsIn(40));
        SetBetween(2, 3, 1);
        Assert.Single(SuccessorsIn(6));
    }

    [Fact]
    public void A_running_transfer_is_not_replaced()
    {
        _transferee = 3;
        Assert.Empty(SuccessorsIn(40));
    }

    [Fact]
    public void With_the_flag_off_the_leader_stays_and_tells_the_other_members()
    {
        _rules = new HandoverRules(isOn: false);
        Assert.Empty(SuccessorsIn(40));
        var expected = new SlowLeaderView
        {
            State = SlowLeaderState.TurnedOff,
            RoundTrip = TimeSpan.FromMilliseconds(200),
            NearMemberId = 2,
            NearRoundTrip = TimeSpan.FromMilliseconds(1),
        };
        var sent = new RaftView { SlowLeader = _last.Report };
        Assert.Equal(expected, RecordMessage<RaftView>.Read(RecordMessage<RaftView>.Write(sent), TimeSpan.Zero).SlowLeader);
    }

    [Fact]
    public void A_slow_disk_is_left_for_a_near_voter_rather_than_for_the_fastest_disk()
    {
        SetBetween(1, 2, 1);
        SetBetween(2, 3, 200);
        SetSync(1, 300);
        SetSync(2, 9);
        Assert.Equal([2UL], SuccessorsIn(31));
        Assert.Equal(HandoverCause.SlowDisk, _last.Handover?.Cause);
    }

    [Fact]
    public void A_slow_disk_is_not_left_for_slower_commits_unless_it_holds_the_leader()
    {
        SetBetween(1, 2, 1);
        SetBetween(2, 3, 200);
        SetSync(1, 70);
        SetSync(2, 70);
        Assert.Empty(SuccessorsIn(60));

        _views[1] = _views[1] with { Raft = new RaftView { IsHeldByDisk = true } };
        Assert.Equal([3UL], SuccessorsIn(1));
    }

    [Fact]
    public void A_stopping_leader_does_not_prefer_a_voter_that_has_resigned()
    {
        _views[2] = _views[2] with { Raft = new RaftView { Resignation = new ResignationView() } };
        Assert.Equal([3UL], _rules.FindNearVoters(Facts()));
    }

    [Fact]
    public void A_stopping_leader_prefers_a_near_voter_unless_that_is_behind()
    {
        SetBetween(1, 2, 1);
        SetBetween(2, 3, 200);
        Change(1, 2, link => link with { Pings = 1 });
        _views.Remove(2);
        Assert.Equal([2UL], _rules.FindNearVoters(Facts()));

        _progress[2] = _progress[2] with { Match = 0 };
        Assert.Equal([2UL, 3UL], _rules.FindNearVoters(Facts()));
    }

    private void Found(int voters)
    {
        ulong[] ids = [.. Enumerable.Range(1, voters).Select(id => (ulong)id)];
        foreach (ulong id in ids)
        {
            _progress[id] = new MemberProgress(id, ProgressState.Replicate, Commit, Commit + 1, IsLearner: false, RecentActive: true, Inflight: 0);
            LinkView[] links = [.. ids.Where(other => other != id).Select(other => LinkTo(other, id == 1 || other == 1 ? 200 : 1))];
            _views[id] = new MemberView { MemberId = id, Reachable = true, ObservedAt = Now, Links = links };
            SetSync(id, 1);
        }
    }

    private static LinkView LinkTo(ulong other, double ms)
    {
        var roundTrip = TimeSpan.FromMilliseconds(ms);
        return new LinkView
        {
            MemberId = other,
            IsConnected = true,
            Pings = LinkView.PingWindow,
            RoundTrip = roundTrip,
            MinRoundTrip = roundTrip,
            MedianRoundTrip = roundTrip,
        };
    }

    private void SetSync(ulong member, double ms)
    {
        var latency = new LatencyView { P50 = TimeSpan.FromMilliseconds(ms) };
        var storage = new StorageView { SyncCount = 20, SyncLatency = latency, RecentSyncCount = 20, RecentSyncLatency = latency };
        _views[member] = _views[member] with { Storage = storage };
    }

    private void SetBetween(ulong one, ulong other, double ms)
    {
        Change(one, other, _ => LinkTo(other, ms));
        Change(other, one, _ => LinkTo(one, ms));
    }

    private void Change(ulong from, ulong to, Func<LinkView, LinkView> change) =>
        _views[from] = _views[from] with { Links = [.. _views[from].Links.Select(link => link.MemberId == to ? change(link) : link)] };

    private HandoverFacts Facts()
    {
        var soft = new SoftState(1, RaftRole.Leader);
        var conf = new ConfState { Voters = [.. _progress.Keys] };
        var raft = new RaftStatus(1, new HardState(_term, 1, Commit), soft, Commit, Commit, _transferee, conf, [.. _progress.Values]);
        return new HandoverFacts(_nowMs, raft, _isByTransfer, _views[1], [.. _views.Values.Where(view => view.MemberId != 1)]);
    }

    private List<ulong> SuccessorsIn(int seconds)
    {
        List<ulong> successors = [];
        for (int i = 0; i < seconds; i++, _nowMs += 1000)
        {
            _last = _rules.Decide(_last.Memory, Facts());
            if (_last.Handover is { } handover)
            {
                successors.Add(handover.Successor.MemberId);
            }
        }

        return successors;
    }
}
