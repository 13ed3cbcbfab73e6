using System.Runtime.InteropServices;
using WebEtcd.Shared.Memory;
using WebEtcd.Shared.Values;

namespace WebEtcd.StateMachine.Mvcc;

/// <summary>
/// Computes the <see cref="KeyDigest"/> of a store whose index does not fit into memory. Each pass over the store collects as many keys as the
/// free memory holds.
/// </summary>
internal sealed class DigestScan : IRevisionVisitor
{
    /// <summary>A key takes 60 bytes, however long its name is. The rest is for an uneven pass, and for the rounding of the table.</summary>
    internal const int BytesPerRecord = 76;

    private const int MaxPasses = 16;

    private readonly Dictionary<(ulong, ulong), (Revision Revision, KeyDigest Share)> _newest;
    private readonly StoreRestorer _restorer;
    private readonly uint _passes;
    private uint _pass;

    private DigestScan(StoreRestorer restorer, long passes)
    {
        _restorer = restorer;
        _passes = (uint)passes;

        // A table that grows would exist twice.
        _newest = new((int)(restorer.RecordCount / passes * 21 / 20));
    }

    /// <param name="restorer">Has visited all records of the store.</param>
    /// <param name="memory">Counts the table; null for no limit.</param>
    public static KeyDigest Run(IRevisionStore store, StoreRestorer restorer, MemoryBudget? memory)
    {
        long bytes = (long)restorer.RecordCount * BytesPerRecord;
        long passes = Math.Min(1 + (bytes / Math.Max(1, memory?.FreeApiBytes ?? long.MaxValue)), MaxPasses);
        memory?.ApiWork.Take(bytes / passes);
        try
        {
            return Run(store, new DigestScan(restorer, passes));
        }
        finally
        {
            memory?.ApiWork.Release(bytes / passes);
        }
    }

    private static KeyDigest Run(IRevisionStore store, DigestScan scan)
    {
        KeyDigest digest = default;
        for (; scan._pass < scan._passes; scan._pass++)
        {
            store.Scan(scan);
            digest = scan._newest.Values.Aggregate(digest, static (sum, newest) => sum + newest.Share);
            scan._newest.Clear();
        }

        return digest;
    }

    public void Visit(in RevisionRecordView record)
    {
        if (Crc32C.Compute(record.Key) % _passes != _pass || !_restorer.Counts(record))
        {
            return;
        }

        ref (Revision Revision, KeyDigest Share) newest = ref CollectionsMarshal.GetValueRefOrAddDefault(_newest, DeletedKeys.HashOf(record.Key), out _);
        if (newest.Revision < record.Revision)
        {
            newest = (record.Revision, KeyDigest.Of(record.Key, StoreRestorer.ChangeOf(record)));
        }
    }
}
