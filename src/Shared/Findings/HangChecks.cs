using WebEtcd.Shared.Foundation;
using WebEtcd.Shared.Observation;
using WebEtcd.Shared.Values;

namespace WebEtcd.Shared.Findings;

/// <summary>Finds disks that do not answer. That needs no leader, because all disks may hang.</summary>
public static class HangChecks
{
    public static IEnumerable<Finding> Of(ClusterView view)
    {
        MemberView[] voters = [.. view.Members.Where(member => !member.IsLearner)];
        bool areOthersQuorum = voters.Count(member => member.Reachable && !HasHangingDisk(member)) > voters.Length / 2;
        ulong? leaderId = new ClusterEvidence(view).Leader?.MemberId;
        return view.Members.Where(HasHangingDisk).Select(member => FindingOf(member, areOthersQuorum, isLeader: member.MemberId == leaderId));
    }

    public static bool HasHangingDisk(MemberView member) => member.Reachable && WaitOf(member) >= OpenWaits.HangTime;

    private static TimeSpan WaitOf(MemberView member) =>
        member.Storage.LongestWait > member.Storage.RunningSync ? member.Storage.LongestWait : member.Storage.RunningSync;

    private static Finding FindingOf(MemberView member, bool areOthersQuorum, bool isLeader)
    {
        string name = member.NameOrId();
        string awaited = member.Storage.AwaitedPath is { Length: > 0 } path ? path : "a sync of its WAL";
        string effect = areOthersQuorum ? "The other members form a quorum." : "Too few voting members have a responding disk, "
            + "so writes may wait.";
        string move = "";
        if (areOthersQuorum && isLeader)
        {
            effect = "It is still the leader, so writes may wait.";
            move = "Make another member the leader with etcdctl move-leader. ";
        }

        // Pages announce each new title, so it must not change every second.
        TimeSpan wait = OpenWaits.HangTime * Math.Floor(WaitOf(member) / OpenWaits.HangTime);
        return new Finding(
            areOthersQuorum ? FindingLevel.Warning : FindingLevel.Error,
            FindingCodes.DiskHangs,
            $"The disk of {name} has not answered for {Units.AgeInSentence(wait)}",
            $"{name} is running, but is waiting for {awaited}. {effect}",
            $"{move}Check that disk or volume, and the kernel log on the machine of {name}. "
                + "Keep its data: the member continues when the disk responds.")
        {
            Subject = name,
        };
    }
}
