using System.Security.Cryptography;
using Google.Protobuf;
using WebEtcd.Node.Consensus;
using WebEtcd.Node.Memory;
using WebEtcd.Node.Security;
using WebEtcd.Peers;
using WebEtcd.Shared.Errors;
using WebEtcd.Shared.Foundation;
using WebEtcd.Shared.Memory;
using WebEtcd.Shared.Protos;
using WebEtcd.Shared.Services;
using WebEtcd.StateMachine;
using WebEtcd.StateMachine.Lease;

namespace WebEtcd.Node.Services.Leases;

/// <summary>Leases: changes go through the log; the leader answers renewals and time-to-live requests from memory.</summary>
internal sealed class LeaseService(
    EtcdStateMachine stateMachine,
    Proposer proposer,
    LeaseRenewer renewer,
    RenewalRouter renewals,
    LeaderRetries retries,
    ReadIndexCoordinator reads,
    StateBarrier barrier,
    ResponseHeaders headers,
    LeaderCalls leaderCalls,
    LearnerGuard learnerGuard,
    Authorizer authorizer,
    MonotonicClock clock,
    IndexMemory? memory,
    MemoryBudget? budget) : ILeaseService, IDisposable
{
    /// <summary>The memory of a key in a response besides its name.</summary>
    private const int KeyOverheadBytes = 64;

    /// <summary>The keys of a lease are listed before their memory is known, so under a memory limit only one call lists them at a time.</summary>
    private readonly SemaphoreSlim _listing = new(1);

    public void Dispose() => _listing.Dispose();

    public async ValueTask<LeaseGrantResponse> GrantAsync(LeaseGrantRequest request, CallContext context)
    {
        await learnerGuard.RequireProposerAsync(context);
        await authorizer.RequireUserAsync(context);
        LeaseGrantRequest grantRequest = request;
        while (grantRequest.ID == 0)
        {
            grantRequest = new LeaseGrantRequest { TTL = request.TTL, ID = CreateId() };
        }

        try
        {
            var entry = new InternalRaftRequest { LeaseGrant = grantRequest };
            LeaseGrantResponse response = await proposer.ProposeAsync<LeaseGrantResponse>(entry, context);
            response.Header = headers.Fill(response.Header);
            return response;
        }
        catch (EtcdException error) when (error.Error == EtcdErrors.NoSpace && memory is { IsFull: true })
        {
            // The state machine refuses the grant because of the alarm, which does not record its cause.
            throw new EtcdException(memory.NoSpace);
        }
    }

    public async ValueTask<LeaseRevokeResponse> RevokeAsync(LeaseRevokeRequest request, CallContext context)
    {
        await learnerGuard.RequireProposerAsync(context);
        await authorizer.RequireUserAsync(context);
        LeaseRevokeResponse response = await proposer.ProposeAsync<LeaseRevokeResponse>(
            new InternalRaftRequest { LeaseRevoke = request }, context, isPriority: true);
        response.Header = headers.Fill(response.Header);
        return response;
    }

    public async ValueTask<LeaseKeepAliveResponse> KeepAliveAsync(LeaseKeepAliveRequest request, CallContext context)
    {
        bool hadCaughtUp = barrier.HasCaughtUp;
        learnerGuard.RequireVoter();
        if (barrier.HasState && authorizer.IsOn)
        {
            await authorizer.RequireAsync(context, (stateMachine, request.ID), static (lease, _, identity) => lease.stateMachine.CheckLeasePermissions(lease.ID, identity));
        }

        if (stateMachine.Follow.WriteError is { } refusal)
        {
            // The lease would expire in the cluster that this one copies.
            throw new EtcdException(refusal);
        }

        if (!hadCaughtUp)
        {
            // The leader does not check the caller.
            await barrier.CatchUpSoonAsync(context);
            return await KeepAliveAsync(request, context);
        }

        // Set the header before the renewal, so that its revision is not later than the state in which the lease is renewed.
        var response = new LeaseKeepAliveResponse { Header = headers.At(stateMachine.Kv.CurrentRevision), ID = request.ID };
        response.TTL = await renewals.RenewAsync(request, context);
        return response;
    }

    /// <summary>Handles a renewal that a follower forwarded to this leader.</summary>
    public async Task<ReadOnlyMemory<byte>> AnswerKeepAliveAsync(ReadOnlyMemory<byte> request, CancellationToken cancellation)
    {
        RequireLeader();
        LeaseKeepAliveRequest keepAlive = LeaseKeepAliveRequest.Parser.ParseFrom(request.Span);
        long ttl = await renewer.RenewAsync(keepAlive.ID, cancellation);
        return new LeaseKeepAliveResponse { ID = keepAlive.ID, TTL = ttl }.ToByteArray();
    }

    /// <summary>Number of renewals by this member as the leader.</summary>
    public Counter Renewals => renewer.Renewals;

    public async ValueTask<LeaseTimeToLiveResponse> TimeToLiveAsync(LeaseTimeToLiveRequest request, CallContext context)
    {
        bool hadCaughtUp = barrier.HasCaughtUp;
        await learnerGuard.RequireVoterAsync(context);
        await authorizer.RequireUserAsync(context);
        if (!hadCaughtUp)
        {
            // The leader does not check the caller.
            await barrier.CatchUpAsync(context);
            return await TimeToLiveAsync(request, context);
        }

        LeaseTimeToLiveResponse response = await RunOnLeaderAsync(
            () => LookupAsync(request, context.Cancellation),
            () => InTurnAsync(
                request,
                () => leaderCalls.CallUnlessLeaderChangesAsync(
                    PeerMethod.LeaseTimeToLive, request, LeaseTimeToLiveResponse.Parser.ParseFrom, context.Cancellation),
                context.Cancellation),
            context);
        if (authorizer.IsOn && response.Keys.Count > 0)
        {
            await authorizer.RequireAsync(
                context,
                response,
                static (answer, state, identity) => state.CheckLeaseKeys(identity, answer.Keys));
        }

        response.Header = headers.At(stateMachine.Kv.CurrentRevision);
        return response;
    }

    /// <summary>Handles a time-to-live request that a follower forwarded to this leader.</summary>
    public async Task<ReadOnlyMemory<byte>> AnswerTimeToLiveAsync(ReadOnlyMemory<byte> request, CancellationToken cancellation)
    {
        RequireLeader();
        return (await LookupAsync(LeaseTimeToLiveRequest.Parser.ParseFrom(request.Span), cancellation)).ToByteArray();
    }

    private async ValueTask<LeaseTimeToLiveResponse> LookupAsync(LeaseTimeToLiveRequest request, CancellationToken cancellation)
    {
        // Confirm that this member is still the leader. Otherwise the remaining times could lack renewals by a newer leader.
        await reads.WaitAsync(cancellation);
        return await InTurnAsync(request, () => ValueTask.FromResult(Lookup(request)), cancellation);
    }

    private async ValueTask<LeaseTimeToLiveResponse> InTurnAsync(
        LeaseTimeToLiveRequest request, Func<ValueTask<LeaseTimeToLiveResponse>> list, CancellationToken cancellation)
    {
        if (!request.Keys || budget is not { LimitBytes: > 0 })
        {
            return await list();
        }

        if (!await _listing.WaitAsync(ClientBuffers.MaxWait, cancellation))
        {
            throw new EtcdException(EtcdErrors.Timeout);
        }

        try
        {
            return await list();
        }
        finally
        {
            _listing.Release();
        }
    }

    private LeaseTimeToLiveResponse Lookup(LeaseTimeToLiveRequest request)
    {
        LeaseInfo? lease = stateMachine.Leases.Lookup(request.ID, clock.NowMs, request.Keys);
        if (!stateMachine.Leases.IsPrimary)
        {
            // This member lost its leadership during the confirmation, and no longer counts leases down.
            throw new EtcdException(LeaseRenewer.NotPrimary);
        }

        var response = new LeaseTimeToLiveResponse { ID = request.ID, TTL = -1 };
        if (lease is { } leaseInfo)
        {
            response.TTL = leaseInfo.RemainingTtlSeconds;
            response.GrantedTTL = leaseInfo.GrantedTtlSeconds;
            RequireRoomFor(leaseInfo.Keys);
            response.Keys.AddRange(leaseInfo.Keys);
        }

        return response;
    }

    private void RequireRoomFor(IReadOnlyList<ByteString> keys)
    {
        if (budget?.Largest(Ceilings.Response) is { } maxBytes && keys.Sum(static key => (long)key.Length + KeyOverheadBytes) > maxBytes)
        {
            throw new EtcdException(
                StatusCode.ResourceExhausted,
                $"etcdserver: the keys of this lease need more than {maxBytes >> 20} MiB at once, the most that the leader's free memory allows; "
                + "ask without its keys");
        }
    }

    public async ValueTask<LeaseLeasesResponse> LeasesAsync(LeaseLeasesRequest request, CallContext context)
    {
        await PrepareListAsync(context);
        var response = new LeaseLeasesResponse { Header = headers.At(stateMachine.Kv.CurrentRevision) };
        foreach (long id in stateMachine.Leases.Leases())
        {
            response.Leases.Add(new LeaseStatus { ID = id });
        }

        return response;
    }

    public async ValueTask<LeasePage> ListAsync(LeaseQuery query, CallContext context)
    {
        await PrepareListAsync(context, query);
        return await LeaseListing.ListAsync(stateMachine.Leases, leaderCalls, query, clock.Time, context.Cancellation);
    }

    private async ValueTask PrepareListAsync(CallContext context, LeaseQuery query = default)
    {
        await learnerGuard.RequireVoterAsync(context);
        await reads.WaitAsync(context);
        if (authorizer.IsOn)
        {
            await authorizer.RequireAsync(
                context, (stateMachine, query), static (list, state, identity) => LeaseListing.Check(list.stateMachine, list.query, state, identity));
        }
    }

    private void RequireLeader()
    {
        if (!leaderCalls.IsLeader)
        {
            throw new EtcdException(EtcdErrors.NotLeader);
        }
    }

    /// <summary>
    /// Runs a request on the leader, because only the leader counts leases down. The request must be idempotent: while leadership changes, it is retried for
    /// some seconds.
    /// </summary>
    private async ValueTask<TResponse> RunOnLeaderAsync<TResponse>(Func<ValueTask<TResponse>> runLocally, Func<ValueTask<TResponse>> forwardToLeader, CallContext context)
    {
        for (int attempt = 1; ; attempt++)
        {
            try
            {
                return await (leaderCalls.IsLeader ? runLocally() : forwardToLeader());
            }
            catch (EtcdException error) when (retries.MayRetry(attempt, error.Error, context))
            {
                await retries.PauseAsync(context);
            }
        }
    }

    private static long CreateId()
    {
        Span<byte> bytes = stackalloc byte[sizeof(long)];
        RandomNumberGenerator.Fill(bytes);
        return BitConverter.ToInt64(bytes) & long.MaxValue;
    }
}
