using WebEtcd.Shared.Errors;
using WebEtcd.Shared.Services;
using WebEtcd.Shared.Values;

namespace WebEtcd.StateMachine.Mvcc;

/// <summary>
/// Pages of the key browser, read from the key index at one revision. A folder costs one seek to the first key after it, and the tree stores the number of
/// its keys. So the cost of a page depends on the number of its entries, not on the keys in its folders. For old revisions, and during very large
/// transactions, the keys of each folder are counted one by one, up to a limit. A filter examines up to <see cref="ScanBudget"/> keys; the page may then end
/// early with a cursor. For a user who may read only parts of a folder, the keys outside of them are skipped and not counted.
/// </summary>
internal sealed class FolderLister(MvccStore store)
{
    /// <summary>Maximum number of keys that a page examines or counts one by one.</summary>
    public const int ScanBudget = 10_000;

    private const int MaxLimit = 1000;

    /// <summary>Maximum number of keys to examine in the search for subfolders.</summary>
    private const int MaxKeysForSubfolders = 512;

    private enum SearchResult
    {
        Found,
        BudgetSpent,
        End,
    }

    /// <param name="readable">The keys below the prefix that the user may read; null for all.</param>
    /// <exception cref="EtcdException">The revision is compacted or in the future, or the limit is invalid.</exception>
    public FolderPage List(FolderQuery query, IntervalSet? readable = null)
    {
        if (query.Limit is < 1 or > MaxLimit)
        {
            throw new EtcdException(StatusCode.InvalidArgument, $"limit is {query.Limit}: a page has 1 to {MaxLimit} entries");
        }

        while (true)
        {
            if (query.Revision > 0)
            {
                RevisionRules.Check(query.Revision, store);
            }

            var page = new Page(query, query.Revision > 0 ? query.Revision : store.CurrentRevision, readable);
            if (FillPage(page))
            {
                return new FolderPage(page.Entries, page.Next, page.Revision);
            }
        }
    }

    /// <summary>The page that is being filled.</summary>
    private sealed class Page(FolderQuery query, long revision, IntervalSet? readable)
    {
        public FolderQuery Query { get; } = query;

        public long Revision { get; } = revision;

        public List<FolderEntry> Entries { get; } = [];

        public byte[]? Next { get; set; }

        public int Budget { get; set; } = ScanBudget;

        public bool IsMatch(ReadOnlySpan<byte> key) => Query.Contains.IsEmpty || key.IndexOf(Query.Contains.Span) >= 0;

        public byte[]? FindFolder(byte[] key)
        {
            bool startsName = Query.AsPaths && Query.Prefix.IsEmpty && key.Length > 0 && key[0] == Query.Delimiter;
            return FolderLister.FindFolder(key, startsName ? 1 : Query.Prefix.Length, Query.Delimiter);
        }

        public bool IsBelow(ReadOnlySpan<byte> key) => key.StartsWith(Query.Prefix.Span);

        /// <summary>Whether the user may read the key. If not, <paramref name="next"/> is where the next readable key can be; null if the user may read no later key.</summary>
        public bool MayRead(ReadOnlySpan<byte> key, ref byte[]? next)
        {
            if (readable is null || readable.Contains(key))
            {
                return true;
            }

            next = readable.NextBegin(key);
            return false;
        }

        /// <summary>The parts of [begin, end) that the user may read, in order. A null end means no end.</summary>
        public IEnumerable<(ReadOnlyMemory<byte> Begin, ReadOnlyMemory<byte>? End)> ReadableWithin(byte[] begin, byte[]? end) =>
            readable?.Within(begin, end is null ? default(ReadOnlyMemory<byte>?) : end) ?? [(begin, end is null ? default(ReadOnlyMemory<byte>?) : end)];
    }

    /// <summary>Returns false if the revision was compacted meanwhile.</summary>
    private bool FillPage(Page page)
    {
        byte[]? cursor = HigherKey(page.Query.Cursor ?? [], page.Query.Prefix.ToArray());
        while (cursor is not null && page.Entries.Count < page.Query.Limit)
        {
            SearchResult result;
            byte[] key;
            KeyState state;
            KeptRevision kept = default;
            using (store.Gate.Enter())
            {
                if (store.CompactedRevision > page.Revision)
                {
                    return false;
                }

                result = FindNext(page, cursor, out key, out state);
                if (result == SearchResult.Found && page.FindFolder(key) is { } folder)
                {
                    cursor = AddFolder(page, folder, key);
                    continue;
                }

                if (result == SearchResult.Found && page.Query.FoldersOnly)
                {
                    page.Budget--;
                    cursor = [.. key, 0];
                    continue;
                }

                if (result == SearchResult.Found)
                {
                    // Read the history now, because it may change after the lock is released.
                    state.TryFind(page.Revision, out kept);
                }
            }

            if (result == SearchResult.End)
            {
                cursor = null;
            }
            else if (result == SearchResult.BudgetSpent)
            {
                page.Next = key;
                return true;
            }
            else if (TryAddKey(page, key, state, kept))
            {
                cursor = [.. key, 0];
            }
            else
            {
                return false;
            }
        }

        page.Next = cursor is not null && HasMore(page, cursor) ? cursor : null;
        return true;
    }

    private bool HasMore(Page page, byte[] cursor)
    {
        using (store.Gate.Enter())
        {
            return FindNext(page, cursor, out _, out _) != SearchResult.End;
        }
    }

    /// <summary>Finds the next key that exists at the page's revision and matches the filter.</summary>
    private SearchResult FindNext(Page page, byte[] from, out byte[] key, out KeyState state)
    {
        byte[]? cursor = from;
        key = from;
        state = default;
        while (cursor is not null)
        {
            bool isLatest = store.Index.NewestRevision <= page.Revision;
            if (isLatest && !store.Index.TryNextLive(cursor, out cursor, out _))
            {
                return SearchResult.End;
            }

            LeafNode leaf = store.Index.SeekLeaf(cursor, out int slot, out _, out cursor);
            for (; slot < leaf.Count; slot++)
            {
                key = leaf.Keys[slot];
                if (!page.IsBelow(key))
                {
                    return SearchResult.End;
                }

                if (!page.MayRead(key, ref cursor))
                {
                    break;
                }

                if (page.Budget-- <= 0)
                {
                    page.Budget = 0;
                    return SearchResult.BudgetSpent;
                }

                if (leaf.States[slot].TryFind(page.Revision, out _) && page.IsMatch(key))
                {
                    state = leaf.States[slot];
                    page.Budget += page.Query.Contains.IsEmpty ? 1 : 0;
                    return SearchResult.Found;
                }
            }
        }

        return SearchResult.End;
    }

    /// <summary>The folder directly below the prefix that contains the key; null if the key is not in a folder.</summary>
    public static byte[]? FindFolder(byte[] key, int prefixLength, byte delimiter)
    {
        int at = key.AsSpan(prefixLength).IndexOf(delimiter);
        return at < 0 ? null : key[..(prefixLength + at + 1)];
    }

    /// <summary>Adds a folder. Returns the first key after the folder; null if the folder is the last.</summary>
    private byte[]? AddFolder(Page page, byte[] folder, byte[] firstKey)
    {
        byte[]? end = KeyRange.EndOfPrefix(folder) is var after and not [0] ? after : null;

        // The counts in the tree include changes after the page's revision, even changes of an unfinished transaction. Subtracting them is faster than counting
        // the keys, so writes do not slow down a page.
        KeyIndex index = store.Index;
        bool canUseTreeCounts = page.Query.Contains.IsEmpty && page.Revision >= index.RecentKeyCounts.EarliestRevision;
        bool isLowerBound = false;
        (ReadOnlyMemory<byte> Begin, ReadOnlyMemory<byte>? End)[] parts = [.. page.ReadableWithin(folder, end)];
        long count = canUseTreeCounts ? parts.Sum(part => index.CountLive(page.Revision, part.Begin.Span, part.End)) : CountByWalking(page, folder, firstKey, out isLowerBound);
        byte[] name = page.Query.AsPaths ? FolderCollapser.FindInnermost(index, folder, parts, firstKey, page.Query.Delimiter, page.Revision) : folder;
        page.Entries.Add(new FolderEntry(name, IsFolder: true, count, isLowerBound, 0, 0, 0)
        {
            MayHoldFolders = page.Query.FoldersOnly && MayHoldFolders(page, name),
        });
        return end;
    }

    private long CountByWalking(Page page, byte[] folder, byte[] firstKey, out bool isLowerBound)
    {
        // Without a filter, all folders share the budget equally. With a filter, a folder may use the whole remaining budget.
        bool isFiltered = !page.Query.Contains.IsEmpty;
        int folderBudget = Math.Max(1, ScanBudget / page.Query.Limit);
        long count = 0;
        byte[]? cursor = firstKey;
        while (cursor is not null)
        {
            LeafNode leaf = store.Index.SeekLeaf(cursor, out int slot, out _, out cursor);
            for (; slot < leaf.Count; slot++)
            {
                byte[] key = leaf.Keys[slot];
                if (!key.AsSpan().StartsWith(folder))
                {
                    isLowerBound = false;
                    return count;
                }

                if (!page.MayRead(key, ref cursor))
                {
                    break;
                }

                // The first key is known to match, so the count is never 0.
                if (count > 0 && (isFiltered ? page.Budget-- : folderBudget--) <= 0)
                {
                    page.Budget = isFiltered ? 0 : page.Budget;
                    isLowerBound = true;
                    return count;
                }

                count += leaf.States[slot].TryFind(page.Revision, out _) && page.IsMatch(key) ? 1 : 0;
            }
        }

        isLowerBound = false;
        return count;
    }

    /// <summary>False if the folder has no subfolders that the user may see. A large folder is not searched completely and returns true. Called under the store's lock.</summary>
    private bool MayHoldFolders(Page page, byte[] folder)
    {
        int budget = MaxKeysForSubfolders;
        byte[]? cursor = folder;
        while (cursor is not null)
        {
            LeafNode leaf = store.Index.SeekLeaf(cursor, out int slot, out _, out cursor);
            for (; slot < leaf.Count; slot++)
            {
                byte[] key = leaf.Keys[slot];
                if (!key.AsSpan().StartsWith(folder))
                {
                    return false;
                }

                if (!page.MayRead(key, ref cursor))
                {
                    break;
                }

                if (budget-- <= 0 || (key.AsSpan(folder.Length).Contains(page.Query.Delimiter) && leaf.States[slot].TryFind(page.Revision, out _)))
                {
                    return true;
                }
            }
        }

        return false;
    }

    private bool TryAddKey(Page page, byte[] key, in KeyState state, in KeptRevision kept)
    {
        long created = state.Created;
        long version = state.Version;
        long modified = state.Newest.Main;
        if (modified > page.Revision)
        {
            if (!store.TryReadKept(kept.Revision, page.Revision, out Shared.Protos.KeyValue? past))
            {
                return false;
            }

            (created, version, modified) = (past!.CreateRevision, past.Version, past.ModRevision);
        }

        page.Entries.Add(new FolderEntry(key, IsFolder: false, 1, CountIsLowerBound: false, modified, created, version) { ValueBytes = kept.ValueBytes(key.Length) });
        return true;
    }

    private static byte[] HigherKey(byte[] left, byte[] right) => left.AsSpan().SequenceCompareTo(right) >= 0 ? left : right;
}

/// <summary>
/// Finds folders that contain only one other folder, without scanning them: the common prefix of the first and the last key is common to all keys between
/// them.
/// </summary>
internal static class FolderCollapser
{
    /// <summary>
    /// Maximum number of deleted or newer keys to skip in the search for a folder's last key at an old revision. After that, any key counts as the last key.
    /// The result then still contains all keys of the folder, but may not be the innermost folder that does.
    /// </summary>
    private const int MaxSkippedKeys = 256;

    /// <summary>Finds the innermost folder that contains all keys of <paramref name="folder"/>. Called under the store's lock.</summary>
    /// <param name="readable">The parts of the folder that the user may read, in order. A null end means no end.</param>
    /// <param name="firstKey">The first readable key in the folder at the revision.</param>
    public static byte[] FindInnermost(
        KeyIndex index, byte[] folder, IReadOnlyList<(ReadOnlyMemory<byte> Begin, ReadOnlyMemory<byte>? End)> readable, byte[] firstKey, byte delimiter, long revision)
    {
        int budget = MaxSkippedKeys;
        bool isLatest = index.NewestRevision <= revision;
        for (int part = readable.Count - 1; part >= 0; part--)
        {
            (ReadOnlyMemory<byte> begin, ReadOnlyMemory<byte>? end) = readable[part];

            // A key before the begin is in an earlier part, or the user may not read it.
            if (TryFindLast(index.Root, end.GetValueOrDefault().Span, end is null, revision, isLatest, ref budget, out byte[] lastKey) && lastKey.AsSpan().SequenceCompareTo(begin.Span) >= 0)
            {
                int common = firstKey.AsSpan().CommonPrefixLength(lastKey);
                int length = firstKey.AsSpan(0, common).LastIndexOf(delimiter) + 1;
                return length > folder.Length ? firstKey[..length] : folder;
            }
        }

        return folder;
    }

    /// <summary>
    /// Finds the last key before <paramref name="end"/> that exists at the revision. After the budget is spent, any key before the end is accepted.
    /// </summary>
    private static bool TryFindLast(IndexNode node, ReadOnlySpan<byte> end, bool hasNoEnd, long revision, bool isLatest, ref int budget, out byte[] key)
    {
        key = [];
        if (isLatest && node.LiveKeys == 0)
        {
            return false;
        }

        if (node is InnerNode inner)
        {
            int last = hasNoEnd ? inner.Count - 1 : inner.ChildOf(end);
            for (int i = last; i >= 0; i--)
            {
                if (TryFindLast(inner.Children[i], end, hasNoEnd || i < last, revision, isLatest, ref budget, out key))
                {
                    return true;
                }
            }

            return false;
        }

        var leaf = (LeafNode)node;
        for (int slot = (hasNoEnd ? leaf.Count : leaf.LowerBound(end, out _)) - 1; slot >= 0; slot--)
        {
            if (leaf.States[slot].TryFind(revision, out _) || (!isLatest && budget-- <= 0))
            {
                key = leaf.Keys[slot];
                return true;
            }
        }

        return false;
    }
}
