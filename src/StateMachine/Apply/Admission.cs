using WebEtcd.Shared.Errors;
using WebEtcd.Shared.Protos;
using WebEtcd.StateMachine.Auth;
using WebEtcd.StateMachine.Following;
using WebEtcd.StateMachine.Lease;
using WebEtcd.StateMachine.Membership;

namespace WebEtcd.StateMachine.Apply;

/// <summary>
/// Decides whether a committed request may take effect. It reads only replicated state, so all members decide alike.
/// An old log must give the same result again, so neither a row of the table nor the order of the errors may change.
/// </summary>
internal sealed class Admission(AlarmStore alarms, AuthStore auth, Lessor lessor, FollowStore follow)
{
    private static readonly EtcdError _unknownRequest = new(StatusCode.Unknown, "etcdserver: unknown request in the log");

    private enum Access
    {
        /// <summary>Any check is made before the proposal, or by the store that applies the request.</summary>
        Unchecked,
        ReadKeys,
        ChangeKeys,
        Administration,
    }

    public static bool IsRefusedByCopy(InternalRaftRequest request) => RowOf(request) is { InCopy: false };

    /// <summary>Whether the proposer has checked a named token or a password that may have ended since. It must then check again.</summary>
    public static bool IsOutdated(RequestHeader? header, AuthStore auth)
    {
        if (header is null or { Token: null, IsOwnPassword: false })
        {
            return false;
        }

        AuthState state = auth.State;
        return header.AuthRevision < state.Revision || header.Token?.CheckedIndex < state.NamedTokens.RevokedIndex;
    }

    /// <summary>Returns null if the request is admitted.</summary>
    /// <param name="takesSpace">Whether the request has a <see cref="Growth"/>.</param>
    public EtcdError? FindRefusal(InternalRaftRequest request, bool takesSpace) => RowOf(request) switch
    {
        _ when IsOutdated(request.Header, auth) => EtcdErrors.AuthOldRevision,
        null => _unknownRequest,
        { } row => CheckCluster(row, takesSpace) ?? CheckCaller(row.Access, request),
    };

    /// <summary>The admission table. A request without a row is refused.</summary>
    private static Row? RowOf(InternalRaftRequest request) => request switch
    {
        { Put: not null } or { Txn: not null } or { DeleteRange: not null }
            or { LeaseGrant: not null } or { LeaseRevoke: not null } =>
            new(Access.ChangeKeys, InCopy: false, WhileCorrupt: false),
        { Range: not null } =>
            new(Access.ReadKeys, InCopy: true, WhileCorrupt: false),
        { Compaction: not null } =>
            new(Access.Unchecked, InCopy: false, WhileCorrupt: false),
        { LeaseCheckpoint: not null } =>
            new(Access.Unchecked, InCopy: false, WhileCorrupt: true),
        { Follow: not null } or { Authenticate: not null } or { Alarm: not null } or { FolderLimit: not null }
            or { ClusterVersionSet: not null } or { ClusterMemberAttrSet: not null }
            or { DowngradeInfoSet: not null } or { DowngradeVersionTest: not null } =>
            new(Access.Unchecked, InCopy: true, WhileCorrupt: true),
        { AuthEnable: not null } or { AuthDisable: not null }
            or { AuthUserAdd: not null } or { AuthUserDelete: not null } or { AuthUserChangePassword: not null }
            or { AuthUserGrantRole: not null } or { AuthUserRevokeRole: not null }
            or { AuthRoleAdd: not null } or { AuthRoleDelete: not null }
            or { AuthRoleGrantPermission: not null } or { AuthRoleRevokePermission: not null } =>
            new(Access.Administration, InCopy: false, WhileCorrupt: true),
        { AuthStatus: not null } or { AuthUserGet: not null } or { AuthUserList: not null }
            or { AuthRoleGet: not null } or { AuthRoleList: not null } =>
            new(Access.Administration, InCopy: true, WhileCorrupt: true),
        { NamedToken: { } token } =>
            new(Access.Administration, InCopy: token.Create is null, WhileCorrupt: true),
        _ => null,
    };

    private EtcdError? CheckCluster(Row row, bool takesSpace) => follow.WriteError switch
    {
        { } isCopy => row.InCopy ? null : isCopy,
        _ when !row.WhileCorrupt && alarms.IsActive(AlarmType.Corrupt) => EtcdErrors.Corrupt,
        _ when takesSpace && alarms.IsActive(AlarmType.Nospace) => EtcdErrors.NoSpace,
        _ => null,
    };

    /// <summary>Uses the users and roles at this index of the log, because they may have changed since the proposal.</summary>
    private EtcdError? CheckCaller(Access access, InternalRaftRequest request)
    {
        if (access == Access.Unchecked || !auth.IsEnabled)
        {
            return null;
        }

        var permissions = new RequestPermissions(auth.State, lessor, AuthIdentity.Of(request.Header));
        return access switch
        {
            Access.ReadKeys => permissions.Check(request.Range),
            Access.ChangeKeys => permissions.CheckChange(request),
            _ => permissions.CheckAdministration(request),
        };
    }

    /// <param name="InCopy">Whether the request is admitted while this cluster follows another one.</param>
    /// <param name="WhileCorrupt">Whether it is admitted under a CORRUPT alarm.</param>
    private readonly record struct Row(Access Access, bool InCopy, bool WhileCorrupt);
}
