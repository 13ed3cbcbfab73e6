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

    /// <param name="runTime">How long the backup has run. Changes that are older than that were not its delay.</param>
    public static IEnumerable<Finding> Of(ContinuousBackupState state, DateTimeOffset now, TimeSpan runTime)
    {
        // A stalled member cannot see that another one saves the changes, and its disk has a finding.
        if (!state.IsMemberStalled && runTime > ToleratedDelay && (state.ProblemTime > ToleratedDelay || state.UnsavedTime > ToleratedDelay))
        {
            (string cause, string nextStep) = state switch
            {
                { Problem: { } problem, IsWithoutLeader: true } => (
                    problem.TrimEnd('.') + ".",
                    "This member has no leader, so resolve that first. If this finding remains, "
                        + $"check that {state.Place} is writable and has free space."),
                { Problem: { } problem, IsMemberBehind: true } =>
                    (problem, "Check the state of the backup on the leader, and check the network between the leader and this member."),
                { Problem: { } problem } =>
                    (problem.TrimEnd('.') + ".",
                        $"If the error names no remedy, check that this member has access to {state.Place}, and that it is writable and has free space. "
                            + "The backup is retried automatically."),
                { AwaitsFullBackup: true, IsWithoutLeader: true } =>
                    ("The continuous backup needs a full backup before it can continue, and this member cannot take one without a leader.",
                        "This member has no leader, so resolve that first. The full backup is then taken automatically."),
                { AwaitsFullBackup: true } =>
                    ("The changes cannot be restored without a full backup.", "Wait for the full backup, which is taken automatically."),
                { IsStandby: true } =>
                    ("This member does not save the changes itself, and does not know the cause.",
                        "Check the state of the backup on the member that saves them."),
                _ => (
                    "The backup location accepts changes more slowly than clients write them.",
                    $"Check the disk or the network of {state.Place}."),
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
                + (state.AwaitsFullBackup ? "Later changes cannot be restored until the next full backup." : "The latest state does not "
                    + "depend on the damaged files."),
                $"Check the disk of {state.Place} and any other programs that write there. "
                    + "Run 'webetcd snapshot list' on that location to see which times can be restored.");
        }

        if (state.CheckProblem is { } unreadable)
        {
            yield return new Finding(
                FindingLevel.Warning,
                FindingCodes.ContinuousBackupUnchecked,
                "The continuous backup cannot be checked",
                $"{unreadable.TrimEnd('.')}. A restore may fail in the same way.",
                $"Check that {state.Place} is readable. The verification is retried automatically.");
        }

        if (state.DeletionProblem is { } refusal)
        {
            yield return new Finding(
                FindingLevel.Warning,
                FindingCodes.ContinuousBackupUndeleted,
                "The continuous backup cannot delete its old files",
                $"{refusal.TrimEnd('.')}. Under constant writes, 43,200 files accumulate per day, which slows down listings and restores.",
                $"Give this member permission to delete files in {state.Place}. For a bucket, that is s3:DeleteObject. "
                    + "The deletion is retried automatically.");
        }

        if (state.Shortage is var (freeBytes, hourlyBytes))
        {
            yield return new Finding(
                FindingLevel.Warning,
                FindingCodes.ContinuousBackupFillsDisk,
                "The continuous backup is filling its disk",
                $"The changes of about the last hour took {hourlyBytes >> 20} MiB, and {state.Place} has {freeBytes >> 20} MiB left.",
                "Enlarge that disk, or shorten the retention with --backup-keep or --backup-schedule: "
                    + "changes are kept back to the oldest full backup. A member that is down does not delete its old full backups, "
                    + "so start it or remove it.");
        }

        if (state.LastGap is var (from, to) && (now - to).Duration() is var age && age < GapAdviceTime)
        {
            yield return new Finding(
                age < GapWarningTime ? FindingLevel.Warning : FindingLevel.Advice,
                FindingCodes.ContinuousBackupGap,
                "The continuous backup has a gap",
                $"The states from {TextOf(from)} to {TextOf(to)} UTC cannot be restored: they were compacted before they were saved, or files are missing. "
                + (state.AwaitsFullBackup ? "A new full backup will be taken." : "A new full backup has been taken since."),
                $"Retain history for longer than the longest expected outage of {state.Place} or this member. "
                    + "Run 'webetcd snapshot list' on that location to see which times can be restored.");
        }
    }

    private static string TextOf(DateTimeOffset moment) => moment.UtcDateTime.ToString("yyyy-MM-dd HH:mm:ss", CultureInfo.InvariantCulture);
}
