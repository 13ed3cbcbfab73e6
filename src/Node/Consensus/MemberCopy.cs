using WebEtcd.Shared.Copies;
using WebEtcd.StateMachine;
using WebEtcd.StateMachine.Mvcc;

namespace WebEtcd.Node.Consensus;

/// <summary>Describes a member's own copy of the data. It needs no quorum, and any thread may call it.</summary>
internal static class MemberCopy
{
    /// <summary>The end of the log is that of the last tick.</summary>
    public static CopySummary Summarize(EtcdStateMachine machine, ConsensusState consensus) =>
        consensus.Status is { } status ? Summarize(machine, status.LastTerm, status.LastIndex) : Summarize(machine, lastTerm: 0, lastIndex: 0);

    public static CopySummary Summarize(EtcdStateMachine machine, ulong lastTerm, ulong lastIndex)
    {
        long revision = machine.Kv.CurrentRevision;
        return new CopySummary(
            revision,
            new HistoryTail(machine.Kv).TimeMsOf(revision),
            machine.Kv.RecentKeyCount,
            Math.Max(lastTerm, machine.AppliedTerm),
            Math.Max(lastIndex, machine.AppliedIndex));
    }

    /// <summary>The value of <see cref="DataCopy.Times"/>.</summary>
    public static Dictionary<long, long> TimesOf(EtcdStateMachine machine, IEnumerable<long> revisions)
    {
        var history = new HistoryTail(machine.Kv);
        return revisions.Distinct()
            .Select(revision => KeyValuePair.Create(revision, history.TimeMsOf(revision)))
            .Where(time => time.Value > 0)
            .ToDictionary();
    }
}
