namespace WebEtcd.Raft.Tests;

/// <summary>The timers of member 2, with scripted timeouts.</summary>
public abstract class TimerTests(bool preVote) : RaftTest(preVote)
{
    public sealed class WithPreVote() : TimerTests(true);

    public sealed class WithoutPreVote() : TimerTests(false);

    private const int E = 6;
    private const int Longest = (2 * E) - 1;

    private readonly ScriptedTimeouts _timeouts = new();

    [Fact, Trait("Rule", "8"), Trait("Rule", "9")]
    public void A_voter_campaigns_exactly_at_each_drawn_timeout() => Cases.Check(
        from first in Enumerable.Range(E, E)
        from second in Enumerable.Range(E, E)
        select new { first, second },
        c =>
        {
            _timeouts.Extra = c.first - E;
            TestNode node = Follower();
            _timeouts.Extra = c.second - E;
            Assert.Equal(c.first, TicksUntilItSends(node));
            Assert.Equal(PreVote ? c.first : c.second, TicksUntilItSends(node));
            Assert.Equal((CampaignRole, PreVote ? 1UL : 3UL), (node.Role, node.Term));
        });

    [Fact, Trait("Rule", "8")]
    public void Only_the_specified_events_restart_the_timer_or_draw_a_timeout()
    {
        (string Name, bool Restarts, bool Draws, Action<TestNode> Happen)[] events =
        [
            ("heartbeat", true, false, node => node.Receive(1, MessageType.Heartbeat)),
            ("append", true, false, node => node.Receive(1, MessageType.Append)),
            ("rejected append", true, false, node => node.Step(Entries.Append(1, 1, 1, 9, 0))),
            ("snapshot", true, false, node =>
                node.Step(node.SnapshotFrom(1, new SnapshotMetadata(1, 1, node.Node.Membership)))),
            ("granted vote", true, false, node => node.Step(Ballot(MessageType.Vote, 1, 1, 1))),
            ("refused vote", false, false, node => node.Step(Ballot(MessageType.Vote, 1, 1, 0))),
            ("granted pre-vote", false, false, node => node.Step(Ballot(MessageType.PreVote, 1, 2, 1))),
            ("higher term", true, true, node => node.Step(Ballot(MessageType.Vote, 1, 2, 0))),
            ("campaign", !PreVote, !PreVote, node => node.Node.Campaign()),
            ("real campaign", true, true, node => node.BecomeCandidate()),
            ("transfer", true, true, node => node.Receive(1, MessageType.TimeoutNow)),
        ];
        Cases.Check(events, c =>
        {
            _timeouts.Extra = int.MaxValue;
            TestNode node = Started();
            node.Tick(2);
            _timeouts.Extra = 0;
            c.Happen(node);
            Assert.Equal((c.Draws ? E : Longest) - (c.Restarts ? 0 : 2), TicksUntilItSends(node));
        });
    }

    [Fact, Trait("Rule", "8")]
    public void The_end_of_a_campaign_draws_a_timeout_and_restarts_the_timer() => Cases.Check(["won", "lost", "heard"], end =>
    {
        TestNode node = Started();
        node.BecomeCandidate();
        node.Drain();
        node.Tick(2);
        int draws = _timeouts.Draws;
        node.Step(node.From(3, MessageType.VoteResponse).With(m => m.Reject = true));
        node.Step(node.From(1, end == "heard" ? MessageType.Heartbeat : MessageType.VoteResponse)
            .With(m => m.Reject = end == "lost"));
        Assert.Equal(draws + 1, _timeouts.Draws);
        if (end == "won")
        {
            node.Tick(E);
        }

        Assert.Equal(Longest, TicksUntilItSends(node));
    });

    [Fact, Trait("Rule", "9")]
    public void A_member_that_cannot_campaign_forgets_its_leader_unless_it_installs_a_snapshot() => Cases.Check(
        from members in (string[])["VVV", "VLV", "V-V"]
        from installs in members == "VVV" ? [true] : Cases.Both
        select new { members, installs },
        c =>
        {
            TestNode node = NewNode(2, new MemberSets(c.members).State, options =>
                (options.Random, options.ElectionTicks) = (_timeouts, E));
            node.Step(Entries.Append(1, 1, 0, 0, 0));
            if (c.installs)
            {
                node.Step(node.SnapshotFrom(1, new SnapshotMetadata(5, 1, node.Node.Membership)));
            }

            for (int silence = 1; silence < 3 * E; silence++)
            {
                node.Tick();
                Assert.Equal(
                    new SoftState(c.installs || silence < Longest ? 1UL : 0, RaftRole.Follower),
                    node.Node.SoftState);
            }
        });

    [Fact, Trait("Rule", "11")]
    public void A_new_campaign_forgets_the_answers_to_the_last_one()
    {
        TestNode node = Started();
        foreach (ulong refuser in (ulong[])[1, 3])
        {
            TicksUntilItSends(node);
            node.Step(node.From(refuser, PreVote ? MessageType.PreVoteResponse : MessageType.VoteResponse)
                .With(m => m.Reject = true));
            Assert.Equal(CampaignRole, node.Role);
        }
    }

    [Fact, Trait("Rule", "12")]
    public void Only_a_tie_with_a_lower_ID_repeats_the_request() => Cases.Check(
        from type in (MessageType[])[MessageType.PreVote, MessageType.Vote]
        from sender in (ulong[])[1, 3]
        from silence in Enumerable.Range(0, 2)
        from termsAhead in Numbers(0, 2)
        from last in Numbers(0, 2)
        select new { type, sender, silence, termsAhead, last },
        c =>
        {
            TestNode node = Started();
            TicksUntilItSends(node);
            node.Tick(c.silence);
            Message sent = node.Receive(Ballot(c.type, c.sender, node.Term + c.termsAhead, c.last)).Single();
            bool isTie = PreVote && c is { type: MessageType.PreVote, sender: 1, silence: 0, termsAhead: 1, last: 1 };
            Assert.Equal(isTie, sent.Type == MessageType.PreVote);
            Assert.Equal(isTie, sent is { Type: MessageType.PreVote, To: 1, Term: 2, LogTerm: 1, Index: 1 });
        });

    [Fact, Trait("Rule", "12")]
    public void Granted_pre_votes_delay_a_campaign_up_to_a_limit() => Cases.Check(
        from timeout in Enumerable.Range(E, E)
        from lastGrant in Enumerable.Range(1, 2 * E)
        select new { timeout, lastGrant },
        c =>
        {
            _timeouts.Extra = c.timeout - E;
            TestNode node = Started();
            for (int silence = 1; silence <= c.lastGrant; silence++)
            {
                node.Tick();
                Assert.False(node.Receive(Ballot(MessageType.PreVote, 3, 2, 1)).Single().Reject);
            }

            Assert.Equal(Math.Clamp(c.lastGrant + 3, c.timeout, (2 * E) + 1), c.lastGrant + TicksUntilItSends(node));
        });

    [Fact, Trait("Rule", "13")]
    public void Only_the_end_of_the_leader_shortens_the_timeout_and_only_once() => Cases.Check(
        from interval in Enumerable.Range(1, 3)
        from silence in Enumerable.Range(0, Longest)
        from ended in Numbers(0, 3)
        select new { interval, silence, ended },
        c =>
        {
            _timeouts.Extra = int.MaxValue;
            TestNode node = Follower(c.interval);
            node.Tick(c.silence);
            node.Node.ReportEnded(c.ended);
            _timeouts.Extra = 1;
            bool suspects = PreVote && c.ended == 1;
            Assert.Equal(Math.Min(Longest - c.silence, suspects ? 2 * c.interval : Longest), TicksUntilItSends(node));
            Assert.Equal(suspects || !PreVote ? E + 1 : Longest, TicksUntilItSends(node));
        });

    [Fact, Trait("Rule", "13")]
    public void A_second_report_does_not_undo_the_delay_of_a_granted_pre_vote()
    {
        TestNode node = Follower();
        node.Node.ReportEnded(1);
        node.Step(Ballot(MessageType.PreVote, 3, 2, 1));
        node.Node.ReportEnded(1);
        Assert.Equal(PreVote ? 3 : Longest, TicksUntilItSends(node));
    }

    [Fact, Trait("Rule", "13")]
    public void The_leader_or_a_new_term_ends_the_suspicion() => Cases.Check(Cases.Both, isNewTerm =>
    {
        TestNode node = Follower();
        node.Node.ReportEnded(1);
        int draws = _timeouts.Draws;
        node.Step(node.From(1, MessageType.Heartbeat).With(m => m.Term = isNewTerm ? 2UL : 1));
        node.Receive(1, MessageType.Heartbeat);
        Assert.Equal(PreVote || isNewTerm ? draws + 1 : draws, _timeouts.Draws);
        Assert.Empty(node.Receive(Ballot(MessageType.Vote, 3, 9, 1)));
        Assert.Equal(Longest, TicksUntilItSends(node));
    });

    [Fact, Trait("Rule", "21"), Trait("Rule", "3")]
    public void A_leader_sends_heartbeats_at_each_interval_and_ignores_candidates() => Cases.Check(Enumerable.Range(1, E - 1), interval =>
    {
        TestNode leader = Started(interval).Established();
        leader.Node.ReportEnded(2);
        Message[] round = [leader.To(1, MessageType.Heartbeat), leader.To(3, MessageType.Heartbeat)];
        Array.ForEach(round, heartbeat => heartbeat.Commit = 2);
        for (int tick = 1; tick <= 3 * E; tick++)
        {
            leader.Tick();
            leader.Step(Ballot(MessageType.Vote, 3, 9, 9));
            Expect.Messages(tick % interval == 0 ? round : [], leader.Receive(1, MessageType.HeartbeatResponse));
        }
    });

    private static Message Ballot(MessageType type, ulong from, ulong term, ulong last) =>
        new() { Type = type, From = from, To = 2, Term = term, Index = last, LogTerm = Math.Min(last, 1) };

    private static int TicksUntilItSends(TestNode node)
    {
        node.Drain();
        return Enumerable.Range(1, 3 * E).First(_ =>
        {
            node.Tick();
            return node.Drain().Count > 0;
        });
    }

    private TestNode Started(int interval = 1) => NodeWithLog(2, [1, 2, 3], new HardState(1, 0, 0), [1], options =>
    {
        options.Random = _timeouts;
        options.ElectionTicks = E;
        options.HeartbeatTicks = interval;
    });

    private TestNode Follower(int interval = 1)
    {
        TestNode node = Started(interval);
        node.Receive(1, MessageType.Heartbeat);
        return node;
    }
}
