using System.Diagnostics;
using Google.Protobuf;
using WebEtcd.Node.Audit;
using WebEtcd.Node.Consensus;
using WebEtcd.Node.Fairness;
using WebEtcd.Node.Limits;
using WebEtcd.Node.Options;
using WebEtcd.Node.Security;
using WebEtcd.Shared.Errors;
using WebEtcd.Shared.Protos;
using WebEtcd.Shared.Services;
using WebEtcd.Shared.Values;
using WebEtcd.StateMachine.Apply;
using WebEtcd.StateMachine.Auth;

namespace WebEtcd.Node.Services;

/// <summary>Proposes a request and waits for the result of applying it. All services propose their changes with this class.</summary>
/// <remarks>Parts that every node has take no default, so that a lost registration stops the start. Only the warm-up and simulations pass null.</remarks>
internal sealed class Proposer(
    ProposalTracker tracker,
    DriverInbox inbox,
    ApplyLoop applyLoop,
    ConsensusState state,
    StateBarrier barrier,
    Authorizer authorizer,
    AuthStore auth,
    StandbyGuard standby,
    SlowRequestRecorder? slowRequests,
    WriteAdmission? admission,
    FolderGuard? limits,
    SecurityOptions security,
    AuditTrail? audit = null)
{
    // etcd's limits for entries that are committed but not applied.
    private const ulong MaxBacklog = 5000;
    private const ulong MaxPriorityBacklog = 10000;

    private const int MaxAttempts = 10;

    private static readonly EtcdError BacklogIsFull = EtcdErrors.TooManyRequests with
    {
        Detail = "This member has too many committed entries that it has not applied yet, so the request was not carried out. "
            + "Retry, or use another member. If it happens often, check the CPUs and the disk of this member, or write less.",
    };

    /// <param name="request">The request. This method sets its id and, if authentication is on, the name of its user.</param>
    /// <param name="isPriority">Allows the larger backlog that is reserved for lease revocations.</param>
    /// <exception cref="EtcdException">Applying the request failed, or the request was not committed in time.</exception>
    public ValueTask<TResponse> ProposeAsync<TResponse>(InternalRaftRequest request, CallContext context, bool isPriority = false)
        where TResponse : class, IMessage
    {
        standby.RequireWritable(request);

        // Logins and alarms go through the log, but are no writes of data.
        if (request is { Authenticate: null, Alarm: null })
        {
            context.CheckNote();
        }

        if (IsUncheckedWhenApplied(request))
        {
            return ProposeAfterFirstRoundAsync<TResponse>(request, context, isPriority);
        }

        return ProposeAsCallerAsync<TResponse>(request, context, isPriority);
    }

    /// <summary>Proposes what this member announces about itself. It has no caller, so it does not wait for the cluster's state.</summary>
    /// <exception cref="EtcdException">As <see cref="ProposeAsync"/>.</exception>
    public async ValueTask AnnounceAsync(InternalRaftRequest request, CallContext context) =>
        await ProposeOnceAsync<EmptyResponse>(request, context, isPriority: false);

    /// <summary>Proposes the new password of a user who has proved the current one at this auth revision. A later revision rejects it.</summary>
    /// <exception cref="EtcdException">As <see cref="ProposeAsync"/>.</exception>
    public async ValueTask ProposeOwnPasswordAsync(AuthUserChangePasswordRequest change, ulong authRevision, CallContext context)
    {
        var header = new RequestHeader { Username = AuthState.Root, AuthRevision = authRevision, IsOwnPassword = true };
        var request = new InternalRaftRequest { Header = header, AuthUserChangePassword = change };
        standby.RequireWritable(request);
        RequireReady(context, isPriority: false);
        await authorizer.RequireCurrentUserAsync(context);
        await ProposeOnceAsync<AuthUserChangePasswordResponse>(request, context, isPriority: false);
    }

    /// <summary>Proposes a request of the node itself. It is made as root, so permissions never reject it.</summary>
    /// <exception cref="EtcdException">As <see cref="ProposeAsync"/>.</exception>
    public ValueTask<TResponse> ProposeAsNodeAsync<TResponse>(InternalRaftRequest request, CancellationToken cancellation)
        where TResponse : class, IMessage => ProposeAsRootAsync<TResponse>(request, isForLeaderOnly: false, isPriority: false, cancellation);

    /// <summary>Like <see cref="ProposeAsNodeAsync"/>, for decisions that only the leader may make. The request is never forwarded to another leader.</summary>
    /// <exception cref="EtcdException">As <see cref="ProposeAsync"/>, or this member is not the leader.</exception>
    public ValueTask<TResponse> ProposeAsLeaderAsync<TResponse>(InternalRaftRequest request, CancellationToken cancellation, bool isPriority = false)
        where TResponse : class, IMessage => ProposeAsRootAsync<TResponse>(request, isForLeaderOnly: true, isPriority, cancellation);

    /// <summary>Whether only the proposing member checks the caller. The state machine must keep applying these from old logs without a check.</summary>
    internal static bool IsUncheckedWhenApplied(InternalRaftRequest request) =>
        request is { Alarm: not null } or { Compaction: not null } or { FolderLimit: not null } or { DowngradeInfoSet: not null };

    /// <summary>Checks the caller even if this member has caught up, because that may have happened since the service's check.</summary>
    private async ValueTask<TResponse> ProposeAfterFirstRoundAsync<TResponse>(InternalRaftRequest request, CallContext context, bool isPriority)
        where TResponse : class, IMessage
    {
        RequireReady(context, isPriority);
        await barrier.CatchUpToWriteAsync(context);
        bool onlyLists = request.Alarm is { Action: AlarmRequest.Types.AlarmAction.Get };
        await (onlyLists ? authorizer.RequireUserAsync(context) : authorizer.RequireRootAsync(context));
        return await ProposeAsCallerAsync<TResponse>(request, context, isPriority);
    }

    private ValueTask<TResponse> ProposeAsCallerAsync<TResponse>(InternalRaftRequest request, CallContext context, bool isPriority)
        where TResponse : class, IMessage => authorizer.IsOn && request.Authenticate is null
            ? ProposeAsUserAsync<TResponse>(request, context, isPriority)
            : ProposeOnceAsync<TResponse>(request, context, isPriority);

    private ValueTask<TResponse> ProposeAsRootAsync<TResponse>(InternalRaftRequest request, bool isForLeaderOnly, bool isPriority, CancellationToken cancellation)
        where TResponse : class, IMessage
    {
        var context = new CallContext { Cancellation = cancellation, Origin = request.LeaseRevoke is null ? CallOrigin.Server : CallOrigin.LeaseExpiry };
        return audit is null
            ? SendAsRootAsync<TResponse>(request, context, isForLeaderOnly, isPriority)
            : audit.RunForNodeAsync(request, context, () => SendAsRootAsync<TResponse>(request, context, isForLeaderOnly, isPriority));
    }

    private async ValueTask<TResponse> SendAsRootAsync<TResponse>(InternalRaftRequest request, CallContext context, bool isForLeaderOnly, bool isPriority)
        where TResponse : class, IMessage
    {
        for (int attempt = 1; ; attempt++)
        {
            request.Header = new RequestHeader { Username = AuthState.Root, AuthRevision = auth.State.Revision };
            try
            {
                return await ProposeOnceAsync<TResponse>(request, context, isPriority, isForLeaderOnly);
            }
            catch (EtcdException error) when (error.Error == EtcdErrors.AuthOldRevision && attempt < MaxAttempts)
            {
                // Users or roles changed before the request was applied: repeat it with the new auth revision.
            }
        }
    }

    /// <summary>
    /// If users or roles change before the request is applied, the state machine rejects it without effect. The request is then proposed again, as long as the
    /// caller's token is still valid.
    /// </summary>
    private async ValueTask<TResponse> ProposeAsUserAsync<TResponse>(InternalRaftRequest request, CallContext context, bool isPriority)
        where TResponse : class, IMessage
    {
        if (ChangesAccess(request))
        {
            // These refusals need no quorum, so they come before the wait.
            RequireReady(context, isPriority);
            await (request.NamedToken is null ? authorizer.RequireCurrentRootAsync(context) : authorizer.RequireCurrentUserAsync(context));
        }

        AuthIdentity identity = await authorizer.IdentifyProposerAsync(request, context);
        for (int attempt = 1; ; attempt++)
        {
            request.Header = await authorizer.CreateHeaderAsync(request, identity, context);
            try
            {
                return await ProposeOnceAsync<TResponse>(request, context, isPriority);
            }
            catch (EtcdException error) when (error.Error == EtcdErrors.AuthOldRevision && attempt < MaxAttempts)
            {
                AuthIdentity newIdentity = await authorizer.IdentifyProposerAsync(request, context);
                if (newIdentity == identity && identity.Token is null)
                {
                    throw;
                }

                identity = newIdentity;
            }
        }
    }

    /// <summary>Whether the request changes users, roles, named tokens or folder limits.</summary>
    internal static bool ChangesAccess(InternalRaftRequest request) => request
        is { AuthEnable: not null } or { AuthDisable: not null } or { NamedToken: not null } or { FolderLimit: not null }
        or { AuthUserAdd: not null } or { AuthUserDelete: not null } or { AuthUserChangePassword: not null }
        or { AuthUserGrantRole: not null } or { AuthUserRevokeRole: not null }
        or { AuthRoleAdd: not null } or { AuthRoleDelete: not null }
        or { AuthRoleGrantPermission: not null } or { AuthRoleRevokePermission: not null };

    private void RequireReady(CallContext context, bool isPriority)
    {
        if (state.IsDiverged)
        {
            throw new EtcdException(EtcdErrors.Corrupt);
        }

        if (applyLoop.Backlog > (isPriority ? MaxPriorityBacklog : MaxBacklog))
        {
            state.BacklogRefusals.Add();
            throw new EtcdException(BacklogIsFull);
        }

        if (context.RequireLeader && state.Leader.IsLost)
        {
            throw new EtcdException(EtcdErrors.NoLeader);
        }
    }

    private async ValueTask<TResponse> ProposeOnceAsync<TResponse>(
        InternalRaftRequest request, CallContext context, bool isPriority, bool isForLeaderOnly = false)
        where TResponse : class, IMessage
    {
        RequireReady(context, isPriority);
        if (request is { Put: not null } or { Txn: not null } or { DeleteRange: not null } or { LeaseRevoke: not null })
        {
            EntryOrigin.ReserveTime(request);
            request.Origin = OriginOf(context);
        }
        else if (request.LeaseGrant is not null)
        {
            // Only for findings. A grant makes no revision, so no release stores its origin.
            request.Origin = OriginOf(context);
        }
        else if (request.Follow is not null)
        {
            // The time of copied revisions is known, but not their origin.
            EntryOrigin.ReserveTime(request);
        }

        bool takesTurns = admission is not null && TakesTurns(request);
        long bytes = takesTurns ? request.CalculateSize() : 0;
        List<FolderPuts>? limitedPuts = limits is { HasLimits: true } ? limits.FindPuts(request) : null;
        long delayedSince = 0;
        long queuedSince = 0;
        if (limitedPuts is not null)
        {
            ValueTask delay = limits!.WaitAsync(limitedPuts, bytes, ClientOf(request, context), context.Cancellation);
            delayedSince = delay.IsCompleted ? 0 : Stopwatch.GetTimestamp();
            await delay;
            request.LimitDelayTicks += delayedSince > 0 ? Stopwatch.GetTimestamp() - delayedSince : 0;
        }

        WriteTicket? ticket = null;
        ApplyResult result;
        try
        {
            if (takesTurns && admission!.TryAdmit(bytes, out WriteTicket admitted))
            {
                ticket = admitted;
            }
            else if (takesTurns)
            {
                queuedSince = Stopwatch.GetTimestamp();
                ticket = await WaitForTurnAsync(request, bytes, context);
            }

            if (limitedPuts is not null)
            {
                limits!.CheckHistory(limitedPuts, admission?.AdmittedBytes ?? 0, ClientOf(request, context));
            }

            Proposal proposal = tracker.Register(request, context.Cancellation, isForLeaderOnly);
            proposal.DelayedSince = delayedSince;
            proposal.QueuedSince = queuedSince;
            state.Trace?.OnProposed(proposal);
            inbox.Post(proposal);
            result = await proposal.Completion;
            slowRequests?.OnWriteEnded(proposal, result);
        }
        finally
        {
            if (ticket is { } heldTicket)
            {
                admission!.Release(heldTicket);
            }

            if (limitedPuts is not null)
            {
                FolderGuard.Release(limitedPuts);
            }
        }

        if (result.Error is { } error)
        {
            FolderGuard.OnRefused(limitedPuts ?? [], error, ClientOf(request, context));
            throw new EtcdException(error);
        }

        return result.Response as TResponse
            ?? throw new InvalidOperationException($"Applying returned {result.Response?.Descriptor.Name ?? "no response"} instead of {typeof(TResponse).Name}.");
    }

    private ByteString OriginOf(CallContext context) =>
        (security.KeepsOriginAddresses ? context.Origin?.Encoded : context.Origin?.WithoutAddress) ?? ByteString.Empty;

    /// <summary>
    /// Everything else goes first: revocations and checkpoints of leases, alarms, logins, heartbeats of runs, and the work of members.
    /// </summary>
    private static bool TakesTurns(InternalRaftRequest request) =>
        request is not { RunStep: not null, Txn.Success.Count: 0 }
        and ({ Put: not null } or { Txn: not null } or { DeleteRange: not null } or { LeaseGrant: not null });

    private static WriteClient ClientOf(InternalRaftRequest request, CallContext context) => new(
        request.Header?.Username ?? context.Origin?.User ?? "", context.Origin?.Address ?? "", RunMark.ProgramOf(context.Origin?.Client ?? ""));

    private async ValueTask<WriteTicket> WaitForTurnAsync(InternalRaftRequest request, long bytes, CallContext context)
    {
        WriteClient client = ClientOf(request, context);
        try
        {
            return await admission!.WaitAsync(client, context.Peer, bytes, context.IsRequestCounted, context.Cancellation);
        }
        catch (EtcdException) when (state.Leader.IsLost)
        {
            // The queue stands still because no write can be committed. Clients try another member after this error.
            throw new EtcdException(EtcdErrors.NoLeader);
        }
    }
}
