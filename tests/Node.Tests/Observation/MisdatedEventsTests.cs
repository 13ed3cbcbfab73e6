using WebEtcd.Node.Observation;
using WebEtcd.Shared.Observation;

namespace WebEtcd.Node.Tests.Observation;

public sealed class MisdatedEventsTests
{
    private static readonly DateTimeOffset Now = new(2026, 3, 1, 12, 0, 0, TimeSpan.Zero);

    [Fact]
    public void Events_of_a_clock_that_was_ahead_do_not_evict_new_ones()
    {
        var ledger = new EventLedger(3);
        ledger.Add([Event(1, Now), Event(2, Now.AddYears(1)), Event(3, Now.AddYears(1))]);
        ledger.Add([Event(4, Now.AddMinutes(1)), Event(5, Now.AddMinutes(2))]);
        Assert.Equal([1L, 4, 5], ledger.Recent.Select(item => item.Sequence));
    }

    [Fact]
    public void Old_events_that_arrive_late_remove_nothing()
    {
        var ledger = new EventLedger(10);
        ClusterEvent elected = Event(9, Now) with { Epoch = 2, Kind = ClusterEventKind.LeaderElected };
        ClusterEvent earlierRun = elected with { Epoch = 1, At = Now.AddDays(-30) };
        ledger.Add([elected]);
        ledger.Add([Event(8, Now.AddDays(-3)) with { Epoch = 2 }]);
        ledger.Add([earlierRun, NodeEvents.KillAfter(earlierRun, Now.AddDays(-20), "n1")]);
        Assert.Equal([30, 20, 3, 0], ledger.Recent.Select(item => (Now - item.At).TotalDays));
    }

    private static ClusterEvent Event(long sequence, DateTimeOffset at) => new(sequence, 1, at, 1, ClusterEventKind.BackupSaved, 0, "saved");
}
