using System.Buffers;

namespace WebEtcd.Raft;

/// <summary>
/// The entries in memory. They follow the <em>base</em>, the last dropped entry, of which only the index and the term
/// are known. The older entries are packed, and the newer ones are objects. Ranges include both ends. Only
/// <see cref="IsSnapshotWanted"/> may be read outside the raft thread.
/// </summary>
/// <param name="members">The configuration of the first snapshot to offer, which is at the base.</param>
/// <param name="pool">Lends the arrays for packed entries.</param>
public sealed class EntryStore(ulong baseIndex, ulong baseTerm, ConfState members, ArrayPool<byte>? pool = null)
{
    private const long OverheadBytes = 48;

    private readonly PackedEntries _packed = new(pool ?? ArrayPool<byte>.Shared);
    private readonly EntryBuffer _unpacked = new();
    private Snapshot _offer = new(new SnapshotMetadata(baseIndex, baseTerm, members), default);
    private volatile bool _isSnapshotWanted;

    public ulong BaseIndex { get; private set; } = baseIndex;

    public ulong BaseTerm { get; private set; } = baseTerm;

    public ulong FirstIndex => BaseIndex + 1;

    /// <summary>Equals <see cref="BaseIndex"/> if there are no entries.</summary>
    public ulong LastIndex => FirstUnpacked + (ulong)_unpacked.Count - 1;

    /// <summary>The sum of <see cref="BytesOf"/> over all entries.</summary>
    public long Bytes { get; private set; }

    /// <summary>Whether a follower waits for the owner to call <see cref="RecordSnapshot"/> (rule 27).</summary>
    public bool IsSnapshotWanted => _isSnapshotWanted;

    private ulong FirstUnpacked => FirstIndex + (ulong)_packed.Count;

    /// <summary>A snapshot helps a follower only if all entries after it are still here.</summary>
    private bool IsOfferUsable => _offer.Metadata.Index >= BaseIndex;

    /// <summary>The memory that is counted for an entry, packed or not.</summary>
    public static long BytesOf(Entry entry) => OverheadBytes + entry.Data.Length;

    /// <summary>The term of the base or of an entry; null for any other index.</summary>
    public ulong? FindTerm(ulong index)
    {
        if (index >= FirstUnpacked)
        {
            return index <= LastIndex ? Unpacked(index).Term : null;
        }

        return index > BaseIndex ? _packed.TermOf(index) : index == BaseIndex ? BaseTerm : null;
    }

    public int PayloadBytes(ulong index)
    {
        RequireRange(index, index);
        return PayloadBytesAt(index);
    }

    public IReadOnlyList<Entry> ReadAll() => Read(FirstIndex, LastIndex);

    /// <summary>
    /// The first entry of a range, and as many more as fit into a limit of encoded bytes. The result never changes.
    /// An empty range ends at the index before its start.
    /// </summary>
    /// <exception cref="RaftInvariantException">The store does not have the whole range.</exception>
    public IReadOnlyList<Entry> Read(ulong first, ulong last, ulong maxBytes = EntrySize.NoLimit)
    {
        RequireRange(first, last);
        if (last < first)
        {
            return [];
        }

        ulong end = maxBytes == EntrySize.NoLimit ? last : LastThatFits(first, last, maxBytes);
        int count = (int)(end - first) + 1;
        if (first >= FirstUnpacked)
        {
            return _unpacked.Slice((int)(first - FirstUnpacked), count);
        }

        var copies = new Entry[count];
        for (ulong index = first; index <= end; index++)
        {
            copies[index - first] = index < FirstUnpacked ? _packed.Read(index) : Unpacked(index);
        }

        return copies;
    }

    /// <summary>Makes consecutive entries the end of the log, in place of all from their first index on.</summary>
    /// <param name="skip">How many entries at the start of the list to leave out.</param>
    /// <exception cref="RaftInvariantException">They would leave a gap, or replace a packed or dropped entry.</exception>
    public void Write(IReadOnlyList<Entry> entries, int skip = 0)
    {
        if (skip == entries.Count)
        {
            return;
        }

        ulong first = entries[skip].Index;
        if (first < FirstUnpacked || first > LastIndex + 1)
        {
            throw new RaftInvariantException(
                $"new entries must begin between {FirstUnpacked} and {LastIndex + 1}, but begin at {first}");
        }

        Bytes -= BytesBetween(first, LastIndex);
        _unpacked.TruncateTo((int)(first - FirstUnpacked));
        _unpacked.AddRange(entries, skip);
        Bytes += BytesBetween(first, LastIndex);
    }

    /// <summary>Packs the oldest unpacked entries, but none after an index. They cannot be replaced afterwards.</summary>
    public void Pack(ulong maxIndex, int maxCount)
    {
        int count = 0;
        while (count < Math.Min(maxCount, _unpacked.Count) && _unpacked[count].Index <= maxIndex)
        {
            _packed.Add(_unpacked[count++]);
        }

        ReleaseUnpacked(count);
    }

    /// <summary>Moves the base forward to an entry. Does nothing if that entry is already dropped.</summary>
    /// <exception cref="RaftInvariantException">The index is beyond the end.</exception>
    public void DropThrough(ulong index)
    {
        if (index <= BaseIndex)
        {
            return;
        }

        BaseTerm = RequireTerm(index);
        Bytes -= BytesBetween(FirstIndex, index);
        int count = (int)(index - BaseIndex);
        int packedCount = Math.Min(count, _packed.Count);
        _packed.RemoveFirst(packedCount);
        ReleaseUnpacked(count - packedCount);
        BaseIndex = index;
    }

    /// <summary>Drops the oldest entries until <see cref="Bytes"/> is within a limit, but none after an index.</summary>
    public void DropToFit(long maxBytes, ulong maxIndex)
    {
        ulong newBase = BaseIndex;
        long remaining = Bytes;
        while (remaining > maxBytes && newBase < Math.Min(maxIndex, LastIndex))
        {
            newBase++;
            remaining -= BytesBetween(newBase, newBase);
        }

        DropThrough(newBase);
    }

    /// <summary>Drops all entries. A received snapshot becomes the base, and the snapshot to offer.</summary>
    /// <exception cref="RaftInvariantException">It is not newer than both.</exception>
    public void RestartAt(Snapshot received)
    {
        (ulong index, ulong term, _) = received.Metadata;
        ulong covered = Math.Max(BaseIndex, _offer.Metadata.Index);
        if (index <= covered)
        {
            throw new RaftInvariantException($"the log cannot restart at {index}: the state has reached {covered}");
        }

        _packed.RemoveFirst(_packed.Count);
        _unpacked.Clear();
        (BaseIndex, BaseTerm, Bytes, _offer) = (index, term, 0, received);
    }

    /// <summary>
    /// Notes that the owner can send its state at an index. The log may have moved on while that state was written,
    /// so an index before the base or before the offered snapshot is no error, and leaves the offer as it is.
    /// </summary>
    /// <exception cref="RaftInvariantException">The index is beyond the end.</exception>
    public void RecordSnapshot(ulong index, ConfState configuration)
    {
        if (index >= Math.Max(BaseIndex, _offer.Metadata.Index))
        {
            _offer = new Snapshot(new SnapshotMetadata(index, RequireTerm(index), configuration), default);
        }

        SettleSnapshotRequest();
    }

    /// <summary>A snapshot that the entries continue. If there is none, sets <see cref="IsSnapshotWanted"/>.</summary>
    public Snapshot? RequestSnapshot()
    {
        _isSnapshotWanted = !IsOfferUsable;
        return IsOfferUsable ? _offer : null;
    }

    /// <summary>Clears <see cref="IsSnapshotWanted"/> if a request would succeed now.</summary>
    internal void SettleSnapshotRequest() => _isSnapshotWanted &= !IsOfferUsable;

    /// <summary>Creates the entry after the last one.</summary>
    internal void Add(ulong term, EntryType type, ReadOnlyMemory<byte> data)
    {
        var entry = new Entry(term, LastIndex + 1, type, data);
        _unpacked.Add(entry);
        Bytes += BytesOf(entry);
    }

    private Entry Unpacked(ulong index) => _unpacked[(int)(index - FirstUnpacked)];

    private int PayloadBytesAt(ulong index) =>
        index < FirstUnpacked ? _packed.PayloadBytesOf(index) : Unpacked(index).Data.Length;

    private ulong EncodedBytesAt(ulong index) =>
        index < FirstUnpacked ? _packed.EncodedBytesOf(index) : EntrySize.EncodedBytes(Unpacked(index));

    private long BytesBetween(ulong first, ulong last)
    {
        long bytes = 0;
        for (ulong index = first; index <= last; index++)
        {
            bytes += OverheadBytes + PayloadBytesAt(index);
        }

        return bytes;
    }

    /// <summary>Measures entries in place, so that no packed entry is copied in vain (rule 22).</summary>
    private ulong LastThatFits(ulong first, ulong last, ulong maxBytes)
    {
        ulong next = first;
        ulong room = maxBytes;
        while (next <= last && EncodedBytesAt(next) is var bytes && bytes <= room)
        {
            room -= bytes;
            next++;
        }

        return Math.Max(first, next - 1);
    }

    private void ReleaseUnpacked(int count)
    {
        if (count > 0)
        {
            _unpacked.RemoveFirst(count);
            _unpacked.ReleaseFreeSlots();
        }
    }

    private ulong RequireTerm(ulong index) => FindTerm(index) ?? throw Missing(index);

    private void RequireRange(ulong first, ulong last)
    {
        if (first <= BaseIndex || last > LastIndex)
        {
            throw Missing(last > LastIndex ? last : first);
        }

        ArgumentOutOfRangeException.ThrowIfGreaterThan(first, last + 1);
    }

    private RaftInvariantException Missing(ulong index) => new(index > LastIndex
        ? $"entry {index} is needed, but the log ends at {LastIndex}"
        : $"entry {index} is needed, but the log is compacted up to {BaseIndex}");
}
