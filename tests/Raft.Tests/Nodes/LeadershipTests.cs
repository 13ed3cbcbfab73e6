namespace WebEtcd.Raft.Tests;

public abstract class LeadershipTests(bool preVote) : RaftTest(preVote)
{
    public sealed class WithPreVote() : LeadershipTests(true);

    public sealed class WithoutPreVote() : LeadershipTests(false);

    [Fact, Trait("Rule", "14")]
    public void A_leader_that_hears_no_quorum_for_an_election_timeout_steps_down()
    {
        Group group = NewGroup(3);
        group.Campaign(1);
        group.Isolate(1);
        group[1].Tick(10);
        Assert.Equal(RaftRole.Leader, group[1].Role);
        group[1].Tick(10);
        Assert.Equal((RaftRole.Follower, 0UL), (group[1].Role, group[1].Leader));
        Assert.Equal(RaftResult.ProposalDropped, group[1].Propose("x"));
    }

    [Fact, Trait("Rule", "14")]
    public void A_leader_that_reaches_one_of_two_followers_stays_leader()
    {
        Group group = NewGroup(3);
        group.Campaign(1);
        group.Passes = message => message.From != 3 && message.To != 3;
        for (int i = 0; i < 40; i++)
        {
            group[1].Tick();
            group.Settle();
        }

        Assert.Equal(RaftRole.Leader, group[1].Role);
    }

    [Fact, Trait("Rule", "9")]
    public void A_member_without_heartbeats_reports_when_it_will_campaign()
    {
        Group group = NewGroup(3);
        group.Campaign(1);
        Assert.Equal(0, group[1].Node.Status().ElectionTimeoutTicks);
        RaftStatus status = group[2].Node.Status();
        group[2].Tick(status.ElectionTimeoutTicks - status.SilentTicks - 1);
        Assert.Equal(RaftRole.Follower, group[2].Role);
        group[2].Tick();
        Assert.NotEqual(RaftRole.Follower, group[2].Role);
    }

    [Theory, Trait("Rule", "13")]
    [InlineData(3)]
    [InlineData(5)]
    public void A_leader_whose_process_has_ended_is_replaced_after_some_heartbeat_intervals(int size)
    {
        for (int seed = 1; seed <= 50; seed++)
        {
            Group group = NewGroup(size, options => (options.PreVote, options.Seed) = (true, (seed * 10) + options.Seed));
            group.Campaign(1);
            group.Tick();
            group.Isolate(1);
            foreach (ulong id in group.Ids.Where(id => id > 1))
            {
                group[id].Node.ReportEnded(1);
            }

            group.Tick(3);
            Assert.Single(group.Ids, id => id > 1 && group[id].Role == RaftRole.Leader);
        }
    }

    [Fact, Trait("Rule", "13")]
    public void A_living_leader_that_was_reported_as_ended_stays_leader()
    {
        Group group = NewGroup(3);
        group.Campaign(1);
        group[2].Node.ReportEnded(1);
        group[3].Node.ReportEnded(1);
        group.Tick(5);
        Assert.Equal((RaftRole.Leader, 1UL), (group[1].Role, group[1].Term));

        // Its followers wait for a whole election timeout again.
        Assert.InRange(group[2].Node.Status().ElectionTimeoutTicks, 10, 19);
        group[2].Step(new Message { Type = MessageType.Vote, From = 3, To = 2, Term = 9, Index = 9, LogTerm = 9 });
        Assert.Equal((1UL, 1UL), (group[2].Term, group[2].Leader));
    }

    [Fact, Trait("Rule", "3")]
    public void A_member_that_hears_a_leader_does_not_vote_for_another()
    {
        Group group = NewGroup(3);
        group.Campaign(1);
        group.Tick();
        group[2].Step(new Message { Type = MessageType.Vote, From = 3, To = 2, Term = 9, Index = 9, LogTerm = 9 });
        Assert.Equal((1UL, 1UL), (group[2].Term, group[2].Leader));
        Assert.Empty(group[2].Drain());
    }

    [Fact, Trait("Rule", "9")]
    public void A_member_back_from_a_partition_does_not_disturb_the_group_with_pre_votes()
    {
        Group group = NewGroup(3, options => options.PreVote = true);
        group.Campaign(1);
        group.Isolate(3);
        group.Propose(1, "x");
        group.Tick(100);
        Assert.Equal(1UL, group[3].Term);
        group.Heal();
        group.Tick(30);
        Assert.Equal((RaftRole.Leader, 1UL), (group[1].Role, group[1].Term));
        Assert.Equal(group[1].LogText, group[3].LogText);
    }

    [Theory, Trait("Rule", "12")]
    [InlineData(false)]
    [InlineData(true)]
    public void Two_members_that_ask_for_pre_votes_at_the_same_moment_do_not_split_the_votes(bool isFirstRequestLost)
    {
        Group group = NewGroup(3, options => options.PreVote = true);
        group.Passes = message => message.To != 3 && !(isFirstRequestLost && message is { Type: MessageType.PreVote, From: 2 } && group[1].Role == RaftRole.Follower);
        group[2].Node.Campaign();
        if (isFirstRequestLost)
        {
            group.Settle();
        }

        group[1].Node.Campaign();
        group.Settle();
        Assert.Equal((RaftRole.Follower, RaftRole.Leader, 1UL), (group[1].Role, group[2].Role, group[2].Term));
    }

    [Fact, Trait("Rule", "12")]
    public void A_member_that_has_granted_a_pre_vote_leaves_the_candidate_time_to_win()
    {
        TestNode member = NewNode(2, new ConfState { Voters = [1, 2, 3] }, options => options.PreVote = true);
        member.Tick(member.Node.Status().ElectionTimeoutTicks - 1);
        member.Step(new Message { Type = MessageType.PreVote, From = 1, To = 2, Term = 1 });
        member.Tick(2);
        Assert.Equal(RaftRole.Follower, member.Role);
        member.Tick();
        Assert.Equal(RaftRole.PreCandidate, member.Role);
    }

    [Fact, Trait("Rule", "2")]
    public void Without_pre_vote_a_member_back_with_a_higher_term_gets_the_leader_to_step_down_and_the_group_goes_on()
    {
        Group group = NewGroup(3, options => options.PreVote = false);
        group.Campaign(1);
        group.Isolate(3);
        group.Tick(60);
        Assert.True(group[3].Term > 1);
        group.Heal();
        group.Tick(60);
        ulong leader = Assert.Single(group.Ids, id => group[id].Role == RaftRole.Leader);
        Assert.All(group.Ids, id => Assert.Equal((leader, group[leader].Term), (group[id].Leader, group[id].Term)));
    }

    [Fact, Trait("Rule", "30")]
    public void Leadership_goes_to_a_follower_that_is_up_to_date_at_once()
    {
        Group group = NewGroup(3);
        group.Campaign(1);
        group[1].Node.TransferLeader(2);
        group.Settle();
        Assert.Equal((RaftRole.Leader, RaftRole.Follower), (group[2].Role, group[1].Role));
    }

    [Fact, Trait("Rule", "30")]
    public void Leadership_goes_to_a_slow_follower_once_it_has_caught_up_and_no_proposal_is_taken_meanwhile()
    {
        Group group = NewGroup(3);
        group.Campaign(1);
        group.Isolate(3);
        group.Propose(1, "a", "b");
        group[1].Node.TransferLeader(3);
        Assert.Equal(3UL, group[1].Node.Status().LeadTransferee);
        Assert.Equal(RaftResult.ProposalDropped, group[1].Propose("c"));
        group.Heal();
        group.Tick(2);
        Assert.Equal(RaftRole.Leader, group[3].Role);
        Assert.StartsWith("1/1 1/2 1/3 2/4", group[1].LogText, StringComparison.Ordinal);
    }

    [Fact, Trait("Rule", "30")]
    public void A_transfer_that_takes_longer_than_an_election_timeout_is_given_up()
    {
        Group group = NewGroup(3);
        group.Campaign(1);
        group.Isolate(3);
        group.Propose(1, "a");
        group[1].Node.TransferLeader(3);
        for (int i = 0; i < 10; i++)
        {
            group[1].Tick();
            group.Settle();
        }

        Assert.Equal((RaftRole.Leader, 0UL), (group[1].Role, group[1].Node.Status().LeadTransferee));
        Assert.Equal(RaftResult.Ok, group[1].Propose("b"));
    }

    [Theory, Trait("Rule", "30")]
    [InlineData(1)]
    [InlineData(4)]
    [InlineData(9)]
    public void A_transfer_to_the_leader_itself_a_learner_or_an_unknown_member_is_ignored(ulong target)
    {
        TestNode leader = NewNode(1, new ConfState { Voters = [1, 2, 3], Learners = [4] });
        leader.BecomeLeader();
        leader.Node.TransferLeader(target);
        Assert.Equal(0UL, leader.Node.Status().LeadTransferee);
        Assert.Equal(RaftResult.Ok, leader.Propose("x"));
    }

    [Fact, Trait("Rule", "30")]
    public void A_transfer_is_given_up_when_its_target_is_removed()
    {
        TestNode leader = NewNode(1, 1, 2, 3);
        leader.BecomeLeader();
        leader.Node.TransferLeader(3);
        leader.Node.ApplyConfChange(new ConfChange(ConfChangeType.RemoveNode, 3));
        Assert.Equal(0UL, leader.Node.Status().LeadTransferee);
    }

    [Fact, Trait("Rule", "29")]
    public void A_follower_passes_proposals_on()
    {
        Group group = NewGroup(3);
        group.Campaign(1);
        group.Propose(2, "from a follower");
        Assert.Equal("from a follower", Entries.TextOf(group[3].LogEntries[^1]));
    }

    /// <summary>DotNext 168: a term has one leader, in whatever order the members start.</summary>
    [Fact, Trait("Rule", "11")]
    public void Members_that_start_together_have_at_most_one_leader_in_a_term()
    {
        for (int seed = 1; seed <= 100; seed++)
        {
            Group group = NewGroup(5, options => options.Seed += seed * 31);
            var leaders = new Dictionary<ulong, ulong>();
            for (int tick = 0; tick < 60; tick++)
            {
                group.Tick();
                foreach (ulong id in group.Ids.Where(id => group[id].Role == RaftRole.Leader))
                {
                    Assert.True(leaders.TryAdd(group[id].Term, id) || leaders[group[id].Term] == id, $"seed {seed}: two leaders in term {group[id].Term}");
                }
            }

            Assert.True(leaders.Count > 0, $"seed {seed}: no leader within 60 ticks");
        }
    }
}
