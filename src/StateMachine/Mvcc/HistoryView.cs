using System.Runtime.InteropServices;
using Google.Protobuf;
using WebEtcd.Shared.Errors;
using WebEtcd.Shared.Values;

namespace WebEtcd.StateMachine.Mvcc;

/// <summary>
/// The whole history at one moment, for a backup: the records that a compaction at the compacted revision keeps, and all later records up to the current
/// revision. Reads and writes may continue meanwhile. New compactions may be accepted, but no records may be deleted.
/// </summary>
public sealed class HistoryView
{
    private const int BatchRecords = 1024;

    /// <summary>Small, because visitors may copy all records of a batch.</summary>
    private const int BatchBytes = 256 << 10;

    private readonly MvccStore _store;
    private readonly int _generation;
    private readonly List<OriginBlock> _origins;

    internal HistoryView(MvccStore store)
    {
        _store = store;
        _generation = store.Compactor.Generation;
        Revision = store.CurrentRevision;
        CompactedRevision = store.CompactedRevision;
        _origins = store.Origins.Blocks();
    }

    /// <summary>The last revision in the history.</summary>
    public long Revision { get; }

    /// <summary>The compacted revision; -1 if there was no compaction.</summary>
    public long CompactedRevision { get; }

    /// <summary>Times and origins of the revisions, for <see cref="OriginBackup.Restore"/>.</summary>
    public IEnumerable<byte[]> Origins => _origins.Select(static block => block.ToRow().ToByteArray());

    /// <summary>Lists the records from the key index, ordered by revision.</summary>
    /// <exception cref="EtcdException">A snapshot from the leader has replaced the store meanwhile.</exception>
    public HistoryRecord[] ListRecords()
    {
        // Counted first, because a growing list of millions of records would need three times their memory.
        int count = 0;
        ForEachRecord((_, _) => count++);
        var records = new HistoryRecord[count];
        count = 0;
        ForEachRecord((key, change) => records[count++] = new HistoryRecord(change, key.Length));
        records.AsSpan().Sort(static (left, right) => left.Revision.CompareTo(right.Revision));
        return records;
    }

    /// <summary>Passes listed records to a visitor without copying them.</summary>
    /// <param name="afterBatch">Called after each few hundred kilobytes. Unlike the visitor, it may block.</param>
    /// <exception cref="EtcdException">A snapshot from the leader has replaced the store meanwhile, and lacks a record.</exception>
    public void Visit(ReadOnlySpan<HistoryRecord> records, IKeyValueVisitor visitor, Action? afterBatch = null)
    {
        var batch = new List<Revision>(BatchRecords);
        for (int next = 0; next < records.Length;)
        {
            batch.Clear();
            for (int bytes = 0; next < records.Length && batch.Count < BatchRecords && bytes < BatchBytes; next++)
            {
                batch.Add(records[next].Revision);
                bytes += records[next].Bytes;
            }

            Visit(batch, visitor);
            afterBatch?.Invoke();
        }
    }

    private void ForEachRecord(Action<byte[], KeptRevision> found)
    {
        for (byte[]? cursor = []; cursor is not null;)
        {
            using (_store.Gate.EnterAfterOthers())
            {
                RequireSameStore();
                LeafNode leaf = _store.Index.SeekLeaf(cursor, out int slot, out _, out cursor);
                for (; slot < leaf.Count; slot++)
                {
                    ForEachRecord(leaf.Keys[slot], leaf.States[slot], found);
                }
            }
        }
    }

    private void ForEachRecord(byte[] key, in KeyState state, Action<byte[], KeptRevision> found)
    {
        if (state.TryFind(CompactedRevision, out KeptRevision kept) && kept.Main < CompactedRevision)
        {
            found(key, kept);
        }

        int pastCount = state.Past.Count;
        for (int i = 0; i <= pastCount; i++)
        {
            KeptRevision change = i < pastCount ? state.Past[i] : state.Newest;
            if (change.Main >= CompactedRevision && change.Main <= Revision && change.Sub < CopiedRecordWriter.FirstCompactedDeletion)
            {
                found(key, change);
            }
        }
    }

    private void Visit(List<Revision> batch, IKeyValueVisitor visitor)
    {
        int visited = _store.Store.Visit(CollectionsMarshal.AsSpan(batch), visitor);
        if (visited < batch.Count)
        {
            RequireSameStore();
            throw _store.Store.LossOf(batch[visited]);
        }
    }

    private void RequireSameStore()
    {
        if (_store.Compactor.Generation != _generation)
        {
            throw StoreReplaced();
        }
    }

    private static EtcdException StoreReplaced() =>
        new(StatusCode.Unavailable, "etcdserver: the store was replaced by a snapshot of the leader, try again");
}

/// <summary>A record of a <see cref="HistoryView"/> without its key and value, in 16 bytes.</summary>
public readonly struct HistoryRecord
{
    private readonly KeptRevision _change;

    internal HistoryRecord(in KeptRevision change, int keyLength) =>
        _change = new KeptRevision(change.Main, change.Sub, change.IsTombstone, change.IsTombstone ? KeyValueWire.LengthBytes(keyLength) : change.WireBytes(keyLength));

    public Revision Revision => _change.Revision;

    public bool IsDeletion => _change.IsTombstone;

    /// <summary>Length in etcd's encoding, in which a deletion has only its key.</summary>
    public int Bytes => _change.Size;
}
