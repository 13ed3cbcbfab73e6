using WebEtcd.Logic.Cluster;
using WebEtcd.Shared.Observation;
using WebEtcd.Shared.Values;

namespace WebEtcd.Dashboard.Pages.RaftLog;

/// <summary>The positions of all members on an axis of log indexes.</summary>
/// <param name="Low">Index at the left end.</param>
/// <param name="High">Index at the right end.</param>
public sealed record LogLanes(IReadOnlyList<LogLane> Lanes, ulong Low, ulong High)
{
    // The axis has a minimum length for members at the same index, and a margin before the slowest member.
    private const ulong MinAxisLength = 50;
    private const ulong MarginDivisor = 6;

    public static LogLanes Of(ClusterView view)
    {
        view = LogAlignment.Of(view);
        MemberView? leader = ClusterSummary.Of(view).Leader;
        LogLane[] lanes = [.. view.Members.Select(member => LogLane.Of(leader, member))];
        MemberView[] connected = [.. view.Members.Where(member => !member.NeverSeen)];
        if (connected.Length == 0)
        {
            return new LogLanes(lanes, 0, MinAxisLength);
        }

        ulong high = connected.Max(member => Math.Max(member.Raft.LastIndex, member.Raft.CommitIndex));
        ulong low = Math.Min(connected.Min(member => member.Raft.AppliedIndex), high);
        ulong length = Math.Max(high - low, MinAxisLength);
        length += length / MarginDivisor;
        return new LogLanes(lanes, high > length ? high - length : 0, Math.Max(high, MinAxisLength));
    }

    /// <summary>The position of an index on the axis, from 0 to 1.</summary>
    public double Place(ulong index) => High == Low ? 1 : Math.Clamp(((double)index - Low) / (High - Low), 0, 1);
}

/// <summary>The position of one member in the log.</summary>
/// <param name="Progress">The leader's view of the member; null for the leader itself, and without a leader.</param>
/// <param name="Behind">Entries of the leader that the member has not acknowledged; null when unknown.</param>
/// <param name="Missing">Those of them that are not in its log.</param>
public sealed record LogLane(MemberView Member, ProgressView? Progress, ulong? Behind, ulong? Missing)
{
    public static LogLane Of(MemberView? leader, MemberView member) => new(
        member,
        Replication.ProgressOf(leader, member),
        Replication.EntriesBehind(leader, member),
        Replication.EntriesMissing(leader, member));

    public bool IsLeader => Member.Raft.Role == "leader";

    /// <inheritdoc cref="Replication.IsSilent"/>
    public bool IsSilent => Replication.IsSilent(Member, Progress);

    /// <summary>Describes the bar of the member.</summary>
    public string Sentence
    {
        get
        {
            if (Member.NeverSeen)
            {
                return "not connected since this node started";
            }

            RaftView raft = Member.Raft;
            string position = raft.AppliedIndex == raft.LastIndex
                ? $"at {Units.Ordinal(raft.LastIndex)}"
                : $"applied {Units.Ordinal(raft.AppliedIndex)} of {Units.Ordinal(raft.CommitIndex)} committed, last {Units.Ordinal(raft.LastIndex)}";
            string progressText = (IsLeader, Behind) switch
            {
                (true, _) => "leader",
                (_, null) => "no leader known",
                _ when IsSilent => "no answer",
                (_, 0) => "caught up",
                _ when Missing is > 0 and { } missing => $"{Units.Plural((long)missing, "entry", "entries")} behind the leader",
                (_, { } behind) => $"{Units.Plural((long)behind, "entry", "entries")} not confirmed yet",
            };
            return $"{progressText}, {position}{(Member.Reachable ? "" : ", when last seen")}";
        }
    }
}
