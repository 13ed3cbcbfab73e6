using WebEtcd.Shared.Protos;
using WebEtcd.StateMachine.Mvcc;

namespace WebEtcd.StateMachine;

/// <summary>
/// Estimates the heap that keys, versions, notes and leases need, including the peaks of a start, a backup and a growing table.
/// <see cref="BytesOf"/> reads counters without their locks, so any thread may ask for each write.
/// </summary>
public static class IndexSize
{
    /// <summary>The event for each key of a deletion, until the deletion is applied.</summary>
    public const long DeletionBytes = 256;

    /// <summary>A slot in a leaf that is 70 % full and the header of the name, less the part of the newest version in that slot.</summary>
    private const long KeyBytes = 88;

    /// <summary>
    /// 24 bytes in the history of its key, up to 32 in the store's hash index while that doubles, and 16 in the list of a backup.
    /// The rest is for its time and origin, and for the 1 to 3 bytes that the store's address cache takes in a full heap.
    /// </summary>
    private const long VersionBytes = 80;

    /// <summary>The part of <see cref="VersionBytes"/> that a record takes until it leaves the disk: the hash index and the address cache.</summary>
    private const long StoredRecordBytes = 40;

    /// <summary>A revision with several changes. Most of it is needed only during a start.</summary>
    private const long TransactionBytes = 128;

    private const long LeaseBytes = 400;

    /// <summary>The entries of a key in the tables of the leases, without the second copy of its name.</summary>
    private const long AttachedKeyBytes = 256;

    public static long BytesOf(EtcdStateMachine machine) => IndexedBytesOf(machine) + ObsoleteCostOf(machine).MemoryBytes;

    /// <summary>The part of <see cref="BytesOf"/> that a purge does not free.</summary>
    public static long IndexedBytesOf(EtcdStateMachine machine)
    {
        (int leases, int attachedKeys) = machine.Leases.RecentCounts;
        return Sum(machine.Kv.Index, machine.Kv.ChangeCounts.Count, leases, attachedKeys) + NoteBytesOf(machine);
    }

    /// <summary>A start indexes each obsolete record as a version, and each deleted key with its name, before it drops them.</summary>
    public static ObsoleteCost ObsoleteCostOf(EtcdStateMachine machine)
    {
        MvccStore store = machine.Kv;
        long records = Math.Max(0, store.Store.RecordCount - store.Index.VersionCount);
        ObsoleteRecords left = store.Compactor.Left;
        long startBytes = (records * VersionBytes) + (left.Deletions * KeyBytes) + left.DeletedNameBytes;
        return new ObsoleteCost(left.DiskBytes, records * StoredRecordBytes, startBytes);
    }

    /// <summary>What counts against the memory for keys. Takes the lock of the store.</summary>
    public static long ChargedBytesOf(EtcdStateMachine machine, long limitBytes) =>
        ChargedIndexBytesOf(machine, limitBytes) + PurgeRule.ChargedBytesOf(ObsoleteCostOf(machine), limitBytes);

    /// <summary>
    /// <see cref="ChargedBytesOf"/> after a purge. The keys of a deletion at the compacted revision do not count: they stay until a
    /// compaction after the next write, which the alarm would refuse.
    /// </summary>
    public static long ChargedIndexBytesOf(EtcdStateMachine machine, long limitBytes) =>
        IndexedBytesOf(machine) - Math.Min(KeptDeletionBytesOf(machine), limitBytes / 4);

    /// <summary>The part of <see cref="BytesOf"/> for the notes of all revisions.</summary>
    public static long NoteBytesOf(EtcdStateMachine machine) => machine.Kv.Origins.Notes.Bytes;

    /// <summary>The part of <see cref="BytesOf"/> that a compaction at the current revision would free.</summary>
    public static long HistoryBytesOf(EtcdStateMachine machine)
    {
        KeyIndex index = machine.Kv.Index;
        long liveKeys = machine.Kv.KeyCount;
        return ((index.KeyCount - liveKeys) * (KeyBytes + AverageNameBytes(index)))
            + ((index.VersionCount - liveKeys) * VersionBytes) + (machine.Kv.ChangeCounts.Count * TransactionBytes) + OldNoteBytes(machine.Kv);
    }

    /// <summary>The part of <see cref="BytesOf"/> for keys that were deleted at the compacted revision. Only a later revision frees it.</summary>
    private static long KeptDeletionBytesOf(EtcdStateMachine machine)
    {
        MvccStore store = machine.Kv;
        using (store.Gate.Enter())
        {
            long keys = Math.Min(store.Index.KeyCount - store.Index.LiveCount, store.ChangeCounts.CountOf(store.CompactedRevision));
            return keys * (KeyBytes + AverageNameBytes(store.Index));
        }
    }

    /// <summary>The number of keys that the deletion of a range would delete now.</summary>
    public static long CountKeys(EtcdStateMachine machine, DeleteRangeRequest range)
    {
        using (machine.Kv.Gate.Enter())
        {
            return RangeWalk.CountLive(machine.Kv.Index, new KeySpan(range.Key, range.RangeEnd));
        }
    }

    /// <summary>The same estimate for what a restore has read so far.</summary>
    internal static long RestoredBytesOf(StoreRestorer restorer, int leases) =>
        Sum(restorer.Index, restorer.TransactionCount, leases, restorer.Leases.Count);

    /// <summary>The most that a record of a snapshot adds to the index. Each key has a record that creates it, or one that a compaction kept.</summary>
    internal static long MostBytesOf(in RevisionRecordView record, long compactedRevision)
    {
        bool mayBeFirst = record.Version == 1 || record.Revision.Main <= compactedRevision;
        long attachedBytes = record.Lease == 0 ? 0 : AttachedKeyBytes + record.Key.Length;
        return VersionBytes + (record.Revision.Sub == 1 ? TransactionBytes : 0) + (mayBeFirst ? KeyBytes + record.Key.Length + attachedBytes : 0);
    }

    internal static long BytesOfLeases(int leases) => leases * LeaseBytes;

    private static long Sum(KeyIndex index, int transactions, int leases, int attachedKeys)
    {
        long attachedBytes = attachedKeys == 0 ? 0 : attachedKeys * (AttachedKeyBytes + AverageNameBytes(index));
        return (index.KeyCount * KeyBytes) + index.NameBytes + (index.VersionCount * VersionBytes)
            + (transactions * TransactionBytes) + (leases * LeaseBytes) + attachedBytes;
    }

    /// <summary>
    /// Only a compaction finds out which notes belong to old versions. Until then, each old version is taken to have an average one,
    /// so that the history is compacted too early rather than too late.
    /// </summary>
    private static long OldNoteBytes(MvccStore store)
    {
        NoteSize notes = store.Origins.Notes;
        long oldVersions = Math.Max(0, store.Index.VersionCount - store.KeyCount);
        return oldVersions >= notes.Count ? notes.Bytes : notes.Bytes / notes.Count * oldVersions;
    }

    private static long AverageNameBytes(KeyIndex index) => index.NameBytes / Math.Max(1, index.KeyCount);

    /// <summary>
    /// The parts of <see cref="IndexedBytesOf"/> for current keys and for leases; the rest is history. One attached key for each lease counts
    /// as part of that lease, because a lock or a registration is a lease with one key.
    /// </summary>
    public static (long KeyBytes, long LeaseBytes) CurrentBytesOf(EtcdStateMachine machine)
    {
        (int leases, int attachedKeys) = machine.Leases.RecentCounts;
        long nameBytes = AverageNameBytes(machine.Kv.Index);
        long bytesOfKey = KeyBytes + nameBytes + VersionBytes;
        long bytesOfAttachment = AttachedKeyBytes + nameBytes;
        long noteBytes = NoteBytesOf(machine) - OldNoteBytes(machine.Kv);
        long allKeyBytes = (machine.Kv.KeyCount * bytesOfKey) + (attachedKeys * bytesOfAttachment) + noteBytes;
        long leasedKeyBytes = Math.Min(leases, attachedKeys) * (bytesOfKey + bytesOfAttachment);
        return (allKeyBytes - leasedKeyBytes, BytesOfLeases(leases) + leasedKeyBytes);
    }
}
