// Parts of this file were translated from raft.go of etcd-io/raft, and changed.
// Copyright The etcd Authors, Apache License 2.0. See NOTICE.

namespace WebEtcd.Raft;

/// <summary>Appends proposals to the log, replicates them, and commits the entries that a quorum has stored.</summary>
internal sealed class LeaderRole : Role
{
    private readonly LeaderTransfer _transfer;
    private readonly ReadCoordinator _reads;
    private readonly HashSet<ulong> _probedInTick = [];
    private int _heartbeatElapsed;

    public LeaderRole(RaftCore core, ulong pendingConfIndex)
        : base(core)
    {
        _transfer = new LeaderTransfer(core);
        _reads = new ReadCoordinator(core);
        Proposals = new ProposalAppender(core, _transfer, pendingConfIndex);
    }

    public override RaftRole Kind => RaftRole.Leader;

    public ProposalAppender Proposals { get; }

    /// <summary>The member to which leadership is being transferred, or none.</summary>
    public ulong TransferTarget => _transfer.Target;

    public override void Tick()
    {
        _probedInTick.Clear();
        _heartbeatElapsed++;
        Core.ElectionElapsed++;
        if (Core.ElectionElapsed >= Core.Config.ElectionTicks)
        {
            Core.ElectionElapsed = 0;
            CheckQuorum();
            if (Core.Role != this)
            {
                return;
            }

            // A transfer that takes longer than an election timeout is aborted, and this leader accepts proposals again.
            _transfer.Abort(RaftTraceReason.TimedOut);
        }

        if (_heartbeatElapsed >= Core.Config.HeartbeatTicks)
        {
            _heartbeatElapsed = 0;
            Core.Replicator.BroadcastHeartbeat(_reads.HeartbeatContext());
        }
    }

    /// <summary>Sends a heartbeat to one member, if it belongs to the configuration.</summary>
    public void SendHeartbeat(ulong id)
    {
        if (id != Core.Id && Core.Tracker.Progress.Find(id) is { } member)
        {
            Core.Replicator.SendHeartbeat(member, _reads.HeartbeatContext());
        }
    }

    public override RaftResult Propose(EntryType type, IReadOnlyList<ReadOnlyMemory<byte>> payloads) => Proposals.Propose(type, payloads);

    public override RaftResult Step(Message message)
    {
        switch (message.Type)
        {
            case MessageType.Propose:
                return Proposals.ProposeForwarded(message.Entries);
            case MessageType.ReadIndex:
                _reads.Request(message);
                return RaftResult.Ok;
        }

        if (Core.Tracker.Progress.Find(message.From) is not { } member)
        {
            return RaftResult.Ok;
        }

        ProgressState before = member.State;
        ProcessFromMember(member, message);

        // The code that sends a snapshot also traces the change to the Snapshot state.
        if (member.State != before && member.State != ProgressState.Snapshot)
        {
            Core.Trace?.ProgressChanged(member, before, ProgressReason(message));
        }

        return RaftResult.Ok;
    }

    /// <summary>
    /// Commits the entries that a quorum has stored. Returns true if the commit index has advanced. Does nothing if the last of these entries is from an older
    /// term, because such an entry may still be replaced although a majority has it (Raft paper, figure 8).
    /// </summary>
    public bool TryCommit() => Core.Log.TryCommit(Core.Tracker.Committed, Core.Term);

    /// <summary>Commits the entries that the new quorum has already stored, and sends new members their first probe.</summary>
    public void OnConfigurationChanged()
    {
        if (TryCommit())
        {
            Core.Replicator.BroadcastAppend(sendIfEmpty: true);
        }
        else
        {
            Core.Replicator.BroadcastAppend(sendIfEmpty: false);
        }

        _reads.AnswerReadyReads();
        _transfer.AbortUnlessVoter();
    }

    private static RaftTraceReason ProgressReason(Message message) => message.Type switch
    {
        MessageType.Unreachable => RaftTraceReason.Unreachable,
        MessageType.SnapshotStatus => message.Reject ? RaftTraceReason.SnapshotLost : RaftTraceReason.SnapshotDelivered,
        MessageType.AppendResponse => message.Reject ? RaftTraceReason.LogMismatch : RaftTraceReason.Stored,
        _ => RaftTraceReason.None,
    };

    /// <summary>Processes a message from a member, or a report about it.</summary>
    private void ProcessFromMember(Progress member, Message message)
    {
        switch (message.Type)
        {
            case MessageType.AppendResponse when message.Reject:
                OnAppendRejected(member, message);
                break;
            case MessageType.AppendResponse when message.Index <= Core.Log.LastIndex:
                OnAppendStored(member, message.Index);
                break;
            case MessageType.HeartbeatResponse:
                OnHeartbeatResponse(member, message);
                break;
            case MessageType.SnapshotStatus:
                OnSnapshotStatus(member, message.Reject);
                break;
            case MessageType.Unreachable when member.State == ProgressState.Replicate:
                // Appends in flight are probably lost: probe to find out which of them arrived.
                member.BecomeProbe();
                break;
            case MessageType.TransferLeader:
                _transfer.Start(member);
                break;
            case MessageType.VoteResponse:
                // A late vote: the election is already won.
                Core.Trace?.VoteResponseReceived(message, Core.Term);
                break;
        }
    }

    private void CheckQuorum()
    {
        if (!Core.Tracker.QuorumActive)
        {
            Core.BecomeFollower(Core.Term, RaftCore.None, RaftTraceReason.QuorumLost);
        }

        ProgressMap members = Core.Tracker.Progress;
        for (int i = 0; i < members.Count; i++)
        {
            if (members[i].Id != Core.Id)
            {
                members[i].WasActiveAtLastCheck = members[i].RecentActive;
                members[i].RecentActive = false;
            }
        }
    }

    /// <summary>
    /// The follower's log differs at the probed index. The follower reports an index where the logs may still match, and its term there. Entries of this log
    /// with a higher term cannot match, so all of them are skipped at once.
    /// </summary>
    private void OnAppendRejected(Progress member, Message message)
    {
        member.RecentActive = true;
        ulong hint = message.LogTerm > 0 ? Core.Log.FindConflictByTerm(message.RejectHint, message.LogTerm).Index : message.RejectHint;
        if (!member.TryDecrease(message.Index, hint))
        {
            return;
        }

        if (member.State == ProgressState.Replicate)
        {
            member.BecomeProbe();
        }

        Core.Replicator.TrySendAppend(member, sendIfEmpty: true);
    }

    private void OnAppendStored(Progress member, ulong index)
    {
        member.RecentActive = true;

        // A response that confirms no new entry still ends probing, because it confirms where the logs match.
        // But index 0 is also the response to an append of an earlier term, which a heartbeat of this term has overtaken.
        bool answersProbe = member.State == ProgressState.Probe && member.Match == index && (index > 0 || member.Next == 1);
        if (!member.TryUpdate(index) && !answersProbe)
        {
            return;
        }

        UpdateState(member, index);
        if (TryCommit())
        {
            _reads.AnswerReadyReads();
            Core.Replicator.BroadcastAppend(sendIfEmpty: true);
        }
        else if (member.Id != Core.Id && member.NeedsCommitIndex(Core.Log.Committed))
        {
            Core.Replicator.TrySendAppend(member, sendIfEmpty: true);
        }

        if (member.Id == Core.Id)
        {
            return;
        }

        // The response made room in the window for more entries.
        while (Core.Replicator.TrySendAppend(member, sendIfEmpty: false))
        {
        }

        _transfer.OnProgress(member);
    }

    private void UpdateState(Progress member, ulong index)
    {
        switch (member.State)
        {
            case ProgressState.Probe:
                member.OnProbeAccepted();
                break;
            case ProgressState.Snapshot when member.Match + 1 >= Core.Log.FirstIndex:
                // The follower now has all entries before the first entry of this log, so the rest can be sent as entries.
                member.BecomeProbe();
                member.BecomeReplicate();
                break;
            case ProgressState.Replicate:
                member.Inflights.RemoveUpTo(index);
                break;
        }
    }

    private void OnHeartbeatResponse(Progress member, Message message)
    {
        member.RecentActive = true;

        // A follower answers heartbeats while appends wait for its link or its disk. Each round of reads would queue another append for it.
        if (message.Context.IsEmpty || _probedInTick.Add(member.Id))
        {
            member.FlowPaused = false;
            if (member.Match < Core.Log.LastIndex || member.State == ProgressState.Probe)
            {
                Core.Replicator.TrySendAppend(member, sendIfEmpty: true);
            }
        }

        _reads.OnHeartbeatResponse(message.From, message.Context);
    }

    private static void OnSnapshotStatus(Progress member, bool failed)
    {
        if (member.State != ProgressState.Snapshot)
        {
            return;
        }

        if (failed)
        {
            member.AbortSnapshot();
        }
        else
        {
            member.BecomeProbe();
        }

        // Send no appends until the follower responds: to the snapshot if it was delivered, otherwise to the next heartbeat.
        member.FlowPaused = true;
    }
}

/// <summary>
/// Transfers leadership to another voter: sends it the missing entries, then tells it to campaign at once. Proposals are dropped during the transfer.
/// </summary>
internal sealed class LeaderTransfer(RaftCore core)
{
    /// <summary>The member to which leadership is being transferred, or none.</summary>
    public ulong Target { get; private set; } = RaftCore.None;

    public bool IsInProgress => Target != RaftCore.None;

    public void Start(Progress target)
    {
        if (target.IsLearner || target.Id == Target)
        {
            return;
        }

        Abort(RaftTraceReason.Replaced);
        if (target.Id == core.Id)
        {
            return;
        }

        // Restart the election timeout: the transfer is aborted when it ends.
        core.ElectionElapsed = 0;
        Target = target.Id;
        core.Trace?.TransferChanged(RaftTraceKind.TransferStarted, Target);
        if (target.Match == core.Log.LastIndex)
        {
            SendTimeoutNow();
        }
        else
        {
            core.Replicator.TrySendAppend(target, sendIfEmpty: true);
        }
    }

    public void OnProgress(Progress member)
    {
        if (member.Id == Target && member.Match == core.Log.LastIndex)
        {
            SendTimeoutNow();
        }
    }

    public void Abort(RaftTraceReason reason)
    {
        if (IsInProgress)
        {
            core.Trace?.TransferChanged(RaftTraceKind.TransferAborted, Target, reason);
            Target = RaftCore.None;
        }
    }

    /// <summary>Aborts the transfer if its target is no longer a voter.</summary>
    public void AbortUnlessVoter()
    {
        if (!core.Tracker.Voters.Contains(Target))
        {
            Abort(RaftTraceReason.Removed);
        }
    }

    private void SendTimeoutNow() => core.Send(new Message { Type = MessageType.TimeoutNow, To = Target });
}
