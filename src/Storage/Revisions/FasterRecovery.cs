using FASTER.core;
using WebEtcd.Storage.Disk;

namespace WebEtcd.Storage.Revisions;

/// <summary>Opens FasterKV with the records of a checkpoint, from which it rebuilds its hash index.</summary>
internal static class FasterRecovery
{
    internal const int IndexBytesPerRecord = 16;

    /// <param name="loaded">Checks the records of each page that may stay in memory.</param>
    /// <param name="addresses">Receives the places of all records.</param>
    internal static FasterKV<RevisionKey, SpanByte> Open(
        RevisionDevice device, RevisionLayout layout, FailureLatch latch, CheckpointRange from, RecordChecker loaded, AddressCache addresses)
    {
        // FasterKV keeps only the last pages in memory. All that could fit there are read with their values, and checked.
        long lastPages = 1L << layout.MemoryBits;
        long wholeFrom = Math.Max(from.Begin, (from.End - lastPages) >> layout.PageBits << layout.PageBits);
        void OnLoadedPage(long address, Span<byte> page)
        {
            // A page that cannot be read looks empty, and that is no damage.
            latch.ThrowIfFailed();
            int begin = (int)Math.Clamp(from.Begin - address, 0, page.Length);
            int end = (int)Math.Clamp(from.End - address, begin, page.Length);
            addresses.AddPage(address + begin, page[begin..end]);
            if (address + page.Length <= wholeFrom)
            {
                return;
            }

            // FasterKV resets flags in the compacted records of a page too. After a damaged length there, it would change bytes of a checked record.
            page[..begin].Clear();
            RawLog.ReadPage(device.PathAt(address), address + begin, page[begin..end], layout, loaded);
        }

        var store = new FasterKV<RevisionKey, SpanByte>(new FasterKVSettings<RevisionKey, SpanByte>
        {
            IndexSize = IndexBytesFor(from.Records, Math.Max(layout.IndexBytes, from.IndexBytes)),
            LogDevice = device,
            PageSize = 1L << layout.PageBits,
            SegmentSize = 1L << layout.SegmentBits,
            MemorySize = 1L << layout.MemoryBits,
            MutableFraction = 0.25,
            ConcurrencyControlMode = ConcurrencyControlMode.None,
            EqualityComparer = new RevisionKey.Comparer(),
            ValueLength = new BoundedLength(layout.PageBytes),
            CheckpointManager = new SingleCheckpointManager(from, wholeFrom),
            TryRecoverLatest = false,
            RemoveOutdatedCheckpoints = false,
        });
        try
        {
            device.BeginRecovery(from, wholeFrom, OnLoadedPage);
            if (from.End > CheckpointRange.FirstAddress)
            {
                store.Recover(default, SingleCheckpointManager.Token, undoNextVersion: false);
            }

            device.EndRecovery(from);
            latch.ThrowIfFailed();
            if (layout.PageEnd(store.Log.HeadAddress) <= wholeFrom)
            {
                throw new InvalidOperationException($"FasterKV keeps unchecked pages in memory: from {store.Log.HeadAddress} to {wholeFrom}");
            }

            return store.Log.TailAddress == from.End && store.Log.BeginAddress == from.Begin
                ? store
                : throw new StorageException(
                    $"FasterKV opened the revision store at [{store.Log.BeginAddress}, {store.Log.TailAddress}) instead of [{from.Begin}, {from.End})", device.Directory);
        }
        catch
        {
            store.Dispose();
            throw;
        }
    }

    private static long IndexBytesFor(long records, long minBytes)
    {
        long bytes = minBytes;
        while (bytes < records * IndexBytesPerRecord)
        {
            bytes *= 2;
        }

        return bytes;
    }
}
