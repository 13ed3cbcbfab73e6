namespace WebEtcd.Raft;

/// <summary>
/// This member's term, vote, known leader, configuration and role. All changes of the role happen here. A candidate
/// has a <see cref="Ballot"/>, a leader has a <see cref="Leadership"/>, and a follower has neither.
/// </summary>
internal sealed class LocalMember(RaftConfig config, MemberLog log, ElectionClock clock, Outbox outbox, Tracer tracer)
{
    public ulong Id => config.Id;

    public ulong Term { get; private set; } = config.HardState.Term;

    /// <summary>0 if this member has not voted in its term.</summary>
    public ulong Vote { get; private set; } = config.HardState.Vote;

    /// <summary>0 if no leader is known.</summary>
    public ulong Leader { get; private set; }

    public Roster Roster { get; private set; } = Roster.From(config.Members);

    public Ballot? Ballot { get; private set; }

    public Leadership? Leadership { get; private set; }

    public bool IsDetached { get; private set; }

    public RaftRole Role => Leadership is not null ? RaftRole.Leader : Ballot?.Role ?? RaftRole.Follower;

    public HardState HardState => new(Term, Vote, log.Commit);

    public SoftState SoftState => new(Leader, Role);

    public Standing Standing => new(Role, Term, Vote, Leader, Leadership?.TransferTarget ?? 0);

    /// <param name="sender">The member whose message is the cause, if any.</param>
    public void Follow(ulong term, ulong leader, RaftTraceReason reason, ulong sender = 0)
    {
        Standing before = Standing;
        LeaveRole(term, leader);
        tracer.StateChanged(before, Standing, reason, sender);
    }

    /// <summary>Becomes a follower without a leader, in the same term.</summary>
    public void StepDown(RaftTraceReason reason) => Follow(Term, leader: 0, reason);

    /// <summary>Rules 4, 8 and 13. The term has its leader, so a campaign in it cannot win.</summary>
    public void HearFrom(ulong leader)
    {
        clock.RestartCampaignDelay();
        if (Ballot is not null)
        {
            Follow(Term, leader, RaftTraceReason.HeardLeader, leader);
            return;
        }

        clock.OnLeaderHeard();
        SetLeader(leader, RaftTraceReason.HeardLeader);
    }

    public void ForgetLeader() => SetLeader(0, RaftTraceReason.ElectionTimeout);

    public void VoteFor(ulong candidate)
    {
        Vote = candidate;
        clock.Restart();
    }

    /// <summary>Rule 9. A pre-candidate keeps its term, its vote and its timer.</summary>
    public void RunFor(Ballot ballot, RaftTraceReason reason)
    {
        Standing before = Standing;
        if (ballot.IsPreVote)
        {
            Leader = 0;
        }
        else
        {
            LeaveRole(ballot.Term, leader: 0);
            Vote = Id;
        }

        Ballot = ballot;
        tracer.StateChanged(before, Standing, reason);
    }

    public void Lead()
    {
        if (Ballot is not { IsPreVote: false } ballot || !ballot.IsWon(Roster))
        {
            throw new RaftInvariantException($"member {Id:x} would lead term {Term} without having won its election");
        }

        Standing before = Standing;
        LeaveRole(Term, leader: Id);
        Leadership = new Leadership(config, Term, Roster, log, clock, outbox, tracer);
        tracer.StateChanged(before, Standing, RaftTraceReason.VotesGranted);
        Leadership.Begin();
    }

    /// <summary>Rule 32. A leader counts itself in each quorum, so it must be a voter.</summary>
    public void Reconfigure(Roster roster)
    {
        Roster = roster;
        if (Leadership is not null && !roster.IsVoter(Id))
        {
            if (roster.Voters.Length == 1)
            {
                // The last voter needs the commit index to win an election, and a full window holds back appends.
                Leadership.SendHeartbeats();
            }

            StepDown(RaftTraceReason.Removed);
        }

        Leadership?.Reconfigure(roster);
    }

    /// <summary>Rule 20. The log may hold the only copy of acknowledged writes, so no leader may replace it.</summary>
    public void Detach()
    {
        IsDetached = true;
        StepDown(RaftTraceReason.Diverged);
    }

    private void SetLeader(ulong leader, RaftTraceReason reason)
    {
        Standing before = Standing;
        Leader = leader;
        tracer.StateChanged(before, Standing, reason);
    }

    /// <summary>Only a new term clears the vote (rule 4). Each new role draws a timeout (rule 8).</summary>
    private void LeaveRole(ulong term, ulong leader)
    {
        if (Leadership is not null)
        {
            clock.RestartCampaignDelay();
        }

        Vote = term == Term ? Vote : 0;
        Term = term;
        Leader = leader;
        Ballot = null;
        Leadership = null;
        clock.OnNewRole();
    }
}

/// <summary>A copy of a member's place in its term, for pure rules and for the trace.</summary>
internal readonly record struct Standing(RaftRole Role, ulong Term, ulong Vote, ulong Leader, ulong TransferTarget);
