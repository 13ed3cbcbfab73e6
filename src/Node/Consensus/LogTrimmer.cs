using WebEtcd.Raft;
using WebEtcd.Shared.Memory;

namespace WebEtcd.Node.Consensus;

/// <summary>
/// Drops entries from memory before a checkpoint allows it. The log on disk keeps them. A member that needs them gets a snapshot instead.
/// Raft thread only.
/// </summary>
/// <param name="keptEntries">How many entries to keep although all members have them, for the page that shows the log.</param>
internal sealed class LogTrimmer(EntryStore log, MemoryShare share, ulong keptEntries)
{
    private const long MaxKeptBytes = 4 << 20;

    private ulong _lastShared;

    /// <summary>Drops the oldest applied entries if the log is larger than its share, whichever follower still needs them.</summary>
    public void DropBeyondShare(ulong appliedIndex)
    {
        if (log.Bytes > share.LimitBytes)
        {
            // Frees an eighth at once, because each removal moves the list of entries.
            log.DropToFit(share.LimitBytes / 8 * 7, appliedIndex);
        }

        share.Report(log.Bytes);
    }

    /// <summary>Drops the entries that all members have stored. Does nothing on a follower, which lacks their match indexes.</summary>
    public void DropReplicated(RaftStatus status)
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

        log.DropThrough(lastDropped);
    }
}
