using Google.Protobuf;
using WebEtcd.Raft;
using WebEtcd.StateMachine;
using WebEtcd.StateMachine.Membership;

namespace WebEtcd.Node.Consensus;

/// <summary>Converts the members of the state machine to Raft's configuration.</summary>
internal static class MembershipEntry
{
    /// <summary>Term of the first entries in the log of a founding member. Every leader has a higher term.</summary>
    public const ulong FoundingTerm = 1;

    /// <summary>Returns null for an entry that is no valid change. Raft appends an empty entry in place of such a proposal.</summary>
    public static MembershipChange? TryDecode(Entry entry)
    {
        try
        {
            return MembershipChange.Decode(ConfChange.Decode(entry.Type, entry.Data.Span).Context.Span);
        }
        catch (Exception error) when (error is FormatException or InvalidProtocolBufferException)
        {
            return null;
        }
    }

    public static ConfState ConfStateOf(EtcdStateMachine stateMachine)
    {
        var voters = new List<ulong>();
        var learners = new List<ulong>();
        foreach (MemberRecord member in stateMachine.Membership.Members)
        {
            (member.IsLearner ? learners : voters).Add(member.Id);
        }

        return new ConfState { Voters = voters, Learners = learners };
    }
}
