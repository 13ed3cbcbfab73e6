using System.Diagnostics;
using WebEtcd.Raft;
using WebEtcd.Shared.Errors;
using WebEtcd.Shared.Foundation;
using WebEtcd.StateMachine.Membership;

namespace WebEtcd.Node.Consensus;

/// <summary>
/// Owns the <see cref="RaftNode"/>: ticks it, passes on the work of the inbox, and has each <see cref="Ready"/> processed. <see cref="RaftDriver"/> calls
/// <see cref="Step"/> on the raft thread; simulations call it themselves.
/// </summary>
internal sealed class RaftLoop
{
    // After a long stall, such as a slow disk or a suspended process, most of the missed ticks are skipped. Otherwise Raft would conclude that the leader is
    // silent.
    private const int MaxTicksAtOnce = 2;

    private readonly RaftNode _node;
    private readonly ReadyProcessor _processor;
    private readonly DeferredCommitMessages _commitMessages;
    private readonly Divergence _divergence;
    private readonly TermMarks _marks;
    private readonly Resignation _resignation;
    private readonly LeaderRemoval _removal;
    private readonly UpdateCheck _updates;
    private readonly LeaseDecisions _leaseDecisions;
    private readonly MonotonicClock _clock;
    private readonly long _tickMs;
    private readonly Action<long> _onTick;
    private readonly WaitingProposals _waitingProposals;
    private readonly List<ReadOnlyMemory<byte>> _payloads = new(256);
    private readonly List<Proposal> _payloadProposals = new(256);
    private readonly List<Message> _heldMessages = [];
    private long _nextTickMs;
    private int _steppingThreadId;

    /// <param name="onTick">Called after ticking, with the number of ticks that were due. It is larger than 1 after a stall.</param>
    public RaftLoop(
        RaftNode node,
        ReadyProcessor processor,
        DeferredCommitMessages commitMessages,
        WaitingProposals waitingProposals,
        LeaseDecisions leaseDecisions,
        Divergence divergence,
        TermMarks marks,
        Resignation resignation,
        LeaderRemoval removal,
        UpdateCheck updates,
        MonotonicClock clock,
        long tickMs,
        Action<long> onTick)
    {
        _divergence = divergence;
        _marks = marks;
        _resignation = resignation;
        _removal = removal;
        _updates = updates;
        _commitMessages = commitMessages;
        _waitingProposals = waitingProposals;
        _leaseDecisions = leaseDecisions;
        _node = node;
        _processor = processor;
        _clock = clock;
        _tickMs = tickMs;
        _onTick = onTick;
    }

    /// <summary>When the next step is due even without new work, in milliseconds of the monotonic clock.</summary>
    public long NextStepMs => Math.Min(_nextTickMs, _processor.DueMs);

    /// <summary>Applies entries that were committed before the restart. Call before the first step.</summary>
    public void Begin()
    {
        _nextTickMs = _clock.NowMs + _tickMs;
        _processor.Process(_node);
    }

    /// <summary>Handles the work, ticks if a tick is due, and processes all resulting <see cref="Ready"/> objects.</summary>
    /// <exception cref="InvalidOperationException">Another step is running. All that is "raft thread only" relies on one step at a time.</exception>
    public void Step(DriverInbox.Work work)
    {
        int threadId = Environment.CurrentManagedThreadId;
        int otherId = Interlocked.CompareExchange(ref _steppingThreadId, threadId, 0);
        if (otherId != 0)
        {
            throw new InvalidOperationException($"Thread {threadId} has entered the raft loop during a step of thread {otherId}.");
        }

        try
        {
            StepAlone(work);
        }
        finally
        {
            Volatile.Write(ref _steppingThreadId, 0);
        }
    }

    /// <summary>
    /// Called when this member has applied the first entry of a term. Repeats proposals of earlier terms that were lost when the leader changed.
    /// </summary>
    public void OnTermBegan(ulong term)
    {
        _waitingProposals.RequeueLostProposals(term);
        ProposeOrWait([]);
    }

    private void StepAlone(DriverInbox.Work work)
    {
        _processor.BeginStep(_node);
        _processor.Trace?.OnWork(work);
        HandleWork(work);
        TickIfDue();
        _processor.Process(_node);

        // A membership change that waited for the previous one is proposed now, not after the next message or tick.
        while (!_waitingProposals.IsEmpty && !_node.IsConfChangePending && _waitingProposals.FindObstacle(_node) is null)
        {
            Propose(_waitingProposals.TakeAll());
            _processor.Process(_node);
        }

        _processor.EndStep(_node);
    }

    private void HandleWork(DriverInbox.Work work)
    {
        ProposeLeaseDecisions(work.Proposals);
        if (_heldMessages.Count > 0 && !_node.IsTransferringLeadership)
        {
            // One of them may start the next transfer.
            Message[] held = [.. _heldMessages];
            _heldMessages.Clear();
            Array.ForEach(held, ProcessOrHold);
        }

        // Handle messages first: they may announce a new leader, and the proposals must be sent to that leader.
        foreach (Message message in work.Messages)
        {
            ProcessOrHold(message);
        }

        ProposeOrWait(work.Proposals);

        foreach (ReadOnlyMemory<byte> context in work.Reads)
        {
            _node.ReadIndex(context);
        }

        foreach (Action<RaftNode> command in work.Commands)
        {
            command(_node);
        }
    }

    private void ProcessOrHold(Message message)
    {
        if (message.Type == MessageType.Propose && _node.IsTransferringLeadership)
        {
            // Raft drops proposals during a transfer of leadership. If the transfer fails, no new term begins, so the sender would not repeat the proposal.
            _heldMessages.Add(message);
        }
        else
        {
            ProcessMessage(message);
        }
    }

    private void ProcessMessage(Message message)
    {
        // The command that detaches Raft comes after the messages of the same work.
        if (_divergence.IsDeclared || !_marks.Admit(message, _node))
        {
            return;
        }

        if (message.Type == MessageType.Propose && _node.SoftState.Role == RaftRole.Leader)
        {
            if (_removal.FindSuccessor(message, _node) is { } successor)
            {
                // The sender has not asked for a handover, or the disk has recovered since. It repeats its proposal in the next term.
                _node.TransferLeader(successor);
                return;
            }

            if (_updates.Refuses(message))
            {
                // A forwarded proposal has no answer, so its caller times out.
                return;
            }

            EntryOrigin.SetTime(message.Entries, WallClockMs());
            _commitMessages.FlushSoon(message.From);
        }

        if (_node.Step(message) == RaftResult.HistoryConflict)
        {
            _divergence.Declare(DivergenceProof.Log, $"it has committed entries that the leader of term {message.Term} lacks");
        }
    }

    /// <summary>Takes them out of the list. They go first in a step, because only the entries of earlier steps have been in a <see cref="Ready"/>.</summary>
    private void ProposeLeaseDecisions(List<Proposal> proposals)
    {
        if (!proposals.Exists(LeaseDecisions.IsDecision))
        {
            return;
        }

        // An overdue checkpoint does not hold them back: they cannot wait, and need little memory.
        EtcdError? obstacle = _waitingProposals.FindObstacle(_node);
        bool mayDecide = _leaseDecisions.MayDecide(_node) && (obstacle is null || obstacle == EtcdErrors.TooManyRequests);
        List<Proposal> admitted = [];
        foreach (Proposal proposal in proposals.Where(LeaseDecisions.IsDecision))
        {
            if (mayDecide && _leaseDecisions.Admit(proposal, _processor.LastIndex + (ulong)admitted.Count + 1))
            {
                admitted.Add(proposal);
            }
            else
            {
                _processor.Reject(proposal, mayDecide ? EtcdErrors.LeaseNotFound : EtcdErrors.NotLeader);
            }
        }

        proposals.RemoveAll(LeaseDecisions.IsDecision);
        if (admitted.Count > 0)
        {
            Propose(admitted);
        }
    }

    private void ProposeOrWait(List<Proposal> proposals)
    {
        if (proposals.Count == 0 && _waitingProposals.IsEmpty)
        {
            return;
        }

        if (_waitingProposals.FindObstacle(_node) is { } obstacle)
        {
            if (obstacle == EtcdErrors.TooManyRequests)
            {
                // Decisions of the leader cannot wait, and need little memory.
                Propose(proposals.FindAll(static proposal => proposal.IsForLeaderOnly));
                proposals = proposals.FindAll(static proposal => !proposal.IsForLeaderOnly);
            }

            _waitingProposals.Add(proposals, obstacle);
            return;
        }

        if (!_waitingProposals.IsEmpty)
        {
            Propose(_waitingProposals.TakeAll());
        }

        Propose(proposals);
    }

    private void Propose(List<Proposal> proposals)
    {
        _payloads.Clear();
        _payloadProposals.Clear();

        long nowMs = proposals.Count > 0 ? WallClockMs() : 0;
        long timestamp = proposals.Count > 0 ? Stopwatch.GetTimestamp() : 0;
        ulong leader = _node.SoftState.Leader;
        ulong term = _waitingProposals.BeginProposing(_node);
        foreach (Proposal proposal in proposals)
        {
            proposal.ProposedAt = timestamp;
            proposal.LeaderId = leader;
            if (proposal.IsForLeaderOnly && _node.SoftState.Role != RaftRole.Leader)
            {
                _processor.Reject(proposal, EtcdErrors.NotLeader);
            }
            else if (proposal.Change is not { } change)
            {
                proposal.Term = term;
                if (proposal.HasTime)
                {
                    EntryOrigin.SetTime(proposal.Payload, nowMs);
                }

                _payloads.Add(proposal.Payload);
                _payloadProposals.Add(proposal);
            }
            else if (_node.IsConfChangePending)
            {
                // Raft would replace the change with an empty entry, and the caller would never get a response.
                _waitingProposals.Add([proposal], EtcdErrors.Timeout);
            }
            else if (_removal.FindSuccessor(change, _node) is not null)
            {
                _processor.Reject(proposal, LeaderRemoval.NeedsHandover);
            }
            else if (FindRefusalOfUpdate(proposal, change) is { } refusal)
            {
                _processor.Reject(proposal, refusal);
            }
            else if (_node.ProposeConfChange(change) == RaftResult.Ok)
            {
                proposal.Term = term;
            }
            else
            {
                _processor.Reject(proposal, EtcdErrors.TooManyRequests);
            }
        }

        if (_payloads.Count > 0 && _node.Propose(_payloads) != RaftResult.Ok)
        {
            _processor.Reject(_payloadProposals);
        }
    }

    private EtcdError? FindRefusalOfUpdate(Proposal proposal, ConfChange change)
    {
        if (_node.SoftState.Role != RaftRole.Leader || change.Type != ConfChangeType.UpdateNode)
        {
            return null;
        }

        var update = MembershipChange.Decode(change.Context.Span);
        if (update.CallerRequestId == 0)
        {
            // --join makes its updates on the leader, for members that already run at their new URLs.
            return proposal.IsForLeaderOnly ? null : _updates.FindRefusal(update);
        }

        // A change that the caller has not applied may be this very update, whose answer was lost.
        return _updates.FindRefusal(update) ?? (_node.MayHaveConfChangeAfter(update.CallerIndex) ? EtcdErrors.NotLeader : null);
    }

    private long WallClockMs() => _clock.Time.GetUtcNow().ToUnixTimeMilliseconds();

    private void TickIfDue()
    {
        long now = _clock.NowMs;
        if (now < _nextTickMs)
        {
            return;
        }

        long dueTicks = ((now - _nextTickMs) / _tickMs) + 1;
        _nextTickMs += dueTicks * _tickMs;
        for (long i = 0; i < Math.Min(dueTicks, MaxTicksAtOnce); i++)
        {
            _node.Tick();
        }

        _resignation.OnTick(_node);
        _waitingProposals.Prune();
        _onTick(dueTicks);
    }
}
