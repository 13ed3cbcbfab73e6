using System.Collections.Concurrent;
using System.Diagnostics.CodeAnalysis;
using System.Threading.Channels;
using WebEtcd.Node.Audit;
using WebEtcd.Node.Services.Ranges;
using WebEtcd.Shared.Protos;
using WebEtcd.Shared.Services;

namespace WebEtcd.Node.Services.Audited;

// Each class passes the calls of one service through the audit log. Each method states whether its call is a change or a read. A new method of a service does
// not compile until it is added here.

internal sealed class AuditedKeyValueService(IKeyValueService inner, AuditTrail trail) : IKeyValueService
{
    public ValueTask<RangeResponse> RangeAsync(RangeRequest request, CallContext context) =>
        trail.ReadAsync("Range", request, context, inner.RangeAsync);

    public ValueTask<PutResponse> PutAsync(PutRequest request, CallContext context) =>
        trail.ChangeAsync("Put", request, context, inner.PutAsync);

    public ValueTask<DeleteRangeResponse> DeleteRangeAsync(DeleteRangeRequest request, CallContext context) =>
        trail.ChangeAsync("DeleteRange", request, context, inner.DeleteRangeAsync);

    public ValueTask<TxnResponse> TxnAsync(TxnRequest request, CallContext context) =>
        trail.ChangeAsync("Txn", request, context, inner.TxnAsync);

    public ValueTask<CompactionResponse> CompactAsync(CompactionRequest request, CallContext context) =>
        trail.ChangeAsync("Compact", request, context, inner.CompactAsync);
}

internal sealed class AuditedRangeSource(IRangeSource inner, AuditTrail trail) : IRangeSource
{
    public ValueTask<RangeReply> OpenRangeAsync(RangeRequest request, CallContext context) => trail.ReadAsync("Range", request, context, inner.OpenRangeAsync);

    public ValueTask<RangeReply> OpenRangeStreamAsync(RangeRequest request, CallContext context) => trail.ReadAsync("RangeStream", request, context, inner.OpenRangeStreamAsync);

    public ValueTask<RangeResponse> ReadSingleChunkAsync(RangeRequest request, CallContext context) =>
        trail.ReadAsync("RangeStream", request, context, inner.ReadSingleChunkAsync);
}

/// <summary>Renewals are logged as reads, because each client renews its leases every few seconds.</summary>
internal sealed class AuditedLeaseService(ILeaseService inner, AuditTrail trail) : ILeaseService
{
    public ValueTask<LeaseGrantResponse> GrantAsync(LeaseGrantRequest request, CallContext context) =>
        trail.ChangeAsync("LeaseGrant", request, context, inner.GrantAsync);

    public ValueTask<LeaseRevokeResponse> RevokeAsync(LeaseRevokeRequest request, CallContext context) =>
        trail.ChangeAsync("LeaseRevoke", request, context, inner.RevokeAsync);

    public ValueTask<LeaseKeepAliveResponse> KeepAliveAsync(LeaseKeepAliveRequest request, CallContext context) =>
        trail.ReadAsync("LeaseKeepAlive", request, context, inner.KeepAliveAsync);

    public ValueTask<LeaseTimeToLiveResponse> TimeToLiveAsync(LeaseTimeToLiveRequest request, CallContext context) =>
        trail.ReadAsync("LeaseTimeToLive", request, context, inner.TimeToLiveAsync);

    public ValueTask<LeasePage> ListAsync(LeaseQuery query, CallContext context) =>
        trail.ReadAsync("LeaseLeases", query, context, inner.ListAsync);

    public ValueTask<LeaseLeasesResponse> LeasesAsync(LeaseLeasesRequest request, CallContext context) =>
        trail.ReadAsync("LeaseLeases", request, context, inner.LeasesAsync);
}

internal sealed class AuditedWatchService(IWatchService inner, AuditTrail trail) : IWatchService
{
    public IWatchSession Open(CallContext context) => new AuditedWatchSession(inner.Open(context), trail, context);
}

/// <summary>
/// Logs each watch when its first response is read, because that shows whether the watch was rejected. The first responses arrive in the order of the requests.
/// </summary>
internal sealed class AuditedWatchSession : IWatchSession
{
    private readonly IWatchSession _inner;
    private readonly ConcurrentQueue<WatchCreateRequest> _pendingCreates = new();

    public AuditedWatchSession(IWatchSession inner, AuditTrail trail, CallContext context)
    {
        _inner = inner;
        Responses = new Reader(inner.Responses, response =>
        {
            if (_pendingCreates.TryDequeue(out WatchCreateRequest? request))
            {
                trail.AddRead("Watch", request, context, AuditResult.OfWatch(response), response.CancelReason, response.Header?.Revision ?? 0);
            }
        });
    }

    public ChannelReader<WatchResponse> Responses { get; }

    public CancellationToken Evicted => _inner.Evicted;

    public void MarkProgress() => _inner.MarkProgress();

    public ValueTask SendAsync(WatchRequest request, CancellationToken cancellation)
    {
        if (request.CreateRequest is { } create)
        {
            _pendingCreates.Enqueue(create);
        }

        return _inner.SendAsync(request, cancellation);
    }

    public ValueTask DisposeAsync() => _inner.DisposeAsync();

    private sealed class Reader(ChannelReader<WatchResponse> inner, Action<WatchResponse> onCreated) : ChannelReader<WatchResponse>
    {
        public override Task Completion => inner.Completion;

        public override bool CanCount => inner.CanCount;

        public override int Count => inner.Count;

        public override bool TryRead([MaybeNullWhen(false)] out WatchResponse item)
        {
            if (!inner.TryRead(out item))
            {
                return false;
            }

            if (item.Created)
            {
                onCreated(item);
            }

            return true;
        }

        public override ValueTask<bool> WaitToReadAsync(CancellationToken cancellationToken = default) => inner.WaitToReadAsync(cancellationToken);
    }
}

/// <summary>Logs the lock calls of clients, but not the requests on keys and leases that they cause.</summary>
internal sealed class AuditedLockService(ILockService inner, AuditTrail trail) : ILockService
{
    public ValueTask<LockResponse> LockAsync(LockRequest request, CallContext context) =>
        trail.ChangeAsync("Lock", request, context, inner.LockAsync);

    public ValueTask<UnlockResponse> UnlockAsync(UnlockRequest request, CallContext context) =>
        trail.ChangeAsync("Unlock", request, context, inner.UnlockAsync);
}

/// <summary>Logs the election calls of clients, but not the requests on keys and leases that they cause.</summary>
internal sealed class AuditedElectionService(IElectionService inner, AuditTrail trail) : IElectionService
{
    public ValueTask<CampaignResponse> CampaignAsync(CampaignRequest request, CallContext context) =>
        trail.ChangeAsync("Campaign", request, context, inner.CampaignAsync);

    public ValueTask<ProclaimResponse> ProclaimAsync(ProclaimRequest request, CallContext context) =>
        trail.ChangeAsync("Proclaim", request, context, inner.ProclaimAsync);

    public ValueTask<LeaderResponse> LeaderAsync(LeaderRequest request, CallContext context) =>
        trail.ReadAsync("Leader", request, context, inner.LeaderAsync);

    public IAsyncEnumerable<LeaderResponse> ObserveAsync(LeaderRequest request, CallContext context) =>
        trail.ReadStreamAsync("Observe", request, context, inner.ObserveAsync);

    public ValueTask<ResignResponse> ResignAsync(ResignRequest request, CallContext context) =>
        trail.ChangeAsync("Resign", request, context, inner.ResignAsync);
}
