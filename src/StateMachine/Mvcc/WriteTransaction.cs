using Google.Protobuf;
using WebEtcd.Shared.Protos;
using WebEtcd.Shared.Values;

namespace WebEtcd.StateMachine.Mvcc;

/// <summary>
/// A transaction on the apply thread. It sees its own changes at once; readers see them after <see cref="Commit"/>. It cannot be rolled back, so everything
/// that may fail must be checked before the first change. One object is used for all transactions, one after another.
/// </summary>
/// <remarks>
/// The last change is added to the key index only with the next change or at the commit, so that a transaction with one change locks the index only once.
/// </remarks>
internal sealed class WriteTransaction(MvccStore store)
{
    /// <summary>Estimated bytes of a record besides key and value.</summary>
    public const int RecordOverheadBytes = 64;

    private readonly List<Event> _events = [];
    private readonly List<byte[]> _keysToDelete = [];
    private ulong _raftIndex;
    private long _addedBytes;
    private ByteString? _unindexedKey;
    private KeptRevision _unindexedChange;
    private long _unindexedCreated;
    private long _unindexedVersion;
    private int _puts;
    private int _deletes;
    private int _ranges;
    private long _putBytes;

    public long BeginRevision { get; private set; }

    /// <summary>
    /// Revision that the transaction reads and returns: the current revision before the first change, afterwards the transaction's own revision.
    /// </summary>
    public long Revision => BeginRevision + (_events.Count > 0 ? 1 : 0);

    /// <summary>The changes so far, in order. Valid until the next transaction begins.</summary>
    public IReadOnlyList<Event> Events => _events;

    /// <summary>Call it when the events are published. Those of a large deletion must not stay until the next write.</summary>
    public void ReleaseEvents() => _events.Clear();

    public void Begin(ulong raftIndex)
    {
        _raftIndex = raftIndex;
        _events.Clear();
        _addedBytes = 0;
        (_puts, _deletes, _ranges, _putBytes) = (0, 0, 0, 0);
        BeginRevision = store.CurrentRevision;
    }

    /// <summary>The state of a key, including changes of this transaction. False if the key does not exist.</summary>
    public bool TryGet(ByteString key, out KeyState state)
    {
        using (store.Gate.Enter())
        {
            IndexLastChange();
            return store.Index.TryGetForWrite(key, out state) && state.IsLive;
        }
    }

    /// <summary>A key with its value, including changes of this transaction; null if it does not exist.</summary>
    public KeyValue? Read(ByteString key)
    {
        if (!TryGet(key, out KeyState state))
        {
            return null;
        }

        store.TryReadKept(state.Newest.Revision, Revision, out KeyValue? keyValue);
        return keyValue;
    }

    /// <summary>Reads a range, including changes of this transaction.</summary>
    public Shared.Errors.EtcdError? Range(RangeRequest request, out RangeResponse response, IReadMeter? meter = null)
    {
        using (store.Gate.Enter())
        {
            IndexLastChange();
        }

        _ranges++;
        return store.Reader.Read(request, Revision, out response, meter);
    }

    /// <summary>Counts a range whose result is not needed, so that the metrics of all members agree.</summary>
    public void SkipRange()
    {
        _ranges++;
        store.Counters.CountRange();
    }

    public bool Put(ByteString key, ByteString value, long lease)
    {
        _puts++;
        _putBytes += key.Length + value.Length;
        bool existed = TryGet(key, out KeyState state);
        long main = BeginRevision + 1;
        var keyValue = new KeyValue
        {
            Key = key,
            Value = value,
            CreateRevision = existed ? state.Created : main,
            ModRevision = main,
            Version = existed ? state.Version + 1 : 1,
            Lease = lease,
        };
        Append(keyValue, isTombstone: false);
        return existed;
    }

    /// <summary>
    /// Deletes the keys of a range in order and returns their number. For each key it calls <paramref name="previous"/>
    /// while the key can still be read, and then <paramref name="deleted"/>.
    /// </summary>
    public int DeleteRange(in KeySpan span, Action<ByteString>? previous, Action<ByteString>? deleted)
    {
        _deletes++;
        CollectKeysToDelete(span);
        foreach (byte[] key in _keysToDelete)
        {
            ByteString name = UnsafeByteOperations.UnsafeWrap(key);
            previous?.Invoke(name);
            Append(new KeyValue { Key = name, ModRevision = BeginRevision + 1 }, isTombstone: true);
            deleted?.Invoke(name);
        }

        int count = _keysToDelete.Count;
        _keysToDelete.Clear();
        return count;
    }

    /// <summary>Makes the changes visible as a new <see cref="MvccStore.CurrentRevision"/>. Returns false if the transaction has no changes.</summary>
    public bool Commit()
    {
        store.Counters.CountTransaction(_puts, _deletes, _ranges, _putBytes);
        if (_events.Count == 0)
        {
            return false;
        }

        using (store.Gate.Enter())
        {
            IndexLastChange();
            store.Origins.Record(Revision);
            store.Publish(Revision, _events.Count, _addedBytes);
        }

        return true;
    }

    /// <summary>Size of a record as counted in <see cref="MvccStore.SizeInUseBytes"/>.</summary>
    public static int RecordBytes(KeyValue keyValue) => RecordBytes(keyValue.Key.Length, keyValue.Value.Length);

    public static int RecordBytes(int keyBytes, int valueBytes) => RecordOverheadBytes + keyBytes + valueBytes;

    private void CollectKeysToDelete(in KeySpan span)
    {
        using (store.Gate.Enter())
        {
            IndexLastChange();
            if (span.IsSingle)
            {
                LeafNode leaf = store.Index.SeekLeaf(span.Start.Span, out int slot, out bool found, out _);
                if (found && leaf.States[slot].IsLive)
                {
                    _keysToDelete.Add(leaf.Keys[slot]);
                }

                return;
            }
        }

        ReadOnlySpan<byte> from = span.Start.Span;
        bool hasMore = true;
        while (hasMore)
        {
            using (store.Gate.Enter())
            {
                hasMore = CollectFromLeaf(span, ref from);
            }
        }
    }

    private bool CollectFromLeaf(in KeySpan span, ref ReadOnlySpan<byte> from)
    {
        if (!store.Index.TryNextLive(from, out byte[] first, out _))
        {
            return false;
        }

        LeafNode leaf = store.Index.SeekLeaf(first, out int slot, out _, out byte[]? next);
        bool isInside = span.EndsAtOrAfter(next);
        for (; slot < leaf.Count; slot++)
        {
            if (!isInside && !span.EndsAfter(leaf.Keys[slot]))
            {
                return false;
            }

            if (leaf.States[slot].IsLive)
            {
                _keysToDelete.Add(leaf.Keys[slot]);
            }
        }

        from = next;
        return next is not null;
    }

    private void Append(KeyValue keyValue, bool isTombstone)
    {
        int sub = _events.Count;
        int size = RecordBytes(keyValue);
        var revision = new Revision(BeginRevision + 1, sub);
        store.Store.Append(new RevisionRecord(revision, _raftIndex, isTombstone, keyValue));
        if (_unindexedKey is not null)
        {
            using (store.Gate.Enter())
            {
                IndexLastChange();
            }
        }

        _events.Add(new Event { Type = isTombstone ? Event.Types.EventType.Delete : Event.Types.EventType.Put, Kv = keyValue });
        _addedBytes += size;
        _unindexedKey = keyValue.Key;
        _unindexedChange = new KeptRevision(
            revision.Main, sub, isTombstone, size, KeyValueWire.CountsBytes(keyValue.CreateRevision, keyValue.Version, keyValue.Lease));
        _unindexedCreated = isTombstone ? 0 : keyValue.CreateRevision;
        _unindexedVersion = keyValue.Version;
    }

    private void IndexLastChange()
    {
        if (_unindexedKey is null)
        {
            return;
        }

        store.Record(_unindexedKey, _unindexedChange, _unindexedCreated, _unindexedVersion);
        _unindexedKey = null;
    }
}
