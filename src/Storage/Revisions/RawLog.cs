using System.Buffers.Binary;
using System.Runtime.InteropServices;
using FASTER.core;
using WebEtcd.Shared.Memory;
using WebEtcd.Storage.Disk;

namespace WebEtcd.Storage.Revisions;

/// <summary>
/// Reads a log file of FasterKV without using FasterKV, which does not check the lengths that it reads. A record is
/// <c>u64 header, i64 main, i64 sub and part, i32 length, value</c>, padded to 8 bytes. Records do not cross pages; the rest of a page is filled with zeros.
/// </summary>
internal static class RawLog
{
    /// <summary>
    /// Passes the records between two addresses of one file to a visitor. Throws a <see cref="StorageException"/> with path and offset unless the range is a
    /// sequence of complete records. Zeros anywhere but in the unused end of a page are lost records.
    /// </summary>
    internal static void Read(IDiskFile file, long begin, long end, RevisionLayout layout, ILogRecordVisitor visitor)
    {
        byte[] page = BufferPool.OfProcess.Rent(layout.PageBytes);
        long address = begin;
        try
        {
            while (address < end && !visitor.IsFinished)
            {
                long next = Math.Min(layout.PageEnd(address), end);
                Span<byte> bytes = page.AsSpan(0, (int)(next - address));
                long offset = layout.OffsetInFile(address);
                if (file.Read(offset, bytes) != bytes.Length)
                {
                    throw StorageException.Damage("bytes of a checkpoint are missing", file.Path, offset);
                }

                ReadPage(file.Path, address, bytes, layout, visitor);
                address = next;
            }
        }
        finally
        {
            BufferPool.OfProcess.Return(page);
        }
    }

    /// <summary>As <see cref="Read"/>, for bytes of one page that are read already.</summary>
    internal static void ReadPage(string path, long address, ReadOnlySpan<byte> page, RevisionLayout layout, ILogRecordVisitor visitor)
    {
        long pageOffset = layout.OffsetInFile(address);
        int offset = 0;
        while (offset < page.Length)
        {
            ReadOnlySpan<byte> remaining = page[offset..];
            if (remaining.Length >= sizeof(ulong) && BinaryPrimitives.ReadUInt64LittleEndian(remaining) == 0)
            {
                bool isPadding = layout.IsPadding(address + offset, address + page.Length) && !remaining.ContainsAnyExcept((byte)0);
                if (isPadding)
                {
                    return;
                }

                throw StorageException.Damage(RecordChecker.OnlyZeros, path, pageOffset + offset);
            }

            if (!LogRecord.TryRead(remaining, out LogRecord record))
            {
                throw StorageException.Damage("there is no valid record here", path, pageOffset + offset);
            }

            try
            {
                visitor.Visit(address + offset, record);
            }
            catch (StorageException e) when (e.Path is null)
            {
                throw new StorageException(e.Message, path, pageOffset + offset) { IsDamage = e.IsDamage };
            }

            offset += LogRecord.SizeOf(record.Value.Length);
        }
    }
}

/// <summary>Receives the records of a log file in their order. An exception without a path gets the place of the record.</summary>
internal interface ILogRecordVisitor
{
    /// <summary>True if further pages need not be read.</summary>
    bool IsFinished => false;

    void Visit(long address, in LogRecord record);
}

/// <summary>A record in the log of FasterKV, or its first bytes. Valid only during the call that receives it.</summary>
internal readonly ref struct LogRecord(ReadOnlySpan<byte> bytes)
{
    internal const int ValueOffset = 28;
    private const int KeyOffset = 8;
    private const int LengthOffset = 24;

    internal ReadOnlySpan<byte> Bytes { get; } = bytes;

    internal RecordInfo Info => MemoryMarshal.Read<RecordInfo>(Bytes);

    internal RevisionKey Key => MemoryMarshal.Read<RevisionKey>(Bytes[KeyOffset..]);

    /// <summary>The value, or its first bytes. It is one part of a <see cref="RevisionCodec">revision record</see>.</summary>
    internal ReadOnlySpan<byte> Value => Bytes[ValueOffset..];

    /// <summary>Returns false unless the bytes begin with a complete record.</summary>
    internal static bool TryRead(ReadOnlySpan<byte> bytes, out LogRecord record)
    {
        int length = bytes.Length < ValueOffset ? -1 : ValueBytesOf(bytes);
        bool isComplete = length >= 0 && length <= bytes.Length - ValueOffset;
        record = isComplete ? new LogRecord(bytes[..(ValueOffset + length)]) : default;
        return isComplete;
    }

    /// <summary>Length of the value in the log.</summary>
    internal static int ValueBytesOf(ReadOnlySpan<byte> record) => BinaryPrimitives.ReadInt32LittleEndian(record[LengthOffset..]);

    /// <summary>Length of a record in the log.</summary>
    internal static int SizeOf(int valueBytes) => (ValueOffset + valueBytes + 7) & ~7;
}
