using System.Runtime.InteropServices;
using WebEtcd.Shared.Values;

namespace WebEtcd.StateMachine.Mvcc;

/// <summary>
/// Computes the <see cref="KeyDigest"/> of a store whose index does not fit into memory. The store is read several times, each time for a part of
/// the keys. A key of that part takes about 60 bytes, however long its name is.
/// </summary>
internal sealed class DigestScan : IRevisionVisitor
{
    internal const int RecordsPerPass = 50_000;
    private const int MaxPasses = 16;

    private readonly Dictionary<(ulong, ulong), (Revision Revision, KeyDigest Share)> _newest = [];
    private readonly StoreRestorer _restorer;
    private readonly uint _passes;
    private uint _pass;

    private DigestScan(StoreRestorer restorer)
    {
        _restorer = restorer;
        _passes = (uint)Math.Min(1 + (restorer.RecordCount / RecordsPerPass), MaxPasses);
    }

    /// <param name="restorer">Has visited all records of the store.</param>
    public static KeyDigest Run(IRevisionStore store, StoreRestorer restorer)
    {
        var scan = new DigestScan(restorer);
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
