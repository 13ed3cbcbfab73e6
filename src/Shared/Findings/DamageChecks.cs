using System.Globalization;
using WebEtcd.Shared.Observation;
using WebEtcd.Shared.Values;

namespace WebEtcd.Shared.Findings;

/// <summary>Reports members that have found damage in their data or could not read it, and says how to replace them.</summary>
public static class DamageChecks
{
    public const string DiskWarning = "The disk may be failing.";

    /// <summary>The only voter knows its backups, and replaces this step by <see cref="IFindingSource.Explain"/>.</summary>
    public const string RestoreStep = "Restore a backup. The log and the dashboard of that member have the commands.";

    /// <summary>With fewer voters, the others have no quorum without the damaged member.</summary>
    private const int MinVotersToHeal = 3;

    public static string TitleOf(string member) => $"The data of {member} is damaged";

    /// <summary>The steps that replace a member without --join.</summary>
    /// <param name="members">The names and peer URLs of all members; empty if they are not known.</param>
    public static string ReplacementOf(MemberToReplace member, IReadOnlyList<(string Name, string PeerUrl)> members)
    {
        ArgumentNullException.ThrowIfNull(member);
        ArgumentNullException.ThrowIfNull(members);
        string[] add = ["add", member.Name, $"--peer-urls={string.Join(',', member.PeerUrls)}"];
        string start = members.Count == 0
            ? "--initial-cluster-state existing, and the --initial-cluster that step 3 prints"
            : CommandText.Of("--initial-cluster-state", "existing", "--initial-cluster", string.Join(',', members.Select(row => $"{row.Name}={row.PeerUrl}")));
        return Numbered(
            $"Remove it: {RemovalOf(member)}",
            SetAsideOf(member),
            $"Add it again: {MemberCommand(member, member.IsLearner ? [.. add, "--learner"] : add)}",
            $"Start it with {start}");
    }

    /// <summary>Each step begins a line, so that the end of a command is clear.</summary>
    public static string Numbered(params IEnumerable<string> steps) => string.Concat(steps.Select(static (step, place) => $"\n{place + 1}. {step}"));

    /// <summary>The step that keeps the damaged data, and makes room for new data. It ends with a command.</summary>
    public static string SetAsideOf(MemberToReplace member)
    {
        ArgumentNullException.ThrowIfNull(member);
        string data = Path.Combine(member.DataDirectory, "member");
        return $"Stop {member.Name}, move the files of its --wal-dir away if it has one, and set its data aside: "
            + CommandText.Of("mv", data, member.Id == 0 ? $"{data}.damaged" : $"{data}.damaged-{IdOf(member)}");
    }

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
                $"Reading has failed: {member.Storage.VerificationFailure.TrimEnd('.')}. The member may not start again.",
                "Check that the file exists and that the member may read and write it. After an I/O error, replace the disk and the member. "
                + "The member tries again every 30 seconds.")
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
            return "Remove no member and delete no data yet: too few of the other members are running and sound. Start those that are stopped. "
                + "If they are damaged too, follow 'Several damaged members' in docs/damage.md.";
        }

        var damaged = new MemberToReplace(member.MemberId, member.NameOrId(), member.PeerUrls, member.Storage.DataDirectory)
        {
            IsLearner = member.IsLearner,
            Endpoint = sound.SelectMany(other => other.ClientUrls).FirstOrDefault(),
        };
        if (member.ClusterSize == 0)
        {
            (string, string)[] members = [.. view.Members.SelectMany(row => row.PeerUrls.Select(url => (row.NameOrId(), url)))];
            return $"Check its disk, and replace the member.{ReplacementOf(damaged, members)}";
        }

        return others.Length + 1 >= MinVotersToHeal
            ? "Check its disk. With --join, the leader replaces the member when that is safe, and its old data is set aside. If it waits, a finding says why."
            : $"Check its disk. Then remove the member while it still runs, and start it again, so that --join replaces it: {RemovalOf(damaged)}";
    }

    private static string RemovalOf(MemberToReplace member) =>
        member.Id == 0 ? "etcdctl member remove ID, with the ID from etcdctl member list" : MemberCommand(member, "remove", IdOf(member));

    private static string MemberCommand(MemberToReplace member, params string[] words) =>
        CommandText.Of(member.Endpoint is null ? ["etcdctl", "member", .. words] : ["etcdctl", $"--endpoints={member.Endpoint}", "member", .. words]);

    private static string IdOf(MemberToReplace member) => member.Id.ToString("x", CultureInfo.InvariantCulture);
}

/// <param name="Id">0 if the damage hides it.</param>
public sealed record MemberToReplace(ulong Id, string Name, IReadOnlyList<string> PeerUrls, string DataDirectory)
{
    public bool IsLearner { get; init; }

    /// <summary>The client URL of a sound member; null if none is known.</summary>
    public string? Endpoint { get; init; }
}
