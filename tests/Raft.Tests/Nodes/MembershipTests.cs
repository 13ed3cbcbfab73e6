namespace WebEtcd.Raft.Tests;

public abstract class MembershipTests(bool preVote) : RaftTest(preVote)
{
    public sealed class WithPreVote() : MembershipTests(true);

    public sealed class WithoutPreVote() : MembershipTests(false);

    [Fact, Trait("Rule", "31")]
    public void A_second_change_while_one_is_pending_becomes_an_empty_entry()
    {
        TestNode leader = CommittedLeader(1, 2, 3);
        leader.Node.ProposeConfChange(Add(4));
        leader.Node.ProposeConfChange(Add(5));
        IReadOnlyList<Entry> entries = leader.HandleReady().Entries;
        Assert.Equal([EntryType.ConfChangeV2, EntryType.Normal], entries.Select(entry => entry.Type));
        Assert.Equal(0, entries[1].Data.Length);
    }

    [Fact, Trait("Rule", "31")]
    public void A_new_leader_accepts_no_configuration_change_before_it_has_applied_all_inherited_entries()
    {
        TestNode leader = NodeWithLog(1, [1, 2, 3], new HardState(1, 0, 1), [1, 1]);
        leader.BecomeLeader();
        Assert.True(leader.Node.IsConfChangePending);
        leader.Node.ProposeConfChange(Add(4));
        Assert.Equal(EntryType.Normal, Assert.Single(leader.HandleReady().Entries).Type);
        leader.Step(new Message { Type = MessageType.AppendResponse, From = 2, To = 1, Term = 2, Index = 3 });
        leader.Drain();
        Assert.False(leader.Node.IsConfChangePending);
        leader.Node.ProposeConfChange(Add(4));
        Assert.Equal(EntryType.ConfChangeV2, Assert.Single(leader.HandleReady().Entries).Type);
    }

    [Fact, Trait("Rule", "31")]
    public void A_change_that_could_never_be_applied_becomes_an_empty_entry()
    {
        TestNode leader = CommittedLeader(1);
        ConfChange[] impossible = [Remove(1), new(ConfChangeType.AddLearnerNode, 1), new((ConfChangeType)4, 2)];
        foreach (ConfChange change in impossible)
        {
            leader.Node.ProposeConfChange(change);
            leader.Drain();
            Assert.Equal(EntryType.Normal, leader.LogEntries[^1].Type);
        }

        Assert.Equal([1UL], leader.Node.Status().ConfState.Voters);
    }

    [Fact, Trait("Rule", "31")]
    public void A_forwarded_change_that_cannot_be_read_becomes_an_empty_entry()
    {
        TestNode leader = CommittedLeader(1, 2, 3);
        leader.Step(new Message { Type = MessageType.Propose, From = 2, To = 1, Entries = [new Entry(0, 0, EntryType.ConfChangeV2, new byte[] { 0xFF })] });
        Assert.Equal(EntryType.Normal, Assert.Single(leader.HandleReady().Entries).Type);
    }

    [Fact, Trait("Rule", "32")]
    public void A_group_replaces_two_members_one_change_at_a_time()
    {
        // The first configuration is part of a snapshot, which new members get because the log does not reach back before it.
        var first = new ConfState { Voters = [1, 2, 3] };
        Group group = NewGroup(3, options =>
        {
            options.Storage = new EntryStore(1, 1, first);
            options.Applied = 1;
        });
        group.Campaign(1);
        group.Add(NewNode(4, new ConfState()));
        group.Add(NewNode(5, new ConfState()));
        foreach (ConfChange change in (ConfChange[])[Add(4), Remove(2), Add(5), Remove(3)])
        {
            group[1].Node.ProposeConfChange(change);
            group.Tick(2);
        }

        foreach (ulong id in (ulong[])[1, 4, 5])
        {
            ConfState state = group[id].Node.Status().ConfState;
            Assert.Equal([1UL, 4UL, 5UL], state.Voters);
            Assert.Equal(group[1].Node.Status().LastIndex, group[id].Node.Status().LastIndex);
            Assert.Equal(group[1].Commit, group[id].Commit);
        }

        group.Isolate(2, 3);
        group.Propose(1, "without the old ones");
        Assert.Equal(group[1].Node.Status().LastIndex, group[5].Commit);
    }

    [Fact, Trait("Rule", "21")]
    public void A_learner_gets_the_log_but_does_not_count()
    {
        TestNode leader = NewNode(1, new ConfState { Voters = [1, 2], Learners = [3] });
        leader.BecomeLeader();
        Ack(leader, 3, 1);
        Assert.Equal(0UL, leader.Commit);
        Ack(leader, 2, 1);
        Assert.Equal(1UL, leader.Commit);

        TestNode learner = NewNode(3, new ConfState { Voters = [1, 2], Learners = [3] });
        learner.Tick(50);
        Assert.Equal((RaftRole.Follower, 0UL), (learner.Role, learner.Term));
    }

    [Fact, Trait("Rule", "9")]
    public void A_learner_forgets_a_leader_that_it_does_not_hear()
    {
        TestNode learner = NewNode(3, new ConfState { Voters = [1, 2], Learners = [3] });
        var heartbeat = new Message { Type = MessageType.Heartbeat, From = 1, To = 3, Term = 1 };
        learner.Step(heartbeat);
        learner.Tick(9);
        Assert.Equal(1UL, learner.Leader);

        learner.Tick(11);
        Assert.Equal((RaftRole.Follower, 1UL, 0UL), (learner.Role, learner.Term, learner.Leader));
        learner.Step(heartbeat);
        Assert.Equal(1UL, learner.Leader);
    }

    [Fact, Trait("Rule", "10")]
    public void A_learner_votes_when_asked()
    {
        TestNode learner = NewNode(3, new ConfState { Voters = [1, 2], Learners = [3] });
        learner.Step(new Message { Type = MessageType.Vote, From = 1, To = 3, Term = 1 });
        Assert.False(Assert.Single(learner.Drain()).Reject);
    }

    [Fact, Trait("Rule", "9")]
    public void A_member_with_a_committed_change_not_yet_applied_does_not_campaign()
    {
        TestNode node = NodeWithLog(1, [1, 2], new HardState(1, 0, 2), [1], options =>
            options.Storage.Write([new Entry(1, 2, EntryType.ConfChangeV2, Add(3).Encode())]));
        node.Node.Campaign();
        Assert.Equal(RaftRole.Follower, node.Role);
        node.Drain();
        node.Node.Campaign();
        Assert.Equal(CampaignRole, node.Role);
    }

    [Fact, Trait("Rule", "32")]
    public void A_removed_leader_steps_down_and_takes_no_proposals()
    {
        TestNode leader = CommittedLeader(1, 2, 3);
        leader.Node.ApplyConfChange(Remove(1));
        Assert.Equal(RaftRole.Follower, leader.Role);
        Assert.Equal(RaftResult.ProposalDropped, leader.Propose("x"));
        leader.Tick(50);
        leader.Node.Campaign();
        Assert.Equal(RaftRole.Follower, leader.Role);
    }

    [Fact, Trait("Rule", "32")]
    public void A_removed_leader_sends_heartbeats_only_if_one_voter_remains()
    {
        TestNode ofTwo = CommittedLeader(1, 2);
        TestNode ofThree = CommittedLeader(1, 2, 3);

        ofTwo.Node.ApplyConfChange(Remove(1));
        ofThree.Node.ApplyConfChange(Remove(1));

        Message heartbeat = Assert.Single(ofTwo.Drain());
        Assert.Equal((MessageType.Heartbeat, 2UL, ofTwo.Commit), (heartbeat.Type, heartbeat.To, heartbeat.Commit));
        Assert.Equal(RaftRole.Follower, ofTwo.Role);
        Assert.Empty(ofThree.Drain());
    }

    [Fact, Trait("Rule", "32")]
    public void Removing_a_voter_commits_entries_that_only_it_had_not_confirmed()
    {
        TestNode leader = CommittedLeader(1, 2);
        leader.Propose("x");
        leader.Drain();
        Assert.Equal(1UL, leader.Commit);
        leader.Node.ApplyConfChange(Remove(2));
        Assert.Equal(2UL, leader.Commit);
    }

    [Fact, Trait("Rule", "32")]
    public void A_commit_that_a_change_causes_is_sent_to_the_followers()
    {
        TestNode leader = CommittedLeader(1, 2, 3, 4);
        leader.Propose("x");
        leader.Receive(2, MessageType.AppendResponse, 2);
        leader.Node.ApplyConfChange(Remove(4));
        Assert.Equal([(2UL, 2UL), (3UL, 2UL)], leader.Drain().Select(append => (append.To, append.Commit)));
    }

    private static ConfChange Add(ulong id) => new(ConfChangeType.AddNode, id);

    private static ConfChange Remove(ulong id) => new(ConfChangeType.RemoveNode, id);

    private static void Ack(TestNode leader, ulong from, ulong index) =>
        leader.Step(new Message { Type = MessageType.AppendResponse, From = from, To = 1, Term = leader.Term, Index = index });

    private TestNode CommittedLeader(params ulong[] voters)
    {
        TestNode leader = NewNode(1, voters);
        foreach (Message? message in leader.BecomeLeader().Where(message => message.Type == MessageType.Append))
        {
            leader.Step(Entries.Accept(message));
        }

        leader.Drain();
        Assert.Equal(1UL, leader.Commit);
        return leader;
    }
}
