namespace WebEtcd.Raft.Tests;

/// <summary>No message reaches these guards, so the tests call the parts of the core directly.</summary>
public sealed class GuardTests
{
    private static readonly ConfState Members = new() { Voters = [1, 2, 3] };

    private readonly EntryStore _store = new(0, 0, Members);
    private readonly MemberLog _log;

    public GuardTests()
    {
        _store.Write(Entries.Of(1, 1, 1, 1));
        _log = new MemberLog(_store, storedCommit: 2, applied: 0);
    }

    [Fact, Trait("Rule", "16")]
    public void Only_uncommitted_entries_are_replaced()
    {
        Assert.Throws<RaftInvariantException>(() => _log.Merge(Entries.Of(2, 2)));
        _log.Merge(Entries.Of(2, 1, 2));
        Expect.Log(Entries.Of(1, 1, 1, 2), _store.ReadAll());
    }

    [Fact, Trait("Rule", "19")]
    public void The_received_snapshot_is_handed_out_once_whatever_the_store_offers()
    {
        var received = new Snapshot(new SnapshotMetadata(9, 2, Members), default);
        _log.ReplaceBy(received);
        _log.Merge(Entries.Of(10, 2));
        _store.RecordSnapshot(10, Members);
        Assert.Same(received, _log.TakeSnapshotToInstall());
        Assert.Null(_log.TakeSnapshotToInstall());
    }

    [Theory, Trait("Rule", "11")]
    [InlineData(true, 2, false)]
    [InlineData(false, 1, false)]
    [InlineData(false, 2, true)]
    public void Only_a_won_real_ballot_makes_a_leader(bool isPreVote, ulong grants, bool leads)
    {
        RaftConfig config = new TestNodeOptions { Storage = _store, Members = Members }.ToConfig(1);
        var member = new LocalMember(config, _log, new ElectionClock(config), new Outbox(1), new Tracer(config));
        Assert.Throws<RaftInvariantException>(member.Lead);

        var ballot = new Ballot(2, isPreVote);
        member.RunFor(ballot, RaftTraceReason.Requested);
        Array.ForEach(RaftTest.Numbers(1, grants), voter => ballot.Record(voter, isGranted: true));
        Assert.Equal(leads ? null : typeof(RaftInvariantException), Record.Exception(member.Lead)?.GetType());
        Assert.Equal(leads, member.Role == RaftRole.Leader);
    }
}
