using System.Buffers.Binary;
using WebEtcd.Storage.Disk;

namespace WebEtcd.Storage.Bolt;

/// <summary>
/// The parts of the bbolt format that backups use. All numbers are little-endian.
/// <code>
/// page:             0 u64 number   8 u16 type   10 u16 elements   12 u32 further pages   16 elements, then their bytes
/// meta page:       16 u32 magic, u32 version, u32 page size, u32 flags   32 u64 root page, u64 sequence
///                  48 u64 freelist   56 u64 pages   64 u64 txid   72 u64 FNV-1a of [16, 72)
/// branch element:   0 u32 offset of the key from here   4 u32 key bytes   8 u64 page
/// leaf element:     0 u32 flags (1: a bucket)   4 u32 offset of the key from here   8 u32 key bytes   12 u32 value bytes
/// bucket (a value): 0 u64 root page   8 u64 sequence   16 if the root page is 0: a leaf page with the pairs
/// </code>
/// </summary>
internal static class BoltFormat
{
    internal const int PageBytes = 4096;
    internal const int PageHeaderBytes = 16;
    internal const int ElementBytes = 16;
    internal const int BucketHeaderBytes = 16;
    internal const int MetaEnd = 80;

    internal const ushort BranchPage = 0x01;
    internal const ushort LeafPage = 0x02;
    internal const ushort MetaPage = 0x04;
    internal const uint BucketFlag = 0x01;

    internal const uint Magic = 0xED0CDAED;
    internal const uint Version = 2;

    /// <summary>The value for a file without a freelist: all unreferenced pages are free. etcd writes its files this way.</summary>
    internal const ulong NoFreelist = ulong.MaxValue;

    internal static ulong ChecksumOf(ReadOnlySpan<byte> metaPage) => Fnv1a.Compute(metaPage[PageHeaderBytes..(MetaEnd - sizeof(ulong))]);

    internal static void WritePageHeader(Span<byte> page, ulong number, ushort pageType, int elements, int furtherPages)
    {
        BinaryPrimitives.WriteUInt64LittleEndian(page, number);
        BinaryPrimitives.WriteUInt16LittleEndian(page[8..], pageType);
        BinaryPrimitives.WriteUInt16LittleEndian(page[10..], checked((ushort)elements));
        BinaryPrimitives.WriteUInt32LittleEndian(page[12..], (uint)furtherPages);
    }
}
