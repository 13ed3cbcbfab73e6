using WebEtcd.Shared.Observation;

namespace WebEtcd.Logic.Cluster;

/// <summary>How far members are behind the leader.</summary>
public static class Replication
{
    /// <summary>What the leader knows about the log of a member; null for the leader itself, and when unknown.</summary>
    public static ProgressView? ProgressOf(MemberView? leader, MemberView member) =>
        leader?.MemberId == member.MemberId ? null : leader?.Raft.Progress.FirstOrDefault(item => item.MemberId == member.MemberId);

    /// <summary>Number of entries in the leader's log that a member has not stored; null when unknown.</summary>
    public static ulong? EntriesBehind(MemberView? leader, MemberView member) =>
        leader?.MemberId == member.MemberId ? 0
        : ProgressOf(leader, member) is { } progress ? leader!.Raft.LastIndex - Math.Min(progress.Match, leader.Raft.LastIndex)
        : null;

    /// <summary>
    /// Whether a member does not answer this node or the leader. Its lag is then unknown: a new leader
    /// counts the whole log of such a member as missing.
    /// </summary>
    public static bool IsSilent(MemberView member, ProgressView? progress) => !member.Reachable || progress is { RecentlyActive: false };

    /// <summary>Entries of the leader that a member has neither acknowledged nor reported in its own view; null when unknown.</summary>
    public static ulong? EntriesMissing(MemberView? leader, MemberView member) =>
        leader is not null && EntriesBehind(leader, member) is { } unacknowledged
            ? Math.Min(unacknowledged, leader.Raft.LastIndex - Math.Min(leader.Raft.LastIndex, SharedIndexOf(leader, member)))
            : null;

    /// <summary>Unless the member replicates from this leader, its uncommitted entries may be of an earlier one.</summary>
    private static ulong SharedIndexOf(MemberView leader, MemberView member) =>
        member.Raft.Term == leader.Raft.Term && ProgressOf(leader, member) is { State: "replicate" }
            ? member.Raft.LastIndex
            : Math.Min(member.Raft.CommitIndex, member.Raft.LastIndex);
}
