using System.Buffers.Binary;
using WebEtcd.Shared.Values;
using WebEtcd.Storage.Disk;

namespace WebEtcd.Storage.Revisions;

/// <summary>
/// The records of one log file without their values: all that a start needs to rebuild the indexes. So a start need not read large values. The file
/// <c>rev.outline.NNNNNNNN</c> belongs to <c>rev.log.NNNNNNNN</c>:
/// <code>
/// 0 u32 crc32c over [4, end)   4 u32 magic "WEO1"   8 u32 number of the log file
/// then for each record: u32 offset in the log file divided by 8, u32 length, the first bytes of the record
/// </code>
/// The first part of a revision has its header and key here, further parts only the header of the log. One object loads one outline after the other, so that
/// hundreds of files need one buffer.
/// </summary>
internal sealed class Outline
{
    /// <summary>An outline is kept if its log file is at least this many times as large.</summary>
    internal const int LogBytesPerByte = 16;

    internal const int HeaderBytes = 12;
    internal const int EntryHeaderBytes = 8;
    internal const uint Magic = 0x314F4557;
    internal const int OffsetUnit = 8;

    private byte[] _bytes = [];
    private int _length;
    private int _position;
    private long _lastPageOffset;

    /// <summary>Replaces the content by that of a file. Returns false if the file is damaged, incomplete, or belongs to another log file.</summary>
    internal bool TryLoad(IDiskFile file, int segment)
    {
        _length = (int)Math.Min(file.Length, Array.MaxLength);
        (_position, _lastPageOffset) = (HeaderBytes, 0);
        if (_bytes.Length < _length)
        {
            _bytes = new byte[Math.Min(_length + (_length / 8L), Array.MaxLength)];
        }

        Span<byte> bytes = _bytes.AsSpan(0, _length);
        return bytes.Length >= HeaderBytes
            && file.Read(0, bytes) == bytes.Length
            && BinaryPrimitives.ReadUInt32LittleEndian(bytes) == Crc32C.Compute(bytes[sizeof(uint)..])
            && BinaryPrimitives.ReadUInt32LittleEndian(bytes[4..]) == Magic
            && BinaryPrimitives.ReadInt32LittleEndian(bytes[8..]) == segment;
    }

    /// <summary>
    /// Whether this outline has all records of a part that reaches the end of the log file. It lacks some if it was made of a file with a hole, which
    /// may have been repaired since. And the file must end with the same record, which contains a checksum of its value. It does not if the files of
    /// another member were copied over those of this one.
    /// </summary>
    internal bool Describes(IDiskFile log, FilePart part, RevisionLayout layout)
    {
        bool IsWithoutHole(long from, long to) => to <= from || layout.IsPadding(from, to);

        int last = _length;
        long covered = part.Begin;
        for (int position = HeaderBytes; position < _length; position = EndOf(position))
        {
            long address = part.FileAddress + OffsetAt(position);
            if (!IsWithoutHole(covered, address))
            {
                return false;
            }

            covered = Math.Max(covered, address + LogRecord.SizeOf(LogRecord.ValueBytesOf(RecordAt(position).Bytes)));
            last = position;
        }

        if (last == _length || !IsWithoutHole(covered, part.End))
        {
            return false;
        }

        ReadOnlySpan<byte> expected = RecordAt(last).Bytes;
        byte[] found = new byte[expected.Length];
        return log.Read(OffsetAt(last), found) == found.Length && expected.SequenceEqual(found);
    }

    /// <summary>Passes the records of a part that reaches the end of the log file to a visitor.</summary>
    internal void Read(FilePart part, ILogRecordVisitor visitor)
    {
        for (int position = HeaderBytes; position < _length; position = EndOf(position))
        {
            long address = part.FileAddress + OffsetAt(position);
            if (address >= part.Begin)
            {
                visitor.Visit(address, RecordAt(position));
            }
        }
    }

    /// <summary>
    /// Fills a page of the log with its records, whose values stay undefined. FasterKV rebuilds its index from such pages, because it reads only the headers of
    /// the records. Faster for pages in ascending order.
    /// </summary>
    internal void FillPage(long pageOffset, Span<byte> page)
    {
        _position = pageOffset < _lastPageOffset ? HeaderBytes : _position;
        _lastPageOffset = pageOffset;
        int filled = 0;
        while (_position < _length && OffsetAt(_position) < pageOffset + page.Length)
        {
            int start = (int)(OffsetAt(_position) - pageOffset);
            if (start >= 0)
            {
                // Zeros between two records, and at the end of a page, mean that there is no record.
                page[filled..start].Clear();
                ReadOnlySpan<byte> record = RecordAt(_position).Bytes;
                record[..LogRecord.ValueOffset].CopyTo(page[start..]);
                filled = start + LogRecord.SizeOf(LogRecord.ValueBytesOf(record));
            }

            _position = EndOf(_position);
        }

        page[filled..].Clear();
    }

    private long OffsetAt(int position) => BinaryPrimitives.ReadUInt32LittleEndian(_bytes.AsSpan(position)) * (long)OffsetUnit;

    private LogRecord RecordAt(int position) => new(_bytes.AsSpan(position + EntryHeaderBytes, LengthAt(position)));

    private int LengthAt(int position) => BinaryPrimitives.ReadInt32LittleEndian(_bytes.AsSpan(position + sizeof(uint)));

    private int EndOf(int position) => position + EntryHeaderBytes + LengthAt(position);
}

/// <summary>
/// Collects the outline of one log file while its records are read. Gives up if the values are small, because an outline then saves less.
/// </summary>
internal sealed class OutlineBuilder(RevisionLayout layout) : ILogRecordVisitor
{
    private byte[] _bytes = new byte[4096];
    private int _length = Outline.HeaderBytes;

    /// <summary>The outline would take too much space.</summary>
    internal bool HasGivenUp { get; private set; }

    private int MaxLength => (int)Math.Min((1L << layout.SegmentBits) / layout.LogBytesPerOutlineByte, int.MaxValue / 2);

    /// <summary>Begins the outline of another file.</summary>
    internal void Clear()
    {
        _length = Outline.HeaderBytes;
        HasGivenUp = layout.SegmentBits > 32;
    }

    public void Visit(long address, in LogRecord record)
    {
        int length = LogRecord.ValueOffset + (record.Key.Part > 0 ? 0 : RevisionCodec.LengthWithoutValue(record.Value));
        int end = _length + Outline.EntryHeaderBytes + length;
        HasGivenUp |= end > MaxLength;
        if (HasGivenUp)
        {
            return;
        }

        if (end > _bytes.Length)
        {
            Array.Resize(ref _bytes, Math.Min(Math.Max(end, _bytes.Length * 2), MaxLength));
        }

        Span<byte> entry = _bytes.AsSpan(_length);
        BinaryPrimitives.WriteUInt32LittleEndian(entry, (uint)((address & ((1L << layout.SegmentBits) - 1)) / Outline.OffsetUnit));
        BinaryPrimitives.WriteInt32LittleEndian(entry[sizeof(uint)..], length);
        record.Bytes[..length].CopyTo(entry[Outline.EntryHeaderBytes..]);
        _length = end;
    }

    /// <summary>The outline of a complete file; empty if it is not worth its space.</summary>
    internal ReadOnlySpan<byte> Finish(int segment)
    {
        if (HasGivenUp)
        {
            return default;
        }

        Span<byte> bytes = _bytes.AsSpan(0, _length);
        BinaryPrimitives.WriteUInt32LittleEndian(bytes[4..], Outline.Magic);
        BinaryPrimitives.WriteInt32LittleEndian(bytes[8..], segment);
        BinaryPrimitives.WriteUInt32LittleEndian(bytes, Crc32C.Compute(bytes[sizeof(uint)..]));
        return bytes;
    }
}
