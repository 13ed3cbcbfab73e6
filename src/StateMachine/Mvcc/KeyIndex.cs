using Google.Protobuf;
using WebEtcd.Shared.Values;

namespace WebEtcd.StateMachine.Mvcc;

/// <summary>
/// All keys in order with their revisions, as a B+ tree in which every node stores the number of existing keys below it. Not thread-safe: every call needs the
/// lock <see cref="MvccStore.Gate"/>.
/// </summary>
internal sealed class KeyIndex
{
    private const int MaxDepth = 24;

    /// <summary>A longer history is sorted once: a compaction may have moved half of its records behind the newer half.</summary>
    private const int MaxInsertionCount = 64;

    /// <summary>The names in the leaves whose histories wait for <see cref="FinishMerging"/>, compared by reference.</summary>
    private readonly HashSet<byte[]> _unsortedKeys = [];

    private readonly InnerNode[] _path = new InnerNode[MaxDepth];
    private readonly int[] _slots = new int[MaxDepth];
    private readonly HistorySpace _histories = new();
    private IndexNode _root = new LeafNode();
    private int _depth;

    // Position of the key that is about to be written. Reset when any key moves to another slot.
    private ByteString? _hintKey;
    private LeafNode? _hintLeaf;
    private int _hintSlot;

    /// <summary>Number of keys that exist in the latest state.</summary>
    public int LiveCount => _root.LiveKeys;

    /// <summary>Highest revision of all recorded changes. The counts of existing keys are the counts at this revision.</summary>
    public long NewestRevision { get; private set; }

    /// <summary>Size of the newest records of the keys that exist. The caller of <see cref="Record"/> adds its change.</summary>
    public long LiveBytes { get; set; }

    public KeyDigest Digest { get; private set; }

    /// <summary>Number of keys, including deleted keys that are not compacted yet.</summary>
    public long KeyCount { get; private set; }

    /// <summary>Length of the names of these keys.</summary>
    public long NameBytes { get; private set; }

    /// <summary>Number of changes of all keys.</summary>
    public long VersionCount { get; private set; }

    /// <summary>Corrects the counts of existing keys for revisions shortly before <see cref="NewestRevision"/>.</summary>
    public RecentKeyCounts RecentKeyCounts { get; } = new();

    /// <summary>The root of the tree, for searches that are not part of this class.</summary>
    public IndexNode Root => _root;

    public bool TryGet(ReadOnlySpan<byte> key, out KeyState state)
    {
        LeafNode leaf = SeekLeaf(key, out int slot, out bool found, out _);
        state = found ? leaf.States[slot] : default;
        return found;
    }

    /// <summary>The index's own copy of a name, which never changes; null if the index lacks the key.</summary>
    public byte[]? FindName(ReadOnlySpan<byte> key)
    {
        LeafNode leaf = SeekLeaf(key, out int slot, out bool found, out _);
        return found ? leaf.Keys[slot] : null;
    }

    /// <summary>Like <see cref="TryGet"/>, but remembers the position for a following <see cref="Record"/> with the same key object.</summary>
    public bool TryGetForWrite(ByteString key, out KeyState state)
    {
        LeafNode leaf = SeekLeaf(key.Span, out int slot, out bool found, out _);
        state = found ? leaf.States[slot] : default;
        (_hintKey, _hintLeaf, _hintSlot) = found ? (key, leaf, slot) : (null, null, 0);
        return found;
    }

    /// <summary>
    /// Records a change that is newer than all recorded changes. <paramref name="created"/> and <paramref name="version"/> are 0 for a deletion.
    /// </summary>
    /// <returns>The size of the record that the change replaces; 0 if the key did not exist.</returns>
    public int Record(ByteString key, in KeptRevision revision, long created, long version)
    {
        VersionCount++;
        Digest += KeyDigest.Of(key.Span, revision);
        if (TryRecordAtHint(key, revision, created, version, out int replacedBytes))
        {
            return replacedBytes;
        }

        LeafNode leaf = Descend(key.Span);
        int slot = leaf.LowerBound(key.Span, out bool found);
        NewestRevision = Math.Max(NewestRevision, revision.Main);
        if (!found)
        {
            byte[] name = key.ToByteArray();
            Insert(leaf, slot, name, new KeyState { Newest = revision, Created = created, Version = version });
            RecentKeyCounts.Add(revision.Main, name, revision.IsTombstone ? 0 : 1);
            return 0;
        }

        leaf.RaiseNewestRevision(revision.Main);
        ref KeyState state = ref leaf.States[slot];
        bool wasLive = state.IsLive;
        replacedBytes = wasLive ? state.Newest.Size : 0;
        Digest -= KeyDigest.Of(key.Span, state.Newest);
        state.Push(revision, created, version, _histories);
        if (state.IsLive != wasLive)
        {
            AddLive(leaf, state.IsLive, wasLive);
            RecentKeyCounts.Add(revision.Main, leaf.Keys[slot], wasLive ? -1 : 1);
        }

        return replacedBytes;
    }

    /// <summary>
    /// Records a change that was read from disk, in any order. Returns whether it is the newest change of its key so far.
    /// Call <see cref="FinishMerging"/> after the last change.
    /// </summary>
    public bool Merge(ReadOnlySpan<byte> key, in KeptRevision revision, long created, long version)
    {
        LeafNode leaf = Descend(key);
        int slot = leaf.LowerBound(key, out bool found);
        NewestRevision = Math.Max(NewestRevision, revision.Main);
        RecentKeyCounts.Restart(NewestRevision);
        VersionCount++;
        if (!found)
        {
            Insert(leaf, slot, key.ToArray(), new KeyState { Newest = revision, Created = created, Version = version });
            LiveBytes += revision.IsTombstone ? 0 : revision.Size;
            Digest += KeyDigest.Of(key, revision);
            return true;
        }

        leaf.RaiseNewestRevision(revision.Main);
        ref KeyState state = ref leaf.States[slot];
        if (state.Past.Count >= MaxInsertionCount && !revision.IsAfter(state.Newest))
        {
            state.Past.AddUnsorted(revision, _histories);
            _unsortedKeys.Add(leaf.Keys[slot]);
            return false;
        }

        bool wasLive = state.IsLive;
        LiveBytes -= wasLive ? state.Newest.Size : 0;
        Digest -= KeyDigest.Of(key, state.Newest);
        bool isNewest = state.Merge(revision, created, version, _histories);
        Digest += KeyDigest.Of(key, state.Newest);
        LiveBytes += state.IsLive ? state.Newest.Size : 0;
        AddLive(leaf, state.IsLive, wasLive);
        return isNewest;
    }

    /// <summary>Sorts the histories that <see cref="Merge"/> has left out of order.</summary>
    public void FinishMerging()
    {
        foreach (byte[] key in _unsortedKeys)
        {
            LeafNode leaf = Descend(key);
            leaf.States[leaf.LowerBound(key, out _)].Past.Sort();
        }

        _unsortedKeys.Clear();
        _unsortedKeys.TrimExcess();
    }

    /// <summary>
    /// Finds the leaf that contains the key, or would contain it. Also returns the slot of the first key that is not lower (after the last key if all are
    /// lower), and the lowest possible key of the next leaf; null if this is the last leaf. Keys move between leaves while the lock is not held, so a walk
    /// that continues at <paramref name="next"/> must begin at the returned slot.
    /// </summary>
    public LeafNode SeekLeaf(ReadOnlySpan<byte> key, out int slot, out bool found, out byte[]? next)
    {
        LeafNode leaf = FindLeaf(key, out next);
        slot = leaf.LowerBound(key, out found);
        return leaf;
    }

    /// <summary>Like <see cref="SeekLeaf"/>, without the search in the leaf.</summary>
    public LeafNode FindLeaf(ReadOnlySpan<byte> key, out byte[]? next)
    {
        next = null;
        IndexNode node = _root;
        while (node is InnerNode inner)
        {
            int child = inner.ChildOf(key);
            if (child < inner.Count - 1)
            {
                next = inner.Bounds[child];
            }

            node = inner.Children[child];
        }

        return (LeafNode)node;
    }

    /// <summary>The first existing key at or after <paramref name="key"/>, in the latest state. Skips subtrees without existing keys.</summary>
    public bool TryNextLive(ReadOnlySpan<byte> key, out byte[] next, out KeyState state)
    {
        if (NextLive(_root, key, fromStart: false, out LeafNode? leaf, out int slot))
        {
            next = leaf!.Keys[slot];
            state = leaf.States[slot];
            return true;
        }

        next = [];
        state = default;
        return false;
    }

    /// <summary>Number of existing keys before <paramref name="key"/>, in the latest state.</summary>
    public long CountLiveBefore(ReadOnlySpan<byte> key)
    {
        long count = 0;
        IndexNode node = _root;
        while (node is InnerNode inner)
        {
            int child = inner.ChildOf(key);
            for (int i = 0; i < child; i++)
            {
                count += inner.Children[i].LiveKeys;
            }

            node = inner.Children[child];
        }

        var leaf = (LeafNode)node;
        int end = leaf.LowerBound(key, out _);
        for (int i = 0; i < end; i++)
        {
            count += leaf.States[i].IsLive ? 1 : 0;
        }

        return count;
    }

    /// <summary>Number of keys in [begin, end) that existed at a revision, which must not be before <see cref="RecentKeyCounts.EarliestRevision"/>. A null end means no end.</summary>
    public long CountLive(long revision, ReadOnlySpan<byte> begin, ReadOnlyMemory<byte>? end) =>
        (end is { } bound ? CountLiveBefore(bound.Span) : LiveCount) - CountLiveBefore(begin) - RecentKeyCounts.GrowthSince(revision, begin, end);

    /// <summary>
    /// Compacts the keys of one leaf (see <see cref="KeyState.Compact"/>). Returns the key at which the next leaf starts; null after the last leaf.
    /// </summary>
    public byte[]? CompactLeaf(ReadOnlySpan<byte> from, long revision, List<Revision> kept, ref long freedBytes)
    {
        SeekLeaf(from, out int first, out _, out byte[]? next);
        LeafNode leaf = Descend(from);
        int keptKeys = first;
        for (int i = first; i < leaf.Count; i++)
        {
            VersionCount -= leaf.States[i].Past.Count + 1;
            if (!leaf.States[i].Compact(revision, kept, ref freedBytes, _histories))
            {
                KeyCount--;
                NameBytes -= leaf.Keys[i].Length;
                continue;
            }

            VersionCount += leaf.States[i].Past.Count + 1;
            if (keptKeys != i)
            {
                leaf.Keys[keptKeys] = leaf.Keys[i];
                leaf.States[keptKeys] = leaf.States[i];
            }

            keptKeys++;
        }

        if (keptKeys < leaf.Count)
        {
            _hintKey = null;
            leaf.Truncate(keptKeys);
            Shrink(leaf);
        }

        return next;
    }

    /// <summary>
    /// Records a change at the remembered position. Only possible if the number of existing keys stays the same, because the path to the leaf is not known.
    /// </summary>
    private bool TryRecordAtHint(ByteString key, in KeptRevision revision, long created, long version, out int replacedBytes)
    {
        replacedBytes = 0;
        if (!ReferenceEquals(key, _hintKey) || revision.IsTombstone || !_hintLeaf!.States[_hintSlot].IsLive)
        {
            return false;
        }

        NewestRevision = Math.Max(NewestRevision, revision.Main);
        _hintLeaf.RaiseNewestRevision(revision.Main);
        replacedBytes = _hintLeaf.States[_hintSlot].Newest.Size;
        Digest -= KeyDigest.Of(key.Span, _hintLeaf.States[_hintSlot].Newest);
        _hintLeaf.States[_hintSlot].Push(revision, created, version, _histories);
        return true;
    }

    private static bool NextLive(IndexNode node, ReadOnlySpan<byte> key, bool fromStart, out LeafNode? leaf, out int slot)
    {
        leaf = node as LeafNode;
        slot = 0;
        if (node.LiveKeys == 0)
        {
            return false;
        }

        if (leaf is not null)
        {
            slot = fromStart ? 0 : leaf.LowerBound(key, out _);
            while (slot < leaf.Count && !leaf.States[slot].IsLive)
            {
                slot++;
            }

            return slot < leaf.Count;
        }

        var inner = (InnerNode)node;
        int first = fromStart ? 0 : inner.ChildOf(key);
        for (int i = first; i < inner.Count; i++)
        {
            if (NextLive(inner.Children[i], key, fromStart || i > first, out leaf, out slot))
            {
                return true;
            }
        }

        return false;
    }

    /// <summary>Finds the leaf of a key and stores the path to it.</summary>
    private LeafNode Descend(ReadOnlySpan<byte> key)
    {
        _depth = 0;
        IndexNode node = _root;
        while (node is InnerNode inner)
        {
            int child = inner.ChildOf(key);
            _path[_depth] = inner;
            _slots[_depth++] = child;
            node = inner.Children[child];
        }

        return (LeafNode)node;
    }

    private void AddLive(LeafNode leaf, bool isLive, bool wasLive)
    {
        if (isLive == wasLive)
        {
            return;
        }

        int change = isLive ? 1 : -1;
        leaf.LiveKeys += change;
        AddLiveToPath(change);
    }

    private void AddLiveToPath(int change)
    {
        for (int i = 0; i < _depth; i++)
        {
            _path[i].LiveKeys += change;
        }
    }

    private void Insert(LeafNode leaf, int slot, byte[] key, in KeyState state)
    {
        _hintKey = null;
        KeyCount++;
        NameBytes += key.Length;
        AddLiveToPath(state.IsLive ? 1 : 0);
        if (leaf.Count < IndexNode.Capacity)
        {
            leaf.Insert(slot, key, state);
            return;
        }

        if (TryInsertByMovingLeft(leaf, slot, key, state))
        {
            return;
        }

        // With ascending keys, the left leaf stays full.
        var right = new LeafNode();
        leaf.MoveTail(slot == leaf.Count && IsRightmost() ? leaf.Count : leaf.Count / 2, right);
        if (slot > leaf.Count || (slot == leaf.Count && right.Count == 0))
        {
            right.Insert(slot - leaf.Count, key, state);
        }
        else
        {
            leaf.Insert(slot, key, state);
        }

        AddSibling(leaf, right, right.Keys[0]);
    }

    /// <summary>
    /// Makes room in a full leaf by moving lower keys to its left neighbour. Otherwise inserts that ascend within a prefix, or nearly ascend, leave the leaves half empty.
    /// </summary>
    private bool TryInsertByMovingLeft(LeafNode leaf, int slot, byte[] key, in KeyState state)
    {
        if (_depth == 0 || _slots[_depth - 1] == 0)
        {
            return false;
        }

        InnerNode parent = _path[_depth - 1];
        int leftSlot = _slots[_depth - 1] - 1;
        var left = (LeafNode)parent.Children[leftSlot];
        int moved = Math.Min(slot, IndexNode.Capacity - left.Count);
        if (moved == 0)
        {
            return false;
        }

        leaf.Move(0, moved, left);
        leaf.Insert(slot - moved, key, state);
        parent.Bounds[leftSlot] = leaf.Keys[0];
        return true;
    }

    private bool IsRightmost()
    {
        for (int i = 0; i < _depth; i++)
        {
            if (_slots[i] != _path[i].Count - 1)
            {
                return false;
            }
        }

        return true;
    }

    private void AddSibling(IndexNode left, IndexNode right, byte[] bound)
    {
        bool isRightmost = IsRightmost();
        for (int level = _depth - 1; level >= 0; level--)
        {
            InnerNode parent = _path[level];
            int slot = _slots[level];
            if (parent.Count < IndexNode.Capacity)
            {
                parent.InsertAfter(slot, bound, right);
                return;
            }

            (left, right, bound) = parent.Split(slot, right, bound, isRightmost);
        }

        var root = new InnerNode { Count = 2, LiveKeys = left.LiveKeys + right.LiveKeys };
        root.Children[0] = left;
        root.Children[1] = right;
        root.Bounds[0] = bound;
        _root = root;
    }

    /// <summary>Removes an empty leaf. Merges a small leaf with a small neighbour.</summary>
    private void Shrink(LeafNode leaf)
    {
        if (_depth == 0)
        {
            return;
        }

        InnerNode parent = _path[_depth - 1];
        int slot = _slots[_depth - 1];
        if (leaf.Count == 0)
        {
            parent.RemoveAt(slot);
        }
        else if (slot > 0 && leaf.Count + parent.Children[slot - 1].Count <= IndexNode.Capacity / 2)
        {
            leaf.MoveTail(0, (LeafNode)parent.Children[slot - 1]);
            parent.RemoveAt(slot);
        }

        ShrinkPath();
    }

    private void ShrinkPath()
    {
        for (int level = _depth - 1; level > 0; level--)
        {
            InnerNode node = _path[level];
            InnerNode parent = _path[level - 1];
            int slot = _slots[level - 1];
            if (node.Count == 0)
            {
                parent.RemoveAt(slot);
            }
            else if (slot > 0 && node.Count + parent.Children[slot - 1].Count <= IndexNode.Capacity / 2)
            {
                ((InnerNode)parent.Children[slot - 1]).AppendRight(parent.Bounds[slot - 1], node);
                parent.RemoveAt(slot);
            }
            else
            {
                break;
            }
        }

        while (_root is InnerNode { Count: <= 1 } root)
        {
            _root = root.Count == 1 ? root.Children[0] : new LeafNode();
        }
    }
}

/// <summary>
/// The latest creations and deletions of keys. The counts in the tree include the newest change, even of an unfinished transaction. These entries correct the
/// counts for slightly older revisions. Guarded by the store's lock.
/// </summary>
internal sealed class RecentKeyCounts
{
    /// <summary>Minimum number of changes that are kept. At most twice as many are.</summary>
    public const int MinKeptChanges = 2048;

    private readonly List<(long Revision, byte[] Key, int Change)> _changes = [];

    /// <summary>The lowest revision for which counts can be corrected.</summary>
    public long EarliestRevision { get; private set; }

    /// <param name="revision">Must not decrease between calls.</param>
    /// <param name="change">1 for a created key, -1 for a deleted key.</param>
    public void Add(long revision, byte[] key, int change)
    {
        if (_changes.Count == 2 * MinKeptChanges)
        {
            EarliestRevision = _changes[MinKeptChanges - 1].Revision;
            _changes.RemoveRange(0, MinKeptChanges);
        }

        _changes.Add((revision, key, change));
    }

    /// <summary>Clears the changes, because changes up to this revision were recorded without being added here.</summary>
    public void Restart(long revision)
    {
        EarliestRevision = Math.Max(EarliestRevision, revision);
        _changes.Clear();
    }

    /// <summary>Growth of the number of keys in [begin, end) since a revision, which must not be before <see cref="EarliestRevision"/>. A null end means no end.</summary>
    public int GrowthSince(long revision, ReadOnlySpan<byte> begin, ReadOnlyMemory<byte>? end)
    {
        int growth = 0;
        for (int i = _changes.Count - 1; i >= 0 && _changes[i].Revision > revision; i--)
        {
            ReadOnlySpan<byte> key = _changes[i].Key;
            growth += key.SequenceCompareTo(begin) >= 0 && (end is not { } bound || key.SequenceCompareTo(bound.Span) < 0) ? _changes[i].Change : 0;
        }

        return growth;
    }
}
