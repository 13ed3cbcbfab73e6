using Grpc.Core;
using WebEtcd.Client.Calls;
using WebEtcd.Shared.Protos;

namespace WebEtcd.Client;

/// <content>Leases.</content>
public sealed partial class EtcdClient
{
    /// <summary>
    /// Creates a lease and keeps it alive in the background. Keys that are written with it exist as long as this program runs: they are deleted when the lease is disposed,
    /// or <paramref name="timeToLive"/> after the program has died.
    /// </summary>
    /// <param name="timeToLive">The time that the lease lives without a renewal, rounded up to whole seconds. The server may add a few seconds.</param>
    /// <param name="cancellationToken">Cancels the call.</param>
    /// <exception cref="EtcdException">The call failed.</exception>
    public async Task<EtcdLease> GrantLeaseAsync(TimeSpan timeToLive, CancellationToken cancellationToken = default)
    {
        long startedAt = Environment.TickCount64;
        LeaseGrantResponse lease = await GrantAsync(timeToLive, cancellationToken).ConfigureAwait(false);
        return new EtcdLease(new LeaseKeeper(this, lease.ID, TimeSpan.FromSeconds(lease.TTL), startedAt));
    }

    /// <summary>Renews a lease.</summary>
    /// <returns>The new time to live in seconds; 0 if the lease does not exist.</returns>
    internal Task<long> KeepAliveAsync(long leaseId, TimeSpan timeout, CancellationToken cancellationToken)
    {
        LeaseKeepAliveRequest request = new() { ID = leaseId };
        return _runner.RunAsync(
            new Operation("LeaseKeepAlive", IsRepeatable: true, IsTraced: false),
            async (endpoint, options) =>
            {
                using AsyncDuplexStreamingCall<LeaseKeepAliveRequest, LeaseKeepAliveResponse> call = endpoint.Leases.LeaseKeepAlive(options);
                await call.RequestStream.WriteAsync(request).ConfigureAwait(false);
                return await call.ResponseStream.MoveNext(options.CancellationToken).ConfigureAwait(false)
                    ? call.ResponseStream.Current.TTL
                    : throw new RpcException(new Status(StatusCode.Unavailable, "the member ended the call without an answer"));
            },
            cancellationToken,
            timeout);
    }

    internal Task RevokeAsync(long leaseId, TimeSpan timeout, CancellationToken cancellationToken)
    {
        LeaseRevokeRequest request = new() { ID = leaseId };
        return _runner.RunAsync(
            Operation.Repeatable("LeaseRevoke"),
            Noted((endpoint, options) => endpoint.Leases.LeaseRevokeAsync(request, options).ResponseAsync),
            cancellationToken,
            timeout);
    }

    // The client chooses the ID, so that a retry finds the lease instead of creating a second lease.
    private async Task<LeaseGrantResponse> GrantAsync(TimeSpan timeToLive, CancellationToken cancellationToken)
    {
        ArgumentOutOfRangeException.ThrowIfLessThanOrEqual(timeToLive, TimeSpan.Zero);
        LeaseGrantRequest request = new() { ID = Random.Shared.NextInt64(1, long.MaxValue), TTL = (long)Math.Ceiling(timeToLive.TotalSeconds) };
        try
        {
            return await _runner.ReadAsync("LeaseGrant", (endpoint, options) => endpoint.Leases.LeaseGrantAsync(request, options), cancellationToken).ConfigureAwait(false);
        }
        catch (EtcdException error) when (error.InnerException is RpcException { Status.Detail: "etcdserver: lease already exists" })
        {
            return new LeaseGrantResponse { ID = request.ID, TTL = request.TTL };
        }
    }
}
