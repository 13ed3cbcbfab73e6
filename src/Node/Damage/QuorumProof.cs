using WebEtcd.Node.Consensus;
using WebEtcd.Shared.Copies;
using WebEtcd.Shared.Foundation;

namespace WebEtcd.Node.Damage;

/// <summary>
/// Asks a quorum to confirm this member's leader, without a write. Members whose disks hang still confirm reads, so the entries that
/// are in the log must be committed too. It waits for neither the disk nor the raft thread. Thread-safe.
/// </summary>
internal sealed class QuorumProof(ConsensusState consensus, ReadIndexCoordinator reads, MonotonicClock clock)
{
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(10);

    private ulong LastIndex => consensus.DurableIndex + consensus.UnsyncedEntries;

    public async Task<bool> ConfirmAsync(CancellationToken cancellation)
    {
        if (consensus.LeaderId == 0 || consensus.Pulse != Pulse.Working)
        {
            return false;
        }

        long deadlineMs = clock.NowMs + (long)MemberState.ConfirmationTime.TotalMilliseconds;
        ulong awaitedIndex = LastIndex;
        Task read = reads.AskAsync();

        // A new leader may shorten the log.
        while (!read.IsCompletedSuccessfully || consensus.CommitIndex < Math.Min(awaitedIndex, LastIndex))
        {
            if (read.Exception is not null || consensus.IsDiverged || clock.NowMs >= deadlineMs)
            {
                return false;
            }

            await Task.Delay(PollInterval, clock.Time, cancellation);
        }

        return true;
    }
}
