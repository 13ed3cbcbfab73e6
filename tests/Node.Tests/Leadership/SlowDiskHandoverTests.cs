using WebEtcd.Node.Consensus;
using WebEtcd.Node.Leadership;
using WebEtcd.Node.Options;
using WebEtcd.Node.Tests.Consensus;
using WebEtcd.Node.Tests.Testing;
using WebEtcd.Raft;
using WebEtcd.Shared.Foundation;
using WebEtcd.Shared.Observation;

namespace WebEtcd.Node.Tests.Leadership;

public sealed class SlowDiskHandoverTests : IDisposable
{
    private const ulong Commit = 100;

    private readonly ManualTime _time = new();
    private readonly DriverInbox _inbox = new();
    private readonly ConsensusState _state = TestParts.State(term: 4, role: RaftRole.Leader);
    private readonly Dictionary<ulong, MemberView> _views = [];
    private readonly Dictionary<ulong, MemberProgress> _progress = [];
    private readonly List<string> _events = [];
    private readonly LeaderHandover _handover;

    public SlowDiskHandoverTests()
    {
        var clock = new MonotonicClock(_time);
        var resignation = new Resignation(_state, new FakeLinks(), clock, new RaftOptions());
        _handover = new LeaderHandover(
            new HandoverRules(isOn: true), new ResignationRules(isOn: true), resignation, _state, _inbox, clock,
            new Events(_events), () => _views[1], _views.GetValueOrDefault);
        Set(1, syncMs: 480);
        Set(2, syncMs: 5);
        Set(3, syncMs: 2);
    }

    public void Dispose() => _handover.Dispose();

    [Fact]
    public void The_fastest_member_gets_leadership_and_an_event_says_why()
    {
        Assert.Equal(0, HandoversIn(seconds: 29));
        Assert.Equal(1, HandoversIn(seconds: 5));
        Assert.Equal(
            ["SlowDiskHandover 3: n1 hands leadership to n3 because its disk is slow: half of its latest WAL syncs took 480 ms or longer, 2 ms on n3"],
            _events);
    }

    [Fact]
    public void An_attempt_that_fails_is_repeated_after_half_a_minute()
    {
        Assert.Equal(1, HandoversIn(seconds: 59));
        Assert.Equal(1, HandoversIn(seconds: 5));
    }

    [Theory]
    [InlineData(true, 5)]
    [InlineData(false, 30)]
    public void The_disk_must_be_slow_for_longer_if_no_write_waits_for_it(bool isHeld, int seconds)
    {
        void SlowDown()
        {
            Set(1, syncMs: 480);
            _views[1] = _views[1] with { Raft = new RaftView { IsHeldByDisk = isHeld } };
        }

        Set(1, syncMs: 1);
        Assert.Equal(0, HandoversIn(seconds: 60));
        SlowDown();
        Assert.Equal(0, HandoversIn(seconds));
        Set(1, syncMs: 1);
        Assert.Equal(0, HandoversIn(seconds: 1));
        SlowDown();
        Assert.Equal(0, HandoversIn(seconds));
        Assert.Equal(1, HandoversIn(seconds: 2));
    }

    [Theory]
    [InlineData(40, 60)]
    [InlineData(200, 60)]
    [InlineData(200, 45)]
    public void It_keeps_leadership_while_no_other_disk_is_far_faster(double own, double others)
    {
        Set(1, own);
        Set(2, others);
        Set(3, others);
        Assert.Equal(0, HandoversIn(seconds: 90));
    }

    [Fact]
    public void A_few_slow_syncs_are_no_reason()
    {
        Set(1, syncMs: 900, syncs: 4);
        Assert.Equal(0, HandoversIn(seconds: 90));
    }

    [Fact]
    public void Only_a_voter_that_answers_and_has_all_committed_entries_gets_it()
    {
        _progress[2] = _progress[2] with { Match = Commit - 1 };
        _progress[3] = _progress[3] with { IsLearner = true };
        Assert.Equal(0, HandoversIn(seconds: 60));

        _progress[3] = _progress[3] with { IsLearner = false, State = ProgressState.Snapshot };
        Assert.Equal(0, HandoversIn(seconds: 10));

        _progress[3] = _progress[3] with { State = ProgressState.Replicate };
        _views[3] = _views[3] with { Reachable = false };
        Assert.Equal(0, HandoversIn(seconds: 10));

        _views[3] = _views[3] with { Reachable = true, Storage = _views[3].Storage with { RunningSync = TimeSpan.FromSeconds(3) } };
        Assert.Equal(0, HandoversIn(seconds: 10));

        Set(3, syncMs: 2);
        Assert.Equal(1, HandoversIn(seconds: 10));
    }

    [Fact]
    public void A_member_without_recent_syncs_does_not_get_it()
    {
        _views.Remove(2);
        _views[3] = _views[3] with { Storage = new StorageView { SyncCount = 1000 } };
        Assert.Equal(0, HandoversIn(seconds: 40));
    }

    [Fact]
    public void A_follower_hands_nothing_over_and_a_new_term_begins_a_new_count()
    {
        _state.Role = RaftRole.Follower;
        Assert.Equal(0, HandoversIn(seconds: 90));
        _state.Term++;
        _state.Role = RaftRole.Leader;
        Assert.Equal(0, HandoversIn(seconds: 29));
        Assert.Equal(1, HandoversIn(seconds: 5));
    }

    private int HandoversIn(int seconds)
    {
        int handovers = 0;
        for (int i = 0; i < seconds; i++)
        {
            var soft = new SoftState(1, _state.Role);
            _state.Status = new RaftStatus(1, new HardState(_state.Term, 1, Commit), soft, Commit, Commit + 5, 0, new ConfState { Voters = [1, 2, 3] }, [.. _progress.Values]);
            _handover.HandOverIfSlow();
            handovers += _inbox.Take().Commands.Count;
            _time.Advance(TimeSpan.FromSeconds(1));
        }

        return handovers;
    }

    private void Set(ulong member, double syncMs, int syncs = 20)
    {
        _progress[member] = new MemberProgress(member, ProgressState.Replicate, Commit + member, Commit + 6, IsLearner: false, RecentActive: true, Inflight: 0);
        _views[member] = new MemberView
        {
            MemberId = member,
            Name = $"n{member}",
            Reachable = true,
            Storage = new StorageView { SyncCount = 2000, RecentSyncCount = syncs, RecentSyncLatency = new LatencyView { P50 = TimeSpan.FromMilliseconds(syncMs) } },
        };
    }

    private sealed class Events(List<string> events) : IEventSink
    {
        public void Add(ClusterEventKind kind, string text, ulong otherMemberId = 0, EventDetail? detail = null) =>
            events.Add($"{kind} {otherMemberId}: {text}");
    }
}
