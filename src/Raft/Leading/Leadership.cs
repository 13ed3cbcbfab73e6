namespace WebEtcd.Raft;

/// <summary>
/// One term as the leader: commits entries, checks the quorum, and transfers leadership. The member drops this object
/// when it steps down, and with it all feeds, waiting reads and reserved bytes.
/// </summary>
internal sealed class Leadership
{
    private readonly RaftConfig _config;
    private readonly ulong _term;
    private readonly MemberLog _log;
    private readonly ElectionClock _clock;
    private readonly Outbox _outbox;
    private readonly Tracer _tracer;
    private readonly Proposals _proposals;
    private readonly Replication _replication;
    private readonly LeaderReads _reads;
    private int _ticksSinceHeartbeats;

    public Leadership(
        RaftConfig config, ulong term, Roster roster, MemberLog log, ElectionClock clock, Outbox outbox, Tracer tracer)
    {
        _config = config;
        _term = term;
        _log = log;
        _clock = clock;
        _outbox = outbox;
        _tracer = tracer;
        _proposals = new Proposals(config, term, log);
        _replication = new Replication(config, term, roster, log, outbox, tracer);
        _reads = new LeaderReads(config.Id, term, log, _replication, outbox);
    }

    /// <summary>0 while no transfer runs.</summary>
    public ulong TransferTarget { get; private set; }

    public bool IsChangePending => _proposals.IsChangePending;

    public bool MayHaveChangeAfter(ulong index) => _proposals.MayHaveChangeAfter(index);

    /// <summary>Rule 21: only an entry of this term can commit the inherited ones.</summary>
    public void Begin()
    {
        _proposals.AppendEmpty();
        ReplicateNewEntries();
    }

    /// <summary>Returns false if the quorum is lost, so that the member must step down (rule 14).</summary>
    public bool Tick()
    {
        _clock.Tick();
        if (_clock.Silence == _config.ElectionTicks && !TryBeginPeriod())
        {
            return false;
        }

        _replication.BeginTick();
        if (++_ticksSinceHeartbeats == _config.HeartbeatTicks)
        {
            _ticksSinceHeartbeats = 0;
            SendHeartbeats();
        }

        return true;
    }

    public void SendHeartbeats() => _replication.SendHeartbeats(_reads.HeartbeatContext);

    public RaftResult Propose(EntryType type, IReadOnlyList<ReadOnlyMemory<byte>> payloads)
    {
        if (!TryAdmit(EntrySize.PayloadBytes(payloads)))
        {
            return RaftResult.ProposalDropped;
        }

        for (int i = 0; i < payloads.Count; i++)
        {
            _proposals.Append(type, payloads[i], _replication.Roster);
        }

        ReplicateNewEntries();
        return RaftResult.Ok;
    }

    public RaftResult Propose(IReadOnlyList<Entry> forwarded)
    {
        if (!TryAdmit(EntrySize.PayloadBytes(forwarded)))
        {
            return RaftResult.ProposalDropped;
        }

        for (int i = 0; i < forwarded.Count; i++)
        {
            _proposals.Append(forwarded[i].Type, forwarded[i].Data, _replication.Roster);
        }

        ReplicateNewEntries();
        return RaftResult.Ok;
    }

    public void OnApplied(ulong payloadBytes) => _proposals.Release(payloadBytes);

    public void Read(ReadRequest request) => _reads.Add(request);

    public void OnAppendResponse(Message response)
    {
        Feed feed = _replication.FeedOf(response.From);
        ProgressState before = feed.State.Kind;
        if (response.Reject)
        {
            _replication.OnRejection(feed, response);
        }
        else if (response.Index <= _log.LastIndex && feed.OnAcknowledged(response.Index, _log.Compacted))
        {
            OnProgress(feed);
        }

        _tracer.AppendResponseHandled(response, feed, before);
    }

    /// <summary>Rules 23 and 35. The response repeats an append that may be lost, and confirms reads.</summary>
    public void OnHeartbeatResponse(Message response)
    {
        Feed feed = _replication.FeedOf(response.From);
        _replication.OnHeartbeatAnswered(feed, isForRead: !response.Context.IsEmpty);
        _reads.OnHeartbeatAnswered(feed.Id, response.Context.Span);
    }

    public void OnConnected(ulong id)
    {
        if (_replication.Find(id) is { } feed)
        {
            _replication.SendHeartbeat(feed, _reads.HeartbeatContext);
        }
    }

    public void OnUnreachable(ulong id) => _replication.OnUnreachable(id);

    public void OnSnapshotReported(ulong id, bool isDelivered) => _replication.OnSnapshotReported(id, isDelivered);

    /// <summary>Rule 30. The target campaigns only with the whole log, because the others would refuse a shorter one.</summary>
    public void TransferTo(ulong target)
    {
        if (target == TransferTarget || !_replication.Roster.IsVoter(target))
        {
            return;
        }

        AbortTransfer(RaftTraceReason.Replaced);
        if (_replication.FeedOf(target) is { IsOwn: false } feed)
        {
            TransferTarget = target;
            _clock.Restart();
            _tracer.TransferChanged(RaftTraceKind.TransferStarted, _term, target);
            if (!TryHandOver(feed))
            {
                _replication.Offer(feed);
            }
        }
    }

    /// <summary>Rule 32. The new voters may be a majority for entries and reads that lacked one.</summary>
    public void Reconfigure(Roster roster)
    {
        _replication.Reconfigure(roster);
        if (TryCommit())
        {
            _replication.OfferToAll();
            _reads.BeginArrived();
        }
        else
        {
            _replication.SendMissingToAll();
        }

        _reads.AnswerConfirmed();
        if (!roster.IsVoter(TransferTarget))
        {
            AbortTransfer(RaftTraceReason.Removed);
        }
    }

    public MemberProgress[] DescribeFeeds() => _replication.Describe();

    public void CheckInvariants() => _replication.CheckInvariants();

    /// <summary>Rule 28. New entries would keep the target of a transfer from catching up.</summary>
    private bool TryAdmit(ulong payloadBytes) => TransferTarget == 0 && _proposals.TryReserve(payloadBytes);

    /// <summary>The leader's own copy counts only when its acknowledgement returns from the disk (rule 5).</summary>
    private void ReplicateNewEntries()
    {
        _outbox.Acknowledge(_config.Id, _term, _log.LastIndex);
        _replication.OfferToAll();
    }

    /// <summary>Rule 25. A follower applies entries only when it learns of their commit.</summary>
    private void OnProgress(Feed feed)
    {
        if (TryCommit())
        {
            _reads.BeginArrived();
            _replication.OfferToAll();
        }
        else if (!feed.IsOwn && feed.CanUse(_log.Commit))
        {
            _replication.Offer(feed);
        }

        if (!feed.IsOwn)
        {
            _replication.FillWindow(feed);
            TryHandOver(feed);
        }
    }

    /// <summary>Rule 21. A later leader can still replace an entry of an earlier term that a majority has stored.</summary>
    private bool TryCommit()
    {
        ulong stored = _replication.StoredByMajority();
        if (stored <= _log.Commit || _log.TermAt(stored) != _term)
        {
            return false;
        }

        _log.RaiseCommit(stored);
        return true;
    }

    /// <summary>Rules 14 and 30. A transfer blocks proposals, so it ends with the period.</summary>
    private bool TryBeginPeriod()
    {
        if (!_replication.IsMajorityActive())
        {
            return false;
        }

        _clock.Restart();
        _replication.BeginPeriod();
        AbortTransfer(RaftTraceReason.TimedOut);
        return true;
    }

    private bool TryHandOver(Feed feed)
    {
        if (feed.Id != TransferTarget || feed.Match < _log.LastIndex)
        {
            return false;
        }

        _outbox.Send(feed.Id, _term, new Message { Type = MessageType.TimeoutNow });
        return true;
    }

    private void AbortTransfer(RaftTraceReason reason)
    {
        if (TransferTarget != 0)
        {
            _tracer.TransferChanged(RaftTraceKind.TransferAborted, _term, TransferTarget, reason);
            TransferTarget = 0;
        }
    }
}
