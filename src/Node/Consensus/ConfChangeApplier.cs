using WebEtcd.Raft;
using WebEtcd.Shared.Observation;
using WebEtcd.StateMachine;
using WebEtcd.StateMachine.Apply;
using WebEtcd.StateMachine.Membership;

namespace WebEtcd.Node.Consensus;

/// <summary>Applies committed membership changes to the state machine and to Raft. Raft thread only.</summary>
internal sealed class ConfChangeApplier(
    EtcdStateMachine stateMachine,
    ApplyLoop applyLoop,
    ProposalTracker tracker,
    ConsensusState state,
    ulong memberId,
    PeerDirectory peers,
    RemovedExit exit,
    IEventSink events)
{
    public void Apply(Entry entry, RaftNode node)
    {
        var change = ConfChange.Decode(entry.Type, entry.Data.Span);
        state.SoleVoter.Invalidate();
        bool wasLeader = node.SoftState.Role == RaftRole.Leader;
        bool accepted = false;
        var membership = MembershipChange.Decode(change.Context.Span);
        ApplyResult result = default;

        // A caller repeats its update while this proposal is awaited, so take it before the applied index covers the entry.
        Proposal? passedOn = tracker.Take(membership.CallerRequestId);
        applyLoop.RunExclusive(() =>
        {
            result = stateMachine.ApplyMembership(entry.Index, entry.Term, membership);
            accepted = result.Error is null;
            state.AppliedIndex = entry.Index;
            applyLoop.AfterBatch(entry.Index);
        });

        // Raft needs a change for this entry even if the state machine has rejected it. As in etcd, Raft then gets a change of member 0, which has no effect.
        node.ApplyConfChange(accepted ? change : new ConfChange(ConfChangeType.AddNode, 0));
        if (accepted)
        {
            peers.Refresh();
            ReportEvent(change);
        }

        tracker.Take(membership.RequestId)?.Complete(result);
        passedOn?.Complete(result);
        if (accepted && membership.Kind == MembershipChangeKind.Remove && membership.Member.Id == memberId)
        {
            exit.OnApplied(wasLeader);
        }
    }

    private void ReportEvent(ConfChange change)
    {
        bool isRemoval = change.Type == ConfChangeType.RemoveNode;
        ClusterEventKind kind = isRemoval ? ClusterEventKind.MemberRemoved : ClusterEventKind.MemberAdded;
        (string words, EventDetail? detail) = Describe(change.Type);
        events.Add(kind, $"Member {change.NodeId:x} {words}", change.NodeId, detail);
    }

    private static (string Words, EventDetail? Detail) Describe(ConfChangeType type) => type switch
    {
        ConfChangeType.AddNode => ("is a voter", new EventDetail { Step = MemberStep.Voter }),
        ConfChangeType.AddLearnerNode => ("is a learner", new EventDetail { Step = MemberStep.Learner }),
        ConfChangeType.RemoveNode => ("is removed", null),
        _ => ("has new peer URLs", null),
    };
}
