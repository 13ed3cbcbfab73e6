using WebEtcd.Dashboard.Formatting;
using WebEtcd.Shared.Findings;
using WebEtcd.Shared.Observation;

namespace WebEtcd.Dashboard.Cluster;

/// <summary>The state of the cluster in words.</summary>
/// <param name="Sentence">What the state means for clients.</param>
/// <param name="TolerableFailures">Voters that can still fail before the quorum is lost; negative when it is lost.</param>
public sealed record ClusterSummary(
    ClusterHealth Health, string Word, string Sentence, MemberView? Leader, MemberView? Serving, int Voters, int ReachableVoters, int TolerableFailures)
{
    public static ClusterSummary Of(ClusterView view)
    {
        MemberView? serving = view.FindServing();
        MemberView? leader = view.FindLeader();
        int voters = view.Members.Count(member => !member.IsLearner);
        int reachable = view.Members.Count(member => !member.IsLearner && member.Reachable);
        int tolerableFailures = reachable - (voters / 2 + 1);
        (ClusterHealth health, string word, string sentence) = Assess(view, leader, voters, reachable, tolerableFailures);
        return new ClusterSummary(health, word, sentence, leader, serving, voters, reachable, tolerableFailures);
    }

    private static (ClusterHealth Health, string Word, string Sentence) Assess(ClusterView view, MemberView? leader, int voters, int reachable, int tolerableFailures)
    {
        if (voters == 0)
        {
            return (ClusterHealth.Unavailable, "Starting", "This node is still joining its cluster.");
        }

        string reachableText = $"{reachable} of {Units.Plural(voters, "voting member", "voting members")} reachable";
        if (tolerableFailures < 0)
        {
            return (ClusterHealth.Unavailable, "No quorum", $"{reachableText}: writes wait until {Units.Plural(-tolerableFailures, "more returns", "more return")}.");
        }

        if (leader is null)
        {
            return (ClusterHealth.Unavailable, "No leader", $"{reachableText}, but no leader: an election is in progress.");
        }

        if (view.Alarms.Count > 0)
        {
            return (ClusterHealth.Degraded, "Alarm", $"{reachableText}, and {Units.Plural(view.Alarms.Count, "alarm is", "alarms are")} active.");
        }

        if (ClusterFindings.SlowWrites(view) is { } slow)
        {
            return (ClusterHealth.Degraded, "Slow writes", $"{reachableText}. {slow.Title}.");
        }

        if (reachable < voters)
        {
            return (ClusterHealth.Degraded, "Degraded", $"{reachableText}. {DescribeTolerableFailures(tolerableFailures)}");
        }

        return (ClusterHealth.Healthy, "Healthy", view.Members.Count == 1 ? "Single member: if this node fails, the cluster stops." : $"{reachableText}. {DescribeTolerableFailures(tolerableFailures)}");
    }

    private static string DescribeTolerableFailures(int tolerableFailures) =>
        tolerableFailures == 0 ? "You cannot lose another member: writes would stop." : $"You can lose {Units.Plural(tolerableFailures, "member", "members")}.";
}

public enum ClusterHealth
{
    Healthy,
    Degraded,
    Unavailable,
}
