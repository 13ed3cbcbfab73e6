using WebEtcd.Shared.Protos.Tables;
using WebEtcd.StateMachine.Lease;
using WebEtcd.StateMachine.Mvcc;

namespace WebEtcd.StateMachine;

/// <summary>
/// The tables of a state whose records are still being read. Pass each record of its store once, in any order, and then call <see cref="Finish"/>. Used by one thread at a time.
/// </summary>
public sealed class PendingRestore : IRevisionVisitor
{
    private readonly StateTables _tables;
    private readonly Lessor _leases;
    private readonly StoreRestorer _restorer;

    internal PendingRestore(StateTables tables, Lessor leases)
    {
        long scheduledCompact = tables.HasScheduledCompactRevision ? tables.ScheduledCompactRevision : -1;
        long purgedCompact = tables.HasFinishedCompactRevision ? tables.FinishedCompactRevision : -1;
        _tables = tables;
        _leases = leases;
        _restorer = new StoreRestorer(tables.AppliedIndex, Math.Max(1, tables.CurrentRevision), Math.Max(scheduledCompact, purgedCompact), purgedCompact);
    }

    public void Visit(in RevisionRecordView record) => _restorer.Visit(record);

    /// <param name="store">The store of the records.</param>
    /// <exception cref="InvalidOperationException">The tables do not match the records.</exception>
    public PreparedRestore Finish(IRevisionStore store)
    {
        ArgumentNullException.ThrowIfNull(store);
        _restorer.Finish(store, (_tables.Origins?.Numbers ?? []).ToHashSet());
        IEnumerable<LeaseRecord> leases = _tables.Leases.Select(static row => new LeaseRecord(row.Id, row.TtlSeconds, row.RemainingTtlSeconds));
        return new PreparedRestore(_tables, _restorer, _leases.PrepareRestore(leases, _restorer.Leases));
    }
}

/// <summary>
/// A restored state that was read and checked, so that <see cref="EtcdStateMachine.Restore(PreparedRestore, long)"/> only has to put it in the place of the
/// current state. Can be used once.
/// </summary>
public sealed class PreparedRestore
{
    internal PreparedRestore(StateTables tables, StoreRestorer store, RestoredLeases leases)
    {
        Tables = tables;
        Store = store;
        Leases = leases;
    }

    /// <summary>Index of the last log entry that the state contains.</summary>
    public ulong AppliedIndex => Tables.AppliedIndex;

    internal StateTables Tables { get; }

    internal StoreRestorer Store { get; }

    internal RestoredLeases Leases { get; }
}
