using WebEtcd.Shared.Errors;

namespace WebEtcd.Node.Consensus;

/// <summary>The reads that share one ReadIndex request and its repetitions. <see cref="ReadIndexCoordinator"/> changes it under its lock.</summary>
internal sealed class ReadRound(bool isSingleThreaded)
{
    public TaskCompletionSource Completion { get; } = new(isSingleThreaded ? TaskCreationOptions.None : TaskCreationOptions.RunContinuationsAsynchronously);

    public bool HasWaiters { get; set; }

    /// <summary>The time of the first request, in milliseconds of the monotonic clock.</summary>
    public long BeganMs { get; set; }

    /// <summary>The commit index of this member before the first request.</summary>
    public ulong CommittedBefore { get; set; }

    public ulong LastContext { get; set; }

    /// <summary>Number of requests that were sent for this round. Their contexts are consecutive, because only the newest round is repeated.</summary>
    public ulong Requests { get; set; }

    /// <summary>What an answer to the last request proves; null if this member was not the leader when it sent that request.</summary>
    public LeaderProof? Proof { get; set; }

    /// <summary>Timestamp of the first request; 0 for waits without a request.</summary>
    public long RequestedAt { get; set; }

    public long LeaderChangedAt { get; set; }

    public long ConfirmedAt { get; set; }

    /// <summary>
    /// The response to any of its requests confirms a round, because all its reads began before the first one. If only the last one counted, a round
    /// would never end while responses take longer than the time between two repetitions.
    /// </summary>
    public bool HasSent(ulong context) => unchecked(LastContext - context) < Requests;

    public void Fail(EtcdError error)
    {
        // Without waiting callers, the exception would never be observed.
        if (HasWaiters)
        {
            Completion.TrySetException(new EtcdException(error));
        }
    }
}

/// <summary>Timestamps of a <see cref="ReadRound"/>.</summary>
/// <param name="LeaderChangedAt">When the request was repeated, because the leader or the term had changed; 0 if it was not.</param>
/// <param name="ConfirmedAt">When the leader had confirmed that it still leads.</param>
/// <param name="AppliedAt">When this member had applied the index of the leader.</param>
internal readonly record struct ReadRoundTimes(long RequestedAt, long LeaderChangedAt, long ConfirmedAt, long AppliedAt);
