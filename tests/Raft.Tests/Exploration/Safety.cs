using WebEtcd.Testing.Consensus;

namespace WebEtcd.Raft.Tests.Exploration;

/// <summary>
/// The invariants of one state. <see cref="ConsensusInvariants"/> follows a single run, and cannot branch with a search.
/// </summary>
internal static class Safety
{
    public static void Check(LocalState[] members, History history)
    {
        foreach (LocalState member in members)
        {
            (ulong id, HardState hard, RaftRole role, ulong applied, ConfState? conf) = member.State;
            bool leads = role == RaftRole.Leader;
            Require(role == RaftRole.Follower || conf!.Voters.Contains(id), "OnlyVotersCampaign", member);
            Require(!member.HasDiverged && hard.Commit <= history.Commit, "LogInv", member);
            foreach ((ulong term, ulong leader) in history.Leaders.Items)
            {
                Require(!leads || term != hard.Term || leader == id, "MoreThanOneLeader", member);
            }

            foreach ((EntryValue entry, ulong commitTerm) in history.Committed.Items)
            {
                bool hasEntry = member.Log.Has(entry);
                Require(hasEntry || entry.Index > hard.Commit, "LogInv", member);
                Require(hasEntry || !leads || hard.Term < commitTerm, "LeaderCompleteness", member);
                Require(entry.Index != applied || IsOnDiskOfEachQuorum(entry, conf!, members), "CommittedIsDurable", member);
            }

            foreach (LocalState other in members.AsSpan((int)id))
            {
                Require(Match(member.Log, other.Log), "LogMatching", member);
            }
        }
    }

    public static void CheckReads(Transition transition, History history)
    {
        foreach ((int number, ulong index) in transition.Reads)
        {
            Require(index >= history.CommitAtRead.Items[number], "FreshRead", transition.Next);
        }
    }

    private static bool IsOnDiskOfEachQuorum(EntryValue entry, ConfState conf, LocalState[] members) =>
        conf.Voters.Count(voter => !members[voter - 1].Durable.Has(entry)) <= conf.Voters.Count / 2;

    /// <summary>Two logs are equal up to the last index at which they have the same term.</summary>
    private static bool Match(LogCopy one, LogCopy other)
    {
        bool hasDiffered = false;
        foreach (EntryValue entry in one.Entries)
        {
            hasDiffered |= !other.Has(entry);
            if (hasDiffered && other.At(entry.Index)?.Term == entry.Term)
            {
                return false;
            }
        }

        return true;
    }

    private static void Require(bool holds, string invariant, LocalState member)
    {
        if (!holds)
        {
            throw new InvariantViolationException(invariant, $"member {member.State.Id}, {member.State.Role}, {member.State.Hard}");
        }
    }
}
