using WebEtcd.Node.Consensus;
using WebEtcd.Shared.Errors;
using WebEtcd.Shared.Foundation;
using WebEtcd.Shared.Services;

namespace WebEtcd.Node.Services.Leases;

/// <summary>The rules for repeating an idempotent request that only the leader can answer. While leadership changes, they allow some seconds.</summary>
internal sealed class LeaderRetries(ReadIndexCoordinator reads, MonotonicClock clock)
{
    /// <summary>Enough for a handover. A client that requires a leader then tries another member, while its lease still lasts.</summary>
    public const int MaxAttemptsIfLeaderIsRequired = 20;

    private const int MaxAttempts = 100;
    private static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(50);

    public static int MaxAttemptsOf(CallContext context) => context.RequireLeader ? MaxAttemptsIfLeaderIsRequired : MaxAttempts;

    /// <param name="attempt">The number of the attempt that has failed, from 1.</param>
    public bool MayRetry(int attempt, EtcdError error, CallContext context) =>
        attempt < MaxAttemptsOf(context) && IsLeaderChange(error) && !(context.AcceptsLocalState && reads.IsLeaderLost());

    public Task PauseAsync(CallContext context) => Task.Delay(Interval, clock.Time, context.Cancellation);

    /// <summary>
    /// A timeout is not retried: it means that no quorum confirms the leader. The error makes the client try another member, which may
    /// already have a new leader.
    /// </summary>
    private static bool IsLeaderChange(EtcdError error) =>
        error == EtcdErrors.NotLeader || error == LeaseRenewer.NotPrimary
        || (error.Code == StatusCode.Unavailable && error != EtcdErrors.Stopped && error != EtcdErrors.Timeout);
}
