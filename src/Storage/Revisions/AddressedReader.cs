using FASTER.core;
using WebEtcd.Shared.Memory;
using WebEtcd.Shared.Values;

namespace WebEtcd.Storage.Revisions;

/// <summary>
/// Reads a record from disk with one call, at the place that the <see cref="AddressCache"/> has. FasterKV needs two calls
/// and a pending operation. If anything is wrong, the caller asks FasterKV, so damage is reported in one place. Thread-safe.
/// </summary>
internal sealed class AddressedReader(LogAccessor<RevisionKey, SpanByte> log, RevisionDevice device, AddressCache cache)
{
    /// <summary>Returns false if the record is in memory, or its place is not known.</summary>
    internal bool TryFind(Revision revision, out RecordPlace place)
    {
        // The log before its head is on disk, and no longer changes.
        long begin = log.BeginAddress;
        long head = log.HeadAddress;
        place = begin < head ? cache.Find(revision, head) : default;
        return place.Bytes > 0 && place.Address >= begin && place.End <= head;
    }

    /// <summary>Returns the checked record within the buffer; an empty span if the place has anything else.</summary>
    internal ReadOnlySpan<byte> Read(Revision revision, RecordPlace place, Span<byte> buffer)
    {
        Span<byte> bytes = buffer[..place.Bytes];
        device.Read(place.Address, bytes);
        bool isIntact = LogRecord.TryRead(bytes, out LogRecord record)
            && record.Key.Revision == revision
            && record.Key.Part == 0
            && record.Info is { Invalid: false, Tombstone: false }
            && RevisionCodec.PartCount(record.Value) == 1
            && RevisionCodec.HasValidChecksum(revision, record.Value);
        return isIntact ? record.Value : default;
    }

    /// <summary>Returns a copy of the checked record; null if the caller must ask FasterKV.</summary>
    internal byte[]? Read(Revision revision)
    {
        if (!TryFind(revision, out RecordPlace place))
        {
            return null;
        }

        byte[] buffer = BufferPool.OfProcess.Rent(AddressCache.MaxRecordBytes);
        ReadOnlySpan<byte> record = Read(revision, place, buffer);
        byte[]? copy = record.IsEmpty ? null : record.ToArray();
        BufferPool.OfProcess.Return(buffer);
        return copy;
    }
}
