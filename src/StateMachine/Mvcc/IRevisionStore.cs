using WebEtcd.Shared.Protos;
using WebEtcd.Shared.Values;

namespace WebEtcd.StateMachine.Mvcc;

/// <summary>One change of a key. Its record is stored once, and stays the same until a compaction deletes it.</summary>
/// <param name="RaftIndex">Index of the log entry that made the change. Recovery skips records after the checkpoint.</param>
/// <param name="IsTombstone">True for a deletion; then <paramref name="KeyValue"/> contains only key and mod_revision.</param>
/// <param name="KeyValue">The key with its new value. Must not be modified.</param>
public readonly record struct RevisionRecord(Revision Revision, ulong RaftIndex, bool IsTombstone, KeyValue KeyValue);

/// <summary>A <see cref="RevisionRecord"/> without its value. Valid only during the call that receives it.</summary>
public readonly ref struct RevisionRecordView
{
    public Revision Revision { get; init; }

    public ulong RaftIndex { get; init; }

    public bool IsTombstone { get; init; }

    public ReadOnlySpan<byte> Key { get; init; }

    /// <summary>Length of the value.</summary>
    public int ValueBytes { get; init; }

    public long CreateRevision { get; init; }

    public long Version { get; init; }

    public long Lease { get; init; }

    public static RevisionRecordView Of(in RevisionRecord record) => new()
    {
        Revision = record.Revision,
        RaftIndex = record.RaftIndex,
        IsTombstone = record.IsTombstone,
        Key = record.KeyValue.Key.Span,
        ValueBytes = record.KeyValue.Value.Length,
        CreateRevision = record.KeyValue.CreateRevision,
        Version = record.KeyValue.Version,
        Lease = record.KeyValue.Lease,
    };
}

/// <summary>Receives records one by one.</summary>
public interface IRevisionVisitor
{
    void Visit(in RevisionRecordView record);
}

/// <summary>Receives records with the checksums of their values instead of the values.</summary>
public interface IChecksumVisitor
{
    /// <param name="keyValue">The record with an empty value.</param>
    /// <param name="valueChecksum">CRC-32C of the value as it was written.</param>
    void Visit(Revision revision, in KeyValueView keyValue, int valueBytes, uint valueChecksum);
}

/// <summary>The result of <see cref="IRevisionStore.Compact"/>. A store deletes records in the order of their positions, which only increase.</summary>
/// <param name="FirstPosition">The records before this position are gone.</param>
/// <param name="ObsoleteEnd">All obsolete values are gone as soon as <paramref name="FirstPosition"/> has reached this position.</param>
/// <param name="Left">The obsolete records that are still in the store. Incomplete if the compaction was stopped or paused.</param>
public readonly record struct CompactionResult(long DeletedRecords, long FirstPosition = 0, long ObsoleteEnd = 0, ObsoleteRecords Left = default);

/// <summary>The size of some obsolete records.</summary>
/// <param name="Deletions">The number of deletions among them.</param>
/// <param name="DeletedNameBytes">The length of the keys of these deletions.</param>
public readonly record struct ObsoleteRecords(long DiskBytes, long Deletions = 0, long DeletedNameBytes = 0)
{
    public ObsoleteRecords Plus(ObsoleteRecords other) =>
        new(DiskBytes + other.DiskBytes, Deletions + other.Deletions, DeletedNameBytes + other.DeletedNameBytes);
}

/// <summary>
/// Stores the values of all revisions. The key index in memory contains the revisions of each key, and this store contains the values. <see cref="Append"/> is
/// called only on the apply thread, reads on any thread. After a disk failure, all later calls throw.
/// </summary>
public interface IRevisionStore
{
    /// <summary>
    /// Adds a record. The record is durable after the next checkpoint; until then, the log can repeat it. If the same revision is added again, the store must
    /// contain it once.
    /// </summary>
    void Append(in RevisionRecord record);

    /// <summary>Reads one record; false if it does not exist or was deleted by a compaction.</summary>
    bool TryRead(Revision revision, out RevisionRecord record);

    /// <summary>The error for a record that the key index has, and that a read has not found.</summary>
    Exception LossOf(Revision missing) => new InvalidOperationException($"The revision store lacks record {missing}, which was not compacted.");

    /// <summary>
    /// Passes records to a visitor without copying them, in the given order. Returns their number, which is smaller if a record is missing.
    /// </summary>
    int Visit(ReadOnlySpan<Revision> revisions, IKeyValueVisitor visitor)
    {
        int visited = 0;
        for (; visited < revisions.Length && TryRead(revisions[visited], out RevisionRecord record); visited++)
        {
            visitor.Visit(KeyValueView.Of(record.KeyValue));
        }

        return visited;
    }

    /// <summary>Passes all records to a visitor, each once, in any order, without their values. Used at start, without concurrent writes.</summary>
    void Scan(IRevisionVisitor visitor);

    /// <summary>
    /// Passes the records whose checksums the store can find without reading their values, in any order, and possibly several times. A store may pass no record.
    /// Any thread may call it.
    /// </summary>
    void ScanChecksums(IChecksumVisitor visitor, Func<bool> shouldStop)
    {
    }

    /// <summary>
    /// Deletes the records for which <paramref name="isObsolete"/> is true. Runs on a background thread, in parallel with reads and writes. The predicate must be
    /// thread-safe, and must not return false for a record after it returned true. The run ends early when <paramref name="shouldStop"/> is true, and may then
    /// leave any obsolete records. But a deletion never goes before an older value of its key, or the key would exist again after a restart.
    /// Deletions that stay for this reason go with the next run.
    /// </summary>
    /// <param name="isLazy">Obsolete records may stay if many others would have to be moved to delete them.</param>
    CompactionResult Compact(Func<Revision, bool> isObsolete, Func<bool> shouldStop, bool isLazy = false);

    /// <summary>
    /// True if the last <see cref="Compact"/> stopped for lack of disk space, or did not begin since the store is being replaced. Call it again for the same records after the
    /// next checkpoint.
    /// </summary>
    bool IsCompactionPaused => false;

    /// <summary>
    /// Called after a restore has read all records with <see cref="Scan"/>. The store may now delete the records that only the replaced state,
    /// or an earlier checkpoint, needed.
    /// </summary>
    void DropReplaced()
    {
    }

    /// <summary>
    /// For work on very many keys or records: returns a method to call after each small piece, without a lock. It pauses so that the work does not delay the writes of clients.
    /// Null if no pauses are needed.
    /// </summary>
    Action? CreatePace() => null;

    /// <summary>Number of records, including obsolete ones; 0 if the store does not count them.</summary>
    long RecordCount => 0;

    long SizeBytes { get; }

    /// <summary>The part of <see cref="SizeBytes"/> that no compaction has freed.</summary>
    long SizeInUseBytes => SizeBytes;

    /// <summary>Asks the disk, so it may block. Returns null if the answer is not known.</summary>
    long? ReadFreeDiskBytes() => null;
}
