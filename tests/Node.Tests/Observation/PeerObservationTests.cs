using WebEtcd.Node.Observation;
using WebEtcd.Node.Observation.Peers;
using WebEtcd.Node.Tests.Consensus;
using WebEtcd.Node.Tests.Observation.Fakes;
using WebEtcd.Shared.Observation;

namespace WebEtcd.Node.Tests.Observation;

public sealed class PeerObservationTests : IDisposable
{
    private readonly ManualTime _time = new();
    private readonly ObservingTransport _transport = new();
    private readonly ObservedMember _own;
    private readonly PeerObservation _observation;
    private HashSet<ulong> _others = [2, 3];

    public PeerObservationTests()
    {
        _time.Advance(TimeSpan.FromDays(20_000));
        _own = new ObservedMember(1, _time);
        _transport.Members[2] = new ObservedMember(2, _time);
        _transport.Members[3] = new ObservedMember(3, _time);
        _observation = new PeerObservation(_transport, _own.Board, () => _others, () => false, _time);
    }

    [Fact]
    public async Task Every_member_gets_a_request_and_its_view_has_a_time()
    {
        await _observation.RequestAllAsync(default);
        MemberView view = _own.Board.Find(2)!;
        Assert.True(view.Reachable);
        Assert.Equal(_time.GetUtcNow(), view.ObservedAt);
        Assert.Equal("n2", view.Name);
        Assert.Equal(2, _transport.Calls);
    }

    [Fact]
    public async Task Events_of_all_members_arrive_once_and_in_order()
    {
        _transport.Members[2].Events.Add(ClusterEventKind.SlowSync, "a");
        await _observation.RequestAllAsync(default);
        _time.Advance(TimeSpan.FromSeconds(1));
        _transport.Members[3].Events.Add(ClusterEventKind.SlowSync, "b");
        _time.Advance(TimeSpan.FromSeconds(1));
        _transport.Members[2].Events.Add(ClusterEventKind.SlowSync, "c");
        await _observation.RequestAllAsync(default);
        await _observation.RequestAllAsync(default);
        Assert.Equal(["a", "b", "c"], _own.Ledger.Recent.Select(item => item.Text));
        Assert.Equal([2UL, 3UL, 2UL], _own.Ledger.Recent.Select(item => item.MemberId));
    }

    [Fact]
    public async Task After_a_restart_no_event_is_lost_or_duplicated()
    {
        ObservedMember member = _transport.Members[2];
        member.Events.Add(ClusterEventKind.SlowSync, "before 1");
        member.Events.Add(ClusterEventKind.SlowSync, "before 2");
        await _observation.RequestAllAsync(default);
        _time.Advance(TimeSpan.FromSeconds(5));
        member.Start(view => view);
        member.Events.Add(ClusterEventKind.NodeStarted, "after");
        await _observation.RequestAllAsync(default);
        await _observation.RequestAllAsync(default);
        Assert.Equal(["before 1", "before 2", "after"], _own.Ledger.Recent.Select(item => item.Text));
    }

    [Fact]
    [Trait(Gate.Trait, Gate.Only)]
    public async Task The_history_of_an_ended_run_is_passed_on_once()
    {
        var started = new ClusterEvent(1, 9, _time.GetUtcNow(), 1, ClusterEventKind.NodeStarted, 0, "started") { Epoch = 5 };
        ClusterEvent routine = started with { Sequence = 2, Kind = ClusterEventKind.SegmentCut, Text = "routine" };
        ClusterEvent late = started with { Sequence = 3, Kind = ClusterEventKind.TermStarted, Text = "not on its disk" };
        _transport.Members[2].Ledger.Add([started, routine, NodeEvents.KillAfter(routine, started.At, "n9")]);
        await _observation.RequestAllAsync(default);
        _transport.Members[3].Ledger.Add([started, routine, late]);
        await _observation.RequestAllAsync(default);

        Assert.Equal(["started", "not on its disk", "Member n9 ended without having been stopped"], _own.Ledger.Recent.Select(item => item.Text));
        Assert.All(_transport.Members.Values, member => Assert.Empty(EventRelay.Answer(member.Ledger, EventRelay.RequestOf(_own.Ledger), default)));
    }

    [Fact]
    public async Task A_member_is_unreachable_after_two_failures_and_keeps_its_last_view()
    {
        await _observation.RequestAllAsync(default);
        DateTimeOffset seen = _time.GetUtcNow();
        _transport.Down.Add(3);
        _time.Advance(TimeSpan.FromSeconds(1));
        await _observation.RequestAllAsync(default);
        Assert.True(_own.Board.Find(3)!.Reachable);
        await _observation.RequestAllAsync(default);
        Assert.False(_own.Board.Find(3)!.Reachable);
        Assert.Equal(seen, _own.Board.Find(3)!.ObservedAt);
        Assert.True(_own.Board.Find(2)!.Reachable);

        await _observation.RequestAllAsync(default);
        _transport.Down.Clear();
        await _observation.RequestAllAsync(default);
        Assert.True(_own.Board.Find(3)!.Reachable);
        Assert.Equal(
            [(ClusterEventKind.PeerUnreachable, 3UL, "n3 does not answer"), (ClusterEventKind.PeerReachable, 3UL, "n3 answers again")],
            _own.Events.Ring.After(0).Select(item => (item.Kind, item.OtherMemberId, item.Text)));
        Assert.Equal(TimeSpan.FromSeconds(1), _own.Events.Ring.After(0)[0].Duration);
    }

    [Fact]
    public async Task A_member_that_never_responded_has_no_view_and_no_event()
    {
        _transport.Down.Add(3);
        await _observation.RequestAllAsync(default);
        await _observation.RequestAllAsync(default);
        await _observation.RequestAllAsync(default);
        Assert.Null(_own.Board.Find(3));
        Assert.Empty(_own.Events.Ring.After(0));
    }

    [Fact]
    public async Task A_silent_member_delays_no_other_and_gets_one_request_at_a_time()
    {
        _transport.Silent.Add(3);
        Task first = _observation.RequestAllAsync(default);
        Assert.NotNull(_own.Board.Find(2));
        Task second = _observation.RequestAllAsync(default);
        Assert.True(second.IsCompleted);
        Assert.Equal(3, _transport.Calls);
        _transport.Fail(3);
        await first;
        _transport.Silent.Clear();
        await _observation.RequestAllAsync(default);
        Assert.NotNull(_own.Board.Find(3));
    }

    [Fact]
    public async Task Removed_members_are_dropped()
    {
        await _observation.RequestAllAsync(default);
        _others = [2];
        await _observation.RequestAllAsync(default);
        Assert.Null(_own.Board.Find(3));
    }

    public void Dispose() => _observation.Dispose();
}
