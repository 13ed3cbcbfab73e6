namespace WebEtcd.Raft.Tests;

/// <summary>Bugs of other Raft implementations in deciding what is committed.</summary>
public abstract class CommitBugTests(bool preVote) : RaftTest(preVote)
{
    public sealed class WithPreVote() : CommitBugTests(true);

    public sealed class WithoutPreVote() : CommitBugTests(false);

    /// <summary>LogCabin 44, figure 8 of the paper: an entry of an older term can be replaced although a majority has it.</summary>
    [Fact, Trait("Rule", "21")]
    public void An_entry_of_an_older_term_on_a_majority_is_not_committed_and_may_be_replaced()
    {
        ulong[] voters = [1, 2, 3, 4, 5];
        TestNode s1 = NodeWithLog(1, voters, new HardState(3, 0, 0), [1, 2]);
        TestNode s2 = NodeWithLog(2, voters, new HardState(2, 0, 0), [1, 2]);
        TestNode s3 = NodeWithLog(3, voters, new HardState(3, 5, 0), [1]);
        TestNode s4 = NodeWithLog(4, voters, new HardState(3, 5, 0), [1]);
        TestNode s5 = NodeWithLog(5, voters, new HardState(3, 5, 0), [1, 3]);
        var group = new Group(s1, s2, s3, s4, s5);

        // S1 leads with the votes of 2, 3 and 4 (S5 is cut off). It replicates the entry of term 2 to a majority, but its own entry to no member.
        group.Passes = message => message.From != 5 && message.To != 5 && message.Term < 5
            && !(message.Type == MessageType.Append && message.Entries.Any(entry => entry.Term == 4));
        group.Campaign(1);
        Assert.Equal((RaftRole.Leader, 4UL), (s1.Role, s1.Term));
        s1.Step(new Message { Type = MessageType.AppendResponse, From = 2, To = 1, Term = 4, Index = 2 });
        s1.Step(new Message { Type = MessageType.AppendResponse, From = 3, To = 1, Term = 4, Index = 2 });
        Assert.Equal(0UL, s1.Commit);

        // Now S5 can win, and its entry of term 3 replaces that of term 2.
        group.Passes = message => message.From != 1 && message.To != 1;
        group.Silence(2, 3, 4);
        for (int attempt = 0; attempt < 3; attempt++)
        {
            group.Campaign(5);
        }

        Assert.Equal(3UL, s2.LogEntries[1].Term);
        group.Heal();
        group.Tick();
        Assert.Equal(s5.LogText, s1.LogText);
        Assert.All(new[] { s1, s2, s3, s4, s5 }, member => Assert.Equal(s5.Commit, member.Commit));
    }

    /// <summary>
    /// NuRaft 185, etcd 14098: a member whose log lost its end must not start, because its vote could elect a leader without acknowledged entries.
    /// </summary>
    [Fact, Trait("Rule", "7")]
    public void A_node_whose_log_ends_before_its_commit_index_does_not_start()
    {
        RaftInvariantException lost =
            Assert.Throws<RaftInvariantException>(() => NodeWithLog(1, [1, 2, 3], new HardState(2, 0, 3), [1, 2]));
        Assert.Contains("the log ends at 2", lost.Message, StringComparison.Ordinal);
        lost = Assert.Throws<RaftInvariantException>(() =>
            NodeWithLog(1, [1, 2, 3], new HardState(2, 0, 1), [1, 2], options => options.Applied = 3));
        Assert.Contains("the log ends at 2", lost.Message, StringComparison.Ordinal);
    }

    [Fact, Trait("Rule", "18")]
    public void A_follower_that_lost_acknowledged_entries_fails_when_they_are_committed()
    {
        TestNode follower = NodeWithLog(1, [1, 2, 3], new HardState(2, 0, 0), [1]);
        var heartbeat = new Message { Type = MessageType.Heartbeat, From = 2, To = 1, Term = 2, Commit = 5 };
        LostEntriesException lost = Assert.Throws<LostEntriesException>(() => follower.Step(heartbeat));
        Assert.Contains("lost", lost.Message, StringComparison.Ordinal);
    }

    [Fact, Trait("Rule", "20")]
    public void A_committed_entry_is_never_replaced()
    {
        TestNode follower = NodeWithLog(1, [1, 2, 3], new HardState(2, 0, 2), [1, 2]);

        Assert.Equal(RaftResult.HistoryConflict, follower.Step(Entries.Append(2, 3, 1, 1, 0, Entries.Of(2, 3))));
        Assert.Empty(follower.Drain());
        Assert.Equal("1/1 2/2", follower.LogText);
    }

    /// <summary>A commit index must not go beyond the last entry of the message, because later entries were not compared with the leader's log.</summary>
    [Theory, Trait("Rule", "16")]
    [InlineData(0, 1)]
    [InlineData(1, 2)]
    public void A_follower_commits_only_up_to_the_last_entry_that_a_message_has_matched(int entries, ulong commit)
    {
        TestNode follower = NodeWithLog(1, [1, 2, 3], new HardState(1, 0, 0), [1, 1, 1, 1]);
        follower.Step(Entries.Append(2, 3, 1, 1, 4, Entries.Of(2, [.. Enumerable.Repeat(1UL, entries)])));
        Assert.Equal(commit, follower.Commit);
    }

    /// <summary>etcd raft 300: the stored commit index may be lower than the index that was applied before the crash.</summary>
    [Fact, Trait("Rule", "7")]
    public void A_node_that_applied_more_than_its_stored_commit_index_continues_from_the_applied_index()
    {
        TestNode node = NodeWithLog(1, [1], new HardState(1, 1, 1), [1, 1, 1, 1], options => options.Applied = 3);
        Assert.Equal(3UL, node.Commit);
        Ready ready = node.HandleReady();
        Assert.Equal(new HardState(1, 1, 3), ready.HardState);
        Assert.False(ready.MustSync);
        node.BecomeLeader();
        node.Drain();
        Assert.Equal([4UL, 5UL], node.Applied.Select(entry => entry.Index));
    }

    /// <summary>The original case: a promoted learner applied its promotion, and crashed before it stored the commit index.</summary>
    [Fact, Trait("Rule", "7")]
    public void A_promoted_learner_that_crashed_before_storing_the_commit_index_may_campaign()
    {
        var promoted = new ConfState { Voters = [1, 2] };
        var storage = new EntryStore(0, 0, promoted);
        storage.Write([
            .. Entries.Of(1, 1),
            new Entry(1, 2, EntryType.ConfChangeV2, new ConfChange(ConfChangeType.AddNode, 1).Encode())]);
        TestNode node = NewNode(1, promoted, options =>
        {
            options.Storage = storage;
            options.HardState = new HardState(1, 0, 1);
            options.Applied = 2;
        });
        node.Node.Campaign();
        Assert.Equal(CampaignRole, node.Role);
    }

    /// <summary>qdrant 711, DotNext 284: after a restart no entry is applied twice, and no committed entry is missing.</summary>
    [Fact, Trait("Rule", "7")]
    public void After_a_restart_applying_goes_on_right_after_what_was_applied()
    {
        TestNode node = NodeWithLog(1, [1, 2, 3], new HardState(2, 0, 4), [1, 1, 2, 2, 2], options => options.Applied = 2);
        node.Drain();
        Assert.Equal([3UL, 4UL], node.Applied.Select(entry => entry.Index));
        Assert.Equal("1/1 1/2 2/3 2/4 2/5", node.LogText);
    }

    /// <summary>DotNext 107: a configuration survives a restart.</summary>
    [Fact, Trait("Rule", "32")]
    public void The_configuration_survives_a_restart()
    {
        var state = new ConfState { Voters = [1, 2], Learners = [4] };
        TestNode node = NewNode(1, state);
        ConfState read = node.Node.Status().ConfState;
        Assert.Equal([1UL, 2UL], read.Voters);
        Assert.Equal([4UL], read.Learners);
    }

    /// <summary>CockroachDB 28918, 36353: committed entries arrive without gaps and only once, whatever limits their batches.</summary>
    [Theory]
    [InlineData(1)]
    [InlineData(40)]
    [InlineData(100)]
    public void Committed_entries_come_without_a_gap_under_a_small_apply_budget(ulong bytes)
    {
        TestNode node = NewNode(1, new ConfState { Voters = [1] }, options => options.MaxCommittedSizePerReady = bytes);
        node.BecomeLeader();
        for (int i = 0; i < 20; i++)
        {
            node.Propose("a", "bb", new string('c', i * 3));
            node.HandleReady();
        }

        node.Drain();
        Assert.Equal(Enumerable.Range(1, 61).Select(index => (ulong)index), node.Applied.Select(entry => entry.Index));
    }
}
