using WebEtcd.Node.Services.Tracing;
using WebEtcd.Shared.Observation;
using WebEtcd.Shared.Protos.Tracing;
using static WebEtcd.Shared.Observation.TraceEventKind;

namespace WebEtcd.Node.Tests.Services.Tracing;

public sealed class TraceSelectionTests
{
    private const ulong Self = 1;
    private const ulong Id = 500;

    [Fact]
    public void Resends_are_counted_for_each_peer()
    {
        TraceEvent sent = Of(EntrySent, 7, Id, peer: 2);
        TraceEvent[] events = [sent, sent with { Peer = 3 }, sent, sent];
        Assert.Equal([2U, 0U], TraceSelection.Of(events, new TraceSubject { RequestId = Id }, Self).Select(item => item.Resends));
    }

    [Fact]
    public void Events_of_other_puts_are_left_out() => AssertChosen(
        new TraceSubject { RequestId = Id },
        (false, Of(Appended, 6, Id - 1)),
        (false, Of(Replaced, 7)),
        (true, Of(Appended, 7, Id)),
        (false, Of(Replaced, 8)),
        (false, Of(Synced, 6)),
        (false, Of(AckReceived, 6, peer: 2)),
        (false, Of(AckReceived, 9, peer: 2, term: 1)),
        (true, Of(AckReceived, 8, peer: 2)),
        (false, Of(AckReceived, 9, peer: 2)),
        (true, Of(Synced, 8)),
        (true, Of(Committed, 8)),
        (false, Of(Applied, 6)),
        (true, Of(Applied, 7)),
        (false, Of(CommitLearned, 9, term: 3)));

    [Fact]
    public void The_commit_of_an_entry_that_has_replaced_the_put_is_not_its_commit() => AssertChosen(
        new TraceSubject { RequestId = Id },
        (true, Of(Appended, 7, Id)),
        (true, Of(Synced, 7)),
        (true, Of(Replaced, 7, term: 3)),
        (false, Of(CommitLearned, 7, term: 3)),
        (false, Of(Applied, 7, term: 3)),
        (true, Of(Appended, 8, Id, term: 3)),
        (true, Of(Synced, 8, term: 3)),
        (true, Of(CommitLearned, 8, term: 3)));

    [Fact]
    public void Only_heartbeats_after_the_read_confirm_it() => AssertChosen(
        new TraceSubject { ReadContext = Id },
        (false, Of(ReadTaken, number: Id - 1)),
        (false, Of(HeartbeatSent, number: 3, peer: 2)),
        (true, Of(ReadTaken, number: Id)),
        (true, Of(HeartbeatSent, number: 4, peer: 2)),
        (false, Of(HeartbeatAckReceived, number: 3, peer: 2)),
        (false, Of(ReadConfirmed, number: Id - 1)),
        (true, Of(HeartbeatAckReceived, number: 4, peer: 2)),
        (true, Of(ReadConfirmed, number: Id)));

    [Fact]
    public void A_read_that_confirms_itself_gets_no_heartbeats_of_another() => AssertChosen(
        new TraceSubject { ReadContext = Id },
        (true, Of(ReadTaken, number: Id)),
        (false, Of(HeartbeatSent, number: 4, peer: 2)),
        (true, Of(ReadIndexSent, number: Id, peer: 2)),
        (false, Of(HeartbeatAckReceived, number: 4, peer: 2)));

    private static TraceEvent Of(TraceEventKind kind, ulong index = 0, ulong number = 0, ulong peer = Self, ulong term = 2) =>
        new(kind, TimeSpan.Zero, peer, term, index, number);

    private static void AssertChosen(TraceSubject subject, params (bool IsChosen, TraceEvent Event)[] rows)
    {
        TraceEvent[] events = [.. rows.Select((row, position) => row.Event with { At = new TimeSpan(position) })];
        Assert.Equal(
            Enumerable.Range(0, rows.Length).Where(position => rows[position].IsChosen),
            TraceSelection.Of(events, subject, Self).Select(item => (int)item.At.Ticks));
    }
}
