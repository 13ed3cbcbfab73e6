using WebEtcd.Shared.Observation;

namespace WebEtcd.Shared.Findings;

/// <summary>Reports members that have found damage in their data or could not read it, and says how to replace them.</summary>
public static class DamageChecks
{
    public const string DiskWarning = "The disk may be failing.";

    /// <summary>Part of the name of the folder in which damaged data is set aside.</summary>
    public const string FolderLabel = "damaged";

    /// <summary>The only voter knows its backups, and replaces this step by <see cref="IFindingSource.Explain"/>.</summary>
    public const string RestoreStep = "Restore a backup. That member's log and dashboard show the commands.";

    /// <summary>With fewer voters, the others have no quorum without the damaged member.</summary>
    private const int MinVotersToHeal = 3;

    public static string TitleOf(string member) => $"The data of {member} is damaged";

    internal static IEnumerable<Finding> Of(ClusterView view)
    {
        // The last view of a member that is away counts too: damage often stops the process.
        foreach (MemberView member in view.Members.Where(member => member.Storage.Damage.Length > 0))
        {
            yield return new Finding(
                FindingLevel.Error, FindingCodes.DataDamaged, TitleOf(member.NameOrId()), $"{member.Storage.Damage}. {DiskWarning}", NextStepOf(member, view))
            {
                Subject = member.NameOrId(),
                IsNotifiedAtOnce = true,
            };
        }

        foreach (MemberView member in view.Members.Where(member => member is { Reachable: true, Storage.VerificationFailure.Length: > 0 }))
        {
            yield return new Finding(
                FindingLevel.Warning,
                FindingCodes.DataUnverified,
                $"{member.NameOrId()} cannot verify its data",
                $"Reading the data failed: {member.Storage.VerificationFailure.TrimEnd('.')}. The member may not be able to start again.",
                "Check that the file exists and that the member has permission to read and write it. "
                    + "The member retries every 30 seconds. "
                    + $"After an I/O error, first save a backup, and {RecoverySteps.ReplaceDisk}.")
            {
                Subject = member.NameOrId(),
            };
        }
    }

    private static string NextStepOf(MemberView member, ClusterView view)
    {
        MemberView[] others = [.. view.Members.Where(other => !other.IsLearner && other.MemberId != member.MemberId)];
        MemberView[] sound = [.. others.Where(other => other is { Reachable: true, Storage.Damage.Length: 0 })];
        if (others.Length == 0)
        {
            return RestoreStep;
        }

        if (sound.Length <= others.Length / 2)
        {
            return "Do not remove any member or delete any data yet, because too few of the other members are running and intact. "
                + "Start those that are stopped. If they are damaged too, follow 'Several damaged members' in docs/troubleshooting.md.";
        }

        var damaged = new KnownMember(member.MemberId, member.NameOrId(), member.PeerUrls)
        {
            IsLearner = member.IsLearner,
            DataDirectory = member.Storage.DataDirectory,
        };
        string[] etcdctl = [.. sound.SelectMany(other => other.ClientUrls).Take(1).Select(url => $"--endpoints={url}")];
        if (member.ClusterSize == 0)
        {
            return $"Check its disk, and replace the member.{RecoverySteps.Numbered(RecoverySteps.Replace(damaged, etcdctl, FolderLabel))}";
        }

        return others.Length + 1 >= MinVotersToHeal
            ? "Check its disk. With --join, the leader replaces the member automatically as soon as that is safe, "
                + "and its old data is set aside. If the replacement has to wait, another finding gives the reason."
            : "Check its disk. Then remove the member while it still runs, and start it again, so that --join replaces it: "
                + RecoverySteps.Remove(damaged, etcdctl).Command;
    }
}
