namespace WebEtcd.StateMachine.Mvcc;

/// <summary>
/// Visits the leaves of the key index, the most recently changed first, so that a search for the newest changes can end early. Keys
/// move between leaves while the lock is released, so it queues ranges of keys instead of leaves. Used by one thread.
/// </summary>
/// <param name="lastRevision">Later changes are not searched for, so leaves that have them need no order. Must be committed.</param>
/// <param name="maxOrdered">
/// After this many ranges, the leaves of the others are no longer put in order. A long search is faster if it takes neighbors
/// together, and the queue stays small: 32 bytes for each inner node, and twice that for each range that was taken.
/// </param>
internal sealed class NewestLeaves(MvccStore store, long lastRevision, int maxOrdered = 512)
{
    /// <summary>2^32 divided by the golden ratio, whose multiples are spread evenly.</summary>
    private const uint TieBreakerStep = 0x9E3779B9;

    /// <summary>By the negated revision after which no key of the range was changed.</summary>
    private readonly PriorityQueue<IndexRange, (long NegatedRevision, uint TieBreaker)> _queued = new();
    private readonly Queue<IndexRange> _due = new();
    private int _dueCount;
    private uint _tieBreaker;

    /// <summary>Adds keys to visit. Ranges must not overlap.</summary>
    public void Add(IndexRange range)
    {
        if (range.EndsAfter(range.Begin))
        {
            Enqueue(range, lastRevision);
        }
    }

    /// <summary>Returns the next keys to search; false if no other key was changed at or after <paramref name="firstRevision"/>.</summary>
    /// <param name="firstRevision">Must not decrease between calls.</param>
    public bool TryTake(long firstRevision, out IndexRange range)
    {
        while (!_due.TryDequeue(out range))
        {
            if (!_queued.TryDequeue(out IndexRange newest, out (long NegatedRevision, uint) priority) || -priority.NegatedRevision < firstRevision)
            {
                return false;
            }

            using (store.Gate.Enter())
            {
                Split(newest, -priority.NegatedRevision, firstRevision);
            }
        }

        return true;
    }

    /// <summary>
    /// Ranges with the same revision are taken in a scattered order. Keys are often written in key order, and in that order
    /// each change would displace an older one from the page.
    /// </summary>
    private void Enqueue(IndexRange range, long revision) => _queued.Enqueue(range, (-revision, _tieBreaker += TieBreakerStep));

    /// <summary>Divides the range among the children of the lowest inner node that has all of it.</summary>
    private void Split(IndexRange range, long revision, long firstRevision)
    {
        IndexNode node = store.Index.Root;
        while (node is InnerNode inner)
        {
            (int first, int last) = (inner.ChildOf(range.Begin), LastChildOf(inner, range));
            node = inner.Children[first];
            if (node is LeafNode)
            {
                SplitLeaves(inner, first, last, range, _dueCount < maxOrdered ? revision : firstRevision, firstRevision);
                return;
            }

            if (first < last)
            {
                for (int child = first; child <= last; child++)
                {
                    byte[] begin = child == first ? range.Begin : inner.Bounds[child - 1];
                    Enqueue(new IndexRange(begin, child == last ? range.End : inner.Bounds[child]), revision);
                }

                return;
            }
        }

        _due.Enqueue(range);
    }

    /// <summary>
    /// The leaves that were changed at or after <paramref name="dueRevision"/> become due. The leaves between them are queued with
    /// their own, lower revision.
    /// </summary>
    private void SplitLeaves(InnerNode parent, int first, int last, IndexRange range, long dueRevision, long firstRevision)
    {
        // Each leaf is a cache miss. In a loop of their own, the processor waits for many at once.
        Span<long> revisions = stackalloc long[IndexNode.Capacity];
        for (int child = first; child <= last; child++)
        {
            revisions[child] = ((LeafNode)parent.Children[child]).NewestRevision;
        }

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
                Enqueue(part, newest);
            }
        }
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
