namespace WebEtcd.Raft;

/// <summary>Types of messages, with the numbers of etcd's raft.</summary>
public enum MessageType
{
    /// <summary>Start an election.</summary>
    Hup = 0,
    /// <summary>Tell the leader to send heartbeats. Not used here: <see cref="RaftNode.Tick"/> sends them.</summary>
    Beat = 1,
    Propose = 2,
    Append = 3,
    AppendResponse = 4,
    Vote = 5,
    VoteResponse = 6,
    Snapshot = 7,
    Heartbeat = 8,
    HeartbeatResponse = 9,
    /// <summary>Report that a message to a member could not be delivered.</summary>
    Unreachable = 10,
    /// <summary>Report whether a snapshot was delivered to a member.</summary>
    SnapshotStatus = 11,
    /// <summary>Tell the leader to check that a quorum is active. Not used here: <see cref="RaftNode.Tick"/> checks it.</summary>
    CheckQuorum = 12,
    TransferLeader = 13,
    /// <summary>The leader transfers leadership: the receiver starts an election at once.</summary>
    TimeoutNow = 14,
    ReadIndex = 15,
    ReadIndexResponse = 16,
    PreVote = 17,
    PreVoteResponse = 18,
    StorageAppend = 19,
    StorageAppendResponse = 20,
    StorageApply = 21,
    StorageApplyResponse = 22,
    ForgetLeader = 23,
}

/// <summary>
/// A message between two members, or between a member and its own storage threads. The meaning of the fields depends on <see cref="Type"/>.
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

    /// <summary>Vote of the hard state to store (storage messages only). In messages to a leader, Raft leaves this and the commit index to its owner.</summary>
    public ulong Vote { get; set; }

    public Snapshot? Snapshot { get; set; }

    public bool Reject { get; set; }

    /// <summary>In a rejected append: the last index at which the follower's log may agree with the leader's log.</summary>
    public ulong RejectHint { get; set; }

    /// <summary>
    /// Heartbeats: the number of a read request, which the response repeats. Vote requests: a marker if a leadership transfer caused the election.
    /// </summary>
    public ReadOnlyMemory<byte> Context { get; set; }

    /// <summary>Messages to deliver after this storage message has been processed.</summary>
    public IReadOnlyList<Message> Responses { get; set; } = [];
}

/// <summary>Addresses within a member, for storage messages (<see cref="RaftConfig.AsyncStorageWrites"/>).</summary>
public static class LocalTarget
{
    /// <summary>The thread that stores entries, hard state and snapshots. It must process its messages in order.</summary>
    public const ulong AppendThread = ulong.MaxValue;

    /// <summary>The thread that applies committed entries. It must process its messages in order.</summary>
    public const ulong ApplyThread = ulong.MaxValue - 1;

    public static bool Includes(ulong id) => id is AppendThread or ApplyThread;
}

/// <summary>Rules for the types of messages.</summary>
internal static class MessageRules
{
    /// <summary>Messages that a member sends to itself or exchanges with its own storage. They are rejected when they come from the network.</summary>
    public static bool IsLocal(MessageType type) => type is
        MessageType.Hup or MessageType.Beat or MessageType.Unreachable or MessageType.SnapshotStatus or MessageType.CheckQuorum
        or MessageType.StorageAppend or MessageType.StorageAppendResponse or MessageType.StorageApply or MessageType.StorageApplyResponse
        or MessageType.ForgetLeader;

    /// <summary>Responses are accepted only from members of the configuration.</summary>
    public static bool IsResponse(MessageType type) => type is
        MessageType.AppendResponse or MessageType.VoteResponse or MessageType.HeartbeatResponse or MessageType.ReadIndexResponse
        or MessageType.PreVoteResponse;

    /// <summary>
    /// Requests to the leader. They may omit the term. All other messages need a term, or they would bypass the comparison of terms. A proposal with a
    /// term is accepted only by the leader of that term. A read request with a term comes from the reading member itself.
    /// </summary>
    public static bool MayOmitTerm(MessageType type) => type is MessageType.Propose or MessageType.ReadIndex;

    /// <summary>Responses that acknowledge stored state. They are sent after that state is on disk.</summary>
    public static bool WaitsForStorage(MessageType type) => type is
        MessageType.AppendResponse or MessageType.VoteResponse or MessageType.PreVoteResponse;

    public static bool IsVote(MessageType type) => type is
        MessageType.Vote or MessageType.VoteResponse or MessageType.PreVote or MessageType.PreVoteResponse;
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

        if (message.Term == 0 || message.From == RaftCore.None)
        {
            return false;
        }

        return message.Type switch
        {
            MessageType.Append => HasConsecutiveEntries(message),
            MessageType.Snapshot => message.Snapshot is not null,
            _ => true,
        };
    }

    /// <summary>Checks that the indexes have no gap, and that the terms never decrease and never exceed the leader's term.</summary>
    private static bool HasConsecutiveEntries(Message message)
    {
        ulong index = message.Index;
        ulong term = message.LogTerm;
        for (int i = 0; i < message.Entries.Count; i++)
        {
            Entry entry = message.Entries[i];
            if (entry.Index != index + 1 || entry.Term == 0 || entry.Term < term)
            {
                return false;
            }

            index = entry.Index;
            term = entry.Term;
        }

        return term <= message.Term;
    }
}
