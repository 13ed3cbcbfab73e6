namespace WebEtcd.Raft.Tests;

/// <summary>A request whose sender and leader are a quorum needs no round of heartbeats.</summary>
public abstract class FollowerReadTests(bool preVote) : RaftTest(preVote)
{
    public sealed class WithPreVote() : FollowerReadTests(true);

    public sealed class WithoutPreVote() : FollowerReadTests(false);

    private const ulong Term = 2;

    [Fact, Trait("Rule", "34")]
    public void A_follower_of_three_reads_with_two_messages()
    {
        Group group = NewGroup(3);
        group.Campaign(1);
        group.Propose(1, "x");
        var sent = new List<MessageType>();
        group.Passes = message =>
        {
            sent.Add(message.Type);
            return true;
        };

        group[3].Node.ReadIndex("r"u8.ToArray());
        group.Settle();

        Assert.Equal([MessageType.ReadIndex, MessageType.ReadIndexResponse], sent);
        Assert.Equal(group[1].Commit, Assert.Single(group[3].Reads).Index);
    }

    [Theory, Trait("Rule", "34")]
    [InlineData("1 2", 2, true)]
    [InlineData("1 2 3", 2, true)]
    [InlineData("1 2 3", 7, false)]
    [InlineData("1 2 3", 9, false)]
    [InlineData("1 2 3 4", 2, false)]
    [InlineData("1 2 3 4 5", 2, false)]
    public void Only_a_voter_that_makes_a_quorum_with_the_leader_is_answered_at_once(string voters, ulong sender, bool isAnswered)
    {
        TestNode leader = Leader(new ConfState { Voters = Ids(voters), Learners = [7] });

        leader.Step(Request(sender, Term));

        MessageType expected = isAnswered ? MessageType.ReadIndexResponse : MessageType.Heartbeat;
        Assert.Equal([expected], leader.Drain().Select(message => message.Type).Distinct());
    }

    [Theory, Trait("Rule", "18")]
    [InlineData(true)]
    [InlineData(false)]
    public void The_answer_commits_the_entries_that_the_reader_has_acknowledged(bool hasEntry)
    {
        Group group = NewGroup(3);
        group.Campaign(1);
        ulong before = group[3].Commit;
        group.Passes = message => message is not { Type: MessageType.Append, To: 3 } || (hasEntry && message.Entries.Count > 0);
        group.Propose(1, "x");
        Assert.Equal(before, group[3].Commit);

        group[3].Node.ReadIndex("r"u8.ToArray());
        group.Settle();

        Assert.Equal(before + 1, Assert.Single(group[3].Reads).Index);
        Assert.Equal(hasEntry ? before + 1 : before, group[3].Commit);
    }

    [Fact, Trait("Rule", "34")]
    public void A_request_without_a_term_gets_a_round()
    {
        TestNode leader = Leader(new ConfState { Voters = [1, 2, 3] });

        leader.Step(Request(2, term: 0));

        Assert.Equal([MessageType.Heartbeat, MessageType.Heartbeat], leader.Drain().Select(message => message.Type));
    }

    [Theory, Trait("Rule", "34")]
    [InlineData(Term - 1)]
    [InlineData(Term + 1)]
    public void A_request_of_another_term_gets_no_answer(ulong term)
    {
        TestNode leader = Leader(new ConfState { Voters = [1, 2, 3] });

        leader.Step(Request(2, term));

        Assert.Empty(leader.Drain());
    }

    [Fact, Trait("Rule", "34")]
    public void A_request_confirms_no_other_read()
    {
        TestNode leader = Leader(new ConfState { Voters = [1, 2, 3] });
        leader.Node.ReadIndex("own"u8.ToArray());
        leader.Step(Request(3, term: 0));
        leader.Drain();

        leader.Step(Request(2, Term));

        Assert.Equal(2UL, Assert.Single(leader.Drain()).To);
        Assert.Empty(leader.Reads);
    }

    [Fact, Trait("Rule", "33")]
    public void A_request_waits_for_the_first_commit_of_the_term()
    {
        TestNode leader = NodeWithLog(1, [1, 2, 3], new HardState(1, 0, 1), [1, 1]);
        leader.BecomeLeader();

        leader.Step(Request(2, Term));
        Assert.Empty(leader.Drain());

        leader.Step(new Message { Type = MessageType.AppendResponse, From = 3, To = 1, Term = Term, Index = 3 });
        Assert.Equal(3UL, Assert.Single(leader.Drain(), message => message.Type == MessageType.ReadIndexResponse).Index);
    }

    [Fact, Trait("Rule", "34")]
    public void A_follower_forwards_the_request_of_another_member_without_a_term()
    {
        Group group = NewGroup(3);
        group.Campaign(1);

        group[2].Step(new Message { Type = MessageType.ReadIndex, From = 3, To = 2, Term = group[2].Term, Entries = Request(3, 0).Entries });

        Message forwarded = Assert.Single(group[2].Drain());
        Assert.Equal((3UL, 1UL, 0UL), (forwarded.From, forwarded.To, forwarded.Term));
    }

    [Fact, Trait("Rule", "34")]
    public void A_request_that_returns_to_its_sender_needs_a_round_and_is_answered_there() => Cases.Check([0UL, Term], term =>
    {
        TestNode leader = Leader(new ConfState { Voters = [1, 2, 3] });
        Message heartbeat = leader.Receive(Request(1, term))[0];
        Assert.Empty(leader.Reads);
        Assert.Empty(leader.Receive(leader.From(2, MessageType.HeartbeatResponse)
            .With(m => m.Context = heartbeat.Context)));
        Assert.Single(leader.Reads);
    });

    [Fact, Trait("Rule", "33")]
    public void A_postponed_request_waits_through_a_change_and_is_answered_once_without_a_round()
    {
        TestNode leader = NewNode(1, 1, 2, 3);
        leader.BecomeLeader();
        leader.Step(Request(2, 1));
        leader.Node.ApplyConfChange(new ConfChange(ConfChangeType.UpdateNode, 3));
        Assert.Empty(leader.Drain());

        leader.Propose("x");
        leader.Drain();
        leader.Step(leader.From(3, MessageType.AppendResponse, 1));
        Message answer = Assert.Single(leader.Receive(3, MessageType.AppendResponse, 2), m => m.Type != MessageType.Append);
        Assert.Equal((MessageType.ReadIndexResponse, 1UL), (answer.Type, answer.Index));
    }

    [Fact, Trait("Rule", "18")]
    public void The_answer_does_not_commit_an_entry_that_only_the_reader_has_synced()
    {
        TestNode leader = NewNode(1, 1, 2, 3).Established();
        leader.Propose("x");
        leader.HandleWithoutSync();
        leader.Step(leader.From(2, MessageType.AppendResponse, 2));
        leader.Step(Request(2, 1));
        Assert.Equal(1UL, Assert.Single(leader.HandleWithoutSync().AllMessages()).Commit);
    }

    [Fact, Trait("Rule", "34")]
    public void A_follower_takes_a_request_without_a_sender_as_its_own()
    {
        TestNode follower = NewNode(1, 1, 2);
        follower.Receive(Entries.Append(2, Term, 0, 0, 0));
        Message forwarded = Assert.Single(follower.Receive(Request(from: 0, term: 0)));
        Assert.Equal((1UL, Term), (forwarded.From, forwarded.Term));
    }

    [Fact, Trait("Rule", "23"), Trait("Rule", "35")]
    public void The_response_of_a_member_still_counts_when_it_is_removed_and_added_again()
    {
        TestNode leader = Leader(new ConfState { Voters = [1, 2], Learners = [3] });
        leader.Node.ReadIndex("r"u8.ToArray());
        Message response = leader.From(3, MessageType.HeartbeatResponse);
        response.Context = leader.Drain()[0].Context;
        leader.Receive(response);
        Assert.Empty(leader.Reads);

        leader.Node.ApplyConfChange(new ConfChange(ConfChangeType.RemoveNode, 3));
        leader.Node.ApplyConfChange(new ConfChange(ConfChangeType.AddNode, 3));
        leader.Drain();

        Assert.Single(leader.Reads);
        Assert.Empty(leader.Receive(response));
    }

    [Fact, Trait("Rule", "33")]
    public void Postponed_reads_precede_the_appends_unless_a_change_commits() => Cases.Check(Cases.Both, isChange =>
    {
        TestNode leader = NewNode(1, 1, 2, 3, 4);
        leader.BecomeLeader();
        leader.Node.ReadIndex("r"u8.ToArray());
        leader.Receive(2, MessageType.AppendResponse, 1);
        if (isChange)
        {
            leader.Node.ApplyConfChange(new ConfChange(ConfChangeType.RemoveNode, 4));
        }

        Assert.Equal(
            isChange ? [MessageType.Append, MessageType.Heartbeat] : [MessageType.Heartbeat, MessageType.Append],
            leader.Receive(3, MessageType.AppendResponse, 1).Where(m => m.To == 2).Select(m => m.Type));
    });

    private static ulong[] Ids(string text) => [.. text.Split(' ', StringSplitOptions.RemoveEmptyEntries).Select(ulong.Parse)];

    private static Message Request(ulong from, ulong term) => new()
    {
        Type = MessageType.ReadIndex, From = from, To = 1, Term = term, Entries = [new Entry(0, 0, EntryType.Normal, "r"u8.ToArray())],
    };

    private TestNode Leader(ConfState members)
    {
        TestNode leader = NewNode(1, members, options => options.HardState = new HardState(Term - 1, 0, 0));
        foreach (Message message in leader.BecomeLeader())
        {
            leader.Step(Entries.Accept(message));
        }

        leader.Drain();
        Assert.Equal((Term, 1UL), (leader.Term, leader.Commit));
        return leader;
    }
}
