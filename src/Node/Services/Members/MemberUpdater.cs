using Google.Protobuf;
using WebEtcd.Node.Consensus;
using WebEtcd.Peers;
using WebEtcd.Raft;
using WebEtcd.Shared.Errors;
using WebEtcd.Shared.Foundation;
using WebEtcd.Shared.Protos;
using WebEtcd.StateMachine.Apply;
using WebEtcd.StateMachine.Membership;
using WebEtcd.Storage;

namespace WebEtcd.Node.Services.Members;

/// <summary>
/// Passes an update of peer URLs to the leader, which alone can tell whether it costs the quorum. Any update of the leader closes the
/// connection of that call, so the caller repeats it until it has an answer or has applied the update. Each call names the caller's applied
/// index, and the leader appends nothing if a change follows that index. So no update is applied twice. Thread-safe.
/// </summary>
internal sealed class MemberUpdater(
    ProposalTracker tracker,
    DriverInbox inbox,
    ConsensusState state,
    ReadIndexCoordinator reads,
    UpdateCheck updates,
    IPeerTransport peers,
    MonotonicClock clock,
    NodeIdentity identity)
{
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(20);

    /// <exception cref="EtcdException">The update is refused, or its outcome is not known in time.</exception>
    public async Task<MemberUpdateResponse> UpdateAsync(MembershipChange change, CancellationToken cancellation)
    {
        // This proposal is never posted. It ends when this member applies the leader's entry, or with the request timeout.
        Proposal own = tracker.RegisterChange(change, ConfChangeType.UpdateNode, cancellation);
        own.TimeoutError = EtcdErrors.ContextDeadlineExceeded;
        Task<ApplyResult> applied = CompletionOf(own);
        using var ended = new CancellationTokenSource();
        try
        {
            Task<ApplyResult?> answered = RepeatAsync(change with { CallerRequestId = own.Id }, own, ended.Token);
            await Task.WhenAny(applied, answered);
            ApplyResult? answer = applied.IsCompleted ? null : await answered;
            if (answer is { Error: null })
            {
                // The caller's next request should see the update. A member that the update has cut off never applies it.
                await Task.WhenAny(applied, Task.Delay(TimeSpan.FromMilliseconds(reads.ElectionTimeoutMs), clock.Time, ended.Token));
            }

            ApplyResult result = tracker.Take(own.Id) is null && answer is not { Error: null } ? await applied : answer!.Value;
            return result.Error is { } error ? throw new EtcdException(error) : (MemberUpdateResponse)result.Response!;
        }
        finally
        {
            tracker.Take(own.Id);
            Cancel(ended);
        }
    }

    /// <summary>Handles an update that a follower has passed to this leader.</summary>
    public async Task<ReadOnlyMemory<byte>> AnswerAsync(ReadOnlyMemory<byte> request, CancellationToken cancellation)
    {
        ApplyResult result = await AppendAsync(MembershipChange.Decode(request.Span), cancellation);
        return result.Error is { } error ? throw new EtcdException(error) : ((MemberUpdateResponse)result.Response!).ToByteArray();
    }

    private static async Task<ApplyResult> CompletionOf(Proposal proposal) => await proposal.Completion;

    /// <summary>Cancels on this thread. This is cheap, because it only stops timers and queues a frame.</summary>
    private static void Cancel(CancellationTokenSource source) => source.Cancel();

    /// <summary>Whether the leader may have appended the update in spite of this error.</summary>
    private static bool IsInconclusive(EtcdError? error) =>
        error == EtcdErrors.TimeoutDueToConnectionLost || error == EtcdErrors.Timeout || error == EtcdErrors.Stopped;

    /// <summary>
    /// Returns the final answer. It is null if the proposal has ended. A refusal says that nothing has
    /// changed, so none is final after a call that was sent and not answered.
    /// </summary>
    private async Task<ApplyResult?> RepeatAsync(MembershipChange change, Proposal own, CancellationToken cancellation)
    {
        ulong? doubtfulFrom = null;
        long? cutOffSinceMs = null;

        // In this order, an awaited proposal proves that no applied entry up to the index has the update.
        for (ulong index = state.AppliedIndex; tracker.IsAwaited(own); index = state.AppliedIndex)
        {
            if (state.SnapshotIndex > doubtfulFrom)
            {
                // The snapshot may have replaced the entry.
                return ApplyResult.Failed(EtcdErrors.Timeout);
            }

            if (state.LeaderId is not 0 and ulong leader)
            {
                own.TimeoutError = EtcdErrors.Timeout;
                (ApplyResult answer, bool isSent) = await AskAsync(leader, change with { CallerIndex = index }, cancellation);
                if (IsInconclusive(answer.Error))
                {
                    doubtfulFrom ??= isSent ? index : null;
                }
                else if (answer.Error == EtcdErrors.NotLeader)
                {
                    cutOffSinceMs = null;
                }
                else if (answer.Error is null || doubtfulFrom is null)
                {
                    return answer;
                }
            }

            // If the leader or this member waits for its restart, no answer can come. This member then judges as the leader would.
            EtcdError? refusal = doubtfulFrom is null ? updates.FindRefusal(change) : null;
            cutOffSinceMs = refusal is null ? null : cutOffSinceMs ?? clock.NowMs;
            if (clock.NowMs - cutOffSinceMs >= reads.ElectionTimeoutMs)
            {
                return ApplyResult.Failed(refusal!);
            }

            await Task.Delay(Pause, clock.Time, cancellation);
        }

        return null;
    }

    private async Task<(ApplyResult Answer, bool IsSent)> AskAsync(ulong leader, MembershipChange change, CancellationToken cancellation)
    {
        if (leader == identity.MemberId)
        {
            return (await AppendAsync(change, cancellation), true);
        }

        PeerAnswer<MemberUpdateResponse> answer = await peers.AskAsync(
            leader, PeerMethod.MemberUpdate, change.Encode(), MemberUpdateResponse.Parser.ParseFrom, Timeout.InfiniteTimeSpan, clock.Time, cancellation);
        return (answer.Error is { } error ? ApplyResult.Failed(error) : ApplyResult.Ok(answer.Value!), !answer.IsUnsent);
    }

    /// <summary>
    /// A voter that is being redialed looks like one that waits for its restart, so a refusal is final only after one election timeout.
    /// <see cref="EtcdErrors.NotLeader"/> means that nothing was appended, and that the caller should ask again.
    /// </summary>
    private async Task<ApplyResult> AppendAsync(MembershipChange change, CancellationToken cancellation)
    {
        long endMs = clock.NowMs + reads.ElectionTimeoutMs;
        while (true)
        {
            bool isLast = clock.NowMs >= endMs;
            if (isLast || updates.FindRefusal(change) is null)
            {
                // The raft thread repeats the check, because another update may come first.
                Proposal proposal = tracker.RegisterChange(change, ConfChangeType.UpdateNode, isForLeaderOnly: true, cancellation);
                inbox.Post(proposal);
                ApplyResult result = await proposal.Completion;
                if (isLast || result.Error is null || result.Error == EtcdErrors.NotLeader || IsInconclusive(result.Error))
                {
                    return result;
                }
            }

            await Task.Delay(Pause, clock.Time, cancellation);
        }
    }
}
