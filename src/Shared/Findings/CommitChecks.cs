using WebEtcd.Shared.Observation;
using WebEtcd.Shared.Values;

namespace WebEtcd.Shared.Findings;

/// <summary>Words the reports of a leader that does not commit in time, and of members that have resigned for that.</summary>
internal static class CommitChecks
{
    public static IEnumerable<Finding> Of(ClusterView view)
    {
        if (FindLateLeader(view) is { Raft.LateCommits: { } report } leader)
        {
            yield return Late(leader.NameOrId(), report);
        }

        foreach (MemberView member in view.Members)
        {
            if (member is { Reachable: true, Raft.Resignation: { } resignation })
            {
                yield return Resigned(member.NameOrId(), resignation);
            }
        }
    }

    /// <summary>Returns the leader if it stays although it commits late. Slow disks have findings of their own.</summary>
    private static MemberView? FindLateLeader(ClusterView view) =>
        view.FindLeader() is { Reachable: true, Raft.LateCommits: { } report } leader
        && report.State is not (LateCommitsState.Resigning or LateCommitsState.SlowDisks)
            ? leader
            : null;

    private static Finding Late(string name, LateCommitsView report)
    {
        string restart = $" If only the network link of {name} is at fault, restart {name} so that the other members elect a new leader.";
        (string reason, string step) = report.State switch
        {
            LateCommitsState.NoOtherQuorum => (
                $" {name} remains the leader because the other voters are not known to form a quorum without it.", ""),
            LateCommitsState.BudgetSpent => (
                $" {name} remains the leader because a leader has resigned, or may have resigned, in the last ten minutes. "
                    + "An overload would delay any leader.",
                restart),
            LateCommitsState.OthersCatchUp => (
                $" {name} remains the leader for now, because other voters were absent and have not caught up.", restart),
            LateCommitsState.TurnedOff => ($" {name} remains the leader because it runs with --auto-leader-moves=false.", restart),
            _ => ("", ""),
        };
        return new Finding(
            FindingLevel.Warning,
            FindingCodes.LeaderCommitsLate,
            $"Leader {name} does not commit in time",
            $"Its oldest uncommitted entry has waited {Units.Seconds(report.Delay)} for a quorum.{reason}",
            CheckLinks(name) + step);
    }

    private static Finding Resigned(string name, ResignationView resignation) => new(
        FindingLevel.Advice,
        FindingCodes.LeaderResigned,
        $"{name} resigned as leader because it did not commit in time",
        $"{name} resigned {Units.AgeInSentence(resignation.Age)} ago, in term {resignation.Term}, "
            + $"when an entry had waited {Units.Seconds(resignation.Delay)} for a quorum. "
            + "The cause may be a bad network link or an overload.",
        CheckLinks(name))
    {
        Subject = name,
    };

    private static string CheckLinks(string name) =>
        $"Check the bandwidth and the packet loss between {name} and the other members. "
            + "If all links are too slow for the writes, reduce the clients' write rate.";
}
