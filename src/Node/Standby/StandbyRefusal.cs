using WebEtcd.Shared.Findings;

namespace WebEtcd.Node.Standby;

/// <summary>
/// Why a cluster cannot become a standby of its source. Other members get the leader's problem as one text, so it includes the next step.
/// </summary>
internal static class StandbyRefusal
{
    private const string Separator = " What to do: ";

    public static string OfSameClusterId(string source, bool hasKeys) => $"{source} has the same cluster ID as this cluster.{Separator}"
        + "If that is this cluster itself, set --follow to the client URLs of the source, or remove the flag. "
        + RecoverySteps.StartStandbyAgain(hasKeys, "start them with a different --initial-cluster-token");

    public static string OfOtherHistory(string source, bool hasKeys) =>
        $"This cluster has {(hasKeys ? "keys" : "revisions")} that {source} does not have.{Separator}"
        + RecoverySteps.StartStandbyAgain(hasKeys, "start them again");

    /// <summary>The next step is null for any other problem.</summary>
    public static (string Cause, string? NextStep) Split(string problem) =>
        problem.Split(Separator, 2) is [{ } cause, { } nextStep] ? (cause, nextStep) : (problem, null);
}
