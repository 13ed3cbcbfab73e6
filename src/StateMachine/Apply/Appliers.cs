// Parts of this file were translated from etcd's appliers, and changed.
// Copyright The etcd Authors, Apache License 2.0. See NOTICE.

using Google.Protobuf;
using WebEtcd.Shared.Errors;
using WebEtcd.Shared.Protos;
using WebEtcd.Shared.Protos.Membership;

namespace WebEtcd.StateMachine.Apply;

/// <summary>Applies committed requests. <see cref="BackendApplier"/> does the work; the appliers before it may reject a request.</summary>
internal interface IApplier
{
    ApplyResult Range(RangeRequest request, in ApplyContext context);

    ApplyResult Put(PutRequest request, in ApplyContext context);

    ApplyResult DeleteRange(DeleteRangeRequest request, in ApplyContext context);

    ApplyResult Txn(TxnRequest request, in ApplyContext context);

    ApplyResult Compaction(CompactionRequest request, in ApplyContext context);

    ApplyResult LeaseGrant(LeaseGrantRequest request, in ApplyContext context);

    ApplyResult LeaseRevoke(LeaseRevokeRequest request, in ApplyContext context);

    ApplyResult LeaseCheckpoint(LeaseCheckpointRequest request, in ApplyContext context);

    ApplyResult Alarm(AlarmRequest request, in ApplyContext context);

    ApplyResult ClusterVersionSet(ClusterVersionSetRequest request, in ApplyContext context);

    ApplyResult ClusterMemberAttrSet(ClusterMemberAttrSetRequest request, in ApplyContext context);

    ApplyResult DowngradeInfoSet(DowngradeInfoSetRequest request, in ApplyContext context);

    /// <summary>Requests about users, roles, and whether authentication is on.</summary>
    ApplyResult Auth(InternalRaftRequest request, in ApplyContext context);
}

/// <summary>The log index and the caller of a committed request, and the time at which it is applied.</summary>
/// <param name="NowMs">This member's monotonic clock; only for the expiry of leases, never for replicated state.</param>
/// <param name="Header">The caller, and the auth revision at which the caller was identified; null for an anonymous request.</param>
internal readonly record struct ApplyContext(ulong Index, long NowMs, RequestHeader? Header, ResponseLimit ResponseLimit = default);

/// <summary>Result of one committed entry: a response or an expected error. Both are null if the entry has no request, or was already applied.</summary>
public readonly record struct ApplyResult(IMessage? Response, EtcdError? Error)
{
    /// <summary>
    /// True if the request exceeded the quota. It was applied, but its response is the error "database space exceeded", and the caller must propose the NOSPACE
    /// alarm for this member.
    /// </summary>
    public bool RaisesNoSpaceAlarm { get; init; }

    public static ApplyResult Ok(IMessage response) => new(response, null);

    public static ApplyResult Failed(EtcdError error) => new(null, error);
}

/// <summary>Passes every request to the next applier. Subclasses override the methods for the requests that they check.</summary>
internal abstract class ApplierDecorator(IApplier next) : IApplier
{
    public virtual ApplyResult Range(RangeRequest request, in ApplyContext context) => next.Range(request, context);

    public virtual ApplyResult Put(PutRequest request, in ApplyContext context) => next.Put(request, context);

    public virtual ApplyResult DeleteRange(DeleteRangeRequest request, in ApplyContext context) => next.DeleteRange(request, context);

    public virtual ApplyResult Txn(TxnRequest request, in ApplyContext context) => next.Txn(request, context);

    public virtual ApplyResult Compaction(CompactionRequest request, in ApplyContext context) => next.Compaction(request, context);

    public virtual ApplyResult LeaseGrant(LeaseGrantRequest request, in ApplyContext context) => next.LeaseGrant(request, context);

    public virtual ApplyResult LeaseRevoke(LeaseRevokeRequest request, in ApplyContext context) => next.LeaseRevoke(request, context);

    public virtual ApplyResult LeaseCheckpoint(LeaseCheckpointRequest request, in ApplyContext context) => next.LeaseCheckpoint(request, context);

    public virtual ApplyResult Alarm(AlarmRequest request, in ApplyContext context) => next.Alarm(request, context);

    public virtual ApplyResult ClusterVersionSet(ClusterVersionSetRequest request, in ApplyContext context) => next.ClusterVersionSet(request, context);

    public virtual ApplyResult ClusterMemberAttrSet(ClusterMemberAttrSetRequest request, in ApplyContext context) => next.ClusterMemberAttrSet(request, context);

    public virtual ApplyResult DowngradeInfoSet(DowngradeInfoSetRequest request, in ApplyContext context) => next.DowngradeInfoSet(request, context);

    public virtual ApplyResult Auth(InternalRaftRequest request, in ApplyContext context) => next.Auth(request, context);
}

/// <summary>Used while a NOSPACE alarm is active: rejects requests that take space.</summary>
internal sealed class NoSpaceApplier(IApplier next) : ApplierDecorator(next)
{
    private static readonly ApplyResult _noSpace = ApplyResult.Failed(EtcdErrors.NoSpace);

    public override ApplyResult Put(PutRequest request, in ApplyContext context) => _noSpace;

    public override ApplyResult Txn(TxnRequest request, in ApplyContext context) => Quota.CostOf(request) > 0 ? _noSpace : base.Txn(request, context);

    public override ApplyResult LeaseGrant(LeaseGrantRequest request, in ApplyContext context) => _noSpace;
}

/// <summary>Used while a CORRUPT alarm is active: rejects all reads and writes of data.</summary>
internal sealed class CorruptApplier(IApplier next) : ApplierDecorator(next)
{
    private static readonly ApplyResult _corrupt = ApplyResult.Failed(EtcdErrors.Corrupt);

    public override ApplyResult Range(RangeRequest request, in ApplyContext context) => _corrupt;

    public override ApplyResult Put(PutRequest request, in ApplyContext context) => _corrupt;

    public override ApplyResult DeleteRange(DeleteRangeRequest request, in ApplyContext context) => _corrupt;

    public override ApplyResult Txn(TxnRequest request, in ApplyContext context) => _corrupt;

    public override ApplyResult Compaction(CompactionRequest request, in ApplyContext context) => _corrupt;

    public override ApplyResult LeaseGrant(LeaseGrantRequest request, in ApplyContext context) => _corrupt;

    public override ApplyResult LeaseRevoke(LeaseRevokeRequest request, in ApplyContext context) => _corrupt;
}
