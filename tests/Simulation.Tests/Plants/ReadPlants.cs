using WebEtcd.Raft;
using WebEtcd.Simulation.Tests.World;

namespace WebEtcd.Simulation.Tests.Plants;

/// <summary>Planted bugs in which a leader answers a request of its term at once, although the rules demand more.</summary>
internal abstract class HastyAnswers : Tampering
{
    public override void OnReceive(MemberLife life, Message message)
    {
        if (message.Type != MessageType.ReadIndex)
        {
            return;
        }

        life.Runtime.Consensus.Inbox.Post(node =>
        {
            HardState state = node.HardState;
            ulong termOfCommit = life.Runtime.Consensus.Log.FindTerm(state.Commit) ?? 0;
            if (life.IsLeader && message.Term == state.Term && Answers(node.Membership, message.From, termOfCommit == state.Term))
            {
                life.Port.Send([new Message
                {
                    Type = MessageType.ReadIndexResponse, From = message.To, To = message.From, Term = state.Term, Index = state.Commit,
                    Entries = message.Entries,
                }]);
            }
        });
    }

    protected abstract bool Answers(ConfState members, ulong sender, bool hasCommittedInOwnTerm);
}

/// <summary>Planted bug: a learner and the leader count as a quorum.</summary>
internal sealed class CountedLearners : HastyAnswers
{
    protected override bool Answers(ConfState members, ulong sender, bool hasCommittedInOwnTerm) =>
        hasCommittedInOwnTerm && members.Voters.Count == 3 && members.Learners.Contains(sender);
}

/// <summary>Planted bug: a new leader answers before its first commit.</summary>
internal sealed class AnswersBeforeFirstCommit : HastyAnswers
{
    protected override bool Answers(ConfState members, ulong sender, bool hasCommittedInOwnTerm) =>
        !hasCommittedInOwnTerm && members.Voters.Count == 3 && members.Voters.Contains(sender);
}

/// <summary>Planted bug: a request counts as its sender's response to the last heartbeat, and so confirms the reads of others.</summary>
internal sealed class RequestsAsAcknowledgements : Tampering
{
    private readonly Dictionary<(ulong Leader, ulong Term), ReadOnlyMemory<byte>> _lastContexts = [];

    public override Message OnSend(SimulatedWorld world, Message message)
    {
        if (message is { Type: MessageType.Heartbeat, Context.IsEmpty: false })
        {
            _lastContexts[(message.From, message.Term)] = message.Context;
        }

        return message;
    }

    public override void OnReceive(MemberLife life, Message message)
    {
        if (message.Type == MessageType.ReadIndex && _lastContexts.TryGetValue((message.To, message.Term), out ReadOnlyMemory<byte> context))
        {
            life.Runtime.Consensus.Inbox.Post(new Message
            {
                Type = MessageType.HeartbeatResponse, From = message.From, To = message.To, Term = message.Term, Context = context,
            });
        }
    }
}
