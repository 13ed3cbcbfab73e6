namespace WebEtcd.Raft.Tests;

/// <summary>A member continues while its batches wait for their sync.</summary>
public abstract class SlowDiskTests(bool preVote) : RaftTest(preVote)
{
    public sealed class WithPreVote() : SlowDiskTests(true);

    public sealed class WithoutPreVote() : SlowDiskTests(false);

    [Fact, Trait("Rule", "6")]
    public void Each_sync_commits_its_own_batch_and_no_entry_is_handed_out_twice()
    {
        TestNode node = NewNode(1, 1);
        node.BecomeLeader();
        node.Propose("a");
        Assert.Equal(2UL, Assert.Single(node.HandleWithoutSync().Entries).Index);
        node.Propose("b");
        Assert.Equal(3UL, Assert.Single(node.HandleWithoutSync().Entries).Index);
        Assert.Equal(1UL, node.Commit);
        node.SyncOldest();
        Assert.Equal(2UL, node.Commit);
        node.SyncOldest();
        Assert.Equal(3UL, node.Commit);
    }

    [Fact, Trait("Rule", "5")]
    public void Committed_entries_are_applied_before_the_sync_but_acknowledged_after_it()
    {
        TestNode node = NewNode(1, 1, 2, 3);
        node.Step(Entries.Append(2, 1, 0, 0, 1, Entries.Of(1, 1)));
        node.Step(new Message { Type = MessageType.Heartbeat, From = 2, To = 1, Term = 1 });
        Ready ready = node.HandleWithoutSync();
        Assert.Single(ready.CommittedEntries);
        Assert.Equal(MessageType.HeartbeatResponse, Assert.Single(ready.ImmediateMessages).Type);
        Assert.Equal(MessageType.AppendResponse, Assert.Single(ready.MessagesAfterSync).Type);
    }

    [Fact, Trait("Rule", "5")]
    public void Requests_for_votes_wait_for_the_sync()
    {
        TestNode node = NewNode(1, 1, 2, 3);
        node.Node.Campaign();
        Ready ready = node.HandleWithoutSync();
        Assert.Empty(ready.ImmediateMessages);
        Assert.Equal([2UL, 3UL], ready.MessagesAfterSync.Select(request => request.To));
    }

    /// <summary>CockroachDB 124440: an entry is replaced, and returns, while its first write is in progress.</summary>
    [Fact, Trait("Rule", "6")]
    public void An_entry_that_returns_is_written_again_and_acknowledged_by_that_write()
    {
        TestNode node = NewNode(1, 1, 2, 3, 4, 5);
        Entry a = Entries.Text(1, 1, "A");
        foreach (Entry entry in (Entry[])[a, Entries.Text(2, 1, "B"), a])
        {
            node.Step(Entries.Append(node.Term + 2, node.Term + 1, 0, 0, 0, entry));
            Ready ready = node.HandleWithoutSync();
            Assert.Equal(Entries.TextOf(entry), Entries.TextOf(Assert.Single(ready.Entries)));
            Assert.Equal((true, 0, 1), (ready.MustSync, ready.ImmediateMessages.Count, ready.MessagesAfterSync.Count));
        }

        Assert.Equal("1/1", node.LogText);
    }

    [Fact, Trait("Rule", "6")]
    public void The_sync_of_an_earlier_leadership_does_not_count_for_another_entry_at_its_index()
    {
        TestNode node = NewNode(1, 1, 2, 3);
        node.BecomeLeader();
        node.Propose("a", "b");
        node.Node.Ready();
        List<Message> late = [];
        node.Node.AdvanceBeforeSync(late);
        node.Step(Entries.Append(2, 2, 0, 0, 0, Entries.Of(1, 2)));
        node.BecomeLeader();
        node.Propose("c");
        node.HandleWithoutSync();
        node.Step(new Message { Type = MessageType.AppendResponse, From = 2, To = 1, Term = 3, Index = 3 });

        Assert.Equal((1UL, 3UL), (Assert.Single(late).Term, late[0].Index));
        node.Step(late[0]);
        Assert.Equal(2UL, node.Commit);
        node.SyncOldest();
        Assert.Equal(3UL, node.Commit);
    }

    /// <summary>CockroachDB 61990, 63302: after an empty entry has truncated the log, the old entries are gone.</summary>
    [Fact, Trait("Rule", "6")]
    public void A_log_that_was_cut_reads_the_same_before_and_after_the_write()
    {
        TestNode node = NodeWithLog(1, [1, 2, 3], new HardState(1, 0, 0), [1, 1, 1, 1]);
        node.Step(Entries.Append(3, 2, 1, 1, 1, Entries.Of(2, 2)));
        foreach (ulong handedOut in Numbers(1, 2))
        {
            Assert.Equal(("1/1 2/2", handedOut), (node.LogText, node.Node.LastHandedOutIndex));
            Assert.Equal((2UL, 2UL), (node.Node.Status().LastTerm, node.Node.Status().LastIndex));
            node.Step(Entries.Append(2, 3, 1, 3, 0));
            Assert.True(node.HandleWithoutSync().AllMessages()[^1].Reject);
        }
    }

    [Fact, Trait("Rule", "5")]
    public void The_own_vote_and_the_own_entries_count_only_after_their_sync()
    {
        TestNode node = NewNode(1, 1, 2, 3);
        node.BecomeCandidate();
        node.HandleWithoutSync();
        node.Step(new Message { Type = MessageType.VoteResponse, From = 2, To = 1, Term = 1 });
        Assert.Equal(RaftRole.Candidate, node.Role);
        node.SyncOldest();
        Assert.Equal(RaftRole.Leader, node.Role);

        Assert.Equal(2, node.HandleWithoutSync().ImmediateMessages.Count);
        node.Step(new Message { Type = MessageType.AppendResponse, From = 2, To = 1, Term = 1, Index = 1 });
        Assert.Equal(0UL, node.Commit);
        node.SyncOldest();
        Assert.Equal(1UL, node.Commit);
    }

    [Fact, Trait("Rule", "6")]
    public void An_entry_that_is_replaced_while_the_owner_has_its_batch_is_handed_out_next() => Cases.Check(Cases.Both, returns =>
    {
        TestNode node = NewNode(1, 1, 2, 3);
        node.Step(Entries.Append(2, 1, 0, 0, 1, Entries.Of(1, 1, 1)));
        node.Step(Entries.Append(3, 2, 1, 1, 1));
        node.Node.Ready();
        Assert.False(node.Node.HasReady);
        node.Step(Entries.Append(3, 2, 1, 1, 1, Entries.Of(2, 2)));
        if (returns)
        {
            node.Step(Entries.Append(2, 3, 1, 1, 1, Entries.Of(2, 1)));
        }

        node.AdvanceAndSync();
        Expect.Log(Entries.Of(2, returns ? 1UL : 2), node.HandleReady().Entries);
    });

    [Fact, Trait("Rule", "14")]
    public void A_leader_is_active_before_its_first_sync()
    {
        TestNode node = NewNode(1, 1);
        node.BecomeCandidate();
        node.HandleReady();
        node.Tick(30);
        Assert.Equal((RaftRole.Leader, 0UL), (node.Role, node.Commit));
    }

    [Fact, Trait("Rule", "6")]
    public void A_batch_keeps_its_entries_when_another_leader_replaces_them()
    {
        TestNode node = NewNode(1, 1, 2, 3).Established();
        node.Propose("a", "b");
        Ready ready = node.Node.Ready();
        node.Step(Entries.Append(2, 2, 1, 2, 0, Entries.Text(2, 3, "other")));
        Assert.Equal(["a", "b"], ready.Entries.Select(Entries.TextOf));
    }
}
