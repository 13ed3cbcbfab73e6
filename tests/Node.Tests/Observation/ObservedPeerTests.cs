using WebEtcd.Node.Observation.Peers;
using WebEtcd.Node.Tests.Consensus;
using WebEtcd.Node.Tests.Observation.Fakes;
using WebEtcd.Shared.Foundation;
using WebEtcd.Shared.Observation;
using WebEtcd.Shared.Protos.Observation;

namespace WebEtcd.Node.Tests.Observation;

public sealed class ObservedPeerTests
{
    private static readonly DateTimeOffset Now = new(2026, 3, 1, 12, 0, 0, TimeSpan.Zero);
    private static readonly MonotonicMoment Received = new(new ManualTime { WallOffset = Now - DateTimeOffset.UnixEpoch });

    [Fact]
    public void A_view_arrives_complete_with_times_of_this_clock()
    {
        DateTimeOffset there = Now.AddHours(3);
        ObservedPeer peer = new(2);
        peer.Answered(new ObserveAnswer { NowMicros = Micros.Of(there), Member = RecordMessage<MemberView>.Write(ObservedViews.Member(2, there)) }, Received, TimeSpan.FromMilliseconds(1));
        Assert.Equivalent(ObservedViews.Member(2, Now) with { ClockAhead = peer.View!.ClockAhead }, peer.View, strict: true);
        Assert.Equal(3, peer.View.ClockAhead.TotalHours, 0.001);
    }

    [Fact]
    public void An_event_arrives_complete_and_unknown_kinds_are_omitted()
    {
        var said = new ClusterEvent(5, 2, Now, 7, ClusterEventKind.VoteRefused, 3, "no")
        {
            Epoch = 99,
            Reason = ClusterEventReason.VotedForOther,
            ReasonMemberId = 1,
            IsPreVote = true,
            Duration = TimeSpan.FromMilliseconds(1200),
        };
        EventRow row = EventRows.Of(said);
        Assert.Equal(said, EventRows.Read(row, 2, 99));
        row.Reason = "SomethingNew";
        Assert.Equal(ClusterEventReason.None, EventRows.Read(row, 2, 99)!.Reason);
        row.Kind = "SomethingNew";
        Assert.Null(EventRows.Read(row, 2, 99));
    }

    [Fact]
    public void A_delayed_response_adds_no_events()
    {
        ObservedPeer peer = new(2);
        Assert.Equal(["1", "2"], Tell(peer, 1, 1, 2));
        Assert.Equal(2, peer.Request.AfterSequence);
        Assert.Empty(Tell(peer, 1, 1));
        Assert.Equal(2, peer.Request.AfterSequence);
        Assert.Equal(["3"], Tell(peer, 1, 2, 3));
        Assert.Equal(["1"], Tell(peer, 2, 1));
        Assert.Equal((2L, 1L), (peer.Request.Epoch, peer.Request.AfterSequence));
    }

    [Theory]
    [InlineData(0, 2, 0)]
    [InlineData(4, 2, 0)]
    [InlineData(900, 2, 900)]
    [InlineData(-7000, 10, -7000)]
    [InlineData(40, 100, 0)]
    public void A_clock_offset_is_reported_if_it_exceeds_the_measurement_error(double aheadMs, double roundTripMs, double expectedMs)
    {
        ClockOffset clock = new();
        clock.Add(Now, TimeSpan.FromSeconds(2), Now.AddSeconds(55));
        clock.Add(Now, TimeSpan.FromMilliseconds(roundTripMs), Now.AddMilliseconds(aheadMs - (roundTripMs / 2)));
        Assert.Equal(expectedMs, clock.Ahead.TotalMilliseconds);
    }

    [Fact]
    public void A_clock_that_is_set_shows_with_the_next_answer()
    {
        ClockOffset clock = new();
        clock.Add(Now, TimeSpan.Zero, Now);
        clock.Add(Now, TimeSpan.FromMilliseconds(2), Now.AddMilliseconds(4999));
        Assert.Equal(TimeSpan.FromSeconds(5), clock.Ahead);
    }

    [Fact]
    public void Out_of_range_times_are_rejected_or_limited()
    {
        Assert.Throws<ArgumentOutOfRangeException>(() => Micros.ToTime(long.MinValue));
        Assert.True(Micros.ToDuration(long.MinValue) < TimeSpan.FromDays(-9000));
        Assert.True(Micros.ToDuration(long.MaxValue) > TimeSpan.FromDays(9000));
    }

    private static string[] Tell(ObservedPeer peer, long epoch, params long[] sequences)
    {
        var answer = new ObserveAnswer { Epoch = epoch, NowMicros = Micros.Of(Now) };
        answer.Events.AddRange(sequences.Select(sequence => new EventRow { Sequence = sequence, Kind = "SlowSync", Text = $"{sequence}" }));
        return [.. peer.Answered(answer, Received, TimeSpan.FromMilliseconds(1)).Select(item => item.Text)];
    }
}
