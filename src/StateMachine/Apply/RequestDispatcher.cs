// Parts of this file were translated from etcd's appliers, and changed.
// Copyright The etcd Authors, Apache License 2.0. See NOTICE.

using WebEtcd.Shared.Errors;
using WebEtcd.Shared.Protos;
using WebEtcd.StateMachine.Auth;
using WebEtcd.StateMachine.Following;
using WebEtcd.StateMachine.Lease;
using WebEtcd.StateMachine.Limits;
using WebEtcd.StateMachine.Membership;

namespace WebEtcd.StateMachine.Apply;

/// <summary>
/// Passes each request through a chain of appliers: first <see cref="CopyGuard"/> while this cluster copies another one, otherwise <see cref="CorruptApplier"/> or
/// <see cref="NoSpaceApplier"/> if such an alarm is active; then <see cref="AuthApplier"/>, <see cref="QuotaApplier"/> and <see cref="BackendApplier"/>.
/// </summary>
internal sealed class RequestDispatcher
{
    private static readonly ApplyResult _unknownRequest = ApplyResult.Failed(new EtcdError(StatusCode.Unknown, "etcdserver: unknown request in the log"));

    private readonly AlarmStore _alarms;
    private readonly AuthStore _auth;
    private readonly IApplier _normalApplier;
    private readonly IApplier _noSpaceApplier;
    private readonly IApplier _corruptApplier;
    private readonly IApplier _copyGuard;
    private readonly FollowStore _follow;
    private readonly FollowRequests _followRequests;
    private readonly LimitStore _limits;

    public RequestDispatcher(
        IApplier backend, Quota quota, AlarmStore alarms, AuthStore auth, Lessor lessor, FollowStore follow, FollowRequests followRequests, LimitStore limits)
    {
        _alarms = alarms;
        _auth = auth;
        _follow = follow;
        _limits = limits;
        _followRequests = followRequests;
        _normalApplier = new AuthApplier(new QuotaApplier(backend, quota), auth, lessor);
        _noSpaceApplier = new NoSpaceApplier(_normalApplier);
        _corruptApplier = new CorruptApplier(_normalApplier);
        _copyGuard = new CopyGuard(_normalApplier, follow);
    }

    public ApplyResult Apply(InternalRaftRequest request, in ApplyContext context)
    {
        if (AuthApplier.IsOutdated(context.Header, _auth))
        {
            return ApplyResult.Failed(EtcdErrors.AuthOldRevision);
        }

        IApplier applier = _follow.WriteError is not null ? _copyGuard
            : _alarms.IsActive(AlarmType.Corrupt) ? _corruptApplier
            : _alarms.IsActive(AlarmType.Nospace) ? _noSpaceApplier
            : _normalApplier;
        return request switch
        {
            { Put: { } put } => applier.Put(put, context),
            { Txn: { } txn } => applier.Txn(txn, context),
            { DeleteRange: { } deletion } => applier.DeleteRange(deletion, context),
            { Range: { } range } => applier.Range(range, context),
            { Compaction: { } compaction } => applier.Compaction(compaction, context),
            _ => ApplyOther(request, applier, context),
        };
    }

    private ApplyResult ApplyOther(InternalRaftRequest request, IApplier applier, in ApplyContext context) => request switch
    {
        { LeaseGrant: { } grant } => applier.LeaseGrant(grant, context),
        { LeaseRevoke: { } revocation } => applier.LeaseRevoke(revocation, context),
        { LeaseCheckpoint: { } checkpoint } => applier.LeaseCheckpoint(checkpoint, context),
        { Alarm: { } alarm } => applier.Alarm(alarm, context),
        { ClusterVersionSet: { } version } => applier.ClusterVersionSet(version, context),
        { ClusterMemberAttrSet: { } attributes } => applier.ClusterMemberAttrSet(attributes, context),
        { DowngradeInfoSet: { } downgrade } => applier.DowngradeInfoSet(downgrade, context),
        { Follow: { } follow } => _followRequests.Apply(follow, context),
        { FolderLimit: { } limit } => _limits.Apply(limit, context.Header) is { } error ? ApplyResult.Failed(error) : ApplyResult.Ok(new EmptyResponse()),
        { DowngradeVersionTest: not null } => ApplyResult.Ok(new EmptyResponse()),
        _ => IsAuthRequest(request) ? applier.Auth(request, context) : _unknownRequest,
    };

    private static bool IsAuthRequest(InternalRaftRequest request) =>
        request is { AuthEnable: not null } or { AuthDisable: not null } or { AuthStatus: not null } or { Authenticate: not null }
        || request is { AuthUserAdd: not null } or { AuthUserDelete: not null } or { AuthUserGet: not null } or { AuthUserList: not null }
        || request is { AuthUserChangePassword: not null } or { AuthUserGrantRole: not null } or { AuthUserRevokeRole: not null }
        || request is { AuthRoleAdd: not null } or { AuthRoleDelete: not null } or { AuthRoleGet: not null } or { AuthRoleList: not null }
        || request is { AuthRoleGrantPermission: not null } or { AuthRoleRevokePermission: not null } or { NamedToken: not null };
}
