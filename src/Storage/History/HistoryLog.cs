using System.Buffers.Binary;
using WebEtcd.Shared.Memory;
using WebEtcd.Shared.Values;
using WebEtcd.Storage.Disk;

namespace WebEtcd.Storage.History;

/// <summary>
/// Records in append-only files. The oldest file is deleted when the size limit is exceeded. Nothing is synced, so a crash loses the last seconds. Damage
/// affects only the damaged records. One thread writes, any thread reads.
/// </summary>
public sealed class HistoryLog
{
    private const int MaxSegments = 16;
    private const int MinSegmentBytes = 16 * 1024;

    private readonly Lock _gate = new();
    private readonly IDisk _disk;
    private readonly string _directory;
    private readonly string _prefix;
    private readonly long _maxBytes;
    private readonly Action<string, long> _onDamage;
    private List<HistorySegment>? _segments;

    /// <param name="directory">Created with the first write.</param>
    /// <param name="name">Prefix of the file names.</param>
    /// <param name="maxBytes">Maximum bytes of all files.</param>
    /// <param name="onDamage">Called once for each damaged file, with its path and the offset of the damage.</param>
    internal HistoryLog(IDisk disk, string directory, string name, long maxBytes, Action<string, long> onDamage) =>
        (_disk, _directory, _prefix, _maxBytes, _onDamage) = (disk, directory, name + "-", maxBytes, onDamage);

    private long SegmentBytes => Math.Max(_maxBytes / MaxSegments, MinSegmentBytes);

    /// <exception cref="IOException">Some or all records were not written. Earlier records are not affected.</exception>
    public void Append(IReadOnlyList<HistoryRecord> records)
    {
        ArgumentNullException.ThrowIfNull(records);
        lock (_gate)
        {
            try
            {
                for (int next = 0; next < records.Count;)
                {
                    next = AppendNeedsLock(records, next);
                }
            }
            catch (Exception)
            {
                // Read the state of the files again before the next call.
                _segments = null;
                throw;
            }
        }
    }

    /// <summary>Passes the records of a time range, both ends included, to the visitor, in the order of their writes.</summary>
    /// <exception cref="IOException">A file cannot be read.</exception>
    public void Visit(long fromMs, long untilMs, HistoryVisitor visit)
    {
        ArgumentNullException.ThrowIfNull(visit);
        foreach (HistorySegment segment in Segments().Where(segment => segment.MayContain(fromMs, untilMs)))
        {
            Read(segment, (atMs, data) =>
            {
                if (atMs >= fromMs && atMs <= untilMs)
                {
                    visit(atMs, data);
                }
            });
        }
    }

    /// <summary>
    /// Passes the latest records to the visitor, in the order of their writes: at least <paramref name="count"/> records if there are that many, and all other
    /// records of the same files.
    /// </summary>
    /// <exception cref="IOException">A file cannot be read.</exception>
    public void VisitNewest(int count, HistoryVisitor visit)
    {
        HistorySegment[] segments = Segments();
        int first = segments.Length;
        for (int found = 0; first > 0 && found < count;)
        {
            Read(segments[--first], (_, _) => found++);
        }

        foreach (HistorySegment segment in segments[first..])
        {
            Read(segment, visit);
        }
    }

    /// <summary>Time of the oldest record, in milliseconds since 1970; null if there are no records.</summary>
    /// <param name="untilMs">Later records are ignored: a clock that was ahead may have dated them.</param>
    /// <exception cref="IOException">A file cannot be read.</exception>
    public long? FirstMs(long untilMs = long.MaxValue)
    {
        long? first = null;
        foreach (HistorySegment segment in Segments().Where(segment => segment.MayContain(long.MinValue, untilMs)))
        {
            Read(segment, (atMs, _) => first ??= atMs <= untilMs ? atMs : null);
            if (first is not null)
            {
                break;
            }
        }

        return first;
    }

    private HistorySegment[] Segments()
    {
        lock (_gate)
        {
            return [.. SegmentsNeedsLock()];
        }
    }

    private int AppendNeedsLock(IReadOnlyList<HistoryRecord> records, int next)
    {
        List<HistorySegment> segments = SegmentsNeedsLock();
        using MemoryStream batch = new();
        int end = next;
        long freeBytes = segments.Count > 0 ? SegmentBytes - segments[^1].Length : 0;
        if (freeBytes < HistoryFormat.HeaderBytes + records[next].Data.Length)
        {
            _disk.CreateDirectory(_directory);
            int number = segments.Count > 0 ? segments[^1].Number + 1 : 1;
            segments.Add(new HistorySegment(number, Path.Combine(_directory, NumberedName.Of(_prefix, number))) { HasTimeRange = true });
            freeBytes = SegmentBytes;
        }

        while (end < records.Count && (end == next || batch.Length + HistoryFormat.HeaderBytes + records[end].Data.Length <= freeBytes))
        {
            HistoryFormat.Write(batch, records[end++]);
        }

        HistorySegment last = segments[^1];
        MakeRoomNeedsLock(segments, batch.Length);
        using (IDiskFile file = _disk.Open(last.Path, DiskOpenMode.OpenOrCreate))
        {
            if (file.Length > last.Length)
            {
                file.SetLength(last.Length);
            }

            file.Write(last.Length, batch.GetBuffer().AsSpan(0, (int)batch.Length));
        }

        for (int i = next; i < end; i++)
        {
            last.Include(records[i].AtMs);
        }

        last.Length += batch.Length;
        return end;
    }

    private void MakeRoomNeedsLock(List<HistorySegment> segments, long neededBytes)
    {
        while (segments.Count > 1 && segments.Sum(segment => segment.Length) + neededBytes > _maxBytes)
        {
            _disk.Delete(segments[0].Path);
            segments.RemoveAt(0);
        }
    }

    private List<HistorySegment> SegmentsNeedsLock()
    {
        if (_segments is not null)
        {
            return _segments;
        }

        List<HistorySegment> segments = [];
        foreach (string name in _disk.DirectoryExists(_directory) ? _disk.List(_directory) : [])
        {
            if (NumberedName.TryParse(name, _prefix, out int number))
            {
                string path = Path.Combine(_directory, name);
                using IDiskFile file = _disk.Open(path, DiskOpenMode.Existing);
                segments.Add(new HistorySegment(number, path) { Length = file.Length });
            }
        }

        segments.Sort((one, other) => one.Number.CompareTo(other.Number));
        if (segments.Count > 0)
        {
            // The last write before the restart may be incomplete: the next write replaces it.
            segments[^1].Length = Read(segments[^1], (_, _) => { });
        }

        return _segments = segments;
    }

    /// <summary>Reads a whole file. Returns the end of its last valid record.</summary>
    private int Read(HistorySegment segment, HistoryVisitor visit)
    {
        int length = (int)segment.Length;
        byte[] buffer = BufferPool.OfProcess.Rent(Math.Max(length, 1));
        try
        {
            using (IDiskFile file = _disk.Open(segment.Path, DiskOpenMode.Existing))
            {
                length = file.Read(0, buffer.AsSpan(0, length));
            }

            int end = HistoryFormat.Scan(
                buffer.AsSpan(0, length),
                (atMs, data) =>
                {
                    if (!segment.HasTimeRange)
                    {
                        segment.Include(atMs);
                    }

                    visit(atMs, data);
                },
                out int damagedAt);
            segment.HasTimeRange = true;
            if (damagedAt >= 0 && !segment.IsDamageReported)
            {
                segment.IsDamageReported = true;
                _onDamage(segment.Path, damagedAt);
            }

            return end;
        }
        catch (FileNotFoundException)
        {
            // The writer has deleted the file, because the size limit was exceeded.
            return 0;
        }
        finally
        {
            BufferPool.OfProcess.Return(buffer);
        }
    }
}

/// <summary>A file of a <see cref="HistoryLog"/>.</summary>
internal sealed class HistorySegment(int number, string path)
{
    public int Number { get; } = number;

    public string Path { get; } = path;

    /// <summary>End of the last valid record. Later bytes are overwritten.</summary>
    public long Length { get; set; }

    /// <summary>True if the first and last time of all records in the file are known.</summary>
    public bool HasTimeRange { get; set; }

    public bool IsDamageReported { get; set; }

    private long FirstMs { get; set; } = long.MaxValue;

    private long LastMs { get; set; } = long.MinValue;

    public void Include(long atMs)
    {
        FirstMs = Math.Min(FirstMs, atMs);
        LastMs = Math.Max(LastMs, atMs);
    }

    /// <summary>Whether the file may contain records of a time range.</summary>
    public bool MayContain(long fromMs, long untilMs) => !HasTimeRange || (FirstMs <= untilMs && LastMs >= fromMs);
}

/// <summary>A record of a <see cref="HistoryLog"/>.</summary>
/// <param name="AtMs">Time in milliseconds since 1970.</param>
/// <param name="Data">The content, in a format that the writer defines.</param>
public readonly record struct HistoryRecord(long AtMs, ReadOnlyMemory<byte> Data);

/// <summary>Receives records one by one.</summary>
/// <param name="atMs">Time in milliseconds since 1970.</param>
/// <param name="data">Valid only during the call.</param>
public delegate void HistoryVisitor(long atMs, ReadOnlySpan<byte> data);

/// <summary>
/// The format of history files, which are a sequence of records:
/// <code>
/// 0 u32 magic "WEH1"   4 u32 crc32c over [8, end)   8 u32 length of the data   12 i64 milliseconds since 1970   20 data
/// </code>
/// The magic number allows to continue after a damaged record.
/// </summary>
internal static class HistoryFormat
{
    public const int HeaderBytes = 20;
    private const int ChecksumStart = 8;
    private const int SectorBytes = 512;

    private static ReadOnlySpan<byte> Magic => "WEH1"u8;

    public static void Write(Stream output, HistoryRecord record)
    {
        Span<byte> header = stackalloc byte[HeaderBytes];
        Magic.CopyTo(header);
        BinaryPrimitives.WriteInt32LittleEndian(header[8..], record.Data.Length);
        BinaryPrimitives.WriteInt64LittleEndian(header[12..], record.AtMs);
        BinaryPrimitives.WriteUInt32LittleEndian(header[4..], Crc32C.Compute(record.Data.Span, Crc32C.Compute(header[ChecksumStart..])));
        output.Write(header);
        output.Write(record.Data.Span);
    }

    /// <summary>Passes all valid records to the visitor. Returns the end of the last valid record.</summary>
    /// <param name="damagedAt">Offset of the first damaged bytes; negative for none. What a crash leaves of a write is not damage.</param>
    public static int Scan(ReadOnlySpan<byte> file, HistoryVisitor visit, out int damagedAt)
    {
        damagedAt = -1;
        int end = 0;
        int at = 0;
        while (at < file.Length)
        {
            if (TryRead(file[at..], out long atMs, out ReadOnlySpan<byte> data))
            {
                visit(atMs, data);
                at += HeaderBytes + data.Length;
                end = at;
                continue;
            }

            int next = file[(at + 1)..].IndexOf(Magic);
            if (damagedAt < 0 && !IsUnfinishedWrite(file, at, next < 0 ? file.Length : at + 1 + next))
            {
                damagedAt = at;
            }

            if (next < 0)
            {
                break;
            }

            at += 1 + next;
        }

        return end;
    }

    /// <summary>Whether a crash explains invalid bytes. It ends the file within a record, or leaves zeros up to the end of a sector.</summary>
    private static bool IsUnfinishedWrite(ReadOnlySpan<byte> file, int from, int to)
    {
        ReadOnlySpan<byte> rest = file[from..];
        if (to == file.Length && (rest.Length < HeaderBytes || BinaryPrimitives.ReadInt32LittleEndian(rest[8..]) > rest.Length - HeaderBytes))
        {
            return true;
        }

        for (int start = from; start < to; start += SectorBytes - (start % SectorBytes))
        {
            int end = Math.Min(start + SectorBytes - (start % SectorBytes), to);
            if (!file[start..end].ContainsAnyExcept((byte)0))
            {
                return true;
            }
        }

        return false;
    }

    private static bool TryRead(ReadOnlySpan<byte> from, out long atMs, out ReadOnlySpan<byte> data)
    {
        atMs = 0;
        data = default;
        if (from.Length < HeaderBytes || !from.StartsWith(Magic))
        {
            return false;
        }

        int length = BinaryPrimitives.ReadInt32LittleEndian(from[8..]);
        if (length < 0 || length > from.Length - HeaderBytes
            || BinaryPrimitives.ReadUInt32LittleEndian(from[4..]) != Crc32C.Compute(from.Slice(HeaderBytes, length), Crc32C.Compute(from[ChecksumStart..HeaderBytes])))
        {
            return false;
        }

        atMs = BinaryPrimitives.ReadInt64LittleEndian(from[12..]);
        data = from.Slice(HeaderBytes, length);
        return true;
    }
}
