using System.Collections.Frozen;
using Google.Protobuf;
using WebEtcd.Node.Api.Grpc;
using WebEtcd.Node.Services.Ranges;
using WebEtcd.Node.Spans;
using WebEtcd.Shared.Protos;
using WebEtcd.Shared.Services;

namespace WebEtcd.Node.Api.Gateway;

/// <summary>The routes of the API. Each path is defined in one line.</summary>
internal sealed class GatewayRouteTable
{
    private const string Prefix = "/v3/";
    private const string OldPrefix = "/v3beta/";

    private readonly List<GatewayRoute> _routes = [];
    private readonly FrozenDictionary<string, GatewayRoute> _byPath;
    private readonly GatewayApiOptions _options;
    private readonly ILogger _logger;
    private readonly CancellationToken _stopping;

    public GatewayRouteTable(IServiceProvider services, GatewayApiOptions options, ILogger<GatewayRouteTable> logger, IHostApplicationLifetime lifetime)
    {
        _options = options;
        _logger = logger;
        _stopping = lifetime.ApplicationStopping;
        AddKeyValue(services.GetRequiredService<IKeyValueService>(), services.GetRequiredService<IRangeSource>());
        AddWatch(services.GetRequiredService<IWatchService>());
        AddLease(services.GetRequiredService<ILeaseService>(), services);
        AddCluster(services.GetRequiredService<IClusterService>());
        AddMaintenance(services.GetRequiredService<IMaintenanceService>());
        AddAuth(services.GetRequiredService<IAuthService>());
        AddLock(services.GetRequiredService<ILockService>());
        AddElection(services.GetRequiredService<IElectionService>());
        if (services.GetService<GrpcMethodTable>() is { } methods)
        {
            RequestSpans? spans = services.GetService<RequestSpans>();
            foreach (GatewayRoute route in _routes)
            {
                route.Counter = methods.Find(route.Request.ClrType, route.HasResponseStream) is { } method
                    ? new GatewayCounter(method, methods.Clients, spans)
                    : null;
            }
        }

        _byPath = _routes
            .SelectMany(route => new[] { (route.Path, Route: route), (Path: OldPrefix + route.Path[Prefix.Length..], Route: route) })
            .ToFrozenDictionary(pair => pair.Path, pair => pair.Route, StringComparer.Ordinal);
    }

    public IReadOnlyList<GatewayRoute> Routes => _routes;

    /// <summary>Finds the route of a path, also under <c>/v3beta</c>; returns null if there is no such route.</summary>
    public GatewayRoute? Find(string path) => _byPath.GetValueOrDefault(path);

    private void AddKeyValue(IKeyValueService kv, IRangeSource ranges)
    {
        RouteDescription range = new(Prefix + "kv/range", "KV", "Reads the keys of a range.");
        _routes.Add(new RangeRoute(range, kv, ranges, _options, _logger));
        AddUnary<PutRequest, PutResponse>("kv/put", "KV", "Writes one key.", kv.PutAsync);
        AddUnary<DeleteRangeRequest, DeleteRangeResponse>("kv/deleterange", "KV", "Deletes the keys of a range.", kv.DeleteRangeAsync);
        AddUnary<TxnRequest, TxnResponse>("kv/txn", "KV", "Runs one of two lists of operations, chosen by comparisons, atomically.", kv.TxnAsync);
        AddUnary<CompactionRequest, CompactionResponse>("kv/compaction", "KV", "Deletes the history before a revision.", kv.CompactAsync);
    }

    private void AddWatch(IWatchService watches)
    {
        RouteDescription watch = new(
            Prefix + "watch",
            "Watch",
            "Streams the changes of watched ranges. The body may have several requests. Also as a WebSocket. "
                + "Swagger UI shows a response only after its end, so try this one with curl -N.");
        _routes.Add(new WatchRoute(watch, watches, _options, _logger, _stopping));
    }

    private void AddLease(ILeaseService leases, IServiceProvider services)
    {
        AddUnary<LeaseGrantRequest, LeaseGrantResponse>("lease/grant", "Lease", "Creates a lease.", leases.GrantAsync);
        foreach (string prefix in (string[])["lease", "kv/lease"])
        {
            AddUnary<LeaseRevokeRequest, LeaseRevokeResponse>(prefix + "/revoke", "Lease", "Revokes a lease and deletes its keys.", leases.RevokeAsync);
            AddUnary<LeaseTimeToLiveRequest, LeaseTimeToLiveResponse>(prefix + "/timetolive", "Lease", "Returns the remaining time of a lease, and its keys.", leases.TimeToLiveAsync);
            AddUnary<LeaseLeasesRequest, LeaseLeasesResponse>(prefix + "/leases", "Lease", "Lists the leases.", leases.LeasesAsync);
        }

        RouteDescription keepAlive = new(Prefix + "lease/keepalive", "Lease", "Renews leases, with one response for each message in the body. Also as a WebSocket.");
        _routes.Add(new KeepAliveRoute(keepAlive, leases, services, _options, _logger, _stopping));
    }

    private void AddCluster(IClusterService cluster)
    {
        AddUnary<MemberListRequest, MemberListResponse>("cluster/member/list", "Cluster", "Lists the members.", cluster.MemberListAsync);
        AddUnary<MemberAddRequest, MemberAddResponse>("cluster/member/add", "Cluster", "Adds a member, or a learner.", cluster.MemberAddAsync);
        AddUnary<MemberRemoveRequest, MemberRemoveResponse>("cluster/member/remove", "Cluster", "Removes a member.", cluster.MemberRemoveAsync);
        AddUnary<MemberUpdateRequest, MemberUpdateResponse>("cluster/member/update", "Cluster", "Changes the peer URLs of a member.", cluster.MemberUpdateAsync);
        AddUnary<MemberPromoteRequest, MemberPromoteResponse>("cluster/member/promote", "Cluster", "Makes a learner a voting member.", cluster.MemberPromoteAsync);
    }

    private void AddMaintenance(IMaintenanceService maintenance)
    {
        AddUnary<AlarmRequest, AlarmResponse>("maintenance/alarm", "Maintenance", "Lists, raises or clears alarms.", maintenance.AlarmAsync);
        AddUnary<StatusRequest, StatusResponse>("maintenance/status", "Maintenance", "Returns the state of this member.", maintenance.StatusAsync);
        AddUnary<DefragmentRequest, DefragmentResponse>("maintenance/defragment", "Maintenance", "Frees unused disk space of this member.", maintenance.DefragmentAsync);
        AddUnary<HashRequest, HashResponse>("maintenance/hash", "Maintenance", "Hashes all data of this member; for tests.", maintenance.HashAsync);
        AddUnary<HashKVRequest, HashKVResponse>("maintenance/hashkv", "Maintenance", "Hashes the keys up to a revision, to compare members.", maintenance.HashKvAsync);
        AddUnary<MoveLeaderRequest, MoveLeaderResponse>("maintenance/transfer-leadership", "Maintenance", "Transfers the leadership to another member.", maintenance.MoveLeaderAsync);
        AddUnary<DowngradeRequest, DowngradeResponse>("maintenance/downgrade", "Maintenance", "Checks, begins or cancels a downgrade of the cluster.", maintenance.DowngradeAsync);
        AddServerStream<SnapshotRequest, SnapshotResponse>("maintenance/snapshot", "Maintenance", "Streams a backup of the whole store.", maintenance.SnapshotAsync);
    }

    private void AddAuth(IAuthService auth)
    {
        // The examples in the OpenAPI document work in this order.
        AddUnary<AuthStatusRequest, AuthStatusResponse>("auth/status", "Auth", "Returns whether authentication is on.", auth.StatusAsync);
        AddUnary<AuthRoleAddRequest, AuthRoleAddResponse>("auth/role/add", "Auth", "Adds a role.", auth.RoleAddAsync);
        AddUnary<AuthRoleListRequest, AuthRoleListResponse>("auth/role/list", "Auth", "Lists the roles.", auth.RoleListAsync);
        AddUnary<AuthRoleGrantPermissionRequest, AuthRoleGrantPermissionResponse>("auth/role/grant", "Auth", "Grants a role a permission on a range.", auth.RoleGrantPermissionAsync);
        AddUnary<AuthRoleGetRequest, AuthRoleGetResponse>("auth/role/get", "Auth", "Lists the permissions of a role.", auth.RoleGetAsync);
        AddUnary<AuthRoleRevokePermissionRequest, AuthRoleRevokePermissionResponse>("auth/role/revoke", "Auth", "Revokes a permission of a role.", auth.RoleRevokePermissionAsync);
        AddUnary<AuthRoleDeleteRequest, AuthRoleDeleteResponse>("auth/role/delete", "Auth", "Deletes a role.", auth.RoleDeleteAsync);
        AddUnary<AuthUserAddRequest, AuthUserAddResponse>("auth/user/add", "Auth", "Adds a user.", auth.UserAddAsync);
        AddUnary<AuthUserListRequest, AuthUserListResponse>("auth/user/list", "Auth", "Lists the users.", auth.UserListAsync);
        AddUnary<AuthUserGetRequest, AuthUserGetResponse>("auth/user/get", "Auth", "Lists the roles of a user.", auth.UserGetAsync);
        AddUnary<AuthUserChangePasswordRequest, AuthUserChangePasswordResponse>("auth/user/changepw", "Auth", "Changes a user's password.", auth.UserChangePasswordAsync);
        AddUnary<AuthUserGrantRoleRequest, AuthUserGrantRoleResponse>("auth/user/grant", "Auth", "Grants a role to a user.", auth.UserGrantRoleAsync);
        AddUnary<AuthEnableRequest, AuthEnableResponse>("auth/enable", "Auth", "Turns authentication on.", auth.EnableAsync);
        AddUnary<AuthenticateRequest, AuthenticateResponse>("auth/authenticate", "Auth", "Exchanges name and password for a token.", auth.AuthenticateAsync);
        AddUnary<AuthDisableRequest, AuthDisableResponse>("auth/disable", "Auth", "Turns authentication off.", auth.DisableAsync);
        AddUnary<AuthUserRevokeRoleRequest, AuthUserRevokeRoleResponse>("auth/user/revoke", "Auth", "Revokes a role of a user.", auth.UserRevokeRoleAsync);
        AddUnary<AuthUserDeleteRequest, AuthUserDeleteResponse>("auth/user/delete", "Auth", "Deletes a user.", auth.UserDeleteAsync);
    }

    private void AddLock(ILockService locks)
    {
        AddUnary<LockRequest, LockResponse>("lock/lock", "Lock", "Waits for a named lock and acquires it.", locks.LockAsync, waits: true);
        AddUnary<UnlockRequest, UnlockResponse>("lock/unlock", "Lock", "Releases a lock.", locks.UnlockAsync);
    }

    private void AddElection(IElectionService elections)
    {
        AddUnary<CampaignRequest, CampaignResponse>(
            "election/campaign", "Election", "Waits to become the leader of a named election.", elections.CampaignAsync, waits: true);
        AddUnary<ProclaimRequest, ProclaimResponse>("election/proclaim", "Election", "Changes the leader's value.", elections.ProclaimAsync);
        AddUnary<LeaderRequest, LeaderResponse>("election/leader", "Election", "Returns the current leader.", elections.LeaderAsync);
        AddServerStream<LeaderRequest, LeaderResponse>("election/observe", "Election", "Streams the current leader and each new leader.", elections.ObserveAsync);
        AddUnary<ResignRequest, ResignResponse>("election/resign", "Election", "Resigns as the leader.", elections.ResignAsync);
    }

    /// <param name="waits">Whether the call may wait for as long as its client wants.</param>
    private void AddUnary<TRequest, TResponse>(
        string path, string service, string summary, Func<TRequest, CallContext, ValueTask<TResponse>> call, bool waits = false)
        where TRequest : class, IMessage<TRequest>, new()
        where TResponse : class, IMessage<TResponse>, new()
    {
        RouteDescription description = new(Prefix + path, service, summary);
        _routes.Add(new UnaryRoute<TRequest, TResponse>(description, call, _options, _logger) { Stopping = waits ? _stopping : default });
    }

    private void AddServerStream<TRequest, TResponse>(string path, string service, string summary, Func<TRequest, CallContext, IAsyncEnumerable<TResponse>> call)
        where TRequest : class, IMessage<TRequest>, new()
        where TResponse : class, IMessage<TResponse>, new()
    {
        RouteDescription description = new(Prefix + path, service, summary);
        _routes.Add(new ServerStreamRoute<TRequest, TResponse>(description, call, _options, _logger, _stopping));
    }
}
