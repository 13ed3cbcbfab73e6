namespace WebEtcd.Raft;

/// <summary>Runs this member's campaigns, and answers those of others (rules 9 to 13).</summary>
internal sealed class Elections(
    RaftConfig config, LocalMember member, MemberLog log, ElectionClock clock, Outbox outbox, Tracer tracer)
{
    /// <summary>Whether the end of the election timer makes this member try a campaign.</summary>
    public bool IsEligible =>
        member is { Leadership: null, IsDetached: false }
        && member.Roster.IsVoter(member.Id)
        && !log.HasPendingSnapshot;

    public void Tick()
    {
        clock.Tick();
        if (!clock.HasRunOut || log.HasPendingSnapshot)
        {
            return;
        }

        if (!IsEligible || clock.IsCampaignDelayed)
        {
            member.ForgetLeader();
            return;
        }

        int silence = clock.Silence;
        clock.RestartWithFullTimeout();
        Campaign(RaftTraceReason.ElectionTimeout, silence);
    }

    /// <summary>Starts a campaign if rule 9 allows it. A transfer skips the pre-vote (rule 30).</summary>
    public void Campaign(RaftTraceReason reason, int silence = 0)
    {
        if (IsEligible && !log.HasUnappliedConfiguration())
        {
            OpenBallot(config.PreVote && reason != RaftTraceReason.Transfer, reason, silence);
        }
    }

    /// <summary>Rule 13. Without pre-vote, a wrong suspicion would depose a working leader.</summary>
    public void OnProcessEnded(ulong id)
    {
        if (config.PreVote && member.Role == RaftRole.Follower && id != 0 && id == member.Leader)
        {
            clock.SuspectLeader();
        }
    }

    public void OnRequest(Message request)
    {
        if (member.Ballot is { } own && clock.Silence == 0 && VoteRules.WinsTie(request, own, member.Id, log.Last))
        {
            Ignore(request, new Refusal(RaftTraceReason.VotedForOther, member.Id));
            Ask(request.From, own, context: default);
        }
        else if (VoteRules.FindRefusal(request, member.Standing, log.Last) is { } refusal)
        {
            Refuse(request, refusal);
        }
        else
        {
            Grant(request);
        }
    }

    /// <summary>Rule 11. A pre-vote binds no member, so it must never count as a vote.</summary>
    public void OnResponse(Message response)
    {
        if (member.Ballot is not { } ballot || response.Type != ballot.ResponseType)
        {
            tracer.LateVoteResponseReceived(response, member.Standing);
            return;
        }

        tracer.VoteResponseReceived(response, ballot.Term);
        ballot.Record(response.From, isGranted: !response.Reject);
        bool isWon = ballot.IsWon(member.Roster);
        if (isWon && ballot.IsPreVote)
        {
            OpenBallot(isPreVote: false, RaftTraceReason.PreVoteWon, silence: 0);
        }
        else if (isWon)
        {
            member.Lead();
        }
        else if (ballot.IsLost(member.Roster))
        {
            member.StepDown(RaftTraceReason.VotesRefused);
        }
    }

    /// <summary>Refuses a vote without an answer.</summary>
    public void Ignore(Message request, Refusal refusal) => tracer.VoteRefused(request, refusal, log.Last);

    public void Refuse(Message request, Refusal refusal)
    {
        tracer.VoteRefused(request, refusal, log.Last);
        var response = new Message { Type = VoteRules.ResponseTo(request.Type), Reject = true };
        outbox.Send(request.From, member.Term, response);
    }

    private void Grant(Message request)
    {
        tracer.VoteGranted(request, clock.Timeout);
        outbox.Send(request.From, request.Term, new Message { Type = VoteRules.ResponseTo(request.Type) });
        if (request.Type == MessageType.PreVote)
        {
            clock.OnPreVoteGranted();
        }
        else
        {
            member.VoteFor(request.From);
        }
    }

    private void OpenBallot(bool isPreVote, RaftTraceReason reason, int silence)
    {
        ulong lastLeader = member.Leader;
        var ballot = new Ballot(member.Term + 1, isPreVote);
        member.RunFor(ballot, reason);
        tracer.CampaignStarted(ballot, reason, lastLeader, silence);

        // The member's own vote counts only when it returns from the disk (rule 5).
        outbox.Send(member.Id, ballot.Term, new Message { Type = ballot.ResponseType });
        foreach (ulong voter in member.Roster.Voters.Remove(member.Id))
        {
            Ask(voter, ballot, reason == RaftTraceReason.Transfer ? VoteRules.TransferContext : default);
        }
    }

    private void Ask(ulong voter, Ballot ballot, ReadOnlyMemory<byte> context)
    {
        tracer.VoteAsked(voter, ballot);
        outbox.Send(voter, ballot.Term, new Message
        {
            Type = ballot.RequestType,
            Index = log.Last.Index,
            LogTerm = log.Last.Term,
            Context = context,
        });
    }
}
