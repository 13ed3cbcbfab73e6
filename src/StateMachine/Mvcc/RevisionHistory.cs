using System.Numerics;

namespace WebEtcd.StateMachine.Mvcc;

/// <summary>
/// The revisions of one key before its newest revision, in order. A short history is a part of a shared array (<see cref="HistorySpace"/>), with room for the next power of
/// two. A longer history has its own array. After the start, no item is overwritten, so a copy stays valid without the lock.
/// </summary>
internal struct RevisionHistory
{
    private const int MaxSharedCount = 4;

    private KeptRevision[]? _array;
    private int _start;

    public int Count { readonly get; private set; }

    private readonly Span<KeptRevision> Items => _array.AsSpan(_start, Count);

    private readonly int Capacity => Count > MaxSharedCount ? _array!.Length : (int)BitOperations.RoundUpToPowerOf2((uint)Count);

    public readonly ref readonly KeptRevision this[int index] => ref Items[index];

    /// <summary>Inserts a revision in order. Only at a start do revisions come in any order.</summary>
    public void Add(in KeptRevision revision, HistorySpace space)
    {
        Grow(space);
        Span<KeptRevision> items = Items;
        int index = Count - 1;
        for (; index > 0 && items[index - 1].IsAfter(revision); index--)
        {
            items[index] = items[index - 1];
        }

        items[index] = revision;
    }

    /// <summary>Adds a revision at the end, whatever its order. Call <see cref="Sort"/> before the history is read.</summary>
    public void AddUnsorted(in KeptRevision revision, HistorySpace space)
    {
        Grow(space);
        Items[^1] = revision;
    }

    public readonly void Sort() => Items.Sort(static (left, right) => left.Revision.CompareTo(right.Revision));

    /// <summary>Position of the last item at or before a revision; -1 if all items are later.</summary>
    public readonly int IndexOfLastAtOrBefore(long main)
    {
        ReadOnlySpan<KeptRevision> items = Items;
        int low = 0;
        int high = items.Length;
        while (low < high)
        {
            int middle = (low + high) >>> 1;
            if (items[middle].Main <= main)
            {
                low = middle + 1;
            }
            else
            {
                high = middle;
            }
        }

        return low - 1;
    }

    /// <summary>Removes revisions, and returns the sum of their sizes.</summary>
    public long RemoveFirst(int count, HistorySpace space)
    {
        long bytes = 0;
        foreach (KeptRevision removed in Items[..count])
        {
            bytes += removed.Size;
        }

        int left = Count - count;
        if (left == 0)
        {
            this = default;
        }
        else if (count > 0)
        {
            MoveTo(Items[count..], left > MaxSharedCount ? left : (int)BitOperations.RoundUpToPowerOf2((uint)left), space);
        }

        return bytes;
    }

    private void Grow(HistorySpace space)
    {
        if (Count == Capacity)
        {
            MoveTo(Items, Count < 8 ? Math.Max(1, 2 * Count) : Count + (Count / 2), space);
        }

        Count++;
    }

    private void MoveTo(ReadOnlySpan<KeptRevision> items, int capacity, HistorySpace space)
    {
        (_array, _start) = capacity > MaxSharedCount ? (new KeptRevision[capacity], 0) : space.Take(capacity);
        Count = items.Length;
        items.CopyTo(Items);
    }
}

/// <summary>
/// Hands out parts of large arrays for short histories. With a new object for each updated key, each garbage collection had to search the key index for these objects,
/// which stopped a node with a million keys for up to 20 ms. Parts are not reused: an array is collected when a compaction has removed the revisions in it. Guarded by the
/// store's lock.
/// </summary>
internal sealed class HistorySpace
{
    private const int MinSlots = 64;

    /// <summary>128 KB. The runtime allocates arrays of this size directly in its oldest generation.</summary>
    private const int MaxSlots = 8192;

    private KeptRevision[] _array = [];
    private int _usedSlots;

    public (KeptRevision[] Array, int Start) Take(int slots)
    {
        if (_usedSlots + slots > _array.Length)
        {
            _array = new KeptRevision[Math.Clamp(2 * _array.Length, MinSlots, MaxSlots)];
            _usedSlots = 0;
        }

        _usedSlots += slots;
        return (_array, _usedSlots - slots);
    }
}
