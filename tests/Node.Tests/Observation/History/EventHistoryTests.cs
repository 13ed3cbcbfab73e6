using WebEtcd.Node.Observation;
using WebEtcd.Node.Observation.History;
using WebEtcd.Shared.Observation;
using WebEtcd.Storage.History;
using WebEtcd.Testing.Disk;

namespace WebEtcd.Node.Tests.Observation.History;

public sealed class EventHistoryTests
{
    private static readonly DateTimeOffset Start = new(2026, 3, 1, 12, 0, 0, TimeSpan.Zero);

    private readonly HistoryStore _store;

    public EventHistoryTests()
    {
        SimulatedDisk disk = new();
        disk.CreateDirectory("/data/member");
        _store = new HistoryStore(disk, "/data/member/store-history", 64 << 20, (_, _) => { });
    }

    [Fact]
    public void Events_survive_a_restart_and_are_not_duplicated()
    {
        EventLedger before = new(10);
        EventHistory history = new(_store, before);
        Assert.Empty(history.Resume(1, 100));
        before.Add([Event(1, 1, 0, ClusterEventKind.NodeStarted), Event(1, 2, 5, ClusterEventKind.LeaderElected)]);
        history.Flush();
        before.Add([Event(2, 1, 3), Event(2, 2, 4)]);
        history.Flush();
        history.Flush();

        EventLedger after = new(10);
        EventHistory next = new(_store, after);
        Assert.Equal([Event(1, 1, 0, ClusterEventKind.NodeStarted), Event(1, 2, 5, ClusterEventKind.LeaderElected)], next.Resume(1, 100));
        after.Add([Event(2, 1, 3), Event(2, 2, 4), Event(2, 3, 9)]);
        next.Flush();
        Assert.Equal([0, 3, 4, 5, 9], after.Recent.Select(item => (item.At - Start).TotalSeconds));
        Assert.Equal([0, 3, 4, 5, 9], next.Read(Start, Start.AddSeconds(9), _ => true).Select(item => (item.At - Start).TotalSeconds));
        Assert.Equal([5], next.Read(Start, Start.AddSeconds(9), kind => kind == ClusterEventKind.LeaderElected).Select(item => (item.At - Start).TotalSeconds));
        Assert.Empty(next.Read(Start.AddSeconds(10), Start.AddSeconds(20), _ => true));
    }

    [Fact]
    public void Many_expired_leases_do_not_evict_elections()
    {
        EventLedger ledger = new(50);
        EventHistory history = new(_store, ledger);
        ledger.Add([Event(1, 1, 0, ClusterEventKind.LeaderElected)]);
        ledger.Add([.. Enumerable.Range(2, 1000).Select(i => Event(1, i, i, ClusterEventKind.LeaseExpired))]);
        history.Flush();
        Assert.Equal(1, Assert.Single(history.Read(Start, Start.AddHours(1), kind => kind == ClusterEventKind.LeaderElected)).Sequence);
        string filler = new('x', 1000);
        for (int i = 0; i < 3000; i++)
        {
            ledger.Add([Event(1, 2000 + i, 2000, ClusterEventKind.LeaseExpired) with { Text = filler }]);
            history.Flush();
        }

        Assert.Single(history.Read(Start, Start.AddHours(1), kind => kind == ClusterEventKind.LeaderElected));
        EventLedger next = new(50);
        new EventHistory(_store, next).Resume(1, 100);
        Assert.Contains(next.Recent, item => item.Kind == ClusterEventKind.LeaderElected);
    }

    [Fact]
    public void All_fields_of_an_event_are_stored()
    {
        EventLedger ledger = new(10);
        EventHistory history = new(_store, ledger);
        ClusterEvent told = Event(ulong.MaxValue, 7, 1, ClusterEventKind.VoteRefused) with
        {
            OtherMemberId = 5, Reason = ClusterEventReason.LogBehind, ReasonMemberId = 6, IsPreVote = true, Duration = TimeSpan.FromMilliseconds(1100),
            Detail = new EventDetail { Step = MemberStep.Handover, Name = "name", Cause = "cause" },
        };
        ledger.Add([told]);
        history.Flush();
        Assert.Equal(told, Assert.Single(history.Read(Start, Start.AddSeconds(2), _ => true)));
    }

    private static ClusterEvent Event(ulong member, long sequence, int second, ClusterEventKind kind = ClusterEventKind.SlowSync) =>
        new(sequence, member, Start.AddSeconds(second), 1, kind, 0, "text") { Epoch = 1000 };
}
