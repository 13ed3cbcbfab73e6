using WebEtcd.Logic.Cluster;
using WebEtcd.Shared.Findings;
using WebEtcd.Shared.Services;
using WebEtcd.Shared.Values;

namespace WebEtcd.Dashboard.Cluster;

internal static class ConsoleLookup
{
    /// <summary>Returns the service of <c>webetcd console</c>; null on a member of a cluster.</summary>
    public static IConsoleService? FindConsole(this IServiceProvider services) => services.GetService(typeof(IConsoleService)) as IConsoleService;
}

/// <summary>The state and the problems of what a console shows, in words. The console's own copy is never their subject.</summary>
internal static class ConsoleFindings
{
    private const double NearlyFullShare = 0.8;

    public static (ClusterHealth Health, string Word, string Sentence) Assess(ConsoleSubject subject)
    {
        if (subject is not RunningSource source)
        {
            string time = subject is OpenedBackup { AsOf: null } ? " The backup does not show its time." : "";
            return (ClusterHealth.Healthy, "Backup", $"The state of a cluster at one moment.{time}");
        }

        int answering = source.Members.Count(static member => member.Status is not null);
        int skipped = source.Members.Count(static member => member.IsSkipped);
        string members = $"{answering} of {Units.Plural(source.Members.Count, "member", "members")} {(answering == 1 ? "answers" : "answer")}"
            + (skipped > 0 ? $" ({skipped} not asked)" : "");
        string leader = NameOf(source.Members, source.LeaderId);
        return source switch
        {
            _ when answering == 0 && source.Members.Any(static member => member.RefusesLogin) =>
                (ClusterHealth.Unavailable, "Login refused", "The cluster refuses the console's login. You see the last known keys."),
            _ when answering == 0 => (ClusterHealth.Unavailable, "No answer", "No member answers. You see the last known keys."),
            { LeaderId: 0 } => (ClusterHealth.Unavailable, "No leader", $"{members}, but without a leader: writes wait."),
            { Alarms.Count: > 0 } => (ClusterHealth.Degraded, "Alarm", $"{members}. {leader} is leader. An alarm is active."),
            { HasOtherHistory: true } => (ClusterHealth.Degraded, "Outdated", $"{members}. You see the keys from before a restore."),
            _ when answering + skipped < source.Members.Count => (ClusterHealth.Degraded, "Degraded", $"{members}. {leader} is leader."),
            _ => (ClusterHealth.Healthy, "Healthy", $"{members}. {leader} is leader."),
        };
    }

    /// <summary>Returns the problems of a running cluster, the worst first. A backup has none.</summary>
    public static IReadOnlyList<Finding> Of(ConsoleSubject subject) =>
        subject is RunningSource source ? [.. OfKeys(source).Concat(OfMembers(source)).OrderByDescending(static finding => finding.Level)] : [];

    public static string NameOf(IEnumerable<SourceMemberView> members, ulong id) =>
        MemberText.NameOrId(members.FirstOrDefault(member => member.Id == id)?.Name, id);

    private static IEnumerable<Finding> OfKeys(RunningSource source)
    {
        if (source.HasOtherHistory)
        {
            yield return new Finding(
                FindingLevel.Error,
                FindingCodes.SourceOtherHistory,
                "The cluster was restored or replaced",
                "Its history is different now. The dashboard shows the keys from before that, and no new changes.",
                "Export the keys that you still need, then start the console again.");
        }
        else if (source.Problem is { } problem)
        {
            yield return new Finding(
                FindingLevel.Warning,
                FindingCodes.SourceUnreachable,
                "Changes of keys do not arrive",
                $"{problem.TrimEnd('.')}.",
                "The console keeps trying. Until then, the pages show the last known keys.");
        }

        if (source.Alarms.Any(static alarm => alarm.MemberId == Fence.MemberId))
        {
            yield return Fence.Finding;
        }

        IEnumerable<SourceAlarm> ofMembers = source.Alarms.Where(static alarm => alarm.MemberId != Fence.MemberId);
        foreach (IGrouping<string, SourceAlarm> alarm in ofMembers.GroupBy(static alarm => alarm.Kind))
        {
            string names = string.Join(", ", alarm.Select(raised => NameOf(source.Members, raised.MemberId)));
            bool isFull = alarm.Key == "NOSPACE";
            yield return new Finding(
                FindingLevel.Error,
                isFull ? FindingCodes.NoSpace : alarm.Key == "CORRUPT" ? FindingCodes.StoresDiffer : FindingCodes.OtherAlarm,
                $"The alarm {alarm.Key} is active",
                isFull ? $"The database of {names} has reached its quota, so puts are refused." : $"It was raised for {names}. Writes are refused.",
                isFull
                    ? "Look for the largest folders on the Space page. Then compact, defragment each member, and disarm the alarm, "
                        + "with etcdctl."
                    : $"Read the log of that member. {RecoverySteps.CompareBackups} Then disarm the alarm with etcdctl.");
        }
    }

    private static IEnumerable<Finding> OfMembers(RunningSource source)
    {
        if (source.LeaderId == 0 && source.Members.Any(static member => member.Status is not null))
        {
            yield return new Finding(
                FindingLevel.Error,
                FindingCodes.NoLeader,
                "The cluster has no leader",
                "No member that answers knows a leader, so writes wait.",
                "Start the missing members, or repair the network between them. More than half must be connected.");
        }

        if (source.Members.Where(static member => member.IsSkipped).ToArray() is { Length: > 0 } skipped)
        {
            yield return new Finding(
                FindingLevel.Advice,
                FindingCodes.MemberNotAsked,
                $"The console does not ask {string.Join(", ", skipped.Select(static member => member.Name))}",
                "From this machine, the advertised client URLs may lead to another program, or expose your password.",
                "To see these members too, add their addresses to the console's endpoints.");
        }

        if (source.Members.FirstOrDefault(static member => member.RefusesLogin) is { } refusing)
        {
            yield return new Finding(
                FindingLevel.Error,
                FindingCodes.LoginRefused,
                "The cluster refuses the console's login",
                $"{refusing.Problem?.TrimEnd('.')}.",
                "Give the console's user the root role again. If its password has changed, start the console again with the new one.");
        }

        if (source.Members.Where(static member => member is { Status: null, IsSkipped: false, RefusesLogin: false }).ToArray() is { Length: > 0 } silent)
        {
            yield return new Finding(
                silent.Length == source.Members.Count ? FindingLevel.Error : FindingLevel.Warning,
                FindingCodes.MemberUnreachable,
                $"No answer from {string.Join(", ", silent.Select(static member => member.Name))}",
                string.Join(' ', silent.Select(static member => $"{member.Name}: {member.Problem?.TrimEnd('.')}.")),
                "Check that etcd is running there. If this machine reaches it at a different address, "
                    + "add that address to the console's endpoints.")
            {
                Subject = string.Join(", ", silent.Select(static member => member.Name)),
            };
        }

        foreach (SourceMemberView member in source.Members)
        {
            if (source.Alarms.Count == 0 && member.Status is { QuotaBytes: > 0 } status && status.DatabaseBytes > status.QuotaBytes * NearlyFullShare)
            {
                yield return new Finding(
                    FindingLevel.Warning,
                    FindingCodes.StoreNearlyFull,
                    $"The database of {member.Name} is nearly full",
                    $"It has {Units.Bytes(status.DatabaseBytes)} of {Units.Bytes(status.QuotaBytes)}, and uses {Units.Bytes(status.UsedBytes)} of that.",
                    "Look for the largest folders on the Space page. Then compact and defragment with etcdctl.")
                {
                    Subject = member.Name,
                };
            }
        }
    }
}
