using System.Globalization;
using WebEtcd.Shared.Findings;
using WebEtcd.Shared.Services;

namespace WebEtcd.Node.Backups.Jobs;

/// <summary>Reports a continuous backup that is behind, has a gap or a damaged file, or fills its disk.</summary>
internal static class ContinuousBackupFindings
{
    /// <summary>Longer than a change of leader, or a short failure of the place, delays the backup.</summary>
    private static readonly TimeSpan ToleratedDelay = TimeSpan.FromSeconds(20);

    private static readonly TimeSpan GapWarningTime = TimeSpan.FromHours(1);
    private static readonly TimeSpan GapAdviceTime = TimeSpan.FromDays(1);

    public static IEnumerable<Finding> Of(ContinuousBackupState state, DateTimeOffset now)
    {
        // A stalled member cannot see that another one saves the changes, and its disk has a finding.
        if (!state.IsMemberStalled && (state.ProblemTime > ToleratedDelay || state.UnsavedTime > ToleratedDelay))
        {
            (string cause, string nextStep) = state switch
            {
                { Problem: { } problem, IsWithoutLeader: true } => (
                    problem.TrimEnd('.') + ".",
                    $"First get this member a leader. If this finding stays, check that {state.Place} can be written and has room."),
                { Problem: { } problem, IsMemberBehind: true } =>
                    (problem, "Ask the leader for the state of the backup, and check the network between it and this member."),
                { Problem: { } problem } =>
                    (problem.TrimEnd('.') + ".", $"Check that {state.Place} can be written and has room. It is retried automatically."),
                { AwaitsFullBackup: true, IsWithoutLeader: true } =>
                    ("This member needs a full backup to go on, and takes none without a leader.", "First get this member a leader."),
                { AwaitsFullBackup: true } =>
                    ("The changes cannot be restored without a full backup.", "Wait for the full backup, which is taken automatically."),
                _ => ("The place accepts the changes more slowly than clients write them.", $"Check the disk or the network of {state.Place}."),
            };
            string title = state.IsMemberBehind ? "The continuous backup may be behind" : "The continuous backup is behind";
            yield return new Finding(FindingLevel.Warning, FindingCodes.ContinuousBackupBehind, title, $"{cause} {state.Loss}", nextStep);
        }

        if (state.DamagedFiles is [{ } damaged, ..] names)
        {
            yield return new Finding(
                state.AwaitsFullBackup ? FindingLevel.Warning : FindingLevel.Advice,
                FindingCodes.ContinuousBackupDamaged,
                "A file of the continuous backup is damaged",
                $"In {state.Place}, {damaged}{(names.Count > 1 ? $" and {names.Count - 1} more" : "")} cannot be used. "
                + (state.AwaitsFullBackup ? "Later changes cannot be restored until a full backup follows." : "The latest state does not depend on that."),
                $"Check the disk of {state.Place} and the programs that write there. 'webetcd snapshot list' with that place shows the covered times.");
        }

        if (state.CheckProblem is { } unreadable)
        {
            yield return new Finding(
                FindingLevel.Warning,
                FindingCodes.ContinuousBackupUnchecked,
                "The continuous backup cannot be checked",
                $"{unreadable.TrimEnd('.')}. A restore may fail in the same way.",
                $"Check that {state.Place} can be read. It is retried automatically.");
        }

        if (state.DeletionProblem is { } refusal)
        {
            yield return new Finding(
                FindingLevel.Warning,
                FindingCodes.ContinuousBackupUndeleted,
                "The continuous backup cannot delete its old files",
                $"{refusal.TrimEnd('.')}. Under constant writes, 43,200 files a day stay, and listings and restores get slower.",
                $"Allow this member to delete files in {state.Place}; in a bucket, that is s3:DeleteObject. It is retried automatically.");
        }

        if (state.Shortage is var (freeBytes, hourlyBytes))
        {
            yield return new Finding(
                FindingLevel.Warning,
                FindingCodes.ContinuousBackupFillsDisk,
                "The continuous backup is filling its disk",
                $"The changes of about the last hour took {hourlyBytes >> 20} MiB, and {state.Place} has {freeBytes >> 20} MiB left.",
                "Enlarge that disk, or keep less: changes are kept from the oldest full backup on (--backup-keep, --backup-schedule). "
                + "A member that is down prunes no full backups, so start or remove it.");
        }

        if (state.LastGap is var (from, to) && (now - to).Duration() is var age && age < GapAdviceTime)
        {
            yield return new Finding(
                age < GapWarningTime ? FindingLevel.Warning : FindingLevel.Advice,
                FindingCodes.ContinuousBackupGap,
                "The continuous backup has a gap",
                $"The states from {TextOf(from)} to {TextOf(to)} UTC cannot be restored: they were compacted before they were saved, or files are missing. "
                + (state.AwaitsFullBackup ? "A full backup follows." : "A full backup has followed."),
                $"Keep history for longer than {state.Place} or this member may be down. 'webetcd snapshot list' with that place shows the covered times.");
        }
    }

    private static string TextOf(DateTimeOffset moment) => moment.UtcDateTime.ToString("yyyy-MM-dd HH:mm:ss", CultureInfo.InvariantCulture);
}
