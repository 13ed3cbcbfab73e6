using WebEtcd.Shared.Findings;
using WebEtcd.Shared.Protos.Join;
using WebEtcd.Shared.Values;

namespace WebEtcd.Node.Joining;

/// <summary>The cause of each <see cref="RestartVerdict"/>, and what to do.</summary>
internal static class RestartReasons
{
    private const string DropFlag = "Remove the flag from its command line, unit or configuration file.";

    private const string ToForce = "stop all members, start this one once without --force-new-cluster, and then once with it";

    public static JoinReason? Of(RestartVerdict verdict, JoinSettings settings, RestartingMember own)
    {
        string member = own.Row is { } row ? $"{row.NameOrId()} ({string.Join(',', row.PeerUrls)})" : $"{own.Identity.MemberId:x}";
        string toJoin = ToJoin(settings);
        string flagNote =
            settings.ForcesCluster ? " --force-new-cluster takes effect again only after this member has started once without it." : "";
        return verdict switch
        {
            RestartVerdict.Force => Of(
                "This member was started with --force-new-cluster, and has continued as a single-member cluster.",
                DropFlag),
            RestartVerdict.ResumeWithQuorum => Of(
                "--force-new-cluster was not applied, because enough members answer to form a quorum. They may have writes that this member lacks.",
                $"{DropFlag} To continue with only this member anyway, {ToForce}."),
            RestartVerdict.ResumeWithLeftOverFlag => Of(
                "--force-new-cluster was not applied, because the previous start also had that flag. "
                    + "The other members may have writes that this one lacks.",
                $"{DropFlag} If the quorum is permanently lost, run {RecoverySteps.Doctor} to get a recovery plan."),
            RestartVerdict.WaitAsCopy => Of(
                $"Another process has run as member {member} on a clone of this data directory. "
                    + "Two processes must never vote as the same member.",
                $"To make this process a new member, give it its own --name, {toJoin}. "
                    + "If the other process is permanently gone, take these steps but keep the name, "
                    + "so that this process replaces that member."),
            RestartVerdict.WaitAsOtherMember => Of(
                $"This data directory belongs to member {member}, but this process has a different --name and a different address.",
                $"To move that member here, start it with its name. To make this process a new member, {toJoin}."),
            RestartVerdict.WaitAsForcedOut => Of(
                "Another member was started with --force-new-cluster, and has removed this one. "
                    + "This member's data is kept, because it may have writes that the new cluster lacks.",
                $"Stop this process, and run 'webetcd doctor {CommandText.Of("--data-dir", settings.DataDirectory)}' with that member in "
                    + "--endpoints. It compares both data sets, and prints a recovery plan. "
                    + $"If you know that this data is obsolete, {toJoin}.{flagNote}"),
            _ => null,
        };
    }

    /// <summary>The next step for a member that stops because it was removed. With --join, its next start finds out what it can become.</summary>
    public static string AfterRemoval(JoinSettings settings) => settings.RunsWithJoin
        ? "If it should be a member again, restart it. It then joins, or logs why it waits"
        : "If the removal was intended, or a replacement runs on another machine, keep it stopped. "
            + "If it has a newer data directory, start it with that. Otherwise wait until the other members serve, "
            + $"stop its service so that it does not restart, {ToJoin(settings)}";

    /// <summary>How a process with unwanted data becomes a new member, as the end of a sentence.</summary>
    public static string ToJoin(JoinSettings settings) => $"{RecoverySteps.MoveData(settings.DataDirectory)}, and "
        + (settings.RunsWithJoin ? "restart" : "add it as described under 'Replace a member' in docs/cluster.md");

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
