using WebEtcd.Shared.Errors;
using WebEtcd.Shared.Findings;
using WebEtcd.Shared.Observation;
using WebEtcd.Shared.Protos;
using WebEtcd.Shared.Services;

namespace WebEtcd.Dashboard.Calls;

/// <summary>
/// The services that restricted pages can use, each with its restrictions. A service belongs here once it is certain that its responses contain no values, or that
/// the values are masked.
/// </summary>
internal static class RestrictedServices
{
    /// <summary>The services whose responses contain values or notes. Pages always get them behind <see cref="Masks"/>, also without restrictions.</summary>
    private static readonly Dictionary<Type, Func<object, PageServices, object>> WithValues = new()
    {
        [typeof(IKeyValueService)] = (service, pages) => new GuardedKeyValueService((IKeyValueService)service, pages, pages.Masks),
        [typeof(IRequestTracer)] = (service, pages) => new GuardedRequestTracer((IRequestTracer)service, pages),
        [typeof(IKeyBrowserService)] = (service, pages) => new MaskedKeyBrowserService((IKeyBrowserService)service, pages.Ledger, pages.Masks),
        [typeof(IChangeLogService)] = (service, pages) => new MaskedChangeLogService((IChangeLogService)service, pages.Masks),
        [typeof(IQueueBrowserService)] = (service, pages) => new MaskedQueueBrowserService((IQueueBrowserService)service, pages.Ledger, pages.Masks),
    };

    private static readonly Dictionary<Type, Func<object, PageServices, object>> Restrictions = new()
    {
        [typeof(ILeaseService)] = (service, pages) => new RestrictedLeaseService((ILeaseService)service, pages),
        [typeof(ILimitService)] = (service, pages) => new RestrictedLimitService((ILimitService)service, pages),
        [typeof(IBackupReadService)] = (service, pages) => new RestrictedBackupReadService((IBackupReadService)service, pages),
        [typeof(IClusterService)] = (service, pages) => new RestrictedClusterService((IClusterService)service, pages),
        [typeof(IMaintenanceService)] = (service, pages) => new RestrictedMaintenanceService((IMaintenanceService)service, pages),
        [typeof(IAuthService)] = (service, pages) => new RestrictedAuthService((IAuthService)service, pages),
        [typeof(ICredentialService)] = (service, pages) => new RestrictedCredentialService((ICredentialService)service, pages),
        [typeof(IClientInspector)] = (service, pages) => new RestrictedClientInspector((IClientInspector)service, pages),
        [typeof(INodeLogService)] = (service, pages) => new RestrictedNodeLogService((INodeLogService)service, pages),
        [typeof(IFollowService)] = (service, pages) => new RestrictedFollowService((IFollowService)service, pages),
        [typeof(IPageTicketService)] = (service, pages) => new RestrictedPageTicketService((IPageTicketService)service, pages),
        [typeof(IPlaygroundService)] = (service, pages) => new RestrictedPlaygroundService((IPlaygroundService)service, pages),

        // None of their methods changes anything.
        [typeof(IConsoleService)] = AsItIs,
        [typeof(IAccessService)] = AsItIs,
        [typeof(IBusiestService)] = AsItIs,
        [typeof(IRaftLogService)] = AsItIs,
        [typeof(IClusterLogService)] = AsItIs,
        [typeof(INodeSettingsService)] = AsItIs,
        [typeof(IClusterArchive)] = AsItIs,
        [typeof(ISlowRequestReader)] = AsItIs,
        [typeof(IFindingSource)] = AsItIs,
        [typeof(IBackupSchedule)] = AsItIs,
    };

    /// <summary>Returns what wraps a service of this type for a restricted page; null if restricted pages must not use the service.</summary>
    public static Func<object, PageServices, object>? Find(Type contract) => Restrictions.GetValueOrDefault(contract);

    /// <summary>Returns what hides the secrets in the responses of a service; null if its responses contain no values.</summary>
    public static Func<object, PageServices, object>? FindMasking(Type contract) => WithValues.GetValueOrDefault(contract);

    private static object AsItIs(object service, PageServices pages) => service;
}

/// <summary>Passes calls on to a service. Those that change something fail while the page may not change anything.</summary>
internal abstract class RestrictedService<T>(T service, PageServices pages)
    where T : class
{
    protected PageServices Pages => pages;

    /// <summary>The service, for a method that changes nothing.</summary>
    protected T Reading => service;

    /// <summary>The service, for a method that changes something.</summary>
    protected T Changing => pages.RefusalOfChanges is { } refusal ? throw new EtcdException(refusal) : service;
}

internal sealed class RestrictedLeaseService(ILeaseService service, PageServices pages) : RestrictedService<ILeaseService>(service, pages), ILeaseService
{
    public ValueTask<LeaseGrantResponse> GrantAsync(LeaseGrantRequest request, CallContext context) => Changing.GrantAsync(request, context);

    public ValueTask<LeaseRevokeResponse> RevokeAsync(LeaseRevokeRequest request, CallContext context) => Changing.RevokeAsync(request, context);

    public ValueTask<LeaseKeepAliveResponse> KeepAliveAsync(LeaseKeepAliveRequest request, CallContext context) => Changing.KeepAliveAsync(request, context);

    public ValueTask<LeaseTimeToLiveResponse> TimeToLiveAsync(LeaseTimeToLiveRequest request, CallContext context) => Reading.TimeToLiveAsync(request, context);

    public ValueTask<LeasePage> ListAsync(LeaseQuery query, CallContext context) => Reading.ListAsync(query, context);

    public ValueTask<LeaseLeasesResponse> LeasesAsync(LeaseLeasesRequest request, CallContext context) => Reading.LeasesAsync(request, context);
}

internal sealed class RestrictedClusterService(IClusterService service, PageServices pages) : RestrictedService<IClusterService>(service, pages), IClusterService
{
    public ValueTask<MemberListResponse> MemberListAsync(MemberListRequest request, CallContext context) => Reading.MemberListAsync(request, context);

    public ValueTask<MemberAddResponse> MemberAddAsync(MemberAddRequest request, CallContext context) => Changing.MemberAddAsync(request, context);

    public ValueTask<MemberRemoveResponse> MemberRemoveAsync(MemberRemoveRequest request, CallContext context) => Changing.MemberRemoveAsync(request, context);

    public ValueTask<MemberUpdateResponse> MemberUpdateAsync(MemberUpdateRequest request, CallContext context) => Changing.MemberUpdateAsync(request, context);

    public ValueTask<MemberPromoteResponse> MemberPromoteAsync(MemberPromoteRequest request, CallContext context) => Changing.MemberPromoteAsync(request, context);
}

internal sealed class RestrictedMaintenanceService(IMaintenanceService service, PageServices pages) : RestrictedService<IMaintenanceService>(service, pages), IMaintenanceService
{
    public ValueTask<StatusResponse> StatusAsync(StatusRequest request, CallContext context) => Reading.StatusAsync(request, context);

    public ValueTask<AlarmResponse> AlarmAsync(AlarmRequest request, CallContext context) => Changing.AlarmAsync(request, context);

    public ValueTask<DefragmentResponse> DefragmentAsync(DefragmentRequest request, CallContext context) => Changing.DefragmentAsync(request, context);

    public ValueTask<HashResponse> HashAsync(HashRequest request, CallContext context) => Reading.HashAsync(request, context);

    public ValueTask<HashKVResponse> HashKvAsync(HashKVRequest request, CallContext context) => Reading.HashKvAsync(request, context);

    public ValueTask<MoveLeaderResponse> MoveLeaderAsync(MoveLeaderRequest request, CallContext context) => Changing.MoveLeaderAsync(request, context);

    public ValueTask<DowngradeResponse> DowngradeAsync(DowngradeRequest request, CallContext context) => Changing.DowngradeAsync(request, context);

    public IAsyncEnumerable<SnapshotResponse> SnapshotAsync(SnapshotRequest request, CallContext context) =>
        Pages.Masks.HasPrefixes ? throw new EtcdException(PageServices.MaskedBackup) : Reading.SnapshotAsync(request, context);
}

internal sealed class RestrictedAuthService(IAuthService service, PageServices pages) : RestrictedService<IAuthService>(service, pages), IAuthService
{
    public ValueTask<AuthEnableResponse> EnableAsync(AuthEnableRequest request, CallContext context) => Changing.EnableAsync(request, context);

    public ValueTask<AuthDisableResponse> DisableAsync(AuthDisableRequest request, CallContext context) => Changing.DisableAsync(request, context);

    public ValueTask<AuthStatusResponse> StatusAsync(AuthStatusRequest request, CallContext context) => Reading.StatusAsync(request, context);

    public ValueTask<AuthenticateResponse> AuthenticateAsync(AuthenticateRequest request, CallContext context) => Changing.AuthenticateAsync(request, context);

    public ValueTask<AuthUserAddResponse> UserAddAsync(AuthUserAddRequest request, CallContext context) => Changing.UserAddAsync(request, context);

    public ValueTask<AuthUserGetResponse> UserGetAsync(AuthUserGetRequest request, CallContext context) => Reading.UserGetAsync(request, context);

    public ValueTask<AuthUserListResponse> UserListAsync(AuthUserListRequest request, CallContext context) => Reading.UserListAsync(request, context);

    public ValueTask<AuthUserDeleteResponse> UserDeleteAsync(AuthUserDeleteRequest request, CallContext context) => Changing.UserDeleteAsync(request, context);

    public ValueTask<AuthUserChangePasswordResponse> UserChangePasswordAsync(AuthUserChangePasswordRequest request, CallContext context) => Changing.UserChangePasswordAsync(request, context);

    public ValueTask<AuthUserGrantRoleResponse> UserGrantRoleAsync(AuthUserGrantRoleRequest request, CallContext context) => Changing.UserGrantRoleAsync(request, context);

    public ValueTask<AuthUserRevokeRoleResponse> UserRevokeRoleAsync(AuthUserRevokeRoleRequest request, CallContext context) => Changing.UserRevokeRoleAsync(request, context);

    public ValueTask<AuthRoleAddResponse> RoleAddAsync(AuthRoleAddRequest request, CallContext context) => Changing.RoleAddAsync(request, context);

    public ValueTask<AuthRoleGetResponse> RoleGetAsync(AuthRoleGetRequest request, CallContext context) => Reading.RoleGetAsync(request, context);

    public ValueTask<AuthRoleListResponse> RoleListAsync(AuthRoleListRequest request, CallContext context) => Reading.RoleListAsync(request, context);

    public ValueTask<AuthRoleDeleteResponse> RoleDeleteAsync(AuthRoleDeleteRequest request, CallContext context) => Changing.RoleDeleteAsync(request, context);

    public ValueTask<AuthRoleGrantPermissionResponse> RoleGrantPermissionAsync(AuthRoleGrantPermissionRequest request, CallContext context) => Changing.RoleGrantPermissionAsync(request, context);

    public ValueTask<AuthRoleRevokePermissionResponse> RoleRevokePermissionAsync(AuthRoleRevokePermissionRequest request, CallContext context) => Changing.RoleRevokePermissionAsync(request, context);
}

internal sealed class RestrictedCredentialService(ICredentialService service, PageServices pages)
    : RestrictedService<ICredentialService>(service, pages), ICredentialService
{
    public ValueTask<IReadOnlyList<NamedToken>> ListTokensAsync(CallContext context) => Reading.ListTokensAsync(context);

    public ValueTask<CreatedToken> CreateTokenAsync(NewToken request, CallContext context) => Changing.CreateTokenAsync(request, context);

    public ValueTask<NamedToken> RevokeTokenAsync(TokenRevocation request, CallContext context) => Changing.RevokeTokenAsync(request, context);

    public ValueTask<string> ChangeOwnPasswordAsync(PasswordChange request, CallContext context) => Changing.ChangeOwnPasswordAsync(request, context);
}

internal sealed class RestrictedClientInspector(IClientInspector service, PageServices pages) : RestrictedService<IClientInspector>(service, pages), IClientInspector
{
    public ValueTask<WatchesPage> ListWatchesAsync(WatchesQuery query, CallContext context) => Reading.ListWatchesAsync(query, context);

    public ValueTask<KeyWatchersReport> FindWatchersAsync(KeyWatchersQuery query, CallContext context) =>
        Reading.FindWatchersAsync(query, context);

    public ValueTask<ConnectionsPage> ListConnectionsAsync(ConnectionsQuery query, CallContext context) => Reading.ListConnectionsAsync(query, context);

    public ValueTask<bool> CancelWatchAsync(WatchPlace place, CallContext context) => Changing.CancelWatchAsync(place, context);
}

internal sealed class RestrictedNodeLogService(INodeLogService service, PageServices pages) : RestrictedService<INodeLogService>(service, pages), INodeLogService
{
    public ValueTask<LogPage> ReadAsync(LogQuery query, CallContext context) => Reading.ReadAsync(query, context);

    public ValueTask<NodeLogLevel> LevelAsync(CallContext context) => Reading.LevelAsync(context);

    public ValueTask<NodeLogLevel> SetLevelAsync(NodeLogLevel level, CallContext context) => Changing.SetLevelAsync(level, context);
}

internal sealed class RestrictedFollowService(IFollowService service, PageServices pages) : RestrictedService<IFollowService>(service, pages), IFollowService
{
    public FollowStatus Current => Reading.Current;

    public Task<HistoryComparison> CompareAsync(CallContext call) => Reading.CompareAsync(call);

    public IAsyncEnumerable<TakeOverStep> TakeOverAsync(TakeOverOptions options, CallContext call) => Changing.TakeOverAsync(options, call);

    public Task ReturnToSourceAsync(CallContext call) => Changing.ReturnToSourceAsync(call);
}

internal sealed class RestrictedPageTicketService(IPageTicketService service, PageServices pages) : RestrictedService<IPageTicketService>(service, pages), IPageTicketService
{
    public ValueTask<string?> IssueAsync(PagePass pass, string? replaced, CancellationToken cancellation) => Reading.IssueAsync(pass, replaced, cancellation);

    public ValueTask<PagePass?> RedeemAsync(string ticket) => Changing.RedeemAsync(ticket);
}

internal sealed class RestrictedPlaygroundService(IPlaygroundService service, PageServices pages) : RestrictedService<IPlaygroundService>(service, pages), IPlaygroundService
{
    public ValueTask<PlaygroundView?> ReadAsync(CancellationToken cancellation) => Reading.ReadAsync(cancellation);

    public ValueTask<ExperimentOutcome> DoAsync(Experiment experiment, string? userToken, CancellationToken cancellation) => Changing.DoAsync(experiment, userToken, cancellation);
}
