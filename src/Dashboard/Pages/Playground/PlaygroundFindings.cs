using WebEtcd.Shared.Findings;
using WebEtcd.Shared.Services;

namespace WebEtcd.Dashboard.Pages.Playground;

/// <summary>Separates the effects of experiments from the real faults of a playground, such as a full disk or a crash.</summary>
internal static class PlaygroundFindings
{
    private static readonly FindingCode[] OfDamage =
    [
        FindingCodes.DataDamaged, FindingCodes.RepairWaits, FindingCodes.JoinWaits, FindingCodes.MemberLostData,
        FindingCodes.MemberRepaired,
    ];

    /// <summary>Whether an experiment explains the finding.</summary>
    public static bool IsPlanned(Finding finding, PlaygroundView playground) =>
        HasCause(finding, playground) is { } hasCause && (hasCause || playground.IsSettling);

    /// <summary>Whether an experiment that causes this finding is in effect; null if no experiment can cause it.</summary>
    private static bool? HasCause(Finding finding, PlaygroundView playground)
    {
        PlaygroundNodeView? node = playground.Nodes.FirstOrDefault(node => node.Name == finding.Subject);
        return finding.Code switch
        {
            var code when code == FindingCodes.MemberUnreachable => node is not null && IsTakenAway(node, playground),
            var code when code == FindingCodes.ConnectionBroken => playground.Cuts.Count > 0,
            var code when code == FindingCodes.LeaderDistant || code == FindingCodes.LeaderPingsLate => playground.SlowLinks.Count > 0,
            var code when code == FindingCodes.DiskSlow => node?.SlowSyncMs > 0,
            var code when code == FindingCodes.WritesSlow || code == FindingCodes.WriteFlood =>
                playground.SlowLinks.Count > 0 || playground.Nodes.Any(other => other.SlowSyncMs > 0),
            var code when code == FindingCodes.SnapshotsRepeat => playground.LaggedNames.Contains(finding.Subject),
            var code when OfDamage.Contains(code) => playground.DamagedNames.Contains(finding.Subject),
            _ => null,
        };
    }

    private static bool IsTakenAway(PlaygroundNodeView node, PlaygroundView playground) => node switch
    {
        { Healing: not null } when playground.DamagedNames.Contains(node.Name) => true,
        { State: PlaygroundNodeState.Stopped } => node.ExitCode is null,
        { State: PlaygroundNodeState.Paused } => true,
        _ => playground.Cuts.Any(cut => cut.From == node.Number || cut.To == node.Number),
    };
}
