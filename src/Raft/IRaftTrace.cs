namespace WebEtcd.Raft;

/// <summary>
/// Receives the events of the protocol as they happen. Called on the raft thread from within a <see cref="RaftNode"/>'s methods: it must return quickly and
/// must not call the node. The events are not durable yet, so use them only for display and logs.
/// </summary>
public interface IRaftTrace
{
    void Happened(in RaftTraceEvent item);
}

/// <summary>An event of the protocol, from the view of one member.</summary>
/// <param name="Term">The term of the event. For a pre-vote, the term that the candidate wants to enter.</param>
public readonly record struct RaftTraceEvent(RaftTraceKind Kind, ulong Term)
{
    /// <summary>The other member of the event (see <see cref="RaftTraceKind"/>); 0 for none.</summary>
    public ulong Member { get; init; }

    public RaftTraceReason Reason { get; init; }

    /// <summary>The member that the reason refers to, for example the leader or the member that got the vote; 0 for none.</summary>
    public ulong ReasonMember { get; init; }

    /// <summary>True for pre-votes: no member has entered the term yet.</summary>
    public bool IsPreVote { get; init; }

    /// <summary>
    /// Campaigns after a timeout: ticks since the leader's last message, or since the last campaign. Granted votes: election timeout of this member, which had not
    /// passed yet.
    /// </summary>
    public int Ticks { get; init; }

    /// <summary>Refused votes: last index in the candidate's log. Changes of progress: last index that the member has stored.</summary>
    public ulong Index { get; init; }

    /// <summary>Refused votes: term of the entry at <see cref="Index"/>.</summary>
    public ulong LogTerm { get; init; }

    /// <summary>Refused votes: last index in this member's log.</summary>
    public ulong OwnIndex { get; init; }

    /// <summary>Refused votes: term of the entry at <see cref="OwnIndex"/>.</summary>
    public ulong OwnLogTerm { get; init; }

    /// <summary>Changes of progress: the old state.</summary>
    public ProgressState Before { get; init; }

    /// <summary>Changes of progress: the new state.</summary>
    public ProgressState After { get; init; }
}

/// <summary>Kind of a <see cref="RaftTraceEvent"/>. "Member" is <see cref="RaftTraceEvent.Member"/>.</summary>
public enum RaftTraceKind
{
    /// <summary>This member requests votes, or pre-votes if <see cref="RaftTraceEvent.IsPreVote"/> is set. Member: the last leader.</summary>
    CampaignStarted,

    /// <summary>This member's campaign ended without making it leader. Member: the sender of the message that ended the campaign, if any.</summary>
    CampaignEnded,

    /// <summary>This member requests the vote of Member.</summary>
    VoteAsked,

    /// <summary>This member votes for Member.</summary>
    VoteGranted,

    /// <summary>This member refuses to vote for Member.</summary>
    VoteRefused,

    /// <summary>Member votes for this candidate.</summary>
    GrantReceived,

    /// <summary>Member refuses to vote for this candidate.</summary>
    RefusalReceived,

    /// <summary>This member entered a term. Member: the sender of the message that caused it, if any.</summary>
    TermStarted,

    /// <summary>Member is the leader; it may be this member.</summary>
    LeaderFound,

    /// <summary>Member is no longer the leader; it may be this member.</summary>
    LeaderLost,

    /// <summary>This member is no longer the leader. Member: the sender of the message that ended the leadership, if any.</summary>
    SteppedDown,

    /// <summary>This leader begins to transfer leadership to Member.</summary>
    TransferStarted,

    /// <summary>This leader stepped down during the transfer to Member.</summary>
    TransferEnded,

    /// <summary>This leader aborted the transfer to Member and stays leader.</summary>
    TransferAborted,

    /// <summary>This leader changed how it sends the log to Member (<see cref="ProgressState"/>).</summary>
    ProgressChanged,
}

/// <summary>
/// Reason of a <see cref="RaftTraceEvent"/>. The enum ClusterEventReason of src/Shared repeats these values, so that Raft needs no reference to that
/// assembly; RaftEventsTests in tests/Node.Tests fails if the two differ.
/// </summary>
public enum RaftTraceReason
{
    None = 0,

    /// <summary>No message from a leader for an election timeout.</summary>
    ElectionTimeout,

    /// <summary>The owner of the node requested the campaign.</summary>
    Requested,

    /// <summary>The leader transfers leadership to the candidate.</summary>
    Transfer,

    PreVoteWon,

    /// <summary>So many members refused their vote that no quorum can grant it.</summary>
    VotesRefused,

    /// <summary>A quorum granted its votes.</summary>
    VotesGranted,

    /// <summary>A message with a higher term arrived.</summary>
    HigherTerm,

    /// <summary>The request has a lower term than this member.</summary>
    LowerTerm,

    /// <summary>A message from the leader of the term arrived.</summary>
    HeardLeader,

    /// <summary>This member has a leader, so it refuses to vote for another candidate.</summary>
    HearsLeader,

    /// <summary>This member has voted for another candidate in this term.</summary>
    VotedForOther,

    /// <summary>The candidate's log is less up to date than this member's log.</summary>
    LogBehind,

    /// <summary>No messages from a quorum for an election timeout.</summary>
    QuorumLost,

    /// <summary>The member was removed, or is no longer a voter.</summary>
    Removed,

    /// <summary>The leadership transfer took longer than an election timeout.</summary>
    TimedOut,

    /// <summary>Another leadership transfer replaced this transfer.</summary>
    Replaced,

    /// <summary>A message to the member was lost.</summary>
    Unreachable,

    /// <summary>The member's log differs from the leader's at the index that was sent.</summary>
    LogMismatch,

    /// <summary>The member has stored the entries that the leader sent.</summary>
    Stored,

    /// <summary>The leader's log no longer has the entries that the member needs.</summary>
    LogCompacted,

    /// <summary>A snapshot reached the member.</summary>
    SnapshotDelivered,

    /// <summary>A snapshot did not reach the member.</summary>
    SnapshotLost,

    /// <summary>The owner has detached the member, because its history is not part of its leader's.</summary>
    Diverged,

    /// <summary>The owner has made the leader resign.</summary>
    Resigned,
}
