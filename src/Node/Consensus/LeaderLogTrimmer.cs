using WebEtcd.Raft;

namespace WebEtcd.Node.Consensus;

/// <summary>
/// Drops entries from the memory of a leader as soon as all members have stored them, and does not wait for the next checkpoint. The log on disk keeps them. Only a new
/// member could need them, and gets a snapshot instead. Raft thread only.
/// </summary>
/// <param name="keptEntries">How many of these entries to keep, for the page that shows the log.</param>
internal sealed class LeaderLogTrimmer(MemoryLogStorage log, ulong keptEntries)
{
    private const long MaxKeptBytes = 4 << 20;

    private ulong _lastShared;

    /// <summary>Call this between two steps of the leader. Does nothing on a follower, because only the leader has each member's match index.</summary>
    public void Drop(RaftStatus status)
    {
        if (status.Progress.Count == 0)
        {
            return;
        }

        ulong shared = Math.Min(status.Applied, log.LastIndex);
        foreach (MemberProgress member in status.Progress)
        {
            shared = Math.Min(shared, member.Match);
        }

        if (shared == _lastShared)
        {
            return;
        }

        _lastShared = shared;
        ulong lastDropped = shared;
        long keptBytes = 0;
        while (lastDropped >= log.FirstIndex && shared - lastDropped < keptEntries && (keptBytes += log.PayloadBytes(lastDropped)) <= MaxKeptBytes)
        {
            lastDropped--;
        }

        log.Compact(lastDropped);
    }
}
