using WebEtcd.Shared.Memory;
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
    private readonly EtcdStateMachine _machine;
    private readonly Func<long>? _maxIndexBytes;
    private readonly long _compactedRevision;
    private readonly StoreRestorer _restorer;

    internal PendingRestore(StateTables tables, EtcdStateMachine machine, Func<long>? maxIndexBytes, DeletedKeys? deletedKeys = null)
    {
        long scheduledCompact = tables.HasScheduledCompactRevision ? tables.ScheduledCompactRevision : -1;
        long purgedCompact = tables.HasFinishedCompactRevision ? tables.FinishedCompactRevision : -1;
        _tables = tables;
        _machine = machine;
        _maxIndexBytes = maxIndexBytes;
        _compactedRevision = Math.Max(scheduledCompact, purgedCompact);
        _restorer = new StoreRestorer(tables.AppliedIndex, Math.Max(1, tables.CurrentRevision), _compactedRevision, purgedCompact, deletedKeys);
        ExpectedIndexBytes = IndexSize.BytesOfLeases(tables.Leases.Count) + NoteBytes;
    }

    /// <summary>About what the index of the records so far will take, also if it is built only later.</summary>
    public long ExpectedIndexBytes { get; private set; }

    /// <summary>The memory that this restore holds now, by <see cref="IndexSize"/>.</summary>
    public long IndexBytes => IndexSize.RestoredBytesOf(_restorer, _tables.Leases.Count) + NoteBytes;

    /// <summary>An old checkpoint has notes too, but no count of them. This member's own are then the best guess.</summary>
    private long NoteBytes => _tables.Origins is { NoteBytes: > 0 } origins ? origins.NoteBytes : IndexSize.NoteBytesOf(_machine);

    /// <summary>
    /// Reads a whole store. Its records come in any order, so a deleted key may be in the index until the end. If that takes too much memory,
    /// the store is read twice more: first for the deletions, and then without their keys.
    /// </summary>
    /// <param name="maxBytes">The memory for the new index; null for no limit.</param>
    internal static PreparedRestore Read(StateTables tables, EtcdStateMachine machine, IRevisionStore store, long? maxBytes)
    {
        bool isPurged = tables.FinishedCompactRevision >= tables.ScheduledCompactRevision;
        long? bothIndexesBytes = isPurged ? null : IndexSize.BytesOf(machine) + maxBytes;
        var restore = new PendingRestore(tables, machine, bothIndexesBytes is { } bytes ? () => bytes : null);
        store.Scan(restore);
        restore.DropIndexIfTooLarge();
        if (restore._restorer.HasIndex)
        {
            return restore.Finish(store);
        }

        var deletedKeys = new DeletedKeys(restore._compactedRevision, restore._restorer.CompactedDeletionCount);
        store.Scan(deletedKeys);
        restore = new PendingRestore(tables, machine, maxIndexBytes: null, deletedKeys);
        store.Scan(restore);
        return restore.Finish(store);
    }

    public void Visit(in RevisionRecordView record)
    {
        _restorer.Visit(record);
        ExpectedIndexBytes += IndexSize.MostBytesOf(record, _compactedRevision);
        DropIndexIfTooLarge();
    }

    /// <param name="store">The store of the records.</param>
    /// <param name="memory">Limits the check of a store whose index was dropped; null for no limit.</param>
    /// <exception cref="StoreMismatchException">The tables do not match the records.</exception>
    public PreparedRestore Finish(IRevisionStore store, MemoryBudget? memory = null)
    {
        ArgumentNullException.ThrowIfNull(store);
        DropIndexIfTooLarge();
        _restorer.Finish(store, (_tables.Origins?.Numbers ?? []).ToHashSet());
        RequireDigest(store, memory);
        if (!_restorer.HasIndex)
        {
            RestoredLeases.CheckIds(_tables.Leases.Select(static row => row.Id));
            return new PreparedRestore(_tables, _restorer, leases: null);
        }

        IEnumerable<LeaseRecord> leases = _tables.Leases.Select(static row => new LeaseRecord(row.Id, row.TtlSeconds, row.RemainingTtlSeconds));
        return new PreparedRestore(_tables, _restorer, _machine.Leases.PrepareRestore(leases, _restorer.Leases));
    }

    /// <summary>Also without an index, because a snapshot must be rejected before it replaces the receiver's own store.</summary>
    private void RequireDigest(IRevisionStore store, MemoryBudget? memory)
    {
        if (_tables.LiveKeys is not { } expected)
        {
            return;
        }

        KeyDigest found = _restorer.HasIndex ? _restorer.Index.Digest : DigestScan.Run(store, _restorer, memory);
        if (found != KeyDigest.Of(expected))
        {
            string difference = found.Count == expected.Count ? "other revisions of them" : $"{found.Count}";
            throw new StoreMismatchException($"The revision store is damaged: its checkpoint has {expected.Count} keys, and it holds {difference}.");
        }
    }

    private void DropIndexIfTooLarge()
    {
        long roomBytes = _maxIndexBytes?.Invoke() ?? long.MaxValue;
        if (_restorer.HasIndex && IndexSize.BytesOf(_machine) + IndexBytes > roomBytes)
        {
            _restorer.DropIndex();
        }
    }
}

/// <summary>
/// A restored state that was read and checked, so that <see cref="EtcdStateMachine.Restore(PreparedRestore, long)"/> only has to put it in the place of the
/// current state. Can be used once.
/// </summary>
public sealed class PreparedRestore
{
    private RestoredLeases? _leases;

    internal PreparedRestore(StateTables tables, StoreRestorer store, RestoredLeases? leases)
    {
        Tables = tables;
        Store = store;
        _leases = leases;
        HasIndex = store.HasIndex;
    }

    /// <summary>Index of the last log entry that the state contains.</summary>
    public ulong AppliedIndex => Tables.AppliedIndex;

    public IReadOnlyList<MemberRow> Members => Tables.Members;

    /// <summary>False if the key index did not fit beside the current one. The restore then builds it, and readers wait for that.</summary>
    public bool HasIndex { get; }

    internal StateTables Tables { get; }

    internal StoreRestorer Store { get; }

    internal RestoredLeases TakeLeases()
    {
        RestoredLeases leases = _leases ?? throw new InvalidOperationException("The prepared state has no leases, or was used before.");
        _leases = null;
        return leases;
    }
}
