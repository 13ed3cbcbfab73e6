using Google.Protobuf.Collections;
using WebEtcd.Raft;
using WebEtcd.Shared.Foundation;
using WebEtcd.Shared.Protos;
using WebEtcd.StateMachine.Lease;

namespace WebEtcd.Node.Consensus;

/// <summary>
/// Checks the leader's expiries and checkpoints of leases again at the moment when they are appended. Since they were proposed, the lease may
/// have been renewed or replaced, or the term may have changed. Members of all releases apply such entries unchecked. Raft thread only.
/// </summary>
internal sealed class LeaseDecisions(Lessor lessor, LessorLeadership leadership, ReusedLeaseIds reusedIds, MonotonicClock clock)
{
    public static bool IsDecision(Proposal proposal) =>
        proposal is { IsForLeaderOnly: true, Request: { LeaseRevoke: not null } or { LeaseCheckpoint: not null } };

    public bool MayDecide(RaftNode node) => leadership.IsPrimaryIn(node.HardState.Term);

    /// <summary>Whether the proposal may be appended next. Removes outdated checkpoints from it.</summary>
    /// <param name="maxIndex">The entry gets this log index or a lower one.</param>
    public bool Admit(Proposal proposal, ulong maxIndex)
    {
        // The log is asked before the lessor, because the apply thread moves entries from the first to the second.
        if (proposal.Request.LeaseRevoke is { } expiry)
        {
            return !reusedIds.Contains(expiry.ID) && lessor.AdmitExpiry(expiry.ID);
        }

        long nowMs = clock.NowMs;
        RepeatedField<LeaseCheckpoint> proposed = proposal.Request.LeaseCheckpoint.Checkpoints;
        List<LeaseCheckpoint> admitted = [.. proposed.Where(checkpoint => Admit(checkpoint, maxIndex, nowMs))];
        if (admitted.Count < proposed.Count)
        {
            proposed.Clear();
            proposed.AddRange(admitted);
            proposal.EncodeAgain();
        }

        return admitted.Count > 0;
    }

    /// <summary>A clearing is always safe, because it only lengthens a lease.</summary>
    private bool Admit(LeaseCheckpoint checkpoint, ulong maxIndex, long nowMs) => checkpoint.RemainingTTL == 0
        || (!reusedIds.Contains(checkpoint.ID) && lessor.AdmitCheckpoint(checkpoint.ID, checkpoint.RemainingTTL, maxIndex, nowMs));
}
