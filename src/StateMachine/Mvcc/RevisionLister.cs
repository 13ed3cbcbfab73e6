using WebEtcd.Shared.Errors;
using WebEtcd.Shared.Services;

namespace WebEtcd.StateMachine.Mvcc;

/// <summary>Lists the changes of one key from the key index, including deletions, which a range at an old revision does not return.</summary>
internal sealed class RevisionLister(MvccStore store)
{
    private const int MaxLimit = 1000;

    public KeyRevisionsPage List(KeyRevisionsQuery query)
    {
        if (query.Limit is < 1 or > MaxLimit)
        {
            throw new EtcdException(StatusCode.InvalidArgument, $"limit is {query.Limit}: a page has 1 to {MaxLimit} changes");
        }

        List<KeyRevision> changes = [];
        long next = 0;
        using (store.Gate.Enter())
        {
            long compacted = Math.Max(0, store.CompactedRevision);
            long current = store.CurrentRevision;
            if (store.Index.TryGet(query.Key.Span, out KeyState state))
            {
                next = Collect(state, query, compacted, current, changes);
            }

            var origins = new OriginCursor(store.Origins);
            return new KeyRevisionsPage([.. changes.Select(change => change with { Origin = origins.Find(change.Revision) })], next, compacted, current);
        }
    }

    /// <summary>Adds the changes of a page. Returns the revision before which the next page continues; 0 if this page is the last.</summary>
    private static long Collect(in KeyState state, KeyRevisionsQuery query, long compacted, long current, List<KeyRevision> changes)
    {
        long lastRevision = query.Before > 0 ? Math.Min(query.Before - 1, current) : current;
        for (int i = state.Past.Count; i >= 0; i--)
        {
            KeptRevision change = i == state.Past.Count ? state.Newest : state.Past[i];

            // Skip changes of an unfinished transaction. Of several changes in one transaction, only the last is listed.
            if (change.Main > lastRevision || (changes.Count > 0 && changes[^1].Revision == change.Main))
            {
                continue;
            }

            // A compaction keeps the last change of each key up to its revision. Older changes may still be in the index, but cannot be read.
            bool isOldest = change.Main <= compacted;
            if (isOldest && change.IsTombstone && change.Main < compacted)
            {
                return 0;
            }

            if (changes.Count == query.Limit)
            {
                return changes[^1].Revision;
            }

            changes.Add(new KeyRevision(change.Main, change.IsTombstone, change.Size));
            if (isOldest)
            {
                return 0;
            }
        }

        return 0;
    }
}

/// <summary>Checks whether a revision can be read.</summary>
internal static class RevisionRules
{
    /// <exception cref="EtcdException">The revision is compacted or in the future.</exception>
    public static void Check(long revision, MvccStore store)
    {
        if (revision > store.CurrentRevision)
        {
            throw new EtcdException(EtcdErrors.FutureRevision);
        }

        if (revision < store.CompactedRevision)
        {
            throw new EtcdException(EtcdErrors.Compacted);
        }
    }
}
