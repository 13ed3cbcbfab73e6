namespace WebEtcd.Raft;

/// <summary>Creates the events for <see cref="IRaftTrace"/>.</summary>
internal sealed class Tracer(RaftConfig config)
{
    public void CampaignStarted(Ballot ballot, RaftTraceReason reason, ulong lastLeader, int silence) =>
        Add(new(RaftTraceKind.CampaignStarted, ballot.Term)
        {
            IsPreVote = ballot.IsPreVote,
            Reason = reason,
            Member = lastLeader,
            Ticks = silence,
        });

    public void VoteAsked(ulong voter, Ballot ballot) =>
        Add(new(RaftTraceKind.VoteAsked, ballot.Term) { Member = voter, IsPreVote = ballot.IsPreVote });

    public void VoteGranted(Message request, int timeout) =>
        Add(VoteEvent(RaftTraceKind.VoteGranted, request) with { Ticks = timeout });

    public void VoteRefused(Message request, Refusal refusal, LogPosition ownLast) =>
        Add(VoteEvent(RaftTraceKind.VoteRefused, request) with
        {
            Reason = refusal.Reason,
            ReasonMember = refusal.Member,
            Index = request.Index,
            LogTerm = request.LogTerm,
            OwnIndex = ownLast.Index,
            OwnLogTerm = ownLast.Term,
        });

    /// <summary>The member's vote for itself is not traced.</summary>
    /// <param name="term">The term that the vote was requested for.</param>
    public void VoteResponseReceived(Message response, ulong term)
    {
        if (response.From != config.Id)
        {
            RaftTraceKind kind = response.Reject ? RaftTraceKind.RefusalReceived : RaftTraceKind.GrantReceived;
            Add(new(kind, term) { Member = response.From, IsPreVote = response.Type == MessageType.PreVoteResponse });
        }
    }

    /// <summary>Traces a response that arrives after its round was won.</summary>
    public void LateVoteResponseReceived(Message response, in Standing own)
    {
        if ((own.Role, response) is (RaftRole.Candidate, { Reject: false })
            or (RaftRole.Leader, { Type: MessageType.VoteResponse }))
        {
            VoteResponseReceived(response, response.Term);
        }
    }

    public void TransferChanged(RaftTraceKind kind, ulong term, ulong target, RaftTraceReason reason = default) =>
        Add(new(kind, term) { Member = target, Reason = reason });

    /// <summary>If the response has led to a snapshot, only the sending of that snapshot is traced.</summary>
    public void AppendResponseHandled(Message response, Feed feed, ProgressState before)
    {
        if (feed.State.Kind != before && feed.State is not AwaitingSnapshot)
        {
            RaftTraceReason reason = response.Reject ? RaftTraceReason.LogMismatch : RaftTraceReason.Stored;
            ProgressChanged(response.Term, feed, before, reason);
        }
    }

    public void ProgressChanged(ulong term, Feed feed, ProgressState before, RaftTraceReason reason) =>
        Add(new(RaftTraceKind.ProgressChanged, term)
        {
            Member = feed.Id,
            Reason = reason,
            Index = feed.Match,
            Before = before,
            After = feed.State.Kind,
        });

    /// <summary>Traces a change of role, term or leader: first what has ended, then what has begun.</summary>
    public void StateChanged(in Standing before, in Standing after, RaftTraceReason reason, ulong causedBy = 0)
    {
        if (before.Role != RaftRole.Follower && after.Role == RaftRole.Follower)
        {
            RoleEnded(before, reason, causedBy);
        }

        if (before.Leader != 0 && before.Leader != after.Leader)
        {
            Add(new(RaftTraceKind.LeaderLost, before.Term)
            {
                Member = before.Leader,
                Reason = reason,
                ReasonMember = causedBy,
            });
        }

        if (after.Term != before.Term)
        {
            Add(new(RaftTraceKind.TermStarted, after.Term) { Member = causedBy, Reason = reason });
        }

        if (after.Leader != 0 && (after.Leader != before.Leader || after.Term != before.Term))
        {
            Add(new(RaftTraceKind.LeaderFound, after.Term) { Member = after.Leader, Reason = reason });
        }
    }

    private static RaftTraceEvent VoteEvent(RaftTraceKind kind, Message request) =>
        new(kind, request.Term) { Member = request.From, IsPreVote = request.Type == MessageType.PreVote };

    private void RoleEnded(in Standing before, RaftTraceReason reason, ulong causedBy)
    {
        RaftTraceKind kind = before.Role == RaftRole.Leader ? RaftTraceKind.SteppedDown : RaftTraceKind.CampaignEnded;
        bool isPreVote = before.Role == RaftRole.PreCandidate;
        ulong term = isPreVote ? before.Term + 1 : before.Term;
        Add(new(kind, term) { Member = causedBy, Reason = reason, IsPreVote = isPreVote });
        if (before.TransferTarget != 0)
        {
            TransferChanged(RaftTraceKind.TransferEnded, term, before.TransferTarget, reason);
        }
    }

    private void Add(in RaftTraceEvent item) => config.Trace?.Happened(item);
}
