using WebEtcd.Shared.Values;

namespace WebEtcd.Storage.Revisions;

/// <summary>
/// Decides which parts of records a compaction drops. The later parts of a record go only after its first part, which may lie behind them since an earlier compaction: after an
/// interruption, a first part without its later parts would look damaged, while later parts without the first are ignored.
/// </summary>
/// <param name="isObsolete">Whether a record is no longer needed.</param>
/// <param name="lastDeletion">Records of deletions after this revision stay.</param>
/// <param name="hasFirstPart">Whether the store still has the first part of a record.</param>
internal sealed class CompactionRule(Func<Revision, bool> isObsolete, long lastDeletion, Func<Revision, bool> hasFirstPart)
{
    private Revision _lastRecord;
    private bool _isLastDropped;

    /// <summary>True if <see cref="Drops"/> may drop this part, depending on its position in the log. Needs only the header of the part.</summary>
    internal bool MayDrop(RevisionKey key, ReadOnlySpan<byte> part) =>
        isObsolete(key.Revision) && (key.Part > 0 || key.Revision.Main <= lastDeletion || !RevisionCodec.IsDeletion(part));

    /// <summary>Call it for all parts in the order of the log.</summary>
    internal bool Drops(RevisionKey key, ReadOnlySpan<byte> part)
    {
        if (key.Part > 0)
        {
            return key.Revision == _lastRecord ? _isLastDropped : isObsolete(key.Revision) && !hasFirstPart(key.Revision);
        }

        _lastRecord = key.Revision;
        _isLastDropped = MayDrop(key, part);
        return _isLastDropped;
    }
}
