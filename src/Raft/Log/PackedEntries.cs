using System.Buffers;

namespace WebEtcd.Raft;

/// <summary>
/// Consecutive entries whose payloads are copied into a few large arrays, which are reused. As objects, entries that stay for some seconds would be moved by each
/// garbage collection, and would cause collections of the whole key index. Reads return copies, so no other code refers to these arrays.
/// </summary>
internal sealed class PackedEntries(ArrayPool<byte> pool)
{
    private const int MinBlockBytes = 4 << 10;
    private const int MaxBlockBytes = 2 << 20;

    /// <summary>The garbage collector does not move larger arrays, so entries with such payloads are kept as they are.</summary>
    private const int MaxCopiedBytes = 84_000;

    private readonly List<Place> _places = [];
    private readonly List<byte[]> _blocks = [];
    private readonly Dictionary<ulong, Entry> _largeEntries = [];
    private ulong _firstIndex;
    private int _firstBlock;
    private int _usedBytesOfLastBlock;

    public int Count => _places.Count;

    public ulong TermOf(ulong index) => PlaceOf(index).Term;

    public int PayloadBytesOf(ulong index) => PlaceOf(index).Length;

    public ulong EncodedBytesOf(ulong index)
    {
        Place place = PlaceOf(index);
        return EntrySize.EncodedBytes(place.Term, index, place.Type, place.Length);
    }

    public Entry Read(ulong index)
    {
        Place place = PlaceOf(index);
        return place.Length > MaxCopiedBytes
            ? _largeEntries[index]
            : new Entry(place.Term, index, place.Type, _blocks[place.Block - _firstBlock].AsSpan(place.Offset, place.Length).ToArray());
    }

    /// <summary>Adds the entry that follows the last one.</summary>
    public void Add(Entry entry)
    {
        _firstIndex = Count == 0 ? entry.Index : _firstIndex;
        ReadOnlySpan<byte> payload = entry.Data.Span;
        if (payload.Length > MaxCopiedBytes)
        {
            _largeEntries.Add(entry.Index, entry);
            payload = [];
        }

        if (_blocks.Count == 0 || _blocks[^1].Length - _usedBytesOfLastBlock < payload.Length)
        {
            int blockBytes = _blocks.Count == 0 ? MinBlockBytes : Math.Min(2 * _blocks[^1].Length, MaxBlockBytes);
            _blocks.Add(pool.Rent(Math.Max(blockBytes, payload.Length)));
            _usedBytesOfLastBlock = 0;
        }

        payload.CopyTo(_blocks[^1].AsSpan(_usedBytesOfLastBlock));
        _places.Add(new Place(entry.Term, _firstBlock + _blocks.Count - 1, _usedBytesOfLastBlock, entry.Data.Length, entry.Type));
        _usedBytesOfLastBlock += payload.Length;
    }

    public void RemoveFirst(int count)
    {
        for (int i = 0; i < count && _largeEntries.Count > 0; i++)
        {
            _largeEntries.Remove(_firstIndex + (ulong)i);
        }

        _places.RemoveRange(0, count);
        _firstIndex += (ulong)count;
        int unusedBlocks = Count == 0 ? _blocks.Count : _places[0].Block - _firstBlock;
        for (int i = 0; i < unusedBlocks; i++)
        {
            pool.Return(_blocks[i]);
        }

        _blocks.RemoveRange(0, unusedBlocks);
        _firstBlock += unusedBlocks;
    }

    private Place PlaceOf(ulong index) => _places[(int)(index - _firstIndex)];

    /// <param name="Block">Counts all blocks since the start, so that it stays valid when earlier blocks are removed.</param>
    private readonly record struct Place(ulong Term, int Block, int Offset, int Length, EntryType Type);
}
