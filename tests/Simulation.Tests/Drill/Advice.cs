using WebEtcd.Shared.Findings;
using WebEtcd.Simulation.Tests.Joining;

namespace WebEtcd.Simulation.Tests.Drill;

/// <summary>A next step that the product gives for a pod, as an operator in a hurry reads it.</summary>
internal sealed record Advice(string Text)
{
    public bool AsksToCompare => Says(RecoverySteps.Doctor) || AsksForDirectory;

    public bool AsksForDirectory => Says("webetcd doctor --data-dir");

    /// <summary>Whether it gives up the pod's data without a comparison.</summary>
    public bool Discards => !AsksToCompare
        && (Says("empty data directory") || Says("move the 'member' folder out of") || Says("data aside") || Says("you can delete"));

    /// <summary>The findings about a pod, why its process waits, and the message with which that process has just ended.</summary>
    public static IEnumerable<Advice> Of(DrillWorld world, DrillChecks checks, Pod pod)
    {
        IEnumerable<Finding> findings = world.Production.SelectMany(other =>
            world.FindingsOf(other).Where(finding => string.IsNullOrEmpty(finding.Subject) ? other == pod : finding.Subject == pod.Name));
        string?[] messages = [(pod.Host.Applicant as ApplicantProcess)?.Reason?.NextStep, world.ExitMessageOf(pod)];

        // NeedsQuorum advises running doctor only if the quorum is lost, so it is ignored while the cluster has a quorum.
        bool hasQuorum = world.Production.Count(checks.IsServingProduction) > 1;
        return findings.Select(finding => finding.NextStep).Concat(messages.OfType<string>())
            .Select(text => new Advice(hasQuorum ? text.Replace(RecoverySteps.NeedsQuorum, "", StringComparison.Ordinal) : text));
    }

    private bool Says(string words) => Text.Contains(words, StringComparison.Ordinal);
}
