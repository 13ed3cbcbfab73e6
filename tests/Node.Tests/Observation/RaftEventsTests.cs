using Microsoft.Extensions.Logging.Abstractions;
using WebEtcd.Node.Observation;
using WebEtcd.Node.Tests.Consensus;
using WebEtcd.Node.Tests.Testing;
using WebEtcd.Raft;
using WebEtcd.Shared.Observation;

namespace WebEtcd.Node.Tests.Observation;

public sealed class RaftEventsTests
{
    private readonly ManualTime _time = new();
    private readonly NodeEvents _events;
    private readonly RaftEvents _trace;

    public RaftEventsTests()
    {
        _events = new NodeEvents(2, TestParts.State(), _time, NullLogger<NodeEvents>.Instance);
        _trace = new RaftEvents(_events, new RaftEventText(2, id => $"n{id}"), tickMs: 100, _time);
    }

    [Theory]
    [InlineData(RaftTraceKind.CampaignStarted, 1, RaftTraceReason.ElectionTimeout, true, "n2 asks for pre-votes for term 5: no message from leader n1 for 1.2 s")]
    [InlineData(RaftTraceKind.CampaignStarted, 0, RaftTraceReason.ElectionTimeout, false, "n2 asks for votes in term 5: no leader for another 1.2 s")]
    [InlineData(RaftTraceKind.CampaignStarted, 1, RaftTraceReason.Transfer, false, "n2 asks for votes in term 5: n1 transfers leadership to it")]
    [InlineData(RaftTraceKind.CampaignEnded, 3, RaftTraceReason.HeardLeader, false, "n2 ends its campaign in term 5: n3 is leader")]
    [InlineData(RaftTraceKind.VoteGranted, 3, RaftTraceReason.None, true, "n2 would vote for n3 in term 5")]
    [InlineData(RaftTraceKind.VoteRefused, 3, RaftTraceReason.HearsLeader, false, "n2 does not vote for n3 in term 5: n1 is still its leader")]
    [InlineData(RaftTraceKind.VoteRefused, 3, RaftTraceReason.LogBehind, false, "n2 does not vote for n3 in term 5: the log of n3 ends at entry 8 of term 3, its own at 9 of term 4")]
    [InlineData(RaftTraceKind.SteppedDown, 0, RaftTraceReason.QuorumLost, false, "n2 steps down as leader of term 5: no contact with a quorum for an election timeout")]
    [InlineData(RaftTraceKind.SteppedDown, 0, RaftTraceReason.Resigned, false, "n2 steps down as leader of term 5: it has resigned")]
    [InlineData(RaftTraceKind.SteppedDown, 3, RaftTraceReason.HigherTerm, false, "n2 steps down as leader of term 5: n3 is in a higher term")]
    [InlineData(RaftTraceKind.LeaderFound, 2, RaftTraceReason.VotesGranted, false, "n2 is leader in term 5")]
    [InlineData(RaftTraceKind.LeaderFound, 3, RaftTraceReason.HeardLeader, false, "n2 follows n3 in term 5")]
    [InlineData(RaftTraceKind.TransferAborted, 3, RaftTraceReason.TimedOut, false, "n2 stays leader, the transfer to n3 failed: it took longer than an election timeout")]
    public void Every_step_has_a_description(RaftTraceKind kind, ulong member, RaftTraceReason reason, bool isPreVote, string expected)
    {
        _trace.Happened(new RaftTraceEvent(kind, 5)
        {
            Member = member,
            Reason = reason,
            ReasonMember = reason == RaftTraceReason.HearsLeader ? 1UL : 0,
            IsPreVote = isPreVote,
            Ticks = reason == RaftTraceReason.ElectionTimeout ? 12 : 0,
            Index = 8,
            LogTerm = 3,
            OwnIndex = 9,
            OwnLogTerm = 4,
        });
        ClusterEvent item = Assert.Single(_events.Ring.After(0));
        Assert.Equal(expected, item.Text);
        Assert.Equal((5UL, member, isPreVote), (item.Term, item.OtherMemberId, item.IsPreVote));
        Assert.Equal(reason == RaftTraceReason.ElectionTimeout ? 1200 : 0, item.Duration.TotalMilliseconds);
    }

    [Fact]
    public void Kinds_and_reasons_match_those_of_raft()
    {
        Assert.All(Enum.GetValues<RaftTraceReason>(), reason => Assert.Equal(reason.ToString(), RaftEvents.ReasonOf(reason).ToString()));
        Assert.All(
            Enum.GetValues<RaftTraceKind>().Where(kind => kind != RaftTraceKind.LeaderFound),
            kind => Assert.Equal(kind.ToString(), RaftEvents.KindOf(kind).ToString()));
        Assert.Equal(ClusterEventKind.LeaderElected, RaftEvents.KindOf(RaftTraceKind.LeaderFound));
        Assert.Equal(Enum.GetNames<RaftTraceReason>(), Enum.GetNames<ClusterEventReason>());
    }

    [Fact]
    public void Repeated_campaigns_are_reported_ever_more_rarely_until_there_is_a_leader()
    {
        for (int i = 1; i <= 100; i++)
        {
            _trace.Happened(Campaign());
            _time.Advance(TimeSpan.FromSeconds(1));
        }

        Assert.Equal(8, _events.Ring.After(0).Count);
        Assert.EndsWith("(for the 64th time)", _events.Ring.After(0)[^1].Text, StringComparison.Ordinal);
        _trace.Happened(new RaftTraceEvent(RaftTraceKind.LeaderFound, 5) { Member = 1 });
        _trace.Happened(Campaign());
        Assert.Equal(10, _events.Ring.After(0).Count);
    }

    [Fact]
    public void Changes_of_role_and_term_are_reported_however_often_they_repeat()
    {
        for (ulong term = 1; term <= 20; term++)
        {
            _trace.Happened(Campaign() with { Term = term });
            _trace.Happened(new RaftTraceEvent(RaftTraceKind.TermStarted, term) { Reason = RaftTraceReason.PreVoteWon });
            _trace.Happened(new RaftTraceEvent(RaftTraceKind.CampaignStarted, term) { Reason = RaftTraceReason.PreVoteWon });
            _trace.Happened(new RaftTraceEvent(RaftTraceKind.CampaignEnded, term) { Reason = RaftTraceReason.VotesRefused });
        }

        Assert.Equal(80, _events.Ring.After(0).Count);
    }

    [Fact]
    public void Too_many_events_are_dropped_and_counted()
    {
        for (ulong term = 1; term <= 1000; term++)
        {
            _trace.Happened(new RaftTraceEvent(RaftTraceKind.TermStarted, term) { Member = term });
        }

        Assert.Equal(300, _events.Ring.After(0).Count);
        _time.Advance(TimeSpan.FromSeconds(1));
        _trace.Happened(new RaftTraceEvent(RaftTraceKind.TermStarted, 2000) { Member = 2000 });
        Assert.Contains(_events.Ring.After(300), item => item.Text == "700 more election events are not shown: there were too many at once");
        Assert.Equal(2000UL, _events.Ring.After(0).Max(item => item.Term));
    }

    private static RaftTraceEvent Campaign() => new(RaftTraceKind.CampaignStarted, 5) { Reason = RaftTraceReason.ElectionTimeout, IsPreVote = true, Ticks = 12 };
}
