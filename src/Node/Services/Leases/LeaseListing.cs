using Google.Protobuf;
using WebEtcd.Peers;
using WebEtcd.Shared.Errors;
using WebEtcd.Shared.Protos.LeaseLists;
using WebEtcd.Shared.Services;
using WebEtcd.Shared.Values;
using WebEtcd.StateMachine;
using WebEtcd.StateMachine.Auth;
using WebEtcd.StateMachine.Lease;

namespace WebEtcd.Node.Services.Leases;

/// <summary>Lists pages of leases. Every member can search them, but only the leader can order them by their time left.</summary>
internal static class LeaseListing
{
    private const int MaxLimit = 1000;
    private static readonly TimeSpan LeaderTimeout = TimeSpan.FromSeconds(2);

    /// <summary>A caller who may read a prefix gets the leases of its keys with any range request, so that search reveals nothing more.</summary>
    public static EtcdError? Check(EtcdStateMachine machine, LeaseQuery query, AuthState state, AuthIdentity caller)
    {
        bool readsPrefix = query is { IdPrefix: null, KeyPrefix: { IsEmpty: false } prefix }
            && state.CheckRead(caller, prefix, ByteString.CopyFrom(KeyRange.EndOfPrefix(prefix.ToByteArray()))) is null;
        return readsPrefix ? null : machine.CheckLeaseListPermissions(caller);
    }

    /// <summary>Falls back to the order of the IDs if the leader does not answer.</summary>
    public static async ValueTask<LeasePage> ListAsync(
        Lessor leases, LeaderCalls leaderCalls, LeaseQuery query, TimeProvider time, CancellationToken cancellation)
    {
        if (query.Sort == LeaseSort.Id || leases.IsPrimary)
        {
            return leases.List(query);
        }

        var request = new LeaseListRequest
        {
            Sort = (int)query.Sort,
            Skip = query.Skip,
            Limit = query.Limit,
            IdPrefix = query.IdPrefix ?? "",
            KeyPrefix = query.KeyPrefix ?? ByteString.Empty,
        };
        using var timer = new CancellationTokenSource(LeaderTimeout, time);
        using var timerOrCaller = CancellationTokenSource.CreateLinkedTokenSource(timer.Token, cancellation);
        try
        {
            LeaseListResponse page = await leaderCalls.CallUnlessLeaderChangesAsync(
                PeerMethod.ListLeases, request, LeaseListResponse.Parser.ParseFrom, timerOrCaller.Token);
            return new LeasePage(page.Ids, page.HasNext ? page.Next : null, page.Total) { Sort = query.Sort };
        }
        catch (Exception error) when (error is EtcdException || (error is OperationCanceledException && !cancellation.IsCancellationRequested))
        {
            return leases.List(query with { Sort = LeaseSort.Id });
        }
    }

    /// <summary>Answers another member, which has checked the permissions.</summary>
    public static ReadOnlyMemory<byte> Answer(Lessor leases, ReadOnlyMemory<byte> bytes)
    {
        if (!leases.IsPrimary)
        {
            throw new EtcdException(EtcdErrors.NotLeader);
        }

        LeaseListRequest request = LeaseListRequest.Parser.ParseFrom(bytes.Span);
        LeasePage page = leases.List(new LeaseQuery(null, Math.Clamp(request.Limit, 1, MaxLimit))
        {
            Sort = (LeaseSort)request.Sort,
            Skip = request.Skip,
            IdPrefix = request.IdPrefix.Length > 0 ? request.IdPrefix : null,
            KeyPrefix = request.KeyPrefix.IsEmpty ? null : request.KeyPrefix,
        });
        var response = new LeaseListResponse { Ids = { page.Ids }, Total = page.Total };
        if (page.Next is { } next)
        {
            response.Next = next;
        }

        return response.ToByteArray();
    }
}
