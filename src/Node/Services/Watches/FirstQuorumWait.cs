using WebEtcd.Node.Consensus;
using WebEtcd.StateMachine;

namespace WebEtcd.Node.Services.Watches;

/// <summary>
/// Holds new watches while a new cluster waits for its first quorum. No other member could serve them then, and some clients never
/// open a failed watch again. In every other case, the timeout of the <see cref="StateBarrier"/> moves the client to another member.
/// </summary>
/// <param name="reportsLeader">Whether another member is reachable, and knows a leader.</param>
internal sealed class FirstQuorumWait(
    EtcdStateMachine machine, ulong memberId, ConsensusState state, ReadIndexCoordinator reads, Func<ulong, bool> reportsLeader, TimeProvider time)
{
    private static readonly TimeSpan CheckInterval = TimeSpan.FromMilliseconds(250);

    /// <summary>Whether this is an initial member without the cluster's state that sees no leader.</summary>
    public bool IsPending => !state.ClusterState.HasState
        && state.LeaderId == 0
        && IsInitialMember
        && !machine.Membership.OthersThan(memberId).Any(reportsLeader);

    /// <summary>The log begins with one entry for each initial member. An added member gets its row from a later entry.</summary>
    private bool IsInitialMember =>
        machine.Membership.Find(memberId) is not null && machine.AppliedIndex <= (ulong)machine.Membership.Members.Count;

    /// <summary>Waits while <see cref="IsPending"/>. Check the caller afterwards, because the state may still be missing.</summary>
    /// <param name="hasEnded">Whether the member has ended the stream, which ends the wait too.</param>
    public async Task WaitAsync(Func<bool> hasEnded, CancellationToken cancellation)
    {
        // The read round ends the wait without the delay of a check, in which the watch would miss the first writes.
        Task round = reads.AskAsync();
        while (!round.IsCompleted && IsPending && !hasEnded())
        {
            await round.WaitAsync(CheckInterval, time, cancellation).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            cancellation.ThrowIfCancellationRequested();
        }
    }
}
