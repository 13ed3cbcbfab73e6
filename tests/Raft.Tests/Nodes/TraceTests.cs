namespace WebEtcd.Raft.Tests;

public abstract class TraceTests(bool preVote) : RaftTest(preVote)
{
    public sealed class WithPreVote() : TraceTests(true);

    public sealed class WithoutPreVote() : TraceTests(false);

    private readonly Dictionary<ulong, RecordedTrace> _traces = [];

    private string Pre => PreVote ? "Pre" : "";

    [Fact]
    public void An_election_by_timeout_is_traced_by_candidate_and_voters()
    {
        Group group = Start(3, withPreVote: true);
        group.Campaign(1);
        Forget();
        group.Isolate(1);
        int silent = TickUntilAsks(group, 2);
        group.Settle();
        Assert.Equal(RaftRole.Leader, group[2].Role);
        Assert.Equal(
            [
                "LeaderLost t1 m1 ElectionTimeout",
                $"PreCampaignStarted t2 m1 ElectionTimeout {silent}ticks",
                "PreVoteAsked t2 m1",
                "PreVoteAsked t2 m3",
                "PreGrantReceived t2 m3",
                "TermStarted t2 PreVoteWon",
                "CampaignStarted t2 PreVoteWon",
                "VoteAsked t2 m1",
                "VoteAsked t2 m3",
                "GrantReceived t2 m3",
                "LeaderFound t2 m2 VotesGranted",
                "ProgressChanged t2 m3 Probe>Replicate Stored",
            ],
            _traces[2].Take());
        Assert.Equal(
            ["PreVoteGranted t2 m2", "LeaderLost t1 m1 HigherTerm(2)", "TermStarted t2 m2 HigherTerm", "VoteGranted t2 m2", "LeaderFound t2 m2 HeardLeader"],
            _traces[3].Take());
    }

    [Fact]
    public void A_leader_that_is_cut_off_reports_the_lost_quorum_and_then_the_missing_answers()
    {
        Group group = Start(3);
        group.Campaign(1);
        group.Isolate(1);
        Forget();
        group[1].Tick(20);
        Assert.Equal(["SteppedDown t1 QuorumLost", "LeaderLost t1 m1 QuorumLost"], _traces[1].Take());
        TickUntilAsks(group, 1);
        Assert.StartsWith($"{Pre}CampaignStarted t2 ElectionTimeout", _traces[1].Take()[^3], StringComparison.Ordinal);
    }

    [Fact]
    public void A_refused_vote_reports_the_vote_for_another_candidate()
    {
        TestNode node = Alone(3, new HardState(1, 0, 0), 1);
        node.Step(Vote(from: 1, term: 2, index: 1, logTerm: 1));
        node.Step(Vote(from: 2, term: 2, index: 1, logTerm: 1));
        Assert.InRange(Assert.Single(_traces[3].Events, item => item.Kind == RaftTraceKind.VoteGranted).Ticks, 10, 19);
        Assert.Equal(["TermStarted t2 m1 HigherTerm", "VoteGranted t2 m1", "VoteRefused t2 m2 VotedForOther(1)"], _traces[3].Take());
    }

    [Fact]
    public void A_refused_vote_reports_an_active_leader()
    {
        TestNode node = Alone(3, new HardState(2, 0, 0), 1);
        node.Step(Entries.Append(1, 2, 1, 1, 1));
        node.Step(Vote(from: 2, term: 9, index: 9, logTerm: 9));
        node.Step(Vote(from: 2, term: 2, index: 9, logTerm: 9));
        Assert.Equal(["LeaderFound t2 m1 HeardLeader", "VoteRefused t9 m2 HearsLeader(1)", "VoteRefused t2 m2 HearsLeader(1)"], _traces[3].Take());
    }

    [Fact]
    public void A_refused_vote_reports_an_outdated_log_and_both_last_entries()
    {
        TestNode node = Alone(3, new HardState(2, 0, 0), 1, 2);
        node.Step(Vote(from: 1, term: 3, index: 5, logTerm: 1, MessageType.PreVote));
        RaftTraceEvent refusal = Assert.Single(_traces[3].Events);
        Assert.Equal((5UL, 1UL, 2UL, 2UL), (refusal.Index, refusal.LogTerm, refusal.OwnIndex, refusal.OwnLogTerm));
        Assert.Equal(["PreVoteRefused t3 m1 LogBehind"], _traces[3].Take());
    }

    [Theory]
    [InlineData(MessageType.Vote, "VoteRefused t2 m1 LowerTerm")]
    [InlineData(MessageType.PreVote, "PreVoteRefused t2 m1 LowerTerm")]
    public void A_refused_vote_reports_an_old_term(MessageType type, string expected)
    {
        TestNode node = Alone(3, new HardState(4, 0, 0), 1);
        node.Step(Vote(from: 1, term: 2, index: 9, logTerm: 2, type));
        Assert.Equal([expected], _traces[3].Take());
    }

    [Fact]
    public void A_refused_campaign_ends_with_a_trace_event()
    {
        TestNode node = Alone(1, new HardState(1, 0, 0), 1);
        node.Node.Campaign();
        node.Drain();
        MessageType type = PreVote ? MessageType.PreVoteResponse : MessageType.VoteResponse;
        node.Step(new Message { Type = type, From = 2, To = 1, Term = node.Term, Reject = true });
        node.Step(new Message { Type = type, From = 3, To = 1, Term = node.Term, Reject = true });
        string[] campaign =
        [
            "CampaignStarted t2 Requested", "VoteAsked t2 m2", "VoteAsked t2 m3",
            "RefusalReceived t2 m2", "RefusalReceived t2 m3", "CampaignEnded t2 VotesRefused",
        ];
        Assert.Equal(
            PreVote ? campaign.Select(line => Pre + line) : ["TermStarted t2 Requested", .. campaign],
            _traces[1].Take());
    }

    [Fact]
    public void A_candidate_that_gets_a_message_of_the_leader_reports_the_leader()
    {
        TestNode node = Alone(1, new HardState(1, 0, 0), 1);
        node.BecomeCandidate();
        node.Drain();
        _traces[1].Take();
        node.Step(new Message { Type = MessageType.Heartbeat, From = 2, To = 1, Term = 2 });
        Assert.Equal(["CampaignEnded t2 m2 HeardLeader", "LeaderFound t2 m2 HeardLeader"], _traces[1].Take());
    }

    [Fact]
    public void A_leadership_transfer_is_traced_from_start_to_end()
    {
        Group group = Start(3);
        group.Campaign(1);
        Forget();
        group[1].Node.TransferLeader(3);
        group.Settle();
        Assert.Equal(
            [
                "TransferStarted t1 m3",
                "SteppedDown t1 m3 HigherTerm",
                "TransferEnded t1 m3 HigherTerm",
                "LeaderLost t1 m1 HigherTerm(3)",
                "TermStarted t2 m3 HigherTerm",
                "VoteGranted t2 m3",
                "LeaderFound t2 m3 HeardLeader",
            ],
            _traces[1].Take());
        Assert.Contains("CampaignStarted t2 m1 Transfer", _traces[3].Take());
    }

    [Fact]
    public void An_aborted_leadership_transfer_reports_the_reason()
    {
        TestNode leader = Alone(1, new HardState(1, 0, 0), 1);
        leader.BecomeLeader();
        Forget();
        leader.Node.TransferLeader(2);
        leader.Node.TransferLeader(3);
        leader.Node.ApplyConfChange(new ConfChange(ConfChangeType.RemoveNode, 3));
        leader.Node.TransferLeader(2);
        leader.Step(new Message { Type = MessageType.HeartbeatResponse, From = 2, To = 1, Term = leader.Term });
        leader.Tick(10);
        Assert.Equal(
            [
                "TransferStarted t2 m2",
                "TransferAborted t2 m2 Replaced",
                "TransferStarted t2 m3",
                "TransferAborted t2 m3 Removed",
                "TransferStarted t2 m2",
                "TransferAborted t2 m2 TimedOut",
            ],
            _traces[1].Take());
    }

    [Fact]
    public void A_removed_leader_reports_its_removal()
    {
        TestNode leader = Alone(1, new HardState(1, 0, 0), 1);
        leader.BecomeLeader();
        Forget();
        leader.Node.ApplyConfChange(new ConfChange(ConfChangeType.RemoveNode, 1));
        Assert.Equal(["SteppedDown t2 Removed", "LeaderLost t2 m1 Removed"], _traces[1].Take());
    }

    [Fact]
    public void How_a_follower_is_fed_is_told_with_the_reason()
    {
        Group group = Start(3);
        group.Campaign(1);
        Forget();
        group[1].Node.ReportUnreachable(3);
        Assert.Equal(["ProgressChanged t1 m3 Replicate>Probe Unreachable"], _traces[1].Take());
        group.Isolate(3);
        group.Propose(1, "a", "b");
        group[1].Storage.RecordSnapshot(2, new ConfState { Voters = [1, 2, 3] });
        group[1].Storage.DropThrough(2);
        group.Heal();
        group.Tick(2);
        Assert.Equal(
            ["ProgressChanged t1 m3 Probe>Snapshot LogCompacted", "ProgressChanged t1 m3 Snapshot>Replicate Stored"],
            _traces[1].Take());
    }

    [Fact]
    public void Tracing_does_not_change_the_behaviour()
    {
        for (int seed = 1; seed <= 10; seed++)
        {
            Assert.Equal(Run(seed, watched: false), Run(seed, watched: true));
        }

        string Run(int seed, bool watched)
        {
            Group group = NewGroup(5, options =>
            {
                options.Seed += seed * 17;
                options.Trace = watched ? new RecordedTrace() : null;
            });
            var random = new Random(seed);
            for (int tick = 0; tick < 200; tick++)
            {
                int lost = random.Next(1, 6);
                group.Passes = message => (int)message.To != lost && (int)message.From != lost;
                group.Tick();
                group[(ulong)random.Next(1, 6)].Propose($"{tick}");
            }

            return string.Join('|', group.Ids.Select(id => $"{group[id].Role} {group[id].Term} {group[id].LogText}"));
        }
    }

    [Fact]
    public void A_leader_is_found_in_each_of_its_terms_and_not_lost_between_them()
    {
        TestNode node = Alone(1, new HardState(1, 0, 0));
        node.Step(Entries.Append(2, 1, 0, 0, 0));
        Forget();
        node.Step(Entries.Append(2, 2, 0, 0, 0));
        Assert.Equal(["TermStarted t2 m2 HigherTerm", "LeaderFound t2 m2 HigherTerm"], _traces[1].Take());
    }

    [Fact]
    public void Late_grants_are_traced()
    {
        TestNode node = Alone(1, new HardState(1, 0, 0));
        node.BecomeCandidate();
        Forget();
        node.Receive(node.From(2, MessageType.PreVoteResponse).With(m => m.Reject = true));
        node.Receive(3, MessageType.PreVoteResponse);
        node.Receive(2, MessageType.VoteResponse);
        node.Receive(3, MessageType.VoteResponse);
        Assert.Equal(["PreGrantReceived t2 m3", "GrantReceived t2 m2",
            "LeaderFound t2 m1 VotesGranted", "GrantReceived t2 m3"], _traces[1].Take());
    }

    [Fact]
    public void Rejections_and_reports_of_snapshots_are_traced_with_the_match()
    {
        TestNode leader = Alone(1, default).Established();
        leader.Propose("x");
        leader.Receive(3, MessageType.AppendResponse, 2);
        Forget();
        leader.Receive(leader.From(2, MessageType.AppendResponse, 2).With(m => m.Reject = true));
        leader.Storage.RecordSnapshot(2, leader.Node.Membership);
        leader.Storage.DropThrough(2);
        foreach (bool isDelivered in Cases.Both)
        {
            leader.Receive(2, MessageType.HeartbeatResponse);
            leader.Node.ReportSnapshot(2, isDelivered);
        }

        IReadOnlyList<RaftTraceEvent> events = _traces[1].Events;
        Assert.Equal(
            "LogMismatch LogCompacted SnapshotLost LogCompacted SnapshotDelivered",
            string.Join(' ', events.Select(item => item.Reason)));
        Assert.All(events, item => Assert.Equal(1UL, item.Index));
    }

    [Fact]
    public void A_tie_of_pre_votes_is_traced_as_a_refusal_and_an_old_response_is_not()
    {
        TestNode node = Alone(3, new HardState(2, 0, 0));
        node.Node.Campaign();
        Forget();
        node.Step(node.From(1, MessageType.HeartbeatResponse).With(m => m.Term = 1));
        node.Step(Vote(from: 1, term: 3, index: 0, logTerm: 0, MessageType.PreVote));
        Assert.Equal("PreVoteRefused t3 m1 VotedForOther(3)", _traces[3].Take()[0]);
    }

    [Fact]
    public void A_rejection_that_leads_to_a_snapshot_is_traced_as_one_step()
    {
        TestNode leader = Alone(1, default).Established();
        leader.Propose("x");
        leader.Receive(3, MessageType.AppendResponse, 2);
        leader.Storage.RecordSnapshot(2, leader.Node.Membership);
        leader.Storage.DropThrough(2);
        Forget();
        leader.Receive(leader.From(2, MessageType.AppendResponse, 2).With(m => m.Reject = true));
        Assert.Equal(["ProgressChanged t1 m2 Probe>Snapshot LogCompacted"], _traces[1].Take());
    }

    [Fact]
    public void A_second_leader_of_a_term_is_not_named_as_a_cause()
    {
        TestNode node = Alone(1, new HardState(1, 0, 0));
        node.Receive(2, MessageType.Heartbeat);
        Forget();
        node.Receive(3, MessageType.Heartbeat);
        Assert.Equal(["LeaderLost t1 m2 HeardLeader", "LeaderFound t1 m3 HeardLeader"], _traces[1].Take());
    }

    private Group Start(int size, bool? withPreVote = null)
    {
        ulong id = 0UL;
        return NewGroup(size, options =>
        {
            options.PreVote = withPreVote ?? PreVote;
            options.Trace = _traces[++id] = new RecordedTrace();
        });
    }

    private TestNode Alone(ulong id, HardState hardState, params ulong[] terms) =>
        NodeWithLog(id, [1, 2, 3], hardState, terms, options => options.Trace = _traces[id] = new RecordedTrace());

    private void Forget()
    {
        foreach (RecordedTrace trace in _traces.Values)
        {
            trace.Take();
        }
    }

    /// <summary>Ticks all members and delivers only heartbeats of old terms until a member campaigns. Returns its number of ticks.</summary>
    private int TickUntilAsks(Group group, ulong id)
    {
        for (int ticks = 1; ticks <= 40; ticks++)
        {
            foreach (ulong member in group.Ids)
            {
                group[member].Tick();
            }

            if (_traces[id].Events.Any(item => item.Kind == RaftTraceKind.CampaignStarted))
            {
                return ticks;
            }
        }

        Assert.Fail("no campaign within 40 ticks");
        return 0;
    }

    private static Message Vote(ulong from, ulong term, ulong index, ulong logTerm, MessageType type = MessageType.Vote) =>
        new() { Type = type, From = from, To = 3, Term = term, Index = index, LogTerm = logTerm };
}
