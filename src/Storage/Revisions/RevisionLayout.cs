using System.Numerics;

namespace WebEtcd.Storage.Revisions;

/// <summary>Sizes of the revision store, as powers of two. META stores the page and segment size; memory and index size may change at each start.</summary>
/// <param name="LogBytesPerOutlineByte">See <see cref="Outline.LogBytesPerByte"/>. Tests have outlines of small values too.</param>
internal readonly record struct RevisionLayout(int PageBits, int SegmentBits, int MemoryBits, long IndexBytes, int LogBytesPerOutlineByte = Outline.LogBytesPerByte)
{
    internal int PageBytes => 1 << PageBits;

    /// <summary>Larger records are split, so that only a small part of each page stays unused.</summary>
    internal int MaxPartBytes => 1 << (PageBits - 2);

    /// <summary>A read of at least this length is taken as part of a scan, which bypasses the page cache.</summary>
    internal int MinScanBytes => 1 << (PageBits - 4);

    /// <summary>Scans up to this length enter the page cache when they are repeated: a quarter of the memory of the machine or container. Longer ones would evict their own start.</summary>
    internal long RepeatedScanBytes { get; init; } = GC.GetGCMemoryInfo().TotalAvailableMemoryBytes / 4;

    /// <inheritdoc cref="StorageOptions.AddressCacheBytes"/>
    internal long AddressCacheBytes { get; init; } = long.MaxValue;

    /// <summary>A compaction frees the log in steps of this size.</summary>
    internal long CompactionStepBytes => 4L << PageBits;

    internal static RevisionLayout For(StorageOptions options, (int PageBits, int SegmentBits)? storedBits)
    {
        int pageBits = storedBits?.PageBits ?? options.RevisionPageBits;
        return new RevisionLayout(
            pageBits,
            storedBits?.SegmentBits ?? Math.Clamp(BitOperations.Log2((ulong)Math.Max(options.RevisionSegmentBytes, 1)), pageBits, 40),
            Math.Clamp(BitOperations.Log2((ulong)Math.Max(options.RevisionMemoryBytes, 1)), pageBits + 2, 40),
            options.RevisionIndexBytes,
            options.LogBytesPerOutlineByte)
        {
            AddressCacheBytes = options.AddressCacheBytes,
        };
    }

    /// <summary>The first address after the page of an address.</summary>
    internal long PageEnd(long address) => ((address >> PageBits) + 1) << PageBits;

    /// <summary>Whether a range without records can be the unused end of a page, into which the next record did not fit.</summary>
    /// <remarks>A part can be one byte longer than <see cref="MaxPartBytes"/>. The next record proves nothing, since it may be lost too.</remarks>
    internal bool IsPadding(long begin, long end) => end == PageEnd(begin) && end - begin < LogRecord.SizeOf(MaxPartBytes + 1);

    internal long OffsetInFile(long address) => address & ((1L << SegmentBits) - 1);

    /// <summary>Splits a range of the log at the borders of its files.</summary>
    internal IEnumerable<FilePart> FileParts(long begin, long end)
    {
        while (begin < end)
        {
            int segment = (int)(begin >> SegmentBits);
            long fileEnd = (segment + 1L) << SegmentBits;
            yield return new FilePart(segment, (long)segment << SegmentBits, begin, Math.Min(fileEnd, end), ReachesEndOfFile: fileEnd <= end);
            begin = fileEnd;
        }
    }
}

/// <summary>A range of the log within one file.</summary>
/// <param name="FileAddress">The address of the file's first byte.</param>
internal readonly record struct FilePart(int Segment, long FileAddress, long Begin, long End, bool ReachesEndOfFile);
