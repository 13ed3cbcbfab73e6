using WebEtcd.Peers.Links;
using WebEtcd.Shared.Protos.Join;
using WebEtcd.Shared.Values;
using WebEtcd.StateMachine.Membership;
using static WebEtcd.Shared.Findings.RecoverySteps;

namespace WebEtcd.Node.Joining;

/// <summary>Why a process waits or a cluster keeps its size, and what to do. The texts contain no times or counters: each change is logged.</summary>
internal static class JoinReasons
{
    public static JoinReason Asking => Progress("It is contacting the addresses in --join.");

    public static JoinReason Founding => Progress("All members are empty, and are agreeing to bootstrap the cluster.");

    public static JoinReason Applying => Progress("It has asked the leader to add it.");

    public static JoinReason CatchingUp => new()
    {
        Cause = "It is a member now, and serves clients when it has caught up.",
        NextStep = "No action is needed if a quorum of the members is running. Otherwise start the other members.",
        IsProgress = true,
    };

    public static JoinReason MayNotFound => Of(
        "No member of an existing cluster answers, and --initial-cluster-state existing does not allow bootstrapping a new one.",
        "Start the members that have data, or restore a backup. To bootstrap a new cluster, remove that flag.");

    public static JoinReason LastPlace => Progress(
        "This member was removed. It joins again if no other process takes the last vacancy in the cluster within "
            + $"{JoinTimes.LastPlace.TotalSeconds:0} seconds.");

    public static JoinReason LeaderSilent => Of(
        "The cluster has a leader, but the leader does not answer this process, or runs without --join.",
        "Start all members with --join, and check that their peer URLs can be reached from here.");

    /// <summary>False for a reason that only repeats that of another process. Repeating it again would keep it alive for ever.</summary>
    public static bool IsOwnObstacle(JoinReason? reason) => reason is { IsProgress: false, IsRelayed: false };

    public static JoinReason ObstacleOf(JoinStanding founder) => new()
    {
        Cause = $"It is waiting for {Describe(founder)} to bootstrap the cluster. That member reports: {founder.Reason.Cause}",
        NextStep = $"On {founder.Name}: {founder.Reason.NextStep}",
        IsRelayed = true,
    };

    public static JoinReason Silent(IEnumerable<UrlAnswers> urls) => Of(
        $"No answer from {string.Join(", ", urls.Select(url => $"{UrlText.Of(url.Url)} ({url.Silence})"))}. "
            + "A cluster is bootstrapped only when every address answers, because an unreachable member may have data.",
        "Start all members. If they are running, check --join, their peer URLs and their peer certificates.");

    public static JoinReason MemberWithoutJoin(Uri url) => Of(
        $"The member at {UrlText.Of(url)} has data, and runs without --join.",
        "Restart the members of that cluster with --join and --cluster-size, one at a time.");

    public static JoinReason OtherToken(JoinStanding other) => Of(
        $"{Describe(other)} has a different --initial-cluster-token.",
        "Give all members the same token, or remove that address from --join.");

    public static JoinReason HasOldData(JoinStanding other) => Of(
        $"{Describe(other)} has data of cluster {other.ClusterId:x}, and no member of that cluster answers.",
        $"Start the members of that cluster. To bootstrap a new cluster instead, stop {other.Name}, and {MoveData()}.");

    public static JoinReason HasRemovedData(string folder, string directory) => Of(
        $"This process was a member before, as its folder {folder} shows, and no member of that cluster answers.",
        $"Start the members of that cluster. To bootstrap a new cluster instead, move {folder} out of {directory}.");

    public static JoinReason LoweredSize(int oldSize, int size) => Of(
        $"This process has previously seen members that had data and ran with --cluster-size {oldSize}. "
            + $"Lowering the size to {size} does not bring their data back.",
        $"Start all members with --cluster-size {oldSize} again. To bootstrap a new cluster instead, stop this process, and {MoveData()}.");

    public static JoinReason OtherSize(JoinStanding other, int size) => Of(
        $"{Describe(other)} has --cluster-size {other.Size}, but this process has {size}.",
        "Give all members the same --cluster-size.");

    public static JoinReason OtherCount(IEnumerable<string> names, int count, int size) => Of(
        $"--cluster-size is {size}, but --join leads to {count}: {string.Join(", ", names)}.",
        count < size ? "Start all members, and check that --join names all of them." : "Raise --cluster-size, or stop the surplus processes.");

    public static JoinReason SameName(string name) => Of($"Two processes have the name {name}.", "Give each member its own --name.");

    public static JoinReason NotAtOwnUrl(JoinStanding process, JoinSurvey survey)
    {
        string urls = string.Join(',', process.PeerUrls);
        if (survey.AtUrlsOf(process).Any(url => url.Answers.Count > 0 || url.HasMemberWithoutJoin))
        {
            return Of(
                $"{process.Name} is not the process that answers at its peer URL, {urls}.",
                $"Set --initial-advertise-peer-urls of {process.Name} to an address at which the others reach only that process.");
        }

        string silence = $"{process.Name} does not answer at its peer URL, {urls}.";
        string suspects = $"--initial-advertise-peer-urls of {process.Name}, its peer certificate, and the firewall.";
        return JoinRows.UrlsOf(process.PeerUrls).Any(PeerRoute.HasName)
            ? Of($"{silence} The host name may still resolve to an old address.",
                $"Wait a minute for DNS to update. If the problem persists, check {suspects}")
            : Of(silence, $"Check {suspects}");
    }

    public static JoinReason Promised(JoinPlan plan) => Of(
        $"It has agreed to bootstrap a cluster with {string.Join(", ", plan.Members.Select(member => member.Name))}, "
            + $"and {plan.Members[0].Name} may already have bootstrapped it.",
        $"Start {plan.Members[0].Name}. If that member is permanently lost, stop this process, and {MoveData()}.");

    public static JoinReason SeveralClusters(IEnumerable<JoinStanding> members) => Of(
        $"--join leads to several clusters: {string.Join(", ", members.Select(member => $"{member.Name} is in {member.ClusterId:x}").Distinct())}.",
        "Stop the members that belong to the wrong cluster, or remove them from --join.");

    public static JoinReason SameMemberId(IEnumerable<JoinStanding> members) => Of(
        $"--join leads to several clusters: {string.Join(", ", members.Select(member => member.Name).Distinct())} have the same member ID, "
            + "but different data directories. This happens if each of them previously ran as a single-member cluster.",
        $"Decide whose data to keep. Stop each of the others, {MoveData()}, and start it again.");

    public static JoinReason NoQuorum(IEnumerable<JoinStanding> members)
    {
        string names = string.Join(", ", members.Select(member => member.Name).Distinct().Order(StringComparer.Ordinal));
        return Of(
            $"The cluster exists, with data on {names}, but has no quorum. "
                + "Members without data do not vote, because acknowledged writes could be lost.",
            "Start the other members with their data directories, and check that their volumes are mounted. "
                + $"If that data is lost, run {Doctor} with the client URL of a member that has data ({names}). "
                + "It also reads the backups, and prints a recovery plan.");
    }

    public static JoinReason NameInUse(string name, IEnumerable<string> urls) => Of(
        $"A member named {name} is still running, at {string.Join(',', urls)}.",
        "Give this process another --name, or stop that member to have it replaced.");

    public static JoinReason Replaced(JoinStanding own, ulong successorId, string directory) => Of(
        $"This data directory is refused: it belongs to member {own.MemberId:x}, which was replaced by member {successorId:x} of the same name.",
        $"Start {own.Name} with its newer data directory. If that is lost, {MoveData(directory)}, and restart.");

    public static JoinReason RemovedAlone(JoinStanding own, string directory) => Of(
        $"Member {own.MemberId:x} was removed from cluster {own.ClusterId:x}, and no leader of that cluster answers.",
        $"Start the members of that cluster. To join another one, {MoveData(directory)}, and restart.");

    public static JoinReason CannotSetAside(JoinStanding own, string directory) => Of(
        $"Member {own.MemberId:x} was removed from the cluster. Its data cannot be set aside, because it includes a symbolic link, "
            + "a mounted volume or a --wal-dir.",
        $"To join again, {MoveData(directory)}, and restart. If a folder is a mount point, move the files in it instead.");

    public static JoinReason Full(int count, int size) => Of(
        $"The cluster has {count} members, and --cluster-size is {size}.",
        "Stop this process, or raise --cluster-size. To replace a member, use that member's --name.");

    public static JoinReason AwaitsSilence(MemberRecord old) => Progress(
        $"It replaces member {old.Id:x} when that member has not responded for {JoinTimes.Silence.TotalSeconds:0} seconds.");

    public static JoinReason TooFewVoters(int live, int voters) => Of(
        $"Only {live} of {voters} voters answer the leader. A member is replaced only while the others have a quorum.",
        "Start the members that are down.");

    public static JoinReason OneAtATime(MemberRecord learner, bool isAnswering) => isAnswering
        ? Progress($"Members join one at a time, and {learner.NameOrId()} is catching up.")
        : Of(
            $"Members join one at a time, and the learner {learner.NameOrId()} does not answer.",
            $"Start {learner.NameOrId()}. Otherwise it is removed after {JoinTimes.LongSilence.TotalMinutes:0} minutes, "
                + "so that this process can join.");

    public static JoinReason LacksSpace(MemberRecord learner) => Of(
        $"The learner {learner.NameOrId()} is not promoted to a voter, because its volume is nearly full.",
        $"Enlarge the volume of {learner.NameOrId()}, or free space on it. It is then promoted automatically.");

    public static JoinReason ForeignLearner(MemberRecord learner) => Of(
        $"The learner {learner.NameOrId()} was not added by --join, so it is not managed automatically. "
            + "This process cannot join until that learner is promoted or removed.",
        $"Run 'etcdctl member promote {learner.Id:x}' or 'etcdctl member remove {learner.Id:x}'.");

    public static JoinReason UrlInUse(MemberRecord member) => Of(
        $"Its peer URL belongs to the member {member.NameOrId()}.",
        $"Start {member.NameOrId()} at its new address. To replace that member, use its --name.");

    public static JoinReason SizesDiffer(IEnumerable<MemberReport> members, int count) => Of(
        $"The cluster has {count} members, and they declare different sizes: "
        + $"{string.Join(", ", members.Select(member => $"{member.Member.NameOrId()} {(member.Size == 0 ? "runs without --join" : member.Size)}"))}.",
        "Restart all members with the same --cluster-size, or stop those that should leave. Until then no member is removed.");

    public static JoinReason Missing(int count, int size) => Of(
        $"--cluster-size is {size}, but the cluster's number of members is only {count}.",
        "Start the missing members with --join, or lower --cluster-size.");

    public static JoinReason NotLowered(int count, int size) => Of(
        $"The cluster has {count} members and --cluster-size is {size}, but the size was not lowered since the surplus members joined.",
        $"Restart the members with --cluster-size {count}, or remove members with 'etcdctl member remove'.");

    public static JoinReason Shrinking(int size) => Progress($"The cluster is shrinking to {size}.");

    public static JoinReason ShrinkingWaits(int size, IEnumerable<MemberRecord> silent) => Of(
        $"--cluster-size was lowered to {size}, "
            + $"but there is no answer from {string.Join(", ", silent.Select(member => member.NameOrId()))}.",
        "Start these members: their names sort first, so they are the ones that stay. "
            + "To remove one of them instead, run 'etcdctl member remove'.");

    public static JoinReason OtherCluster(JoinStanding own, JoinStanding other, string directory) => Of(
        $"This member has data of cluster {own.ClusterId:x}, but {Describe(other)} leads cluster {other.ClusterId:x}.",
        $"Compare both with {Doctor}. If this member's data is obsolete, stop it, {MoveData(directory)}, and start it again.");

    private static string Describe(JoinStanding process) => $"{process.Name} ({string.Join(',', process.PeerUrls)})";

    public static JoinReason Of(string cause, string nextStep) => new() { Cause = cause, NextStep = nextStep };

    public static JoinReason Progress(string cause) =>
        new() { Cause = cause, NextStep = "No action is needed: it continues automatically.", IsProgress = true };
}
