using FASTER.core;
using WebEtcd.Shared.Memory;
using WebEtcd.Shared.Values;
using WebEtcd.Storage.Disk;

namespace WebEtcd.Storage.Revisions;

/// <summary>
/// Reads records from disk at the places that the <see cref="AddressCache"/> has. FasterKV needs two reads and a pending
/// operation for each. If anything is wrong, the caller asks FasterKV, so damage is reported in one place. Thread-safe.
/// </summary>
internal sealed class AddressedReader(LogAccessor<RevisionKey, SpanByte> log, RevisionDevice device, AddressCache cache)
{
    /// <summary>A piece of a large range, with the headers of its records.</summary>
    private const int MaxBatchBytes = 160 << 10;

    private const int PrefetchedRecords = 8;

    /// <summary>Returns a copy of the checked record; null if the caller must ask FasterKV.</summary>
    internal byte[]? Read(Revision revision)
    {
        using var batch = new Batch(this, new ReadOnlySpan<Revision>(in revision), stackalloc RecordPlace[1]);
        return batch.Read(0, out _) is { IsEmpty: false } record ? record.ToArray() : null;
    }

    private static ReadOnlySpan<byte> Check(Revision revision, ReadOnlySpan<byte> bytes)
    {
        bool isIntact = LogRecord.TryRead(bytes, out LogRecord record)
            && record.Key.Revision == revision
            && record.Key.Part == 0
            && record.Info is { Invalid: false, Tombstone: false }
            && RevisionCodec.PartCount(record.Value) == 1
            && RevisionCodec.HasValidChecksum(revision, record.Value);
        return isIntact ? record.Value : default;
    }

    /// <summary>Finds the places of some leading revisions, and returns their number. Records that it cannot read get empty ones.</summary>
    private int Find(ReadOnlySpan<Revision> revisions, Span<RecordPlace> places, out int bytes)
    {
        // The log before its head is on disk, and no longer changes.
        long begin = log.BeginAddress;
        long head = log.HeadAddress;
        int count = Math.Min(revisions.Length, places.Length);
        bytes = 0;
        for (int i = 0; i < count; i++)
        {
            places[i] = default;
            if (begin >= head)
            {
                continue;
            }

            cache.Prefetch(revisions[Math.Min(i + PrefetchedRecords, revisions.Length - 1)]);
            RecordPlace place = cache.Find(revisions[i], head);
            if (place is { Bytes: 0, Address: > 0 })
            {
                // A long record may have several parts. The caller then starts again after it, and would drop what was read ahead.
                return i + 1;
            }

            if (place.Address < begin || place.End > head)
            {
                continue;
            }

            // ReadAhead and NeighbourReader are faster for records that follow each other.
            bool isSequential = i > 0 && place.Address - places[i - 1].End is >= 0 and <= ReadAhead.MaxGapBytes;
            if (isSequential || bytes + place.Bytes > MaxBatchBytes)
            {
                return i;
            }

            places[i] = place;
            bytes += place.Bytes;
        }

        return count;
    }

    private byte[] ReadIntoRentedBuffer(ReadOnlySpan<RecordPlace> places, int bytes)
    {
        byte[] buffer = BufferPool.OfProcess.Rent(bytes);
        device.ReadMany(places, buffer);
        return buffer;
    }

    /// <summary>Reads ahead in a list of revisions.</summary>
    /// <param name="places">Room for up to <see cref="FileRead.MaxCount"/> places.</param>
    internal ref struct Batch(AddressedReader reader, ReadOnlySpan<Revision> revisions, Span<RecordPlace> places)
    {
        private readonly ReadOnlySpan<Revision> _revisions = revisions;
        private readonly Span<RecordPlace> _places = places;
        private byte[]? _buffer;
        private int _first;
        private int _next;
        private int _end;
        private int _offset;

        /// <summary>True if the next <see cref="Read"/> may access the disk.</summary>
        internal readonly bool IsAtEnd => _next == _end;

        /// <summary>Returns the checked record, valid until the next call; an empty span if the caller must ask FasterKV.</summary>
        internal ReadOnlySpan<byte> Read(int index, out long address)
        {
            if (index != _next || index == _end)
            {
                Dispose();
                int count = reader.Find(_revisions[index..], _places, out int bytes);
                _buffer = bytes > 0 ? reader.ReadIntoRentedBuffer(_places[..count], bytes) : null;
                _first = index;
                _end = index + count;
                _offset = 0;
            }

            (address, int length) = _places[index - _first];
            _next = index + 1;
            _offset += length;
            return length == 0 ? default : Check(_revisions[index], _buffer.AsSpan(_offset - length, length));
        }

        public void Dispose()
        {
            if (_buffer is { } buffer)
            {
                _buffer = null;
                BufferPool.OfProcess.Return(buffer);
            }
        }
    }
}
