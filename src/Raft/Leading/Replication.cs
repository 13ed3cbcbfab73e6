namespace WebEtcd.Raft;

/// <summary>Keeps a feed for each member, and sends the appends, snapshots and heartbeats that it allows.</summary>
internal sealed class Replication(
    RaftConfig config, ulong term, Roster roster, MemberLog log, Outbox outbox, Tracer tracer)
{
    /// <summary>The members that have answered the heartbeat of a read in this tick.</summary>
    private readonly HashSet<ulong> _answeredReadInTick = [];

    /// <summary>Sorted by ID.</summary>
    private Feed[] _feeds = FirstFeeds(config, roster, log.LastIndex);

    /// <summary>The configuration for which the feeds were made. The leader is one of its voters.</summary>
    public Roster Roster { get; private set; } = roster;

    public Feed? Find(ulong id)
    {
        foreach (Feed feed in _feeds)
        {
            if (feed.Id == id)
            {
                return feed;
            }
        }

        return null;
    }

    /// <summary>The feed of a member of the configuration.</summary>
    public Feed FeedOf(ulong id) => Find(id)!;

    public ulong StoredByMajority() => Roster.ReachedByMajority(this, static (all, id) => all.FeedOf(id).Match);

    public bool IsMajorityActive() =>
        Roster.ReachedByMajority(this, static (all, id) => all.FeedOf(id).IsActive ? 1UL : 0) == 1;

    /// <summary>Rule 32. A member that stays keeps its feed, because its log has not changed.</summary>
    public void Reconfigure(Roster next)
    {
        Roster = next;
        _feeds = [.. next.Members.Select(id => Find(id) ?? FeedOfNewMember(id))];
    }

    public void BeginTick() => _answeredReadInTick.Clear();

    /// <summary>Rule 14. Only answers from now on count for the next check of the quorum.</summary>
    public void BeginPeriod() => Array.ForEach(_feeds, static feed => feed.BeginPeriod());

    /// <summary>Rule 23. Reads can cause many heartbeats in a tick, which must not each repeat an append.</summary>
    public void OnHeartbeatAnswered(Feed feed, bool isForRead)
    {
        feed.MarkActive();
        if (isForRead && !_answeredReadInTick.Add(feed.Id))
        {
            return;
        }

        feed.Resume();
        if (feed.Match < log.LastIndex || feed.State is Probing)
        {
            Offer(feed);
        }
    }

    /// <summary>Rule 26. The hint skips whole terms, so that a long conflict needs few probes.</summary>
    public void OnRejection(Feed feed, Message rejection)
    {
        var theirs = new LogPosition(rejection.RejectHint, rejection.LogTerm);
        LogPosition hint = theirs.Term == 0 || theirs.Index > log.LastIndex ? theirs : log.LastWithin(theirs);
        if (feed.OnRejected(rejection.Index, hint.Index))
        {
            Offer(feed);
        }
    }

    public void OnUnreachable(ulong id)
    {
        if (Find(id) is { } feed && feed.OnUnreachable())
        {
            tracer.ProgressChanged(term, feed, ProgressState.Replicate, RaftTraceReason.Unreachable);
        }
    }

    public void OnSnapshotReported(ulong id, bool isDelivered)
    {
        if (Find(id) is { } feed && feed.OnSnapshotReported(isDelivered))
        {
            RaftTraceReason reason = isDelivered ? RaftTraceReason.SnapshotDelivered : RaftTraceReason.SnapshotLost;
            tracer.ProgressChanged(term, feed, ProgressState.Snapshot, reason);
        }
    }

    /// <summary>Sends one append unless the feed is paused. It may carry only the commit index.</summary>
    public void Offer(Feed feed)
    {
        if (!TrySendMissing(feed) && !feed.IsPaused && feed.Next > log.Compacted)
        {
            SendAppend(feed, entries: []);
        }
    }

    public void OfferToAll()
    {
        foreach (Feed feed in _feeds)
        {
            if (!feed.IsOwn)
            {
                Offer(feed);
            }
        }
    }

    public void SendMissingToAll()
    {
        foreach (Feed feed in _feeds)
        {
            if (!feed.IsOwn)
            {
                TrySendMissing(feed);
            }
        }
    }

    /// <summary>Rule 25. A follower that is behind would otherwise get one append for each round trip.</summary>
    public void FillWindow(Feed feed)
    {
        while (TrySendMissing(feed))
        {
        }
    }

    /// <summary>Rule 18. A heartbeat names no predecessor, so it commits only what the member has acknowledged.</summary>
    public void SendHeartbeat(Feed feed, ReadOnlyMemory<byte> context)
    {
        if (!feed.IsOwn)
        {
            ulong commit = feed.SafeCommit(log.Commit);
            var heartbeat = new Message { Type = MessageType.Heartbeat, Commit = commit, Context = context };
            outbox.Send(feed.Id, term, heartbeat);
            feed.OnHeartbeatSent(commit);
        }
    }

    public void SendHeartbeats(ReadOnlyMemory<byte> context)
    {
        foreach (Feed feed in _feeds)
        {
            SendHeartbeat(feed, context);
        }
    }

    public MemberProgress[] Describe() => [.. _feeds.Select(feed => feed.Describe(!Roster.IsVoter(feed.Id)))];

    /// <summary>Rule 37. A match beyond the log would commit entries that no member has.</summary>
    public void CheckInvariants()
    {
        foreach (Feed feed in _feeds)
        {
            int window = feed.WindowCount;
            if (feed.Match >= feed.Next || feed.Next > log.LastIndex + 1 || window > config.MaxInflightMessages)
            {
                throw new RaftInvariantException(
                    $"the progress of member {feed.Id:x} is impossible: match {feed.Match}, next {feed.Next}, "
                    + $"{window} appends in flight, last index {log.LastIndex}");
            }
        }
    }

    /// <summary>Rule 21. The leader has synced its log before it asked for votes (rule 5).</summary>
    private static Feed[] FirstFeeds(RaftConfig config, Roster roster, ulong last) =>
        [.. roster.Members.Select(id => new Feed(config, id, id == config.Id ? last : 0, last + 1))];

    private Feed FeedOfNewMember(ulong id)
    {
        var feed = new Feed(config, id, match: 0, next: log.LastIndex);
        feed.MarkActive();
        return feed;
    }

    /// <summary>Sends the next entries, or a snapshot in their place, if the feed allows it (rule 22).</summary>
    private bool TrySendMissing(Feed feed)
    {
        if (feed.State is not Appending { IsPaused: false } state)
        {
            return false;
        }

        if (feed.Next <= log.Compacted)
        {
            return TrySendSnapshot(feed);
        }

        if (!state.HasRoomForEntries || feed.Next > log.LastIndex)
        {
            return false;
        }

        SendAppend(feed, log.Read(feed.Next, log.LastIndex, config.MaxSizePerMessage));
        return true;
    }

    /// <summary>Rule 27. A snapshot is costly, so a silent member gets none.</summary>
    private bool TrySendSnapshot(Feed feed)
    {
        if (!feed.IsActive || log.FindSnapshot() is not { } snapshot)
        {
            return false;
        }

        ProgressState before = feed.State.Kind;
        feed.OnSnapshotSent(snapshot.Metadata.Index);
        tracer.ProgressChanged(term, feed, before, RaftTraceReason.LogCompacted);
        outbox.Send(feed.Id, term, new Message { Type = MessageType.Snapshot, Snapshot = snapshot });
        return true;
    }

    private void SendAppend(Feed feed, IReadOnlyList<Entry> entries)
    {
        outbox.Send(feed.Id, term, new Message
        {
            Type = MessageType.Append,
            Index = feed.Predecessor,
            LogTerm = log.TermAt(feed.Predecessor),
            Entries = entries,
            Commit = log.Commit,
        });
        feed.OnAppendSent(entries, log.Commit);
    }
}
