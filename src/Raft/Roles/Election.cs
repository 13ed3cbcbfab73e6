// Parts of this file were translated from raft.go of etcd-io/raft, and changed.
// Copyright The etcd Authors, Apache License 2.0. See NOTICE.

namespace WebEtcd.Raft;

/// <summary>Runs this member's campaigns, and answers the vote requests of other members.</summary>
internal sealed class Election(RaftCore core)
{
    /// <summary>Marks vote requests that a leadership transfer caused. Members answer these requests even while they have a leader.</summary>
    private static readonly byte[] TransferContext = "CampaignTransfer"u8.ToArray();

    /// <summary>After granting a pre-vote, a member does not start its own campaign for at least this many ticks.</summary>
    private const int DelayAfterGrantTicks = 3;

    public static bool IsForLeaderTransfer(Message vote) => vote.Context.Span.SequenceEqual(TransferContext);

    /// <summary>Starts an election if this member can campaign, with a pre-vote first if <see cref="RaftConfig.PreVote"/> is set.</summary>
    /// <param name="silentTicks">Ticks without a message from a leader, if the reason is an election timeout.</param>
    public void Hup(RaftTraceReason reason, int silentTicks = 0)
    {
        if (CanCampaign())
        {
            Campaign(core.Config.PreVote, reason, silentTicks);
        }
    }

    /// <summary>Starts an election because the leader transfers leadership. No pre-vote is needed: it only protects against partitioned members.</summary>
    public void HupForTransfer()
    {
        if (CanCampaign())
        {
            ulong leader = core.Leader;
            core.BecomeCandidate(RaftTraceReason.Transfer);
            core.Trace?.CampaignStarted(core.Term, preVote: false, RaftTraceReason.Transfer, leader, 0);
            RequestVotes(MessageType.Vote, core.Term, TransferContext);
        }
    }

    public void Campaign(bool preVote, RaftTraceReason reason, int silentTicks = 0)
    {
        ulong leader = core.Leader;
        if (preVote)
        {
            core.BecomePreCandidate(reason);
            core.Trace?.CampaignStarted(core.Term + 1, preVote: true, reason, leader, silentTicks);
            RequestVotes(MessageType.PreVote, core.Term + 1, default);
        }
        else
        {
            core.BecomeCandidate(reason);
            core.Trace?.CampaignStarted(core.Term, preVote: false, reason, leader, silentTicks);
            RequestVotes(MessageType.Vote, core.Term, default);
        }
    }

    /// <summary>Grants or refuses a vote. A learner votes too: it may have been promoted by a change that it has not applied yet.</summary>
    public void AnswerVote(Message message)
    {
        bool canVote = core.Vote == message.From
            || (core.Vote == RaftCore.None && core.Leader == RaftCore.None)
            || (message.Type == MessageType.PreVote && message.Term > core.Term);
        MessageType response = message.Type == MessageType.Vote ? MessageType.VoteResponse : MessageType.PreVoteResponse;
        if (HasPriorityOver(message))
        {
            core.Trace?.VoteRefused(message, RaftTraceReason.VotedForOther, core.Id);

            // The other member may have ignored this member's request because it still had a leader then. Now it has no leader, so request its vote again.
            RequestVote(message.From, MessageType.PreVote, message.Term, default);
            return;
        }

        if (!canVote || !core.Log.IsUpToDate(new EntryId(message.LogTerm, message.Index)))
        {
            core.Send(new Message { Type = response, To = message.From, Term = core.Term, Reject = true });
            TraceRefusal(message, canVote);
            return;
        }

        // Answer with the term of the request: a pre-candidate asks about a term that this member has not entered.
        core.Send(new Message { Type = response, To = message.From, Term = message.Term });
        core.Trace?.VoteGranted(message);
        if (message.Type == MessageType.Vote)
        {
            core.ElectionElapsed = 0;
            core.Vote = message.From;
        }
        else
        {
            // A campaign of this member now would split the votes. The upper limit keeps repeated pre-votes without a quorum from delaying elections forever.
            int minTimeout = Math.Min(core.ElectionElapsed + DelayAfterGrantTicks, (2 * core.Config.ElectionTicks) + 1);
            core.RandomizedElectionTimeout = Math.Max(core.RandomizedElectionTimeout, minTimeout);
        }
    }

    /// <summary>
    /// Decides between two members with equal logs that began a pre-vote for the same term within one tick: the higher id wins. If each granted the other's
    /// pre-vote, both would become candidates and split the votes, and the group would wait for another election timeout.
    /// </summary>
    private bool HasPriorityOver(Message message) =>
        message.Type == MessageType.PreVote
        && core.Role.Kind == RaftRole.PreCandidate
        && core.ElectionElapsed == 0
        && message.Term == core.Term + 1
        && core.Id > message.From
        && core.Log.LastEntryId == new EntryId(message.LogTerm, message.Index);

    private void TraceRefusal(Message message, bool canVote)
    {
        (RaftTraceReason reason, ulong reasonMember) = (canVote, core.Vote) switch
        {
            (true, _) => (RaftTraceReason.LogBehind, RaftCore.None),
            (_, RaftCore.None) => (RaftTraceReason.HearsLeader, core.Leader),
            _ => (RaftTraceReason.VotedForOther, core.Vote),
        };
        core.Trace?.VoteRefused(message, reason, reasonMember);
    }

    private bool CanCampaign() => core.Role.Kind != RaftRole.Leader && core.Promotable && !HasUnappliedConfChange();

    /// <summary>
    /// Requests the votes of all voters. This member's vote for itself also goes through the outbox, so that it counts only after it is stored.
    /// </summary>
    private void RequestVotes(MessageType type, ulong term, ReadOnlyMemory<byte> context)
    {
        foreach (ulong id in core.Tracker.Voters.Span)
        {
            if (id == core.Id)
            {
                MessageType response = type == MessageType.Vote ? MessageType.VoteResponse : MessageType.PreVoteResponse;
                core.Send(new Message { Type = response, To = id, Term = term });
            }
            else
            {
                RequestVote(id, type, term, context);
            }
        }
    }

    private void RequestVote(ulong id, MessageType type, ulong term, ReadOnlyMemory<byte> context)
    {
        EntryId last = core.Log.LastEntryId;
        core.Send(new Message { Type = type, To = id, Term = term, Index = last.Index, LogTerm = last.Term, Context = context });
        core.Trace?.VoteAsked(id, term, type == MessageType.PreVote);
    }

    /// <summary>
    /// True if a committed configuration change is not applied yet. Until then this member's list of voters may be outdated, so it must not campaign.
    /// </summary>
    private bool HasUnappliedConfChange()
    {
        RaftLog log = core.Log;
        ulong low = log.Applied + 1;
        while (low <= log.Committed)
        {
            LogReadError error = log.Slice(low, log.Committed + 1, core.Config.MaxSizePerMessage, out IReadOnlyList<Entry>? entries);
            if (error != LogReadError.None || entries.Count == 0)
            {
                throw new RaftInvariantException($"committed entry {low} cannot be read: {error}");
            }

            for (int i = 0; i < entries.Count; i++)
            {
                if (entries[i].Type != EntryType.Normal)
                {
                    return true;
                }
            }

            low += (ulong)entries.Count;
        }

        return false;
    }
}
