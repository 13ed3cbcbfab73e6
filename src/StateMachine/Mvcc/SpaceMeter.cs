using WebEtcd.Shared.Errors;
using WebEtcd.Shared.Services;

namespace WebEtcd.StateMachine.Mvcc;

/// <summary>
/// Measures the space of each folder at one revision. The key index contains the size of every record, so no record is read. All keys are examined, so a page
/// ends after <see cref="MaxPageKeys"/> keys, and the lock is released between leaves.
/// </summary>
internal sealed class SpaceMeter(MvccStore store)
{
    /// <summary>Maximum number of keys that a page examines.</summary>
    public const int MaxPageKeys = 50_000;

    /// <exception cref="EtcdException">The revision is compacted or in the future.</exception>
    public SpacePage Measure(SpaceQuery query)
    {
        while (true)
        {
            if (query.Revision > 0)
            {
                RevisionRules.Check(query.Revision, store);
            }

            if (Measure(query, query.Revision > 0 ? query.Revision : store.CurrentRevision) is { } page)
            {
                return page;
            }
        }
    }

    /// <summary>Returns null if the revision was compacted meanwhile.</summary>
    private SpacePage? Measure(SpaceQuery query, long revision)
    {
        byte[] prefix = query.Prefix.ToArray();
        byte[]? cursor = query.Cursor is { } from && from.AsSpan().SequenceCompareTo(prefix) > 0 ? from : prefix;
        var sums = new List<EntrySum>();
        for (int examined = 0; cursor is not null && examined < MaxPageKeys;)
        {
            using (store.Gate.EnterAfterOthers())
            {
                if (store.CompactedRevision > revision)
                {
                    return null;
                }

                LeafNode leaf = store.Index.SeekLeaf(cursor, out int slot, out _, out cursor);
                for (; slot < leaf.Count; slot++, examined++)
                {
                    byte[] key = leaf.Keys[slot];
                    if (!key.AsSpan().StartsWith(prefix))
                    {
                        cursor = null;
                        break;
                    }

                    if (leaf.States[slot].Oldest.Main > revision)
                    {
                        continue;
                    }

                    if (sums.Count == 0 || !sums[^1].Contains(key))
                    {
                        sums.Add(new EntrySum(key, prefix.Length, query.Delimiter));
                    }

                    sums[^1].Add(leaf.States[slot], revision);
                }
            }
        }

        return new SpacePage([.. sums.Select(sum => sum.ToEntry())], cursor, revision);
    }

    /// <summary>Adds up the space of an entry: a folder, or a key outside of folders.</summary>
    private sealed class EntrySum
    {
        private readonly byte[] _name;
        private readonly bool _isFolder;
        private long _keys;
        private long _liveBytes;
        private long _pastRevisions;
        private long _pastBytes;

        public EntrySum(byte[] firstKey, int prefixLength, byte delimiter)
        {
            byte[]? folder = FolderLister.FindFolder(firstKey, prefixLength, delimiter);
            _isFolder = folder is not null;
            _name = folder ?? firstKey;
        }

        // Keys come in order, and a key outside of a folder is an entry of its own.
        public bool Contains(ReadOnlySpan<byte> key) => _isFolder && key.StartsWith(_name);

        public void Add(in KeyState state, long revision)
        {
            bool isLive = state.TryFind(revision, out KeptRevision live);
            Add(state.Newest, revision, isLive, live);
            for (int i = 0; i < state.Past.Count; i++)
            {
                Add(state.Past[i], revision, isLive, live);
            }
        }

        private void Add(in KeptRevision record, long revision, bool isLive, in KeptRevision live)
        {
            if (isLive && record.Revision == live.Revision)
            {
                _keys++;
                _liveBytes += record.Size;
            }
            else if (record.Main <= revision)
            {
                _pastRevisions++;
                _pastBytes += record.Size;
            }
        }

        public SpaceEntry ToEntry() => new(_name, _isFolder, _keys, _liveBytes, _pastRevisions, _pastBytes);
    }
}
