using System.Buffers.Binary;
using System.Text;
using WebEtcd.Shared.Values;
using WebEtcd.Storage.Disk;

namespace WebEtcd.Storage.Bolt;

/// <summary>
/// Reads the buckets of a bbolt file. The file is untrusted: every offset and number is checked, and damage throws a <see cref="StorageException"/> with path
/// and offset.
/// </summary>
internal sealed class BoltFileReader
{
    private const int MaxDepth = 64;
    private const int MinPageBytes = 1024;
    private const int MaxPageBytes = 65536;

    /// <summary>The objects and the dictionary entry of a pair that is kept in memory.</summary>
    private const int PairOverheadBytes = 128;

    private readonly IDiskFile _file;
    private readonly long _maxBytes;
    private readonly Dictionary<string, byte[]> _buckets;
    private readonly int _pageBytes;
    private readonly ulong _pageCount;

    /// <param name="maxBytes">Limit for a page with its overflow, for the list of buckets, and for the result of <see cref="ReadSmall"/>.</param>
    internal BoltFileReader(IDiskFile file, long maxBytes = long.MaxValue)
    {
        _file = file;
        _maxBytes = maxBytes;
        (_pageBytes, ulong root, _pageCount) = ReadMeta();
        _buckets = Collect(ReadTree(root).Where(static element => (element.Flags & BoltFormat.BucketFlag) != 0), "its list of buckets");
    }

    internal IEnumerable<string> Buckets => _buckets.Keys.Order(StringComparer.Ordinal);

    internal long PagesBytes => (long)_pageCount * _pageBytes;

    /// <summary>The pairs of a bucket, ordered by key; empty if the bucket does not exist.</summary>
    /// <param name="isReversed">Whether to begin with the highest key.</param>
    internal IEnumerable<BoltElement> Read(string bucket, bool isReversed = false)
    {
        if (!_buckets.TryGetValue(bucket, out byte[]? header))
        {
            return [];
        }

        if (header.Length < BoltFormat.BucketHeaderBytes)
        {
            throw Damaged(0, $"the bucket '{bucket}' has no header");
        }

        ulong root = BinaryPrimitives.ReadUInt64LittleEndian(header);
        return root != 0 ? ReadTree(root, isReversed) : InOrder(ReadLeaf(header.AsMemory(BoltFormat.BucketHeaderBytes), 0), isReversed);
    }

    /// <summary>Reads a bucket with few pairs into a dictionary.</summary>
    internal IReadOnlyDictionary<string, byte[]> ReadSmall(string bucket) => Collect(Read(bucket), $"its bucket '{bucket}'");

    private static IEnumerable<T> InOrder<T>(IEnumerable<T> items, bool isReversed) => isReversed ? items.Reverse() : items;

    private Dictionary<string, byte[]> Collect(IEnumerable<BoltElement> elements, string subject)
    {
        var pairs = new Dictionary<string, byte[]>(StringComparer.Ordinal);
        long bytes = 0;
        foreach (BoltElement element in elements)
        {
            bytes += PairOverheadBytes + (sizeof(char) * (long)element.Key.Length) + element.Value.Length;
            RequireMemory(bytes, subject);
            pairs[Encoding.UTF8.GetString(element.Key.Span)] = element.Value.ToArray();
        }

        return pairs;
    }

    private void RequireMemory(long bytes, string subject)
    {
        if (bytes > _maxBytes)
        {
            throw new StorageException($"cannot be read here: {subject} takes more than {Units.Bytes(_maxBytes)} of memory", _file.Path);
        }
    }

    private IEnumerable<BoltElement> ReadTree(ulong root, bool isReversed = false)
    {
        // A page can occur only once in a tree, so this limit ends a cycle.
        ulong visits = 0;
        var path = new Stack<IEnumerator<ulong>>();
        path.Push(new List<ulong> { root }.GetEnumerator());
        while (path.Count > 0)
        {
            if (!path.Peek().MoveNext())
            {
                path.Pop().Dispose();
                continue;
            }

            ulong number = path.Peek().Current;
            if (++visits > _pageCount || path.Count > MaxDepth)
            {
                throw Damaged(number, "the pages form a cycle");
            }

            ReadOnlyMemory<byte> page = ReadPage(number);
            switch (BinaryPrimitives.ReadUInt16LittleEndian(page.Span[8..]))
            {
                case BoltFormat.BranchPage:
                    path.Push(InOrder(ReadChildren(page, number), isReversed).GetEnumerator());
                    break;
                case BoltFormat.LeafPage:
                    foreach (BoltElement element in InOrder(ReadLeaf(page, number), isReversed))
                    {
                        yield return element;
                    }

                    break;
                default:
                    throw Damaged(number, "a page is neither branch nor leaf");
            }
        }
    }

    private List<ulong> ReadChildren(ReadOnlyMemory<byte> page, ulong number)
    {
        int count = ReadElementCount(page, number);
        var children = new List<ulong>(count);
        for (int i = 0; i < count; i++)
        {
            children.Add(BinaryPrimitives.ReadUInt64LittleEndian(page.Span[(BoltFormat.PageHeaderBytes + (BoltFormat.ElementBytes * i) + 8)..]));
        }

        return children;
    }

    private IEnumerable<BoltElement> ReadLeaf(ReadOnlyMemory<byte> page, ulong number)
    {
        if (page.Length < BoltFormat.PageHeaderBytes)
        {
            throw Damaged(number, "a page has no header");
        }

        int count = ReadElementCount(page, number);
        for (int i = 0; i < count; i++)
        {
            yield return ReadLeafElement(page, number, BoltFormat.PageHeaderBytes + (BoltFormat.ElementBytes * i));
        }
    }

    private BoltElement ReadLeafElement(ReadOnlyMemory<byte> page, ulong number, int element)
    {
        ReadOnlySpan<byte> from = page.Span[element..];
        long key = element + (long)BinaryPrimitives.ReadUInt32LittleEndian(from[4..]);
        long keyBytes = BinaryPrimitives.ReadUInt32LittleEndian(from[8..]);
        long valueBytes = BinaryPrimitives.ReadUInt32LittleEndian(from[12..]);
        return key + keyBytes + valueBytes <= page.Length
            ? new BoltElement(BinaryPrimitives.ReadUInt32LittleEndian(from), page.Slice((int)key, (int)keyBytes), page.Slice((int)(key + keyBytes), (int)valueBytes))
            : throw Damaged(number, "a pair exceeds its page");
    }

    private int ReadElementCount(ReadOnlyMemory<byte> page, ulong number)
    {
        int count = BinaryPrimitives.ReadUInt16LittleEndian(page.Span[10..]);
        return BoltFormat.PageHeaderBytes + (count * BoltFormat.ElementBytes) <= page.Length ? count : throw Damaged(number, "a page has more elements than fit into it");
    }

    private byte[] ReadPage(ulong number)
    {
        byte[] firstPage = new byte[_pageBytes];
        ReadExactly(number, firstPage);
        if (BinaryPrimitives.ReadUInt64LittleEndian(firstPage) != number)
        {
            throw Damaged(number, "a page has another page's number");
        }

        ulong furtherPages = BinaryPrimitives.ReadUInt32LittleEndian(firstPage.AsSpan(12));
        if (furtherPages == 0)
        {
            return firstPage;
        }

        if (number + furtherPages >= _pageCount || (furtherPages + 1) * (ulong)_pageBytes > (ulong)Array.MaxLength)
        {
            throw Damaged(number, "a page exceeds the file");
        }

        RequireMemory((long)(furtherPages + 1) * _pageBytes, "one of its pages");
        byte[] allPages = new byte[(int)(furtherPages + 1) * _pageBytes];
        ReadExactly(number, allPages);
        return allPages;
    }

    private void ReadExactly(ulong number, Span<byte> page)
    {
        if (number < 2 || number >= _pageCount || _file.Read((long)number * _pageBytes, page) != page.Length)
        {
            throw Damaged(number, "a page is outside of the file");
        }
    }

    /// <summary>Reads the meta pages, and returns the newer of those that are valid.</summary>
    private (int PageBytes, ulong Root, ulong Pages) ReadMeta()
    {
        (int PageBytes, ulong Root, ulong Pages)? newestMeta = null;
        ulong newestTransaction = 0;
        bool isCut = false;
        Span<byte> meta = stackalloc byte[BoltFormat.MetaEnd];

        // The first meta page contains the page size, which is the offset of the second. If the first meta page is damaged, try all page sizes.
        for (int offset = 0; offset <= MaxPageBytes; offset = offset == 0 ? MinPageBytes : offset * 2)
        {
            if (_file.Read(offset, meta) != meta.Length
                || BinaryPrimitives.ReadUInt32LittleEndian(meta[16..]) != BoltFormat.Magic
                || BinaryPrimitives.ReadUInt32LittleEndian(meta[20..]) != BoltFormat.Version
                || BinaryPrimitives.ReadUInt64LittleEndian(meta[72..]) != BoltFormat.ChecksumOf(meta))
            {
                continue;
            }

            uint pageBytes = BinaryPrimitives.ReadUInt32LittleEndian(meta[24..]);
            ulong pages = BinaryPrimitives.ReadUInt64LittleEndian(meta[56..]);
            ulong transaction = BinaryPrimitives.ReadUInt64LittleEndian(meta[64..]);
            if (pageBytes is < MinPageBytes or > MaxPageBytes || (offset != 0 && offset != pageBytes))
            {
                continue;
            }

            if (pages > (ulong)_file.Length / pageBytes)
            {
                isCut = true;
            }
            else if (newestMeta is null || transaction > newestTransaction)
            {
                newestTransaction = transaction;
                newestMeta = ((int)pageBytes, BinaryPrimitives.ReadUInt64LittleEndian(meta[32..]), pages);
            }
        }

        return newestMeta ?? throw new StorageException(
            isCut ? "is damaged: it is cut short" : "is not a backup of etcd, or is damaged: it has no valid meta page", _file.Path);
    }

    private StorageException Damaged(ulong page, string problem) => new($"is damaged: {problem}", _file.Path, (long)page * Math.Max(_pageBytes, 1));
}

/// <summary>A pair in a bucket. <see cref="BoltFormat.BucketFlag"/> marks a nested bucket.</summary>
internal readonly record struct BoltElement(uint Flags, ReadOnlyMemory<byte> Key, ReadOnlyMemory<byte> Value);
