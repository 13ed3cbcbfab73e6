namespace WebEtcd.Raft;

/// <summary>How a leader sends its log to a follower.</summary>
public enum ProgressState
{
    /// <summary>One append at a time, to find the last index at which the logs agree.</summary>
    Probe = 0,
    /// <summary>Appends without waiting for responses.</summary>
    Replicate = 1,
    /// <summary>A snapshot, because the leader's log no longer has the entries that the follower needs.</summary>
    Snapshot = 2,
}

/// <summary>A leader's view of one member.</summary>
/// <param name="Match">Highest index that the member has stored.</param>
/// <param name="Next">Index of the next entry to send.</param>
/// <param name="RecentActive">Whether the member has answered since the quorum check before the last one.</param>
/// <param name="Inflight">Number of unanswered append messages to the member.</param>
public sealed record MemberProgress(ulong Id, ProgressState State, ulong Match, ulong Next, bool IsLearner, bool RecentActive, int Inflight)
{
    /// <summary>True while no append may be sent: a probe is in flight, the window is full, or a snapshot is being sent.</summary>
    public bool IsPaused { get; init; }

    /// <summary>Index of the snapshot that is being sent; 0 while no snapshot is sent.</summary>
    public ulong PendingSnapshot { get; init; }
}

/// <summary>A copy of a member's state.</summary>
/// <param name="Progress">The progress of all members; empty if this member is not the leader.</param>
public sealed record RaftStatus(
    ulong Id,
    HardState HardState,
    SoftState SoftState,
    ulong Applied,
    ulong LastIndex,
    ulong LeadTransferee,
    ConfState ConfState,
    IReadOnlyList<MemberProgress> Progress)
{
    /// <summary>Term of the entry at <see cref="LastIndex"/>.</summary>
    public ulong LastTerm { get; init; }

    /// <summary>Votes that this candidate or pre-candidate has received; true means granted. Empty in other roles.</summary>
    public IReadOnlyDictionary<ulong, bool> Votes { get; init; } = EmptyVotes;

    /// <summary>Ticks since the last message from a leader, or since this member last campaigned or voted. Not used while it leads.</summary>
    public int SilentTicks { get; init; }

    /// <summary>Value of <see cref="SilentTicks"/> at which this member starts an election; 0 if it leads or cannot start one.</summary>
    public int ElectionTimeoutTicks { get; init; }

    internal static readonly IReadOnlyDictionary<ulong, bool> EmptyVotes = new Dictionary<ulong, bool>();
}
