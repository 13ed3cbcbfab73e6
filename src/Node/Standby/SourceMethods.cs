using Google.Protobuf;
using Grpc.Core;
using WebEtcd.Shared.Protos;
using WebEtcd.Shared.Values;

namespace WebEtcd.Node.Standby;

/// <summary>The RPCs of the source that this node calls, with the messages of this node's own API.</summary>
internal static class SourceMethods
{
    public static readonly Method<RangeRequest, RangeResponse> Range = Define(RangeRequest.Parser, RangeResponse.Parser, "KV", "Range");
    public static readonly Method<PutRequest, PutResponse> Put = Define(PutRequest.Parser, PutResponse.Parser, "KV", "Put");
    public static readonly Method<DeleteRangeRequest, DeleteRangeResponse> DeleteRange = Define(DeleteRangeRequest.Parser, DeleteRangeResponse.Parser, "KV", "DeleteRange");
    public static readonly Method<TxnRequest, TxnResponse> Txn = Define(TxnRequest.Parser, TxnResponse.Parser, "KV", "Txn");
    public static readonly Method<CompactionRequest, CompactionResponse> Compact = Define(CompactionRequest.Parser, CompactionResponse.Parser, "KV", "Compact");
    public static readonly Method<WatchRequest, WatchResponse> Watch = Define(WatchRequest.Parser, WatchResponse.Parser, "Watch", "Watch", MethodType.DuplexStreaming);
    public static readonly Method<LeaseGrantRequest, LeaseGrantResponse> LeaseGrant = Define(LeaseGrantRequest.Parser, LeaseGrantResponse.Parser, "Lease", "LeaseGrant");
    public static readonly Method<LeaseRevokeRequest, LeaseRevokeResponse> LeaseRevoke = Define(LeaseRevokeRequest.Parser, LeaseRevokeResponse.Parser, "Lease", "LeaseRevoke");
    public static readonly Method<LeaseKeepAliveRequest, LeaseKeepAliveResponse> LeaseKeepAlive = Define(LeaseKeepAliveRequest.Parser, LeaseKeepAliveResponse.Parser, "Lease", "LeaseKeepAlive", MethodType.DuplexStreaming);
    public static readonly Method<LeaseTimeToLiveRequest, LeaseTimeToLiveResponse> LeaseTimeToLive = Define(LeaseTimeToLiveRequest.Parser, LeaseTimeToLiveResponse.Parser, "Lease", "LeaseTimeToLive");
    public static readonly Method<LeaseLeasesRequest, LeaseLeasesResponse> LeaseLeases = Define(LeaseLeasesRequest.Parser, LeaseLeasesResponse.Parser, "Lease", "LeaseLeases");
    public static readonly Method<AlarmRequest, AlarmResponse> Alarm = Define(AlarmRequest.Parser, AlarmResponse.Parser, "Maintenance", "Alarm");
    public static readonly Method<StatusRequest, StatusResponse> Status = Define(StatusRequest.Parser, StatusResponse.Parser, "Maintenance", "Status");
    public static readonly Method<HashKVRequest, HashKVResponse> HashKV = Define(HashKVRequest.Parser, HashKVResponse.Parser, "Maintenance", "HashKV");
    public static readonly Method<SnapshotRequest, SnapshotResponse> Snapshot = Define(SnapshotRequest.Parser, SnapshotResponse.Parser, "Maintenance", "Snapshot", MethodType.ServerStreaming);
    public static readonly Method<MemberListRequest, MemberListResponse> MemberList =
        Define(MemberListRequest.Parser, MemberListResponse.Parser, "Cluster", "MemberList");
    public static readonly Method<AuthenticateRequest, AuthenticateResponse> Authenticate = Define(AuthenticateRequest.Parser, AuthenticateResponse.Parser, "Auth", "Authenticate");
    public static readonly Method<AuthStatusRequest, AuthStatusResponse> AuthStatus = Define(AuthStatusRequest.Parser, AuthStatusResponse.Parser, "Auth", "AuthStatus");
    public static readonly Method<AuthUserListRequest, AuthUserListResponse> UserList = Define(AuthUserListRequest.Parser, AuthUserListResponse.Parser, "Auth", "UserList");
    public static readonly Method<AuthUserGetRequest, AuthUserGetResponse> UserGet = Define(AuthUserGetRequest.Parser, AuthUserGetResponse.Parser, "Auth", "UserGet");
    public static readonly Method<AuthRoleListRequest, AuthRoleListResponse> RoleList = Define(AuthRoleListRequest.Parser, AuthRoleListResponse.Parser, "Auth", "RoleList");
    public static readonly Method<AuthRoleGetRequest, AuthRoleGetResponse> RoleGet = Define(AuthRoleGetRequest.Parser, AuthRoleGetResponse.Parser, "Auth", "RoleGet");

    private static Method<TRequest, TResponse> Define<TRequest, TResponse>(MessageParser<TRequest> request, MessageParser<TResponse> response, string service, string name, MethodType type = MethodType.Unary)
        where TRequest : class, IMessage<TRequest>
        where TResponse : class, IMessage<TResponse> => new(
            type,
            "etcdserverpb." + service,
            name,
            Marshal(request),
            Marshal(response));

    private static Marshaller<T> Marshal<T>(MessageParser<T> parser)
        where T : class, IMessage<T> => new(Write, context => NestedMessages.Parse(parser, context.PayloadAsReadOnlySequence()));

    private static void Write(IMessage message, SerializationContext context)
    {
        context.SetPayloadLength(message.CalculateSize());
        message.WriteTo(context.GetBufferWriter());
        context.Complete();
    }
}
