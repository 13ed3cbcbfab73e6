using WebEtcd.Shared.Findings;
using WebEtcd.Shared.Protos.Join;

namespace WebEtcd.Node.Joining;

/// <summary>Why a damaged member is not replaced yet, and what to do. As in <see cref="JoinReasons"/>, the texts have no times or counters.</summary>
internal static class RepairReasons
{
    private const int MaxDamageLength = 400;

    public static JoinReason Reporting => JoinReasons.Progress("It has asked the leader to replace it.");

    public static JoinReason NoLeader => JoinReasons.Of(
        "No leader answers. A member is replaced only while the others have a quorum, so the data is kept as it is.",
        $"Start the other members with --join. If most of them are damaged or lost, {RecoverySteps.Doctor} prints the steps.");

    /// <summary>The text of a <see cref="DamageReport"/>, which every round of calls carries.</summary>
    public static string Shorten(string damage) => (damage.Length > MaxDamageLength ? damage[..MaxDamageLength] : damage).TrimEnd('.');

    public static string Describe(string damage) => $"Its data is damaged: {damage}. {DamageChecks.DiskWarning}";

    /// <summary>Puts the damage before the reason why its member waits.</summary>
    public static JoinReason WithDamage(string damage, JoinReason reason) => new(reason) { Cause = $"{Describe(damage)} {reason.Cause}" };

    public static JoinReason OldLeader(JoinStanding own) => JoinReasons.Of(
        "The leader runs a release that does not replace damaged members.", $"Upgrade the other members. {ByHand(own.MemberId)}");

    public static JoinReason ForcedOut(string directory) => JoinReasons.Of(
        "Another member has removed this one with --force-new-cluster, so this data may have writes that the cluster lacks.",
        $"Compare both with {RecoverySteps.Doctor}. To join that cluster, {RecoverySteps.MoveData(directory)}, and restart.");

    public static JoinReason OtherMember(string name, string directory) => JoinReasons.Of(
        $"The data is that of the member {name}, but the cluster knows that member with another --name or another data directory.",
        $"Start {name} with its own name and data. To join with an empty directory, {RecoverySteps.MoveData(directory)}, and restart.");

    public static JoinReason Of(RepairState state, RepairFacts facts, DamagedMember damaged)
    {
        string name = damaged.Member.NameOrId();
        string byHand = ByHand(damaged.Member.Id);
        return state switch
        {
            RepairState.Leads when RepairRules.FindSuccessor(facts.Cluster) is not null => JoinReasons.Progress("It hands leadership over first."),
            RepairState.Leads or RepairState.NoSoundQuorum => JoinReasons.Of(
                "The other voters that answer and have no damage are no quorum, so this member's data is kept.",
                "Start the members that are down. If there are none, take a backup from a sound member, and replace the damaged ones one by one "
                + $"with 'etcdctl member remove', which needs a quorum. The ID of {name} is {damaged.Member.Id:x}."),
            RepairState.ForeignLearner => JoinReasons.Of("It is a learner that --join has not added, so it is left alone.", byHand),
            RepairState.TooManyRepairs => JoinReasons.Of(
                $"Damaged members were replaced twice within a day ({string.Join(", ", facts.Recent.Select(repair => repair.Name))}). "
                + "That may be a fault of WebEtcd, or of storage that they share, so a person must decide.",
                $"Take a backup, and check the disks. {byHand}"),
            RepairState.CannotSetAside => JoinReasons.Of(
                "Its data cannot be set aside, because it has a link, a mounted volume or a --wal-dir.",
                $"Stop {name}, {RecoverySteps.MoveData()}, and start it. Of a mounted folder, move the files. It is then replaced."),
            RepairState.LacksSpace => JoinReasons.Of(
                "Its volume has no room for a new store beside the damaged one.",
                $"Enlarge the volume of {name}, or free space on it. "
                + $"Or stop {name}, {RecoverySteps.MoveData()} to another volume, and start it."),
            RepairState.NoPlace => JoinReasons.Of(
                "The cluster has more members than its --cluster-size, so it could not come back.",
                $"Restart the members with the right --cluster-size, or run 'etcdctl member remove {damaged.Member.Id:x}'."),
            RepairState.OtherReleases => JoinReasons.Of(
                "Too few of the other members run with --join and a release that replaces damaged members.", $"Upgrade the other members. {byHand}"),
            RepairState.AwaitsTurn => JoinReasons.Of(
                $"Members are replaced one at a time, and {RepairRules.FindJoining(facts, damaged)} is not a voter yet.",
                "Wait while that member catches up. If it is down, start it."),
            RepairState.AwaitsSilence => JoinReasons.Progress($"It is replaced after a silence of {JoinTimes.Silence.TotalSeconds:0} seconds."),
            RepairState.VerifiesLeader => JoinReasons.Progress("The leader first verifies its own data, from which it is filled."),
            _ => JoinReasons.Progress("The leader is about to replace it."),
        };
    }

    public static JoinReason LeaderUnreadable(string failure) => JoinReasons.Of(
        $"The leader cannot verify its own data, from which it would be filled: {Shorten(failure)}.",
        "Check the leader's disk, or make another member the leader with 'etcdctl move-leader'.");

    private static string ByHand(ulong memberId) =>
        $"To replace it now, run 'etcdctl member remove {memberId:x}': it then sets its data aside, and joins again.";
}
