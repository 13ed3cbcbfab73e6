using WebEtcd.Node.Audit;
using WebEtcd.Shared.Protos;
using WebEtcd.Shared.Services;

namespace WebEtcd.Node.Services.Audited;

internal sealed class AuditedClusterService(IClusterService inner, AuditTrail trail) : IClusterService
{
    public ValueTask<MemberListResponse> MemberListAsync(MemberListRequest request, CallContext context) =>
        trail.ReadAsync("MemberList", request, context, inner.MemberListAsync);

    public ValueTask<MemberAddResponse> MemberAddAsync(MemberAddRequest request, CallContext context) =>
        trail.ChangeAsync("MemberAdd", request, context, inner.MemberAddAsync);

    public ValueTask<MemberRemoveResponse> MemberRemoveAsync(MemberRemoveRequest request, CallContext context) =>
        trail.ChangeAsync("MemberRemove", request, context, inner.MemberRemoveAsync);

    public ValueTask<MemberUpdateResponse> MemberUpdateAsync(MemberUpdateRequest request, CallContext context) =>
        trail.ChangeAsync("MemberUpdate", request, context, inner.MemberUpdateAsync);

    public ValueTask<MemberPromoteResponse> MemberPromoteAsync(MemberPromoteRequest request, CallContext context) =>
        trail.ChangeAsync("MemberPromote", request, context, inner.MemberPromoteAsync);
}

internal sealed class AuditedMaintenanceService(IMaintenanceService inner, AuditTrail trail) : IMaintenanceService
{
    public ValueTask<StatusResponse> StatusAsync(StatusRequest request, CallContext context) =>
        trail.ReadAsync("Status", request, context, inner.StatusAsync);

    public ValueTask<AlarmResponse> AlarmAsync(AlarmRequest request, CallContext context) =>
        trail.ChangeAsync("Alarm", request, context, inner.AlarmAsync);

    public ValueTask<DefragmentResponse> DefragmentAsync(DefragmentRequest request, CallContext context) =>
        trail.ChangeAsync("Defragment", request, context, inner.DefragmentAsync);

    public ValueTask<HashResponse> HashAsync(HashRequest request, CallContext context) =>
        trail.ReadAsync("Hash", request, context, inner.HashAsync);

    public ValueTask<HashKVResponse> HashKvAsync(HashKVRequest request, CallContext context) =>
        trail.ReadAsync("HashKV", request, context, inner.HashKvAsync);

    public ValueTask<MoveLeaderResponse> MoveLeaderAsync(MoveLeaderRequest request, CallContext context) =>
        trail.ChangeAsync("MoveLeader", request, context, inner.MoveLeaderAsync);

    public ValueTask<DowngradeResponse> DowngradeAsync(DowngradeRequest request, CallContext context) =>
        trail.ChangeAsync("Downgrade", request, context, inner.DowngradeAsync);

    public IAsyncEnumerable<SnapshotResponse> SnapshotAsync(SnapshotRequest request, CallContext context) =>
        trail.ChangeStreamAsync("Snapshot", request, context, inner.SnapshotAsync);
}

internal sealed class AuditedAuthService(IAuthService inner, AuditTrail trail) : IAuthService
{
    public ValueTask<AuthEnableResponse> EnableAsync(AuthEnableRequest request, CallContext context) =>
        trail.ChangeAsync("AuthEnable", request, context, inner.EnableAsync);

    public ValueTask<AuthDisableResponse> DisableAsync(AuthDisableRequest request, CallContext context) =>
        trail.ChangeAsync("AuthDisable", request, context, inner.DisableAsync);

    public ValueTask<AuthStatusResponse> StatusAsync(AuthStatusRequest request, CallContext context) =>
        trail.ReadAsync("AuthStatus", request, context, inner.StatusAsync);

    public ValueTask<AuthenticateResponse> AuthenticateAsync(AuthenticateRequest request, CallContext context) =>
        trail.ChangeAsync("Authenticate", request, context, inner.AuthenticateAsync);

    public ValueTask<AuthUserAddResponse> UserAddAsync(AuthUserAddRequest request, CallContext context) =>
        trail.ChangeAsync("UserAdd", request, context, inner.UserAddAsync);

    public ValueTask<AuthUserGetResponse> UserGetAsync(AuthUserGetRequest request, CallContext context) =>
        trail.ReadAsync("UserGet", request, context, inner.UserGetAsync);

    public ValueTask<AuthUserListResponse> UserListAsync(AuthUserListRequest request, CallContext context) =>
        trail.ReadAsync("UserList", request, context, inner.UserListAsync);

    public ValueTask<AuthUserDeleteResponse> UserDeleteAsync(AuthUserDeleteRequest request, CallContext context) =>
        trail.ChangeAsync("UserDelete", request, context, inner.UserDeleteAsync);

    public ValueTask<AuthUserChangePasswordResponse> UserChangePasswordAsync(AuthUserChangePasswordRequest request, CallContext context) =>
        trail.ChangeAsync("UserChangePassword", request, context, inner.UserChangePasswordAsync);

    public ValueTask<AuthUserGrantRoleResponse> UserGrantRoleAsync(AuthUserGrantRoleRequest request, CallContext context) =>
        trail.ChangeAsync("UserGrantRole", request, context, inner.UserGrantRoleAsync);

    public ValueTask<AuthUserRevokeRoleResponse> UserRevokeRoleAsync(AuthUserRevokeRoleRequest request, CallContext context) =>
        trail.ChangeAsync("UserRevokeRole", request, context, inner.UserRevokeRoleAsync);

    public ValueTask<AuthRoleAddResponse> RoleAddAsync(AuthRoleAddRequest request, CallContext context) =>
        trail.ChangeAsync("RoleAdd", request, context, inner.RoleAddAsync);

    public ValueTask<AuthRoleGetResponse> RoleGetAsync(AuthRoleGetRequest request, CallContext context) =>
        trail.ReadAsync("RoleGet", request, context, inner.RoleGetAsync);

    public ValueTask<AuthRoleListResponse> RoleListAsync(AuthRoleListRequest request, CallContext context) =>
        trail.ReadAsync("RoleList", request, context, inner.RoleListAsync);

    public ValueTask<AuthRoleDeleteResponse> RoleDeleteAsync(AuthRoleDeleteRequest request, CallContext context) =>
        trail.ChangeAsync("RoleDelete", request, context, inner.RoleDeleteAsync);

    public ValueTask<AuthRoleGrantPermissionResponse> RoleGrantPermissionAsync(AuthRoleGrantPermissionRequest request, CallContext context) =>
        trail.ChangeAsync("RoleGrantPermission", request, context, inner.RoleGrantPermissionAsync);

    public ValueTask<AuthRoleRevokePermissionResponse> RoleRevokePermissionAsync(AuthRoleRevokePermissionRequest request, CallContext context) =>
        trail.ChangeAsync("RoleRevokePermission", request, context, inner.RoleRevokePermissionAsync);
}

internal sealed class AuditedAccessService(IAccessService inner, AuditTrail trail) : IAccessService
{
    public ValueTask<AccessOverview> OverviewAsync(CallContext context) => trail.ReadAsync("AccessOverview", context, inner.OverviewAsync);

    public ValueTask<AccessAnswer> ExplainAsync(AccessQuery query, CallContext context) =>
        trail.ReadAsync("ExplainAccess", query, context, inner.ExplainAsync);
}

/// <summary>Logs only rejected callers, since the dashboard and the hub identify each user before any other call.</summary>
internal sealed class AuditedCallerService(ICallerService inner, AuditTrail trail) : ICallerService
{
    public bool IsAuthenticationEnabled => inner.IsAuthenticationEnabled;

    public ValueTask<string> NameAsync(CallContext context) => trail.CheckCallerAsync("Identify", context, inner.NameAsync);

    public ValueTask<bool> IsRootAsync(CallContext context) => trail.CheckCallerAsync("Identify", context, inner.IsRootAsync);

    public bool IsLockedOut(string user) => inner.IsLockedOut(user);

    public ValueTask<Action> TrackPasswordAsync(CallContext context) => inner.TrackPasswordAsync(context);

    public bool LacksRootRole(string user) => inner.LacksRootRole(user);

    public bool MayOnlyRead(string? token) => inner.MayOnlyRead(token);
}
