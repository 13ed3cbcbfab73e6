namespace WebEtcd.Raft.Tests;

public abstract class SnapshotTests(bool preVote) : RaftTest(preVote)
{
    public sealed class WithPreVote() : SnapshotTests(true);

    public sealed class WithoutPreVote() : SnapshotTests(false);

    private static readonly ConfState Pair = new() { Voters = [1, 2] };

    [Fact, Trait("Rule", "27")]
    public void A_follower_that_needs_compacted_entries_gets_the_snapshot_and_then_the_log()
    {
        TestNode leader = CompactedLeader();
        Message snapshot = SendSnapshot(leader);
        Assert.Equal((MessageType.Snapshot, 5UL), (snapshot.Type, snapshot.Snapshot!.Metadata.Index));
        Assert.Equal(ProgressState.Snapshot, leader.Node.Status().Progress[1].State);

        leader.Propose("waits");
        Assert.Empty(leader.Drain());
        leader.Step(new Message { Type = MessageType.AppendResponse, From = 2, To = 1, Term = 2, Index = 5 });
        Message message = Assert.Single(leader.Drain(), message => message.Entries.Count > 0);
        Assert.Equal((5UL, 1UL), (message.Index, message.LogTerm));
    }

    [Fact, Trait("Rule", "27")]
    public void Replication_resumes_after_any_snapshot_that_reaches_the_log()
    {
        TestNode leader = CompactedLeader();
        SendSnapshot(leader);
        leader.Step(new Message { Type = MessageType.AppendResponse, From = 2, To = 1, Term = 2, Index = 4 });
        MemberProgress member = leader.Node.Status().Progress[1];
        Assert.Equal((ProgressState.Replicate, 4UL), (member.State, member.Match));
    }

    [Theory, Trait("Rule", "27")]
    [InlineData(true, 6)]
    [InlineData(false, 1)]
    public void A_report_about_the_snapshot_starts_probing_from_the_right_place(bool delivered, ulong next)
    {
        TestNode leader = CompactedLeader();
        SendSnapshot(leader);
        leader.Node.ReportSnapshot(2, delivered);
        MemberProgress member = leader.Node.Status().Progress[1];
        Assert.Equal((ProgressState.Probe, next), (member.State, member.Next));
        Assert.Empty(leader.Drain());
    }

    [Fact, Trait("Rule", "19")]
    public void A_follower_restores_a_snapshot_and_nothing_is_applied_before_it_is_stored()
    {
        TestNode follower = NewNode(1, Pair);
        follower.Step(Snapshot(10, 3, [1, 2, 3]));
        Ready ready = follower.Node.Ready();
        Assert.Equal(10UL, ready.Snapshot!.Metadata.Index);
        Assert.Empty(ready.CommittedEntries);
        Assert.Equal(new HardState(4, 0, 10), ready.HardState);
        Assert.Equal([1UL, 2UL, 3UL], follower.Node.Status().ConfState.Voters);
        follower.AdvanceAndSync();
        Assert.Equal(10UL, follower.Node.Status().Applied);
        Assert.Equal((MessageType.AppendResponse, 10UL), ready.AllMessages().Select(message => (message.Type, message.Index)).Single());

        follower.Step(Entries.Append(2, 4, 3, 10, 11, Entries.Of(11, 4)));
        follower.Drain();
        Assert.Equal([11UL], follower.Applied.Select(entry => entry.Index));
    }

    [Fact, Trait("Rule", "9")]
    public void A_node_that_waits_for_a_snapshot_to_be_stored_does_not_campaign()
    {
        TestNode follower = NewNode(1, Pair);
        follower.Step(Snapshot(10, 3, [1, 2]));
        follower.Node.Campaign();
        Assert.Equal(RaftRole.Follower, follower.Role);
    }

    [Fact, Trait("Rule", "19")]
    public void A_snapshot_that_is_not_newer_or_not_for_this_member_is_ignored()
    {
        TestNode follower = NodeWithLog(1, [1, 2], new HardState(3, 0, 2), [1, 1, 3]);
        follower.Step(Snapshot(2, 1, [1, 2]));
        follower.Step(Snapshot(9, 3, [2, 3]));
        Ready ready = follower.HandleReady();
        Assert.Null(ready.Snapshot);
        Assert.Equal([2UL, 2UL], ready.AllMessages().Select(message => message.Index));
        Assert.Equal("1/1 1/2 3/3", follower.LogText);
    }

    [Fact, Trait("Rule", "19")]
    public void A_snapshot_of_entries_that_the_log_has_only_moves_the_commit_index()
    {
        TestNode follower = NodeWithLog(1, [1, 2], new HardState(3, 0, 1), [1, 1, 3]);
        follower.Step(Snapshot(3, 3, [1, 2]));
        Ready ready = follower.HandleReady();
        Assert.Null(ready.Snapshot);
        Assert.Equal(3UL, follower.Commit);
        Assert.Equal("1/1 1/2 3/3", follower.LogText);
    }

    [Fact, Trait("Rule", "19")]
    public void A_snapshot_replaces_a_log_that_differs()
    {
        TestNode follower = NodeWithLog(1, [1, 2], new HardState(2, 0, 1), [1, 2, 2, 2, 2]);
        follower.Step(Snapshot(3, 3, [1, 2]));
        follower.Drain();
        Assert.Equal((3UL, 4UL), (follower.Storage.LastIndex, follower.Storage.FirstIndex));
        Assert.Equal(3UL, follower.Node.Status().LastIndex);
    }

    [Fact, Trait("Rule", "27")]
    public void A_snapshot_goes_only_to_an_active_follower_and_only_if_it_reaches_the_log() => Cases.Check(
        from isActive in Cases.Both
        from isRecent in Cases.Both
        select new { isActive, isRecent },
        c =>
        {
            TestNode leader = NewNode(1, 1, 2, 3).Established();
            leader.Propose("a");
            leader.Receive(3, MessageType.AppendResponse, 2);
            leader.Storage.RecordSnapshot(c.isRecent ? 2UL : 1, leader.Node.Membership);
            leader.Storage.DropThrough(2);
            leader.Tick(c.isActive ? 9 : 10);
            leader.Drain();
            leader.Node.ReportUnreachable(2);

            leader.Propose("b");

            Assert.Equal(
                c.isActive && c.isRecent ? [MessageType.Snapshot] : [],
                leader.Drain().Where(m => m.To == 2).Select(m => m.Type));
            Assert.Equal(c.isActive && !c.isRecent, leader.Storage.IsSnapshotWanted);
            Assert.Equal(!c.isActive && c.isRecent ? 1 : 0, leader.Receive(2, MessageType.AppendResponse, 1).Count);
        });

    [Fact, Trait("Rule", "19")]
    public void A_snapshot_that_arrives_during_an_installation_is_installed_before_its_successors_are_applied()
    {
        TestNode follower = NewNode(1, Pair);
        follower.Step(Entries.Append(2, 4, 0, 0, 0, Entries.Of(1, 1, 1)));
        follower.Step(Snapshot(10, 3, [1, 2]));
        Ready first = follower.Node.Ready();
        Assert.Empty(first.Entries);
        Assert.False(follower.Node.HasReady);
        follower.Step(Snapshot(20, 3, [1, 2]));
        follower.Step(Entries.Append(2, 4, 3, 20, 21, Entries.Of(21, 4)));
        Assert.Equal(RaftResult.HistoryConflict, follower.Step(Entries.Append(2, 4, 4, 19, 0)));
        follower.AdvanceAndSync();

        Ready second = follower.HandleReady();
        Assert.Equal(20UL, second.Snapshot!.Metadata.Index);
        Assert.Empty(second.CommittedEntries);
        Expect.Log(Entries.Of(21, 4), follower.HandleReady().CommittedEntries);
        follower.Receive(2, MessageType.Heartbeat);
        Assert.Equal(21UL, follower.Node.Status().Applied);
    }

    [Fact, Trait("Rule", "19")]
    public void A_late_snapshot_from_before_the_start_of_the_log_is_skipped()
    {
        TestNode follower = NewNode(1, Pair);
        follower.Receive(Snapshot(10, 3, [1, 2]));
        Assert.Equal(10UL, Assert.Single(follower.Receive(Snapshot(5, 3, [1, 2]))).Index);
        Assert.Equal((10UL, 10UL), (follower.Commit, follower.Storage.LastIndex));
    }

    [Fact, Trait("Rule", "19"), Trait("Rule", "27")]
    public void A_late_checkpoint_does_not_touch_a_received_snapshot() => Cases.Check(Cases.Both, hasCheckpoint =>
    {
        TestNode follower = NodeWithLog(1, [1, 2], new HardState(1, 0, 2), [1, 1], options => options.Applied = 2);
        follower.Storage.DropThrough(1);
        follower.Storage.RequestSnapshot();
        follower.Step(Snapshot(10, 3, [1, 2]));
        follower.Step(Entries.Append(2, 4, 3, 10, 11, Entries.Of(11, 4)));
        if (hasCheckpoint)
        {
            follower.Storage.RecordSnapshot(2, Pair);
            follower.Storage.DropThrough(2);
            follower.Storage.DropToFit(0, 2);
        }

        Assert.Equal(("4/11", 10UL), (follower.LogText, follower.Node.LastHandedOutIndex));
        Assert.Equal(!hasCheckpoint, follower.Storage.IsSnapshotWanted);
        Ready ready = follower.Node.Ready();
        Assert.Equal((10UL, 11UL), (ready.Snapshot!.Metadata.Index, Assert.Single(ready.Entries).Index));
        Assert.False(follower.Storage.IsSnapshotWanted);
    });

    private static Message Snapshot(ulong index, ulong term, ulong[] voters) => new()
    {
        Type = MessageType.Snapshot,
        From = 2,
        To = 1,
        Term = 4,
        Snapshot = new Snapshot(new SnapshotMetadata(index, term, new ConfState { Voters = voters }), default),
    };

    /// <summary>A leader whose log begins at index 4, with a snapshot at 5; its follower has nothing.</summary>
    private TestNode CompactedLeader()
    {
        TestNode leader = NodeWithLog(1, [1, 2], new HardState(1, 0, 5), [1, 1, 1, 1, 1], options => options.Applied = 5);
        leader.Storage.RecordSnapshot(5, Pair);
        leader.Storage.DropThrough(3);
        leader.BecomeLeader();
        return leader;
    }

    private static Message SendSnapshot(TestNode leader)
    {
        leader.Step(new Message { Type = MessageType.HeartbeatResponse, From = 2, To = 1, Term = 2 });
        leader.Step(new Message { Type = MessageType.AppendResponse, From = 2, To = 1, Term = 2, Index = 5, Reject = true });
        return leader.Drain().Last(message => message.Type == MessageType.Snapshot);
    }
}
