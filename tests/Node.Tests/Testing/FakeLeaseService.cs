using WebEtcd.Shared.Errors;
using WebEtcd.Shared.Protos;
using WebEtcd.Shared.Services;

namespace WebEtcd.Node.Tests.Testing;

/// <summary>Knows the leases below 1000.</summary>
internal sealed class FakeLeaseService : ILeaseService
{
    /// <summary>Its renewal is answered only when the next one has begun.</summary>
    public const long SlowLease = 777;

    private TaskCompletionSource<LeaseKeepAliveResponse>? _slowRenewal;

    public ValueTask<LeaseGrantResponse> GrantAsync(LeaseGrantRequest request, CallContext context) =>
        new(new LeaseGrantResponse { ID = request.ID, TTL = request.TTL });

    public ValueTask<LeaseRevokeResponse> RevokeAsync(LeaseRevokeRequest request, CallContext context) =>
        request.ID < 1000 ? new(new LeaseRevokeResponse()) : throw new EtcdException(EtcdErrors.LeaseNotFound);

    public ValueTask<LeaseKeepAliveResponse> KeepAliveAsync(LeaseKeepAliveRequest request, CallContext context)
    {
        _slowRenewal?.TrySetResult(new LeaseKeepAliveResponse { ID = SlowLease, TTL = 60 });
        return request.ID switch
        {
            < 0 => throw new EtcdException(EtcdErrors.NoLeader),
            SlowLease => new((_slowRenewal = new()).Task),
            < 1000 => new(new LeaseKeepAliveResponse { Header = new ResponseHeader(), ID = request.ID, TTL = 60 }),
            _ => new(new LeaseKeepAliveResponse { Header = new ResponseHeader(), ID = request.ID }),
        };
    }

    public ValueTask<LeaseTimeToLiveResponse> TimeToLiveAsync(LeaseTimeToLiveRequest request, CallContext context) =>
        new(new LeaseTimeToLiveResponse { ID = request.ID, TTL = 1, GrantedTTL = 2 });

    public ValueTask<LeasePage> ListAsync(LeaseQuery query, CallContext context) => new(LeasePage.Of([], query));

    public ValueTask<LeaseLeasesResponse> LeasesAsync(LeaseLeasesRequest request, CallContext context) => new(new LeaseLeasesResponse());
}
