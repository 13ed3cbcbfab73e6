// Parts of this file were translated from raft.go of etcd-io/raft, and changed.
// Copyright The etcd Authors, Apache License 2.0. See NOTICE.

namespace WebEtcd.Raft;

/// <summary>
/// The state of one member, and the rules for all roles: terms, votes, transitions. The subclasses of <see cref="Role"/> contain the rules for a single role.
/// </summary>
internal sealed class RaftCore
{
    public const ulong None = 0;

    public RaftCore(RaftConfig config)
    {
        Config = config;
        Outbox = new Outbox(config.Id);
        ulong maxApplying = config.MaxCommittedSizePerReady == 0 ? config.MaxSizePerMessage : config.MaxCommittedSizePerReady;
        Log = new RaftLog(config.Storage, Math.Max(1, maxApplying));
        Tracker = new ProgressTracker(config.MaxInflightMessages, config.MaxInflightBytes);
        Election = new Election(this);
        Receiver = new LogReceiver(this);
        Replicator = new Replicator(this);
        Membership = new ConfigurationApplier(this);

        (HardState hardState, ConfState? confState) = config.Storage.InitialState();
        Membership.Restore(confState);
        LoadHardState(hardState);
        Role = new FollowerRole(this);
        BecomeFollower(Term, None, RaftTraceReason.None);

        // Created last, so that loading the stored state is not traced.
        Trace = config.Trace is { } trace ? new Tracer(this, trace) : null;
    }

    public RaftConfig Config { get; }

    public Outbox Outbox { get; }

    public RaftLog Log { get; }

    public ProgressTracker Tracker { get; }

    public Election Election { get; }

    public LogReceiver Receiver { get; }

    public Replicator Replicator { get; }

    public ConfigurationApplier Membership { get; }

    /// <summary>Null if <see cref="RaftConfig.Trace"/> is null.</summary>
    public Tracer? Trace { get; }

    public List<ReadState> ReadStates { get; set; } = [];

    public Role Role { get; private set; }

    public ulong Id => Config.Id;

    public ulong Term { get; private set; }

    /// <summary>The member that this member voted for in <see cref="Term"/>, or none.</summary>
    public ulong Vote { get; set; }

    /// <summary>The known leader, or none.</summary>
    public ulong Leader { get; private set; }

    /// <summary>Ticks since the last message from the leader, or since the last election timeout.</summary>
    public int ElectionElapsed { get; set; }

    /// <summary>
    /// The current election timeout in ticks. It is random in [ElectionTicks, 2 * ElectionTicks), so that members do not keep campaigning at the same time.
    /// </summary>
    public int RandomizedElectionTimeout { get; set; }

    /// <summary>The last leader whose process has probably ended (<see cref="RaftNode.ReportEnded"/>), or none.</summary>
    private ulong _endedLeader;

    public SoftState SoftState => new(Leader, Role.Kind);

    public HardState HardState => new(Term, Vote, Log.Committed);

    /// <summary>True if this member may become leader: it is a voter and is not waiting for a snapshot to be stored.</summary>
    public bool Promotable => !IsDetached && Tracker.Progress.Find(Id) is { IsLearner: false } && !Log.HasPendingSnapshot;

    public bool IsDetached { get; private set; }

    public void Detach()
    {
        IsDetached = true;
        BecomeFollower(Term, None, RaftTraceReason.Diverged);
    }

    public void Send(Message message) => Outbox.Send(message, Term);

    /// <summary>Processes a message that passed the checks of <see cref="RaftNode.Step"/>.</summary>
    public RaftResult Step(Message message)
    {
        if (message.Term > Term)
        {
            if (!AdmitHigherTerm(message))
            {
                return RaftResult.Ok;
            }
        }
        else if (message.Term < Term && message.Term != 0)
        {
            AnswerLowerTerm(message);
            return RaftResult.Ok;
        }

        if (message.Type is MessageType.Vote or MessageType.PreVote)
        {
            Election.AnswerVote(message);
            return RaftResult.Ok;
        }

        return Role.Step(message);
    }

    /// <summary>
    /// Records that the log up to <paramref name="last"/>, and the snapshot, are stored. If the term has changed since, writes in progress may replace those
    /// entries, so they stay unstable until a later write is reported. A snapshot holds only committed state and is valid in any term.
    /// </summary>
    public void OnStored(ulong term, EntryId last, Snapshot? snapshot)
    {
        if (last.Index != 0 && term == Term)
        {
            Log.StableTo(last);
        }

        if (snapshot is not null)
        {
            Log.SnapshotStableTo(snapshot.Metadata.Index);
            Log.AppliedTo(snapshot.Metadata.Index);
        }
    }

    public void OnApplied(IReadOnlyList<Entry> entries)
    {
        if (entries.Count == 0)
        {
            return;
        }

        Log.AppliedTo(entries[^1].Index);
        (Role as LeaderRole)?.Proposals.Release(EntrySize.PayloadBytes(entries));
    }

    /// <param name="causedBy">The member whose message caused the change, or none.</param>
    public void BecomeFollower(ulong term, ulong leader, RaftTraceReason reason, ulong causedBy = None)
    {
        RoleState before = CaptureState();
        Reset(term);
        Leader = leader;
        Role = new FollowerRole(this);
        Trace?.StateChanged(before, reason, causedBy);
    }

    public void BecomeCandidate(RaftTraceReason reason)
    {
        RequireNot(RaftRole.Leader, RaftRole.Candidate);
        RoleState before = CaptureState();
        Reset(Term + 1);
        Vote = Id;
        Role = new CandidateRole(this, RaftRole.Candidate);
        Trace?.StateChanged(before, reason, None);
    }

    /// <summary>A pre-vote changes neither term nor vote.</summary>
    public void BecomePreCandidate(RaftTraceReason reason)
    {
        RequireNot(RaftRole.Leader, RaftRole.PreCandidate);
        RoleState before = CaptureState();
        Tracker.ResetVotes();
        Leader = None;
        Role = new CandidateRole(this, RaftRole.PreCandidate);
        Trace?.StateChanged(before, reason, None);
    }

    public void BecomeLeader()
    {
        RequireNot(RaftRole.Follower, RaftRole.Leader);
        RoleState before = CaptureState();
        Reset(Term);
        Leader = Id;
        Progress self = Tracker.Progress.Find(Id) ?? throw new RaftInvariantException($"{Id:x} leads without being a member");
        self.BecomeReplicate();
        self.RecentActive = true;

        // Assume that the last unapplied entry is a configuration change: it is not worth the cost to search the log.
        var leader = new LeaderRole(this, pendingConfIndex: Log.LastIndex);
        Role = leader;
        Trace?.StateChanged(before, RaftTraceReason.VotesGranted, None);
        leader.Proposals.AppendEmpty();
    }

    /// <summary>Shortens the election timeout if the member is the leader. Needs the pre-vote, so that a mistake does not disturb the leader.</summary>
    public void SuspectLeader(ulong id)
    {
        if (Role.Kind == RaftRole.Follower && id != None && id == Leader && id != _endedLeader && Config.PreVote)
        {
            _endedLeader = id;
            RandomizedElectionTimeout = Math.Min(RandomizedElectionTimeout, ElectionElapsed + (2 * Config.HeartbeatTicks));
        }
    }

    /// <summary>The next campaign comes after a whole election timeout.</summary>
    public void RestartElectionTimer()
    {
        ElectionElapsed = 0;
        if (_endedLeader != None)
        {
            RandomizedElectionTimeout = NextElectionTimeout();
        }
    }

    /// <summary>Records a message from the leader of this term.</summary>
    public void HearLeader(ulong leader)
    {
        RestartElectionTimer();
        _endedLeader = None;
        SetLeader(leader, RaftTraceReason.HeardLeader);
    }

    public void SetLeader(ulong leader, RaftTraceReason reason)
    {
        if (leader != Leader)
        {
            RoleState before = CaptureState();
            Leader = leader;
            Trace?.StateChanged(before, reason, None);
        }
    }

    private void LoadHardState(HardState hardState)
    {
        if (hardState.Commit > Log.LastIndex)
        {
            throw new RaftInvariantException(
                $"index {hardState.Commit} was stored as committed, but the log ends at {Log.LastIndex}: it was damaged, truncated or lost");
        }

        Term = hardState.Term;
        Vote = hardState.Vote;
        Log.CommitTo(hardState.Commit);
        if (Config.Applied == 0)
        {
            return;
        }

        // The commit index is not always synced, so after a crash it may be lower than the last applied index. Applied entries are committed.
        if (Config.Applied > Log.LastIndex)
        {
            throw new RaftInvariantException(
                $"index {Config.Applied} was applied, but the log ends at {Log.LastIndex}: it was damaged, truncated or lost");
        }

        Log.CommitTo(Config.Applied);
        Log.AppliedTo(Config.Applied);
    }

    private void Reset(ulong term)
    {
        if (Term != term)
        {
            Term = term;
            Vote = None;
        }

        Leader = None;
        ElectionElapsed = 0;
        _endedLeader = None;
        RandomizedElectionTimeout = NextElectionTimeout();
        Tracker.ResetVotes();
        Tracker.ResetProgress(Id, Log.LastIndex);
    }

    private int NextElectionTimeout() => Config.ElectionTicks + Config.Random.Next(Config.ElectionTicks);

    /// <summary>Enters the message's term if necessary. Returns false if the message must be ignored.</summary>
    private bool AdmitHigherTerm(Message message)
    {
        if (message.Type is MessageType.Vote or MessageType.PreVote)
        {
            // A member that has a leader ignores vote requests, unless the leader itself requested the campaign.
            bool inLease = Leader != None && Leader != _endedLeader && ElectionElapsed < Config.ElectionTicks;
            if (inLease && !Election.IsForLeaderTransfer(message))
            {
                Trace?.VoteRefused(message, RaftTraceReason.HearsLeader, Leader);
                return false;
            }
        }

        if (message.Type == MessageType.PreVote || (message.Type == MessageType.PreVoteResponse && !message.Reject))
        {
            // The term of a pre-vote has not begun yet.
            return true;
        }

        bool fromLeader = message.Type is MessageType.Append or MessageType.Heartbeat or MessageType.Snapshot;
        BecomeFollower(message.Term, fromLeader ? message.From : None, RaftTraceReason.HigherTerm, message.From);
        return true;
    }

    private void AnswerLowerTerm(Message message)
    {
        if (message.Type is MessageType.Heartbeat or MessageType.Append)
        {
            // The sender leads an older term. This member may have raised its term alone behind a partition, and its vote requests are
            // ignored. The response has the higher term, so the old leader steps down, and a new election includes this member.
            Send(new Message { Type = MessageType.AppendResponse, To = message.From });
        }
        else if (message.Type == MessageType.PreVote)
        {
            // Without a response, a group could get stuck if a member with a higher term has a shorter log.
            Send(new Message { Type = MessageType.PreVoteResponse, To = message.From, Term = Term, Reject = true });
            Trace?.VoteRefused(message, RaftTraceReason.LowerTerm, None);
        }
        else if (message.Type == MessageType.Vote)
        {
            Trace?.VoteRefused(message, RaftTraceReason.LowerTerm, None);
        }
    }

    private RoleState CaptureState() => new(Role.Kind, Term, Leader, (Role as LeaderRole)?.TransferTarget ?? None);

    private void RequireNot(RaftRole forbidden, RaftRole wanted)
    {
        if (Role.Kind == forbidden)
        {
            throw new RaftInvariantException($"{forbidden} cannot become {wanted}");
        }
    }
}
