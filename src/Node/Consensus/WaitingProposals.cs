using System.Diagnostics;
using WebEtcd.Peers;
using WebEtcd.Raft;
using WebEtcd.Shared.Errors;

namespace WebEtcd.Node.Consensus;

/// <summary>
/// Proposals that wait for a leader: new proposals during an election, and proposals of an earlier term that were lost when the leader changed. Proposals whose
/// client has cancelled are dropped. Raft thread only.
/// </summary>
/// <param name="isCheckpointOverdue">Whether proposals must wait for a checkpoint, because a start could not load more log.</param>
internal sealed class WaitingProposals(ProposalTracker tracker, IPeerTransport peers, ulong ownMemberId, Func<bool> isCheckpointOverdue)
{
    private readonly List<Proposal> _waiting = [];

    /// <summary>The last term in which this member made a proposal; 0 if it made none since its start.</summary>
    private ulong _lastProposedTerm;

    /// <summary>The highest term with an applied entry. The outcome of all proposals of earlier terms is known.</summary>
    private ulong _lastAppliedTerm;

    public bool IsEmpty => _waiting.Count == 0;

    /// <summary>Returns null if requests can be proposed now. Otherwise returns the error for callers that time out meanwhile.</summary>
    public EtcdError? FindObstacle(RaftNode node)
    {
        ulong leader = node.SoftState.Leader;
        if (leader == 0)
        {
            return EtcdErrors.ContextDeadlineExceeded;
        }

        if (leader != ownMemberId && !peers.IsConnected(leader))
        {
            // A message over a broken connection may be lost, and this member could not tell whether it arrived.
            return EtcdErrors.TimeoutDueToConnectionLost;
        }

        // Proposals of an earlier term may have to be repeated, and must be repeated before new proposals.
        bool hasUndecidedProposals = _lastProposedTerm != 0 && _lastAppliedTerm <= _lastProposedTerm && _lastProposedTerm < node.HardState.Term;
        if (hasUndecidedProposals || node.IsTransferringLeadership)
        {
            return EtcdErrors.Timeout;
        }

        return isCheckpointOverdue() ? EtcdErrors.TooManyRequests : null;
    }

    /// <summary>Call before proposing. Returns the term in which the proposals are made.</summary>
    public ulong BeginProposing(RaftNode node) => _lastProposedTerm = node.HardState.Term;

    /// <summary>Adds proposals. Rejects those that only the leader may make.</summary>
    public void Add(IReadOnlyList<Proposal> proposals, EtcdError obstacle)
    {
        foreach (Proposal proposal in proposals)
        {
            if (proposal.IsForLeaderOnly)
            {
                tracker.Reject(proposal.Id, EtcdErrors.NotLeader);
                continue;
            }

            proposal.TimeoutError = obstacle;
            proposal.WaitingSince = proposal.WaitingSince > 0 ? proposal.WaitingSince : Stopwatch.GetTimestamp();
            _waiting.Add(proposal);
        }
    }

    /// <summary>
    /// Called when the first entry of a term is applied. Proposals of earlier terms that are not applied yet never will be, so they are repeated before all
    /// other proposals. If a snapshot may have replaced the entry of a proposal, the outcome is unknown, and its client gets "request timed out".
    /// </summary>
    public void RequeueLostProposals(ulong appliedTerm)
    {
        _lastAppliedTerm = Math.Max(_lastAppliedTerm, appliedTerm);
        List<Proposal> lostProposals = tracker.FindProposedBefore(appliedTerm);
        lostProposals.RemoveAll(proposal =>
        {
            if (proposal.IsOutcomeUnknown || proposal.IsForLeaderOnly)
            {
                tracker.Reject(proposal.Id, proposal.IsOutcomeUnknown ? EtcdErrors.Timeout : EtcdErrors.NotLeader);
                return true;
            }

            proposal.PrepareRetry();
            return false;
        });
        _waiting.InsertRange(0, lostProposals);
    }

    /// <summary>Drops proposals whose client has stopped waiting.</summary>
    public void Prune() => _waiting.RemoveAll(proposal => proposal.Cancellation.IsCancellationRequested || !tracker.IsAwaited(proposal));

    /// <summary>Removes and returns the proposals that a client still waits for, in their order.</summary>
    public List<Proposal> TakeAll()
    {
        // Before the check whether a client still waits. Otherwise a proposed request could time out with an error that means "no effect".
        foreach (Proposal proposal in _waiting)
        {
            proposal.TimeoutError = EtcdErrors.Timeout;
        }

        Prune();
        List<Proposal> proposals = [.. _waiting];
        _waiting.Clear();
        return proposals;
    }
}
