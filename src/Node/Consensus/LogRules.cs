using WebEtcd.Raft;

namespace WebEtcd.Node.Consensus;

/// <summary>Why a member does nothing until its whole log is on its disk.</summary>
internal enum DiskWait
{
    None,

    /// <summary>The term or the vote has changed. The election timer must not run out while this member's vote waits for the disk.</summary>
    Election,

    /// <summary>
    /// A change of the members is committed. A removed member never votes again. So no member may learn of the commit before it is synced:
    /// after a crash, this member would wait for that vote.
    /// </summary>
    Members,

    /// <summary>A snapshot replaces the log.</summary>
    Snapshot,

    /// <summary>No other disk can commit an entry, so there is nothing to do meanwhile.</summary>
    SoleVoter,

    /// <summary>The member is too far ahead of its disk. Its silence lets the others replace it as the leader, and fails its health checks.</summary>
    Limit,
}

/// <summary>
/// What waits for a member's own disk. All else goes on during a sync; see docs/decisions/0027-a-member-runs-ahead-of-its-disk.md.
/// Virtual, so that the simulation can plant a bug in each rule.
/// </summary>
internal class LogRules
{
    /// <summary>How long a member goes on while a batch waits for its disk.</summary>
    public const long MaxLeadMs = 5000;

    /// <summary>How long a new commit index waits for the sync of a later batch, before it gets a sync of its own.</summary>
    public const long MaxCommitDelayMs = 1000;

    /// <summary>Whether a message that Raft has marked as a promise waits until the log is durable as it is now.</summary>
    public virtual bool Holds(Message promise) => true;

    /// <summary>Whether the member waits before it sends or applies anything of a <see cref="Ready"/>.</summary>
    /// <param name="previous">The hard state before it.</param>
    public virtual DiskWait WaitBefore(Ready ready, HardState previous)
    {
        if (ready.Snapshot is not null)
        {
            return DiskWait.Snapshot;
        }

        if (ContainsConfChange(ready.CommittedEntries) || CommitsBacklog(ready))
        {
            return DiskWait.Members;
        }

        return ready.HardState is { } next && (next.Term != previous.Term || next.Vote != previous.Vote) ? DiskWait.Election : DiskWait.None;
    }

    /// <summary>Whether the member waits at the end of a step that leaves batches unsynced.</summary>
    /// <param name="leadMs">The age of the oldest of them.</param>
    public virtual DiskWait WaitAfterStep(bool isSoleVoter, long leadMs, long leadBytes, long maxLeadBytes)
    {
        if (isSoleVoter)
        {
            return DiskWait.SoleVoter;
        }

        return leadMs >= MaxLeadMs || leadBytes > maxLeadBytes ? DiskWait.Limit : DiskWait.None;
    }

    /// <summary>
    /// When the log is flushed for the commit index alone; <see cref="long.MaxValue"/> for never. Nothing waits for that flush. But a member
    /// that restarts without a quorum serves the state at its stored commit index, with the users and rights of that time.
    /// </summary>
    /// <param name="batch">Has entries or a new hard state.</param>
    /// <param name="dueMs">The result for the batch before it, unless that time has come.</param>
    public virtual long CommitFlushDueMs(Ready batch, long dueMs, long nowMs) =>
        batch.MustSync ? long.MaxValue : Math.Min(dueMs, nowMs + MaxCommitDelayMs);

    private static bool ContainsConfChange(IReadOnlyList<Entry> entries)
    {
        for (int i = 0; i < entries.Count; i++)
        {
            if (entries[i].Type != EntryType.Normal)
            {
                return true;
            }
        }

        return false;
    }

    /// <summary>Whether the new commit index covers entries that only a later <see cref="Ready"/> hands over. They may change the membership.</summary>
    private static bool CommitsBacklog(Ready ready) =>
        ready.HardState is { } hardState && ready.CommittedEntries.Count > 0 && ready.CommittedEntries[^1].Index < hardState.Commit;
}
