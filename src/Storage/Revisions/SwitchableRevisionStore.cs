using WebEtcd.Shared.Pacing;
using WebEtcd.Shared.Values;
using WebEtcd.StateMachine.Mvcc;

namespace WebEtcd.Storage.Revisions;

/// <summary>
/// The revision store for the state machine. It stays the same object when a snapshot replaces the underlying store. Until the state machine has read the new
/// store (<see cref="DropReplaced"/>), records that are missing in the new store are read from the old store. That is correct because both have the same
/// history; the new store only has more revisions and may be compacted further. No compaction runs before <see cref="DropReplaced"/>.
/// </summary>
/// <param name="initialStore">The store at the start.</param>
/// <param name="clients">The writes that a compaction must not delay; null if compactions never pause.</param>
internal sealed class SwitchableRevisionStore(RefCountedStore initialStore, WritePressure? clients) : IRevisionStore
{
    private readonly Lock _compactionGate = new();
    private volatile RefCountedStore _current = initialStore;
    private volatile RefCountedStore? _replaced;
    private volatile bool _isSwitching;
    private volatile bool _isCompacting;
    private volatile bool _wasCompactionSkipped;

    public long SizeBytes
    {
        get
        {
            RefCountedStore store = EnterCurrent();
            long size = store.Revisions.SizeBytes;
            store.Leave();
            return size;
        }
    }

    public long SizeInUseBytes => _current.Revisions.SizeInUseBytes;

    public long RecordCount => _current.Revisions.RecordCount;

    public bool IsCompactionPaused => _wasCompactionSkipped || _current.Revisions.IsCompactionPaused;

    /// <summary>True if a finished compaction has freed space that the next checkpoints return to the file system. Space that is being sent as a snapshot does not count.</summary>
    internal bool HasFreeableSpace => !_isCompacting && _current.Revisions.HasFreeableSpace;

    /// <summary>The current store. Used by checkpoints, which never run at the same time as <see cref="SwitchTo"/>.</summary>
    internal RefCountedStore Current => _current;

    /// <summary>Called on the apply thread, which is stopped while stores are switched.</summary>
    public void Append(in RevisionRecord record) => _current.Revisions.Append(record);

    public bool TryRead(Revision revision, out RevisionRecord record)
    {
        RefCountedStore store = EnterCurrent();
        try
        {
            if (store.Revisions.TryRead(revision, out record))
            {
                return true;
            }
        }
        finally
        {
            store.Leave();
        }

        return _replaced is { } replaced && TryRead(replaced, revision, out record);
    }

    public Exception LossOf(Revision missing)
    {
        RefCountedStore store = EnterCurrent();
        try
        {
            return store.Revisions.LossOf(missing);
        }
        finally
        {
            store.Leave();
        }
    }

    public int Visit(ReadOnlySpan<Revision> revisions, IKeyValueVisitor visitor)
    {
        int visited = 0;
        while (true)
        {
            RefCountedStore store = EnterCurrent();
            try
            {
                visited += store.Revisions.Visit(revisions[visited..], visitor);
            }
            finally
            {
                store.Leave();
            }

            if (visited == revisions.Length || !TryRead(revisions[visited], out RevisionRecord record))
            {
                return visited;
            }

            visitor.Visit(KeyValueView.Of(record.KeyValue));
            visited++;
        }
    }

    public void Scan(IRevisionVisitor visitor)
    {
        RefCountedStore store = EnterCurrent();
        try
        {
            store.Revisions.Scan(visitor);
        }
        finally
        {
            store.Leave();
        }
    }

    public void ScanChecksums(IChecksumVisitor visitor, Func<bool> shouldStop)
    {
        RefCountedStore store = EnterCurrent();
        try
        {
            store.Revisions.ScanChecksums(visitor, shouldStop);
        }
        finally
        {
            store.Leave();
        }
    }

    public CompactionResult Compact(Func<Revision, bool> isObsolete, Func<bool> shouldStop, bool isLazy)
    {
        lock (_compactionGate)
        {
            _wasCompactionSkipped = _replaced is not null;
            if (_wasCompactionSkipped)
            {
                return new CompactionResult(0, ObsoleteEnd: long.MaxValue);
            }

            _isCompacting = true;
            try
            {
                return _current.Revisions.Compact(isObsolete, () => _isSwitching || shouldStop(), isLazy, clients);
            }
            finally
            {
                _isCompacting = false;
            }
        }
    }

    public long? ReadFreeDiskBytes() => _current.Revisions.ReadFreeDiskBytes();

    public Action? CreatePace() => clients is null ? null : _current.Revisions.CreateScanPacer(clients).Pause;

    public void DropReplaced()
    {
        LeaveReplaced();
        _current.Revisions.FreeBeforeOpened();
    }

    /// <summary>Replaces the underlying store. Waits for a running compaction. No record may be appended during the switch.</summary>
    internal void SwitchTo(RefCountedStore next)
    {
        _isSwitching = true;
        lock (_compactionGate)
        {
            _replaced?.LeaveReplaced();
            _replaced = _current;
            _current = next;
            _isSwitching = false;
        }
    }

    /// <summary>Releases the stores. Call it after the last use.</summary>
    internal void Close()
    {
        LeaveReplaced();
        _current.Leave();
    }

    private void LeaveReplaced()
    {
        lock (_compactionGate)
        {
            RefCountedStore? replaced = _replaced;
            _replaced = null;
            replaced?.LeaveReplaced();
        }
    }

    private static bool TryRead(RefCountedStore store, Revision revision, out RevisionRecord record)
    {
        record = default;
        if (!store.TryEnter())
        {
            return false;
        }

        try
        {
            return store.Revisions.TryRead(revision, out record);
        }
        finally
        {
            store.Leave();
        }
    }

    private RefCountedStore EnterCurrent()
    {
        while (true)
        {
            // If the store cannot be entered, it was replaced since _current was read, or this object is closed.
            RefCountedStore store = _current;
            if (store.TryEnter())
            {
                return store;
            }

            ObjectDisposedException.ThrowIf(store == _current, this);
        }
    }
}

/// <summary>
/// A revision store with the number of its users: its owner, current reads, and snapshots that are sent from it. After the last user has left, a callback
/// closes the store.
/// </summary>
internal sealed class RefCountedStore(RevisionStore revisions, int number, RevisionLayout layout, Action<RefCountedStore> onUnused)
{
    private int _users = 1;
    private volatile bool _isReplaced;

    /// <summary>Only a start sets it, before other threads use the store.</summary>
    internal RevisionStore Revisions { get; set; } = revisions;

    internal int Number { get; } = number;

    internal RevisionLayout Layout { get; } = layout;

    /// <summary>True if another store has replaced this store, so that its files are no longer needed.</summary>
    internal bool IsReplaced => _isReplaced;

    /// <summary>Adds a user. Returns false if the last user has left, because the store is closed then.</summary>
    internal bool TryEnter()
    {
        int users = Volatile.Read(ref _users);
        while (users > 0)
        {
            int previousUsers = Interlocked.CompareExchange(ref _users, users + 1, users);
            if (previousUsers == users)
            {
                return true;
            }

            users = previousUsers;
        }

        return false;
    }

    /// <summary>Removes a user that <see cref="TryEnter"/> added, or the owner.</summary>
    internal void Leave()
    {
        if (Interlocked.Decrement(ref _users) == 0)
        {
            onUnused(this);
        }
    }

    /// <summary>Removes the owner after another store has replaced this store.</summary>
    internal void LeaveReplaced()
    {
        _isReplaced = true;
        Leave();
    }
}
