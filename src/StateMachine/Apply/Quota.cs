using WebEtcd.Shared.Protos;
using WebEtcd.StateMachine.Lease;
using WebEtcd.StateMachine.Mvcc;

namespace WebEtcd.StateMachine.Apply;

/// <summary>Compares the space that keys and leases take with a limit.</summary>
internal sealed class Quota
{
    public const long DefaultBytes = 2L * 1024 * 1024 * 1024;

    private readonly MvccStore _store;
    private readonly Lessor _lessor;
    private readonly bool _isLimited;

    /// <param name="configuredBytes">0 for the default, negative for no limit.</param>
    public Quota(MvccStore store, Lessor lessor, long configuredBytes)
    {
        _store = store;
        _lessor = lessor;
        _isLimited = configuredBytes >= 0;
        LimitBytes = configuredBytes switch
        {
            < 0 => 0,
            0 => DefaultBytes,
            _ => configuredBytes,
        };
    }

    /// <summary>The limit in bytes; 0 if there is no limit.</summary>
    public long LimitBytes { get; }

    /// <summary>
    /// Up to this size on disk, a store may keep obsolete records. They do not count for the quota, but alerts made for etcd compare the size on disk with it.
    /// </summary>
    public long ToleratedDiskBytes => _isLimited ? LimitBytes / 5 * 4 : long.MaxValue;

    public long UsedBytes => _store.SizeInUseBytes + (_lessor.Count * Growth.LeaseBytes);

    /// <summary>The bytes that must be freed before the store may grow by this much. The limit itself counts as full.</summary>
    public long ShortfallFor(long growthBytes) =>
        growthBytes > 0 && _isLimited ? Math.Max(0, UsedBytes + growthBytes - (LimitBytes - 1)) : 0;
}

/// <summary>Estimates the most bytes that a request can add to the store, without reading it. The two sizes are etcd's.</summary>
internal static class Growth
{
    public const long LeaseBytes = 64;

    private const long RecordBytes = 256;

    public static long Of(InternalRaftRequest request) =>
        After(request.LeaseGrant is null ? 0 : LeaseBytes, request.Put, request.Txn);

    /// <summary>Continues a running total through one operation. Compares are not evaluated, so the worst path counts.</summary>
    private static long After(long bytes, PutRequest? put, TxnRequest? txn)
    {
        long worst = put is null ? bytes : bytes + put.Key.Length + put.Value.Length + RecordBytes;
        if (txn is null)
        {
            return worst;
        }

        foreach (IList<RequestOp> path in (ReadOnlySpan<IList<RequestOp>>)[txn.Success, txn.Failure])
        {
            worst = Math.Max(worst, path.Aggregate(bytes, static (total, op) => After(total, op.RequestPut, op.RequestTxn)));
        }

        return worst;
    }
}
