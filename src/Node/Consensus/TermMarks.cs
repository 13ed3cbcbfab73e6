using WebEtcd.Peers;
using WebEtcd.Raft;
using WebEtcd.StateMachine;

namespace WebEtcd.Node.Consensus;

/// <summary>
/// Members that were set back usually give their next term a number that was used before, so that Raft takes other entries for the same. Hence a
/// follower adds the last row of its <see cref="TermTable"/> to each message that counts for a quorum. A leader whose history lacks that row ignores
/// the message, so that it sends nothing to append and confirms no read, and tells the follower with a rejecting heartbeat.
/// Raft thread only.
/// </summary>
internal sealed class TermMarks(EtcdStateMachine stateMachine, IPeerTransport peers, Divergence divergence)
{
    public void AddTo(Message message)
    {
        if (CountsForQuorum(message))
        {
            (message.Commit, message.Vote) = stateMachine.Terms.Last;
        }
    }

    /// <summary>Returns false if Raft must not get the message. Only messages of the present term prove anything.</summary>
    public bool Admit(Message message, RaftNode node)
    {
        if (message is { Type: MessageType.Heartbeat, Reject: true } && message.Term >= node.HardState.Term)
        {
            divergence.Declare(DivergenceProof.Term, $"it has committed entries that the leader of term {message.Term} lacks");
            return false;
        }

        if (!CountsForQuorum(message) || node.SoftState.Role != RaftRole.Leader || message.Term != node.HardState.Term)
        {
            return true;
        }

        // No follower can have an entry that Raft has not handed out yet.
        var theirs = new TermMark(message.Commit, message.Vote);
        if (theirs.Index <= node.LastHandedOutIndex
            && !stateMachine.Terms.Contradicts(theirs, stateMachine.AppliedIndex))
        {
            return true;
        }

        peers.Send([new Message { Type = MessageType.Heartbeat, From = message.To, To = message.From, Term = message.Term, Reject = true }]);
        return false;
    }

    private static bool CountsForQuorum(Message message) =>
        message is { Type: MessageType.AppendResponse or MessageType.HeartbeatResponse } or { Type: MessageType.ReadIndex, Term: not 0 };
}
