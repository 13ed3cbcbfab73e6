namespace WebEtcd.StateMachine.Mvcc;

/// <summary>
/// Visits the leaves of the key index, the most recently changed first, so that a search for the newest changes can end early. Keys
/// move between leaves while the lock is released, so it queues ranges of keys instead of leaves. Used by one thread.
/// </summary>
/// <param name="lastRevision">Later changes are not searched for, so leaves that have them need no order. Must be committed.</param>
/// <param name="maxOrdered">
/// After this many ranges, the leaves of the others are no longer put in order. A long search is faster in key order, and the
/// queue stays small: 24 bytes for each inner node, and twice that for each range that was taken.
/// </param>
internal sealed class NewestLeaves(MvccStore store, long lastRevision, int maxOrdered = 512)
{
    /// <summary>By the negated revision after which no key of the range was changed.</summary>
    private readonly PriorityQueue<IndexRange, long> _queued = new();
    private readonly Queue<IndexRange> _due = new();
    private int _dueCount;

    /// <summary>Adds keys to visit. Ranges must not overlap.</summary>
    public void Add(IndexRange range)
    {
        if (range.EndsAfter(range.Begin))
        {
            _queued.Enqueue(range, -lastRevision);
        }
    }

    /// <summary>Returns the next keys to search; false if no other key was changed at or after <paramref name="firstRevision"/>.</summary>
    /// <param name="firstRevision">Must not decrease between calls.</param>
    public bool TryTake(long firstRevision, out IndexRange range)
    {
        while (!_due.TryDequeue(out range))
        {
            if (!_queued.TryDequeue(out IndexRange newest, out long priority) || -priority < firstRevision)
            {
                return false;
            }

            using (store.Gate.Enter())
            {
                Split(newest, -priority, firstRevision);
            }
        }

        return true;
    }

    /// <summary>
    /// Reads the range's leaves below one inner node. Those that were changed at or after <paramref name="revision"/> become due.
    /// The leaves between them are queued with their own, lower revision.
    /// </summary>
    private void Split(IndexRange range, long revision, long firstRevision)
    {
        if (SeekParent(range.Begin, out byte[]? next) is not { } parent)
        {
            _due.Enqueue(range);
            return;
        }

        if (next is not null && range.EndsAfter(next))
        {
            _queued.Enqueue(range with { Begin = next }, -revision);
            range = range with { End = next };
        }

        // Each leaf is a cache miss. In a loop of their own, the processor waits for many at once.
        (int first, int last) = (parent.ChildOf(range.Begin), LastChildOf(parent, range));
        Span<long> revisions = stackalloc long[IndexNode.Capacity];
        for (int child = first; child <= last; child++)
        {
            revisions[child] = ((LeafNode)parent.Children[child]).NewestRevision;
        }

        long dueRevision = _dueCount < maxOrdered ? revision : firstRevision;
        byte[] begin = range.Begin;
        for (int child = first; child <= last; child++)
        {
            long newest = revisions[child];
            bool isDue = newest >= dueRevision;
            while (child < last && (revisions[child + 1] >= dueRevision) == isDue)
            {
                newest = Math.Max(newest, revisions[++child]);
            }

            var part = new IndexRange(begin, child == last ? range.End : parent.Bounds[child]);
            begin = part.End!;
            if (isDue)
            {
                _due.Enqueue(part);
                _dueCount++;
            }
            else if (newest >= firstRevision)
            {
                _queued.Enqueue(part, -newest);
            }
        }
    }

    /// <summary>Finds the parent of the key's leaf; null if the index is a single leaf.</summary>
    /// <param name="next">The lowest possible key after the parent's leaves; null if they are the last.</param>
    private InnerNode? SeekParent(ReadOnlySpan<byte> key, out byte[]? next)
    {
        next = null;
        var node = store.Index.Root as InnerNode;
        while (node?.Children[0] is InnerNode)
        {
            int child = node.ChildOf(key);
            next = child < node.Count - 1 ? node.Bounds[child] : next;
            node = (InnerNode)node.Children[child];
        }

        return node;
    }

    private static int LastChildOf(InnerNode parent, IndexRange range)
    {
        int child = range.End is { } end ? parent.ChildOf(end) : parent.Count - 1;
        return child > 0 && !range.EndsAfter(parent.Bounds[child - 1]) ? child - 1 : child;
    }
}

/// <summary>The keys from <paramref name="Begin"/> to before <paramref name="End"/>. A null end means no end.</summary>
internal readonly record struct IndexRange(byte[] Begin, byte[]? End)
{
    public bool EndsAfter(ReadOnlySpan<byte> key) => End is null || key.SequenceCompareTo(End) < 0;
}
