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
        $"Start the other members with --join. If most of them are damaged or lost, run {RecoverySteps.Doctor} to get a recovery plan.");

    /// <summary>The text of a <see cref="DamageReport"/>, which every round of calls carries.</summary>
    public static string Shorten(string damage) => (damage.Length > MaxDamageLength ? damage[..MaxDamageLength] : damage).TrimEnd('.');

    public static string Describe(string damage) => $"Its data is damaged: {damage}. {DamageChecks.DiskWarning}";

    /// <summary>Puts the damage before the reason why its member waits.</summary>
    public static JoinReason WithDamage(string damage, JoinReason reason) => new(reason) { Cause = $"{Describe(damage)} {reason.Cause}" };

    public static JoinReason ForcedOut(string directory) => JoinReasons.Of(
        "Another member was started with --force-new-cluster and has removed this one, "
            + "so this data may have writes that the cluster lacks.",
        $"Compare both with {RecoverySteps.Doctor}. To join that cluster, {RecoverySteps.MoveData(directory)}, and restart.");

    public static JoinReason OtherMember(string name, string directory) => JoinReasons.Of(
        $"This data belongs to the member {name}, but the cluster knows that member under a different --name or with "
            + "a different data directory.",
        $"Start {name} with its own name and data. To join with an empty directory, {RecoverySteps.MoveData(directory)}, and restart.");

    public static JoinReason Of(RepairState state, RepairFacts facts, DamagedMember damaged)
    {
        string name = damaged.Member.NameOrId();
        string byHand = ByHand(damaged.Member.Id);
        return state switch
        {
            RepairState.Leads when RepairRules.FindSuccessor(facts.Cluster) is not null => JoinReasons.Progress("It hands leadership over first."),
            RepairState.Leads or RepairState.NoSoundQuorum => JoinReasons.Of(
                "The other voters that respond and have intact data do not form a quorum, so this member's data is kept.",
                "Start the members that are down. If there are none, take a backup from an intact member, "
                    + "and replace the damaged ones one at a time with 'etcdctl member remove', which needs a quorum. "
                    + $"The ID of {name} is {damaged.Member.Id:x}."),
            RepairState.ForeignLearner => JoinReasons.Of(
                "It is a learner that was not added by --join, so it is not replaced automatically.", byHand),
            RepairState.TooManyRepairs => JoinReasons.Of(
                $"Damaged members were replaced twice within a day ({string.Join(", ", facts.Recent.Select(repair => repair.Name))}). "
                    + "The cause may be a bug in WebEtcd or storage that they share, so automatic replacement has stopped.",
                $"Take a backup, and check the disks. {byHand}"),
            RepairState.CannotSetAside => JoinReasons.Of(
                "Its data cannot be set aside, because it includes a symbolic link, a mounted volume or a --wal-dir.",
                $"Stop {name}, {RecoverySteps.MoveData()}, and start it. If a folder is a mount point, move the files in it instead. "
                    + "The member is then replaced automatically."),
            RepairState.LacksSpace => JoinReasons.Of(
                "Its volume does not have enough free space for a new store next to the damaged one.",
                $"Enlarge the volume of {name}, or free space on it. "
                + $"Or stop {name}, {RecoverySteps.MoveData()} to another volume, and start it."),
            RepairState.NoPlace => JoinReasons.Of(
                "The cluster has more members than its --cluster-size, so this member could not rejoin after its removal.",
                $"Restart the members with the right --cluster-size, or run 'etcdctl member remove {damaged.Member.Id:x}'."),
            RepairState.OtherReleases => JoinReasons.Of(
                "Too few of the other members run with --join and a release that replaces damaged members.", $"Upgrade the other members. {byHand}"),
            RepairState.AwaitsTurn => JoinReasons.Of(
                $"Members are replaced one at a time, and {RepairRules.FindJoining(facts, damaged)} is not a voter yet.",
                "Wait while that member catches up. If it is down, start it."),
            RepairState.AwaitsSilence => JoinReasons.Progress(
                $"It is replaced once it has not responded as a member for {JoinTimes.Silence.TotalSeconds:0} seconds."),
            RepairState.VerifiesLeader => JoinReasons.Progress(
                "The leader first verifies its own data, because the new member will receive a copy of it."),
            _ => JoinReasons.Progress("The leader is about to replace it."),
        };
    }

    public static JoinReason LeaderUnreadable(string failure) => JoinReasons.Of(
        $"The leader cannot verify its own data, which the new member would receive: {Shorten(failure)}.",
        "Check the leader's disk, or make another member the leader with 'etcdctl move-leader'.");

    private static string ByHand(ulong memberId) =>
        $"To replace it now, run 'etcdctl member remove {memberId:x}': it then sets its data aside, and joins again.";
}
