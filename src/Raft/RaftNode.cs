namespace WebEtcd.Raft;

/// <summary>Result of a call to <see cref="RaftNode"/>.</summary>
public enum RaftResult
{
    Ok = 0,

    /// <summary>
    /// The proposal was not accepted: no leader, a leadership transfer, or too many unapplied bytes.
    /// </summary>
    ProposalDropped,

    /// <summary>A response came from a member that is not in the configuration.</summary>
    StepPeerNotFound,

    /// <summary>
    /// The message is invalid: its type is unknown, it has no term or no sender, or its entries are not consecutive.
    /// It was ignored.
    /// </summary>
    InvalidMessage,

    /// <summary>
    /// The leader's message contradicts an entry that is committed here. So a quorum has lost entries that it had
    /// stored, for example because its disks were set back. The message was not answered; see
    /// <see cref="RaftNode.Detach"/>.
    /// </summary>
    HistoryConflict,
}

/// <summary>
/// The Raft protocol for one member, without threads, clock or I/O. Its input is time (<see cref="Tick"/>), messages
/// (<see cref="Step"/>) and proposals; its output is <see cref="Ready"/>. Not thread-safe: only one thread, the raft
/// thread, may call it.
/// </summary>
/// <remarks>
/// docs/raft.md specifies its behaviour. Guarantees: one leader for each term; two logs with an entry of the same
/// term and index are equal up to that entry; a committed entry is in the log of every later leader. In return the
/// owner must store the content of a <see cref="Ready"/> before it sends the messages that depend on it. To found a
/// group, give every first member the same configuration and a snapshot index of at least 1 (see
/// <see cref="EntryStore"/>). Members that join later start empty and get the configuration with a snapshot.
/// Any method may throw <see cref="RaftInvariantException"/>; the object must not be used afterwards.
/// </remarks>
public sealed class RaftNode
{
    private readonly MemberLog _log;
    private readonly ElectionClock _clock;
    private readonly LocalMember _member;
    private readonly Elections _elections;
    private readonly Requests _requests;
    private readonly Batcher _batcher;
    private readonly Dispatcher _dispatcher;

    /// <summary>Starts as a follower with the stored state.</summary>
    /// <exception cref="ArgumentException">The settings are invalid; the message lists the errors.</exception>
    /// <exception cref="RaftInvariantException">
    /// The stored state is inconsistent, for example because the end of the log was lost.
    /// </exception>
    public RaftNode(RaftConfig config)
    {
        ArgumentNullException.ThrowIfNull(config);
        if (config.FindProblems() is { Length: > 0 } errors)
        {
            throw new ArgumentException($"Invalid Raft settings: {string.Join("; ", errors)}", nameof(config));
        }

        var outbox = new Outbox(config.Id);
        var tracer = new Tracer(config);
        _log = new MemberLog(config.Log, config.HardState.Commit, config.Applied);
        _clock = new ElectionClock(config);
        _member = new LocalMember(config, _log, _clock, outbox, tracer);
        _elections = new Elections(config, _member, _log, _clock, outbox, tracer);
        _requests = new Requests(_member, outbox);
        _batcher = new Batcher(config, _member, _log, outbox);
        var follower = new Follower(_member, _log, outbox);
        _dispatcher = new Dispatcher(_member, _clock, _elections, follower, _requests, outbox);
    }

    public bool HasReady => _batcher.HasWork;

    public SoftState SoftState => _member.SoftState;

    /// <summary>
    /// True while this leader transfers leadership to another member. During the transfer it drops proposals.
    /// </summary>
    public bool IsTransferringLeadership => _member.Leadership is { TransferTarget: not 0 };

    /// <summary>
    /// True if this leader would replace any configuration change by an empty entry, because an earlier change may
    /// not be applied yet.
    /// </summary>
    public bool IsConfChangePending => _member.Leadership is { IsChangePending: true };

    /// <summary>False only on a leader whose log has no configuration change after this index.</summary>
    public bool MayHaveConfChangeAfter(ulong index) => _member.Leadership?.MayHaveChangeAfter(index) ?? true;

    /// <summary>
    /// Current term, vote and commit index. If they changed, the next <see cref="Ready"/> contains them.
    /// </summary>
    public HardState HardState => _member.HardState;

    /// <summary>The end of the log without the entries that the next <see cref="Ready"/> has for the disk.</summary>
    public ulong LastHandedOutIndex => _log.HandedToDisk;

    public void Tick()
    {
        if (_member.Leadership is not { } leadership)
        {
            _elections.Tick();
        }
        else if (!leadership.Tick())
        {
            _member.StepDown(RaftTraceReason.QuorumLost);
        }
    }

    public void Campaign() => _elections.Campaign(RaftTraceReason.Requested);

    /// <summary>Makes a leader a follower in its term, without naming a successor. Does nothing in other roles.</summary>
    public void Resign()
    {
        if (_member.Leadership is not null)
        {
            _member.StepDown(RaftTraceReason.Resigned);
        }
    }

    /// <summary>
    /// From now on, the election timer starts a campaign only after this many ticks without a leader; 0 ends that.
    /// The member still votes, and campaigns at once for a transfer.
    /// </summary>
    public void DelayCampaigns(int ticks)
    {
        ArgumentOutOfRangeException.ThrowIfNegative(ticks);
        _clock.DelayCampaigns(ticks);
    }

    /// <summary>Proposes requests as consecutive entries: either all requests are appended, or none.</summary>
    /// <remarks>
    /// A follower forwards the requests to the leader; <see cref="RaftResult.Ok"/> then does not mean that they
    /// arrived. The leader appends them only in the current term. So once an entry of a later term is committed,
    /// requests that were not committed before that entry will never be committed.
    /// </remarks>
    public RaftResult Propose(IReadOnlyList<ReadOnlyMemory<byte>> requests)
    {
        ArgumentNullException.ThrowIfNull(requests);
        ArgumentOutOfRangeException.ThrowIfZero(requests.Count);
        return _requests.Propose(EntryType.Normal, requests);
    }

    /// <summary>Proposes a configuration change.</summary>
    /// <remarks>
    /// A leader that cannot make the change now (another change may be pending, or the change is invalid) appends an
    /// empty entry instead. The owner applies it like any other entry.
    /// </remarks>
    public RaftResult ProposeConfChange(ConfChange change)
    {
        ArgumentNullException.ThrowIfNull(change);
        return _requests.Propose(EntryType.ConfChangeV2, [change.Encode()]);
    }

    /// <summary>
    /// Activates a committed configuration change. Call it for every committed change that the state machine did not
    /// reject.
    /// </summary>
    public ConfState ApplyConfChange(ConfChange change)
    {
        ArgumentNullException.ThrowIfNull(change);
        Roster next = _member.Roster.After(change)
            ?? throw new RaftInvariantException($"{change.Type} of member {change.NodeId:x} leaves no voter");
        _member.Reconfigure(next);
        return next.State;
    }

    /// <summary>
    /// Processes a message from another member, or one that <see cref="AdvanceBeforeSync"/> has returned.
    /// </summary>
    public RaftResult Step(Message message)
    {
        ArgumentNullException.ThrowIfNull(message);
        return _dispatcher.Receive(message);
    }

    /// <summary>Takes the pending work. Call <see cref="AdvanceBeforeSync"/> before the next call.</summary>
    /// <remarks>The lists in the result never change, so other threads may read them at any time.</remarks>
    public Ready Ready() => _batcher.Take();

    /// <summary>
    /// Reports that the last <see cref="Ready"/> is queued for the disk, and that its committed entries are applied.
    /// Until the disk has it, the owner must hold back its <see cref="Raft.Ready.MessagesAfterSync"/>.
    /// </summary>
    /// <param name="ownMessages">
    /// Gets this member's own acknowledgements and votes. Pass them to <see cref="Step"/> after the sync.
    /// </param>
    public void AdvanceBeforeSync(List<Message> ownMessages)
    {
        ArgumentNullException.ThrowIfNull(ownMessages);
        _batcher.Finish(ownMessages);
    }

    /// <summary>
    /// Requests a linearizable read. The response is a <see cref="ReadState"/> with the same context. If leadership
    /// is lost before the read is confirmed, there is no response.
    /// </summary>
    public void ReadIndex(ReadOnlyMemory<byte> requestContext) => _requests.Read(requestContext);

    /// <summary>Transfers leadership to a voter.</summary>
    public void TransferLeader(ulong transferee) => _requests.Transfer(transferee, entries: []);

    /// <summary>
    /// Reports that messages reach another member again. A leader sends it a heartbeat at once, so that it need not
    /// wait for the next tick to catch up.
    /// </summary>
    public void ReportConnected(ulong id) => _member.Leadership?.OnConnected(id);

    /// <summary>Reports that a message to another member could not be delivered.</summary>
    public void ReportUnreachable(ulong id) => _member.Leadership?.OnUnreachable(id);

    /// <summary>
    /// Reports that the process of another member has probably ended. If it was the leader, this member campaigns
    /// after two heartbeat intervals instead of an election timeout, and may vote for others meanwhile. A heartbeat
    /// proves that the leader lives, and restores the timeout.
    /// </summary>
    public void ReportEnded(ulong id) => _elections.OnProcessEnded(id);

    /// <summary>Reports whether a snapshot was delivered to another member.</summary>
    public void ReportSnapshot(ulong id, bool delivered) => _member.Leadership?.OnSnapshotReported(id, delivered);

    /// <summary>
    /// From now on this member has no leader, never campaigns, and ignores all other members. So its log stays as it
    /// is.
    /// </summary>
    public void Detach() => _member.Detach();

    /// <summary>True while a snapshot from the leader is accepted but not stored yet.</summary>
    public bool HasPendingSnapshot => _log.HasPendingSnapshot;

    /// <summary>The active configuration. Cheaper than <see cref="Status"/>.</summary>
    public ConfState Membership => _member.Roster.State;

    /// <summary>True if this member is the only voter.</summary>
    public bool IsSoleVoter => _member.Roster.IsSoleVoter(_member.Id);

    public RaftStatus Status()
    {
        MemberProgress[] progress = _member.Leadership?.DescribeFeeds() ?? [];
        ulong transferee = _member.Standing.TransferTarget;
        return new(_member.Id, HardState, SoftState, _log.Applied, _log.LastIndex, transferee, Membership, progress)
        {
            LastTerm = _log.Last.Term,
            Votes = _member.Ballot?.CopyAnswers() ?? RaftStatus.EmptyVotes,
            SilentTicks = _elections.IsEligible ? _clock.Silence : 0,
            ElectionTimeoutTicks = _elections.IsEligible ? _clock.Timeout : 0,
        };
    }
}
