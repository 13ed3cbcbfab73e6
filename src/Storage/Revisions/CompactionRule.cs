using WebEtcd.Shared.Values;

namespace WebEtcd.Storage.Revisions;

/// <summary>
/// Decides which parts of records a compaction drops. The later parts of a record go only after every copy of its first part, which may lie behind them since an earlier
/// compaction: a first part without its later parts would look damaged, while later parts without the first are ignored.
/// </summary>
/// <param name="isObsolete">Whether a record is no longer needed.</param>
/// <param name="findFirstPart">The address of the last copy of a record's first part; null if the store has no first part.</param>
/// <param name="readChecked">See <see cref="RevisionReader.ReadChecked"/>.</param>
internal sealed class CompactionRule(
    Func<Revision, bool> isObsolete, Func<Revision, long?> findFirstPart, Func<Revision, uint?, byte[]?> readChecked)
{
    /// <summary>
    /// Call it before a part from a log file is moved or dropped. Reads trust a moved record, and a live record with a damaged revision looks obsolete.
    /// </summary>
    internal void ThrowIfDamaged(RevisionKey key, ReadOnlySpan<byte> part)
    {
        if (!RecordChecker.TryCheckAlone(key, part) && readChecked(key.Revision, RecordChecker.ChecksumIn(key, part)) is null)
        {
            throw RevisionCodec.WrongChecksum(key.Revision);
        }
    }

    internal bool IsObsolete(Revision revision) => isObsolete(revision);

    /// <summary>
    /// Whether a part of an obsolete record must wait for the first part. Call it in the order of the log, after the parts that stay before
    /// this address were copied to its end.
    /// </summary>
    internal bool AwaitsFirstPart(long address, RevisionKey key) => key.Part > 0 && findFirstPart(key.Revision) >= address;
}
