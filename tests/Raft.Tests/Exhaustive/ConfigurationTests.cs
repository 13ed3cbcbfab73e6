namespace WebEtcd.Raft.Tests;

/// <summary>All configurations of five IDs, and all changes of them.</summary>
public abstract class ConfigurationTests(bool preVote) : RaftTest(preVote)
{
    public sealed class WithPreVote() : ConfigurationTests(true);

    public sealed class WithoutPreVote() : ConfigurationTests(false);

    private static IEnumerable<MemberSets> Valid =>
        Cases.Words("VL-", 5).Select(word => new MemberSets(word)).Where(members => members.Voters.Length > 0);

    [Fact, Trait("Rule", "32")]
    public void A_member_starts_only_with_a_configuration_that_changes_can_produce() => Cases.Check(Cases.Words("VLB-", 5), word =>
    {
        var members = new MemberSets(word);
        var stored = new ConfState { Voters = [.. members.Voters.OrderDescending()],
            Learners = [.. members.Learners.OrderDescending()] };
        if (word.Contains('B') || (word.Contains('L') && !word.Contains('V')))
        {
            Assert.Throws<RaftInvariantException>(() => NewNode(3, stored));
            return;
        }

        TestNode node = NewNode(3, stored);
        members.AssertEquals(node.Node.Membership);
        Expect.Equal(members.Voters is [3], node.Node.IsSoleVoter);
        node.Node.Campaign();
        Expect.Equal(word[2] == 'V' ? CampaignRole : RaftRole.Follower, node.Role);
    });

    [Fact, Trait("Rule", "32")]
    public void No_stored_member_has_the_ID_0()
    {
        Assert.Throws<RaftInvariantException>(() => NewNode(1, 0, 1));
        Assert.Throws<RaftInvariantException>(() => NewNode(1, new ConfState { Voters = [1], Learners = [0] }));
    }

    [Fact, Trait("Rule", "32")]
    public void Each_change_of_each_configuration_affects_one_member() => CheckHalf(
        from members in Valid.Append(new MemberSets("-----"))
        from change in Changes(Numbers(0, 5))
        select new { members, change },
        c =>
        {
            RaftNode node = NewNode(3, c.members.State).Node;
            MemberSets after = c.members.After(c.change);
            if (after.Voters.Length == 0)
            {
                Assert.Throws<RaftInvariantException>(() => node.ApplyConfChange(c.change));
                return;
            }

            after.AssertEquals(node.ApplyConfChange(c.change));
            after.AssertEquals(node.Membership);
            Assert.False(node.HasReady);
        });

    [Fact, Trait("Rule", "31"), Trait("Rule", "32")]
    public void A_leader_makes_each_change_of_each_configuration() => CheckHalf(
        from members in Valid
        where members.Voters.Contains(3UL)
        from change in Changes(Numbers(0, 5))
        select new { members, change },
        c => AssertChanges(c.members, [c.change]));

    /// <summary>Longer sequences can only show more than single changes if an earlier state of a member leaves a trace.</summary>
    [Fact, Trait("Rule", "31"), Trait("Rule", "32")]
    public void A_leader_makes_each_sequence_of_three_changes_of_two_members()
    {
        ConfChange[] changes = [.. Changes(2, 4).Where(change => change.Type != ConfChangeType.UpdateNode)];
        CheckHalf(
            from word in Cases.Words("VL-", 2)
            from first in changes
            from second in changes
            from third in changes
            select new { members = new MemberSets($"-{word[0]}V{word[1]}-"), first, second, third },
            c => AssertChanges(c.members, [c.first, c.second, c.third]));
    }

    [Fact, Trait("Rule", "31"), Trait("Rule", "32")]
    public void A_leader_makes_long_sequences_of_changes_in_a_large_group() => Cases.Check(Enumerable.Range(1, 3), seed =>
    {
        ConfChange[] changes = [.. Changes(Numbers(0, 20)).Where(change => change.NodeId != 3)];
        AssertChanges(new MemberSets(new string('V', 20)), new Random(seed).GetItems(changes, 80));
    });

    [Fact, Trait("Rule", "9")]
    public void Only_a_change_that_is_committed_and_not_applied_prevents_a_campaign() => Cases.Check(
        from changeAt in Numbers(1, 4)
        from commit in Numbers(0, 4)
        from applied in Numbers(0, commit)
        from maxBytes in (ulong[])[1, 1 << 20]
        from cause in (string[])["owner", "timeout", "transfer"]
        select new { changeAt, commit, applied, maxBytes, cause },
        c =>
        {
            TestNode node = NodeWithLog(1, [1, 2], new HardState(1, 0, c.commit), [], options =>
            {
                Entry[] log = Entries.Of(1, 1, 1, 1, 1);
                log[c.changeAt - 1] = new Entry(1, c.changeAt, EntryType.ConfChangeV2, Changes(2).First().Encode());
                options.Storage.Write(log);
                options.Applied = c.applied;
                options.MaxSizePerMessage = c.maxBytes;
            });
            Action campaign = c.cause switch
            {
                "owner" => () => node.Node.Campaign(),
                "timeout" => () => node.Tick(19),
                _ => () => node.Step(node.From(2, MessageType.TimeoutNow)),
            };
            campaign();
            Expect.Equal(c.applied < c.changeAt && c.changeAt <= c.commit, node.Role == RaftRole.Follower);
        });

    private static IEnumerable<ConfChange> Changes(params ulong[] ids) =>
        from id in ids from type in Enum.GetValues<ConfChangeType>() select new ConfChange(type, id);

    /// <summary>Member 3 leads, and all members acknowledge each change.</summary>
    private void AssertChanges(MemberSets members, ConfChange[] changes)
    {
        TestNode leader = NewNode(3, members.State).Established();
        foreach (ConfChange change in changes)
        {
            MemberSets before = members;
            bool isAccepted = before.After(change).Voters.Length > 0;
            members = isAccepted ? before.After(change) : before;

            leader.Node.ProposeConfChange(change);
            Entry entry = leader.HandleReady().Entries.Single();
            Array.ForEach(before.All, id => leader.Step(leader.From(id, MessageType.AppendResponse, entry.Index)));
            Expect.Equal(isAccepted, entry.Type == EntryType.ConfChangeV2);
            Expect.Equal(isAccepted, leader.Node.IsConfChangePending);
            before.AssertEquals(leader.Node.Membership);

            leader.HandleReady();
            members.AssertEquals(leader.Node.Membership);
            Assert.False(leader.Node.IsConfChangePending);
            bool leads = members.Voters.Contains(3UL);
            Expect.Equal(leads ? new SoftState(3, RaftRole.Leader) : default, leader.Node.SoftState);
            Expect.Sequence(leads ? members.All.Select(Progress) : [], leader.Node.Status().Progress);
            bool leavesOneVoter = !leads && members.Voters.Length == 1;
            Expect.Messages(
                leavesOneVoter ? members.All.Except([3UL]).Select(Heartbeat) : members.All.Except(before.All).Select(Probe),
                leader.Drain());

            MemberProgress Progress(ulong id) => before.All.Contains(id)
                ? new(id, ProgressState.Replicate, entry.Index, entry.Index + 1, members.Learners.Contains(id), true, 0)
                : new(id, ProgressState.Probe, 0, entry.Index, members.Learners.Contains(id), true, 0) { IsPaused = true };

            Message Probe(ulong id) => Entries.Append(3, 1, 1, entry.Index - 1, entry.Index, entry).With(m => m.To = id);

            Message Heartbeat(ulong id) => new() { Type = MessageType.Heartbeat, From = 3, To = id, Term = 1, Commit = entry.Index };
        }
    }
}
