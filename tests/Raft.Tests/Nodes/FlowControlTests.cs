namespace WebEtcd.Raft.Tests;

public abstract class FlowControlTests(bool preVote) : RaftTest(preVote)
{
    public sealed class WithPreVote() : FlowControlTests(true);

    public sealed class WithoutPreVote() : FlowControlTests(false);

    [Fact, Trait("Rule", "22")]
    public void A_leader_probes_with_one_message_until_the_follower_answers()
    {
        TestNode leader = NewNode(1, 1, 2);
        leader.BecomeLeader();
        for (int i = 0; i < 5; i++)
        {
            leader.Propose($"{i}");
            Assert.Empty(leader.Drain());
        }

        leader.Step(Stored(1));
        Message message = Assert.Single(leader.Drain());
        Assert.Equal((1UL, 5), (message.Index, message.Entries.Count));
    }

    [Fact, Trait("Rule", "22")]
    public void Messages_sent_ahead_are_bounded_by_their_number()
    {
        TestNode leader = ReplicatingLeader(options => options.MaxInflightMessages = 3);
        for (int i = 0; i < 3; i++)
        {
            leader.Propose($"{i}");
            Assert.Single(leader.Drain());
        }

        leader.Propose("waits");
        Assert.Empty(leader.Drain());
        leader.Step(Stored(2));
        Assert.Equal("waits", Entries.TextOf(Assert.Single(Assert.Single(leader.Drain(), message => message.Entries.Count > 0).Entries)));
    }

    [Fact, Trait("Rule", "22")]
    public void Messages_sent_ahead_are_bounded_by_their_bytes()
    {
        TestNode leader = ReplicatingLeader(options =>
        {
            options.MaxSizePerMessage = 100;
            options.MaxInflightBytes = 100;
        });
        leader.Propose(new string('a', 60));
        Assert.Single(leader.Drain());
        leader.Propose(new string('b', 60));
        Assert.Single(leader.Drain());
        leader.Propose("c");
        Assert.Empty(leader.Drain());
        leader.Step(Stored(2));
        Assert.Contains(leader.Drain(), message => message.Entries.Count == 1);
    }

    /// <summary>DotNext 221, 185, 84: replication must continue after all messages in flight are lost.</summary>
    [Fact, Trait("Rule", "23")]
    public void A_full_window_whose_messages_were_all_lost_is_found_out_by_heartbeats()
    {
        Group group = NewGroup(2, options => options.MaxInflightMessages = 2);
        group.Campaign(1);
        group.Passes = message => message.To != 2;
        for (int i = 0; i < 10; i++)
        {
            group.Propose(1, $"{i}");
        }

        Assert.Equal(2, group[1].Node.Status().Progress[1].Inflight);
        group.Heal();
        group.Tick(3);
        Assert.Equal(group[1].LogText, group[2].LogText);
        Assert.Equal(group[1].Commit, group[2].Commit);
        Assert.Equal(11UL, group[2].Commit);
    }

    [Fact, Trait("Rule", "22")]
    public void An_append_message_holds_no_more_than_its_bound_but_at_least_one_entry()
    {
        TestNode leader = ReplicatingLeader(options => options.MaxSizePerMessage = 50);
        leader.Propose(new string('a', 20), new string('b', 20), new string('c', 200), "d", "e");
        Assert.Single(Assert.Single(leader.Drain()).Entries);
        leader.Step(Stored(2));
        Assert.Equal([1, 1, 2], leader.Drain().Where(message => message.Entries.Count > 0).Select(message => message.Entries.Count));
    }

    [Fact, Trait("Rule", "28")]
    public void Proposals_beyond_the_uncommitted_bound_are_dropped_until_something_is_applied()
    {
        TestNode leader = ReplicatingLeader(options => options.MaxUnappliedBytes = 100);
        Assert.Equal(RaftResult.Ok, leader.Propose(new string('a', 300)));
        Assert.Equal(RaftResult.ProposalDropped, leader.Propose("b"));
        Assert.Equal(RaftResult.Ok, leader.Propose(string.Empty));
        leader.Drain();
        leader.Step(Stored(3));
        leader.Drain();
        Assert.Equal(RaftResult.Ok, leader.Propose("b"));
        Assert.Equal(RaftResult.ProposalDropped, leader.Propose(new string('c', 100)));
    }

    [Fact, Trait("Rule", "28")]
    public void A_batch_is_taken_or_dropped_as_a_whole()
    {
        TestNode leader = ReplicatingLeader(options => options.MaxUnappliedBytes = 10);
        leader.Propose("12345");
        ulong last = leader.Node.Status().LastIndex;
        Assert.Equal(RaftResult.ProposalDropped, leader.Propose("1", "2", "3456"));
        Assert.Equal(last, leader.Node.Status().LastIndex);
    }

    /// <summary>
    /// A follower whose disk lost confirmed entries refuses appends. The leader must not repeat the same append at once, or the two would flood the network.
    /// </summary>
    [Fact, Trait("Rule", "26")]
    public void A_follower_that_rejects_confirmed_entries_is_probed_only_after_heartbeats()
    {
        TestNode leader = ReplicatingLeader();
        leader.Propose("a");
        leader.Drain();
        leader.Step(Stored(2));
        leader.Drain();
        leader.Node.ReportUnreachable(2);
        leader.Propose("b");
        Assert.Equal(2UL, Assert.Single(leader.Drain()).Index);

        var denial = new Message { Type = MessageType.AppendResponse, From = 2, Term = 1, Index = 2, Reject = true, RejectHint = 1, LogTerm = 1 };
        leader.Step(denial);
        Assert.Empty(leader.Drain());
        leader.Step(new Message { Type = MessageType.HeartbeatResponse, From = 2, Term = 1 });
        Assert.Equal(2UL, Assert.Single(leader.Drain()).Index);
        leader.Step(denial);
        Assert.Empty(leader.Drain());
    }

    [Fact, Trait("Rule", "26")]
    public void A_long_diverging_tail_is_passed_by_terms_not_by_entries()
    {
        ulong[] voters = [1, 2, 3];
        TestNode leader = NodeWithLog(1, voters, new HardState(8, 0, 1), [1, .. Enumerable.Repeat(5UL, 400), 7]);
        TestNode follower = NodeWithLog(2, voters, new HardState(7, 0, 1),
            [1, .. Enumerable.Repeat(3UL, 300), .. Enumerable.Repeat(4UL, 300)]);
        var group = new Group(leader, follower);
        int rejections = 0;
        group.Passes = message =>
        {
            rejections += message is { Type: MessageType.AppendResponse, Reject: true } ? 1 : 0;
            return true;
        };
        group.Campaign(1);
        group.Inject(new Message { Type = MessageType.VoteResponse, From = 3, To = 1, Term = 9 });
        group.Settle();
        Assert.Equal(leader.LogText, follower.LogText);
        Assert.InRange(rejections, 1, 4);
    }

    [Fact, Trait("Rule", "21")]
    public void A_follower_that_is_reachable_again_gets_a_heartbeat_before_the_next_tick()
    {
        TestNode leader = ReplicatingLeader();
        leader.Node.ReportConnected(2);
        Message heartbeat = Assert.Single(leader.Drain());
        Assert.Equal((MessageType.Heartbeat, 2UL, 1UL), (heartbeat.Type, heartbeat.To, heartbeat.Commit));

        leader.Node.ReportConnected(1);
        leader.Node.ReportConnected(9);
        Assert.Empty(leader.Drain());
    }

    [Fact, Trait("Rule", "26")]
    public void An_unreachable_follower_is_probed_again()
    {
        TestNode leader = ReplicatingLeader();
        leader.Propose("lost");
        leader.Drain();
        leader.Node.ReportUnreachable(2);
        MemberProgress member = leader.Node.Status().Progress[1];
        Assert.Equal((ProgressState.Probe, 2UL), (member.State, member.Next));
    }

    [Theory, Trait("Rule", "22")]
    [InlineData(64 << 10, 1)]
    [InlineData((64 << 10) + 1, 0)]
    public void Only_a_small_probe_is_repeated_with_its_entries(int bytes, int entries)
    {
        TestNode leader = ProbingLeader(bytes);
        for (int i = 0; i < 3; i++)
        {
            leader.Step(HeartbeatResponse());
            Assert.Equal(entries, Assert.Single(leader.Drain()).Entries.Count);
        }

        leader.Propose("waits");
        Assert.Empty(leader.Drain());
    }

    [Fact, Trait("Rule", "25")]
    public void A_large_probe_that_was_dropped_is_sent_again_and_only_its_own_response_ends_probing()
    {
        TestNode leader = ProbingLeader(1 << 20);
        leader.Step(HeartbeatResponse());
        leader.Drain();

        leader.Step(Stored(1));
        Assert.Empty(leader.Drain());
        leader.Step(HeartbeatResponse());
        Assert.Single(Assert.Single(leader.Drain()).Entries);
        Assert.Equal(ProgressState.Probe, leader.Node.Status().Progress[1].State);

        leader.Step(Stored(2));
        Assert.Equal(ProgressState.Replicate, leader.Node.Status().Progress[1].State);
    }

    [Fact, Trait("Rule", "25")]
    public void Late_responses_to_appends_from_before_a_large_probe_send_each_entry_only_once_more()
    {
        const int Appends = 50;
        TestNode leader = ReplicatingLeader();
        for (int i = 0; i < Appends; i++)
        {
            leader.Propose(new string('a', 10_000));
            leader.Drain();
        }

        leader.Node.ReportUnreachable(2);
        leader.Step(HeartbeatResponse());
        Assert.Equal(Appends, Assert.Single(leader.Drain()).Entries.Count);

        int sentEntries = 0;
        for (ulong index = 2; index <= Appends + 1; index++)
        {
            leader.Step(Stored(index));
            sentEntries += leader.Drain().Sum(message => message.Entries.Count);
        }

        Assert.Equal(Appends - 1, sentEntries);
    }

    [Fact, Trait("Rule", "24")]
    public void The_response_to_an_append_of_an_earlier_term_does_not_send_the_log_from_its_start()
    {
        TestNode leader = NodeWithLog(1, [1, 2], new HardState(1, 0, 3), [1, 1, 1]);
        leader.BecomeLeader();

        leader.Step(new Message { Type = MessageType.AppendResponse, From = 2, To = 1, Term = 2 });

        Assert.Empty(leader.Drain());
        Assert.Equal(4UL, leader.Node.Status().Progress[1].Next);
    }

    [Fact, Trait("Rule", "23")]
    public void Rounds_of_reads_queue_one_append_a_tick_for_a_follower_that_is_behind()
    {
        TestNode leader = ReplicatingLeader();
        leader.Propose("under way");
        leader.Drain();

        for (int round = 0; round < 20; round++)
        {
            leader.Step(new Message { Type = MessageType.HeartbeatResponse, From = 2, To = 1, Term = 1, Context = new byte[8] });
        }

        Assert.Single(leader.Drain());
    }

    [Fact, Trait("Rule", "27")]
    public void A_large_probe_whose_entries_are_compacted_is_followed_by_the_snapshot()
    {
        TestNode leader = NewNode(1, 1, 2, 3);
        leader.BecomeLeader();
        leader.Propose(new string('a', 100_000));
        leader.Drain();
        leader.Step(new Message { Type = MessageType.AppendResponse, From = 3, To = 1, Term = 1, Index = 2 });
        leader.Step(HeartbeatResponse());
        Assert.Contains(leader.Drain(), message => message is { To: 2, Entries.Count: 2 });
        leader.Storage.RecordSnapshot(2, leader.Node.Membership);
        leader.Storage.DropThrough(2);

        leader.Step(HeartbeatResponse());

        Assert.Equal(MessageType.Snapshot, Assert.Single(leader.Drain()).Type);
    }

    [Fact, Trait("Rule", "22")]
    public void The_bytes_of_lost_appends_leave_the_window()
    {
        TestNode leader = ReplicatingLeader(options => options.MaxInflightBytes = options.MaxSizePerMessage = 5);
        leader.Propose("fills the window");
        leader.Drain();
        leader.Node.ReportUnreachable(2);
        Assert.Single(Assert.Single(leader.Receive(Stored(1))).Entries);
    }

    [Fact, Trait("Rule", "26")]
    public void The_probe_after_a_rejected_large_one_has_entries()
    {
        TestNode leader = NodeWithLog(1, [1, 2], new HardState(1, 0, 0), [1]);
        leader.BecomeLeader();
        leader.Propose(new string('a', 100_000));
        leader.Receive(2, MessageType.HeartbeatResponse);
        Message rejection = leader.From(2, MessageType.AppendResponse, 1).With(m => m.Reject = true);
        Assert.Equal(3, Assert.Single(leader.Receive(rejection)).Entries.Count);
    }

    [Theory, Trait("Rule", "26")]
    [InlineData(4, 1)]
    [InlineData(5, 2)]
    public void Only_a_hint_within_the_log_is_lowered(ulong hint, ulong probed)
    {
        TestNode leader = NodeWithLog(1, [1, 2], new HardState(2, 0, 0), [1, 2, 2]);
        leader.BecomeLeader();
        Message rejection = leader.From(2, MessageType.AppendResponse, 3)
            .With(m => (m.Reject, m.RejectHint, m.LogTerm) = (true, hint, 1));
        Assert.Equal(probed, Assert.Single(leader.Receive(rejection)).Index);
    }

    /// <summary>A leader that waits for the response to a probe with one entry of this size.</summary>
    private TestNode ProbingLeader(int bytes)
    {
        TestNode leader = ReplicatingLeader();
        leader.Propose(new string('a', bytes));
        leader.Drain();
        leader.Node.ReportUnreachable(2);
        leader.Step(HeartbeatResponse());
        Assert.Single(Assert.Single(leader.Drain()).Entries);
        return leader;
    }

    private static Message HeartbeatResponse() => new() { Type = MessageType.HeartbeatResponse, From = 2, To = 1, Term = 1 };

    private TestNode ReplicatingLeader(Action<TestNodeOptions>? configure = null)
    {
        TestNode leader = NewNode(1, new ConfState { Voters = [1, 2] }, configure);
        leader.BecomeLeader();
        leader.Step(Stored(1));
        leader.Drain();
        Assert.Equal(ProgressState.Replicate, leader.Node.Status().Progress[1].State);
        return leader;
    }

    private static Message Stored(ulong index) => new() { Type = MessageType.AppendResponse, From = 2, To = 1, Term = 1, Index = index };
}
