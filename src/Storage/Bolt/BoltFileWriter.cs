using System.Buffers;
using System.Buffers.Binary;
using System.Text;

namespace WebEtcd.Storage.Bolt;

/// <summary>
/// Writes a bbolt file from its first byte to its last, one bucket after another, with full pages. The file begins with its length and the place of its list of buckets, so
/// the buckets are added twice: for <see cref="Measure"/>, which needs only the lengths of the values, and for <see cref="Write"/>. Used on one thread.
/// </summary>
internal sealed class BoltFileWriter
{
    private const int FlushBytes = 128 << 10;
    private const ulong MetaPages = 2;

    private readonly BoltLayout _measured;
    private readonly Action<ReadOnlySpan<byte>>? _output;
    private readonly ArrayBufferWriter<byte> _buffer = new();
    private readonly SortedDictionary<string, ulong> _buckets = new(StringComparer.Ordinal);
    private ulong _nextPage;

    private BoltFileWriter(BoltLayout measured, Action<ReadOnlySpan<byte>>? output) => (_measured, _output) = (measured, output);

    /// <summary>True if pages are only counted, so that values need not be filled in.</summary>
    internal bool IsMeasuring => _output is null;

    internal static BoltLayout Measure(Action<BoltFileWriter> addBuckets) => new BoltFileWriter(default, null) { _nextPage = MetaPages }.WriteBuckets(addBuckets);

    /// <param name="output">Receives the bytes of the file in order.</param>
    /// <exception cref="InvalidOperationException">The buckets are not those that were measured. Then the output stays shorter than the measured file.</exception>
    internal static void Write(BoltLayout layout, Action<BoltFileWriter> addBuckets, Action<ReadOnlySpan<byte>> output)
    {
        var writer = new BoltFileWriter(layout, output);
        while (writer._nextPage < MetaPages)
        {
            writer.WriteMeta();
        }

        if (writer.WriteBuckets(addBuckets) != layout)
        {
            throw writer.DiffersFromMeasurement();
        }

        output(writer._buffer.WrittenSpan);
    }

    /// <summary>Begins a bucket. The previous bucket must be finished.</summary>
    internal BoltTreeWriter BeginBucket(string name) => new(this, root => _buckets.Add(name, root));

    /// <summary>Writes a bucket. The pairs must be ordered by key.</summary>
    internal void WriteBucket(string name, IEnumerable<KeyValuePair<byte[], byte[]>> pairs)
    {
        BoltTreeWriter tree = BeginBucket(name);
        foreach ((byte[] key, byte[] value) in pairs)
        {
            value.CopyTo(tree.Add(key, value.Length));
            FlushIfFull();
        }

        tree.Finish();
    }

    /// <summary>Passes the finished pages to the output, which may block. Adding to a tree only collects pages.</summary>
    internal void FlushIfFull()
    {
        if (_buffer.WrittenCount >= FlushBytes)
        {
            _output?.Invoke(_nextPage < _measured.Pages ? _buffer.WrittenSpan : throw DiffersFromMeasurement());
            _buffer.ResetWrittenCount();
        }
    }

    /// <summary>
    /// Adds a page, with further pages if the content is larger, and returns its bytes; none while measuring. The caller writes the content after the header before it adds
    /// another page.
    /// </summary>
    /// <param name="contentBytes">Length of the content with the page header.</param>
    /// <param name="number">Number of the page.</param>
    internal Span<byte> AddPage(int contentBytes, ushort pageType, int elements, out ulong number)
    {
        int pages = (contentBytes + BoltFormat.PageBytes - 1) / BoltFormat.PageBytes;
        number = _nextPage;
        _nextPage += (ulong)pages;
        if (IsMeasuring)
        {
            return default;
        }

        int length = pages * BoltFormat.PageBytes;
        Span<byte> page = _buffer.GetSpan(length)[..length];
        _buffer.Advance(length);
        page[contentBytes..].Clear();
        BoltFormat.WritePageHeader(page, number, pageType, elements, pages - 1);
        return page;
    }

    private BoltLayout WriteBuckets(Action<BoltFileWriter> addBuckets)
    {
        addBuckets(this);
        ulong root = 0;
        var bucketTree = new BoltTreeWriter(this, page => root = page);
        foreach ((string name, ulong page) in _buckets)
        {
            Span<byte> header = bucketTree.Add(Encoding.UTF8.GetBytes(name), BoltFormat.BucketHeaderBytes, BoltFormat.BucketFlag);
            header.Clear();
            BinaryPrimitives.WriteUInt64LittleEndian(header, page);
        }

        bucketTree.Finish();
        return new BoltLayout(root, _nextPage);
    }

    private InvalidOperationException DiffersFromMeasurement() => new($"The content of the backup does not fit the {_measured.Pages} pages that were measured for it.");

    private void WriteMeta()
    {
        Span<byte> page = AddPage(BoltFormat.PageHeaderBytes, BoltFormat.MetaPage, 0, out ulong number);
        BinaryPrimitives.WriteUInt32LittleEndian(page[16..], BoltFormat.Magic);
        BinaryPrimitives.WriteUInt32LittleEndian(page[20..], BoltFormat.Version);
        BinaryPrimitives.WriteUInt32LittleEndian(page[24..], BoltFormat.PageBytes);
        BinaryPrimitives.WriteUInt64LittleEndian(page[32..], _measured.RootPage);
        BinaryPrimitives.WriteUInt64LittleEndian(page[48..], BoltFormat.NoFreelist);
        BinaryPrimitives.WriteUInt64LittleEndian(page[56..], _measured.Pages);
        BinaryPrimitives.WriteUInt64LittleEndian(page[64..], number + 1);
        BinaryPrimitives.WriteUInt64LittleEndian(page[72..], BoltFormat.ChecksumOf(page));
    }
}

/// <summary>The root page and the number of pages, as the meta pages store them.</summary>
/// <param name="RootPage">The root of the list of buckets.</param>
internal readonly record struct BoltLayout(ulong RootPage, ulong Pages)
{
    internal long Bytes => (long)Pages * BoltFormat.PageBytes;
}
