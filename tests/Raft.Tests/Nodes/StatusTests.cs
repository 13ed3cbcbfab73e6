namespace WebEtcd.Raft.Tests;

public abstract class StatusTests(bool preVote) : RaftTest(preVote)
{
    public sealed class WithPreVote() : StatusTests(true);

    public sealed class WithoutPreVote() : StatusTests(false);

    [Fact, Trait("Rule", "11")]
    public void A_candidate_shows_the_votes_it_has_received()
    {
        TestNode node = NewNode(1, 1, 2, 3, 4, 5);
        node.BecomeCandidate();
        node.Drain();
        node.Step(new Message { Type = MessageType.VoteResponse, From = 2, To = 1, Term = 1, Reject = true });
        node.Step(new Message { Type = MessageType.VoteResponse, From = 3, To = 1, Term = 1 });
        Assert.Equal(RaftRole.Leader, Won(node));

        static RaftRole Won(TestNode node)
        {
            IReadOnlyDictionary<ulong, bool> votes = node.Node.Status().Votes;
            Assert.Equal([(1UL, true), (2UL, false), (3UL, true)], votes.Select(vote => (vote.Key, vote.Value)).Order());
            node.Step(new Message { Type = MessageType.VoteResponse, From = 4, To = 1, Term = 1 });
            Assert.Empty(node.Node.Status().Votes);
            return node.Role;
        }
    }

    [Fact]
    public void A_leader_shows_how_it_feeds_each_member()
    {
        TestNode node = NewNode(1, new ConfState { Voters = [1, 2], Learners = [3] });
        node.BecomeLeader();
        node.Step(new Message { Type = MessageType.AppendResponse, From = 2, To = 1, Term = 1, Index = 1 });
        IReadOnlyList<MemberProgress> progress = node.Node.Status().Progress;
        Assert.Equal([1UL, 2UL, 3UL], progress.Select(member => member.Id));
        Assert.Equal([ProgressState.Replicate, ProgressState.Replicate, ProgressState.Probe], progress.Select(member => member.State));
        Assert.Equal([1UL, 1UL, 0UL], progress.Select(member => member.Match));
        Assert.Equal([false, false, true], progress.Select(member => member.IsPaused));
        Assert.Equal([false, false, true], progress.Select(member => member.IsLearner));
    }

    [Fact, Trait("Rule", "14")]
    public void A_member_that_answers_stays_active_across_a_quorum_check()
    {
        TestNode node = NewNode(1, new ConfState { Voters = [1, 2, 3] });
        node.BecomeLeader();
        node.Step(new Message { Type = MessageType.HeartbeatResponse, From = 3, To = 1, Term = 1 });
        for (int tick = 1; tick <= 30; tick++)
        {
            node.Step(new Message { Type = MessageType.HeartbeatResponse, From = 2, To = 1, Term = 1 });
            node.Tick();
            Assert.Equal([true, true, tick < 20], node.Node.Status().Progress.Select(member => member.RecentActive));
        }
    }

    /// <summary>The path of every put on a single node: apart from the entries themselves it allocates little, whatever the length of the log.</summary>
    [Fact]
    public void A_batch_on_a_single_voter_allocates_little_besides_its_entries()
    {
        TestNode node = NewNode(1, 1);
        node.BecomeLeader();
        node.Drain();
        ReadOnlyMemory<byte>[] batch = [.. Enumerable.Range(0, 100).Select(i => (ReadOnlyMemory<byte>)new byte[] { (byte)i })];
        Run(node, batch, 500);
        long before = GC.GetAllocatedBytesForCurrentThread();
        const int Batches = 2000;
        Run(node, batch, Batches);
        long perEntry = (GC.GetAllocatedBytesForCurrentThread() - before) / (Batches * batch.Length);

        // An entry has 48 bytes; the rest is its slots in the arrays of the log and its share of the Ready.
        Assert.InRange(perEntry, 48, 120);
    }

    [Fact]
    public void Responses_that_cause_no_message_allocate_nothing()
    {
        TestNode leader = NewNode(1, 1, 2, 3, 4, 5).Established();
        leader.Propose([.. Enumerable.Repeat("x", 1000)]);
        leader.Node.ReadIndex("r"u8.ToArray());
        Message echo = leader.From(2, MessageType.HeartbeatResponse);
        echo.Context = leader.Drain()[^1].Context;
        leader.Receive(echo);
        Message stored = leader.From(2, MessageType.AppendResponse);

        long before = GC.GetAllocatedBytesForCurrentThread();
        for (stored.Index = 1; stored.Index <= 1000; stored.Index++)
        {
            leader.Step(stored);
            leader.Step(echo);
        }

        long bytesPerRound = (GC.GetAllocatedBytesForCurrentThread() - before) / 1000;
        Assert.Equal((0L, 1000UL), (bytesPerRound, leader.ProgressOf(2).Match));
    }

    [Fact]
    public void Only_a_voter_shows_its_election_timer() => Cases.Check(Cases.Both, isVoter =>
    {
        TestNode node = NewNode(isVoter ? 1UL : 3, 1, 2);
        node.Tick(4);
        Assert.Equal(
            (isVoter ? 4 : 0, isVoter),
            (node.Node.Status().SilentTicks, node.Node.Status().ElectionTimeoutTicks > 0));
    });

    [Fact, Trait("Rule", "9")]
    public void A_forgotten_leader_alone_makes_a_batch()
    {
        TestNode node = NewNode(1, 2, 3);
        node.Receive(Entries.Append(2, 1, 0, 0, 0));
        node.Tick(19);
        Assert.True(node.Node.HasReady);
        Assert.Equal(new SoftState(0, RaftRole.Follower), node.HandleReady().SoftState);
    }

    private static void Run(TestNode node, ReadOnlyMemory<byte>[] batch, int batches)
    {
        for (int i = 0; i < batches; i++)
        {
            Assert.Equal(RaftResult.Ok, node.Node.Propose(batch));
            while (node.Node.HasReady)
            {
                node.Node.Ready();
                node.AdvanceAndSync();
            }

            if (i % 100 == 99)
            {
                node.Storage.DropThrough(node.Storage.LastIndex - 50);
            }
        }
    }
}
