namespace WebEtcd.Raft.Tests;

/// <summary>The election timeout is 10 ticks, and each member draws the shortest one.</summary>
public abstract class ResignationTests(bool preVote) : RaftTest(preVote)
{
    private const int Delay = 35;

    public sealed class WithPreVote() : ResignationTests(true);

    public sealed class WithoutPreVote() : ResignationTests(false);

    [Fact, Trait("Rule", "36")]
    public void A_leader_resigns_in_its_term_and_sends_nothing()
    {
        var trace = new RecordedTrace();
        TestNode node = Member(trace).Established();
        HardState before = node.Node.HardState;
        trace.Take();

        node.Node.Resign();

        Assert.Empty(node.Drain());
        Assert.Equal((RaftRole.Follower, 0UL, before), (node.Role, node.Leader, node.Node.HardState));
        Assert.Contains(trace.Events, item => item is { Kind: RaftTraceKind.SteppedDown, Reason: RaftTraceReason.Resigned });
    }

    [Fact, Trait("Rule", "36")]
    public void Only_a_leader_resigns()
    {
        TestNode node = Following();
        node.Node.Resign();
        Assert.Equal(2UL, node.Leader);
        node.Node.Campaign();
        node.Node.Resign();
        Assert.Equal(CampaignRole, node.Role);
    }

    [Fact, Trait("Rule", "36")]
    public void The_delay_counts_from_the_end_of_the_leadership()
    {
        TestNode node = Member().Established();
        node.Node.DelayCampaigns(Delay);
        node.Tick(5);
        node.Node.Resign();
        ExpectCampaignAfter(node, Delay);
    }

    [Fact, Trait("Rule", "36")]
    public void Hearing_from_the_leader_restarts_the_delay()
    {
        TestNode node = Following();
        node.Tick(Delay - 1);
        node.Receive(2, MessageType.Heartbeat);
        ExpectCampaignAfter(node, Delay);
    }

    [Fact, Trait("Rule", "36")]
    public void A_vote_for_a_candidate_that_fails_does_not_restart_the_delay()
    {
        TestNode node = Following();
        node.Tick(15);
        node.Receive(node.From(3, MessageType.Vote).With(request => request.Term++));
        ExpectCampaignAfter(node, Delay - 15);
    }

    [Fact, Trait("Rule", "36")]
    public void A_delayed_member_forgets_a_silent_leader_and_votes()
    {
        TestNode node = Following();
        node.Tick(10);
        Assert.Equal((RaftRole.Follower, 0UL), (node.Role, node.Leader));
        MessageType type = PreVote ? MessageType.PreVote : MessageType.Vote;
        Assert.False(Assert.Single(node.Receive(node.From(3, type).With(request => request.Term++))).Reject);
    }

    [Fact, Trait("Rule", "36")]
    public void A_transfer_is_not_delayed()
    {
        TestNode node = Following();
        node.Receive(2, MessageType.TimeoutNow);
        Assert.Equal(RaftRole.Candidate, node.Role);
    }

    [Fact, Trait("Rule", "36")]
    public void A_delay_of_zero_restores_the_election_timeout()
    {
        TestNode node = Following();
        node.Node.DelayCampaigns(0);
        ExpectCampaignAfter(node, 10);
    }

    private void ExpectCampaignAfter(TestNode node, int ticks)
    {
        node.Tick(ticks - 1);
        Assert.Equal(RaftRole.Follower, node.Role);
        node.Tick();
        Assert.Equal(CampaignRole, node.Role);
    }

    private TestNode Member(IRaftTrace? trace = null) => NewNode(1, new ConfState { Voters = [1, 2, 3] }, options =>
    {
        options.Random = new ScriptedTimeouts { Extra = 0 };
        options.Trace = trace;
    });

    private TestNode Following()
    {
        TestNode node = Member();
        node.Node.DelayCampaigns(Delay);
        node.Receive(node.From(2, MessageType.Heartbeat).With(heartbeat => heartbeat.Term = 1));
        return node;
    }
}
