using Google.Protobuf;
using WebEtcd.Shared.Protos;
using static WebEtcd.SystemTests.Crowds.CrowdedNode;

namespace WebEtcd.SystemTests.Crowds;

/// <summary>The hardest requests for each RPC, over gRPC and through the gateway. Writes stay in <c>app/w/</c>.</summary>
internal static class RpcCases
{
    private const string Kv = "etcdserverpb.KV/";
    private const string Leases = "etcdserverpb.Lease/";
    private const string Cluster = "etcdserverpb.Cluster/";
    private const string Maintenance = "etcdserverpb.Maintenance/";
    private const string Auth = "etcdserverpb.Auth/";
    private const string Election = "v3electionpb.Election/";

    /// <summary>Each of these unknown fields becomes an object.</summary>
    private static readonly byte[] UnknownFields = [.. Enumerable.Range(2048, 100_000).SelectMany(UnknownField)];

    private static readonly IMessage Empty = new StatusRequest();
    private static readonly ByteString Name = Bytes("app/w/name");

    private static readonly Rpc[] All =
    [
        new(Kv + "Range", "kv/range", Range("app/hard/e", "app/hard/g"), Range("app/hard/flags", ""), Sorted()),
        new(Kv + "RangeStream", "", Range("app/hard/e", "app/hard/g")),
        new(Kv + "Put", "kv/put", new PutRequest { Key = Name, Value = ByteString.CopyFrom(new byte[1_000_000]), PrevKv = true }),
        new(Kv + "DeleteRange", "kv/deleterange", new DeleteRangeRequest { Key = Name, PrevKv = true }),
        new(Kv + "Txn", "kv/txn", Nested(levels: 1, ops: 128), Nested(levels: 3, ops: 30), Flood()),
        new(Kv + "Compact", "kv/compaction", Empty),
        new("etcdserverpb.Watch/Watch", "watch", Watch(filters: 0), Watch(filters: 100_000), Watch(filters: 500_000)) { IsEndless = true },
        new(Leases + "LeaseGrant", "lease/grant", new LeaseGrantRequest { TTL = 5 }),
        new(Leases + "LeaseRevoke", "lease/revoke kv/lease/revoke", new LeaseRevokeRequest { ID = Lease + 1 }),
        new(Leases + "LeaseTimeToLive", "lease/timetolive kv/lease/timetolive", new LeaseTimeToLiveRequest { ID = Lease, Keys = true }),
        new(Leases + "LeaseLeases", "lease/leases kv/lease/leases", Empty),
        new(Leases + "LeaseKeepAlive", "lease/keepalive", new LeaseKeepAliveRequest { ID = Lease }),
        new(Cluster + "MemberAdd", "cluster/member/add", new MemberAddRequest { PeerURLs = { Enumerable.Repeat("a", 150_000) } }),
        new(Cluster + "MemberUpdate", "cluster/member/update", new MemberUpdateRequest { PeerURLs = { Enumerable.Repeat("a", 150_000) } }),
        .. Plain(Cluster, "cluster/member/", "MemberList list", "MemberRemove remove", "MemberPromote promote"),
        .. Plain(Maintenance, "maintenance/", "Alarm alarm", "Status status", "Defragment defragment", "Hash hash", "HashKV hashkv"),
        .. Plain(Maintenance, "maintenance/", "MoveLeader transfer-leadership", "Downgrade downgrade", "Snapshot snapshot"),
        .. Plain(Auth, "auth/", "AuthStatus status", "AuthEnable enable", "AuthDisable disable"),
        .. Plain(Auth, "auth/role/", "RoleAdd add", "RoleList list", "RoleGet get", "RoleDelete delete"),
        .. Plain(Auth, "auth/role/", "RoleGrantPermission grant", "RoleRevokePermission revoke"),
        .. Plain(Auth, "auth/user/", "UserList list", "UserGet get", "UserDelete delete", "UserGrantRole grant", "UserRevokeRole revoke"),
        new(Auth + "UserAdd", "auth/user/add", new AuthUserAddRequest { Name = "a", Password = "b" }),
        new(Auth + "UserChangePassword", "auth/user/changepw", new AuthUserChangePasswordRequest { Name = "root", Password = "b" }),
        new(Auth + "Authenticate", "auth/authenticate", new AuthenticateRequest { Name = "nobody", Password = new string('x', 1_000_000) }),

        // Without its lease, a call does not wait for the others.
        new("v3lockpb.Lock/Lock", "lock/lock", new LockRequest { Name = Name, Lease = Lease + 1 }),
        new("v3lockpb.Lock/Unlock", "lock/unlock", new UnlockRequest { Key = Name }),
        new(Election + "Campaign", "election/campaign", new CampaignRequest { Name = Name, Lease = Lease + 1 }),
        new(Election + "Leader", "election/leader", new LeaderRequest { Name = Bytes("app/hard") }),
        new(Election + "Observe", "election/observe", new LeaderRequest { Name = Bytes("app/hard") }) { IsEndless = true },
        .. Plain(Election, "election/", "Proclaim proclaim", "Resign resign"),
        new("grpc.health.v1.Health/Check", "", Empty),
        new("grpc.health.v1.Health/List", "", Empty),
        new("grpc.health.v1.Health/Watch", "", Empty) { IsEndless = true },
    ];

    /// <summary>Each RPC also gets its first request with as many objects as a node accepts.</summary>
    public static Dictionary<string, CrowdRequest[]> Grpc { get; } = All.ToDictionary(
        static rpc => rpc.Method,
        static rpc => rpc.Requests.Select(static request => request.ToByteArray())
            .Append([.. rpc.Requests[0].ToByteArray(), .. UnknownFields])
            .Select(CrowdRequest (message) => new GrpcCall(rpc.Method, message) { IsEndless = rpc.IsEndless })
            .ToArray());

    public static Dictionary<string, CrowdRequest[]> Gateway { get; } = All
        .SelectMany(static rpc => rpc.Paths.Split(' ', StringSplitOptions.RemoveEmptyEntries), static (rpc, path) => (Rpc: rpc, Path: "/v3/" + path))
        .ToDictionary(
            static route => route.Path,
            static route => route.Rpc.Requests
                .Select(CrowdRequest (request) => new HttpCall("POST", route.Path, Utf8(JsonFormatter.Default.Format(request))) { IsEndless = route.Rpc.IsEndless })
                .ToArray());

    /// <param name="names">Each is the name of a method, and the end of its path in the gateway.</param>
    private static IEnumerable<Rpc> Plain(string service, string folder, params string[] names) =>
        names.Select(name => new Rpc(service + name.Split(' ')[0], folder + name.Split(' ')[1], Empty));

    private static ByteString Bytes(string text) => ByteString.CopyFromUtf8(text);

    private static byte[] UnknownField(int number) => [(byte)((number << 3) | 0x80), (byte)((number >> 4) | 0x80), (byte)(number >> 11), 0];

    private static RangeRequest Range(string key, string end) => new() { Key = Bytes(key), RangeEnd = Bytes(end) };

    private static RangeRequest Sorted() => new(Range("app/small/", "app/small0"))
    {
        SortOrder = RangeRequest.Types.SortOrder.Descend,
        SortTarget = RangeRequest.Types.SortTarget.Value,
    };

    private static TxnRequest Nested(int levels, int ops)
    {
        RequestOp op = levels == 1 ? new() { RequestRange = Range("app/grows", "") } : new() { RequestTxn = Nested(levels - 1, ops) };
        return new TxnRequest { Success = { Enumerable.Repeat(op, ops) } };
    }

    private static TxnRequest Flood() => new() { Success = { Enumerable.Repeat(new RequestOp(), 1_000_000) } };

    private static WatchRequest Watch(int filters) => new()
    {
        CreateRequest = new() { Key = Bytes("app/hard/escapes"), StartRevision = 1, Filters = { Enumerable.Repeat(WatchCreateRequest.Types.FilterType.Nodelete, filters) } },
    };

    /// <param name="Paths">Its paths in the gateway, separated by spaces.</param>
    private sealed record Rpc(string Method, string Paths, params IMessage[] Requests)
    {
        public bool IsEndless { get; init; }
    }
}
