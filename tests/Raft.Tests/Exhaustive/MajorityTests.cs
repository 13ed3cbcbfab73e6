namespace WebEtcd.Raft.Tests;

/// <summary>All patterns of answers in groups of one to seven voters and a learner, against counting.</summary>
public abstract class MajorityTests(bool preVote) : RaftTest(preVote)
{
    public sealed class WithPreVote() : MajorityTests(true);

    public sealed class WithoutPreVote() : MajorityTests(false);

    /// <summary>The learner is member 2, so it answers before the other voters.</summary>
    private static IEnumerable<MemberSets> Groups =>
        Enumerable.Range(0, 7).Select(others => new MemberSets("VL" + new string('V', others)));

    /// <summary>A member says yes, no, or nothing. The candidate's own vote waits for the disk, and comes first or last.</summary>
    [Fact, Trait("Rule", "11"), Trait("Rule", "5")]
    public void The_first_answers_of_a_majority_decide_a_campaign() => Cases.Check(
        from members in Groups
        from answers in Cases.Words("YN-", members.All.Length - 1)
        from isOwnLast in Cases.Both
        select new { members, answers, isOwnLast },
        c =>
        {
            TestNode node = NewNode(1, c.members.State, options => options.HardState = new HardState(1, 0, 0));
            node.Node.Campaign();
            node.HandleWithoutSync();
            (RaftRole Role, ulong Term) open = (node.Role, node.Term);
            Dictionary<ulong, bool> counted = [];
            foreach (ulong id in c.isOwnLast ? [.. c.members.All[1..], 1] : c.members.All)
            {
                if (id == 1)
                {
                    counted[id] = true;
                    node.SyncOldest();
                }
                else if (c.answers[(int)id - 2] is not '-' and var answer)
                {
                    counted[id] = answer == 'Y';
                    if (node.Role == open.Role)
                    {
                        Answer(id, !PreVote, !counted[id], open.Term);
                    }

                    Answer(id, PreVote, counted[id], counted[id] ? 2 : open.Term);
                    Answer(id, PreVote, !counted[id], counted[id] ? open.Term : 2);
                }

                bool isWon = c.members.IsMajority(voter => counted.GetValueOrDefault(voter, false));
                bool isPossible = c.members.IsMajority(voter => counted.GetValueOrDefault(voter, true));
                RaftRole winner = PreVote ? RaftRole.Candidate : RaftRole.Leader;
                Expect.Equal(
                    isWon ? (winner, 2) : isPossible ? open : (RaftRole.Follower, open.Term),
                    (node.Role, node.Term));
                Expect.Equal(node.Term == 2 ? 1UL : 0, node.Vote);
            }

            void Answer(ulong id, bool isPreVote, bool grants, ulong term) => node.Step(new Message
            {
                Type = isPreVote ? MessageType.PreVoteResponse : MessageType.VoteResponse,
                From = id, To = 1, Term = term, Reject = !grants,
            });
        });

    [Fact, Trait("Rule", "9"), Trait("Rule", "21")]
    public void A_candidate_asks_the_voters_and_a_new_leader_probes_all_members() => Cases.Check(
        from members in Groups.Skip(1)
        from log in ShortLog.All
        select new { members, log },
        c =>
        {
            TestNode node = NewNode(1, c.members.State, options => options.Storage.Write(c.log.After(0)));
            node.Receive(node.From(3, MessageType.Heartbeat).With(m => m.Term = 5));
            node.Node.Campaign();
            foreach (bool isPreVote in PreVote ? (bool[])[true, false] : [false])
            {
                Ready ready = node.HandleReady();
                Expect.Equal(isPreVote ? null : new HardState(6, 1, 0), ready.HardState);
                Expect.Equal(new SoftState(0, isPreVote ? RaftRole.PreCandidate : RaftRole.Candidate), ready.SoftState);
                Expect.Messages(
                    ToOthers(c.members.Voters, isPreVote ? MessageType.PreVote : MessageType.Vote, []),
                    ready.AllMessages());
                MessageType grant = isPreVote ? MessageType.PreVoteResponse : MessageType.VoteResponse;
                Array.ForEach(c.members.Voters[1..], id => node.Step(node.From(id, grant).With(m => m.Term = 6)));
            }

            Expect.Equal(ProgressState.Replicate, node.ProgressOf(1).State);
            Expect.Equal(c.log.Last, node.ProgressOf(1).Match);
            Expect.Messages(ToOthers(c.members.All, MessageType.Append, Entries.Of(c.log.Last + 1, 6)), node.Drain());
            node.Node.Campaign();
            Assert.False(node.Node.HasReady);

            IEnumerable<Message> ToOthers(ulong[] ids, MessageType type, Entry[] entries) => ids[1..].Select(id => new Message
            {
                Type = type, From = 1, To = id, Term = 6, Index = c.log.Last,
                LogTerm = c.log.TermAt(c.log.Last), Entries = entries,
            });
        });

    /// <summary>Entry 1 is inherited, and entries 2 and 3 are the leader's. The learner has all of them.</summary>
    [Fact, Trait("Rule", "21"), Trait("Rule", "18")]
    public void The_highest_own_entry_on_a_majority_is_committed() => CheckHalf(
        from members in Groups
        from stored in Cases.Words("0123", members.Voters.Length - 1)
        select new { members, stored },
        c =>
        {
            TestNode leader = NewNode(1, c.members.State, options =>
            {
                options.HardState = new HardState(1, 0, 0);
                options.Storage.Write(Entries.Of(1, 1));
            });
            leader.BecomeLeader();
            leader.Propose("x");
            leader.HandleWithoutSync();
            ulong[] match = new ulong[c.members.All.Length + 1];
            match[1] = 2;
            foreach (ulong id in c.members.All[1..])
            {
                match[id] = id == 2 ? 3 : (ulong)(c.stored[(int)id - 3] - '0');
                leader.Step(leader.From(id, MessageType.AppendResponse, match[id]));
                Expect.Equal(Commit(), leader.Commit);
            }

            match[1] = 3;
            leader.SyncOldest();
            Expect.Equal(Commit(), leader.Commit);
            leader.Drain();
            leader.Tick();
            Expect.Sequence(
                match[2..].Select(index => Math.Min(index, leader.Commit)),
                leader.Drain().Select(m => m.Commit));

            ulong Commit() =>
                c.members.IsMajority(id => match[id] >= 3) ? 3 : c.members.IsMajority(id => match[id] >= 2) ? 2UL : 0;
        });

    [Fact, Trait("Rule", "14"), Trait("Rule", "34")]
    public void A_leader_stays_only_if_a_majority_has_answered_in_each_period() => Cases.Check(
        from members in Groups
        from senders in Cases.Words("Y-", members.All.Length - 1)
        from kind in (string[])["heartbeat", "acknowledgement", "rejection", "read"]
        select new { members, senders, kind },
        c =>
        {
            TestNode leader = NewNode(1, c.members.State, options => options.ElectionTicks = 3).Established();
            leader.Tick(3);
            ulong[] senders = [.. c.members.All[1..].Where(id => c.senders[(int)id - 2] == 'Y')];
            Array.ForEach(senders, id => leader.Step(c.kind switch
            {
                "heartbeat" => leader.From(id, MessageType.HeartbeatResponse),
                "read" => leader.From(id, MessageType.ReadIndex).With(m => m.Entries = Entries.Of(0, 0)),
                _ => leader.From(id, MessageType.AppendResponse).With(m => m.Reject = c.kind == "rejection"),
            }));
            leader.Tick(2);
            leader.Drain();
            Expect.Equal(RaftRole.Leader, leader.Role);

            leader.Tick();
            bool stays = c.members.IsMajority(id => id == 1 || (c.kind != "read" && senders.Contains(id)));
            Expect.Equal(stays ? new SoftState(1, RaftRole.Leader) : default, leader.Node.SoftState);
            Expect.Equal(new HardState(1, 1, 1), leader.Node.HardState);
            Expect.Equal(stays ? c.senders.Length : 0, leader.Drain().Count);
        });

    /// <summary>Two reads wait, each with its own commit index. The learner repeats the number of the second one.</summary>
    [Fact, Trait("Rule", "34"), Trait("Rule", "35")]
    public void Reads_are_confirmed_up_to_the_number_that_a_majority_has_repeated() => CheckHalf(
        from members in Groups
        from numbers in Cases.Words("012", members.Voters.Length - 1)
        select new { members, numbers },
        c =>
        {
            TestNode leader = NewNode(1, c.members.State).Established();
            foreach (byte number in (byte[])[1, 2])
            {
                leader.Node.ReadIndex(new[] { number });
                Expect.Sequence(
                    c.numbers == "" ? [] : c.members.All[1..],
                    leader.Drain().Where(m => Has(m, number)).Select(m => m.To));
                leader.Propose("x");
                Array.ForEach(c.members.All[1..], id =>
                    leader.Step(leader.From(id, MessageType.AppendResponse, number + 1UL)));
                leader.Drain();
            }

            int[] repeated = new int[c.members.All.Length + 1];
            repeated[1] = 2;
            foreach (ulong id in c.members.All[1..])
            {
                // A number that was not issued and a late lower number change nothing.
                repeated[id] = id == 2 ? 2 : c.numbers[(int)id - 3] - '0';
                foreach (int number in (int[])[3, repeated[id], 0])
                {
                    leader.Receive(leader.From(id, MessageType.HeartbeatResponse).With(m => m.Context = Context(number)));
                }

                IEnumerable<ulong> confirmed =
                    Numbers(1, 2).Where(read => c.members.IsMajority(voter => repeated[voter] >= (int)read));
                Expect.Sequence(confirmed, leader.Reads.Select(read => read.Index));
            }

            Assert.True(leader.Reads.All(read => read.RequestContext.Span[0] == read.Index));
            leader.Tick();
            leader.Node.ReportConnected(2);
            Expect.Equal(
                c.members.All.Length,
                leader.Drain().Count(m => leader.Reads.Count < 2 ? Has(m, 2) : m.Context.IsEmpty));

            static byte[] Context(int number) => [(byte)number, 0, 0, 0, 0, 0, 0, 0];

            static bool Has(Message heartbeat, int number) => heartbeat.Context.Span.SequenceEqual(Context(number));
        });

    [Fact, Trait("Rule", "11")]
    public void A_granted_pre_vote_counts_unless_its_term_is_lower() => Cases.Check(Numbers(4, 7), term =>
    {
        TestNode node = NodeWithLog(1, [1, 2, 3], new HardState(5, 0, 0), []);
        node.Node.Campaign();
        node.Receive(node.From(2, MessageType.PreVoteResponse).With(m => m.Term = term));
        Assert.Equal(term < 5 ? CampaignRole : RaftRole.Candidate, node.Role);
    });
}
