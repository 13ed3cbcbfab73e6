using Google.Protobuf;
using WebEtcd.Shared.Protos;
using WebEtcd.Shared.Protos.Tables;
using WebEtcd.Shared.Values;
using WebEtcd.StateMachine.Mvcc;

namespace WebEtcd.StateMachine.Following;

/// <summary>
/// Checks that a backup of the source continues the history of the copy, before <see cref="BackupCopy"/> deletes the keys that the backup lacks.
/// Any thread may call it while no records are copied.
/// </summary>
public static class BackupAncestry
{
    /// <summary>Returns a revision at which the backup contradicts the copy; null if there is none.</summary>
    /// <param name="next">Position of the next record in the copy.</param>
    public static long? FindConflict(IEnumerable<RevisionRecord> history, StateTables tables, MvccStore store, Revision next)
    {
        ArgumentNullException.ThrowIfNull(history);
        ArgumentNullException.ThrowIfNull(tables);
        ArgumentNullException.ThrowIfNull(store);
        long compacted = tables.ScheduledCompactRevision;
        long last = next.Sub > 0 ? next.Main : next.Main - 1;
        if (tables.CurrentRevision < last || compacted < store.CompactedRevision)
        {
            return last;
        }

        // A backup from the middle of a compaction still has obsolete records. So only the last compacted record of a key counts.
        var suspects = new Dictionary<ByteString, long>();
        foreach (RevisionRecord record in history)
        {
            ByteString key = record.KeyValue.Key;
            bool isCompacted = record.Revision.Main <= compacted;
            bool fits = record.Revision >= next ? ContinuesKey(store, record, next)
                : isCompacted ? record.IsTombstone || (IsNewestAt(store, record, compacted) && IsStored(store, record))
                : IsStored(store, record);
            if (fits && isCompacted)
            {
                suspects.Remove(key);
            }
            else if (!fits && isCompacted)
            {
                suspects[key] = record.Revision.Main;
            }
            else if (!fits)
            {
                return record.Revision.Main;
            }
        }

        return suspects.Count > 0 ? suspects.Values.Min() : null;
    }

    /// <summary>Whether two records describe the same change. A deletion is described by its key alone.</summary>
    public static bool IsSameChange(KeyValue one, KeyValue other)
    {
        ArgumentNullException.ThrowIfNull(one);
        ArgumentNullException.ThrowIfNull(other);
        return one.Version == 0 ? other.Version == 0 && one.Key == other.Key : one.Equals(other);
    }

    private static bool IsStored(MvccStore store, RevisionRecord record) =>
        store.Store.TryRead(record.Revision, out RevisionRecord own) && IsSameChange(record.KeyValue, own.KeyValue);

    private static bool IsNewestAt(MvccStore store, RevisionRecord record, long revision)
    {
        using (store.Gate.Enter())
        {
            return store.Index.TryGet(record.KeyValue.Key.Span, out KeyState state)
                && state.TryFind(revision, out KeptRevision found)
                && found.Revision == record.Revision;
        }
    }

    /// <summary>A later change of a key that was created within the copy's history must be a later version of the copy's key.</summary>
    private static bool ContinuesKey(MvccStore store, RevisionRecord record, Revision next)
    {
        KeyValue change = record.KeyValue;
        bool hasPartOfBackup = next.Main > store.CurrentRevision + 1;
        if (record.IsTombstone || hasPartOfBackup || change.CreateRevision > store.CurrentRevision)
        {
            return true;
        }

        using (store.Gate.Enter())
        {
            return store.Index.TryGet(change.Key.Span, out KeyState state)
                && state.Created == change.CreateRevision
                && state.Version < change.Version;
        }
    }
}
