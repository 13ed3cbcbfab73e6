using Grpc.Core;
using WebEtcd.Node.Security;
using WebEtcd.Node.Services;
using WebEtcd.Node.Services.Leases;
using WebEtcd.Shared.Errors;
using WebEtcd.Shared.Protos;
using WebEtcd.Shared.Services;
using WebEtcd.StateMachine;
using WebEtcd.StateMachine.Txn;

namespace WebEtcd.Node.Standby;

/// <summary>
/// Sends writes of clients to the followed cluster. A response is returned when this member has copied its revision, so clients read their own writes. During a takeover,
/// writes wait until it is known which cluster accepts them.
/// </summary>
/// <param name="isCopy">Whether this cluster follows the source, so that writes belong there.</param>
/// <param name="readRevision">Returns the last revision that this member has.</param>
internal sealed class WriteForwarder(SourceConnection source, Func<bool> isCopy, Func<long> readRevision, ResponseHeaders headers, TimeProvider time)
{
    private static readonly TimeSpan RequestTimeout = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan FenceCheckInterval = TimeSpan.FromMilliseconds(10);

    private readonly RevisionWaits _revisions = new(readRevision, time);

    public bool IsOn => isCopy();

    /// <summary>Throws <see cref="FollowSourceException"/> if the source has another history, which must not get the writes of this cluster's clients.</summary>
    public required Action RequireSameSource { get; init; }

    /// <param name="runHere">Executes the request in this cluster, if it accepts writes when it is this request's turn.</param>
    /// <param name="headerOf">Returns the header of the source's response.</param>
    /// <exception cref="EtcdException">The source refused the request, did not answer in time, or cannot be reached.</exception>
    public async ValueTask<TResponse> SendAsync<TRequest, TResponse>(
        Method<TRequest, TResponse> method, TRequest request, CallContext context, Func<TRequest, CallContext, ValueTask<TResponse>> runHere, Func<TResponse, ResponseHeader> headerOf)
        where TRequest : class
        where TResponse : class
    {
        context.CheckNote();
        using var timeLimit = CancellationTokenSource.CreateLinkedTokenSource(context.Cancellation);
        timeLimit.CancelAfter(RequestTimeout);
        try
        {
            while (IsOn)
            {
                try
                {
                    RequireSameSource();
                    TResponse response = await source.CallAsync(method, request, timeLimit.Token, isRepeatable: false);
                    await _revisions.WaitAsync(headerOf(response).Revision, timeLimit.Token);
                    headers.Fill(headerOf(response));
                    return response;
                }
                catch (SourceRefusalException refusal) when (refusal.Error.Message == EtcdErrors.Corrupt.Message && !source.IsConsole)
                {
                    // The source is fenced, so it has not executed the request.
                    await Task.Delay(FenceCheckInterval, time, timeLimit.Token);
                }
            }
        }
        catch (SourceRefusalException refusal) when (!refusal.IsAccessDenied)
        {
            // A refused login is that of this cluster. Its client must not take it for its own.
            throw new EtcdException(refusal.Error);
        }
        catch (FollowSourceException error)
        {
            throw Unavailable(error);
        }
        catch (OperationCanceledException) when (!context.Cancellation.IsCancellationRequested)
        {
            throw new EtcdException(EtcdErrors.Timeout);
        }

        return await runHere(request, context);
    }

    /// <summary>Renews a lease of the source.</summary>
    /// <exception cref="EtcdException">The source cannot be reached.</exception>
    public async ValueTask<LeaseKeepAliveResponse> RenewAsync(LeaseKeepAliveRequest request, CancellationToken cancellation)
    {
        try
        {
            RequireSameSource();
            LeaseKeepAliveResponse response = await EtcdSource.RenewAsync(source, request, cancellation);
            headers.Fill(response.Header);
            return response;
        }
        catch (FollowSourceException error)
        {
            throw Unavailable(error);
        }
    }

    private EtcdException Unavailable(FollowSourceException error) => new(
        Shared.Errors.StatusCode.Unavailable,
        $"etcdserver: {(source.IsConsole ? "the cluster cannot be reached" : "cannot forward to the followed cluster")}: {error.Message}");
}

/// <summary>Keys and transactions of a cluster that forwards writes: reads are answered here.</summary>
internal sealed class ForwardingKeyValueService(
    IKeyValueService inner, WriteForwarder forwarder, ForwardingGuard guard, Authorizer authorizer, EtcdStateMachine machine) : IKeyValueService
{
    public ValueTask<RangeResponse> RangeAsync(RangeRequest request, CallContext context) => inner.RangeAsync(request, context);

    public async ValueTask<PutResponse> PutAsync(PutRequest request, CallContext context)
    {
        if (!forwarder.IsOn)
        {
            return await inner.PutAsync(request, context);
        }

        await guard.RequireUsersAsync(context);
        await CheckAsync(new RequestOp { RequestPut = request }, context);
        return await forwarder.SendAsync(SourceMethods.Put, request, context, inner.PutAsync, static response => response.Header);
    }

    public async ValueTask<DeleteRangeResponse> DeleteRangeAsync(DeleteRangeRequest request, CallContext context)
    {
        if (!forwarder.IsOn)
        {
            return await inner.DeleteRangeAsync(request, context);
        }

        await guard.RequireUsersAsync(context);
        await CheckAsync(new RequestOp { RequestDeleteRange = request }, context);
        return await forwarder.SendAsync(SourceMethods.DeleteRange, request, context, inner.DeleteRangeAsync, static response => response.Header);
    }

    public async ValueTask<TxnResponse> TxnAsync(TxnRequest request, CallContext context)
    {
        if (!forwarder.IsOn || TxnKind.IsReadOnly(request))
        {
            return await inner.TxnAsync(request, context);
        }

        await guard.RequireUsersAsync(context);
        await CheckAsync(request, context);
        return await forwarder.SendAsync(SourceMethods.Txn, request, context, inner.TxnAsync, static response => response.Header);
    }

    public async ValueTask<CompactionResponse> CompactAsync(CompactionRequest request, CallContext context)
    {
        if (!forwarder.IsOn)
        {
            return await inner.CompactAsync(request, context);
        }

        await guard.RequireUsersAsync(context);
        await authorizer.RequireRootAsync(context);
        return await forwarder.SendAsync(SourceMethods.Compact, request, context, inner.CompactAsync, static response => response.Header);
    }

    private ValueTask CheckAsync(RequestOp operation, CallContext context) => authorizer.IsOn ? CheckAsync(new TxnRequest { Success = { operation } }, context) : default;

    // The users and roles are those of the source. The source itself sees only the user of this cluster.
    private ValueTask CheckAsync(TxnRequest request, CallContext context) => authorizer.IsOn
        ? authorizer.RequireAsync(context, (machine, request), static (call, _, identity) => call.machine.CheckPermissions(call.request, identity))
        : default;
}

/// <summary>Leases of a cluster that forwards writes. The source counts them down, so it also answers questions about them.</summary>
internal sealed class ForwardingLeaseService(
    ILeaseService inner, WriteForwarder forwarder, ForwardingGuard guard, Authorizer authorizer, EtcdStateMachine machine) : ILeaseService
{
    /// <summary>Each renewal opens a stream at the source, and may have to log in there. So those of one client go one at a time.</summary>
    private readonly ForwardingLimiter _renewals = new(maxSlots: int.MaxValue, maxSlotsPerStream: 1);

    public async ValueTask<LeaseGrantResponse> GrantAsync(LeaseGrantRequest request, CallContext context)
    {
        if (!forwarder.IsOn)
        {
            return await inner.GrantAsync(request, context);
        }

        await guard.RequireUsersAsync(context);
        await authorizer.RequireUserAsync(context);
        return await forwarder.SendAsync(SourceMethods.LeaseGrant, request, context, inner.GrantAsync, static response => response.Header);
    }

    public async ValueTask<LeaseRevokeResponse> RevokeAsync(LeaseRevokeRequest request, CallContext context)
    {
        if (!forwarder.IsOn)
        {
            return await inner.RevokeAsync(request, context);
        }

        await guard.RequireUsersAsync(context);
        await CheckAsync(request.ID, context);
        return await forwarder.SendAsync(SourceMethods.LeaseRevoke, request, context, inner.RevokeAsync, static response => response.Header);
    }

    public async ValueTask<LeaseKeepAliveResponse> KeepAliveAsync(LeaseKeepAliveRequest request, CallContext context)
    {
        if (!forwarder.IsOn)
        {
            return await inner.KeepAliveAsync(request, context);
        }

        await guard.RequireUsersAsync(context);
        await _renewals.TakeAsync(context);
        try
        {
            if (forwarder.IsOn)
            {
                await CheckAsync(request.ID, context);
                return await forwarder.RenewAsync(request, context.Cancellation);
            }
        }
        finally
        {
            _renewals.Release(context);
        }

        // This cluster has taken over during the wait.
        return await inner.KeepAliveAsync(request, context);
    }

    public async ValueTask<LeaseTimeToLiveResponse> TimeToLiveAsync(LeaseTimeToLiveRequest request, CallContext context)
    {
        if (!forwarder.IsOn)
        {
            return await inner.TimeToLiveAsync(request, context);
        }

        await guard.RequireUsersAsync(context);
        await authorizer.RequireUserAsync(context);
        LeaseTimeToLiveResponse response = await forwarder.SendAsync(SourceMethods.LeaseTimeToLive, request, context, inner.TimeToLiveAsync, static response => response.Header);
        if (authorizer.IsOn && response.Keys.Count > 0)
        {
            await authorizer.RequireAsync(context, response, static (answer, state, identity) => state.CheckLeaseKeys(identity, answer.Keys));
        }

        return response;
    }

    public async ValueTask<LeaseLeasesResponse> LeasesAsync(LeaseLeasesRequest request, CallContext context)
    {
        if (!forwarder.IsOn)
        {
            return await inner.LeasesAsync(request, context);
        }

        await guard.RequireUsersAsync(context);
        await authorizer.RequireAsync(context, machine, static (machine, _, identity) => machine.CheckLeaseListPermissions(identity));
        return await forwarder.SendAsync(SourceMethods.LeaseLeases, request, context, inner.LeasesAsync, static response => response.Header);
    }

    public async ValueTask<LeasePage> ListAsync(LeaseQuery query, CallContext context)
    {
        if (!forwarder.IsOn)
        {
            return await inner.ListAsync(query, context);
        }

        // etcd's API has no search, no pages of leases, and no order by the time left. The copy has the keys, but does not count down.
        if (query.IsSearch)
        {
            return await inner.ListAsync(query with { Sort = LeaseSort.Id }, context);
        }

        LeaseLeasesResponse all = await LeasesAsync(new LeaseLeasesRequest(), context);
        return LeasePage.Of(all.Leases.Select(static lease => lease.ID), query);
    }

    private ValueTask CheckAsync(long lease, CallContext context) => authorizer.IsOn
        ? authorizer.RequireAsync(context, (machine, lease), static (call, _, identity) => call.machine.CheckLeasePermissions(call.lease, identity))
        : default;
}
