using System.Numerics;
using System.Runtime.Intrinsics.X86;
using WebEtcd.Shared.Values;

namespace WebEtcd.Storage.Revisions;

/// <summary>
/// Caches the address and length of small records by revision, because FasterKV's index reveals neither without reading
/// the record. An answer may be missing or belong to another revision, so the caller must check the record.
/// One thread writes at a time; any thread reads, without a lock.
/// </summary>
internal sealed class AddressCache
{
    /// <summary>For longer records, the copy costs more than FasterKV's search.</summary>
    internal const int MaxRecordBytes = (int)LengthMask * UnitBytes;

    // An entry has, from the lowest bit: the tag, the length and the lowest bits of the address. 0 is a free entry.
    private const int TagBits = 18;
    private const int LengthBits = 11;
    private const int AddressShift = TagBits + LengthBits;
    private const ulong TagMask = (1UL << TagBits) - 1;
    private const ulong LengthMask = (1UL << LengthBits) - 1;
    private const ulong AddressMask = ulong.MaxValue >> AddressShift;
    private const int UnitBytes = 8;

    private const int BucketEntries = 16;
    private const int BucketBytes = BucketEntries * sizeof(ulong);

    /// <summary>At this load, about one record in 200 finds its bucket full.</summary>
    private const int MaxRecordsPerBucket = 10;

    /// <summary>Each doubling uses a bit of the tag to choose the bucket. The other bits must tell its entries apart.</summary>
    private const int MaxDoublings = 10;

    /// <summary>The tag is the part of the hash after the bits that choose a bucket of the first table.</summary>
    private readonly int _tagShift;
    private readonly long _maxBuckets;
    private volatile ulong[] _entries;

    /// <param name="records">The number of records for which the cache has room from the start.</param>
    internal AddressCache(long records, long maxBytes)
    {
        long allowedBuckets = Math.Clamp(maxBytes / BucketBytes, 1, Array.MaxLength / BucketEntries);
        ulong wantedBuckets = BitOperations.RoundUpToPowerOf2((ulong)(records / MaxRecordsPerBucket));
        _tagShift = BitOperations.Log2(Math.Min(wantedBuckets, (ulong)allowedBuckets));
        _maxBuckets = Math.Min(allowedBuckets, 1L << (_tagShift + MaxDoublings));
        _entries = new ulong[BucketEntries << _tagShift];
    }

    internal long SizeBytes => _entries.LongLength * sizeof(ulong);

    /// <summary>Call it in the order of the log. In a full bucket, the record replaces the oldest one.</summary>
    internal void Add(RevisionKey key, long address, int recordBytes)
    {
        if (key.Part > 0)
        {
            return;
        }

        Span<ulong> bucket = BucketOf(key.Revision, out ulong tag);
        int chosen = 0;
        for (int i = 0; i < bucket.Length; i++)
        {
            if (bucket[i] == 0 || (bucket[i] & TagMask) == tag)
            {
                chosen = i;
                break;
            }

            chosen = AddressOf(bucket[i], address) < AddressOf(bucket[chosen], address) ? i : chosen;
        }

        // A long record gets an entry without a length, which replaces that of an earlier copy.
        ulong length = recordBytes <= MaxRecordBytes ? (ulong)(recordBytes / UnitBytes) : 0;
        Volatile.Write(ref bucket[chosen], ((ulong)(address / UnitBytes) << AddressShift) | (length << TagBits) | tag);
    }

    /// <summary>Adds the records in a part of a page. It reads only their headers, and stops at an impossible one.</summary>
    internal void AddPage(long address, ReadOnlySpan<byte> page)
    {
        int offset = 0;
        while (offset < page.Length && LogRecord.TryRead(page[offset..], out LogRecord record))
        {
            if (record.Info.IsNull())
            {
                offset += UnitBytes;
                continue;
            }

            int recordBytes = LogRecord.SizeOf(record.Value.Length);
            Add(record.Key, address + offset, recordBytes);
            offset += recordBytes;
        }
    }

    /// <summary>Returns a length of 0 if the cache has no answer.</summary>
    /// <param name="endAddress">Supplies the highest bits of the address. A later record gets a far too low address.</param>
    internal RecordPlace Find(Revision revision, long endAddress)
    {
        foreach (ulong entry in BucketOf(revision, out ulong tag))
        {
            if ((entry & TagMask) == tag)
            {
                return new RecordPlace(AddressOf(entry, endAddress), (int)((entry >> TagBits) & LengthMask) * UnitBytes);
            }
        }

        return default;
    }

    /// <summary>Lets the CPU load the bucket of a later <see cref="Find"/>.</summary>
    internal unsafe void Prefetch(Revision revision)
    {
        if (Sse.IsSupported)
        {
            fixed (ulong* bucket = BucketOf(revision, out _))
            {
                Sse.Prefetch0(bucket);
                Sse.Prefetch0(bucket + (BucketEntries / 2));
            }
        }
    }

    /// <summary>Doubles the cache if it is too small for this many records, and its limit allows that.</summary>
    internal void GrowFor(long records)
    {
        ulong[] entries = _entries;
        int buckets = entries.Length / BucketEntries;
        if (records <= (long)buckets * MaxRecordsPerBucket || 2L * buckets > _maxBuckets)
        {
            return;
        }

        ulong[] doubled = new ulong[2 * entries.Length];
        ulong upperHalfBit = (ulong)buckets >> _tagShift;
        for (int start = 0; start < entries.Length; start += BucketEntries)
        {
            int lower = start;
            int upper = start + entries.Length;
            foreach (ulong entry in entries.AsSpan(start, BucketEntries))
            {
                doubled[(entry & upperHalfBit) == 0 ? lower++ : upper++] = entry;
            }
        }

        _entries = doubled;
    }

    /// <summary>The last address up to the end that has the entry's bits.</summary>
    private static long AddressOf(ulong entry, long endAddress)
    {
        ulong unitsBehind = ((ulong)(endAddress / UnitBytes) - (entry >> AddressShift)) & AddressMask;
        return endAddress - ((long)unitsBehind * UnitBytes);
    }

    private Span<ulong> BucketOf(Revision revision, out ulong tag)
    {
        // Unlike HashCode, this is the same in each process, so simulations can be replayed.
        const ulong GoldenRatio = 0x9E3779B97F4A7C15;
        ulong hash = ((ulong)revision.Main * GoldenRatio) + (ulong)revision.Sub;
        hash = (hash ^ (hash >> 32)) * GoldenRatio;
        hash ^= hash >> 32;

        ulong[] entries = _entries;
        tag = (hash >> _tagShift) & TagMask;
        return entries.AsSpan((int)(hash * BucketEntries) & (entries.Length - 1), BucketEntries);
    }
}

/// <summary>The address and the length of a record in the log.</summary>
internal readonly record struct RecordPlace(long Address, int Bytes)
{
    internal long End => Address + Bytes;
}
