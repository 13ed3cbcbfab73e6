using Google.Protobuf;
using WebEtcd.Shared.Errors;
using WebEtcd.Shared.Services;
using WebEtcd.Shared.Values;

namespace WebEtcd.StateMachine.Mvcc;

/// <summary>
/// Lists the changes below a prefix, or those of its keys that a user may read, newest first. It reads the key index once, skips leaves without a recent enough
/// change, and releases the lock between leaves.
/// </summary>
internal sealed class ChangeLister(MvccStore store)
{
    private const int MaxLimit = ChangesQuery.MaxLimit;

    /// <param name="readable">The keys below the prefix that the user may read; null for all.</param>
    public ChangeListPage List(ChangesQuery query, IntervalSet? readable = null)
    {
        if (query.Limit is < 1 or > MaxLimit)
        {
            throw new EtcdException(StatusCode.InvalidArgument, $"limit is {query.Limit}: a page has 1 to {MaxLimit} changes");
        }

        long current = store.CurrentRevision;
        (long first, long last) = FindRevisionRange(query, current);
        var newest = new NewestChanges(query.Limit + 1, query.Before ?? new ChangePlace(last + 1, 0), first, last);
        var selector = new ChangeSelector(store, query, newest);
        long compacted = Math.Max(0, store.CompactedRevision);
        foreach ((ReadOnlyMemory<byte> begin, ReadOnlyMemory<byte>? end) in (readable ?? KeysOf(query)).Intervals)
        {
            ReadOnlyMemory<byte> firstKey = begin.Span.SequenceCompareTo(query.FirstKey.Span) < 0 ? query.FirstKey : begin;
            compacted = Math.Max(compacted, Collect(firstKey.ToArray(), EarlierEnd(end, query.EndKey), query.Contains, selector));
        }

        List<FoundChange> found = selector.Finish();
        ChangePlace? next = found.Count > query.Limit ? found[query.Limit - 1].Place : null;
        return new ChangeListPage(Describe(found.Take(query.Limit), query.Origin), next, compacted, current);
    }

    private static ReadOnlyMemory<byte>? EarlierEnd(ReadOnlyMemory<byte>? end, ReadOnlyMemory<byte> endKey) =>
        endKey.IsEmpty || (end is { } bound && bound.Span.SequenceCompareTo(endKey.Span) < 0) ? end : endKey;

    private (long First, long Last) FindRevisionRange(ChangesQuery query, long current)
    {
        long first = query.SinceMs is { } since ? Math.Max(query.FromRevision, store.Origins.FirstSince(since)) : query.FromRevision;
        long last = query.ToRevision > 0 ? Math.Min(query.ToRevision, current) : current;
        return (Math.Max(1, first), query.UntilMs is { } until ? Math.Min(last, store.Origins.RevisionAt(until)) : last);
    }

    private List<RecordedChange> Describe(IEnumerable<FoundChange> found, OriginFilter filter)
    {
        var origins = new OriginCursor(store.Origins);
        List<RecordedChange> changes = [];
        foreach (FoundChange change in found)
        {
            // A compaction during the pass may have removed the origin that matched.
            ChangeOrigin? origin = origins.Find(change.Place.Revision);
            if (filter.Fits(origin))
            {
                changes.Add(new RecordedChange(change.Key, change.Place, change.ReadKind(store), origin));
            }
        }

        return changes;
    }

    private static IntervalSet KeysOf(ChangesQuery query)
    {
        var keys = new IntervalSet();
        keys.Add(UnsafeByteOperations.UnsafeWrap(query.Prefix), query.IsSingleKey ? ByteString.Empty : UnsafeByteOperations.UnsafeWrap(KeyRange.EndOfPrefix(query.Prefix.Span)));
        return keys;
    }

    /// <summary>Adds the matching changes of the keys from <paramref name="begin"/> to before <paramref name="end"/>. Returns the latest compacted revision; older changes are incomplete.</summary>
    private long Collect(byte[] begin, ReadOnlyMemory<byte>? end, ReadOnlyMemory<byte> contains, ChangeSelector selector)
    {
        byte[]? cursor = begin;
        long compacted = 0;
        while (cursor is not null)
        {
            selector.LimitUndecided();
            using (store.Gate.Enter())
            {
                compacted = Math.Max(0, store.CompactedRevision);
                LeafNode leaf = store.Index.SeekLeaf(cursor, out int slot, out _, out cursor);
                for (; slot < leaf.Count; slot++)
                {
                    byte[] key = leaf.Keys[slot];
                    if (end is { } bound && key.AsSpan().SequenceCompareTo(bound.Span) >= 0)
                    {
                        return compacted;
                    }

                    if (leaf.NewestRevision >= selector.FirstRevision && key.AsSpan().IndexOf(contains.Span) >= 0)
                    {
                        CollectFromKey(key, leaf.States[slot], compacted, selector);
                    }
                }
            }
        }

        return compacted;
    }

    private static void CollectFromKey(byte[] key, in KeyState state, long compacted, ChangeSelector selector)
    {
        int pastCount = state.Past.Count;
        for (int i = pastCount; i >= 0; i--)
        {
            KeptRevision change = i == pastCount ? state.Newest : state.Past[i];
            if (change.Main < selector.FirstRevision)
            {
                return;
            }

            // A compaction keeps the last change of each key up to its revision. Older changes may still be in the index, but cannot be read.
            bool isOldest = change.Main <= compacted;
            if (isOldest && change.IsTombstone && change.Main < compacted)
            {
                return;
            }

            selector.Offer(new FoundChange(key, new ChangePlace(change.Main, change.Sub), KindOf(state, i, change, compacted)));
            if (isOldest)
            {
                return;
            }
        }
    }

    /// <summary>Returns null if the index cannot tell a creation from an update.</summary>
    private static ChangeKind? KindOf(in KeyState state, int index, in KeptRevision change, long compacted)
    {
        if (change.IsTombstone)
        {
            return ChangeKind.Deleted;
        }

        if (index > 0)
        {
            return state.Past[index - 1].IsTombstone ? ChangeKind.Created : ChangeKind.Updated;
        }

        // If the key existed at the compaction, its last change before that was kept.
        if (change.Main > compacted || state.Created == change.Main)
        {
            return ChangeKind.Created;
        }

        // The index has the creation revision only for the time since the last deletion.
        return state.IsLive && state.Created < change.Main ? ChangeKind.Updated : null;
    }
}

/// <summary>Keeps the newest of many changes that are added in any order.</summary>
/// <param name="before">Only changes before this place are collected.</param>
internal sealed class NewestChanges(int capacity, ChangePlace before, long firstRevision, long lastRevision)
{
    public static readonly Comparison<FoundChange> NewestFirst = static (left, right) => right.Place.CompareTo(left.Place);

    private readonly List<FoundChange> _found = [];
    private ChangePlace _lowestPlace = new(firstRevision, -1);

    /// <summary>Changes before this revision are not needed. Increases when newer changes are added.</summary>
    public long FirstRevision => _lowestPlace.Revision;

    public bool IsNeeded(ChangePlace place) => place.Revision <= lastRevision && place < before && place > _lowestPlace;

    public void Add(in FoundChange change)
    {
        _found.Add(change);
        if (_found.Count >= 2 * capacity)
        {
            Trim();
        }
    }

    /// <summary>The kept changes, newest first.</summary>
    public List<FoundChange> SortNewestFirst()
    {
        Trim();
        return _found;
    }

    private void Trim()
    {
        _found.Sort(NewestFirst);
        if (_found.Count > capacity)
        {
            _found.RemoveRange(capacity, _found.Count - capacity);
            _lowestPlace = _found[^1].Place;
        }
    }
}

/// <summary>A change found in the key index.</summary>
/// <param name="Kind">Null if only the record of the change tells it.</param>
internal readonly record struct FoundChange(byte[] Key, ChangePlace Place, ChangeKind? Kind)
{
    /// <summary>May read the record from the disk, so do not hold the store's lock.</summary>
    public ChangeKind ReadKind(MvccStore store)
    {
        if (Kind is { } known)
        {
            return known;
        }

        long readable = Math.Max(Place.Revision, store.CompactedRevision);
        long? created = store.ReadAt(UnsafeByteOperations.UnsafeWrap(Key), readable)?.CreateRevision;
        return created == Place.Revision ? ChangeKind.Created : ChangeKind.Updated;
    }
}
