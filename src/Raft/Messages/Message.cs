namespace WebEtcd.Raft;

/// <summary>Types of messages, with the numbers of etcd's raft. The missing numbers up to 23 are reserved.</summary>
public enum MessageType
{
    Propose = 2,
    Append = 3,
    AppendResponse = 4,
    Vote = 5,
    VoteResponse = 6,
    Snapshot = 7,
    Heartbeat = 8,
    HeartbeatResponse = 9,
    TransferLeader = 13,
    /// <summary>The leader transfers leadership: the receiver starts an election at once.</summary>
    TimeoutNow = 14,
    ReadIndex = 15,
    ReadIndexResponse = 16,
    PreVote = 17,
    PreVoteResponse = 18,
}

/// <summary>
/// A message between two members. The meaning of the fields depends on <see cref="Type"/>.
/// </summary>
public sealed class Message
{
    public MessageType Type { get; init; }

    public ulong To { get; set; }

    public ulong From { get; set; }

    public ulong Term { get; set; }

    /// <summary>Term of the entry at <see cref="Index"/>. In a rejected append, term of the entry at <see cref="RejectHint"/>.</summary>
    public ulong LogTerm { get; set; }

    public ulong Index { get; set; }

    public IReadOnlyList<Entry> Entries { get; set; } = [];

    public ulong Commit { get; set; }

    /// <summary>Raft leaves this field to its owner. In messages to a leader, it leaves the commit index to its owner too.</summary>
    public ulong Vote { get; set; }

    public Snapshot? Snapshot { get; set; }

    public bool Reject { get; set; }

    /// <summary>In a rejected append: the last index at which the follower's log may agree with the leader's log.</summary>
    public ulong RejectHint { get; set; }

    /// <summary>
    /// Heartbeats: the number of a read request, which the response repeats. Vote requests: a marker if a leadership transfer caused the election.
    /// </summary>
    public ReadOnlyMemory<byte> Context { get; set; }
}

/// <summary>Rules for the types of messages.</summary>
internal static class MessageRules
{
    /// <summary>False for reserved and unknown numbers.</summary>
    public static bool IsBetweenMembers(MessageType type) => type is
        (>= MessageType.Propose and <= MessageType.HeartbeatResponse)
        or (>= MessageType.TransferLeader and <= MessageType.PreVoteResponse);

    /// <summary>Responses are accepted only from members of the configuration.</summary>
    public static bool IsResponse(MessageType type) => type is
        MessageType.AppendResponse or MessageType.VoteResponse or MessageType.HeartbeatResponse or MessageType.ReadIndexResponse
        or MessageType.PreVoteResponse;

    /// <summary>
    /// Requests to the leader. They may omit the term. All other messages need a term, or they would bypass the comparison of terms. A proposal with a
    /// term is accepted only by the leader of that term. A read request with a term comes from the reading member itself.
    /// </summary>
    public static bool MayOmitTerm(MessageType type) => type is MessageType.Propose or MessageType.ReadIndex;

    /// <summary>
    /// The promises, which are sent only when the state that they name is on disk. A request for a vote names a term and the end of
    /// the log. If its candidate lost either in a crash, the votes could elect it twice in one term, or with a shorter log.
    /// </summary>
    public static bool WaitsForStorage(MessageType type) => type is
        MessageType.AppendResponse or MessageType.VoteResponse or MessageType.PreVoteResponse
        or MessageType.Vote or MessageType.PreVote;

    /// <summary>The messages that count as hearing from the leader (rule 4).</summary>
    public static bool NamesLeader(MessageType type) => type is
        MessageType.Append or MessageType.Heartbeat or MessageType.Snapshot;
}

/// <summary>Checks messages from other members. The rules of the protocol rely on these checks and do not repeat them.</summary>
internal static class MessageCheck
{
    public static bool IsValid(Message message)
    {
        if (MessageRules.MayOmitTerm(message.Type))
        {
            return message.Entries.Count > 0 && (message.Type == MessageType.Propose || message.Entries.Count == 1);
        }

        if (message.Term == 0 || message.From == 0)
        {
            return false;
        }

        return message.Type switch
        {
            MessageType.Append => CouldBeInSendersLog(message),
            MessageType.Snapshot => message.Snapshot is not null,
            _ => true,
        };
    }

    /// <summary>Rule 1. Going back from the sender's term to the predecessor, each term limits the one before.</summary>
    private static bool CouldBeInSendersLog(Message append)
    {
        ulong ceiling = append.Term;
        for (int distance = append.Entries.Count; distance > 0; distance--)
        {
            Entry entry = append.Entries[distance - 1];
            if (entry.Index != append.Index + (ulong)distance || entry.Term == 0 || entry.Term > ceiling)
            {
                return false;
            }

            ceiling = entry.Term;
        }

        return append.LogTerm <= ceiling;
    }
}
