namespace WebEtcd.Raft.Tests;

/// <summary>The follower is in term 3. Its log has the terms 1 1 2 2 3 3, of which five entries are committed.</summary>
public abstract class HistoryConflictTests(bool preVote) : RaftTest(preVote)
{
    public sealed class WithPreVote() : HistoryConflictTests(true);

    public sealed class WithoutPreVote() : HistoryConflictTests(false);

    private TestNode Follower => field ??= NodeWithLog(1, [1, 2, 3], new HardState(3, 0, 5), [1, 1, 2, 2, 3, 3]);

    [Theory, Trait("Rule", "20")]
    [InlineData(3, 1, 2, new ulong[] { 3 })]
    [InlineData(4, 2, 4, new ulong[] { 4 })]
    [InlineData(4, 4, 5, new ulong[] { })]
    [InlineData(4, 2, 9, new ulong[] { 4 })]
    public void An_append_that_contradicts_a_committed_entry_is_not_answered(ulong term, ulong logTerm, ulong index, ulong[] entries)
    {
        Assert.Equal(
            RaftResult.HistoryConflict,
            Follower.Step(Entries.Append(2, term, logTerm, index, commit: 0, Entries.Of(index + 1, entries))));

        Assert.Empty(Follower.Drain());
        Assert.Equal("1/1 1/2 2/3 2/4 3/5 3/6", Follower.LogText);
    }

    [Theory, Trait("Rule", "20")]
    [InlineData(3, 0, 0, new ulong[] { 1, 1, 2 })]
    [InlineData(3, 2, 4, new ulong[] { 3, 3, 3 })]
    [InlineData(4, 3, 5, new ulong[] { 4 })]
    [InlineData(4, 4, 9, new ulong[] { 4 })]
    [InlineData(2, 1, 2, new ulong[] { 1 })]
    public void Late_appends_and_other_uncommitted_entries_are_no_conflict(ulong term, ulong logTerm, ulong index, ulong[] entries) =>
        Assert.Equal(
            RaftResult.Ok,
            Follower.Step(Entries.Append(2, term, logTerm, index, commit: 0, Entries.Of(index + 1, entries))));

    [Fact, Trait("Rule", "20")]
    public void Another_request_with_the_same_term_and_index_is_a_conflict() =>
        Assert.Equal(
            RaftResult.HistoryConflict,
            Follower.Step(Entries.Append(2, 3, 2, 4, commit: 0, Entries.Text(3, 5, "other"))));

    [Theory, Trait("Rule", "20")]
    [InlineData(2, RaftResult.Ok)]
    [InlineData(3, RaftResult.HistoryConflict)]
    public void A_compacted_entry_cannot_have_had_a_higher_term_than_its_successors(ulong entryTerm, RaftResult expected)
    {
        Follower.Drain();
        Follower.Storage.DropThrough(4);

        Assert.Equal(expected, Follower.Step(Entries.Append(2, 3, 1, 2, commit: 0, Entries.Of(3, entryTerm))));
    }

    [Theory, Trait("Rule", "20")]
    [InlineData(3, RaftResult.Ok)]
    [InlineData(2, RaftResult.HistoryConflict)]
    public void A_snapshot_must_not_end_in_a_term_before_the_committed_one(ulong lastTerm, RaftResult expected)
    {
        var snapshot = new Snapshot(new SnapshotMetadata(20, lastTerm, new ConfState { Voters = [1, 2, 3] }), default);

        Assert.Equal(
            expected,
            Follower.Step(new Message { Type = MessageType.Snapshot, From = 2, To = 1, Term = 4, Snapshot = snapshot }));
        Assert.Equal(expected == RaftResult.Ok, Follower.Node.HasPendingSnapshot);
    }

    [Fact, Trait("Rule", "20")]
    public void A_read_is_not_confirmed_by_an_entry_that_contradicts()
    {
        var response = new Message { Type = MessageType.ReadIndexResponse, From = 2, To = 1, Term = 4, Index = 4, Entries = [Entries.Text(0, 0, "read")] };

        Assert.Equal(RaftResult.HistoryConflict, Follower.Step(response));
        Assert.Equal(RaftResult.HistoryConflict, Follower.Step(response.With(m => m.Entries = [])));
        Follower.Drain();
        Assert.Empty(Follower.Reads);
    }

    [Fact, Trait("Rule", "20")]
    public void A_detached_member_neither_follows_nor_votes_nor_campaigns()
    {
        Follower.Node.Detach();

        Follower.Step(Entries.Append(2, 4, 3, 6, commit: 7, Entries.Of(7, 4)));
        Follower.Step(new Message { Type = MessageType.Vote, From = 3, To = 1, Term = 5, LogTerm = 4, Index = 9 });
        Follower.Tick(100);
        Follower.Node.Campaign();

        Assert.Empty(Follower.Drain());
        Assert.Equal((3UL, 5UL, 0UL), (Follower.Term, Follower.Commit, Follower.Leader));
    }

    [Fact, Trait("Rule", "20")]
    public void A_compacted_entry_whose_term_is_unknown_contradicts_nothing()
    {
        var members = new ConfState { Voters = [1, 2] };
        TestNode node = NewNode(1, members, options => options.Storage = new EntryStore(2, 0, members));
        Assert.Equal(RaftResult.Ok, node.Step(Entries.Append(2, 3, 1, 1, 0)));
    }

    [Fact, Trait("Rule", "20")]
    public void A_change_in_the_place_of_a_committed_request_is_a_conflict()
    {
        var change = new Entry(3, 5, EntryType.ConfChangeV2, "other"u8.ToArray());
        Assert.Equal(RaftResult.HistoryConflict, Follower.Step(Entries.Append(2, 3, 2, 4, commit: 0, change)));
    }

    /// <summary>Each member encodes the bootstrap entries itself.</summary>
    [Fact, Trait("Rule", "20")]
    public void Other_bytes_in_a_committed_change_are_no_conflict()
    {
        Follower.Step(Entries.Append(2, 3, 3, 6, 7, new Entry(3, 7, EntryType.ConfChangeV2, "own"u8.ToArray())));
        var other = new Entry(3, 7, EntryType.ConfChangeV2, "other"u8.ToArray());
        Assert.Equal(RaftResult.Ok, Follower.Step(Entries.Append(2, 3, 3, 6, 7, other)));
    }

    [Fact, Trait("Rule", "20")]
    public void Entries_that_a_pending_snapshot_replaces_are_not_compared()
    {
        Follower.Step(Entries.Append(2, 4, 0, 0, 0));
        Follower.Step(Follower.SnapshotFrom(2, new SnapshotMetadata(9, 4, Follower.Node.Membership)));
        Assert.Equal(RaftResult.Ok, Follower.Step(Entries.Append(2, 4, 3, 5, 0, Entries.Text(4, 6, "late"))));
    }
}
