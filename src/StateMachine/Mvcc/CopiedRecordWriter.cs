using Google.Protobuf;
using WebEtcd.Shared.Protos;
using WebEtcd.Shared.Values;

namespace WebEtcd.StateMachine.Mvcc;

/// <summary>
/// Writes records of another cluster under their own revisions. Readers see them after <see cref="Publish"/>, because every read uses the current revision or
/// an earlier one. Apply thread only.
/// </summary>
internal sealed class CopiedRecordWriter(MvccStore store)
{
    /// <summary>
    /// Positions from here on belong to deletions that the source has compacted. They are written at the end of the compacted revision, but do not count as changes
    /// of it, so watchers and backups do not get them. No transaction has that many changes.
    /// </summary>
    public const int FirstCompactedDeletion = 1 << 26;

    public static bool IsTombstone(KeyValue record) => record.Version == 0;

    /// <summary>Adds a record that is newer than all others.</summary>
    public void Add(Revision revision, KeyValue record, ulong raftIndex)
    {
        bool isTombstone = IsTombstone(record);
        int size = WriteTransaction.RecordBytes(record);
        store.Store.Append(new RevisionRecord(revision, raftIndex, isTombstone, record));
        var change = new KeptRevision(
            revision.Main, checked((int)revision.Sub), isTombstone, size, KeyValueWire.CountsBytes(record.CreateRevision, record.Version, record.Lease));
        using (store.Gate.Enter())
        {
            store.Record(record.Key, change, record.CreateRevision, record.Version);
            store.AddBytes(size);
        }
    }

    /// <summary>Records the number of changes of a complete revision.</summary>
    /// <param name="next">The position after its last change.</param>
    public void EndRevision(Revision next)
    {
        if (next.Sub <= FirstCompactedDeletion)
        {
            using (store.Gate.Enter())
            {
                store.ChangeCounts.Add(next.Main, (int)next.Sub);
            }
        }
    }

    /// <summary>
    /// Finds the keys that exist in the newest records, were last changed at or before a revision, and whose last change is not in <paramref name="known"/>. Any thread
    /// may call it while no records are written.
    /// </summary>
    public static IEnumerable<ByteString> FindOthers(MvccStore store, long revision, IReadOnlySet<Revision> known)
    {
        byte[]? cursor = [];
        while (cursor is not null)
        {
            var found = new List<ByteString>();
            using (store.Gate.EnterAfterOthers())
            {
                LeafNode leaf = store.Index.SeekLeaf(cursor, out int first, out _, out cursor);
                for (int i = first; i < leaf.Count; i++)
                {
                    ref KeyState state = ref leaf.States[i];
                    if (state.IsLive && state.Newest.Main <= revision && !known.Contains(state.Newest.Revision))
                    {
                        found.Add(UnsafeByteOperations.UnsafeWrap(leaf.Keys[i]));
                    }
                }
            }

            foreach (ByteString key in found)
            {
                yield return key;
            }
        }
    }

    /// <summary>Makes all records up to a revision visible.</summary>
    public void Publish(long revision)
    {
        using (store.Gate.Enter())
        {
            store.Origins.Record(revision);
            store.SetRevisions(revision, store.CompactedRevision);
        }
    }

    /// <summary>Makes the records of a backup visible, and compacts the revisions that it does not contain.</summary>
    /// <param name="compactedRevision">-1 if the source has never compacted its history.</param>
    public void PublishBackup(long revision, long compactedRevision)
    {
        // The hashes of earlier compactions cannot be computed any more, because records between them are missing.
        store.Hashes.Clear();
        using (store.Gate.Enter())
        {
            store.Compactor.IncompleteRevision = compactedRevision;
            store.SetRevisions(revision, Math.Max(compactedRevision, store.CompactedRevision));
        }
    }
}
