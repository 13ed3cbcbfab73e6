using System.Buffers;
using Google.Protobuf;
using WebEtcd.Shared.Values;

namespace WebEtcd.StateMachine.Mvcc;

/// <summary>
/// Lists the changes of a few keys in the order of their revisions, from the key index alone. It merges copies of their
/// states without the lock: the index never overwrites the part of a history that a copy refers to. Used by one thread.
/// </summary>
internal sealed class RangeChanges(MvccStore store, long firstRevision) : IDisposable
{
    /// <summary>Each batch of history searches the index anew. With more changed keys, reading all events is as cheap.</summary>
    internal const int MaxKeys = 4096;

    /// <summary>Besides the first leaf of each range.</summary>
    private const int MaxLeaves = 256;

    private readonly KeyState[] _keys = ArrayPool<KeyState>.Shared.Rent(MaxKeys);
    private int _keyCount;
    private int _leafCount;

    /// <summary>Adds a range in etcd's notation. Returns false if the ranges have too many keys.</summary>
    public bool TryAdd(ByteString key, ByteString rangeEnd)
    {
        var span = new KeySpan(key, rangeEnd);
        ReadOnlySpan<byte> cursor = key.Span;
        do
        {
            using (store.Gate.EnterAfterOthers())
            {
                LeafNode leaf = store.Index.SeekLeaf(cursor, out int slot, out _, out byte[]? next);
                bool continues = next is not null && span.Contains(next);
                int end = leaf.NewestRevision >= firstRevision ? leaf.Count : 0;
                for (; slot < end && (continues || span.Contains(leaf.Keys[slot])); slot++)
                {
                    if (leaf.States[slot].Newest.Main < firstRevision)
                    {
                        continue;
                    }

                    if (_keyCount == MaxKeys)
                    {
                        return false;
                    }

                    _keys[_keyCount++] = leaf.States[slot];
                }

                if (!continues)
                {
                    return true;
                }

                cursor = next;
            }
        }
        while (++_leafCount <= MaxLeaves);

        return false;
    }

    /// <summary>Returns each change once, also if ranges overlap.</summary>
    public IEnumerable<Revision> Until(long lastRevision)
    {
        var nextChanges = new PriorityQueue<(int Key, int Position), Revision>(_keyCount);
        void Enqueue(int key, int position)
        {
            ref KeyState state = ref _keys[key];
            KeptRevision change = position < state.Past.Count ? state.Past[position] : state.Newest;
            if (position <= state.Past.Count && change.Main <= lastRevision)
            {
                nextChanges.Enqueue((key, position), change.Revision);
            }
        }

        for (int key = 0; key < _keyCount; key++)
        {
            Enqueue(key, _keys[key].Past.IndexOfLastAtOrBefore(firstRevision - 1) + 1);
        }

        Revision previous = default;
        while (nextChanges.TryDequeue(out (int Key, int Position) taken, out Revision revision))
        {
            Enqueue(taken.Key, taken.Position + 1);
            if (revision != previous)
            {
                previous = revision;
                yield return revision;
            }
        }
    }

    public void Dispose()
    {
        Array.Clear(_keys, 0, _keyCount);
        ArrayPool<KeyState>.Shared.Return(_keys);
    }
}
