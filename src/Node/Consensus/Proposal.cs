using System.Diagnostics;
using System.Threading.Tasks.Sources;
using WebEtcd.Raft;
using WebEtcd.Shared.Errors;
using WebEtcd.Shared.Protos;
using WebEtcd.StateMachine.Apply;

namespace WebEtcd.Node.Consensus;

/// <summary>
/// A request that goes through the log, and the task with which the caller awaits the result. The proposal is completed once: by the apply loop, by the sweep
/// after its deadline or the client's cancellation, or at shutdown. To ensure this, <see cref="ProposalTracker"/> hands out each proposal only once.
/// </summary>
internal sealed class Proposal(ulong id, InternalRaftRequest request, byte[] payload, long deadlineMs, CancellationToken cancellation)
    : IValueTaskSource<ApplyResult>
{
    // The caller must not continue on the thread that applies entries.
    private ManualResetValueTaskSourceCore<ApplyResult> _completion = new() { RunContinuationsAsynchronously = true };
    private EtcdError _timeoutError = EtcdErrors.Timeout;

    public ulong Id { get; } = id;

    public InternalRaftRequest Request { get; } = request;

    public byte[] Payload { get; private set; } = payload;

    /// <summary>
    /// The term in which the request was proposed, and the only term in which its entry can be appended; 0 until it is proposed. Raft thread only.
    /// </summary>
    public ulong Term { get; set; }

    /// <summary>True if a snapshot may have replaced the entry: then it is unknown whether the request was applied. Raft thread only.</summary>
    public bool IsOutcomeUnknown { get; set; }

    /// <summary><see cref="Stopwatch"/> timestamps of the way through the log, for <see cref="WriteTrace"/>; 0 until the step is reached.</summary>
    public long RegisteredAt { get; } = Stopwatch.GetTimestamp();

    /// <summary>Since when the limit of a folder delayed the request; 0 if none did.</summary>
    public long DelayedSince { get; set; }

    /// <summary>Since when the request waited for its turn among the clients; 0 if it did not.</summary>
    public long QueuedSince { get; set; }

    /// <summary>When the request began its first wait.</summary>
    public long ArrivedAt => DelayedSince > 0 ? DelayedSince : QueuedSince > 0 ? QueuedSince : RegisteredAt;

    /// <summary>Since when the request waits for a leader; 0 if it was proposed at once.</summary>
    public long WaitingSince { get; set; }

    public long ProposedAt { get; set; }

    /// <summary>The leader that the request was proposed to. Another member may lead when it is applied.</summary>
    public ulong LeaderId { get; set; }

    public long ApplyStartedAt { get; private set; }

    public long AppliedAt { get; private set; }

    /// <summary>Index of the applied entry; 0 until it is applied.</summary>
    public ulong AppliedIndex { get; private set; }

    /// <summary>Whether the leader sets the time of the request.</summary>
    public bool HasTime { get; } = request.TimeMs != 0;

    /// <summary>When the caller's wait ends, in milliseconds of the monotonic clock. The request may still be applied later.</summary>
    public long DeadlineMs { get; } = deadlineMs;

    /// <summary>Whether the request takes only microseconds to apply; see <see cref="EntryCost"/>.</summary>
    public bool IsCheap { get; } = EntryCost.IsCheap(request, payload.Length);

    public CancellationToken Cancellation { get; } = cancellation;

    /// <summary>The membership change, whose entry has another format; null if this proposal is a request.</summary>
    public ConfChange? Change { get; init; }

    /// <summary>
    /// Whether only this member may append the request, as the leader: then it is never forwarded. For decisions that each leader must make itself, such as
    /// that a lease has expired.
    /// </summary>
    public bool IsForLeaderOnly { get; init; }

    /// <summary>The error that the caller gets if the deadline passes.</summary>
    public EtcdError TimeoutError { get => Volatile.Read(ref _timeoutError); set => Volatile.Write(ref _timeoutError, value); }

    public ValueTask<ApplyResult> Completion => new(this, _completion.Version);

    /// <summary>
    /// Prepares the request to be proposed again after its entry can no longer be appended. Copies the bytes, because the time is set in place and messages to
    /// slow members may still refer to the old bytes.
    /// </summary>
    public void PrepareRetry()
    {
        Term = 0;
        WaitingSince = WaitingSince > 0 ? WaitingSince : ProposedAt;
        Payload = [.. Payload];
    }

    /// <summary>Call after a change of <see cref="Request"/>, before it is proposed. Raft thread only.</summary>
    public void EncodeAgain() => Payload = EntryPayload.Encode(Request);

    /// <summary>Call before <see cref="Complete"/>, with timestamps of the begin and the end of applying the entry.</summary>
    public void SetApplied(ulong index, long startedAt, long endedAt)
    {
        AppliedIndex = index;
        ApplyStartedAt = startedAt;
        AppliedAt = endedAt;
    }

    public void Complete(ApplyResult result) => _completion.SetResult(result);

    public void Fail(EtcdError error) => _completion.SetResult(ApplyResult.Failed(error));

    public void Cancel() => _completion.SetException(new OperationCanceledException(Cancellation));

    ApplyResult IValueTaskSource<ApplyResult>.GetResult(short token) => _completion.GetResult(token);

    ValueTaskSourceStatus IValueTaskSource<ApplyResult>.GetStatus(short token) => _completion.GetStatus(token);

    void IValueTaskSource<ApplyResult>.OnCompleted(Action<object?> continuation, object? state, short token, ValueTaskSourceOnCompletedFlags flags) =>
        _completion.OnCompleted(continuation, state, token, flags);
}
