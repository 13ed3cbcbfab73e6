using WebEtcd.Shared.Observation;
using WebEtcd.Shared.Protos.Observation;

namespace WebEtcd.Node.Observation.Peers;

/// <summary>
/// Passes on the history that a member has received from others. A member sends only the events of its present run itself. Without the relay, a member that
/// was down, cut off or not yet added would never get those of a run that has ended.
/// </summary>
internal static class EventRelay
{
    /// <summary>Describes the history that a member has.</summary>
    public static RelayRequest RequestOf(EventLedger ledger)
    {
        ClusterEvent[] history = ledger.History(out bool isFull);
        var request = new RelayRequest { AfterMicros = isFull ? Micros.Of(history[0].At) : 0 };
        foreach (IGrouping<(ulong MemberId, long Epoch), ClusterEvent> run in history.GroupBy(item => (item.MemberId, item.Epoch)))
        {
            request.Runs.Add(new KnownRun
            {
                MemberId = run.Key.MemberId,
                Epoch = run.Key.Epoch,
                Sequence = run.Max(item => item.IsKill ? 0 : item.Sequence),
                HasKill = run.Any(item => item.IsKill),
            });
        }

        return request;
    }

    /// <summary>Returns the history that the requester lacks.</summary>
    /// <param name="ownRun">The present run of this member, whose events the answer has already.</param>
    public static IEnumerable<RelayedRun> Answer(EventLedger ledger, RelayRequest request, (ulong MemberId, long Epoch) ownRun)
    {
        var known = request.Runs.DistinctBy(run => (run.MemberId, run.Epoch)).ToDictionary(run => (run.MemberId, run.Epoch));
        bool IsKnown(ClusterEvent item) =>
            known.TryGetValue((item.MemberId, item.Epoch), out KnownRun? run) && (item.IsKill ? run.HasKill : item.Sequence <= run.Sequence);
        return ledger.History(out _)
            .Where(item => (item.MemberId, item.Epoch) != ownRun && !IsKnown(item) && Micros.Of(item.At) > request.AfterMicros)
            .OrderBy(item => item.Sequence)
            .GroupBy(item => (item.MemberId, item.Epoch))
            .Select(run => new RelayedRun { MemberId = run.Key.MemberId, Epoch = run.Key.Epoch, Events = { run.Select(EventRows.Of) } });
    }

    public static void Receive(EventLedger ledger, IEnumerable<RelayedRun> runs)
    {
        foreach (RelayedRun run in runs.OrderBy(run => run.Epoch))
        {
            ledger.Add([.. run.Events.Select(row => EventRows.Read(row, run.MemberId, run.Epoch)).OfType<ClusterEvent>()]);
        }
    }
}
