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

    private static ClusterEvent Event(long sequence, DateTimeOffset at) => new(sequence, 1, at, 1, ClusterEventKind.BackupSaved, 0, "saved");
}
