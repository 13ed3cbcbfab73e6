using System.Buffers;

namespace WebEtcd.Raft;

/// <summary>
/// The stored, not yet compacted part of the log, in memory. Its last entries may still be on their way to the disk. Not thread-safe: only the
/// raft thread may use it.
/// </summary>
public sealed class MemoryLogStorage : ILogStorage
{
    /// <summary>Memory of an entry besides its payload.</summary>
    private const int EntryOverheadBytes = 48;

    /// <summary>The first entries. They are committed, so they are never replaced.</summary>
    private readonly PackedEntries _packed;

    /// <summary>The entries after the packed ones.</summary>
    private readonly EntryBuffer _recent = new();
    private HardState _hardState;
    private Snapshot _snapshot;
    private ulong _compactedIndex;
    private ulong _compactedTerm;
    private volatile bool _isSnapshotWanted;

    /// <summary>Starts from the recovered state. The log begins after <paramref name="snapshotIndex"/>.</summary>
    /// <param name="hardState">The stored hard state; empty for a member that has never run.</param>
    /// <param name="confState">The configuration at index <see cref="RaftConfig.Applied"/>.</param>
    /// <param name="snapshotIndex">Last compacted index; 0 when the log is complete.</param>
    /// <param name="snapshotTerm">Term of the entry at <paramref name="snapshotIndex"/>.</param>
    /// <param name="pool">Gives the arrays for packed entries; null for the runtime's pool.</param>
    public MemoryLogStorage(HardState hardState, ConfState confState, ulong snapshotIndex, ulong snapshotTerm, ArrayPool<byte>? pool = null)
    {
        ArgumentNullException.ThrowIfNull(confState);
        _packed = new PackedEntries(pool ?? ArrayPool<byte>.Shared);
        _hardState = hardState;
        _snapshot = new Snapshot(new SnapshotMetadata(snapshotIndex, snapshotTerm, confState), default);
        _compactedIndex = snapshotIndex;
        _compactedTerm = snapshotTerm;
    }

    /// <inheritdoc />
    public ulong LastIndex => LastPackedIndex + (ulong)_recent.Count;

    /// <inheritdoc />
    public ulong FirstIndex => _compactedIndex + 1;

    /// <summary>
    /// True if a follower needs a snapshot, and entries after the recorded snapshot were removed. It stays true until a newer snapshot is recorded. Any thread.
    /// </summary>
    public bool IsSnapshotWanted => _isSnapshotWanted;

    /// <summary>Approximate memory of all entries.</summary>
    public long Bytes { get; private set; }

    private ulong LastPackedIndex => _compactedIndex + (ulong)_packed.Count;

    /// <summary>What an entry adds to <see cref="Bytes"/>.</summary>
    public static long BytesOf(Entry entry) => entry.Data.Length + EntryOverheadBytes;

    /// <inheritdoc />
    public (HardState HardState, ConfState ConfState) InitialState() => (_hardState, _snapshot.Metadata.ConfState);

    /// <inheritdoc />
    public LogReadError Entries(ulong low, ulong high, ulong maxBytes, out IReadOnlyList<Entry> entries)
    {
        entries = [];
        if (low <= _compactedIndex)
        {
            return LogReadError.Compacted;
        }

        if (high > LastIndex + 1)
        {
            return LogReadError.Unavailable;
        }

        if (low < high && low <= LastPackedIndex)
        {
            entries = Unpack(low, high, maxBytes);
        }
        else if (low < high)
        {
            EntrySlice slice = _recent.Slice(RecentPosition(low), (int)(high - low));
            entries = slice.TakeFirst(EntrySize.CountThatFits(slice.Span, maxBytes));
        }

        return LogReadError.None;
    }

    /// <inheritdoc />
    public LogReadError Term(ulong index, out ulong term)
    {
        term = 0;
        if (index < _compactedIndex)
        {
            return LogReadError.Compacted;
        }

        if (index > LastIndex)
        {
            return LogReadError.Unavailable;
        }

        term = index == _compactedIndex ? _compactedTerm : index <= LastPackedIndex ? _packed.TermOf(index) : _recent[RecentPosition(index)].Term;
        return LogReadError.None;
    }

    /// <summary>The length of the payload of an entry between <see cref="FirstIndex"/> and <see cref="LastIndex"/>.</summary>
    public int PayloadBytes(ulong index) => index <= LastPackedIndex ? _packed.PayloadBytesOf(index) : _recent[RecentPosition(index)].Data.Length;

    /// <inheritdoc />
    public LogReadError Snapshot(out Snapshot? snapshot)
    {
        // After an older snapshot, the follower would need entries that were removed.
        _isSnapshotWanted = _snapshot.Metadata.Index < _compactedIndex;
        snapshot = _isSnapshotWanted ? null : _snapshot;
        return _isSnapshotWanted ? LogReadError.SnapshotTemporarilyUnavailable : LogReadError.None;
    }

    /// <summary>Adds entries. If they overlap the stored entries, they replace these and all entries after them.</summary>
    /// <exception cref="RaftInvariantException">The entries would leave a gap after the last stored entry, or replace a packed entry.</exception>
    public void Append(IReadOnlyList<Entry> entries)
    {
        ArgumentNullException.ThrowIfNull(entries);
        if (entries.Count == 0 || entries[^1].Index < FirstIndex)
        {
            return;
        }

        ulong first = entries[0].Index;
        int from = first < FirstIndex ? (int)(FirstIndex - first) : 0;
        ulong start = Math.Max(first, FirstIndex);
        if (start > LastIndex + 1)
        {
            throw new RaftInvariantException($"the stored log ends at {LastIndex}: entry {start} would leave a gap");
        }

        if (start <= LastPackedIndex)
        {
            throw new RaftInvariantException($"entry {start} would be replaced, although the log is committed up to {LastPackedIndex}");
        }

        Bytes -= BytesBetween(start, LastIndex);
        _recent.TruncateTo(RecentPosition(start));
        _recent.AddRange(entries, from);
        Bytes += BytesBetween(start, LastIndex);
    }

    /// <summary>
    /// Moves the oldest unpacked entries to <see cref="PackedEntries"/>, which cost the garbage collector nothing. Call it for entries that were handed out to be applied,
    /// because each later read copies them.
    /// </summary>
    /// <param name="committedIndex">Later entries are not packed.</param>
    /// <param name="maxCount">The most entries to pack in this call.</param>
    public void Pack(ulong committedIndex, int maxCount)
    {
        int count = 0;
        for (; count < Math.Min(maxCount, _recent.Count) && _recent[count].Index <= committedIndex; count++)
        {
            _packed.Add(_recent[count]);
        }

        RemoveRecent(count);
    }

    public void SetHardState(HardState hardState) => _hardState = hardState;

    /// <summary>
    /// Records that the state machine has a snapshot at <paramref name="index"/> with this configuration. Does nothing if a newer snapshot is recorded.
    /// </summary>
    /// <exception cref="RaftInvariantException">The index is outside the stored log.</exception>
    public void CreateSnapshot(ulong index, ConfState confState, ReadOnlyMemory<byte> data)
    {
        ArgumentNullException.ThrowIfNull(confState);
        if (index < _snapshot.Metadata.Index)
        {
            return;
        }

        LogReadError error = Term(index, out ulong term);
        if (error != LogReadError.None)
        {
            throw new RaftInvariantException($"a snapshot at {index} is outside of the stored log [{_compactedIndex}, {LastIndex}]: {error}");
        }

        _snapshot = new Snapshot(new SnapshotMetadata(index, term, confState), data);
        _isSnapshotWanted &= index < _compactedIndex;
    }

    /// <summary>Replaces the whole log by a snapshot from the leader.</summary>
    /// <exception cref="RaftInvariantException">A snapshot with the same or a higher index is recorded.</exception>
    public void ApplySnapshot(Snapshot snapshot)
    {
        ArgumentNullException.ThrowIfNull(snapshot);
        SnapshotMetadata metadata = snapshot.Metadata;
        if (_snapshot.Metadata.Index != 0 && _snapshot.Metadata.Index >= metadata.Index)
        {
            throw new RaftInvariantException($"a snapshot at {metadata.Index} would replace the snapshot at {_snapshot.Metadata.Index}");
        }

        _snapshot = snapshot;
        _isSnapshotWanted = false;
        _compactedIndex = metadata.Index;
        _compactedTerm = metadata.Term;
        _packed.RemoveFirst(_packed.Count);
        _recent.Clear();
        Bytes = 0;
    }

    /// <summary>
    /// Removes entries up to and including <paramref name="index"/>. A follower that needs them gets the recorded snapshot; if that is older than
    /// <paramref name="index"/>, it waits for a newer one (see <see cref="IsSnapshotWanted"/>).
    /// </summary>
    /// <exception cref="RaftInvariantException">The index is beyond the end of the stored log.</exception>
    public void Compact(ulong index)
    {
        if (index <= _compactedIndex)
        {
            return;
        }

        if (Term(index, out ulong term) != LogReadError.None)
        {
            throw new RaftInvariantException($"the log ends at {LastIndex} and cannot be compacted up to {index}");
        }

        Bytes -= BytesBetween(FirstIndex, index);
        int count = (int)(index - _compactedIndex);
        int packedCount = Math.Min(count, _packed.Count);
        _packed.RemoveFirst(packedCount);
        RemoveRecent(count - packedCount);
        _compactedIndex = index;
        _compactedTerm = term;
    }

    /// <summary>Removes the oldest entries until <see cref="Bytes"/> is within a limit, but none after an index.</summary>
    public void CompactToSize(long maxBytes, ulong maxIndex)
    {
        ulong index = _compactedIndex;
        for (long bytes = Bytes; bytes > maxBytes && index < Math.Min(maxIndex, LastIndex);)
        {
            index++;
            bytes -= BytesBetween(index, index);
        }

        Compact(index);
    }

    private long BytesBetween(ulong first, ulong last)
    {
        long bytes = 0;
        for (ulong index = first; index <= last; index++)
        {
            bytes += PayloadBytes(index) + EntryOverheadBytes;
        }

        return bytes;
    }

    private int RecentPosition(ulong index) => (int)(index - LastPackedIndex - 1);

    private void RemoveRecent(int count)
    {
        _recent.RemoveFirst(count);
        _recent.ReleaseFreeSlots();
    }

    private List<Entry> Unpack(ulong low, ulong high, ulong maxBytes)
    {
        List<Entry> entries = [];
        ulong bytes = 0;
        for (ulong index = low; index < high; index++)
        {
            Entry entry = index <= LastPackedIndex ? _packed.Read(index) : _recent[RecentPosition(index)];
            bytes += EntrySize.EncodedBytes(entry);
            if (bytes > maxBytes && entries.Count > 0)
            {
                break;
            }

            entries.Add(entry);
        }

        return entries;
    }
}
