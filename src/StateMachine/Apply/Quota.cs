// Parts of this file were translated from etcd's quota code, and changed.
// Copyright The etcd Authors, Apache License 2.0. See NOTICE.

using WebEtcd.Shared.Errors;
using WebEtcd.Shared.Protos;
using WebEtcd.StateMachine.Lease;
using WebEtcd.StateMachine.Mvcc;

namespace WebEtcd.StateMachine.Apply;

/// <summary>Compares the space that keys and leases take with a limit, and estimates the space that a request would add.</summary>
internal sealed class Quota
{
    public const long DefaultBytes = 2L * 1024 * 1024 * 1024;

    private const long KeyOverheadBytes = 256;
    private const long LeaseBytes = 64;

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

    public long UsedBytes => _store.SizeInUseBytes + (_lessor.Count * LeaseBytes);

    /// <summary>Also true for requests that take no space, even if the limit is exceeded.</summary>
    public bool HasSpaceFor(long costBytes) => !_isLimited || costBytes == 0 || UsedBytes + costBytes < LimitBytes;

    public static long CostOf(InternalRaftRequest request) => request switch
    {
        { Put: { } put } => CostOf(put),
        { Txn: { } txn } => CostOf(txn),
        { LeaseGrant: { } grant } => CostOf(grant),
        _ => 0,
    };

    public static long CostOf(PutRequest request) => KeyOverheadBytes + request.Key.Length + request.Value.Length;

    /// <summary>The cost of the more expensive branch, including nested transactions.</summary>
    public static long CostOf(TxnRequest request) => Math.Max(CostOf(request.Success), CostOf(request.Failure));

    public static long CostOf(LeaseGrantRequest request) => request is null ? 0 : LeaseBytes;

    private static long CostOf(IList<RequestOp> ops)
    {
        long cost = 0;
        foreach (RequestOp op in ops)
        {
            cost += op.RequestCase switch
            {
                RequestOp.RequestOneofCase.RequestPut => CostOf(op.RequestPut),
                RequestOp.RequestOneofCase.RequestTxn => CostOf(op.RequestTxn),
                _ => 0,
            };
        }

        return cost;
    }
}

/// <summary>
/// Checks the quota. Members may measure their space differently, so a committed request is applied even if it exceeds the quota. But its response is the error
/// "database space exceeded", and the caller proposes the NOSPACE alarm. The alarm then rejects later requests on all members alike.
/// </summary>
internal sealed class QuotaApplier(IApplier next, Quota quota) : ApplierDecorator(next)
{
    public override ApplyResult Put(PutRequest request, in ApplyContext context)
    {
        bool hasSpace = quota.HasSpaceFor(Quota.CostOf(request));
        return RejectIfFull(base.Put(request, context), hasSpace);
    }

    public override ApplyResult Txn(TxnRequest request, in ApplyContext context)
    {
        bool hasSpace = quota.HasSpaceFor(Quota.CostOf(request));
        return RejectIfFull(base.Txn(request, context), hasSpace);
    }

    public override ApplyResult LeaseGrant(LeaseGrantRequest request, in ApplyContext context)
    {
        bool hasSpace = quota.HasSpaceFor(Quota.CostOf(request));
        return RejectIfFull(base.LeaseGrant(request, context), hasSpace);
    }

    private static ApplyResult RejectIfFull(in ApplyResult result, bool hasSpace) =>
        hasSpace || result.Error is not null ? result : ApplyResult.Failed(EtcdErrors.NoSpace) with { RaisesNoSpaceAlarm = true };
}
