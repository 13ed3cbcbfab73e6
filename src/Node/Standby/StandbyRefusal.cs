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

    public static string OfFencedSource(string source) =>
        $"{source} is fenced: another cluster has taken over from it, so its data may be outdated.{Separator}"
        + "Choose one of three ways. (1) Set --follow to the cluster that took over. "
        + "(2) If that cluster is lost, restore its backups, and remove --follow. "
        + "(3) To go back to the data from before the takeover, run 'etcdctl alarm disarm' against the source, "
        + "but only after the cluster that took over is stopped for good.";

    /// <summary>The next step is null for any other problem.</summary>
    public static (string Cause, string? NextStep) Split(string problem) =>
        problem.Split(Separator, 2) is [{ } cause, { } nextStep] ? (cause, nextStep) : (problem, null);
}
