using WebEtcd.Raft;

namespace WebEtcd.Testing.Consensus;

/// <summary>
/// Checks the invariants of Raft's formal specification over all members of a group: LogInv, MoreThanOneLeader, ElectionSafety, LogMatching,
/// QuorumLog, MoreUpToDateCorrect, LeaderCompleteness and CommittedIsDurable. Call it after every change of a member. It checks only what the change can have
/// violated, and keeps enough of the past to compare across time. Throws <see cref="InvariantViolationException"/>.
/// </summary>
/// <remarks>
/// Some of them differ a little from the specification. "One leader per term" and "one committed entry per index" hold over all time, not only between the
/// current members. A leader must have the entries that were committed in terms before its own. What counts is the term in which an entry was committed: a
/// deposed leader may lack an entry of an older term that was committed after its election. Committed entries must be durable
/// on a quorum, not on the leader, which may be the last member to store them.
/// </remarks>
public sealed class ConsensusInvariants
{
    private readonly Dictionary<(ulong Index, ulong Term), ulong> _prefixes = [];
    private readonly SortedDictionary<ulong, WatchedMember> _members = [];
    private readonly Dictionary<ulong, ulong> _leaders = [];
    private readonly List<CommittedEntry> _committed = [];
    private ulong _firstCommitted;

    /// <summary>Number of terms that had a leader.</summary>
    public int LeaderCount => _leaders.Count;

    /// <summary>Highest index that any member has ever known to be committed.</summary>
    public ulong CommittedIndex => _firstCommitted + (ulong)_committed.Count - 1;

    /// <summary>Adds a member without checking it. Add all founders of a group before the first call of <see cref="Observe"/>.</summary>
    public void Introduce(in MemberState state, EntryStore log)
    {
        WatchedMember member = MemberOf(state.Id);
        member.State = state with { Hard = state.Hard with { Commit = 0 } };
        member.Update(log, durable: null);
    }

    /// <summary>Checks a member after a change.</summary>
    /// <param name="log">The log in the member's memory.</param>
    /// <param name="durable">The log on its disk; null when it is the same.</param>
    public void Observe(in MemberState state, EntryStore log, EntryStore? durable = null)
    {
        WatchedMember member = MemberOf(state.Id);
        Check(member, state, member.Update(log, durable));
    }

    /// <summary>As <see cref="Observe"/>, for a member that has restarted: its whole log is read again.</summary>
    public void ObserveRestart(in MemberState state, EntryStore log, EntryStore? durable = null)
    {
        WatchedMember member = MemberOf(state.Id);
        member.Log.Forget();
        member.Durable.Forget();
        member.Update(log, durable);
        Check(member, state, hasLost: true);
    }

    /// <summary>A member has crashed: it no longer leads, and only the log on its disk counts.</summary>
    /// <param name="storedCommit">The commit index on that disk. Later entries there may have been replaced in memory only.</param>
    public void ObserveCrash(ulong id, EntryStore durable, ulong storedCommit = ulong.MaxValue)
    {
        WatchedMember member = MemberOf(id);
        bool hasLost = member.Update(durable, durable: null);
        HardState hard = member.State.Hard with { Commit = Math.Min(Math.Min(member.State.Hard.Commit, storedCommit), member.Log.LastIndex) };
        Check(member, member.State with { Role = RaftRole.Follower, Hard = hard with { Commit = Math.Max(hard.Commit, member.Log.BaseIndex) } }, hasLost);
    }

    private void Check(WatchedMember member, in MemberState state, bool hasLost)
    {
        member.State = state;
        CheckCommitted(member);
        CheckLeader(member);
        foreach (WatchedMember other in _members.Values)
        {
            CheckElectionSafety(member, other);
            CheckElectionSafety(other, member);
            CheckUpToDate(member, other);
            CheckUpToDate(other, member);
            if (hasLost || (other == member && member.CheckedApplied != state.Applied))
            {
                CheckQuorums(other);
            }
        }
    }

    private WatchedMember MemberOf(ulong id)
    {
        if (!_members.TryGetValue(id, out WatchedMember? member))
        {
            _members[id] = member = new WatchedMember(id, _prefixes);
        }

        return member;
    }

    /// <summary>LogInv: the committed entry of an index is the same on all members at all times.</summary>
    private void CheckCommitted(WatchedMember member)
    {
        ulong commit = member.State.Hard.Commit;
        if (commit < member.Log.BaseIndex || commit > member.Log.LastIndex)
        {
            Fail("LogInv", $"{member} has committed {commit}, which its log does not have");
        }

        if (commit == 0)
        {
            return;
        }

        if (_committed.Count == 0)
        {
            _firstCommitted = member.Log.BaseIndex;
            _committed.Add(new CommittedEntry(member.Log.TermAt(_firstCommitted), member.Log.HashAt(_firstCommitted), 0));
        }

        for (ulong index = CommittedIndex + 1; index <= commit; index++)
        {
            if (index <= member.Log.BaseIndex)
            {
                Fail("LogInv", $"{member} begins after {member.Log.BaseIndex}, which nobody has committed");
            }

            _committed.Add(new CommittedEntry(member.Log.TermAt(index), member.Log.HashAt(index), member.State.Hard.Term));
        }

        if (commit >= _firstCommitted && member.Log.HashAt(commit) != At(commit).Hash)
        {
            Fail("LogInv", $"{member} has committed {member.Log.TermAt(commit)}/{commit}; committed before was {At(commit).Term}/{commit} or another entry before it");
        }
    }

    /// <summary>
    /// MoreThanOneLeader: at most one leader per term. LeaderCompleteness: the leader has all entries that were committed in earlier terms.
    /// </summary>
    private void CheckLeader(WatchedMember member)
    {
        if (member.State.Role != RaftRole.Leader)
        {
            return;
        }

        ulong term = member.State.Hard.Term;
        if (!_leaders.TryAdd(term, member.Id) && _leaders[term] != member.Id)
        {
            Fail("MoreThanOneLeader", $"{member} and member {_leaders[term]:x} both lead in term {term}");
        }

        ulong last = CommittedIndex;
        while (last > _firstCommitted && At(last).CommitTerm >= term)
        {
            last--;
        }

        if (!Holds(member.Log, last))
        {
            Fail("LeaderCompleteness", $"{member} leads and lacks {At(last).Term}/{last}, which was committed in term {At(last).CommitTerm}");
        }
    }

    /// <summary>ElectionSafety: no member has an entry of a leader's term that the leader lacks.</summary>
    private static void CheckElectionSafety(WatchedMember leader, WatchedMember other)
    {
        ulong term = leader.State.Hard.Term;
        if (leader.State.Role == RaftRole.Leader && other.Log.LastIndexOf(term) is > 0 and var theirs && theirs > leader.Log.LastIndexOf(term))
        {
            Fail("ElectionSafety", $"{other} has {term}/{theirs}, and {leader}, who leads in that term, does not");
        }
    }

    /// <summary>MoreUpToDateCorrect: a candidate that could get a member's vote has all entries that this member knows to be committed.</summary>
    private void CheckUpToDate(WatchedMember candidate, WatchedMember voter)
    {
        // A snapshot or an append of limited size may end before the entry of a later term that has committed it.
        // A quorum has that entry, so a candidate whose log ends in an earlier term cannot win.
        bool isCommitKnown = voter.Committed > 0 && voter.Committed >= _firstCommitted && voter.Committed <= CommittedIndex;
        bool cannotWin = isCommitKnown
            && At(voter.Committed).CommitTerm > voter.Log.LastTerm
            && At(CommittedIndex).Term > candidate.Log.LastTerm;
        if (!cannotWin && candidate.IsUpToDateWith(voter) && !Holds(candidate.Log, voter.Committed))
        {
            Fail("MoreUpToDateCorrect", $"{candidate} could get the vote of {voter} and lacks an entry that this voter has committed");
        }
    }

    /// <summary>
    /// QuorumLog: every quorum has a member with the applied entry in its log. CommittedIsDurable: every quorum has a member with that entry on its disk. The
    /// known configuration is that of the applied index, so applied entries are checked, not all committed ones.
    /// </summary>
    private void CheckQuorums(WatchedMember member)
    {
        ulong applied = member.State.Applied;
        if (member.State.Conf is not { } conf || applied < _firstCommitted || applied > CommittedIndex)
        {
            return;
        }

        member.CheckedApplied = applied;

        if (CanBeQuorum(conf, id => !_members.TryGetValue(id, out WatchedMember? voter) || !Holds(voter.Log, applied)))
        {
            Fail("QuorumLog", $"{member} has applied {applied}, and a quorum of its configuration lacks that");
        }

        if (CanBeQuorum(conf, id => !_members.TryGetValue(id, out WatchedMember? voter) || !Holds(voter.Durable, applied)))
        {
            Fail("CommittedIsDurable", $"{member} has applied {applied}, and a quorum of its configuration has not stored that");
        }
    }

    private static bool CanBeQuorum(ConfState conf, Func<ulong, bool> isOneOfThem) =>
        conf.Voters.Count(isOneOfThem) > conf.Voters.Count / 2;

    /// <summary>True when a log contains the committed entries up to an index, also within its snapshot.</summary>
    private bool Holds(LogMirror log, ulong index) => index <= log.BaseIndex || index < _firstCommitted || (index <= log.LastIndex && log.TermAt(index) == At(index).Term);

    private CommittedEntry At(ulong index) => _committed[(int)(index - _firstCommitted)];

    private static void Fail(string invariant, string what) => throw new InvariantViolationException(invariant, what);

    /// <param name="CommitTerm">Term of the member that first showed the entry as committed.</param>
    private readonly record struct CommittedEntry(ulong Term, ulong Hash, ulong CommitTerm);
}

/// <summary>An invariant of Raft is violated.</summary>
/// <param name="what">The contradiction that was found.</param>
public sealed class InvariantViolationException(string invariant, string what) : Exception($"{invariant} is violated: {what}")
{
    public string Invariant { get; } = invariant;
}

/// <summary>The observable state of a member.</summary>
/// <param name="Hard">Term, vote and commit index in memory, which may not be stored yet.</param>
/// <param name="Role">The member's own view of its role.</param>
/// <param name="Conf">The configuration at index <paramref name="Applied"/>; null while it is uncertain.</param>
public readonly record struct MemberState(ulong Id, HardState Hard, RaftRole Role, ulong Applied, ConfState? Conf);
