using Google.Protobuf;
using WebEtcd.Shared.Values;

namespace WebEtcd.StateMachine.Mvcc;

/// <summary>
/// Rebuilds the key index from the records on disk, which it receives in any order. Skips the records of log entries after the checkpoint, because the log repeats these entries.
/// </summary>
/// <param name="appliedIndex">Index of the last log entry in the checkpoint.</param>
/// <param name="currentRevision">Revision of the checkpoint.</param>
/// <param name="scheduledCompact">Revision of the last accepted compaction, up to which records may be missing; -1 if there was no compaction.</param>
/// <param name="purgedCompact">Revision of the last compaction whose obsolete values are all deleted; -1 before the first such compaction.</param>
/// <param name="deletedKeys">If given, the records of these keys are skipped. Otherwise they take memory until <see cref="Finish"/>.</param>
internal sealed class StoreRestorer(ulong appliedIndex, long currentRevision, long scheduledCompact, long purgedCompact, DeletedKeys? deletedKeys)
    : IRevisionVisitor
{
    private const long RevisionOfNewStore = 1;

    private readonly long _compactedRevision = Math.Max(scheduledCompact, RevisionOfNewStore);
    private readonly List<Revision> _originBlocks = [];
    private KeyIndex _index = new();
    private Dictionary<long, int> _changeCounts = [];
    private Dictionary<ByteString, long> _leases = [];
    private long _sizeInUseBytes;
    private long _revisionsAfterCompaction;

    /// <summary>False after <see cref="DropIndex"/>.</summary>
    public bool HasIndex { get; private set; } = true;

    public KeyIndex Index => _index;

    /// <summary>Number of revisions with several changes.</summary>
    public int TransactionCount => _changeCounts.Count;

    /// <summary>Number of records so far that belong to the checkpoint.</summary>
    public long RecordCount { get; private set; }

    /// <summary>Number of deletions before the last compaction.</summary>
    public int CompactedDeletionCount { get; private set; }

    /// <summary>The lease of each key that has a lease.</summary>
    public IReadOnlyDictionary<ByteString, long> Leases => _leases;

    /// <summary>The needed blocks of times and origins, by number.</summary>
    public Dictionary<long, OriginBlock> Origins { get; } = [];

    /// <summary>The highest number of a block in the store, including obsolete blocks; -1 if the store has no block.</summary>
    public long LastOriginNumber => _originBlocks.Select(OriginRecords.NumberOf).DefaultIfEmpty(-1).Max();

    /// <summary>Releases what was built. From now on records are only counted, so that <see cref="Finish"/> still finds missing ones.</summary>
    public void DropIndex()
    {
        HasIndex = false;
        _index = new KeyIndex();
        _changeCounts = [];
        _leases = [];
        Origins.Clear();
    }

    /// <summary>Call this after all records were visited.</summary>
    /// <param name="store">The store of these records.</param>
    /// <param name="neededOrigins">The numbers of the blocks that the tables name. The store may contain many obsolete blocks.</param>
    /// <exception cref="StoreMismatchException">Revisions that were not compacted are missing: the store is damaged.</exception>
    public void Finish(IRevisionStore store, IReadOnlySet<long> neededOrigins)
    {
        _index.FinishMerging();
        foreach (Revision block in _originBlocks)
        {
            long number = OriginRecords.NumberOf(block);
            if (HasIndex && neededOrigins.Contains(number) && store.TryRead(block, out RevisionRecord record))
            {
                // Decoded one by one, so that the notes are not in memory twice.
                Origins[number] = OriginRecords.Read(record.KeyValue.Value, number);
            }
        }

        // Every revision has a change with position 0. After the compaction, no such change may be missing.
        long expected = Math.Max(0, currentRevision - _compactedRevision);
        if (_revisionsAfterCompaction < expected)
        {
            throw new StoreMismatchException(
                $"The revision store is damaged: of the {expected} revisions after {_compactedRevision}, up to {currentRevision}, it holds {_revisionsAfterCompaction}.");
        }

        if (scheduledCompact > purgedCompact)
        {
            CompactIndex();
        }
    }

    /// <summary>Replaces the content of a store by the rebuilt content.</summary>
    public void LoadInto(MvccStore store)
    {
        var changeCounts = new ChangeCounts();
        changeCounts.Load(_changeCounts);
        store.Load(_index, changeCounts, _sizeInUseBytes, currentRevision, scheduledCompact, purgedCompact);

        // A remaining reference to this object must not keep the index alive when the store drops it.
        DropIndex();
    }

    public void Visit(in RevisionRecordView record)
    {
        CompactedDeletionCount += record.IsTombstone && record.Revision.Main < scheduledCompact ? 1 : 0;
        if (OriginRecords.IsOriginBlock(record.Revision))
        {
            _originBlocks.Add(record.Revision);
        }
        else if (Counts(record))
        {
            Add(record);
        }
    }

    /// <summary>Whether a record belongs into the index. A block of origins never does, because its Raft index is the highest.</summary>
    public bool Counts(in RevisionRecordView record) =>
        record.RaftIndex <= appliedIndex && !IsPurgedDeletion(record) && deletedKeys?.Contains(record) != true;

    public static KeptRevision ChangeOf(in RevisionRecordView record) => new(
        record.Revision.Main,
        checked((int)record.Revision.Sub),
        record.IsTombstone,
        WriteTransaction.RecordBytes(record.Key.Length, record.ValueBytes),
        KeyValueWire.CountsBytes(record.CreateRevision, record.Version, record.Lease));

    /// <summary>Removes the obsolete records that are still in the store from the index. Otherwise they would count for the quota, and could raise its alarm.</summary>
    private void CompactIndex()
    {
        var kept = new List<Revision>();
        long freedBytes = 0;
        for (byte[]? cursor = []; cursor is not null; kept.Clear())
        {
            cursor = _index.CompactLeaf(cursor, scheduledCompact, kept, ref freedBytes);
        }

        _sizeInUseBytes -= freedBytes;
    }

    /// <summary>Whether this is a deletion before the last purged compaction, which has deleted all older records of its key.</summary>
    private bool IsPurgedDeletion(in RevisionRecordView record) => record.IsTombstone && record.Revision.Main < purgedCompact;

    private void Add(in RevisionRecordView record)
    {
        RecordCount++;

        // Later revisions are copied from another cluster, and not visible yet.
        if (record.Revision.Sub == 0 && record.Revision.Main > _compactedRevision && record.Revision.Main <= currentRevision)
        {
            _revisionsAfterCompaction++;
        }

        if (!HasIndex)
        {
            return;
        }

        KeptRevision revision = ChangeOf(record);
        int sub = revision.Sub;
        _sizeInUseBytes += revision.Size;
        if (sub is > 0 and < CopiedRecordWriter.FirstCompactedDeletion && revision.Main >= scheduledCompact)
        {
            _changeCounts[revision.Main] = Math.Max(_changeCounts.GetValueOrDefault(revision.Main), sub + 1);
        }

        bool isNewest = _index.Merge(record.Key, revision, record.IsTombstone ? 0 : record.CreateRevision, record.IsTombstone ? 0 : record.Version);
        if (!isNewest)
        {
            return;
        }

        if (!record.IsTombstone && record.Lease != 0)
        {
            _leases[ByteString.CopyFrom(record.Key)] = record.Lease;
        }
        else if (_leases.Count > 0)
        {
            _leases.Remove(ByteString.CopyFrom(record.Key));
        }
    }
}
