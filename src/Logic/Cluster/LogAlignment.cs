using WebEtcd.Shared.Observation;

namespace WebEtcd.Logic.Cluster;

/// <summary>
/// Aligns the log indexes of the members to the moment of the leader's report. Reports differ in age,
/// so side by side they would show a follower ahead of its leader, or a commit without a quorum.
/// The commit index is shown only as far as the reports name its quorum. For display only.
/// </summary>
public static class LogAlignment
{
    /// <summary>Members that are unreachable or in another term keep their figures, unless the quorum needs them.</summary>
    public static ClusterView Of(ClusterView view)
    {
        if (view.FindLeader() is not { Reachable: true, Raft.Role: "leader" } leader)
        {
            return view;
        }

        bool IsInTerm(MemberView member) => member.Reachable && member.Raft.Term == leader.Raft.Term;

        MemberView[] voters = [.. view.Members.Where(member => !member.IsLearner)];
        MemberView[] quorum = [.. voters
            .OrderByDescending(member => (KnownSyncedOf(member), IsInTerm(member)))
            .Take((voters.Length / 2) + 1)];
        ulong confirmed = quorum.Select(KnownSyncedOf).Append(leader.Raft.CommitIndex).Min();

        // A snapshot cannot be shown at an earlier index. It proves that some quorum has synced its entries,
        // and the voters that are furthest ahead stand for that quorum until their next report.
        ulong commit = Math.Max(confirmed, view.Members.Where(IsInTerm).Max(SnapshotIndexOf));
        RaftView lead = leader.Raft with { CommitIndex = commit, LastIndex = Math.Max(leader.Raft.LastIndex, commit) };
        IEnumerable<MemberView> members = view.Members
            .Select(member => member.MemberId == leader.MemberId ? member with { Raft = lead } : member)
            .Select(member => IsInTerm(member) ? Align(member, lead) : member)
            .Select(member => quorum.Any(voter => voter.MemberId == member.MemberId) ? WithSynced(member, commit) : member);
        return view with { Members = [.. members] };

        ulong KnownSyncedOf(MemberView member) => Math.Max(
            Replication.ProgressOf(leader, member)?.Match ?? 0,
            IsInTerm(member) ? member.Storage.Wal?.SyncedIndex ?? member.Raft.LastIndex : 0);
    }

    private static MemberView WithSynced(MemberView member, ulong index) => member with
    {
        Raft = member.Raft with { LastIndex = Math.Max(member.Raft.LastIndex, index) },
        Storage = member.Storage with
        {
            Wal = member.Storage.Wal is { } wal ? wal with { SyncedIndex = Math.Max(wal.SyncedIndex, index) } : null,
        },
    };

    private static ulong SnapshotIndexOf(MemberView member) =>
        Math.Max(member.Storage.LastCheckpointIndex, member.Storage.Wal?.TakingIndex ?? 0);

    private static MemberView Align(MemberView member, RaftView leader)
    {
        RaftView raft = member.Raft;
        ProgressView? progress = leader.Progress.FirstOrDefault(item => item.MemberId == member.MemberId);
        ulong acknowledged = progress?.Match ?? 0;
        ulong commit = Math.Min(raft.CommitIndex, leader.CommitIndex);
        ulong last = Math.Max(raft.LastIndex, acknowledged);

        // In other states, the log can really be longer: it may end with entries of an earlier leader.
        if (progress is { State: "replicate" })
        {
            last = Math.Min(last, leader.LastIndex);
        }

        WalView? wal = member.Storage.Wal is { } reported
            ? reported with { SyncedIndex = Math.Min(Math.Max(reported.SyncedIndex, acknowledged), last) }
            : null;
        return member with
        {
            Raft = raft with { LastIndex = last, CommitIndex = commit, AppliedIndex = Math.Min(raft.AppliedIndex, commit) },
            Storage = member.Storage with { Wal = wal },
        };
    }
}
