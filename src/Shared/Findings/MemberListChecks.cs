using System.Globalization;
using WebEtcd.Shared.Observation;

namespace WebEtcd.Shared.Findings;

/// <summary>Finds members that disagree about the members. They count quorums differently, so two leaders could be elected.</summary>
internal static class MemberListChecks
{
    public static IEnumerable<Finding> Of(ClusterView view)
    {
        MemberView[] members = [.. view.Members.Where(member => member.Reachable && member.MemberList.Count > 0)];
        if (members.Any(left => members.Any(right => Contradict(left.MemberList, right.MemberList))))
        {
            IEnumerable<string> lists = members.GroupBy(member => member.MemberList.Fingerprint)
                .Select(group => string.Create(CultureInfo.InvariantCulture, $"{ClusterFindings.NamesOf(group)}: {group.First().MemberList.Count} members"));
            yield return new Finding(
                FindingLevel.Error,
                FindingCodes.MemberListsDiffer,
                "The members disagree about the members",
                $"They have applied the same entries, but their lists differ ({string.Join("; ", lists)}). The usual cause is a different --max-learners.",
                "Give all members the same --max-learners. Then replace each member whose list differs from that of the leader.");
        }

        IGrouping<int, MemberView>[] limits = [.. members.GroupBy(member => member.MemberList.MaxLearners)];
        if (limits.Length > 1)
        {
            IEnumerable<string> values = limits.Select(group => string.Create(CultureInfo.InvariantCulture, $"{ClusterFindings.NamesOf(group)}: {group.Key}"));
            yield return new Finding(
                FindingLevel.Warning,
                FindingCodes.MaxLearnersDiffer,
                "--max-learners differs",
                $"{string.Join("; ", values)}. A learner above the lowest limit would be added on some members only.",
                "Give all members the same --max-learners before you add a learner.");
        }
    }

    /// <summary>A member that is behind has an older list, so two lists contradict each other only if they hold at the same index.</summary>
    private static bool Contradict(MemberListView left, MemberListView right) =>
        left.Fingerprint != right.Fingerprint && Math.Max(left.FromIndex, right.FromIndex) <= Math.Min(left.ToIndex, right.ToIndex);
}
