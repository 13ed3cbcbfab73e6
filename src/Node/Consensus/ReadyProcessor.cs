using System.Diagnostics;
using WebEtcd.Peers;
using WebEtcd.Raft;
using WebEtcd.Shared.Errors;

namespace WebEtcd.Node.Consensus;

/// <summary>
/// Carries out each <see cref="Ready"/>: hands its entries to the log, sends, and applies. Committed entries are on the disks of a quorum, so they are
/// applied whether or not this member's disk has them. <see cref="LogRules"/> says what waits for that disk. Raft thread only.
/// </summary>
internal sealed class ReadyProcessor(
    LogWriter writer,
    LogRules rules,
    EntryStore log,
    LogTrimmer logTrimmer,
    ApplyLoop applyLoop,
    ConfChangeApplier confChanges,
    ReadIndexCoordinator reads,
    ProposalTracker tracker,
    ConsensusState state,
    LessorLeadership lessor,
    ReusedLeaseIds reusedLeaseIds,
    OwnUrlRecord ownUrls,
    IPeerTransport peers,
    DeferredCommitMessages commitMessages,
    SnapshotInstaller snapshots,
    TermMarks marks,
    LogTimes times)
{
    private const int EarlierEntriesPerPack = 4;

    private readonly List<Message> _outgoing = [];
    private readonly List<Message> _ownMessages = [];
    private SoftState _lastSoftState;
    private HardState _lastHardState;

    /// <summary>When a step is due even without new work, in milliseconds of the monotonic clock.</summary>
    public long DueMs => writer.HasFlushed ? 0 : Math.Min(Math.Min(commitMessages.DueMs, reads.DueMs), writer.CommitDueMs);

    public TraceRecording? Trace => state.Trace;

    public ulong LastIndex => log.LastIndex;

    /// <summary>Delivers the messages whose sync has ended.</summary>
    public void BeginStep(RaftNode node)
    {
        SendReleased();
        foreach (Message message in _ownMessages)
        {
            node.Step(message);
        }

        _ownMessages.Clear();
    }

    /// <summary>Processes each <see cref="Ready"/> until the node has no more.</summary>
    public void Process(RaftNode node)
    {
        while (node.HasReady)
        {
            Ready ready = node.Ready();
            DiskWait wait = rules.WaitBefore(ready, previous: writer.QueuedHardState);
            PublishState(ready, node.HardState);
            if (ready.Snapshot is { } snapshot)
            {
                writer.WaitForDisk(wait);
                snapshots.Install(snapshot, _lastHardState);
                ownUrls.OnSnapshotInstalled();
            }

            reusedLeaseIds.Observe(ready.Entries);
            ownUrls.Observe(ready.Entries);
            writer.HandOff(ready);
            Trace?.OnReady(ready);
            if (wait != DiskWait.None)
            {
                writer.WaitForDisk(wait);
                SendReleased();
            }

            SendOrHold(ready);
            Apply(ready.CommittedEntries, node);
            reads.OnReadStates(ready.ReadStates);
            Advance(node);
            Pack(ready.CommittedEntries);
            logTrimmer.DropBeyondShare(state.AppliedIndex);
        }
    }

    public void EndStep(RaftNode node)
    {
        Send(commitMessages.TakeDueMessages());
        reads.BeginRoundIfDue();
        writer.EndStep(node.IsSoleVoter);
    }

    /// <summary>Ends proposals that Raft rejected although there is a leader, because too many entries are uncommitted.</summary>
    public void Reject(List<Proposal> proposals)
    {
        foreach (Proposal proposal in proposals)
        {
            Reject(proposal, EtcdErrors.TooManyRequests);
        }
    }

    public void Reject(Proposal proposal, EtcdError error) => tracker.Reject(proposal.Id, error);

    private void PublishState(Ready ready, HardState hardState)
    {
        bool hasNewTerm = ready.HardState is not null && hardState.Term != _lastHardState.Term;
        bool hasNewLeader = ready.SoftState is { } soft && soft.Leader != _lastSoftState.Leader;

        // After a restart in an idle cluster, the stored hard state does not change, so no Ready has it. Only the leader is new.
        if (ready.HardState is not null || ready.SoftState is not null)
        {
            if (hardState.Term != _lastHardState.Term)
            {
                state.Term = hardState.Term;
            }

            if (hardState.Commit > _lastHardState.Commit)
            {
                times.Committed(hardState.Commit, Stopwatch.GetTimestamp());
            }

            _lastHardState = hardState;
            state.CommitIndex = hardState.Commit;
        }

        if (ready.SoftState is { } softState)
        {
            state.Role = softState.Role;
            state.LeaderId = softState.Leader;
            if (softState.Role != RaftRole.Leader)
            {
                state.SoleVoter.Invalidate();
            }

            _lastSoftState = softState;
        }

        lessor.Observe(_lastSoftState.Role, hardState.Term);

        if (hasNewLeader || hasNewTerm)
        {
            // A leader that was elected again drops the requests of its earlier term too.
            reads.RepeatRequest();
        }
    }

    private void SendOrHold(Ready ready)
    {
        _outgoing.AddRange(ready.ImmediateMessages);
        for (int i = 0; i < ready.MessagesAfterSync.Count; i++)
        {
            if (!writer.TryHold(ready.MessagesAfterSync[i]))
            {
                _outgoing.Add(ready.MessagesAfterSync[i]);
            }
        }

        SendOutgoing();
    }

    private void Advance(RaftNode node)
    {
        node.AdvanceBeforeSync(_ownMessages);
        foreach (Message message in _ownMessages)
        {
            if (!writer.TryHold(message))
            {
                node.Step(message);
            }
        }

        _ownMessages.Clear();
    }

    /// <summary>Leaves this member's messages to itself in their list, because Raft may be in the middle of a <see cref="Ready"/>.</summary>
    private void SendReleased()
    {
        writer.Release(_outgoing);
        foreach (Message message in _outgoing)
        {
            if (message.To == message.From)
            {
                _ownMessages.Add(message);
            }
        }

        _outgoing.RemoveAll(static message => message.To == message.From);
        SendOutgoing();
    }

    private void SendOutgoing()
    {
        if (_outgoing.Count > 0)
        {
            Send(commitMessages.Filter(_outgoing));
            _outgoing.Clear();
        }
    }

    private void Send(IReadOnlyList<Message> messages)
    {
        for (int i = 0; i < messages.Count; i++)
        {
            marks.AddTo(messages[i]);
            Trace?.OnSending(messages[i]);
        }

        if (messages.Count > 0)
        {
            peers.Send(messages);
        }
    }

    /// <summary>Packs a few more entries than were committed, so that the log from before a restart is packed gradually and delays no client.</summary>
    private void Pack(IReadOnlyList<Entry> committed)
    {
        if (committed.Count > 0)
        {
            log.Pack(committed[^1].Index, committed.Count + EarlierEntriesPerPack);
        }
    }

    private void Apply(IReadOnlyList<Entry> entries, RaftNode node)
    {
        int start = 0;
        for (int i = 0; i < entries.Count; i++)
        {
            if (entries[i].Type != EntryType.Normal)
            {
                SubmitSlice(entries, start, i);
                confChanges.Apply(entries[i], node);
                start = i + 1;
            }
        }

        SubmitSlice(entries, start, entries.Count);
        if (entries.Count > 0 && state.SoleVoter.CanProve(node, entries[^1]))
        {
            applyLoop.RunExclusive(state.SoleVoter.Establish);
        }
    }

    private void SubmitSlice(IReadOnlyList<Entry> entries, int start, int end)
    {
        if (start == end)
        {
            return;
        }

        if (start == 0 && end == entries.Count)
        {
            applyLoop.Submit(entries);
            return;
        }

        var slice = new List<Entry>(end - start);
        for (int i = start; i < end; i++)
        {
            slice.Add(entries[i]);
        }

        applyLoop.Submit(slice);
    }
}
