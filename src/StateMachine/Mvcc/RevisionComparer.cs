using WebEtcd.Shared.Errors;
using WebEtcd.Shared.Services;

namespace WebEtcd.StateMachine.Mvcc;

/// <summary>
/// Lists the keys that differ between two revisions. It reads only the key index, leaf by leaf, and up to <see cref="ScanBudget"/> keys for a page, which may
/// end early with a cursor.
/// </summary>
internal sealed class RevisionComparer(MvccStore store)
{
    /// <summary>Maximum number of keys that a page examines.</summary>
    public const int ScanBudget = 20_000;

    private const int MaxLimit = 1000;

    /// <exception cref="EtcdException">A revision is compacted or in the future, or the limit is invalid.</exception>
    public RevisionDiffPage Compare(RevisionDiffQuery query)
    {
        if (query.Limit is < 1 or > MaxLimit)
        {
            throw new EtcdException(StatusCode.InvalidArgument, $"limit is {query.Limit}: a page has 1 to {MaxLimit} changes");
        }

        long to = query.To > 0 ? query.To : store.CurrentRevision;
        List<KeyChange> changes = [];
        byte[] prefix = query.Prefix.ToArray();
        byte[]? cursor = query.Cursor is { } start && start.AsSpan().SequenceCompareTo(prefix) > 0 ? start : prefix;
        int budget = ScanBudget;
        while (cursor is not null && budget > 0 && changes.Count < query.Limit)
        {
            using (store.Gate.Enter())
            {
                // Check the revisions for each leaf, because a compaction may be accepted while the lock is released.
                RevisionRules.Check(query.From, store);
                RevisionRules.Check(to, store);
                cursor = CompareLeaf(cursor, prefix, query, to, changes, ref budget);
            }
        }

        return new RevisionDiffPage(changes, cursor, query.From, to);
    }

    /// <summary>Compares the keys of one leaf. Returns the key to continue with; null after the last key.</summary>
    private byte[]? CompareLeaf(byte[] cursor, byte[] prefix, RevisionDiffQuery query, long to, List<KeyChange> changes, ref int budget)
    {
        LeafNode leaf = store.Index.SeekLeaf(cursor, out int slot, out _, out byte[]? next);
        for (; slot < leaf.Count; slot++)
        {
            byte[] key = leaf.Keys[slot];
            if (!key.AsSpan().StartsWith(prefix))
            {
                return null;
            }

            if (changes.Count == query.Limit)
            {
                return key;
            }

            budget--;
            bool existedBefore = leaf.States[slot].TryFind(query.From, out KeptRevision before);
            bool existsAfter = leaf.States[slot].TryFind(to, out KeptRevision after);
            if (existedBefore != existsAfter || (existedBefore && before.Revision != after.Revision))
            {
                KeyChangeKind kind = !existedBefore ? KeyChangeKind.Added : existsAfter ? KeyChangeKind.Changed : KeyChangeKind.Removed;
                changes.Add(new KeyChange(key, kind, existedBefore ? before.Main : 0, existsAfter ? after.Main : 0));
            }
        }

        return next;
    }
}
