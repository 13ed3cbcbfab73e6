namespace WebEtcd.StateMachine.Mvcc;

/// <summary>A node of the key index.</summary>
internal abstract class IndexNode
{
    public const int Capacity = 64;

    public int Count { get; set; }

    /// <summary>Number of existing (not deleted) keys in and below this node. With it, the keys of a range can be counted without a scan.</summary>
    public int LiveKeys { get; set; }
}

/// <summary>An inner node. Invariant: all keys of child i are lower than Bounds[i], and no key of child i+1 is.</summary>
internal sealed class InnerNode : IndexNode
{
    public byte[][] Bounds { get; } = new byte[Capacity - 1][];

    public IndexNode[] Children { get; } = new IndexNode[Capacity];

    /// <summary>The child that contains the key, or would contain it.</summary>
    public int ChildOf(ReadOnlySpan<byte> key)
    {
        int low = 0;
        int high = Count - 1;
        while (low < high)
        {
            int middle = (low + high) >>> 1;
            if (key.SequenceCompareTo(Bounds[middle]) < 0)
            {
                high = middle;
            }
            else
            {
                low = middle + 1;
            }
        }

        return low;
    }

    /// <summary>Adds a child after the child at <paramref name="slot"/>. The caller updates <see cref="IndexNode.LiveKeys"/>.</summary>
    public void InsertAfter(int slot, byte[] bound, IndexNode child)
    {
        Array.Copy(Children, slot + 1, Children, slot + 2, Count - slot - 1);
        Array.Copy(Bounds, slot, Bounds, slot + 1, Count - 1 - slot);
        Children[slot + 1] = child;
        Bounds[slot] = bound;
        Count++;
    }

    /// <summary>Removes a child. A neighbour takes over its key range.</summary>
    public void RemoveAt(int slot)
    {
        Array.Copy(Children, slot + 1, Children, slot, Count - slot - 1);
        if (Count > 1)
        {
            int bound = Math.Max(0, slot - 1);
            Array.Copy(Bounds, bound + 1, Bounds, bound, Count - 2 - bound);
            Bounds[Count - 2] = null!;
        }

        Count--;
        Children[Count] = null!;
    }

    /// <summary>Moves the children from <paramref name="slot"/> on to an empty node. Returns the bound between the two nodes.</summary>
    public byte[] MoveTail(int slot, InnerNode target)
    {
        int moved = Count - slot;
        byte[] middleBound = Bounds[slot - 1];
        Array.Copy(Children, slot, target.Children, 0, moved);
        Array.Copy(Bounds, slot, target.Bounds, 0, moved - 1);
        int live = 0;
        for (int i = 0; i < moved; i++)
        {
            live += target.Children[i].LiveKeys;
        }

        target.Count = moved;
        target.LiveKeys = live;
        LiveKeys -= live;
        Array.Clear(Children, slot, moved);
        Array.Clear(Bounds, slot - 1, moved);
        Count = slot;
        return middleBound;
    }

    /// <summary>
    /// Splits this full node, and adds <paramref name="child"/> after the child at <paramref name="slot"/>. Keeps <see cref="IndexNode.LiveKeys"/> correct. At
    /// the right edge of the tree only the new child moves to the new node, so that ascending keys leave full nodes behind.
    /// </summary>
    public (InnerNode Left, InnerNode Right, byte[] Bound) Split(int slot, IndexNode child, byte[] bound, bool isRightmost)
    {
        // LiveKeys already includes the keys of the new child, although neither node contains the child yet. Subtract them here, and add them to the node that
        // gets the child.
        var upper = new InnerNode();
        LiveKeys -= child.LiveKeys;
        if (isRightmost)
        {
            upper.Children[0] = child;
            upper.Count = 1;
            upper.LiveKeys = child.LiveKeys;
            return (this, upper, bound);
        }

        byte[] middleBound = MoveTail(Capacity / 2, upper);
        InnerNode parent = slot < Count ? this : upper;
        parent.InsertAfter(parent == this ? slot : slot - Count, bound, child);
        parent.LiveKeys += child.LiveKeys;
        return (this, upper, middleBound);
    }

    /// <summary>Takes over all children of the right neighbour.</summary>
    public void AppendRight(byte[] middleBound, InnerNode right)
    {
        Bounds[Count - 1] = middleBound;
        Array.Copy(right.Bounds, 0, Bounds, Count, right.Count - 1);
        Array.Copy(right.Children, 0, Children, Count, right.Count);
        Count += right.Count;
        LiveKeys += right.LiveKeys;
    }
}

/// <summary>A leaf: keys in order, with their states.</summary>
internal sealed class LeafNode : IndexNode
{
    public byte[][] Keys { get; } = new byte[Capacity][];

    public KeyState[] States { get; } = new KeyState[Capacity];

    /// <summary>No key in the leaf was changed after this revision.</summary>
    public long NewestRevision { get; private set; }

    public void RaiseNewestRevision(long revision) => NewestRevision = Math.Max(NewestRevision, revision);

    /// <summary>Slot of the first key that is not lower than <paramref name="key"/>.</summary>
    public int LowerBound(ReadOnlySpan<byte> key, out bool found)
    {
        int low = 0;
        int high = Count;
        while (low < high)
        {
            int middle = (low + high) >>> 1;
            int order = key.SequenceCompareTo(Keys[middle]);
            if (order == 0)
            {
                found = true;
                return middle;
            }

            if (order < 0)
            {
                high = middle;
            }
            else
            {
                low = middle + 1;
            }
        }

        found = false;
        return low;
    }

    public void Insert(int slot, byte[] key, in KeyState state)
    {
        Array.Copy(Keys, slot, Keys, slot + 1, Count - slot);
        Array.Copy(States, slot, States, slot + 1, Count - slot);
        Keys[slot] = key;
        States[slot] = state;
        RaiseNewestRevision(state.Newest.Main);
        Count++;
        LiveKeys += state.IsLive ? 1 : 0;
    }

    /// <summary>Moves the slots from <paramref name="slot"/> on to the end of another leaf.</summary>
    public void MoveTail(int slot, LeafNode target) => Move(slot, Count - slot, target);

    /// <summary>Moves a number of slots to the end of another leaf, and closes the gap.</summary>
    public void Move(int slot, int moved, LeafNode target)
    {
        int end = slot + moved;
        Array.Copy(Keys, slot, target.Keys, target.Count, moved);
        Array.Copy(States, slot, target.States, target.Count, moved);
        int live = 0;
        for (int i = slot; i < end; i++)
        {
            live += States[i].IsLive ? 1 : 0;
        }

        target.RaiseNewestRevision(NewestRevision);
        target.Count += moved;
        target.LiveKeys += live;
        LiveKeys -= live;
        Array.Copy(Keys, end, Keys, slot, Count - end);
        Array.Copy(States, end, States, slot, Count - end);
        Truncate(Count - moved);
    }

    /// <summary>Clears the slots from <paramref name="count"/> on. The caller updates <see cref="IndexNode.LiveKeys"/>.</summary>
    public void Truncate(int count)
    {
        Array.Clear(Keys, count, Count - count);
        Array.Clear(States, count, Count - count);
        Count = count;
    }
}
