using Google.Protobuf;
using Google.Protobuf.Collections;
using WebEtcd.Node.Consensus;
using WebEtcd.Node.Metrics;
using WebEtcd.Node.Options;
using WebEtcd.Node.Security;
using WebEtcd.Node.Startup;
using WebEtcd.Peers;
using WebEtcd.Raft;
using WebEtcd.Shared.Errors;
using WebEtcd.Shared.Foundation;
using WebEtcd.Shared.Protos;
using WebEtcd.Shared.Services;
using WebEtcd.Shared.Values;
using WebEtcd.StateMachine;
using WebEtcd.StateMachine.Apply;
using WebEtcd.StateMachine.Membership;

namespace WebEtcd.Node.Services.Members;

/// <summary>
/// Members of the cluster. A change is checked here, proposed as a configuration change, and checked again against the current membership when it is applied.
/// </summary>
internal sealed partial class ClusterService(
    EtcdStateMachine stateMachine,
    ReadIndexCoordinator reads,
    ProposalTracker tracker,
    DriverInbox inbox,
    ResponseHeaders headers,
    MemberChangeCheck check,
    ReconfigurationCheck reconfigurationCheck,
    UpdateCheck updates,
    MemberUpdater updater,
    LeaderCalls leader,
    LeadershipTransfer transfer,
    ConsensusState state,
    LearnerProgress learners,
    LearnerGuard learnerGuard,
    Authorizer authorizer,
    MonotonicClock clock,
    NodeMeters meters,
    ClusterOptions options,
    ILogger<ClusterService> logger) : IClusterService
{
    private static readonly EtcdError HandoverFailed = EtcdErrors.Unhealthy with
    {
        Detail = "The member was not removed: it leads a cluster of two voters, and the handover to the other voter did not finish in time. "
            + "Check that the other voter runs and has caught up, pause large writes, and try again.",
    };

    /// <summary>A founder lists the founders before it has the cluster's state, so that the missing ones can be seen.</summary>
    public async ValueTask<MemberListResponse> MemberListAsync(MemberListRequest request, CallContext context)
    {
        if (stateMachine.Membership.Find(headers.MemberId) is null)
        {
            await learnerGuard.RequireVoterAsync(context);
        }

        learnerGuard.RequireVoter();
        await authorizer.RequireLocalUserAsync(context);
        if (request.Linearizable)
        {
            // The wait may bring 'auth enable'.
            await reads.WaitAsync(context);
            await authorizer.RequireUserAsync(context);
        }

        return List();
    }

    /// <summary>Lists the members that this member has applied, without a linearizable read.</summary>
    public MemberListResponse List()
    {
        var response = new MemberListResponse { Header = headers.Fill(null) };
        response.Members.AddRange(stateMachine.Membership.Members.Select(static member => member.ToMessage()));
        return response;
    }

    public async ValueTask<MemberAddResponse> MemberAddAsync(MemberAddRequest request, CallContext context)
    {
        await AdmitChangeAsync(context);
        IReadOnlyList<string> urls = PeerUrlsOf(request.PeerURLs);
        ulong id = ClusterIds.MemberId(urls, options.InitialClusterToken, clock.Time.GetUtcNow());
        var change = new MembershipChange(MembershipChangeKind.Add, new MemberRecord(id, "", urls, [], request.IsLearner));
        await CheckAsync(() => reconfigurationCheck.CheckAdd(request.IsLearner) ?? stateMachine.Membership.Check(change), context);
        return await ChangeAsync<MemberAddResponse>(
            change,
            request.IsLearner ? ConfChangeType.AddLearnerNode : ConfChangeType.AddNode,
            static response => response.Header,
            context);
    }

    public async ValueTask<MemberRemoveResponse> MemberRemoveAsync(MemberRemoveRequest request, CallContext context)
    {
        await AdmitChangeAsync(context);
        var change = MembershipChange.OfId(MembershipChangeKind.Remove, request.ID);
        await CheckAsync(() => CheckMember(change, reconfigurationCheck.CheckRemove), context);
        try
        {
            return await RemoveAsync(change, context);
        }
        catch (EtcdException error) when (error.Error == EtcdErrors.Stopped && state.IsRemoved && request.ID == headers.MemberId)
        {
            // The leader has closed its connections before the commit index arrived here, and has then reported the removal.
            MemberListResponse list = List();
            return new MemberRemoveResponse { Header = list.Header, Members = { list.Members.Where(member => member.ID != request.ID) } };
        }
    }

    public async ValueTask<MemberUpdateResponse> MemberUpdateAsync(MemberUpdateRequest request, CallContext context)
    {
        await AdmitChangeAsync(context);
        IReadOnlyList<string> urls = PeerUrlsOf(request.PeerURLs);
        var change = new MembershipChange(MembershipChangeKind.Update, new MemberRecord(request.ID, "", urls, [], IsLearner: false));
        if (state.LeaderId == 0)
        {
            await CatchUpForUpdateAsync(change, context.Cancellation);
        }

        await CheckAsync(() => stateMachine.Membership.Check(change), context);
        MemberUpdateResponse updated = await updater.UpdateAsync(change, context.Cancellation);
        headers.Fill(updated.Header);
        return updated;
    }

    public async ValueTask<MemberPromoteResponse> MemberPromoteAsync(MemberPromoteRequest request, CallContext context)
    {
        await AdmitChangeAsync(context);
        await leader.WaitForLeaderAsync(context.Cancellation);
        if (leader.IsLeader)
        {
            return await PromoteAsync(request, context, isForwarded: false);
        }

        // Only the leader knows the progress of the learner, and only this member knows the caller.
        await authorizer.RequireCurrentRootAsync(context);
        MemberPromoteResponse response = await leader.AskAsync(
            PeerMethod.MemberPromote, request, MemberPromoteResponse.Parser.ParseFrom, context.Cancellation);
        headers.Fill(response.Header);
        return response;
    }

    /// <summary>Handles a promotion that a follower forwarded to this leader.</summary>
    public async Task<ReadOnlyMemory<byte>> AnswerPromoteAsync(ReadOnlyMemory<byte> request, CancellationToken cancellation)
    {
        if (!leader.IsLeader)
        {
            throw new EtcdException(EtcdErrors.NotLeader);
        }

        var context = new CallContext { Cancellation = cancellation };
        return (await PromoteAsync(MemberPromoteRequest.Parser.ParseFrom(request.Span), context, isForwarded: true)).ToByteArray();
    }

    private async ValueTask AdmitChangeAsync(CallContext context)
    {
        if (learnerGuard.IsLearner)
        {
            // This member may not have applied its promotion yet.
            await reads.TryCatchUpAsync(context.Cancellation);
        }

        await learnerGuard.RequireProposerAsync(context);
        await check.RequireRootAsync(context);
    }

    private async ValueTask CatchUpForUpdateAsync(MembershipChange change, CancellationToken cancellation)
    {
        if (stateMachine.Membership.Check(change) is null && updates.CutsOff(change) && !await reads.TryCatchUpAsync(cancellation))
        {
            throw new EtcdException(updates.NotCaughtUp);
        }
    }

    private ValueTask CheckAsync(Func<EtcdError?> checkChange, CallContext context) =>
        check.RequireAsync(() => ValueTask.FromResult(checkChange()), context);

    private EtcdError? CheckMember(MembershipChange change, Func<MemberRecord, EtcdError?> checkQuorum) =>
        stateMachine.Membership.Check(change)
        ?? (stateMachine.Membership.Find(change.Member.Id) is { } member ? checkQuorum(member) : EtcdErrors.MemberNotFound);

    private async ValueTask<MemberRemoveResponse> RemoveAsync(MembershipChange change, CallContext context)
    {
        ulong id = change.Member.Id;
        ValueTask<MemberRemoveResponse> ProposeAsync() =>
            ChangeAsync<MemberRemoveResponse>(change, ConfChangeType.RemoveNode, static response => response.Header, context);

        // The leader also hands over for a forwarded removal, but could not report that the handover has failed.
        if (id == state.LeaderId && !leader.IsLeader && stateMachine.Membership.Members.Count(member => !member.IsLearner) == 2)
        {
            await HandOverFromAsync(id, context.Cancellation);
        }

        try
        {
            return await ProposeAsync();
        }
        catch (EtcdException error) when (error.Error == LeaderRemoval.NeedsHandover)
        {
            await HandOverFromAsync(id, context.Cancellation);
            return await ProposeAsync();
        }
    }

    private async ValueTask HandOverFromAsync(ulong leaderId, CancellationToken cancellation)
    {
        MemberRecord? successor = stateMachine.Membership.Members.FirstOrDefault(member => !member.IsLearner && member.Id != leaderId);
        try
        {
            if (leaderId != headers.MemberId && !await transfer.DoesLeaderHandOverAsync(leaderId, cancellation))
            {
                return;
            }

            await transfer.MoveAsync(successor?.Id ?? 0, forwards: true, cancellation);

            // Until it has applied the first entry of its term, the successor replaces a forwarded change by an empty entry.
            await reads.WaitAsync(cancellation);
        }
        catch (EtcdException error) when (error.Error != EtcdErrors.Stopped)
        {
            // etcdctl prints only etcd's error text.
            LogRefusedRemoval(leaderId);
            throw new EtcdException(HandoverFailed);
        }
        catch (OperationCanceledException)
        {
            // kubeadm waits for a shorter time than a transfer does.
            LogRefusedRemoval(leaderId);
            throw;
        }
    }

    private async ValueTask<MemberPromoteResponse> PromoteAsync(MemberPromoteRequest request, CallContext context, bool isForwarded)
    {
        try
        {
            MemberPromoteResponse response = await PromoteIfCaughtUpAsync(request, context, isForwarded);
            meters.Promotions.Successes.Add();
            return response;
        }
        catch (EtcdException error) when (error.Error != EtcdErrors.NotLeader)
        {
            meters.Promotions.AddFailure(error.Message);
            throw;
        }
    }

    private async ValueTask<MemberPromoteResponse> PromoteIfCaughtUpAsync(MemberPromoteRequest request, CallContext context, bool isForwarded)
    {
        var change = MembershipChange.OfId(MembershipChangeKind.Promote, request.ID);
        async ValueTask<EtcdError?> CheckLearnerAsync() => stateMachine.Membership.Check(change)
            ?? (await learners.IsReadyAsync(request.ID, context.Cancellation)
                ? CheckMember(change, reconfigurationCheck.CheckPromote)
                : EtcdErrors.LearnerNotReady);

        await (isForwarded ? check.RequireForwardedAsync(CheckLearnerAsync, context.Cancellation) : check.RequireAsync(CheckLearnerAsync, context));
        return await ChangeAsync<MemberPromoteResponse>(change, ConfChangeType.AddNode, static response => response.Header, context);
    }

    private async ValueTask<TResponse> ChangeAsync<TResponse>(
        MembershipChange change, ConfChangeType type, Func<TResponse, ResponseHeader> headerOf, CallContext context)
        where TResponse : class, IMessage
    {
        ThrowIfError(stateMachine.Membership.Check(change));
        Proposal proposal = tracker.RegisterChange(change, type, context.Cancellation);
        inbox.Post(proposal);
        ApplyResult result = await proposal.Completion;
        ThrowIfError(result.Error);
        var response = (TResponse)result.Response!;
        headers.Fill(headerOf(response));
        return response;
    }

    private static IReadOnlyList<string> PeerUrlsOf(RepeatedField<string> urlTexts) =>
        urlTexts.Count > 0 && urlTexts.All(IsPeerUrl)
            ? [.. urlTexts.Select(static text => text.TrimEnd('/')).Order(StringComparer.Ordinal)]
            : throw new EtcdException(EtcdErrors.MemberBadUrls);

    private static bool IsPeerUrl(string text) =>
        Uri.TryCreate(text, UriKind.Absolute, out Uri? url) && url.Scheme is "http" or "https" && url.AbsolutePath == "/" && UrlText.HasPort(text);

    private static void ThrowIfError(EtcdError? error)
    {
        if (error is not null)
        {
            throw new EtcdException(error);
        }
    }

    [LoggerMessage(
        Level = LogLevel.Warning,
        Message = "Member {Member:x} was not removed: it leads a cluster of two voters, and the handover to the other voter did not finish in time")]
    private partial void LogRefusedRemoval(ulong member);
}

/// <summary>Replication progress of learners, which only the leader knows.</summary>
internal sealed class LearnerProgress(DriverInbox inbox)
{
    // As in etcd, a learner may be promoted when it has at least this share of the entries. The leader's own disk may be behind the commit index.
    private const double ReadyShare = 0.9;

    /// <summary>Whether the learner has enough entries to be promoted. The check runs on the raft thread.</summary>
    /// <exception cref="EtcdException">This member is not the leader.</exception>
    public Task<bool> IsReadyAsync(ulong memberId, CancellationToken cancellation)
    {
        var result = new TaskCompletionSource<bool>(TaskCreationOptions.RunContinuationsAsynchronously);
        inbox.Post(node =>
        {
            RaftStatus status = node.Status();
            if (status.SoftState.Role != RaftRole.Leader)
            {
                result.SetException(new EtcdException(EtcdErrors.NotLeader));
                return;
            }

            MemberProgress? learner = status.Progress.FirstOrDefault(member => member.Id == memberId);
            result.SetResult(learner is not null && learner.Match >= status.HardState.Commit * ReadyShare);
        });
        return result.Task.WaitAsync(cancellation);
    }
}
