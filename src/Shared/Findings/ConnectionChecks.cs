using WebEtcd.Shared.Observation;

namespace WebEtcd.Shared.Findings;

/// <summary>Finds members that both answer this node, but cannot reach each other. Only they could tell, and neither may be asked.</summary>
internal static class ConnectionChecks
{
    /// <summary>After the start of a member, the others need a moment to connect again.</summary>
    private static readonly TimeSpan MinDuration = TimeSpan.FromSeconds(10);

    public static IEnumerable<Finding> Of(ClusterView view)
    {
        var seen = new ClusterEvidence(view);
        string[] pairs =
        [
            .. seen.BrokenLinks
                .Where(broken => seen.AgeOf(broken.Link.Since) >= MinDuration && seen.AgeOf(broken.To.StartedAt) >= MinDuration)
                .Where(broken => !HangChecks.HasHangingDisk(broken.From) && !HangChecks.HasHangingDisk(broken.To))
                .Select(broken => string.Join(" and ", new[] { broken.From.NameOrId(), broken.To.NameOrId() }.Order(StringComparer.Ordinal)))
                .Distinct(),
        ];
        if (pairs.Length > 0)
        {
            yield return new Finding(
                FindingLevel.Warning,
                FindingCodes.ConnectionBroken,
                "Members cannot reach each other",
                $"There is no connection between {string.Join(", or between ", pairs)}. If another member fails, writes may stop.",
                "Check the network and the firewalls between their peer URLs. Their logs say why the connection fails.");
        }
    }
}
