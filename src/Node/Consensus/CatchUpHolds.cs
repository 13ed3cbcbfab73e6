using WebEtcd.Raft;

namespace WebEtcd.Node.Consensus;

/// <summary>
/// Keeps the entries that a follower needs while it receives a snapshot, or is behind and confirms entries. Otherwise a
/// busy leader would drop them at its next checkpoint, and the follower would get one snapshot after another.
/// <see cref="LogTrimmer"/> limits their bytes. Raft thread only.
/// </summary>
internal sealed class CatchUpHolds
{
    /// <summary>A follower that needs more entries catches up sooner with a new snapshot.</summary>
    private const ulong MaxEntries = 1_000_000;

    /// <summary>How long a hold lasts without progress. The follower may be installing its snapshot, or reconnecting.</summary>
    private const long MaxIdleMs = 30_000;

    private readonly Dictionary<ulong, Hold> _holds = [];
    private RaftStatus? _previous;

    /// <summary>Call at each tick. Only a leader has the progress of followers, so other members hold nothing.</summary>
    public void Observe(RaftStatus status, long nowMs)
    {
        foreach (MemberProgress member in status.Progress)
        {
            if (member.State == ProgressState.Snapshot)
            {
                _holds[member.Id] = new Hold(member.PendingSnapshot, nowMs);
            }
            else if (member.Id == status.Id || member.Match >= _previous?.HardState.Commit)
            {
                _holds.Remove(member.Id);
            }
            else if (member.Match > Find(_previous, member.Id)?.Match)
            {
                _holds[member.Id] = new Hold(member.Match, nowMs);
            }
        }

        foreach ((ulong id, Hold hold) in _holds)
        {
            if (Find(status, id) is null || nowMs - hold.ProgressMs > MaxIdleMs || status.LastIndex > hold.After + MaxEntries)
            {
                _holds.Remove(id);
            }
        }

        _previous = status;
    }

    /// <summary>Returns the index of the first entry that must be kept.</summary>
    /// <param name="defaultFirstIndex">Index of the first entry to keep if no follower catches up.</param>
    public ulong FirstToKeep(RaftStatus status, ulong defaultFirstIndex, long nowMs)
    {
        Observe(status, nowMs);
        return _holds.Values.Select(hold => hold.After + 1).Append(defaultFirstIndex).Min();
    }

    private static MemberProgress? Find(RaftStatus? status, ulong id) => status?.Progress.FirstOrDefault(member => member.Id == id);

    /// <param name="After">The last index that the follower has, or gets with its snapshot.</param>
    private readonly record struct Hold(ulong After, long ProgressMs);
}
