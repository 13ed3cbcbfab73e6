namespace WebEtcd.Raft;

/// <summary>Role of a member.</summary>
public enum RaftRole
{
    Follower = 0,
    Candidate = 1,
    Leader = 2,
    PreCandidate = 3,
}

/// <summary>The part of a member's state that is not stored: its role and the known leader.</summary>
/// <param name="Leader">Member id of the leader; 0 if unknown.</param>
public readonly record struct SoftState(ulong Leader, RaftRole Role);

/// <summary>A confirmed read. It may be served after all entries up to <paramref name="Index"/> are applied.</summary>
/// <param name="Index">Commit index when the request arrived.</param>
/// <param name="RequestContext">The context that was given to <see cref="RaftNode.ReadIndex"/>.</param>
public readonly record struct ReadState(ulong Index, ReadOnlyMemory<byte> RequestContext);

/// <summary>
/// Work that a <see cref="RaftNode"/> hands to its owner, to be done in this order: store <see cref="Snapshot"/>,
/// <see cref="Entries"/> and <see cref="HardState"/>; send <see cref="ImmediateMessages"/>; apply
/// <see cref="CommittedEntries"/>; advance.
/// </summary>
/// <remarks>
/// "Store" means to queue for the disk; <see cref="RaftConfig.Log"/> already has the snapshot and the entries.
/// The owner applies at once, because committed entries are on the disks of a quorum. Only
/// <see cref="MessagesAfterSync"/> wait for this member's disk.
/// </remarks>
public sealed class Ready
{
    /// <summary>Null if the soft state has not changed since the last Ready.</summary>
    public SoftState? SoftState { get; init; }

    /// <summary>Null if the hard state has not changed since the last Ready.</summary>
    public HardState? HardState { get; init; }

    public IReadOnlyList<ReadState> ReadStates { get; init; } = [];

    /// <summary>
    /// Entries to store. The first entry may replace a stored entry: then truncate the
    /// stored log before that index.
    /// </summary>
    public IReadOnlyList<Entry> Entries { get; init; } = [];

    /// <summary>A snapshot from the leader, to be stored and applied; null if the leader sent no snapshot.</summary>
    public Snapshot? Snapshot { get; init; }

    /// <summary>Entries to apply, in order. Each entry is handed out once, without gaps.</summary>
    public IReadOnlyList<Entry> CommittedEntries { get; init; } = [];

    /// <summary>
    /// The messages that may leave before this Ready is stored. They include a leader's appends, so that followers
    /// write at the same time as the leader.
    /// </summary>
    public IReadOnlyList<Message> ImmediateMessages { get; init; } = [];

    /// <summary>The messages that may leave only when this Ready and all earlier ones are synced.</summary>
    public IReadOnlyList<Message> MessagesAfterSync { get; init; } = [];

    /// <summary>
    /// True when entries, term or vote have changed. Raft stays safe if a crash loses a new commit index alone.
    /// </summary>
    public bool MustSync { get; init; }
}
