using WebEtcd.Raft;

namespace WebEtcd.Storage.Wal;

/// <summary>
/// Maps addresses of the log to pages and segment files. META stores these sizes, because a log must be read with the same sizes with which it was written.
/// </summary>
internal readonly record struct WalGeometry(int PageBits, int SegmentBits)
{
    /// <summary>An aligned write of this size reaches the disk completely or not at all.</summary>
    internal const int SectorBytes = 512;

    /// <summary>Address of the first record. The bytes before it are zeros.</summary>
    internal const long FirstAddress = 64;

    internal int PageBytes => 1 << PageBits;

    internal long SegmentBytes => 1L << SegmentBits;

    /// <summary>Maximum payload bytes in a frame. Larger entries are split, so that less than a quarter of each page stays unused.</summary>
    internal int MaxPayloadBytes => (PageBytes / 4) - WalFrame.OverheadBytes - 8;

    internal int SegmentOf(long address) => (int)(address >> SegmentBits);

    internal long OffsetInSegment(long address) => address & (SegmentBytes - 1);

    internal long PageOf(long address) => address >> PageBits;

    internal int OffsetInPage(long address) => (int)(address & (PageBytes - 1));

    /// <summary>The sizes for a segment size in bytes, which is rounded down to a power of two of at least 16 KiB.</summary>
    internal static WalGeometry For(long segmentBytes)
    {
        int segmentBits = Math.Clamp(63 - System.Numerics.BitOperations.LeadingZeroCount((ulong)Math.Max(segmentBytes, 1)), 14, 30);
        return new WalGeometry(Math.Min(20, segmentBits - 2), segmentBits);
    }
}

/// <summary>A position between two records of the log.</summary>
/// <param name="PreviousCrc">Checksum of the previous record.</param>
/// <param name="NextLsn">Number of the next record.</param>
internal readonly record struct WalPosition(long Address, uint PreviousCrc, ulong NextLsn)
{
    internal static readonly WalPosition Start = new(WalGeometry.FirstAddress, 0, 1);
}

/// <summary>Where to start reading the log. Stored in META.</summary>
/// <param name="Position">Position of the first record to read.</param>
/// <param name="HardState">The hard state before that record.</param>
/// <param name="Index">Index of the entry before the first entry of the log. Entries up to this index may still be in the files, but are ignored.</param>
/// <param name="Term">Term of the entry at <paramref name="Index"/>.</param>
internal readonly record struct WalStart(WalPosition Position, HardState HardState, ulong Index, ulong Term)
{
    /// <summary>The chain of checksums begins with a random number, so that the log of another directory does not continue this start.</summary>
    internal static WalStart OfNewLog() => new(WalPosition.Start with { PreviousCrc = (uint)Random.Shared.NextInt64(1, 1L << 32) }, default, 0, 0);
}
