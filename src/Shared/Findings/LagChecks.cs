using WebEtcd.Shared.Observation;
using WebEtcd.Shared.Values;

namespace WebEtcd.Shared.Findings;

/// <summary>Reports a member that stays behind the leader, unless another finding names the cause. <see cref="LagMeter"/> decides which does.</summary>
internal static class LagChecks
{
    public static IEnumerable<Finding> Of(ClusterView view)
    {
        var seen = new ClusterEvidence(view);

        // If a whole quorum of followers gets the entries late, a lag is no evidence against one of them.
        if (seen.Claimant is not { } leader || leader.Raft.LateCommits?.State is LateCommitsState.BudgetSpent or LateCommitsState.TurnedOff)
        {
            yield break;
        }

        foreach (MemberView member in view.Members)
        {
            LinkView? link = leader.Links.FirstOrDefault(link => link.MemberId == member.MemberId);
            if (view.FindLastingLag(member.MemberId) is { } lag && !IsExplained(view, member, link, lag))
            {
                yield return new Finding(
                    FindingLevel.Warning,
                    FindingCodes.MemberBehind,
                    $"{member.NameOrId()} stays behind the leader",
                    $"{DescribeLag(member, lag)} {DescribeRoundTrip(leader, link)} {DescribeEffect(seen, member)}",
                    NextStep(leader.NameOrId(), member, lag))
                {
                    Subject = member.NameOrId(),
                };
            }
        }
    }

    /// <summary>Whether a finding says that the member's disk is slow or hangs.</summary>
    public static bool HasNamedDisk(MemberView? member) =>
        member is { Reachable: true } && (DiskSpeed.IsSlow(member) || HangChecks.HasHangingDisk(member));

    /// <summary>A member that has diverged has left Raft. Snapshots repeat also behind a wrong MTU, but their advice does not fit that.</summary>
    private static bool IsExplained(ClusterView view, MemberView member, LinkView? link, MemberLag lag) =>
        HasNamedDisk(member)
        || view.Alarms.Any(alarm => alarm.Type == "CORRUPT" && alarm.MemberId == member.MemberId)
        || (link is not null && SnapshotChecks.Repeats(link) && !lag.AreLargeMessagesStuck);

    private static string DescribeLag(MemberView member, MemberLag lag) =>
        $"{member.NameOrId()} is running, but does not catch up. "
            + $"It has not confirmed {Units.Plural((long)lag.Entries, "entry", "entries")}, "
            + $"of which the first was committed at least {Units.AgeInSentence(lag.Age)} ago.";

    private static string DescribeRoundTrip(MemberView leader, LinkView? link) => link?.RoundTrip is { } roundTrip
        ? $"The last round trip from leader {leader.NameOrId()} to it took {Units.LatencyInSentence(roundTrip)}."
        : $"Leader {leader.NameOrId()} has not measured a round trip to it.";

    private static string DescribeEffect(ClusterEvidence seen, MemberView member)
    {
        if (member.IsLearner)
        {
            return "It is a learner, so writes do not wait for it, but it cannot be promoted.";
        }

        int quorum = (seen.View.Members.Count(other => !other.IsLearner) / 2) + 1;
        int spare = seen.Followers.Count(other => !other.IsLearner) - quorum;
        return "Its clients wait, and its serializable reads return stale data. " + spare switch
        {
            < 0 => "Too few of the others are seen to follow the leader, so writes may wait.",
            0 => "If one more voting member fails, writes may stop.",
            _ => "The others form a quorum.",
        };
    }

    private static string NextStep(string leader, MemberView member, MemberLag lag)
    {
        string name = member.NameOrId();
        if (member is { Reachable: true, Raft.IsHeldByDisk: true })
        {
            return $"{name} has recently been waiting for its disk. Check that disk first, "
                + $"and then the network between {leader} and {name}.";
        }

        return lag.AreLargeMessagesStuck
            ? $"Small messages pass between {leader} and {name}, but large ones get stuck. "
                + "Check the MTU of both machines, and of each tunnel or overlay network between them. "
                + "Heavy packet loss or a very slow link has the same effect."
            : $"Check the bandwidth and packet loss between {leader} and {name}, and the CPU usage and log of {name}. "
                + "If the link is too slow for the writes, reduce the clients' write rate.";
    }
}
