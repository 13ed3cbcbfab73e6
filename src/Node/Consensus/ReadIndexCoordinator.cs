using System.Buffers.Binary;
using System.Diagnostics;
using WebEtcd.Raft;
using WebEtcd.Shared.Errors;
using WebEtcd.Shared.Foundation;
using WebEtcd.Shared.Services;

namespace WebEtcd.Node.Consensus;

/// <summary>
/// Makes reads linearizable. One ReadIndex request serves all callers that wait when it is sent, and several such rounds can be open.
/// If there is no response, because there is no leader or the leader has changed, the newest request is repeated. Callers wait until they
/// cancel or the request timeout passes.
/// </summary>
/// <param name="firstContext">
/// The number before that of the first ReadIndex request. It must differ for every start of every member, so that a late response to a request from before a
/// restart does not match a new request.
/// </param>
/// <param name="isSingleThreaded">Whether callers continue on the thread that completes their wait, and not on the thread pool. For simulations.</param>
internal sealed class ReadIndexCoordinator(
    DriverInbox inbox, ConsensusState state, MonotonicClock clock, long timeoutMs, ulong firstContext, bool isSingleThreaded)
{
    private const long RetryMs = 500;

    /// <summary>Number of completed rounds whose times are kept to explain slow reads. Overlapping rounds fill it in ten seconds.</summary>
    private const int RoundsKept = 2048;

    // How often a caller that accepts a stale read checks whether there is still a leader.
    private static readonly TimeSpan LeaderCheckInterval = TimeSpan.FromMilliseconds(50);

    private readonly Lock _gate = new();
    private readonly List<ReadRound> _openRounds = [];
    private readonly Queue<(ulong Index, ReadRound Round)> _confirmedRounds = [];
    private readonly RecentItems<ReadRoundTimes> _lastRounds = new(RoundsKept);
    private ReadRound _nextRound = new(isSingleThreaded);
    private long _dueMs = long.MaxValue;
    private ulong _lastContext = firstContext;
    private long _repeatedMs;
    private (ulong Index, ReadRound? Round) _lastApplyWait;
    private volatile EtcdError? _closeError;
    private volatile LeaderProof? _leaderProof;
    private long _timedOutCount;
    private long _repeatedCount;

    /// <summary>Number of reads that got no confirmation within the request timeout.</summary>
    public long TimedOut => Volatile.Read(ref _timedOutCount);

    /// <summary>True if no leader is known or the connection to it is broken.</summary>
    public required Func<bool> IsLeaderLost { get; init; }

    /// <summary>Learns of a leader that lacks committed entries. Null where there are no other members.</summary>
    public required Divergence? Divergence { get; init; }

    public required ReadRules Rules { get; init; }

    /// <summary>When <see cref="BeginRoundIfDue"/> must be called, in milliseconds of the monotonic clock.</summary>
    public long DueMs => Volatile.Read(ref _dueMs);

    /// <summary>Milliseconds without a message from the leader until a follower starts an election.</summary>
    public required long ElectionTimeoutMs { get; init; }

    /// <summary>Number of ReadIndex requests that were repeated because there was no response in time.</summary>
    public long Repeated => Volatile.Read(ref _repeatedCount);

    /// <inheritdoc cref="ConsensusState.RequireServing"/>
    public void RequireServing(CallContext context) => state.RequireServing(context);

    /// <summary>Waits until all writes that were acknowledged before the call are applied here.</summary>
    /// <exception cref="EtcdException">There was no confirmation within the request timeout, or the node is stopping.</exception>
    public ValueTask WaitAsync(CancellationToken cancellation)
    {
        Task confirmed = AskAsync();
        return confirmed.IsCompletedSuccessfully ? ValueTask.CompletedTask : new ValueTask(WaitWithTimeoutAsync(confirmed, timeoutMs, cancellation));
    }

    /// <summary>
    /// Like <see cref="WaitAsync(CancellationToken)"/>. If the caller accepts local state, it also returns when no leader can be reached; the read may then be
    /// stale.
    /// </summary>
    /// <exception cref="EtcdException">There was no confirmation within the request timeout, or the node is stopping.</exception>
    public ValueTask WaitAsync(CallContext context)
    {
        if (!context.AcceptsLocalState)
        {
            RequireServing(context);
            return WaitAsync(context.Cancellation);
        }

        return WaitWhileLeaderExistsAsync(context.Cancellation);
    }

    /// <summary>Like <see cref="WaitAsync(CancellationToken)"/>, but it also returns when no leader can be reached.</summary>
    /// <exception cref="EtcdException">There was no confirmation within the request timeout, or the node is stopping.</exception>
    public ValueTask WaitWhileLeaderExistsAsync(CancellationToken cancellation)
    {
        Task confirmed = AskAsync();
        return confirmed.IsCompletedSuccessfully ? ValueTask.CompletedTask : new ValueTask(WaitWhileLeaderExistsAsync(confirmed, cancellation));
    }

    /// <summary>
    /// Like <see cref="WaitAsync(CallContext)"/>, for decisions that local state cannot support. A caller that accepts local state is refused
    /// while there is no leader, because pages do not wait for one.
    /// </summary>
    /// <exception cref="EtcdException">There is no leader, there was no confirmation within the request timeout, or the node is stopping.</exception>
    public ValueTask ConfirmAsync(CallContext context) => context.AcceptsLocalState && IsLeaderLost()
        ? throw new EtcdException(EtcdErrors.NoLeader)
        : WaitAsync(context.Cancellation);

    /// <summary>
    /// For lease renewals on the leader: waits until a quorum has confirmed this leader and all committed entries are applied. Unlike a read, a renewal may use
    /// a confirmation that is up to half an election timeout old: a later leader restarts the time of every lease and adds an election timeout, so no lease
    /// renewed in that time expires too early. Thousands of renewals a second thus need two confirmations a second.
    /// </summary>
    /// <param name="acceptsRecentProof">False to wait for a new confirmation, as a read does.</param>
    /// <exception cref="EtcdException">There was no confirmation within three election timeouts, after which another member probably leads; or the node is stopping.</exception>
    public ValueTask WaitAsLeaderAsync(bool acceptsRecentProof, CancellationToken cancellation)
    {
        bool hasProof = acceptsRecentProof && _closeError is null && !state.SoleVoter.IsValid && HasRecentLeaderProof();
        Task confirmed = hasProof ? WhenAppliedAsync(state.CommitIndex) : AskAsync();
        return confirmed.IsCompletedSuccessfully
            ? ValueTask.CompletedTask
            : new ValueTask(WaitWithTimeoutAsync(confirmed, Math.Min(timeoutMs, 3 * ElectionTimeoutMs), cancellation));
    }

    /// <summary>Waits at most one election timeout, also without a leader. Returns whether this member has caught up.</summary>
    public async ValueTask<bool> TryCatchUpAsync(CancellationToken cancellation)
    {
        try
        {
            await AskAsync().WaitAsync(TimeSpan.FromMilliseconds(ElectionTimeoutMs), clock.Time, cancellation);
            return true;
        }
        catch (TimeoutException)
        {
            return false;
        }
    }

    /// <summary>Like <see cref="WaitAsync(CancellationToken)"/>, without a timeout.</summary>
    public Task AskAsync()
    {
        if (_closeError is null && state.SoleVoter.IsValid)
        {
            state.ClusterState.OnReadRound();
            return Task.CompletedTask;
        }

        lock (_gate)
        {
            if (_closeError is { } closeError)
            {
                return Task.FromException(new EtcdException(closeError));
            }

            ReadRound round = _nextRound;
            state.Trace?.OnReadJoined(round);
            if (!round.HasWaiters)
            {
                // The raft thread begins this round if it is too early now.
                round.HasWaiters = true;
                BeginNextRoundIfDueLocked();
            }

            return round.Completion.Task;
        }
    }

    /// <summary>Returns the times of the round that served a read which began at this timestamp; null if they are no longer kept, or if the read needed no round.</summary>
    public ReadRoundTimes? FindRound(long readStartedAt)
    {
        lock (_gate)
        {
            // A round serves only reads that began before its request.
            ReadRoundTimes? round = null;
            for (int age = 0; age < _lastRounds.Count && _lastRounds[age].RequestedAt >= readStartedAt; age++)
            {
                round = _lastRounds[age];
            }

            return round;
        }
    }

    /// <summary>Handles confirmed reads. Raft thread only.</summary>
    public void OnReadStates(IReadOnlyList<ReadState> reads)
    {
        if (reads.Count == 0)
        {
            return;
        }

        lock (_gate)
        {
            foreach (ReadState read in reads)
            {
                if (ContextOf(read) is { } context && Rules.Confirm(context, _openRounds) is { } confirmation && IsOfOwnHistory(read, confirmation))
                {
                    ConfirmLocked(confirmation, read.Index);
                }
            }

            BeginNextRoundIfDueLocked();
        }

        OnApplied(state.AppliedIndex);
    }

    /// <summary>Begins a round for the reads that came too soon after the last one. Raft thread only.</summary>
    public void BeginRoundIfDue()
    {
        if (clock.NowMs >= DueMs)
        {
            lock (_gate)
            {
                BeginNextRoundIfDueLocked();
            }
        }
    }

    /// <summary>Call after each applied batch.</summary>
    public void OnApplied(ulong appliedIndex)
    {
        lock (_gate)
        {
            bool wasFull = _confirmedRounds.Count >= ReadRules.MaxUnappliedRounds;
            while (_confirmedRounds.TryPeek(out (ulong Index, ReadRound Round) first) && first.Index <= appliedIndex)
            {
                _confirmedRounds.Dequeue();
                if (first.Round.RequestedAt > 0)
                {
                    _lastRounds.Add(new ReadRoundTimes(first.Round.RequestedAt, first.Round.LeaderChangedAt, first.Round.ConfirmedAt, Stopwatch.GetTimestamp()));
                }

                state.ClusterState.OnReadRound();
                state.Trace?.OnReadReleased(first.Round, first.Index);
                first.Round.Completion.TrySetResult();
            }

            if (wasFull)
            {
                BeginNextRoundIfDueLocked();
            }
        }
    }

    /// <summary>Repeats the newest request while the oldest round has no response. Called on each tick by the raft thread.</summary>
    public void Retry()
    {
        lock (_gate)
        {
            if (_openRounds.Count > 0 && clock.NowMs - Math.Max(_openRounds[0].BeganMs, _repeatedMs) >= RetryMs)
            {
                _repeatedMs = clock.NowMs;
                _repeatedCount++;
                SendRequestLocked();
            }
        }
    }

    /// <summary>Repeats the newest request at once. Call when the leader or the term has changed. Raft thread only.</summary>
    public void RepeatRequest()
    {
        lock (_gate)
        {
            if (_openRounds.Count > 0)
            {
                _repeatedMs = clock.NowMs;
                long changedAt = Stopwatch.GetTimestamp();
                _openRounds.ForEach(round => round.LeaderChangedAt = changedAt);
                SendRequestLocked();
            }
        }
    }

    /// <summary>Ends the wait of all callers with this error, and rejects new calls with it.</summary>
    public void Close(EtcdError error)
    {
        lock (_gate)
        {
            _closeError = error;
            _nextRound.Fail(error);
            _openRounds.ForEach(round => round.Fail(error));
            foreach ((_, ReadRound round) in _confirmedRounds)
            {
                round.Fail(error);
            }
        }
    }

    private static ulong? ContextOf(ReadState read) =>
        read.RequestContext.Length == sizeof(ulong) ? BinaryPrimitives.ReadUInt64LittleEndian(read.RequestContext.Span) : null;

    /// <summary>When a leader gets a request, it has committed all that any member knew as committed before. Late responses change nothing about that.</summary>
    private bool IsOfOwnHistory(ReadState read, ReadConfirmation confirmation)
    {
        if (read.Index < confirmation.CommittedBefore)
        {
            Divergence?.Declare(DivergenceProof.ReadIndex, $"it has committed {confirmation.CommittedBefore} entries, and its leader only {read.Index}");
        }

        return !state.IsDiverged;
    }

    private void ConfirmLocked(ReadConfirmation confirmation, ulong index)
    {
        if (confirmation.Proof is { } proof && IsLeaderInTerm(proof.Term))
        {
            _leaderProof = proof;
        }

        long confirmedAt = Stopwatch.GetTimestamp();
        for (int i = 0; i < confirmation.Rounds; i++)
        {
            _openRounds[i].ConfirmedAt = confirmedAt;
            _confirmedRounds.Enqueue((index, _openRounds[i]));
        }

        _openRounds.RemoveRange(0, confirmation.Rounds);
    }

    private bool IsLeaderInTerm(ulong term) => state.Role == RaftRole.Leader && state.Term == term;

    private bool HasRecentLeaderProof() =>
        _leaderProof is { } proof && clock.NowMs - proof.RequestSentMs <= ElectionTimeoutMs / 2 && IsLeaderInTerm(proof.Term);

    private Task WhenAppliedAsync(ulong index)
    {
        if (state.AppliedIndex >= index)
        {
            return Task.CompletedTask;
        }

        ReadRound round;
        lock (_gate)
        {
            if (_closeError is { } closeError)
            {
                return Task.FromException(new EtcdException(closeError));
            }

            // A burst of renewals shares one round. Too many unapplied rounds would hold back reads.
            if (_lastApplyWait.Round is { } shared && _lastApplyWait.Index == index)
            {
                return shared.Completion.Task;
            }

            round = new ReadRound(isSingleThreaded) { HasWaiters = true };
            _lastApplyWait = (index, round);
            _confirmedRounds.Enqueue((index, round));
        }

        // The entry may have been applied before the round was queued.
        OnApplied(state.AppliedIndex);
        return round.Completion.Task;
    }

    private async Task WaitWithTimeoutAsync(Task confirmed, long waitLimitMs, CancellationToken cancellation)
    {
        try
        {
            await confirmed.WaitAsync(TimeSpan.FromMilliseconds(waitLimitMs), clock.Time, cancellation);
        }
        catch (TimeoutException)
        {
            Interlocked.Increment(ref _timedOutCount);
            throw new EtcdException(EtcdErrors.Timeout);
        }
    }

    private async Task WaitWhileLeaderExistsAsync(Task confirmed, CancellationToken cancellation)
    {
        long deadlineMs = clock.NowMs + timeoutMs;
        while (!IsLeaderLost())
        {
            try
            {
                await confirmed.WaitAsync(LeaderCheckInterval, clock.Time, cancellation);
                return;
            }
            catch (TimeoutException) when (clock.NowMs < deadlineMs || IsLeaderLost())
            {
                // Check again whether there is a leader.
            }
            catch (TimeoutException)
            {
                Interlocked.Increment(ref _timedOutCount);
                throw new EtcdException(EtcdErrors.Timeout);
            }
        }
    }

    private void BeginNextRoundIfDueLocked()
    {
        long nowMs = clock.NowMs;
        bool begins = _nextRound.HasWaiters && nowMs >= ReadRules.NextRoundMs(_openRounds, _confirmedRounds.Count);
        if (begins)
        {
            ReadRound round = _nextRound;
            _nextRound = new ReadRound(isSingleThreaded);
            round.BeganMs = nowMs;
            round.CommittedBefore = Math.Max(state.CommitIndex, state.AppliedIndex);
            round.RequestedAt = Stopwatch.GetTimestamp();
            _openRounds.Add(round);
        }

        // Set before the request wakes the raft thread, and also while no read waits: a read that comes too soon does not wake that thread.
        long nextMs = ReadRules.NextRoundMs(_openRounds, _confirmedRounds.Count);
        Volatile.Write(ref _dueMs, nextMs > nowMs ? nextMs : long.MaxValue);
        if (begins)
        {
            SendRequestLocked();
        }
    }

    /// <summary>Sends a request for the newest round. Its answer confirms the others too.</summary>
    private void SendRequestLocked()
    {
        ReadRound round = _openRounds[^1];
        round.LastContext = ++_lastContext;
        round.Requests++;
        round.Proof = state.Role == RaftRole.Leader ? new LeaderProof(state.Term, clock.NowMs) : null;
        byte[] context = new byte[sizeof(ulong)];
        BinaryPrimitives.WriteUInt64LittleEndian(context, round.LastContext);
        inbox.PostRead(context);
    }
}
