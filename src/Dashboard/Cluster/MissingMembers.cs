using WebEtcd.Shared.Findings;

namespace WebEtcd.Dashboard.Cluster;

/// <summary>What the browser has found out about the members that a node without a quorum cannot reach.</summary>
/// <param name="Ready">Names of the members that serve clients, so they have a quorum.</param>
/// <param name="Alive">Names of the members that answer, but are not ready.</param>
internal sealed record MissingMembers(IReadOnlyList<string> Ready, IReadOnlyList<string> Alive)
{
    private const string Repair = "repair the network between this node and the other members.";

    /// <summary>
    /// Corrects the finding about a lost quorum, which has only the view of this node. It keeps its last resort only if no missing member answers the browser:
    /// a new cluster beside a living one would split the data.
    /// </summary>
    /// <param name="missing">Null until the browser has asked.</param>
    public static Finding Correct(Finding finding, MissingMembers? missing) => (finding.Code == FindingCodes.NoQuorum, missing) switch
    {
        (false, _) => finding,
        (_, null or { Ready.Count: 0 }) when finding.HasRunningMembers => finding,
        (_, null) => finding with { NextStep = $"Start the members that are stopped, or {Repair}" },
        (_, { Ready.Count: > 0 }) => finding with
        {
            Title = "This node is cut off",
            IsCutOff = true,
            Cause = $"The cluster works: your browser reaches {string.Join(", ", missing.Ready)}. This node has no quorum, so its clients wait. {finding.Cause}",
            FirstStep = $"Continue on {missing.Ready[0]}.",
            NextStep = $"Continue on {missing.Ready[0]}{(finding.HasRunningMembers ? $". {finding.NextStep}" : $", and {Repair}")}",
        },
        (_, { Alive.Count: > 0 }) => finding with
        {
            // The whole text is one step.
            FirstStep = null,
            NextStep = $"Your browser reaches {string.Join(", ", missing.Alive)}, so {Repair}",
        },
        _ => finding,
    };
}
