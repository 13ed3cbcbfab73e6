using WebEtcd.Node.Memory;
using WebEtcd.Shared.Memory;
using WebEtcd.StateMachine;

namespace WebEtcd.Node.Retention;

/// <summary>
/// The default retention: history beyond the last hour stays for as long as it is small.
/// The hour is measured by <see cref="CompactionSchedule"/>, as a duration: no wrong date can shorten it, and nothing is compacted
/// in the first hour of a process. Only a history that would fill the memory goes before its hour. Not thread-safe.
/// </summary>
internal sealed class HistoryRetention(EtcdStateMachine stateMachine, Func<StoreRoom> findRoom, IndexMemory memory)
{
    /// <summary>The revision at which a retention of one hour would have compacted; 0 in the first hour of this process.</summary>
    private long _hourRevision;

    private long _previousHourRevision;

    /// <summary>Whether there is history that a retention of one hour would have dropped.</summary>
    public bool HasLongHistory => _hourRevision > CompactedRevision;

    private long CompactedRevision => Math.Max(1, stateMachine.Kv.CompactedRevision);

    /// <summary>Records that history up to this revision is older than an hour.</summary>
    public void Release(long revision) => (_previousHourRevision, _hourRevision) = (_hourRevision, Math.Max(_hourRevision, revision));

    /// <summary>Returns the compaction that is due now; null for none.</summary>
    public DueCompaction? FindDue()
    {
        long middle = (CompactedRevision + stateMachine.Kv.CurrentRevision + 1) / 2;
        if (middle > CompactedRevision && !stateMachine.Kv.IsCompactionPending && memory.IsHistoryTooLarge)
        {
            return new DueCompaction(
                Math.Max(middle, _hourRevision), "because the history nearly fills the memory; a larger memory limit keeps more of it");
        }

        if (!HasLongHistory)
        {
            return null;
        }

        StoreRoom room = findRoom();
        long historyBytes = stateMachine.Kv.HistoryBytes;
        long usedBytes = stateMachine.QuotaUsedBytes;
        long limitBytes = room.HistoryLimitOf(liveBytes: usedBytes - historyBytes);
        DueCompaction? due = null;
        if (historyBytes > 2 * limitBytes || room.IsNearlyFull(usedBytes))
        {
            due = new DueCompaction(_hourRevision, "to keep an hour of history, because the store or its history is large");
        }
        else if (historyBytes > limitBytes)
        {
            due = FindOlderHalf();
        }

        return due?.Revision > CompactedRevision ? due : null;
    }

    private DueCompaction? FindOlderHalf()
    {
        // The size still includes what the last compaction deletes.
        if (stateMachine.Kv.IsCompactionPending)
        {
            return null;
        }

        // A store that needed the previous compaction too is busy: it gets one compaction an hour.
        bool isBusy = _previousHourRevision > 0 && CompactedRevision >= _previousHourRevision;
        long revision = isBusy ? _hourRevision : (CompactedRevision + _hourRevision + 1) / 2;
        return new DueCompaction(revision, "because the history is no longer small");
    }
}

/// <param name="Reason">Ends the log message.</param>
internal sealed record DueCompaction(long Revision, string Reason);

/// <summary>The smallest quota, heap and free disk space among the members: each of them holds the whole history.</summary>
internal sealed record StoreRoom(long QuotaBytes, long HeapBytes, long DiskFreeBytes)
{
    public static readonly StoreRoom Unlimited = new(long.MaxValue, long.MaxValue, long.MaxValue);

    /// <summary>Adds the limits of a member; 0 stands for a limit that is off or unknown.</summary>
    public StoreRoom With(long quotaBytes, long heapBytes, long diskFreeBytes) =>
        new(Lower(QuotaBytes, quotaBytes), Lower(HeapBytes, heapBytes), Lower(DiskFreeBytes, diskFreeBytes));

    /// <summary>History up to this size is small. At worst, for short keys that are deleted, the key index takes twice its size.</summary>
    public long HistoryLimitOf(long liveBytes) =>
        Math.Min(Ceilings.SmallHistory.Of(HeapBytes), Math.Min(QuotaBytes - liveBytes, DiskFreeBytes) / 16);

    /// <summary>True before the warning at 80 % of the quota.</summary>
    public bool IsNearlyFull(long usedBytes) => usedBytes > QuotaBytes / 4 * 3;

    private static long Lower(long known, long added) => added > 0 ? Math.Min(known, added) : known;
}
