using WebEtcd.Raft;

namespace WebEtcd.Node.Consensus;

/// <summary>
/// Keeps the entries that a follower needs after the snapshot that it is receiving. Otherwise a busy leader would delete these entries before the snapshot has
/// arrived. It would have to send another snapshot, and the follower would never catch up. <see cref="LogTrimmer"/> limits their bytes.
/// Raft thread only.
/// </summary>
internal sealed class SnapshotHolds
{
    /// <summary>Maximum number of entries to keep for a follower. A follower that needs more entries catches up sooner with a new snapshot.</summary>
    private const ulong MaxEntries = 1_000_000;

    /// <summary>How long entries are kept after the transfer ended, so that the follower can install the snapshot and request them.</summary>
    private const long KeepAfterTransferMs = 30_000;

    private readonly Dictionary<ulong, Hold> _holds = [];

    /// <summary>Returns the index of the first entry that must be kept.</summary>
    /// <param name="status">Raft's status. Only a leader has the progress of followers, so other members keep no additional entries.</param>
    /// <param name="defaultFirstIndex">Index of the first entry to keep if no follower receives a snapshot.</param>
    public ulong FirstToKeep(RaftStatus status, ulong defaultFirstIndex, long nowMs)
    {
        foreach (MemberProgress member in status.Progress)
        {
            if (member.State == ProgressState.Snapshot)
            {
                _holds[member.Id] = new Hold(member.PendingSnapshot, nowMs);
            }
        }

        foreach ((ulong id, Hold hold) in _holds)
        {
            if (HasEnded(hold, status.Progress.FirstOrDefault(member => member.Id == id), status.LastIndex, nowMs))
            {
                _holds.Remove(id);
            }
        }

        return _holds.Values.Select(hold => hold.SnapshotIndex + 1).Append(defaultFirstIndex).Min();
    }

    private static bool HasEnded(Hold hold, MemberProgress? member, ulong lastIndex, long nowMs) =>
        member is null
        || member.State == ProgressState.Replicate
        || nowMs - hold.LastTransferMs > KeepAfterTransferMs
        || lastIndex - Math.Min(lastIndex, hold.SnapshotIndex) > MaxEntries;

    private readonly record struct Hold(ulong SnapshotIndex, long LastTransferMs);
}
