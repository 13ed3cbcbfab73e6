using WebEtcd.Node.Services.Ranges;
using WebEtcd.Shared.Protos;
using WebEtcd.Shared.Services;

namespace WebEtcd.Node.Api.Grpc;

/// <summary>Lists all gRPC services. A new service needs a binding class and a line in this list.</summary>
internal static class GrpcBindings
{
    private static readonly (string Name, Func<IServiceProvider, GrpcService?> Bind)[] All =
    [
        (KeyValueBinding.Name, KeyValueBinding.Bind),
        (WatchBinding.Name, WatchBinding.Bind),
        (LeaseBinding.Name, LeaseBinding.Bind),
        (ClusterBinding.Name, ClusterBinding.Bind),
        (MaintenanceBinding.Name, MaintenanceBinding.Bind),
        (LockBinding.Name, LockBinding.Bind),
        (ElectionBinding.Name, ElectionBinding.Bind),
        (AuthBinding.Name, AuthBinding.Bind),
        (HealthBinding.Name, HealthBinding.Bind),
    ];

    /// <summary>Returns the services that this node has. Calls of other services get the error for unknown services.</summary>
    public static IEnumerable<GrpcService> Bind(IServiceProvider provider)
    {
        ILogger logger = provider.GetRequiredService<ILoggerFactory>().CreateLogger("WebEtcd.Grpc");
        foreach ((string name, Func<IServiceProvider, GrpcService?> bind) in All)
        {
            if (bind(provider) is { } service)
            {
                yield return service;
            }
            else
            {
                GrpcLog.ServiceMissing(logger, name);
            }
        }
    }
}

internal static class LockBinding
{
    public const string Name = "v3lockpb.Lock";

    public static GrpcService? Bind(IServiceProvider provider) => provider.GetService<ILockService>() is { } service
        ? new GrpcService(Name)
            .Unary("Lock", LockRequest.Parser, service.LockAsync).Lasting()
            .Unary("Unlock", UnlockRequest.Parser, service.UnlockAsync)
        : null;
}

internal static class ClusterBinding
{
    public const string Name = "etcdserverpb.Cluster";

    public static GrpcService? Bind(IServiceProvider provider) => provider.GetService<IClusterService>() is { } service
        ? new GrpcService(Name)
            .Unary("MemberAdd", MemberAddRequest.Parser, service.MemberAddAsync)
            .Unary("MemberRemove", MemberRemoveRequest.Parser, service.MemberRemoveAsync)
            .Unary("MemberUpdate", MemberUpdateRequest.Parser, service.MemberUpdateAsync)
            .Unary("MemberList", MemberListRequest.Parser, service.MemberListAsync)
            .Unary("MemberPromote", MemberPromoteRequest.Parser, service.MemberPromoteAsync)
        : null;
}

internal static class ElectionBinding
{
    public const string Name = "v3electionpb.Election";

    public static GrpcService? Bind(IServiceProvider provider) => provider.GetService<IElectionService>() is { } service
        ? new GrpcService(Name)
            .Unary("Campaign", CampaignRequest.Parser, service.CampaignAsync).Lasting()
            .Unary("Proclaim", ProclaimRequest.Parser, service.ProclaimAsync)
            .Unary("Leader", LeaderRequest.Parser, service.LeaderAsync)
            .ServerStream("Observe", LeaderRequest.Parser, service.ObserveAsync).Lasting()
            .Unary("Resign", ResignRequest.Parser, service.ResignAsync)
        : null;
}

internal static class MaintenanceBinding
{
    public const string Name = "etcdserverpb.Maintenance";

    public static GrpcService? Bind(IServiceProvider provider) => provider.GetService<IMaintenanceService>() is { } service
        ? new GrpcService(Name)
            .Unary("Alarm", AlarmRequest.Parser, service.AlarmAsync)
            .Unary("Status", StatusRequest.Parser, service.StatusAsync)
            .Unary("Defragment", DefragmentRequest.Parser, service.DefragmentAsync)
            .Unary("Hash", HashRequest.Parser, service.HashAsync)
            .Unary("HashKV", HashKVRequest.Parser, service.HashKvAsync)
            .ServerStream("Snapshot", SnapshotRequest.Parser, service.SnapshotAsync)
            .Unary("MoveLeader", MoveLeaderRequest.Parser, service.MoveLeaderAsync)
            .Unary("Downgrade", DowngradeRequest.Parser, service.DowngradeAsync)
        : null;
}

internal static class KeyValueBinding
{
    public const string Name = "etcdserverpb.KV";

    public static GrpcService? Bind(IServiceProvider provider) => provider.GetService<IKeyValueService>() is { } service
        ? new GrpcService(Name)
            .Add(new RangeMethod(Name, service, provider.GetRequiredService<IRangeSource>()))
            .Add(new RangeStreamMethod(Name, provider.GetRequiredService<IRangeSource>()))
            .Unary("Put", PutRequest.Parser, service.PutAsync)
            .Unary("DeleteRange", DeleteRangeRequest.Parser, service.DeleteRangeAsync)
            .Unary("Txn", TxnRequest.Parser, (request, context) => service.TxnAsync(EmptyRangeEnds.Resolve(request), context))
            .Unary("Compact", CompactionRequest.Parser, service.CompactAsync)
        : null;
}

internal static class AuthBinding
{
    public const string Name = "etcdserverpb.Auth";

    public static GrpcService? Bind(IServiceProvider provider) => provider.GetService<IAuthService>() is { } service
        ? new GrpcService(Name)
            .Unary("AuthEnable", AuthEnableRequest.Parser, service.EnableAsync)
            .Unary("AuthDisable", AuthDisableRequest.Parser, service.DisableAsync)
            .Unary("AuthStatus", AuthStatusRequest.Parser, service.StatusAsync)
            .Unary("Authenticate", AuthenticateRequest.Parser, service.AuthenticateAsync)
            .Unary("UserAdd", AuthUserAddRequest.Parser, service.UserAddAsync)
            .Unary("UserGet", AuthUserGetRequest.Parser, service.UserGetAsync)
            .Unary("UserList", AuthUserListRequest.Parser, service.UserListAsync)
            .Unary("UserDelete", AuthUserDeleteRequest.Parser, service.UserDeleteAsync)
            .Unary("UserChangePassword", AuthUserChangePasswordRequest.Parser, service.UserChangePasswordAsync)
            .Unary("UserGrantRole", AuthUserGrantRoleRequest.Parser, service.UserGrantRoleAsync)
            .Unary("UserRevokeRole", AuthUserRevokeRoleRequest.Parser, service.UserRevokeRoleAsync)
            .Unary("RoleAdd", AuthRoleAddRequest.Parser, service.RoleAddAsync)
            .Unary("RoleGet", AuthRoleGetRequest.Parser, service.RoleGetAsync)
            .Unary("RoleList", AuthRoleListRequest.Parser, service.RoleListAsync)
            .Unary("RoleDelete", AuthRoleDeleteRequest.Parser, service.RoleDeleteAsync)
            .Unary("RoleGrantPermission", AuthRoleGrantPermissionRequest.Parser, service.RoleGrantPermissionAsync)
            .Unary("RoleRevokePermission", AuthRoleRevokePermissionRequest.Parser, service.RoleRevokePermissionAsync)
        : null;
}

internal static class LeaseBinding
{
    public const string Name = "etcdserverpb.Lease";

    public static GrpcService? Bind(IServiceProvider provider) => provider.GetService<ILeaseService>() is { } service
        ? new GrpcService(Name)
            .Unary("LeaseGrant", LeaseGrantRequest.Parser, service.GrantAsync)
            .Unary("LeaseRevoke", LeaseRevokeRequest.Parser, service.RevokeAsync)
            .Duplex<LeaseKeepAliveRequest, LeaseKeepAliveResponse>(
                "LeaseKeepAlive",
                LeaseKeepAliveRequest.Parser,
                (stream, context) => LeaderRequirement.RunStreamAsync(context, provider, waiting => new Renewals(service, stream).RunAsync(context, waiting)))
            .Unary("LeaseTimeToLive", LeaseTimeToLiveRequest.Parser, service.TimeToLiveAsync)
            .Unary("LeaseLeases", LeaseLeasesRequest.Parser, service.LeasesAsync)
        : null;

    private sealed class Renewals(ILeaseService service, DuplexStream<LeaseKeepAliveRequest, LeaseKeepAliveResponse> stream)
        : KeepAliveStream(stream.Call.Memory.Renewals)
    {
        protected override ValueTask<LeaseKeepAliveRequest?> ReadAsync(CancellationToken cancellation) => stream.ReadAsync(cancellation);

        protected override ValueTask<LeaseKeepAliveResponse> RenewAsync(LeaseKeepAliveRequest request, CallContext context) =>
            service.KeepAliveAsync(request, context);

        protected override ValueTask WriteAsync(LeaseKeepAliveResponse response)
        {
            stream.Write(response);
            return ValueTask.CompletedTask;
        }

        protected override ValueTask FlushAsync() => stream.FlushAsync(stream.Call.Context.Cancellation);
    }
}
