using System.Diagnostics;
using WebEtcd.Peers;
using WebEtcd.Raft;
using WebEtcd.Shared.Errors;
using WebEtcd.Storage.Checkpoints;

namespace WebEtcd.Node.Consensus;

/// <summary>
/// Carries out each <see cref="Ready"/> in the order that Raft requires: store and sync, send, apply. Messages that do not acknowledge stored entries are sent
/// before the sync, so that followers write at the same time as the leader. Committed entries that are already stored are applied before the sync, so that
/// their callers do not wait for the sync. Raft thread only.
/// </summary>
internal sealed class ReadyProcessor(
    NodeStorage storage,
    MemoryLogStorage log,
    LogTrimmer logTrimmer,
    ApplyLoop applyLoop,
    ConfChangeApplier confChanges,
    ReadIndexCoordinator reads,
    ProposalTracker tracker,
    ConsensusState state,
    LessorLeadership lessor,
    IPeerTransport peers,
    DeferredCommitMessages commitMessages,
    SnapshotInstaller snapshots,
    TermMarks marks,
    LogTimes times)
{
    private const int EarlierEntriesPerPack = 4;

    private SoftState _lastSoftState;
    private HardState _lastHardState;

    /// <summary>
    /// Processes each <see cref="Ready"/> until the node has no more. After each, <paramref name="takeNewWork"/> passes newly arrived work to the node.
    /// </summary>
    public void Process(RaftNode node, Action takeNewWork)
    {
        while (node.HasReady)
        {
            Ready ready = node.Ready();
            PublishState(ready, node.HardState);

            // A removed member never votes again. So the commit of a membership change is synced before any member learns of it:
            // after a crash this member would otherwise wait for that vote.
            bool changesMembers = ContainsConfChange(ready.CommittedEntries) || CommitsBacklog(ready);
            int earlyMessages = changesMembers ? 0 : ready.MessagesBeforeStorage;
            Send(ready.Messages, 0, earlyMessages);
            bool alreadyStored = !changesMembers && IsAlreadyStored(ready);
            if (alreadyStored)
            {
                Apply(ready.CommittedEntries, node);
            }

            Store(ready, ready.MustSync || changesMembers);
            Send(ready.Messages, earlyMessages, ready.Messages.Count);
            if (!alreadyStored)
            {
                Apply(ready.CommittedEntries, node);
            }

            reads.OnReadStates(ready.ReadStates);
            node.Advance();
            Pack(ready.CommittedEntries);
            logTrimmer.DropBeyondShare(state.AppliedIndex);
            takeNewWork();
        }
    }

    public void SendDueMessages() => Send(commitMessages.TakeDueMessages());

    /// <summary>Ends proposals that Raft rejected although there is a leader, because too many entries are uncommitted.</summary>
    public void Reject(List<Proposal> proposals)
    {
        foreach (Proposal proposal in proposals)
        {
            Reject(proposal, EtcdErrors.TooManyRequests);
        }
    }

    public void Reject(Proposal proposal, EtcdError error) => tracker.Reject(proposal.Id, error);

    private static bool ContainsConfChange(IReadOnlyList<Entry> entries)
    {
        for (int i = 0; i < entries.Count; i++)
        {
            if (entries[i].Type != EntryType.Normal)
            {
                return true;
            }
        }

        return false;
    }

    /// <summary>Whether the new commit index covers entries that only a later <see cref="Ready"/> hands over. They may change the membership.</summary>
    private static bool CommitsBacklog(Ready ready) =>
        ready.HardState is { } hardState && ready.CommittedEntries.Count > 0 && ready.CommittedEntries[^1].Index < hardState.Commit;

    private static bool IsAlreadyStored(Ready ready)
    {
        return ready.Snapshot is null
            && ready.CommittedEntries.Count > 0
            && (ready.Entries.Count == 0 || ready.CommittedEntries[^1].Index < ready.Entries[0].Index);
    }

    private void PublishState(Ready ready, HardState hardState)
    {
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

            if (softState.Leader != _lastSoftState.Leader)
            {
                // Repeat requests that the old leader has not answered.
                reads.RepeatRequest();
            }

            lessor.RoleChanged(softState.Role);
            _lastSoftState = softState;
        }
    }

    private void Send(IReadOnlyList<Message> messages, int start, int end)
    {
        if (start < end)
        {
            Send(commitMessages.Filter(messages, start, end));
        }
    }

    private void Send(IReadOnlyList<Message> messages)
    {
        for (int i = 0; i < messages.Count; i++)
        {
            marks.AddTo(messages[i]);
        }

        if (messages.Count > 0)
        {
            peers.Send(messages);
        }
    }

    private void Store(Ready ready, bool sync)
    {
        if (ready.Snapshot is { } snapshot)
        {
            _lastHardState = ready.HardState ?? _lastHardState;
            snapshots.Install(snapshot, _lastHardState);
        }

        long startTimestamp = Stopwatch.GetTimestamp();
        if (ready.Entries.Count > 0 || ready.HardState is not null)
        {
            storage.Append(ready.HardState, ready.Entries, sync);
        }

        if (ready.Entries.Count > 0)
        {
            times.Stored(new StoredBatch(
                ready.Entries[0].Index, ready.Entries[^1].Index, startTimestamp, Stopwatch.GetTimestamp(), state.Role == RaftRole.Leader));
            log.Append(ready.Entries);
        }

        if (ready.HardState is { } hardState)
        {
            log.SetHardState(hardState);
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
