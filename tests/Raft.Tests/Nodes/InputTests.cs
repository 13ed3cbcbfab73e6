namespace WebEtcd.Raft.Tests;

/// <summary>How a node handles invalid input.</summary>
public abstract class InputTests(bool preVote) : RaftTest(preVote)
{
    public sealed class WithPreVote() : InputTests(true);

    public sealed class WithoutPreVote() : InputTests(false);

    [Fact, Trait("Rule", "1")]
    public void Reserved_and_unknown_types_are_refused()
    {
        TestNode node = NewNode(1, 1, 2);
        foreach (int type in (int[])[0, 1, 10, 11, 12, 19, 20, 21, 22, 23, 24])
        {
            var message = new Message { Type = (MessageType)type, From = 2, To = 1, Term = 1 };
            Assert.Equal(RaftResult.InvalidMessage, node.Step(message));
            Assert.False(node.Node.HasReady);
        }
    }

    [Theory, Trait("Rule", "1")]
    [InlineData(MessageType.AppendResponse)]
    [InlineData(MessageType.HeartbeatResponse)]
    [InlineData(MessageType.VoteResponse)]
    public void Responses_of_unknown_members_are_refused(MessageType type) =>
        Assert.Equal(
            RaftResult.StepPeerNotFound,
            NewNode(1, 1, 2).Step(new Message { Type = type, From = 7, To = 1, Term = 9 }));

    public static TheoryData<string, Message> Contradictions => new()
    {
        { "no term", new Message { Type = MessageType.Append, From = 2 } },
        { "no term on a vote", new Message { Type = MessageType.Vote, From = 2 } },
        { "no sender", new Message { Type = MessageType.Heartbeat, Term = 1 } },
        { "a gap before the entries", Entries.Append(2, 3, 0, 0, 0, Entries.Of(2, 1)) },
        { "a gap in the entries", Entries.Append(2, 3, 0, 0, 0, [.. Entries.Of(1, 1), .. Entries.Of(3, 1)]) },
        { "a falling term", Entries.Append(2, 3, 0, 0, 0, Entries.Of(1, 2, 1)) },
        { "a term below the one before", Entries.Append(2, 3, 2, 1, 0, Entries.Of(2, 1)) },
        { "an entry without a term", Entries.Append(2, 3, 0, 0, 0, Entries.Of(1, 0)) },
        { "a predecessor of the future", Entries.Append(2, 3, 4, 1, 0) },
        { "an entry of the future", Entries.Append(2, 3, 0, 0, 0, Entries.Of(1, 4)) },
        { "a snapshot message without one", new Message { Type = MessageType.Snapshot, From = 2, Term = 3 } },
        { "a proposal of nothing", new Message { Type = MessageType.Propose, From = 2 } },
        { "a read without a context", new Message { Type = MessageType.ReadIndex, From = 2 } },
        { "a read with two contexts",
            new Message { Type = MessageType.ReadIndex, From = 2, Entries = Entries.Of(0, 0, 0) } },
    };

    [Theory, Trait("Rule", "1")]
    [MemberData(nameof(Contradictions), DisableDiscoveryEnumeration = true)]
    public void Messages_that_contradict_themselves_change_nothing(string what, Message message)
    {
        TestNode node = NewNode(1, 1, 2);
        Assert.True(node.Step(message) == RaftResult.InvalidMessage, what);
        Assert.False(node.Node.HasReady, what);
    }

    [Fact, Trait("Rule", "24")]
    public void A_follower_that_claims_more_than_the_leader_has_is_not_counted()
    {
        TestNode leader = NewNode(1, 1, 2);
        leader.BecomeLeader();
        leader.Step(new Message { Type = MessageType.AppendResponse, From = 2, To = 1, Term = 1, Index = 99 });
        Assert.Equal(0UL, leader.Commit);
        Assert.Equal(0UL, leader.Node.Status().Progress[1].Match);
    }

    [Fact]
    public void Wrong_settings_are_all_reported_together()
    {
        ArgumentException error = Assert.Throws<ArgumentException>(() => NewNode(0, new ConfState(), options =>
        {
            options.ElectionTicks = 1;
            options.MaxInflightBytes = 1;
            options.MaxInflightMessages = 0;
        }));
        foreach (string part in (string[])["Id is 0", "ElectionTicks is 1", "InflightBytes is 1", "InflightMessages is 0"])
        {
            Assert.Contains(part, error.Message, StringComparison.Ordinal);
        }
    }

    [Fact, Trait("Rule", "1")]
    public void A_leader_with_the_ID_of_this_member_stops_it() => Assert.Throws<RaftInvariantException>(() =>
        NewNode(1, 1, 2).Step(new Message { Type = MessageType.Heartbeat, From = 1, To = 1, Term = 1 }));

    [Fact]
    public void An_empty_batch_is_refused() =>
        Assert.Throws<ArgumentOutOfRangeException>(() => NewNode(1, 1).Node.Propose([]));

    [Fact]
    public void Missing_settings_are_named_and_pre_vote_is_the_default()
    {
        var missing = new RaftConfig
        {
            Id = 1, Log = null!, HardState = default, Members = null!, Random = null!, HeartbeatTicks = 0,
        };
        Assert.Equal(
            ["Log", "Members", "Random", "HeartbeatTicks"], missing.FindProblems().Select(text => text.Split(' ')[0]));
        Assert.True(missing.PreVote);
    }

    [Fact, Trait("Rule", "17")]
    public void A_predecessor_of_term_0_beyond_the_log_does_not_match() =>
        Assert.True(Assert.Single(NewNode(1, 1, 2).Receive(Entries.Append(2, 1, 0, 5, 0))).Reject);

    [Fact]
    public void A_read_response_needs_exactly_one_context() => Cases.Check([0, 1, 2], count =>
    {
        TestNode node = NodeWithLog(1, [1, 2], new HardState(1, 0, 1), [1]);
        node.Receive(node.From(2, MessageType.ReadIndexResponse, 1).With(m => m.Entries = Entries.Of(0, new ulong[count])));
        Assert.Equal(count == 1 ? 1 : 0, node.Reads.Count);
    });
}
