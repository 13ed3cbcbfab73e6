using WebEtcd.Shared.Observation;

namespace WebEtcd.Shared.Findings;

/// <summary>Finds members that give the cluster different names or colours. A page shows those of the member that serves it.</summary>
internal static class LabelChecks
{
    public static IEnumerable<Finding> Of(ClusterView view)
    {
        MemberView[] members = [.. view.Members.Where(member => member.Reachable)];
        IGrouping<string, MemberView>[] labels = [.. members.GroupBy(Describe)];
        if (labels.Length < 2)
        {
            yield break;
        }

        // While a cluster gets its first name member by member, no page shows a wrong one. So that sends no notification.
        bool hasTwoNames = members.Select(member => member.ClusterName).Where(name => name.Length > 0).Distinct().Count() > 1;
        bool hasTwoVersions = members.DistinctBy(member => member.Version).Count() > 1;
        string values = string.Join("; ", labels.Select(group => $"{ClusterFindings.NamesOf(group)}: {group.Key}"));
        yield return new Finding(
            hasTwoNames ? FindingLevel.Warning : FindingLevel.Advice,
            FindingCodes.ClusterLabelsDiffer,
            "The cluster's name or colour differs between members",
            $"{values}. The dashboard shows the setting of the member that serves it, and notifications use only one of the names.",
            $"{(hasTwoVersions ? "Finish the upgrade. Then give" : "Give")} all members the same --cluster-name and --cluster-color.");
    }

    private static string Describe(MemberView member) =>
        member.ClusterName.Length == 0 ? "no name" : $"“{member.ClusterName}” in {member.ClusterColor}";
}
