namespace WebEtcd.Shared.Observation;

/// <summary>An event on a member.</summary>
/// <param name="Sequence">Increases by one with each event of the reporting member, within its <see cref="Epoch"/>.</param>
/// <param name="MemberId">The reporting member.</param>
/// <param name="At">Time of the event, by the reporting member's clock.</param>
/// <param name="Term">The term of the event. For votes, the requested term; with pre-votes no member has entered it yet.</param>
/// <param name="OtherMemberId">The other member of the event, such as the leader or the candidate; 0 for none.</param>
/// <param name="Text">One sentence for the user. It must not contain secrets or values.</param>
public sealed record ClusterEvent(long Sequence, ulong MemberId, DateTimeOffset At, ulong Term, ClusterEventKind Kind, ulong OtherMemberId, string Text)
{
    /// <summary>
    /// The sequence of the stop that a member adds to its previous run if that was killed. Other members may have more events of that run than its own disk.
    /// </summary>
    public const long KillSequence = 1L << 50;

    /// <summary>A shorter sync of a leader cannot make its followers campaign.</summary>
    private static readonly TimeSpan MinStall = TimeSpan.FromMilliseconds(800);

    /// <summary>Start time of the reporting member in milliseconds since 1970. Sequences restart with each start.</summary>
    public long Epoch { get; init; }

    /// <summary>The reason, for elections.</summary>
    public ClusterEventReason Reason { get; init; }

    /// <summary>The member that the reason refers to, such as the leader or the member in a higher term; 0 for none.</summary>
    public ulong ReasonMemberId { get; init; }

    /// <summary>True for pre-votes, which ask whether an election could be won.</summary>
    public bool IsPreVote { get; init; }

    /// <summary>
    /// For campaigns after a timeout: time without a message from a leader. For granted votes: election timeout of the voter, which had not passed yet; zero in
    /// events of older members. For slow syncs of a leader: their length. Otherwise zero.
    /// </summary>
    public TimeSpan Duration { get; init; }

    /// <summary>Null if the kind and the other fields say all that readers need.</summary>
    public EventDetail? Detail { get; init; }

    /// <summary>The text for users other than root, without the backup location and its errors.</summary>
    public string TextForAll() => Kind switch
    {
        ClusterEventKind.BackupSaved => "Backup saved",
        ClusterEventKind.BackupFailed => "A backup failed",
        _ => Text,
    };

    /// <summary>True for events that explain the history of terms, votes, leaders and available members.</summary>
    public bool IsElection => Kind is >= ClusterEventKind.CampaignStarted and <= ClusterEventKind.TransferAborted
        or ClusterEventKind.NodeStarted or ClusterEventKind.NodeStopping or ClusterEventKind.PeerUnreachable or ClusterEventKind.PeerReachable
        or ClusterEventKind.SlowDiskHandover or ClusterEventKind.DistanceHandover or ClusterEventKind.PeerEnded
        or ClusterEventKind.Resigned;

    public bool IsMembership =>
        Kind is ClusterEventKind.MemberAdded or ClusterEventKind.MemberRemoved or ClusterEventKind.MemberUpdated or ClusterEventKind.MemberPromoted;

    /// <summary>True for the events that make up elections and outages. Members pass these events on, and other events do not evict them.</summary>
    public bool IsHistory => IsElection || IsMembership || (Kind == ClusterEventKind.SlowSync && Duration >= MinStall);

    /// <summary>True for the stop of a killed process. Its time is the last one at which the process is known to have run.</summary>
    public bool IsKill => Sequence == KillSequence;
}

/// <summary>Kinds of events. "The other member" is <see cref="ClusterEvent.OtherMemberId"/>.</summary>
public enum ClusterEventKind
{
    NodeStarted,
    NodeStopping,

    /// <summary>The member requests votes, or pre-votes if <see cref="ClusterEvent.IsPreVote"/> is set. The other member is the last leader.</summary>
    CampaignStarted,

    /// <summary>The member's campaign ended without making it leader.</summary>
    CampaignEnded,

    /// <summary>The member requests the vote of the other member.</summary>
    VoteAsked,

    /// <summary>The member votes for the other member.</summary>
    VoteGranted,

    /// <summary>The member refuses to vote for the other member.</summary>
    VoteRefused,

    /// <summary>The member, a candidate, has received the vote of the other member.</summary>
    GrantReceived,

    /// <summary>The member, a candidate, was refused by the other member.</summary>
    RefusalReceived,

    TermStarted,

    /// <summary>The member recognizes the other member, or itself, as leader.</summary>
    LeaderElected,

    /// <summary>The member no longer recognizes the other member as leader.</summary>
    LeaderLost,

    /// <summary>The member is no longer leader.</summary>
    SteppedDown,
    TransferStarted,
    TransferEnded,
    TransferAborted,

    /// <summary>The leader changed how it sends the log to the other member: by probes, as a stream, or by a snapshot.</summary>
    ProgressChanged,
    SnapshotTaken,
    SnapshotSent,
    SnapshotInstalled,
    SegmentCut,
    SegmentRecycled,
    CheckpointTaken,
    Compaction,
    AlarmRaised,
    AlarmDisarmed,

    /// <summary>The other member was added or promoted. Without a <see cref="ClusterEvent.Detail"/>, its URLs have changed.</summary>
    MemberAdded,
    MemberRemoved,
    MemberUpdated,
    MemberPromoted,
    LeaseExpired,
    SlowSync,

    /// <summary>The store uses most of its quota. When the quota is used up, the NOSPACE alarm stops writes.</summary>
    QuotaNearlyFull,

    /// <summary>A defragmentation has ended. The text contains the freed space.</summary>
    Defragmented,
    SlowWatcher,
    PeerUnreachable,
    PeerReachable,

    /// <summary>Events were dropped because there were too many. The text contains their number.</summary>
    EventsLeftOut,

    /// <summary>A scheduled backup was written and verified.</summary>
    BackupSaved,
    BackupFailed,

    /// <summary>The member, a leader with a slow disk, transfers leadership to the other member, which has a much faster disk.</summary>
    SlowDiskHandover,

    /// <summary>With --join: the member has founded or joined, or as the leader has changed the other member. The text has the reason.</summary>
    JoinStep,

    /// <summary>With --join: the leader does not add a process yet. The text has the reason.</summary>
    JoinWaits,

    /// <summary>The member has found damage in its data. The text has file and offset.</summary>
    DamageFound,

    /// <summary>The host of the other member, which is the leader, refuses connections: its process has ended.</summary>
    PeerEnded,

    /// <summary>The member, a distant leader, transfers leadership to the other member, which is much nearer to a quorum.</summary>
    DistanceHandover,

    /// <summary>The member, a leader that does not commit in time, steps down so that the others elect a successor.</summary>
    Resigned,
}

/// <summary>
/// Reasons of events in elections. The values are those of RaftTraceReason in src/Raft; RaftEventsTests in tests/Node.Tests fails if the two enums differ.
/// </summary>
public enum ClusterEventReason
{
    None = 0,

    /// <summary>No message from a leader for an election timeout.</summary>
    ElectionTimeout,

    /// <summary>An operator or the node itself requested the election.</summary>
    Requested,

    /// <summary>The leader transfers leadership.</summary>
    Transfer,

    PreVoteWon,

    /// <summary>Too many votes were refused for a quorum.</summary>
    VotesRefused,

    /// <summary>A quorum granted its votes.</summary>
    VotesGranted,

    /// <summary>A message with a higher term arrived.</summary>
    HigherTerm,

    /// <summary>The request has a lower term than the member.</summary>
    LowerTerm,

    /// <summary>A message from the leader of the term arrived.</summary>
    HeardLeader,

    /// <summary>The member still hears from its leader, so it does not vote for another candidate.</summary>
    HearsLeader,

    /// <summary>The member has voted for another candidate in this term.</summary>
    VotedForOther,

    /// <summary>The candidate's log is behind the member's.</summary>
    LogBehind,

    /// <summary>No messages from a quorum for an election timeout.</summary>
    QuorumLost,

    /// <summary>The member was removed, or is no longer a voter.</summary>
    Removed,

    /// <summary>The leadership transfer took longer than an election timeout.</summary>
    TimedOut,

    /// <summary>Another leadership transfer replaced this transfer.</summary>
    Replaced,

    /// <summary>A message to the other member was lost.</summary>
    Unreachable,

    /// <summary>The other member's log differs from the leader's.</summary>
    LogMismatch,

    /// <summary>The other member has stored the entries that the leader sent.</summary>
    Stored,

    /// <summary>The leader's log no longer has the entries that the other member needs.</summary>
    LogCompacted,

    /// <summary>A snapshot reached the other member.</summary>
    SnapshotDelivered,

    /// <summary>A snapshot did not reach the other member.</summary>
    SnapshotLost,

    /// <summary>The member is on another timeline than its leader.</summary>
    Diverged,

    /// <summary>The leader has resigned.</summary>
    Resigned,
}

/// <summary>
/// Removes duplicates from a stream of events. An initial state and the following changes can contain the same event, and several members pass on the same
/// history. Each part of a run arrives in order: its history, its other events, and its kill. Parts and runs overtake each other. Not thread-safe.
/// </summary>
public sealed class EventCursor
{
    private const int MaxParts = 4096;

    // The part that has had no new event for the longest time comes first.
    private readonly OrderedDictionary<RunPart, long> _lastSequences = [];

    /// <summary>Returns true if the event is later than all earlier events of its part.</summary>
    public bool TryPass(ClusterEvent item)
    {
        ArgumentNullException.ThrowIfNull(item);
        RunPart part = new(item.MemberId, item.Epoch, item.IsHistory, item.IsKill);
        if (_lastSequences.TryGetValue(part, out long last) && item.Sequence <= last)
        {
            return false;
        }

        _lastSequences.Remove(part);
        _lastSequences.Add(part, item.Sequence);
        if (_lastSequences.Count > MaxParts)
        {
            _lastSequences.RemoveAt(0);
        }

        return true;
    }

    private readonly record struct RunPart(ulong MemberId, long Epoch, bool IsHistory, bool IsKill);
}

/// <summary>Orders events by time; events of one member at the same time by sequence. The clocks of members may differ.</summary>
public sealed class EventOrder : IComparer<ClusterEvent>
{
    public static readonly EventOrder Instance = new();

    public int Compare(ClusterEvent? x, ClusterEvent? y)
    {
        ArgumentNullException.ThrowIfNull(x);
        ArgumentNullException.ThrowIfNull(y);
        int byTime = x.At.CompareTo(y.At);
        if (byTime != 0)
        {
            return byTime;
        }

        int byMember = x.MemberId.CompareTo(y.MemberId);
        return byMember != 0 ? byMember : (x.Epoch, x.Sequence).CompareTo((y.Epoch, y.Sequence));
    }
}

/// <summary>Receives the events of this node. Called on any thread, so it must return quickly.</summary>
public interface IEventSink
{
    /// <param name="text">One sentence for the user. It must not contain secrets or values.</param>
    /// <param name="otherMemberId">The other member of the event; 0 for none.</param>
    /// <param name="detail">What readers need beyond the kind; null for nothing.</param>
    void Add(ClusterEventKind kind, string text, ulong otherMemberId = 0, EventDetail? detail = null);
}
