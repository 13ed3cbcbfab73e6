namespace WebEtcd.Raft.Tests.Vectors;

/// <summary>Reads the words that occur both in commands and in their output.</summary>
internal static class Notation
{
    public static MessageType ReadMessageType(string word) => word switch
    {
        "MsgApp" => MessageType.Append,
        "MsgAppResp" => MessageType.AppendResponse,
        "MsgHeartbeat" => MessageType.Heartbeat,
        "MsgHeartbeatResp" => MessageType.HeartbeatResponse,
        "MsgPreVote" => MessageType.PreVote,
        "MsgPreVoteResp" => MessageType.PreVoteResponse,
        "MsgSnap" => MessageType.Snapshot,
        "MsgVote" => MessageType.Vote,
        "MsgVoteResp" => MessageType.VoteResponse,
        _ => throw new FormatException($"unsupported message type {word}"),
    };

    public static ConfChange ReadChange(string text) => text.Split(' ') switch
    {
        [['v', .. string id]] => new(ConfChangeType.AddNode, ulong.Parse(id)),
        [['l', .. string id]] => new(ConfChangeType.AddLearnerNode, ulong.Parse(id)),
        [['r', .. string id]] => new(ConfChangeType.RemoveNode, ulong.Parse(id)),
        _ => throw new FormatException($"unsupported change '{text}'"),
    };
}
