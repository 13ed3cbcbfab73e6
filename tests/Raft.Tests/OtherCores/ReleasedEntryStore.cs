using System.Buffers;

namespace WebEtcd.Raft;

/// <summary>Gives the store of the released core the members of today's store that the worlds call.</summary>
public sealed class EntryStore(ulong baseIndex, ulong baseTerm, ConfState members, ArrayPool<byte>? pool = null)
{
    private readonly MemoryLogStorage _released = new(default, members, baseIndex, baseTerm, pool);

    public ulong BaseIndex => FirstIndex - 1;

    public ulong BaseTerm => FindTerm(BaseIndex)!.Value;

    public ulong FirstIndex => _released.FirstIndex;

    public ulong LastIndex => _released.LastIndex;

    public bool IsSnapshotWanted => _released.IsSnapshotWanted;

    public ulong? FindTerm(ulong index) => _released.Term(index, out ulong term) == LogReadError.None ? term : null;

    public IReadOnlyList<Entry> ReadAll() => Read(FirstIndex, LastIndex);

    public IReadOnlyList<Entry> Read(ulong first, ulong last, ulong maxBytes = ulong.MaxValue) =>
        _released.Entries(first, last + 1, maxBytes, out IReadOnlyList<Entry> entries) == LogReadError.None
            ? entries
            : throw new RaftInvariantException($"the log lacks some of the entries {first} to {last}");

    public void Write(IReadOnlyList<Entry> entries, int skip = 0) =>
        _released.Append(skip == 0 ? entries : [.. entries.Skip(skip)]);

    public void Pack(ulong maxIndex, int maxCount) => _released.Pack(maxIndex, maxCount);

    public void DropThrough(ulong index) => _released.Compact(index);

    public void RestartAt(Snapshot received) => _released.ApplySnapshot(received);

    public void RecordSnapshot(ulong index, ConfState configuration) =>
        _released.CreateSnapshot(index, configuration, default);

    public Snapshot? RequestSnapshot() =>
        _released.Snapshot(out Snapshot? snapshot) == LogReadError.None ? snapshot : null;

    internal ILogStorage With(HardState stored)
    {
        _released.SetHardState(stored);
        return _released;
    }
}
