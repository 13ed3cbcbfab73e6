// Parts of this file were translated from raft.go of etcd-io/raft, and changed.
// Copyright The etcd Authors, Apache License 2.0. See NOTICE.

namespace WebEtcd.Raft;

/// <summary>
/// The behaviour of a member in one role. Each change of role creates a new object, so state of the old role (a leader's transfer or pending reads) ends
/// with it.
/// </summary>
internal abstract class Role(RaftCore core)
{
    protected RaftCore Core { get; } = core;

    public abstract RaftRole Kind { get; }

    public abstract void Tick();

    /// <summary>Processes a message of the current term, or a message without a term.</summary>
    public abstract RaftResult Step(Message message);

    /// <summary>Proposes entries of one type. A leader appends them, a follower forwards them, a candidate drops them.</summary>
    public abstract RaftResult Propose(EntryType type, IReadOnlyList<ReadOnlyMemory<byte>> payloads);

    /// <summary>Followers and candidates campaign after an election timeout without a message from a leader.</summary>
    protected void TickElection()
    {
        Core.ElectionElapsed++;
        if (Core.ElectionElapsed >= Core.RandomizedElectionTimeout && Core.Promotable)
        {
            int silentTicks = Core.ElectionElapsed;
            Core.RestartElectionTimer();
            Core.Election.Hup(RaftTraceReason.ElectionTimeout, silentTicks);
        }
        else if (Core.ElectionElapsed >= Core.RandomizedElectionTimeout && !Core.Log.HasPendingSnapshot)
        {
            // A learner cannot campaign, and would otherwise name a lost leader for ever.
            Core.SetLeader(RaftCore.None, RaftTraceReason.ElectionTimeout);
        }
    }
}

/// <summary>Receives the leader's log, and forwards requests to the leader.</summary>
internal sealed class FollowerRole(RaftCore core) : Role(core)
{
    public override RaftRole Kind => RaftRole.Follower;

    public override void Tick() => TickElection();

    public override RaftResult Step(Message message)
    {
        switch (message.Type)
        {
            case MessageType.Append:
                Core.HearLeader(message.From);
                return Core.Receiver.Append(message);
            case MessageType.Heartbeat:
                Core.HearLeader(message.From);
                Core.Receiver.Heartbeat(message);
                break;
            case MessageType.Snapshot:
                Core.HearLeader(message.From);
                return Core.Receiver.InstallSnapshot(message);
            case MessageType.Propose when message.Term != 0:
                // The proposal was sent to this member as the leader of the term, but it no longer leads. The sender may propose it again in a later term.
                return RaftResult.ProposalDropped;
            case MessageType.Propose:
                return ForwardProposal(message.From, message.Entries, term: 0);
            case MessageType.ReadIndex when Core.Leader != RaftCore.None && message.From == RaftCore.None:
                // The term tells the leader that this member has followed it since the read began. A forwarded request proves nothing, and has none.
                Core.Send(new Message { Type = MessageType.ReadIndex, To = Core.Leader, Term = Core.Term, Entries = message.Entries });
                break;
            case MessageType.TransferLeader or MessageType.ReadIndex when Core.Leader != RaftCore.None:
                Core.Send(new Message { Type = message.Type, To = Core.Leader, From = message.From, Entries = message.Entries });
                break;
            case MessageType.TimeoutNow:
                Core.Election.HupForTransfer();
                break;
            case MessageType.ReadIndexResponse when Core.Log.Contradicts(new EntryId(message.Term, message.Index)):
                // A leader confirms reads only with an entry of its own term.
                return RaftResult.HistoryConflict;
            case MessageType.ReadIndexResponse when message.Entries.Count == 1:
                Core.Log.CommitTo(message.Commit);
                Core.ReadStates.Add(new ReadState(message.Index, message.Entries[0].Data));
                break;
        }

        return RaftResult.Ok;
    }

    public override RaftResult Propose(EntryType type, IReadOnlyList<ReadOnlyMemory<byte>> payloads)
    {
        var entries = new Entry[payloads.Count];
        for (int i = 0; i < entries.Length; i++)
        {
            entries[i] = new Entry(0, 0, type, payloads[i]);
        }

        return ForwardProposal(Core.Id, entries, Core.Term);
    }

    /// <param name="term">The only term in which the leader may append the entries; 0 for any term.</param>
    private RaftResult ForwardProposal(ulong from, IReadOnlyList<Entry> entries, ulong term)
    {
        if (Core.Leader == RaftCore.None)
        {
            return RaftResult.ProposalDropped;
        }

        Core.Send(new Message { Type = MessageType.Propose, To = Core.Leader, From = from, Term = term, Entries = entries });
        return RaftResult.Ok;
    }
}

/// <summary>A candidate or pre-candidate, which collects votes.</summary>
internal sealed class CandidateRole(RaftCore core, RaftRole kind) : Role(core)
{
    public override RaftRole Kind => kind;

    public override void Tick() => TickElection();

    public override RaftResult Step(Message message)
    {
        switch (message.Type)
        {
            case MessageType.Append:
                FollowLeader(message);
                return Core.Receiver.Append(message);
            case MessageType.Heartbeat:
                FollowLeader(message);
                Core.Receiver.Heartbeat(message);
                break;
            case MessageType.Snapshot:
                FollowLeader(message);
                return Core.Receiver.InstallSnapshot(message);
            case MessageType.Propose:
                return RaftResult.ProposalDropped;
            case MessageType.VoteResponse when kind == RaftRole.Candidate:
            case MessageType.PreVoteResponse when kind == RaftRole.PreCandidate:
                CountVote(message);
                break;
            case MessageType.PreVoteResponse when !message.Reject:
                // A late response to an earlier pre-vote.
                Core.Trace?.VoteResponseReceived(message, message.Term);
                break;
        }

        return RaftResult.Ok;
    }

    public override RaftResult Propose(EntryType type, IReadOnlyList<ReadOnlyMemory<byte>> payloads) => RaftResult.ProposalDropped;

    private void FollowLeader(Message message) =>
        Core.BecomeFollower(message.Term, message.From, RaftTraceReason.HeardLeader, message.From);

    private void CountVote(Message message)
    {
        Core.Trace?.VoteResponseReceived(message, kind == RaftRole.PreCandidate ? Core.Term + 1 : Core.Term);
        Core.Tracker.RecordVote(message.From, !message.Reject);
        switch (Core.Tracker.TallyVotes())
        {
            case VoteResult.Won when kind == RaftRole.PreCandidate:
                Core.Election.Campaign(preVote: false, RaftTraceReason.PreVoteWon);
                break;
            case VoteResult.Won:
                Core.BecomeLeader();
                Core.Replicator.BroadcastAppend(sendIfEmpty: true);
                break;
            case VoteResult.Lost:
                // Keep the current term, because a pre-vote does not change it.
                Core.BecomeFollower(Core.Term, RaftCore.None, RaftTraceReason.VotesRefused);
                break;
        }
    }
}

/// <summary>Processes the entries, heartbeats and snapshots that a follower gets from its leader.</summary>
internal sealed class LogReceiver(RaftCore core)
{
    public RaftResult Append(Message message)
    {
        RaftLog log = core.Log;
        var previous = new EntryId(message.LogTerm, message.Index);
        if (message.Index < log.Committed)
        {
            if (log.Contradicts(previous) || log.Contradicts(message.Entries))
            {
                return RaftResult.HistoryConflict;
            }

            // An old message. All entries committed here are also in the leader's log.
            Acknowledge(message.From, log.Committed);
            return RaftResult.Ok;
        }

        if (log.TryAppend(previous, message.Entries, message.Commit, out ulong last))
        {
            Acknowledge(message.From, last);
            return RaftResult.Ok;
        }

        if (log.Contradicts(previous))
        {
            return RaftResult.HistoryConflict;
        }

        // Send the last index at which the logs may agree. Up to the message's index, the leader has no entry with a higher term than the message's LogTerm.
        EntryId hint = log.FindConflictByTerm(Math.Min(message.Index, log.LastIndex), message.LogTerm);
        core.Send(new Message
        {
            Type = MessageType.AppendResponse,
            To = message.From,
            Index = message.Index,
            Reject = true,
            RejectHint = hint.Index,
            LogTerm = hint.Term,
        });
        return RaftResult.Ok;
    }

    public void Heartbeat(Message message)
    {
        core.Log.CommitTo(message.Commit);
        core.Send(new Message { Type = MessageType.HeartbeatResponse, To = message.From, Context = message.Context });
    }

    public RaftResult InstallSnapshot(Message message)
    {
        if (message.Snapshot is { Metadata: var last } && core.Log.Contradicts(new EntryId(last.Term, last.Index)))
        {
            return RaftResult.HistoryConflict;
        }

        bool restored = message.Snapshot is { } snapshot && TryRestore(snapshot);
        Acknowledge(message.From, restored ? core.Log.LastIndex : core.Log.Committed);
        return RaftResult.Ok;
    }

    private void Acknowledge(ulong leader, ulong index) =>
        core.Send(new Message { Type = MessageType.AppendResponse, To = leader, Index = index });

    /// <summary>Replaces the log by the snapshot. Returns false if the snapshot was not needed.</summary>
    private bool TryRestore(Snapshot snapshot)
    {
        SnapshotMetadata metadata = snapshot.Metadata;
        if (metadata.Index <= core.Log.Committed || !(Includes(metadata.ConfState, core.Id) || core.Log.LastIndex == 0))
        {
            return false;
        }

        if (core.Log.Matches(new EntryId(metadata.Term, metadata.Index)))
        {
            // The log has this entry, so all entries up to it are committed, and the snapshot is not needed.
            core.Log.CommitTo(metadata.Index);
            return false;
        }

        core.Log.Restore(snapshot);
        core.Membership.Restore(metadata.ConfState);
        return true;
    }

    /// <summary>
    /// A snapshot of a group without this member is ignored, unless this member's log is empty: then it is new, and the change that adds it may come after
    /// the snapshot.
    /// </summary>
    private static bool Includes(ConfState state, ulong id) =>
        state.Voters.Contains(id) || state.Learners.Contains(id);
}
