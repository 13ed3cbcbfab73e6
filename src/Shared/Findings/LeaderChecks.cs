using WebEtcd.Shared.Observation;
using WebEtcd.Shared.Values;

namespace WebEtcd.Shared.Findings;

/// <summary>Words the report of a leader that stays although another voter reaches a quorum far sooner. The leader alone judges that.</summary>
internal static class LeaderChecks
{
    public static IEnumerable<Finding> Of(ClusterView view)
    {
        if (view.FindLeader() is not { Reachable: true, Raft.SlowLeader: { State: not SlowLeaderState.Waiting } report } leader
            || view.Members.FirstOrDefault(member => member.MemberId == report.NearMemberId) is not { } near)
        {
            return [];
        }

        return [report.State == SlowLeaderState.LatePings ? LatePings(leader, near, report) : Distant(leader, near, report)];
    }

    private static Finding Distant(MemberView leader, MemberView near, SlowLeaderView report)
    {
        string name = leader.NameOrId();
        string nearName = near.NameOrId();
        string move = $"Make {nearName} the leader, unless you want {name} to lead.";
        (string reason, string step) = report.State switch
        {
            SlowLeaderState.Chosen => (
                $" {name} remains the leader because leadership was transferred to it, and it has been distant ever since.", move),
            SlowLeaderState.TurnedOff => (
                $" {name} remains the leader because it runs with --auto-leader-moves=false or --slow-disk-handover=false.", move),
            SlowLeaderState.Paused => (
                $" {name} remains the leader because it already began a handover for this reason within the last hour.",
                $"Make {nearName} the leader. If {name} is not far away, look for a link that is overloaded."),
            SlowLeaderState.NoSuccessor => (
                $" {name} remains the leader because no voter near a quorum is known to have all committed entries, "
                    + "a healthy disk and no recent resignation.",
                $"Look at the disk and the WAL of {nearName} on the Storage page."),
            _ => ("", move),
        };
        return new Finding(
            report.State == SlowLeaderState.Paused ? FindingLevel.Warning : FindingLevel.Advice,
            FindingCodes.LeaderDistant,
            $"Leader {name} is far from the other voters",
            $"Each write waits for a round trip from the leader to a quorum. That takes at least {Units.LatencyInSentence(report.RoundTrip)} from {name}, "
                + $"and {Units.LatencyInSentence(report.NearRoundTrip)} from {nearName}.{reason}",
            step)
        {
            LeaderMove = report.State == SlowLeaderState.NoSuccessor ? null : LeaderMove.Of(leader, near),
        };
    }

    private static Finding LatePings(MemberView leader, MemberView near, SlowLeaderView report)
    {
        string name = leader.NameOrId();
        return new Finding(
            FindingLevel.Advice,
            FindingCodes.LeaderPingsLate,
            $"Pings of leader {name} are late",
            $"Half of the latest pings between {name} and a quorum took {Units.LatencyInSentence(report.RoundTrip)} or longer. "
                + $"For {near.NameOrId()} that figure is {Units.LatencyInSentence(report.NearRoundTrip)}. The cause is not known. "
                + "Late pings alone do not trigger a handover, because load would delay the next leader too.",
            $"Check the CPU usage and the traffic of {name} on the Metrics page, and check its network.");
    }
}
