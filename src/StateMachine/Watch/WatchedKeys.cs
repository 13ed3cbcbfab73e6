using Google.Protobuf;
using WebEtcd.Shared.Errors;
using WebEtcd.StateMachine.Mvcc;

namespace WebEtcd.StateMachine.Watch;

/// <summary>Keys whose watchers are looked for. Immutable.</summary>
/// <param name="ranges">In etcd's notation. They may overlap.</param>
public sealed class WatchedKeys(IEnumerable<(ByteString Key, ByteString RangeEnd)> ranges)
{
    internal IntervalSet Set { get; } = IntervalSet.Of(ranges);

    internal bool Overlaps(in WatchRange range) =>
        Set.Contains(range.Key.Span)
        || (!range.IsSingle && Set.NextBegin(range.Key.Span) is { } next && range.EndsAfter(next));
}

/// <summary>The keys that some revisions have put or deleted. Tells which watchers get these changes.</summary>
public sealed class ChangedKeys
{
    /// <summary>The lists share the names with the key index, so they need 8 bytes for each key.</summary>
    private const int MaxKeys = 100_000;

    private static readonly Comparer<byte[]> Order =
        Comparer<byte[]>.Create(static (left, right) => left.AsSpan().SequenceCompareTo(right));

    private readonly List<byte[]> _put = [];
    private readonly List<byte[]> _deleted = [];

    /// <summary>After <see cref="MaxKeys"/>, this key and all later ones count as changed.</summary>
    private byte[]? _firstUnlisted;

    private ChangedKeys()
    {
    }

    /// <summary>Locks the key index for one leaf at a time. Returns null if the store has not reached the last revision.</summary>
    /// <exception cref="EtcdException">The first revision is compacted.</exception>
    public static ChangedKeys? Read(MvccStore store, WatchedKeys keys, long firstRevision, long lastRevision)
    {
        if (store.CurrentRevision < lastRevision)
        {
            return null;
        }

        var changes = new ChangedKeys();
        foreach ((ReadOnlyMemory<byte> begin, ReadOnlyMemory<byte>? end) in keys.Set.Intervals)
        {
            for (byte[]? cursor = begin.ToArray(); cursor is not null && changes._firstUnlisted is null;)
            {
                cursor = changes.AddLeaf(store, cursor, end, firstRevision, lastRevision);
            }
        }

        // Checked last, because a compaction may have removed changes during the walk.
        return firstRevision < store.CompactedRevision ? throw new EtcdException(EtcdErrors.Compacted) : changes;
    }

    /// <summary>Whether the keys and the filters of the watcher admit one of the changes.</summary>
    public bool Concern(in WatcherInfo watcher)
    {
        var range = WatchRange.FromRequest(watcher.Key, watcher.RangeEnd);
        return (!watcher.NoPut && HasKeyIn(_put, range)) || (!watcher.NoDelete && HasKeyIn(_deleted, range));
    }

    private bool HasKeyIn(List<byte[]> keys, in WatchRange range)
    {
        int index = keys.BinarySearch(range.Key.ToByteArray(), Order);
        return index >= 0
            || (~index < keys.Count && range.EndsAfter(keys[~index]))
            || (_firstUnlisted is not null && range.EndsAfter(_firstUnlisted));
    }

    /// <summary>Returns the first key of the next leaf; null at the end of the interval.</summary>
    private byte[]? AddLeaf(MvccStore store, byte[] cursor, ReadOnlyMemory<byte>? end, long firstRevision, long lastRevision)
    {
        using (store.Gate.Enter())
        {
            LeafNode leaf = store.Index.SeekLeaf(cursor, out int slot, out _, out byte[]? next);
            for (; slot < leaf.Count && leaf.NewestRevision >= firstRevision && IsBefore(leaf.Keys[slot], end); slot++)
            {
                if (_put.Count + _deleted.Count >= MaxKeys)
                {
                    _firstUnlisted = leaf.Keys[slot];
                    return null;
                }

                AddKey(leaf.Keys[slot], leaf.States[slot], firstRevision, lastRevision);
            }

            return next is not null && IsBefore(next, end) ? next : null;
        }
    }

    private void AddKey(byte[] key, in KeyState state, long firstRevision, long lastRevision)
    {
        int pastCount = state.Past.Count;
        for (int i = pastCount; i >= 0; i--)
        {
            KeptRevision change = i == pastCount ? state.Newest : state.Past[i];
            if (change.Main < firstRevision)
            {
                return;
            }

            List<byte[]> keys = change.IsTombstone ? _deleted : _put;
            if (change.Main <= lastRevision && (keys.Count == 0 || keys[^1] != key))
            {
                keys.Add(key);
            }
        }
    }

    private static bool IsBefore(byte[] key, ReadOnlyMemory<byte>? end) =>
        end is not { } bound || key.AsSpan().SequenceCompareTo(bound.Span) < 0;
}
