using WebEtcd.Testing.Consensus;

namespace WebEtcd.Raft.Tests.Worlds;

/// <summary>Violates each invariant once. <see cref="LogOf"/> takes the terms of the entries, from index 1 on.</summary>
public sealed class ConsensusInvariantsTests
{
    private static readonly ConfState s_three = new() { Voters = [1, 2, 3] };
    private readonly ConsensusInvariants _invariants = new();

    public ConsensusInvariantsTests()
    {
        foreach (ulong id in s_three.Voters)
        {
            _invariants.Introduce(State(id, term: 1), LogOf(1));
        }
    }

    [Fact]
    public void A_correct_run_violates_no_invariant()
    {
        _invariants.Observe(State(1, term: 2, commit: 1, role: RaftRole.Leader), LogOf(1, 2));
        _invariants.Observe(State(2, term: 2, commit: 1), LogOf(1, 2));
        _invariants.Observe(State(1, term: 2, commit: 2, role: RaftRole.Leader), LogOf(1, 2, 2));
        _invariants.Observe(State(2, term: 2, commit: 2), LogOf(1, 2, 2));
        _invariants.ObserveCrash(1, LogOf(1, 2));
        _invariants.Observe(State(2, term: 3, commit: 2, role: RaftRole.Leader), LogOf(1, 2, 2, 3));
        _invariants.ObserveRestart(State(1, term: 3, commit: 2), LogOf(1, 2));
        _invariants.Observe(State(1, term: 3, commit: 2), LogOf(1, 2, 2, 3));
        Assert.Equal(2, _invariants.LeaderCount);
        Assert.Equal(2UL, _invariants.CommittedIndex);
    }

    [Fact]
    public void Different_entries_committed_at_one_index_violate_LogInv()
    {
        _invariants.Observe(State(1, term: 2, commit: 2, applied: 1), LogOf(1, 2));
        Violates("LogInv", State(2, term: 3, commit: 2, applied: 1), LogOf(1, 1));
    }

    [Fact]
    public void A_commit_index_beyond_the_log_violates_LogInv() => Violates("LogInv", State(1, term: 2, commit: 5), LogOf(1, 2));

    [Fact]
    public void Two_leaders_of_one_term_violate_MoreThanOneLeader()
    {
        _invariants.Observe(State(1, term: 2, role: RaftRole.Leader), LogOf(1, 2));
        _invariants.Observe(State(1, term: 3), LogOf(1, 2));
        Violates("MoreThanOneLeader", State(2, term: 2, role: RaftRole.Leader), LogOf(1, 2));
    }

    [Fact]
    public void An_entry_that_the_leader_of_its_term_lacks_violates_ElectionSafety()
    {
        _invariants.Observe(State(1, term: 2, role: RaftRole.Leader), LogOf(1, 2));
        Violates("ElectionSafety", State(2, term: 2), LogOf(1, 2, 2));
    }

    [Fact]
    public void Equal_entries_after_different_ones_violate_LogMatching()
    {
        _invariants.Observe(State(1, term: 3), LogOf(1, 2, 3));
        Violates("LogMatching", State(2, term: 3), LogOf(1, 1, 3));
    }

    [Fact]
    public void LogMatching_also_covers_entries_that_were_truncated_since()
    {
        _invariants.Observe(State(1, term: 3), LogOf(1, 2, 3));
        _invariants.Observe(State(1, term: 4), LogOf(1, 2));
        Violates("LogMatching", State(2, term: 3), LogOf(1, 1, 3));
    }

    [Fact]
    public void An_entry_committed_without_a_quorum_violates_QuorumLog() => Violates("QuorumLog", State(1, term: 2, commit: 2), LogOf(1, 2));

    [Fact]
    public void A_log_that_lost_a_committed_entry_in_a_restart_violates_QuorumLog()
    {
        _invariants.Observe(State(2, term: 2), LogOf(1, 2));
        _invariants.Observe(State(1, term: 2, commit: 2), LogOf(1, 2));
        InvariantViolationException lost = Assert.Throws<InvariantViolationException>(() => _invariants.ObserveRestart(State(2, term: 2, commit: 1), LogOf(1)));
        Assert.Equal("QuorumLog", lost.Invariant);
    }

    [Fact]
    public void A_more_up_to_date_log_without_a_committed_entry_violates_MoreUpToDateCorrect()
    {
        _invariants.Observe(State(3, term: 3), LogOf(1, 3));
        Violates("MoreUpToDateCorrect", State(1, term: 4, commit: 2, applied: 1), LogOf(1, 2));
    }

    [Fact]
    public void A_voter_may_learn_of_a_commit_before_it_has_the_later_entry_that_made_it()
    {
        _invariants.Observe(State(3, term: 3), LogOf(1, 3));
        _invariants.Observe(State(2, term: 4), LogOf(1, 2, 4));
        _invariants.Observe(State(1, term: 4, commit: 3), LogOf(1, 2, 4));

        _invariants.Observe(State(4, term: 4, commit: 2, applied: 1), LogOf(1, 2));

        Assert.Equal(3UL, _invariants.CommittedIndex);
    }

    [Fact]
    public void A_leader_without_a_committed_entry_violates_LeaderCompleteness()
    {
        _invariants.Observe(State(2, term: 2), LogOf(1, 2));
        _invariants.Observe(State(1, term: 2, commit: 2), LogOf(1, 2));

        // Members 1 and 2 follow in term 3, so that only the missing entry is wrong.
        _invariants.Observe(State(2, term: 3, commit: 1), LogOf(1, 2));
        _invariants.Observe(State(1, term: 3, commit: 1), LogOf(1, 2));
        Violates("LeaderCompleteness", State(3, term: 3, role: RaftRole.Leader), LogOf(1));
    }

    [Fact]
    public void A_committed_entry_not_yet_on_a_quorum_of_disks_violates_CommittedIsDurable()
    {
        _invariants.Observe(State(2, term: 2), LogOf(1, 2), LogOf(1));
        InvariantViolationException lost = Assert.Throws<InvariantViolationException>(() => _invariants.Observe(State(1, term: 2, commit: 2), LogOf(1, 2), LogOf(1, 2)));
        Assert.Equal("CommittedIsDurable", lost.Invariant);
    }

    private static EntryStore LogOf(params ulong[] terms)
    {
        var log = new EntryStore(0, 0, s_three);
        log.Write([.. terms.Select((term, i) => new Entry(term, (ulong)i + 1, EntryType.Normal, new byte[] { (byte)term }))]);
        return log;
    }

    private static MemberState State(ulong id, ulong term, ulong commit = 1, RaftRole role = RaftRole.Follower, ulong? applied = null, ConfState? conf = null) =>
        new(id, new HardState(term, 0, commit), role, applied ?? commit, conf ?? s_three);

    private void Violates(string invariant, MemberState state, EntryStore log) =>
        Assert.Equal(invariant, Assert.Throws<InvariantViolationException>(() => _invariants.Observe(state, log)).Invariant);
}
