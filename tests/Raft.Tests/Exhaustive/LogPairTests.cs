namespace WebEtcd.Raft.Tests;

/// <summary>All short logs in pairs. Member 1 has the log <c>own</c>, and member 2 has the log <c>other</c>.</summary>
public abstract class LogPairTests(bool preVote) : RaftTest(preVote)
{
    public sealed class WithPreVote() : LogPairTests(true);

    public sealed class WithoutPreVote() : LogPairTests(false);

    private static readonly ConfState Members = new() { Voters = [1, 2, 3] };

    [Fact, Trait("Rule", "10")]
    public void Only_a_log_that_is_as_recent_gets_a_pre_vote_or_a_vote() => CheckHalf(
        from own in ShortLog.All
        from other in ShortLog.All
        select new { own, other },
        c =>
        {
            TestNode node = Member(c.own);
            bool isGranted = c.other.IsAsRecentAs(c.own);
            foreach (MessageType type in (MessageType[])[MessageType.PreVote, MessageType.Vote])
            {
                Message request =
                    node.From(2, type, c.other.Last).With(m => (m.Term, m.LogTerm) = (6, c.other.TermAt(m.Index)));
                Message answer = node.Receive(request).Single();
                Expect.Equal(
                    type == MessageType.Vote ? new HardState(6, isGranted ? 2UL : 0, 0) : new(5, 0, 0),
                    node.Node.HardState);
                Expect.Equal((isGranted, isGranted ? 6 : node.Term), (!answer.Reject, answer.Term));
            }
        });

    /// <summary>An append that ends earlier is the append of a shorter log, with a commit index beyond its end.</summary>
    [Fact, Trait("Rule", "15"), Trait("Rule", "16"), Trait("Rule", "7")]
    public void A_matching_append_replaces_only_what_differs() => CheckHalf(
        from own in ShortLog.All
        from other in own.Peers
        from commit in Numbers(0, own.Shared(other))
        from predecessor in Numbers(0, own.Shared(other))
        from offered in Numbers(0, other.Last + 1)
        select new { own, other, commit, predecessor, offered },
        c =>
        {
            bool isOld = c.predecessor < c.commit;
            Entry[] written = isOld ? [] : c.other.After(c.own.Shared(c.other));
            ulong end = isOld ? c.commit : c.other.Last;
            ulong commit = Math.Clamp(c.offered, c.commit, end);

            TestNode node = Member(c.own, c.commit);
            node.Step(Append(c.other, c.predecessor, c.offered));
            Ready ready = node.HandleReady();

            Expect.Log(written, ready.Entries);
            Expect.Log(c.other.UpTo(commit), ready.CommittedEntries);
            Expect.Equal(written.Length > 0 ? c.other.Last : c.own.Last, node.Node.Status().LastIndex);
            Expect.Equal(written.Length > 0, ready.MustSync);
            Expect.Equal(commit > c.commit ? new HardState(5, 0, commit) : null, ready.HardState);
            Expect.Equal((false, end), (ready.AllMessages().Single().Reject, ready.AllMessages()[0].Index));
        });

    [Fact, Trait("Rule", "6"), Trait("Rule", "16")]
    public void An_append_has_the_same_result_however_much_of_the_log_is_stored() => CheckHalf(
        from own in ShortLog.All
        from other in own.Peers
        from stored in Numbers(0, own.Last).SkipLast(1)
        from isWriting in Cases.Both
        select new { own, other, stored, isWriting },
        c =>
        {
            TestNode node = NodeWithLog(1, [1, 2, 3], new HardState(5, 0, 0), c.own.Terms[..(int)c.stored]);
            node.Step(Append(c.own, c.stored, 0));
            Ready? writing = c.isWriting ? node.Node.Ready() : null;
            node.Step(Append(c.other, 0, c.other.Last).With(m => m.Term = 6));
            if (writing is not null)
            {
                node.AdvanceAndSync();
            }

            ShortLog result = c.own.Shared(c.other) == c.other.Last ? c.own : c.other;
            ulong kept = Math.Min(c.isWriting ? c.own.Last : c.stored, c.own.Shared(result));
            Expect.Log(result.After(kept), node.HandleReady().Entries);
            Expect.Log(c.other.After(0), node.Applied);
            Assert.False(node.Node.HasReady);
        });

    [Fact, Trait("Rule", "17")]
    public void An_append_after_a_missing_entry_is_rejected_with_a_hint() => CheckHalf(
        from own in ShortLog.All
        from other in own.Peers
        from compacted in Numbers(0, own.Shared(other))
        select new { own, other, compacted },
        c =>
        {
            TestNode node = Member(c.own, c.compacted, c.compacted);
            foreach (ulong predecessor in Numbers(c.own.Shared(c.other) + 1, c.other.Last))
            {
                ulong hint = c.own.Hint(predecessor, c.other.TermAt(predecessor));
                Message answer = node.Receive(Append(c.other, predecessor, c.other.Last)).Single();
                Expect.Equal(
                    (true, predecessor, hint, c.own.TermAt(hint)),
                    (answer.Reject, answer.Index, answer.RejectHint, answer.LogTerm));
            }

            Expect.Log(c.own.After(c.compacted), node.LogEntries);
            Expect.Equal(c.compacted, node.Commit);
        });

    [Fact, Trait("Rule", "20")]
    public void A_position_contradicts_if_no_log_has_both_it_and_the_committed_entries() => CheckHalf(
        from own in ShortLog.All
        from commit in Numbers(0, own.Last)
        from compacted in Numbers(0, commit)
        select new { own, commit, compacted },
        c =>
        {
            // The member still knows the term of its last compacted entry, but no earlier one.
            ulong[] known = Numbers(c.compacted, c.commit);
            ShortLog[] possible = [.. ShortLog.All.Where(log => known.All(index => log.Has(index, c.own.TermAt(index))))];
            TestNode node = Member(c.own, c.commit, c.compacted);
            node.Drain();
            Cases.Check(from index in Numbers(1, 4) from term in Numbers(1, 4) select new { index, term }, position =>
            {
                bool isPossible = possible.Any(log => log.Has(position.index, position.term));
                RaftResult result = node.Step(Entries.Append(2, 5, position.term, position.index, 0));
                Expect.Equal(
                    isPossible ? (RaftResult.Ok, 1) : (RaftResult.HistoryConflict, 0),
                    (result, node.Drain().Count));
            });
        });

    [Fact, Trait("Rule", "19")]
    public void A_snapshot_replaces_the_log_only_if_necessary() => CheckHalf(
        from own in ShortLog.All
        from commit in Numbers(0, own.Last)
        from last in own.Peers.Where(log => own.Shared(log) >= commit).SelectMany(log => log.After(0))
            .DistinctBy(e => (e.Term, e.Index))
        from members in (MemberSets[])[new("VV-V-"), new("LV-V-"), new("-V-VL")]
        select new { own, commit, last.Index, last.Term, members },
        c =>
        {
            bool isSkipped = c.Index <= c.commit || (!c.members.All.Contains(1UL) && c.own.Last > 0);
            bool replaces = !isSkipped && !c.own.Has(c.Index, c.Term);
            ulong commit = isSkipped ? c.commit : c.Index;

            TestNode node = Member(c.own, c.commit);
            node.Step(node.SnapshotFrom(2, new SnapshotMetadata(c.Index, c.Term, c.members.State)));
            RaftStatus status = node.Node.Status();
            Ready ready = node.HandleReady();

            Expect.Equal(
                replaces ? (c.Term, c.Index) : (c.own.TermAt(c.own.Last), c.own.Last),
                (status.LastTerm, status.LastIndex));
            Expect.Equal(MessageText.Of(replaces ? c.members.State : Members), MessageText.Of(status.ConfState));
            Expect.Equal(replaces, ready.Snapshot is not null);
            Expect.Equal((commit, commit), (node.Commit, ready.AllMessages().Single().Index));
            Expect.Log(replaces ? [] : c.own.UpTo(commit), ready.CommittedEntries);
            Assert.False(node.Node.HasReady || node.Node.HasPendingSnapshot);
        });

    [Fact, Trait("Rule", "18")]
    public void A_heartbeat_or_a_read_response_commits_within_the_log() => Cases.Check(
        from commit in Numbers(0, 3)
        from offered in Numbers(0, 4)
        from type in (MessageType[])[MessageType.Heartbeat, MessageType.ReadIndexResponse]
        select new { commit, offered, type },
        c =>
        {
            TestNode node = Member(new ShortLog("125"), c.commit);
            Message message = node.From(2, c.type, 4).With(m => (m.Commit, m.Entries) = (c.offered, Entries.Of(0, 0)));
            Assert.Equal(
                c.offered > 3 ? typeof(LostEntriesException) : null,
                Record.Exception(() => node.Step(message))?.GetType());
            Assert.True(c.offered > 3 || node.Commit == Math.Max(c.commit, c.offered));
        });

    [Fact, Trait("Rule", "21"), Trait("Rule", "26")]
    public void Each_follower_converges_with_the_fewest_probes_that_the_hints_allow() => CheckHalf(
        from own in ShortLog.All
        from other in own.Peers
        select new { own, other },
        c => AssertConverges(c.own, c.other));

    [Fact, Trait("Rule", "10"), Trait("Rule", "16"), Trait("Rule", "26")]
    public void Each_log_of_figure_7_of_the_paper_can_repair_each_other_one()
    {
        string[] figure = ["1114455666", "111445566", "1114", "11144556666", "111445566677", "1114444", "11122233333"];
        ShortLog[] logs = [.. figure.Select(digits => new ShortLog(digits))];
        Cases.Check(from own in logs from other in logs select new { own, other }, c => AssertConverges(c.own, c.other));

        TestNode[] nodes =
            [.. logs.Select((log, i) => NodeWithLog((ulong)i + 1, Numbers(1, 7), new HardState(7, 0, 0), log.Terms))];
        new Group(nodes).Campaign(1);
        Assert.Equal([1UL, 1UL, 1UL, 0UL, 0UL, 1UL, 1UL], nodes.Select(node => node.Vote));
        Assert.All(nodes, node => Expect.Log(new ShortLog(figure[0] + '8').After(0), node.Applied));
    }

    private void AssertConverges(ShortLog own, ShortLog other)
    {
        TestNode leader = NodeWithLog(1, [1, 2], new HardState(7, 0, 0), own.Terms);
        TestNode follower = NodeWithLog(2, [1, 2], new HardState(7, 0, 0), other.Terms);
        Entry[] log = Entries.Of(1, [.. own.Terms, 8]);
        Message append = leader.BecomeLeader().Single();
        for (ulong probed = own.Last; leader.Commit == 0;)
        {
            Expect.Log(log.Skip((int)probed), append.Entries);
            append = leader.Receive(follower.Receive(append).Single()).Single();
            Expect.Equal(probed == own.Shared(other), leader.Commit > 0);
            ulong hint = other.Hint(probed, own.TermAt(probed));
            probed = own.Hint(hint, other.TermAt(hint));
        }

        Expect.Messages([], leader.Receive(follower.Receive(append).Single()));
        Expect.Log(log, leader.Applied);
        Expect.Log(log, follower.Applied);
        Expect.Log(log, follower.LogEntries);
    }

    private static Message Append(ShortLog log, ulong predecessor, ulong commit) =>
        Entries.Append(2, 5, log.TermAt(predecessor), predecessor, commit, log.After(predecessor));

    private TestNode Member(ShortLog log, ulong commit = 0, ulong compacted = 0) => NewNode(1, Members, options =>
    {
        options.HardState = new HardState(5, 0, commit);
        options.Storage.Write(log.After(0));
        options.Storage.DropThrough(compacted);
    });
}
