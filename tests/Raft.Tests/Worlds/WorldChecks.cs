using WebEtcd.Testing.Consensus;

namespace WebEtcd.Raft.Tests.Worlds;

/// <summary>Rare events, of which a test demands that its worlds have some.</summary>
internal enum WorldEvent
{
    Election,
    Change,
    RemovedLeader,
    Snapshot,
    Read,
    CrashAheadOfDisk,
}

/// <summary>
/// Checks a member after each input: <see cref="ConsensusInvariants"/>, durable votes, equal applied entries, fresh reads,
/// and that term, vote and commit index never go back.
/// </summary>
internal sealed class WorldChecks
{
    private readonly ConsensusInvariants _invariants = new();
    private readonly Dictionary<ulong, MemberState> _states = [];
    private readonly Dictionary<ulong, Entry> _applied = [];
    private readonly Dictionary<int, ulong> _commitAtRead = [];
    private ulong _commit;

    public WorldChecks(IEnumerable<WorldMember> members)
    {
        foreach (WorldMember member in members)
        {
            _states[member.Id] = member.State;
            _invariants.Introduce(member.State, member.Log);
        }
    }

    public List<WorldEvent> Events { get; } = [];

    public void Observe(WorldMember member, Input input, Output output)
    {
        MemberState before = _states[member.Id];
        MemberState now = _states[member.Id] = member.State;
        Require(!member.HasDiverged, "LogInv", member);
        Require(now.Role == RaftRole.Follower || now.Conf!.Voters.Contains(now.Id), "OnlyVotersCampaign", member);
        if (input.Kind == InputKind.Crash)
        {
            _invariants.ObserveRestart(now, member.Log, member.Disk.Durable);
        }
        else
        {
            _invariants.Observe(now, member.Log, member.Disk.Durable);
            Require(now.Hard.Term >= before.Hard.Term && now.Hard.Commit >= before.Hard.Commit, "Monotonic", member);
            Require(now.Hard.Term > before.Hard.Term || before.Hard.Vote == 0 || now.Hard.Vote == before.Hard.Vote, "OneVote", member);
        }

        HardState stored = member.Disk.HardState;
        foreach (Message vote in output.Messages.Where(message => message is { Type: MessageType.VoteResponse, Reject: false }))
        {
            Require(stored.Term > vote.Term || (stored.Term, stored.Vote) == (vote.Term, vote.To), "VoteIsDurable", member);
        }

        foreach (Entry entry in output.Applied.Where(entry => !_applied.TryAdd(entry.Index, entry)))
        {
            Entry first = _applied[entry.Index];
            Require(first.Term == entry.Term && first.Data.Span.SequenceEqual(entry.Data.Span), "AppliedAlike", member);
        }

        if (input.Kind == InputKind.Read)
        {
            _commitAtRead[input.Number] = _commit;
        }

        Require(output.Reads.TrueForAll(read => read.Index >= _commitAtRead[read.Number]), "FreshRead", member);
        _commit = Math.Max(_commit, now.Hard.Commit);

        bool hasChange = output.Applied.Exists(entry => entry.Type != EntryType.Normal);
        Count(WorldEvent.Election, now.Role == RaftRole.Leader && before.Role != RaftRole.Leader);
        Count(WorldEvent.Change, hasChange);
        Count(WorldEvent.RemovedLeader, hasChange && before.Role == RaftRole.Leader && !now.Conf!.Voters.Contains(now.Id));
        Count(WorldEvent.Snapshot, now.Applied > before.Applied + (ulong)output.Applied.Count);
        Count(WorldEvent.Read, output.Reads.Count > 0);
        Count(WorldEvent.CrashAheadOfDisk, before.Applied > member.Log.LastIndex);
    }

    private void Count(WorldEvent kind, bool hasHappened)
    {
        if (hasHappened)
        {
            Events.Add(kind);
        }
    }

    private static void Require(bool holds, string invariant, WorldMember member)
    {
        if (!holds)
        {
            throw new InvariantViolationException(invariant, $"member {member}");
        }
    }
}
