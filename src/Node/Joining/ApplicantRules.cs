using WebEtcd.Shared.Protos.Join;
using WebEtcd.Shared.Protos.Tables;
using WebEtcd.StateMachine.Membership;

namespace WebEtcd.Node.Joining;

/// <summary>What a process that is not a member concludes from the answers of members.</summary>
internal static class ApplicantRules
{
    /// <summary>Finds the row of an empty process in a member's table; null if it was not added yet.</summary>
    public static MemberRow? FindSeat(JoinStanding own, JoinStanding member) =>
        member.Members.FirstOrDefault(row => row.Id == own.MemberId && row.DirectoryId == own.DirectoryId)

        // An operator has added a learner for this process. A voter's place is never taken: it may have voted with a directory that is lost.
        ?? member.Members.FirstOrDefault(row =>
            row is { IsLearner: true, DirectoryId: 0, Name.Length: 0 } && JoinRows.AreSameUrls(row.PeerUrls, own.PeerUrls));

    /// <summary>Returns the cluster that an empty process asks to join, or 0, and why it waits meanwhile.</summary>
    /// <param name="members">At least one.</param>
    public static (ulong ClusterId, JoinReason Reason) Apply(JoinStanding own, IReadOnlyList<JoinStanding> members)
    {
        JoinStanding[] leaders = [.. members.Where(IsLeader)];
        IEnumerable<JoinStanding> deciding = leaders.Length > 0 ? leaders : members;
        if (deciding.DistinctBy(member => member.ClusterId).Count() > 1)
        {
            return (0, JoinReasons.SeveralClusters(members));
        }

        // Nodes that ran alone with equal settings have equal IDs. Each of them would add this process.
        if (members.GroupBy(member => (member.ClusterId, member.MemberId))
            .FirstOrDefault(group => group.DistinctBy(member => member.DirectoryId).Count() > 1) is { } namesakes)
        {
            return (0, JoinReasons.SameMemberId(namesakes));
        }

        if (members.FirstOrDefault(member => member.Name == own.Name) is { } twin)
        {
            return (0, JoinReasons.NameInUse(twin.Name, twin.PeerUrls));
        }

        return leaders is [var leader, ..]
            ? (leader.ClusterId, leader.Verdict ?? JoinReasons.Applying)
            : (0, members.Any(IsVoterWithLeader) ? JoinReasons.LeaderSilent : JoinReasons.NoQuorum(members));
    }

    /// <summary>Returns why a removed member keeps its data and waits; null if it may set the data aside and join as a new member.</summary>
    /// <param name="lastPlaceFree">How long the result has been <see cref="JoinReasons.LastPlace"/>.</param>
    public static JoinReason? FindObstacleToReturn(JoinSettings settings, JoinStanding own, IReadOnlyList<JoinStanding> members, TimeSpan lastPlaceFree)
    {
        if (members.FirstOrDefault(member => member.ClusterId == own.ClusterId && IsLeader(member) && member.IsCallerRemoved) is not { } leader)
        {
            return JoinReasons.RemovedAlone(own, settings.DataDirectory);
        }

        if (leader.Members.FirstOrDefault(row => row.Name == own.Name) is { } successor)
        {
            return JoinReasons.Replaced(own, successor.Id, settings.DataDirectory);
        }

        MemberRecord[] counted = JoinRows.Counted(leader.Members.Select(JoinRows.RecordOf));
        if (counted.Length >= own.Size)
        {
            return JoinReasons.Full(counted.Length, own.Size);
        }

        if (!settings.CanSetDataAside)
        {
            return JoinReasons.CannotSetAside(own, settings.DataDirectory);
        }

        // A place is also free between the two steps of a replacement. After a repair it is this member's own.
        bool isLastPlace = counted.Length == own.Size - 1 && own.Size <= leader.Size && leader.Repairs.All(repair => repair.MemberId != own.MemberId);
        return isLastPlace && lastPlaceFree < JoinTimes.LastPlace ? JoinReasons.LastPlace : null;
    }

    public static bool IsLeader(JoinStanding member) => member.LeaderId != 0 && member.LeaderId == member.MemberId;

    /// <summary>A learner starts no election, so it names its last leader however long that member is gone.</summary>
    private static bool IsVoterWithLeader(JoinStanding member) =>
        member.LeaderId != 0 && member.Members.Any(row => row.Id == member.MemberId && !row.IsLearner);
}
