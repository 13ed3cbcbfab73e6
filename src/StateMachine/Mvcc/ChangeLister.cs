using Google.Protobuf;
using WebEtcd.Shared.Errors;
using WebEtcd.Shared.Services;
using WebEtcd.Shared.Values;

namespace WebEtcd.StateMachine.Mvcc;

/// <summary>
/// Lists the changes below a prefix, or those of its keys that a user may read, newest first. It searches the most recently changed leaves of the key index
/// first, ends when the others are too old for the page, and releases the lock between leaves and within long histories.
/// </summary>
internal sealed class ChangeLister(MvccStore store)
{
    internal const int MaxChangesPerLock = 4096;

    private const int MaxLimit = ChangesQuery.MaxLimit;

    /// <summary>A new store is at revision 1.</summary>
    private const long FirstWrittenRevision = 2;

    /// <param name="readable">The keys below the prefix that the user may read; null for all.</param>
    public ChangeListPage List(ChangesQuery query, IntervalSet? readable = null)
    {
        if (query.Limit is < 1 or > MaxLimit)
        {
            throw new EtcdException(StatusCode.InvalidArgument, $"limit is {query.Limit}: a page has 1 to {MaxLimit} changes");
        }

        long current = store.CurrentRevision;
        BusyKeys busy = query.ExcludesBusyKeys || query.DetectsBusyKeys ? BusyKeys.At(current, store.Origins) : BusyKeys.None;
        List<FoundChange> found = (readable is null ? SearchLastKeys(query, current, busy) : null)
            ?? Search(query, readable ?? KeysOf(query), current, busy);

        // Read after the search, because a compaction meanwhile may have removed changes.
        long compacted = Math.Max(0, store.CompactedRevision);
        ChangePlace? next = found.Count > query.Limit ? found[query.Limit - 1].Place : null;
        return new ChangeListPage(Describe(found.Take(query.Limit), query), next, compacted, current)
        {
            IsPartial = readable is not null,
            ReachesCompacted = ReachesCompacted(query, compacted),
            HasHiddenChanges = query is { DetectsHiddenChanges: true, Prefix.IsEmpty: true } && readable is not null && HasChangesOutside(readable, query),
        };
    }

    /// <summary>Returns one change more than the page has, if there are that many.</summary>
    private List<FoundChange> Search(ChangesQuery query, IntervalSet keys, long current, BusyKeys busy)
    {
        (long first, long last) = FindRevisionRange(query, current);
        var newest = new NewestChanges(query.Limit + 1, query.Before ?? new ChangePlace(last + 1, 0), first, last, query.MaxPerRevision);
        var selector = new ChangeSelector(store, query, newest);
        var leaves = new NewestLeaves(store, Math.Min(last, query.Before?.Revision ?? last));
        foreach ((ReadOnlyMemory<byte> begin, ReadOnlyMemory<byte>? end) in keys.Intervals)
        {
            ReadOnlyMemory<byte> firstKey = begin.Span.SequenceCompareTo(query.FirstKey.Span) < 0 ? query.FirstKey : begin;
            leaves.Add(new IndexRange(firstKey.ToArray(), EarlierEnd(end, query.EndKey)?.ToArray()));
        }

        List<FoundChange> batch = [];
        while (leaves.TryTake(selector.FirstRevision, out IndexRange range))
        {
            Collect(range, query, busy, selector, batch);
        }

        return selector.Finish();
    }

    /// <summary>Answers the Overview's queries from the keys of the last records. Returns null if another key may belong on the page.</summary>
    internal List<FoundChange>? SearchLastKeys(ChangesQuery query, long current, BusyKeys busy)
    {
        ChangesQuery unfiltered = query with { OnlyNewestOfKeys = false, MaxPerRevision = 0, DetectsBusyKeys = false, ExcludesBusyKeys = false };
        if (!(query.DetectsBusyKeys || query.ExcludesBusyKeys) || unfiltered != new ChangesQuery(default, query.Limit))
        {
            return null;
        }

        // The spare records are for keys that were written several times.
        int needed = query.Limit + 1;
        var last = LastChangedKeys.Find(store, current, query.OnlyNewestOfKeys ? 2 * needed : needed, query.MaxPerRevision);
        List<FoundChange> found = Search(query, last.Keys, current, busy);
        return found.Count == needed && last.Covers([.. found.Select(change => new Revision(change.Place.Revision, change.Place.Ordinal))]) ? found : null;
    }

    /// <summary>A compaction also drops the times of revisions, so only a known earlier revision proves where a period begins.</summary>
    private bool ReachesCompacted(ChangesQuery query, long compacted)
    {
        long first = Math.Max(FirstWrittenRevision, query.FromRevision);
        if (first < compacted && query.SinceMs is { } since)
        {
            first = Math.Max(first, store.Origins.RevisionAt(since - 1) + 1);
        }

        return first < compacted;
    }

    private bool HasChangesOutside(IntervalSet readable, ChangesQuery query)
    {
        var hidden = new IntervalSet();
        ReadOnlyMemory<byte>? start = ReadOnlyMemory<byte>.Empty;
        foreach ((ReadOnlyMemory<byte> begin, ReadOnlyMemory<byte>? end) in readable.Intervals)
        {
            hidden.Add(start!.Value, begin);
            start = end;
        }

        if (start is { } rest)
        {
            hidden.AddOpen(rest);
        }

        var anyKey = new ChangesQuery(default, 1) { FromRevision = query.FromRevision, ToRevision = query.ToRevision, Origin = query.Origin };
        return List(anyKey, hidden).Changes.Count > 0;
    }

    private static ReadOnlyMemory<byte>? EarlierEnd(ReadOnlyMemory<byte>? end, ReadOnlyMemory<byte> endKey) =>
        endKey.IsEmpty || (end is { } bound && bound.Span.SequenceCompareTo(endKey.Span) < 0) ? end : endKey;

    private (long First, long Last) FindRevisionRange(ChangesQuery query, long current)
    {
        long first = query.SinceMs is { } since ? Math.Max(query.FromRevision, store.Origins.FirstSince(since)) : query.FromRevision;
        long last = query.ToRevision > 0 ? Math.Min(query.ToRevision, current) : current;
        return (Math.Max(1, first), query.UntilMs is { } until ? Math.Min(last, store.Origins.RevisionAt(until)) : last);
    }

    private List<RecordedChange> Describe(IEnumerable<FoundChange> found, ChangesQuery query)
    {
        var origins = new OriginCursor(store.Origins);
        List<RecordedChange> changes = [];
        foreach (FoundChange change in found)
        {
            // A compaction during the pass may have removed the origin that matched.
            ChangeOrigin? origin = origins.Find(change.Place.Revision);
            if (query.Origin.Fits(origin))
            {
                ChangeKind kind = change.ReadKind(store);
                bool isAfterOther = changes is [.., { } newer] && newer.Place.Revision == change.Place.Revision;
                bool isAlone = query.DetectsTransactions && kind == ChangeKind.Updated && !isAfterOther && IsAlone(change.Place);
                changes.Add(new RecordedChange(change.Key, change.Place, kind, origin) { IsAlone = isAlone, IsBusy = change.IsBusy });
            }
        }

        return changes;
    }

    /// <summary>A compaction may have deleted the other records of the revision, so it is checked after the read.</summary>
    private bool IsAlone(ChangePlace place) =>
        place.Ordinal == 0 && !store.Store.TryRead(new Revision(place.Revision, 1), out _) && place.Revision > store.CompactedRevision;

    private static IntervalSet KeysOf(ChangesQuery query)
    {
        var keys = new IntervalSet();
        keys.Add(UnsafeByteOperations.UnsafeWrap(query.Prefix), query.IsSingleKey ? ByteString.Empty : UnsafeByteOperations.UnsafeWrap(KeyRange.EndOfPrefix(query.Prefix.Span)));
        return keys;
    }

    /// <summary>Offers the changes of the range's matching keys to the selector.</summary>
    /// <param name="batch">An empty list to work in.</param>
    private void Collect(IndexRange range, ChangesQuery query, BusyKeys busy, ChangeSelector selector, List<FoundChange> batch)
    {
        ReadOnlySpan<byte> contains = query.Contains.Span;
        byte[]? cursor = range.Begin;
        ChangePlace? resumeAt = null;
        Span<int> slots = stackalloc int[IndexNode.Capacity];
        while (cursor is not null)
        {
            using (store.Gate.Enter())
            {
                long compacted = Math.Max(0, store.CompactedRevision);
                long firstRevision = selector.FirstRevision;
                LeafNode leaf = store.Index.FindLeaf(cursor, out byte[]? next);

                // A leaf's bound is usually its first key. A binary search for it would wait for a cache miss at each step.
                bool isSameKey = ReferenceEquals(cursor, leaf.Keys[0]);
                int firstSlot = isSameKey ? 0 : leaf.LowerBound(cursor, out isSameKey);
                cursor = next is not null && range.EndsAfter(next) ? next : null;
                resumeAt = isSameKey ? resumeAt : null;
                int endSlot = cursor is null && range.End is { } end ? leaf.LowerBound(end, out _) : leaf.Count;

                // A key that is resumed has matched before, so it comes first.
                foreach (int slot in MatchNames(leaf.Keys.AsSpan(..endSlot), firstSlot, contains, slots))
                {
                    byte[] key = leaf.Keys[slot];
                    ref readonly KeyState state = ref leaf.States[slot];
                    bool isRecent = state.Newest.Main >= firstRevision;
                    bool isBusy = isRecent && busy != BusyKeys.None && busy.Contains(state);
                    bool showsOnlyNewest = query.OnlyNewestOfKeys || (query.ExcludesBusyKeys && BusyKeys.HasEnded(state));
                    long firstOfKey = showsOnlyNewest ? state.Newest.Main : firstRevision;
                    resumeAt = isRecent && !(isBusy && query.ExcludesBusyKeys)
                        ? CopyChanges(key, state, isBusy, resumeAt, compacted, firstOfKey, batch)
                        : null;
                    if (resumeAt is not null)
                    {
                        cursor = key;
                        break;
                    }
                }
            }

            foreach (FoundChange change in batch)
            {
                selector.Offer(change);
            }

            batch.Clear();
            selector.LimitUndecided();
        }
    }

    /// <summary>Returns the slots whose keys contain the text, in <paramref name="slots"/>. Without a text, no key is read.</summary>
    private static Span<int> MatchNames(ReadOnlySpan<byte[]> keys, int firstSlot, ReadOnlySpan<byte> contains, Span<int> slots)
    {
        // Each key is a cache miss. In a loop of their own, the processor waits for many at once.
        int candidates = 0;
        for (int slot = firstSlot; slot < keys.Length; slot++)
        {
            if (contains.IsEmpty || keys[slot].Length >= contains.Length)
            {
                slots[candidates++] = slot;
            }
        }

        if (contains.IsEmpty)
        {
            return slots[..candidates];
        }

        int matches = 0;
        foreach (int slot in slots[..candidates])
        {
            if (keys[slot].AsSpan().IndexOf(contains) >= 0)
            {
                slots[matches++] = slot;
            }
        }

        return slots[..matches];
    }

    /// <summary>Copies the changes of a key, newest first. Returns where to resume if the batch is full.</summary>
    private static ChangePlace? CopyChanges(
        byte[] key, in KeyState state, bool isBusy, ChangePlace? resumeAt, long compacted, long firstRevision, List<FoundChange> batch)
    {
        int start = resumeAt is { } resumed ? LastIndexUpTo(state, resumed) : state.Past.Count;
        if (start < state.Past.Count && ChangeAt(state, start + 1).Main <= compacted)
        {
            // The rest was compacted while the lock was released.
            return null;
        }

        for (int i = start; i >= 0; i--)
        {
            KeptRevision change = ChangeAt(state, i);
            if (change.Main < firstRevision)
            {
                break;
            }

            // A compaction keeps the last change of each key up to its revision. Older changes may still be in the index, but cannot be read.
            bool isOldest = change.Main <= compacted;
            if (isOldest && change.IsTombstone && change.Main < compacted)
            {
                break;
            }

            var place = new ChangePlace(change.Main, change.Sub);
            if (batch.Count == MaxChangesPerLock)
            {
                return place;
            }

            batch.Add(new FoundChange(key, place, KindOf(state, i, change, compacted), isBusy));
            if (isOldest)
            {
                break;
            }
        }

        return null;
    }

    private static KeptRevision ChangeAt(in KeyState state, int index) => index == state.Past.Count ? state.Newest : state.Past[index];

    /// <summary>Returns -1 if all changes of the key are later.</summary>
    private static int LastIndexUpTo(in KeyState state, ChangePlace place)
    {
        (int low, int high) = (0, state.Past.Count);
        while (low <= high)
        {
            int middle = low + ((high - low) / 2);
            KeptRevision change = ChangeAt(state, middle);
            (low, high) = new ChangePlace(change.Main, change.Sub) <= place ? (middle + 1, high) : (low, middle - 1);
        }

        return high;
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

/// <summary>A change found in the key index.</summary>
/// <param name="Kind">Null if only the record of the change tells it.</param>
internal readonly record struct FoundChange(byte[] Key, ChangePlace Place, ChangeKind? Kind, bool IsBusy = false)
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
