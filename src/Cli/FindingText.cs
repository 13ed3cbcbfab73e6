using System.Text.Json;
using WebEtcd.Shared.Copies;
using WebEtcd.Shared.Findings;

namespace WebEtcd.Cli;

/// <summary>Prints the findings of all members, each once and the worst first.</summary>
internal static class FindingText
{
    /// <summary>A plan replaces the next steps of these findings.</summary>
    private static readonly string[] s_plannedCodes =
    [
        FindingCodes.HistoriesDiffer.Name, FindingCodes.StoresDiffer.Name, FindingCodes.StoreUncompared.Name,
        FindingCodes.MemberLostData.Name, FindingCodes.MemberInOtherCluster.Name, FindingCodes.MemberForcedCluster.Name,
        FindingCodes.MemberUnreachable.Name, FindingCodes.JoinWaits.Name, FindingCodes.BackupsHaveLostWrites.Name,
    ];

    public static IEnumerable<string> LinesOf(IReadOnlyList<DoctorAnswer> answers, RecoveryPlan? plan, EtcdctlAccess etcdctl)
    {
        List<List<Report>> groups = [];
        foreach (Report report in answers.SelectMany(answer => answer.FindingBodies.Select(body => new Report(answer, body))))
        {
            if (groups.Find(group => group[0].IsSameAs(report)) is { } same)
            {
                same.Add(report);
            }
            else
            {
                groups.Add([report]);
            }
        }

        return groups.OrderBy(group => group[0].Rank).SelectMany(group => LinesOf(group, namesMembers: answers.Count > 1, plan, etcdctl));
    }

    private static IEnumerable<string> LinesOf(List<Report> same, bool namesMembers, RecoveryPlan? plan, EtcdctlAccess etcdctl)
    {
        // A cause may speak of "this node", which is the first member.
        Report first = same[0];
        string[] others = [.. same.Select(report => report.Answer.Member).Except([first.Answer.Member])];
        string also = others.Length > 0 ? $"; also {string.Join(", ", others)}" : "";
        string members = namesMembers ? $" (says {first.Answer.Member}{also})" : "";
        yield return "";
        yield return $"  {first["level"]}: {first["title"]}{members}";
        yield return $"    {first["cause"]}";
        if (FindingCodes.MeansNoLeader(first["code"]) && plan is { Options: [{ Remedy: Remedy.None, Kept: { } serving }] })
        {
            yield return $"    The cluster serves now: {serving.Name} has a leader.";
        }

        if (IsPlanned(first, plan))
        {
            yield break;
        }

        string[] nextStep = etcdctl.Complete([.. first["next_step"].Split('\n'), first["command"]], first.Answer, first["subject"]);
        yield return $"    What to do: {nextStep[0]}";
        foreach (string line in nextStep.Skip(1).Where(line => line.Length > 0))
        {
            yield return $"      {line}";
        }
    }

    private static bool IsPlanned(Report report, RecoveryPlan? plan) => plan switch
    {
        null or { Facts.Copies.Count: 0 } or { Options: [{ Remedy: Remedy.None }] } => false,
        { IsHarmless: true } => report["code"] == FindingCodes.StoresDiffer.Name,

        // Without a choice of data, the finding knows better why the members do not reach each other.
        _ when report["code"] == FindingCodes.NoQuorum.Name => plan.Options.Any(option => option.Remedy >= Remedy.Replace),
        _ => report.Answer.IsWaiting || s_plannedCodes.Contains(report["code"]),
    };

    private sealed record Report(DoctorAnswer Answer, JsonElement Body)
    {
        public int Rank => this["level"] switch { "error" => 0, "warning" => 1, _ => 2 };

        public string this[string name] => DoctorAnswer.TextOf(Body, name) ?? "";

        /// <summary>The title, unless that has an age, which grows between the answers of two members.</summary>
        private string Kind => this["code"] == FindingCodes.DiskHangs.Name ? $"{this["code"]} {this["level"]}" : this["title"];

        /// <summary>The cause of one problem differs from member to member, for example in its times.</summary>
        public bool IsSameAs(Report other) => Kind == other.Kind
            && (this["cause"] == other["cause"] || (this["code"].Length > 0 && this["subject"] == other["subject"]));
    }
}
