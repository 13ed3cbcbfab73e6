using System.Collections;

namespace WebEtcd.Raft;

/// <summary>
/// An array of consecutive entries that hands out slices without copying. Slices stay valid because each array slot is written only once:
/// an append after a truncation moves the remaining entries to a new array.
/// </summary>
internal sealed class EntryBuffer
{
    private const int MinCapacity = 16;

    /// <summary>An empty array of up to this size is reused. A larger array is released, because it still references its old entries.</summary>
    private const int MaxReusedCapacity = 256;

    /// <summary>Payloads of removed entries that the array may still reference. No share of memory counts them.</summary>
    private const int MaxRemovedBytes = 512 << 10;

    /// <summary>Raises that limit for each remaining entry, so that a long buffer is copied seldom.</summary>
    private const int RemovedBytesPerEntry = 32;

    private Entry[] _entries = [];
    private int _start;
    private int _writtenEnd;
    private long _removedBytes;

    public int Count { get; private set; }

    public Entry this[int index] => _entries[_start + index];

    public ReadOnlySpan<Entry> Span => _entries.AsSpan(_start, Count);

    public void Add(Entry entry)
    {
        Reserve(1);
        _entries[_start + Count] = entry;
        Count++;
        _writtenEnd = _start + Count;
    }

    public void AddRange(IReadOnlyList<Entry> entries, int from)
    {
        int addedCount = entries.Count - from;
        Reserve(addedCount);
        Span<Entry> target = _entries.AsSpan(_start + Count, addedCount);
        if (entries is EntrySlice slice)
        {
            slice.Span[from..].CopyTo(target);
        }
        else
        {
            for (int i = 0; i < addedCount; i++)
            {
                target[i] = entries[from + i];
            }
        }

        Count += addedCount;
        _writtenEnd = _start + Count;
    }

    /// <summary>
    /// Makes room for <paramref name="addedCount"/> entries, in a new array if the current array is full or its next slots were written before.
    /// </summary>
    private void Reserve(int addedCount)
    {
        int end = _start + Count;
        if (end >= _writtenEnd && end + addedCount <= _entries.Length)
        {
            return;
        }

        Reallocate(Math.Max(MinCapacity, Math.Max(Count + addedCount, Count * 2)));
    }

    public EntrySlice Slice(int from, int count) => new(_entries, _start + from, count);

    public void TruncateTo(int count) => Count = count;

    public void RemoveFirst(int count)
    {
        foreach (ref readonly Entry entry in Span[..count])
        {
            _removedBytes += entry.Data.Length;
        }

        _start += count;
        Count -= count;
        if (Count == 0 && _entries.Length > MaxReusedCapacity)
        {
            Clear();
        }
        else if (_removedBytes > MaxRemovedBytes + ((long)Count * RemovedBytesPerEntry))
        {
            Shrink();
        }
    }

    /// <summary>Moves the entries to a smaller array when many slots at the front are unused, so that old entries can be collected.</summary>
    public void ReleaseFreeSlots()
    {
        if (_start > Math.Max(MaxReusedCapacity, Count / 8))
        {
            Shrink();
        }
    }

    public void Clear()
    {
        _entries = [];
        _start = 0;
        _writtenEnd = 0;
        _removedBytes = 0;
        Count = 0;
    }

    private void Shrink() => Reallocate(Math.Max(MinCapacity, Count + (Count / 2)));

    private void Reallocate(int capacity)
    {
        var newEntries = new Entry[capacity];
        Span.CopyTo(newEntries);
        _entries = newEntries;
        _start = 0;
        _writtenEnd = Count;
        _removedBytes = 0;
    }
}

/// <summary>
/// A fixed range of consecutive entries. It stays valid on any thread while the log grows, is truncated or compacted, because its array slots are never
/// written again.
/// </summary>
public sealed class EntrySlice : IReadOnlyList<Entry>
{
    private readonly Entry[] _entries;
    private readonly int _start;

    internal EntrySlice(Entry[] entries, int start, int count)
    {
        _entries = entries;
        _start = start;
        Count = count;
    }

    public int Count { get; }

    /// <summary>The entries, for loops that avoid an interface call for each entry.</summary>
    public ReadOnlySpan<Entry> Span => _entries.AsSpan(_start, Count);

    /// <inheritdoc />
    public Entry this[int index] => Span[index];

    /// <inheritdoc />
    public IEnumerator<Entry> GetEnumerator()
    {
        for (int i = 0; i < Count; i++)
        {
            yield return _entries[_start + i];
        }
    }

    IEnumerator IEnumerable.GetEnumerator() => GetEnumerator();
}
