using System.Buffers;
using WebEtcd.Shared.Values;

namespace WebEtcd.StateMachine.Mvcc;

/// <summary>
/// Finds the keys of a range at one revision, a limited number of index slots at a time, so that the lock is held only briefly. A copy continues
/// independently from the same position.
/// </summary>
internal struct RangeWalk
{
    private const int MaxSlots = 256;

    private readonly KeySpan _span;
    private readonly long _maxKeys;
    private ReadOnlyMemory<byte> _cursor;
    private bool _isStarted;

    /// <param name="maxKeys">Number of keys to return; further keys are only counted.</param>
    public RangeWalk(in KeySpan span, long revision, long maxKeys)
    {
        _span = span;
        _cursor = span.Start.Memory;
        _maxKeys = maxKeys;
        Revision = revision;
        TotalKeys = -1;
    }

    public long Revision { get; }

    /// <summary>Number of keys in the range, if it was computed before all keys were found; otherwise -1.</summary>
    public long TotalKeys { get; set; }

    /// <summary>Whether the walk may end at the first key that it only counts. <see cref="Count"/> can then be too low.</summary>
    public bool MayOmitCount { get; init; }

    /// <summary>Number of keys found so far.</summary>
    public long FoundKeys { get; private set; }

    public bool IsDone { get; private set; }

    /// <summary>Number of keys in the range. Available when <see cref="IsDone"/> is true.</summary>
    public readonly long Count => TotalKeys >= 0 ? TotalKeys : FoundKeys;

    /// <summary>
    /// Adds the next keys to the batch. Returns false if it has found a key that needs a new batch. A full batch alone does not stop the
    /// walk, so the walk ends with the batch that has its last key. Called under the store's lock.
    /// </summary>
    public bool Fill(KeyIndex index, RangeBatch batch)
    {
        bool isLatest = index.NewestRevision <= Revision;
        if (!_isStarted)
        {
            _isStarted = true;
            if (isLatest && _maxKeys < long.MaxValue)
            {
                TotalKeys = CountLive(index, _span);
            }
        }

        int budget = MaxSlots;
        while (budget > 0 && !IsDone)
        {
            if (TotalKeys >= 0 ? FoundKeys >= Math.Min(_maxKeys, TotalKeys) : MayOmitCount && FoundKeys > _maxKeys)
            {
                IsDone = true;
            }
            else if (!FillFromLeaf(index, isLatest, batch, ref budget))
            {
                return false;
            }
        }

        return true;
    }

    /// <summary>Number of existing keys of a range in the latest state, computed without a scan.</summary>
    public static long CountLive(KeyIndex index, in KeySpan span)
    {
        long end = span.IsOpen ? index.LiveCount : index.CountLiveBefore(span.End.Span);
        return Math.Max(0, end - index.CountLiveBefore(span.Start.Span));
    }

    private bool FillFromLeaf(KeyIndex index, bool isLatest, RangeBatch batch, ref int budget)
    {
        ReadOnlySpan<byte> from = _cursor.Span;
        LeafNode leaf = index.SeekLeaf(from, out int slot, out _, out byte[]? next);
        if (isLatest && leaf.LiveKeys == 0)
        {
            IsDone = !index.TryNextLive(from, out byte[] liveKey, out _);
            _cursor = liveKey;
            budget--;
            return true;
        }

        bool isInside = _span.EndsAtOrAfter(next);
        if (isInside && slot == 0 && FoundKeys >= _maxKeys && leaf.NewestRevision <= Revision)
        {
            // These keys are only counted, and the leaf has not changed since the revision, so its number of live keys is correct.
            FoundKeys += leaf.LiveKeys;
            slot = leaf.Count;
            budget--;
        }

        for (; slot < leaf.Count; slot++, budget--)
        {
            byte[] key = leaf.Keys[slot];
            if (!isInside && !_span.EndsAfter(key))
            {
                IsDone = true;
                return true;
            }

            if (budget <= 0 || (TotalKeys >= 0 && FoundKeys >= _maxKeys))
            {
                _cursor = key;
                return true;
            }

            ref KeyState state = ref leaf.States[slot];
            if (!state.TryFind(Revision, out KeptRevision found))
            {
                continue;
            }

            if (batch.IsFull && FoundKeys < _maxKeys)
            {
                _cursor = key;
                return false;
            }

            if (FoundKeys++ < _maxKeys)
            {
                bool isNewest = state.Newest.Main <= Revision;
                batch.Add(new RangeHit(key, found, isNewest ? state.Created : 0, isNewest ? state.Version : 0));
            }
        }

        _cursor = next;
        IsDone |= next is null;
        return true;
    }
}

/// <summary>The next keys of a range, found in the index.</summary>
internal sealed class RangeBatch(int maxRecordBytes) : IDisposable
{
    private const int MaxKeys = 1024;

    private RangeHit[] _hits = ArrayPool<RangeHit>.Shared.Rent(MaxKeys);
    private long _recordBytes;

    public int Count { get; private set; }

    /// <summary>True if the batch has enough keys or bytes. The last record may exceed the limit.</summary>
    public bool IsFull => Count == MaxKeys || _recordBytes >= maxRecordBytes;

    public ref RangeHit this[int index] => ref _hits[index];

    public void Add(in RangeHit hit)
    {
        _hits[Count++] = hit;
        _recordBytes += hit.Revision.Size;
    }

    public void Clear()
    {
        Count = 0;
        _recordBytes = 0;
    }

    public void Dispose()
    {
        RangeHit[] hits = _hits;
        _hits = [];
        Clear();
        if (hits.Length > 0)
        {
            ArrayPool<RangeHit>.Shared.Return(hits, clearArray: true);
        }
    }
}

/// <summary>A key of the index at one revision. <paramref name="Created"/> and <paramref name="Version"/> are 0 if only the record contains them.</summary>
internal readonly record struct RangeHit(byte[] Key, KeptRevision Revision, long Created, long Version)
{
    public int CountsBytesWithoutLease => KeyValueWire.CountsBytes(Created, Version, lease: 0);

    /// <summary>
    /// Whether a read without values needs the record: for the counters of an older change, or for the ID of a lease.
    /// The index shows a lease only by its encoded length. The lessor cannot be asked, because it may be ahead of the revision.
    /// </summary>
    public bool NeedsRecord(bool mayOmitLease) => Version == 0 || (!mayOmitLease && Revision.CountsBytes > CountsBytesWithoutLease);
}
