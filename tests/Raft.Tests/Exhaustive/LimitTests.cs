namespace WebEtcd.Raft.Tests;

/// <summary>Every value of each limit, around small entries.</summary>
public abstract class LimitTests(bool preVote) : RaftTest(preVote)
{
    public sealed class WithPreVote() : LimitTests(true);

    public sealed class WithoutPreVote() : LimitTests(false);

    [Fact, Trait("Rule", "22")]
    public void Appends_and_batches_take_as_many_entries_as_fit_wherever_they_are_stored() => Cases.Check(
        from stored in Enumerable.Range(0, 5)
        from limit in Numbers(0, 42)
        from isPacked in Cases.Both
        select new { stored, limit, isPacked },
        c =>
        {
            // Each entry is encoded in 10 bytes.
            Entry[] log = [.. Numbers(1, 4).Select(index => Entries.Text(1, index, "four"))];
            int fitting = Math.Clamp((int)c.limit / 10, 1, 4);
            TestNode follower = NodeWithLog(1, [1, 2], default, [], options =>
            {
                options.Storage.Write(log[..c.stored]);
                options.Storage.Pack(c.isPacked ? 2UL : 0, 2);
                options.MaxCommittedSizePerReady = c.limit;
            });
            follower.Step(Entries.Append(2, 1, 0, 0, 4, log));
            Expect.Log(c.limit == 0 ? log : log[..fitting], follower.HandleReady().CommittedEntries);

            TestNode leader = NodeWithLog(1, [1, 2], default, [], options => options.MaxSizePerMessage = c.limit);
            leader.BecomeLeader();
            for (int count = 1; count <= 4; count++)
            {
                leader.Propose("four");
                Assert.True(count > c.stored || leader.Drain().Count == 0);
            }

            List<Message> appends = leader.Receive(2, MessageType.AppendResponse, 1);
            Expect.Sequence(
                log.Chunk(fitting).Select(chunk => chunk.Length),
                appends.Select(append => append.Entries.Count));
        });

    [Fact, Trait("Rule", "22"), Trait("Rule", "25")]
    public void The_window_ends_with_the_append_that_reaches_a_limit() => CheckHalf(
        from messages in (int[])[1, 2, 5, 9, int.MaxValue]
        from bytes in Numbers(0, 20)
        from acknowledgedAtOnce in Numbers(1, 3)
        select new { messages, bytes, acknowledgedAtOnce },
        c =>
        {
            TestNode leader = NodeWithLog(1, [1, 2], default, [], options =>
            {
                options.MaxSizePerMessage = 1;
                options.MaxInflightMessages = c.messages;
                options.MaxInflightBytes = c.bytes;
            }).Established();
            leader.Propose([.. Numbers(2, 30).Select(index => new string('x', Size(index)))]);
            leader.Drain();
            for (ulong match = 2, sent = 2; sent < 30; match = Math.Min(match + c.acknowledgedAtOnce, sent))
            {
                ulong end = Numbers(sent, 30).FirstOrDefault(last => IsFull(Numbers(match + 1, last)), 30UL);
                List<Message> appends = leader.Receive(2, MessageType.AppendResponse, match);
                Expect.Sequence(Numbers(sent + 1, end), appends.SelectMany(m => m.Entries).Select(entry => entry.Index));
                sent = end;
            }

            bool IsFull(ulong[] window) => window.Length == c.messages || (c.bytes > 0 && window.Sum(Size) >= (int)c.bytes);

            // The entries get smaller, so that the window grows while it moves.
            static int Size(ulong index) => 4 - ((int)index / 8);
        });

    /// <summary>A digit proposes that many bytes in two entries. A applies one entry, and E elects the leader again.</summary>
    [Fact, Trait("Rule", "28")]
    public void Proposals_are_accepted_while_the_budget_allows() => CheckHalf(
        from inputs in Cases.Words("0124AE", 4)
        from isForwarded in Cases.Both
        select new { inputs, isForwarded },
        c =>
        {
            TestNode leader = NodeWithLog(1, [1, 2], default, [], options => options.MaxUnappliedBytes = 3).Established();
            List<int> unapplied = [];
            foreach (char input in c.inputs)
            {
                if (input == 'E')
                {
                    leader.Step(leader.From(2, MessageType.HeartbeatResponse).With(m => m.Term++));
                    leader.Established();
                    unapplied.Clear();
                }
                else if (input == 'A')
                {
                    leader.Step(leader.From(2, MessageType.AppendResponse, leader.Commit + 1));
                    unapplied = [.. unapplied.Skip(1)];
                }
                else
                {
                    int size = input - '0';
                    string[] texts = [new('x', size - (size / 2)), new('y', size / 2)];
                    Message forwarded = leader.From(2, MessageType.Propose)
                        .With(m => m.Entries = [.. texts.Select(t => Entries.Text(0, 0, t))]);
                    bool fits = size == 0 || unapplied.Sum() == 0 || unapplied.Sum() + size <= 3;
                    Expect.Equal(
                        fits ? RaftResult.Ok : RaftResult.ProposalDropped,
                        c.isForwarded ? leader.Step(forwarded) : leader.Propose(texts));
                    unapplied.AddRange(fits ? texts.Select(text => text.Length) : []);
                }

                leader.Drain();
                Expect.Equal(leader.Commit + (ulong)unapplied.Count, leader.Storage.LastIndex);
            }
        });

    /// <summary>T is a tick, P is a plain response of member 2, and a digit is that member's response with a context.</summary>
    [Fact, Trait("Rule", "23")]
    public void Responses_with_a_context_allow_one_append_for_each_tick_and_follower() => Cases.Check(Cases.Words("TP23", 4), inputs =>
    {
        TestNode leader = NewNode(1, 1, 2, 3);
        leader.BecomeLeader();
        foreach (string tick in inputs.Split('T'))
        {
            for (int i = 0; i < tick.Length; i++)
            {
                Message response = leader.From(tick[i] == '3' ? 3UL : 2, MessageType.HeartbeatResponse);
                response.Context = new byte[tick[i] == 'P' ? 0 : 8];
                Expect.Equal(tick[i] == 'P' || tick.IndexOf(tick[i]) == i ? 1 : 0, leader.Receive(response).Count);
            }

            leader.Tick();
            leader.Drain();
        }
    });

    [Fact, Trait("Rule", "22")]
    public void A_small_entry_never_overtakes_a_large_one_that_does_not_fit() => Cases.Check(
        from sizes in Cases.Words("sL", 4)
        from stored in Enumerable.Range(0, 5)
        select new { sizes, stored },
        c =>
        {
            Entry[] log =
                [.. c.sizes.Select((size, i) => Entries.Text(1, (ulong)i + 1, new string(size, size == 'L' ? 50 : 1)))];
            TestNode node = NodeWithLog(1, [1, 2], default, [], options =>
            {
                options.Storage.Write(log[..c.stored]);
                options.MaxSizePerMessage = 40;
            });
            node.Step(Entries.Append(2, 1, 0, 0, 4, log));
            Expect.Log(log[..Math.Max(1, c.sizes.Split('L')[0].Length)], node.HandleReady().CommittedEntries);
            node.Drain();
            Expect.Log(log, node.Applied);
        });

    [Fact, Trait("Rule", "25")]
    public void A_follower_with_a_full_window_gets_only_a_commit_index_that_it_can_use() => Cases.Check(Numbers(2, 4), told =>
    {
        TestNode leader =
            NodeWithLog(1, [1, 2, 3], default, [], options => options.MaxInflightBytes = options.MaxSizePerMessage = 5);
        leader.Established();
        Array.ForEach(["a", "fills the window", "b", "c"], text => leader.Propose(text));
        leader.Receive(3, MessageType.AppendResponse, told);
        Assert.Equal(told, Assert.Single(leader.Receive(2, MessageType.HeartbeatResponse)).Commit);
        leader.Receive(3, MessageType.AppendResponse, 5);

        Assert.Equal(
            told < 3 ? [5UL] : [],
            leader.Receive(2, MessageType.AppendResponse, 2).Select(append => append.Commit));
        leader.Propose("d");
        Assert.Equal(
            told < 3 ? [] : [0],
            leader.Drain().Where(append => append.To == 2).Select(append => append.Entries.Count));
    });

    [Fact, Trait("Rule", "28")]
    public void A_change_returns_its_bytes_also_if_it_becomes_an_empty_entry() => Cases.Check(Cases.Both, isRefused =>
    {
        TestNode leader = NodeWithLog(1, [1], default, [], options => options.MaxUnappliedBytes = 100).Established();
        leader.Node.ProposeConfChange(new ConfChange(ConfChangeType.RemoveNode, isRefused ? 1UL : 2));
        leader.Drain();
        Assert.Equal(RaftResult.Ok, leader.Propose(new string('a', 100)));
    });
}
