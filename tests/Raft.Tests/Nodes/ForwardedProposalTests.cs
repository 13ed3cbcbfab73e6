namespace WebEtcd.Raft.Tests;

/// <summary>
/// A forwarded proposal is valid for the leader of one term only. No other leader may accept it, because the follower may propose it again.
/// </summary>
public abstract class ForwardedProposalTests(bool preVote) : RaftTest(preVote)
{
    public sealed class WithPreVote() : ForwardedProposalTests(true);

    public sealed class WithoutPreVote() : ForwardedProposalTests(false);

    [Fact, Trait("Rule", "29")]
    public void A_forwarded_proposal_contains_the_term_of_its_leader()
    {
        TestNode follower = NewNode(2, 1, 2, 3);
        follower.Step(new Message { Type = MessageType.Heartbeat, From = 1, To = 2, Term = 4 });
        follower.Propose("x");
        Message sent = Assert.Single(follower.Drain(), message => message.Type == MessageType.Propose);
        Assert.Equal((1UL, 2UL, 4UL), (sent.To, sent.From, sent.Term));
    }

    [Theory, Trait("Rule", "29")]
    [InlineData(0, true)]
    [InlineData(1, false)]
    [InlineData(2, true)]
    public void A_leader_accepts_proposals_for_its_term_or_for_any_term(int term, bool isTaken)
    {
        TestNode leader = NodeWithLog(1, [1, 2, 3], new HardState(1, 0, 1), [1]);
        leader.BecomeLeader();
        Assert.Equal(2UL, leader.Term);
        leader.Step(Forwarded((ulong)term));
        leader.Drain();
        Assert.Equal(isTaken ? "1/1 2/2 2/3" : "1/1 2/2", leader.LogText);
    }

    [Theory, Trait("Rule", "29")]
    [InlineData(0, true)]
    [InlineData(1, false)]
    [InlineData(2, false)]
    public void A_follower_forwards_only_proposals_for_any_term(int term, bool isPassedOn)
    {
        TestNode old = NodeWithLog(1, [1, 2, 3], new HardState(1, 0, 1), [1]);
        old.Step(new Message { Type = MessageType.Heartbeat, From = 3, To = 1, Term = 2 });
        old.Drain();
        old.Step(Forwarded((ulong)term));
        Assert.Equal(isPassedOn ? [3UL] : [], old.Drain().Select(message => message.To));
    }

    [Fact, Trait("Rule", "21")]
    public void The_leader_counts_its_own_copy_of_a_forwarded_proposal()
    {
        TestNode leader = NewNode(1, 1, 2, 3).Established();
        leader.Receive(Forwarded(1));
        leader.Receive(2, MessageType.AppendResponse, 2);
        Assert.Equal(2UL, leader.Commit);
    }

    private static Message Forwarded(ulong term) =>
        new() { Type = MessageType.Propose, From = 2, To = 1, Term = term, Entries = [new Entry(0, 0, EntryType.Normal, new byte[] { 1 })] };
}
