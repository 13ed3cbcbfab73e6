namespace WebEtcd.Raft.Tests;

/// <summary>No message breaks an invariant, so these tests misuse the log as a faulty owner would.</summary>
public abstract class AssertionTests(bool preVote) : RaftTest(preVote)
{
    public sealed class WithPreVote() : AssertionTests(true);

    public sealed class WithoutPreVote() : AssertionTests(false);

    [Fact, Trait("Rule", "37")]
    public void No_batch_follows_when_the_owner_has_dropped_an_unapplied_entry()
    {
        TestNode node = NodeWithLog(1, [1, 2, 3], new HardState(1, 0, 1), [1, 1]);
        node.Drain();
        node.Storage.DropThrough(1);
        node.Receive(2, MessageType.Heartbeat);

        node.Storage.DropThrough(2);

        RaftInvariantException error = Assert.Throws<RaftInvariantException>(() => node.Receive(2, MessageType.Heartbeat));
        Assert.Contains("compacted 2, applied 1", error.Message, StringComparison.Ordinal);
    }

    [Fact, Trait("Rule", "37")]
    public void No_batch_follows_when_the_log_of_a_leader_has_lost_entries_that_it_has_sent()
    {
        TestNode leader = NewNode(1, 1, 2, 3).Established();
        leader.Propose("a", "b");

        leader.Storage.Write([Entries.Text(leader.Term, 2, "a")]);

        RaftInvariantException error = Assert.Throws<RaftInvariantException>(() => leader.Drain());
        Assert.Contains("match 1, next 4", error.Message, StringComparison.Ordinal);
    }
}
