using FASTER.core;
using WebEtcd.Shared.Memory;
using WebEtcd.Shared.Values;

namespace WebEtcd.Storage.Revisions;

/// <summary>
/// Reads records that follow each other on disk with one read, and without FasterKV's index. Backups, hashes and watchers that are behind ask for revisions in
/// ascending order, which is mostly the order of the log. A record is used only if its checksum matches, which covers its revision. Thread-safe.
/// </summary>
internal sealed class NeighbourReader(LogAccessor<RevisionKey, SpanByte> log, RevisionDevice device, RevisionLayout layout)
{
    /// <summary>Minimum number of ascending revisions. Shorter runs occur by chance in ranges of keys.</summary>
    private const int MinRecords = 8;

    private const int MaxBytes = 256 << 10;

    /// <summary>Passes the leading revisions to a visitor, as long as their records are found shortly after an address. Returns their number.</summary>
    /// <param name="address">The address after a record.</param>
    /// <param name="recordBytes">The expected length of a record in the log.</param>
    internal int Visit(long address, int recordBytes, ReadOnlySpan<Revision> revisions, IKeyValueVisitor visitor)
    {
        int ascending = CountAscending(revisions[..Math.Min(revisions.Length, MaxBytes / recordBytes)]);

        // The log before its head is on disk, and no longer changes. Records do not cross pages.
        long end = Math.Min(log.HeadAddress, layout.PageEnd(address));
        if (ascending < MinRecords || address >= end)
        {
            return 0;
        }

        int wantedBytes = ascending * recordBytes;
        if (wantedBytes >= layout.MinScanBytes)
        {
            device.PrepareScan(address, wantedBytes, log.HeadAddress);
        }

        byte[] buffer = BufferPool.OfProcess.Rent(MaxBytes);
        Span<byte> bytes = buffer.AsSpan(0, (int)Math.Min(wantedBytes, end - address));
        device.Read(address, bytes);
        int visited = Visit(bytes, revisions, visitor);
        BufferPool.OfProcess.Return(buffer);
        return visited;
    }

    private static int Visit(ReadOnlySpan<byte> bytes, ReadOnlySpan<Revision> revisions, IKeyValueVisitor visitor)
    {
        int visited = 0;
        while (visited < revisions.Length && LogRecord.TryRead(bytes, out LogRecord record) && !record.Value.IsEmpty)
        {
            if (record.Key.Revision == revisions[visited] && record.Key.Part == 0 && !record.Info.Invalid)
            {
                if (RevisionCodec.PartCount(record.Value) > 1 || !RevisionCodec.HasValidChecksum(revisions[visited], record.Value))
                {
                    break;
                }

                visitor.Visit(RevisionCodec.View(record.Value));
                visited++;
            }

            bytes = bytes[Math.Min(bytes.Length, LogRecord.SizeOf(record.Value.Length))..];
        }

        return visited;
    }

    private static int CountAscending(ReadOnlySpan<Revision> revisions)
    {
        int count = Math.Min(1, revisions.Length);
        while (count < revisions.Length && revisions[count - 1] < revisions[count])
        {
            count++;
        }

        return count;
    }
}
