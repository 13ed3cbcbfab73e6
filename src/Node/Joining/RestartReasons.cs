using WebEtcd.Shared.Findings;
using WebEtcd.Shared.Protos.Join;

namespace WebEtcd.Node.Joining;

/// <summary>The cause of each <see cref="RestartVerdict"/>, and what to do.</summary>
internal static class RestartReasons
{
    private const string ToForce = "stop all members, start this one once without --force-new-cluster, and then once with it";

    public static JoinReason? Of(RestartVerdict verdict, JoinSettings settings, RestartingMember own)
    {
        string member = own.Row is { } row ? $"{JoinRows.NameOf(row)} ({string.Join(',', row.PeerUrls)})" : $"{own.Identity.MemberId:x}";
        string toJoin = settings.RunsWithJoin
            ? $"move the folder 'member' out of {settings.DataDirectory} and restart"
            : "add it with 'etcdctl member add', and start it with an empty data directory";
        string withFlag = settings.ForcesCluster ? "once without --force-new-cluster, and then once with it" : "with --force-new-cluster";
        return verdict switch
        {
            RestartVerdict.Force => Of(
                "This member was started with --force-new-cluster, and has gone on without any other member.",
                "Take the flag out of its command, unit or configuration."),
            RestartVerdict.ResumeWithQuorum => Of(
                "--force-new-cluster was not applied, because enough members answer to form a quorum. They may have writes that this member lacks.",
                $"Take the flag out of its command, unit or configuration. To go on with this member alone all the same, {ToForce}."),
            RestartVerdict.ResumeWithLeftOverFlag => Of(
                "--force-new-cluster was not applied, because the last start had it too. The other members may have writes that this one lacks.",
                $"Take the flag out of its command, unit or configuration. If the quorum is lost for good, {ToForce}."),
            RestartVerdict.WaitAsCopy => Of(
                $"Another process has run as member {member} on a copy of this data directory. Two processes must never vote as one member.",
                $"To make this process a new member, give it its own --name, {toJoin}."),
            RestartVerdict.WaitAsOtherMember => Of(
                $"This data directory belongs to member {member}, but this process has another --name and another address.",
                $"To move that member here, start it with its name. To make this process a new member, {toJoin}."),
            RestartVerdict.WaitAsForcedOut => Of(
                "Another member was started with --force-new-cluster, and has removed this one. This data may have writes that it lacks, so it is kept.",
                $"To join that member's cluster, {toJoin}. To go on with this data instead, stop that member, and start this one {withFlag}."),
            _ => null,
        };
    }

    private static JoinReason Of(string cause, string nextStep) => new() { Cause = cause, NextStep = nextStep };
}

/// <summary>Reports --force-new-cluster for as long as the process runs with it.</summary>
internal sealed class ForceFlagFindings(RestartOutcome outcome) : IFindingSource
{
    public IEnumerable<Finding> FindProblems()
    {
        if (outcome.Reason is { } reason)
        {
            FindingLevel level = outcome.Verdict == RestartVerdict.Force ? FindingLevel.Advice : FindingLevel.Warning;
            yield return new Finding(level, FindingCodes.ForceFlagSet, "--force-new-cluster is still set", reason.Cause, reason.NextStep);
        }
    }
}
