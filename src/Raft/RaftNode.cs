namespace WebEtcd.Raft;

/// <summary>Result of a call to <see cref="RaftNode"/>.</summary>
public enum RaftResult
{
    Ok = 0,

    /// <summary>The proposal was not accepted: no leader, a leadership transfer, or too many uncommitted bytes.</summary>
    ProposalDropped,

    /// <summary>The type of the message is not one that members send to each other.</summary>
    StepLocalMessage,

    /// <summary>A response came from a member that is not in the configuration.</summary>
    StepPeerNotFound,

    /// <summary>The message is invalid: it has no term or no sender, or its entries are not consecutive. It was ignored.</summary>
    InvalidMessage,

    /// <summary>
    /// The leader's message contradicts an entry that is committed here. So a quorum has lost entries that it had stored, for example because its
    /// disks were set back. The message was not answered; see <see cref="RaftNode.Detach"/>.
    /// </summary>
    HistoryConflict,
}

/// <summary>
/// The Raft protocol for one member, without threads, clock or I/O. Its input is time (<see cref="Tick"/>), messages (<see cref="Step"/>) and proposals; its
/// output is <see cref="Ready"/>. Not thread-safe: only one thread, the raft thread, may call it.
/// </summary>
/// <remarks>
/// docs/raft.md specifies its behaviour.
/// Guarantees: one leader for each term; two logs with an entry of the same term and index are equal up to that entry; a committed entry is in the log of every
/// later leader. In return the owner must store the content of a <see cref="Ready"/> before it sends the messages that depend on it. To found a group, give
/// every first member the same configuration and a snapshot index of at least 1 (see <see cref="MemoryLogStorage"/>). Members that join later start empty and
/// get the configuration with a snapshot. Any method may throw <see cref="RaftInvariantException"/>; the object must not be used afterwards.
/// </remarks>
public sealed class RaftNode
{
    private readonly RaftCore _core;
    private readonly ReadyBuilder _ready;

    /// <summary>Starts as a follower with the stored state.</summary>
    /// <exception cref="ArgumentException">The settings are invalid; the message lists the errors.</exception>
    /// <exception cref="RaftInvariantException">The stored state is inconsistent, for example because the end of the log was lost.</exception>
    public RaftNode(RaftConfig config)
    {
        ArgumentNullException.ThrowIfNull(config);
        IReadOnlyList<string> errors = config.Validate();
        if (errors.Count > 0)
        {
            throw new ArgumentException(string.Join("; ", errors), nameof(config));
        }

        _core = new RaftCore(config);
        _ready = new ReadyBuilder(_core, config.Storage.InitialState().HardState);
    }

    public bool HasReady => _ready.HasReady;

    public SoftState SoftState => _core.SoftState;

    /// <summary>True while this leader transfers leadership to another member. During the transfer it drops proposals.</summary>
    public bool IsTransferringLeadership => _core.Role is LeaderRole { TransferTarget: not RaftCore.None };

    /// <summary>True if this leader would replace any configuration change by an empty entry, because an earlier change may not be applied yet.</summary>
    public bool IsConfChangePending => _core.Role is LeaderRole { Proposals.IsConfChangePending: true };

    /// <summary>Current term, vote and commit index. If they changed, the next <see cref="Ready"/> contains them.</summary>
    public HardState HardState => _core.HardState;

    public void Tick() => _core.Role.Tick();

    public RaftResult Campaign()
    {
        _core.Election.Hup(RaftTraceReason.Requested);
        return RaftResult.Ok;
    }

    /// <summary>Proposes requests as consecutive entries: either all requests are appended, or none.</summary>
    /// <remarks>
    /// A follower forwards the requests to the leader; <see cref="RaftResult.Ok"/> then does not mean that they arrived. The leader appends them only in the
    /// current term. So once an entry of a later term is committed, requests that were not committed before that entry will never be committed.
    /// </remarks>
    public RaftResult Propose(IReadOnlyList<ReadOnlyMemory<byte>> requests)
    {
        ArgumentNullException.ThrowIfNull(requests);
        ArgumentOutOfRangeException.ThrowIfZero(requests.Count, nameof(requests));
        return _core.Role.Propose(EntryType.Normal, requests);
    }

    /// <summary>Proposes a configuration change.</summary>
    /// <remarks>
    /// A leader that cannot make the change now (another change may be pending, or the change is invalid) appends an empty entry instead. The owner applies it
    /// like any other entry.
    /// </remarks>
    public RaftResult ProposeConfChange(ConfChange change)
    {
        ArgumentNullException.ThrowIfNull(change);
        return _core.Role.Propose(EntryType.ConfChangeV2, [change.Encode()]);
    }

    /// <summary>Activates a committed configuration change. Call it for every committed change that the state machine did not reject.</summary>
    public ConfState ApplyConfChange(ConfChange change)
    {
        ArgumentNullException.ThrowIfNull(change);
        return _core.Membership.Apply(change);
    }

    /// <summary>Processes a message from another member, or one that <see cref="AdvanceBeforeSync"/> has returned.</summary>
    public RaftResult Step(Message message)
    {
        ArgumentNullException.ThrowIfNull(message);
        if (!MessageRules.IsBetweenMembers(message.Type))
        {
            return RaftResult.StepLocalMessage;
        }

        if (!MessageCheck.IsValid(message))
        {
            return RaftResult.InvalidMessage;
        }

        if (_core.IsDetached)
        {
            return RaftResult.Ok;
        }

        return MessageRules.IsResponse(message.Type) && _core.Tracker.Progress.Find(message.From) is null
            ? RaftResult.StepPeerNotFound
            : _core.Step(message);
    }

    /// <summary>Takes the pending work. Call <see cref="AdvanceBeforeSync"/> before the next call.</summary>
    /// <remarks>The lists in the result never change, so other threads may read them at any time.</remarks>
    public Ready Ready() => _ready.Next();

    /// <summary>
    /// Reports that <see cref="RaftConfig.Storage"/> has the last <see cref="Ready"/>, and that its entries are applied.
    /// Until the disk has it, the owner must hold back acknowledgements, votes and requests for votes.
    /// </summary>
    /// <param name="ownMessages">Gets this member's own acknowledgements and votes. Pass them to <see cref="Step"/> after the sync.</param>
    public void AdvanceBeforeSync(List<Message> ownMessages)
    {
        ArgumentNullException.ThrowIfNull(ownMessages);
        _ready.Advance(ownMessages);
    }

    /// <summary>
    /// Requests a linearizable read. The response is a <see cref="ReadState"/> with the same context. If leadership is lost before the read is confirmed, there
    /// is no response.
    /// </summary>
    public void ReadIndex(ReadOnlyMemory<byte> requestContext) =>
        _core.Role.Step(new Message { Type = MessageType.ReadIndex, Entries = [new Entry(0, 0, EntryType.Normal, requestContext)] });

    /// <summary>Transfers leadership to a voter.</summary>
    public void TransferLeader(ulong transferee) => _core.Role.Step(new Message { Type = MessageType.TransferLeader, From = transferee });

    /// <summary>Reports that messages reach another member again. A leader sends it a heartbeat at once, so that it need not wait for the next tick to catch up.</summary>
    public void ReportConnected(ulong id) => (_core.Role as LeaderRole)?.SendHeartbeat(id);

    /// <summary>Reports that a message to another member could not be delivered.</summary>
    public void ReportUnreachable(ulong id) => _core.Role.Step(new Message { Type = MessageType.Unreachable, From = id });

    /// <summary>
    /// Reports that the process of another member has probably ended. If it was the leader, this member campaigns after two heartbeat intervals instead of an
    /// election timeout, and may vote for others meanwhile. A heartbeat proves that the leader lives, and restores the timeout.
    /// </summary>
    public void ReportEnded(ulong id) => _core.SuspectLeader(id);

    /// <summary>Reports whether a snapshot was delivered to another member.</summary>
    public void ReportSnapshot(ulong id, bool delivered) =>
        _core.Role.Step(new Message { Type = MessageType.SnapshotStatus, From = id, Reject = !delivered });

    /// <summary>From now on this member has no leader, never campaigns, and ignores all other members. So its log stays as it is.</summary>
    public void Detach() => _core.Detach();

    /// <summary>True while a snapshot from the leader is accepted but not stored yet.</summary>
    public bool HasPendingSnapshot => _core.Log.HasPendingSnapshot;

    /// <summary>The active configuration. Cheaper than <see cref="Status"/>.</summary>
    public ConfState Membership => _core.Tracker.Configuration.ToConfState();

    /// <summary>True if this member is the only voter.</summary>
    public bool IsSoleVoter => _core.Tracker.Voters.Count == 1 && _core.Tracker.Voters.Contains(_core.Id);

    public RaftStatus Status()
    {
        var leader = _core.Role as LeaderRole;
        var members = new List<MemberProgress>();
        for (int i = 0; leader is not null && i < _core.Tracker.Progress.Count; i++)
        {
            Progress member = _core.Tracker.Progress[i];
            bool isActive = member.RecentActive || member.WasActiveAtLastCheck;
            members.Add(new MemberProgress(member.Id, member.State, member.Match, member.Next, member.IsLearner, isActive, member.Inflights.Count)
            {
                IsPaused = member.IsPaused,
                PendingSnapshot = member.PendingSnapshot,
            });
        }

        var status = new RaftStatus(
            _core.Id,
            _core.HardState,
            _core.SoftState,
            _core.Log.Applied,
            _core.Log.LastIndex,
            leader?.TransferTarget ?? RaftCore.None,
            _core.Tracker.Configuration.ToConfState(),
            members) { LastTerm = _core.Log.TermOrZero(_core.Log.LastIndex) };
        if (leader is null && _core.Promotable)
        {
            status = status with { SilentTicks = _core.ElectionElapsed, ElectionTimeoutTicks = _core.RandomizedElectionTimeout };
        }

        return _core.Role is CandidateRole ? status with { Votes = _core.Tracker.CopyVotes() } : status;
    }
}
