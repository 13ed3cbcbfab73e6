using WebEtcd.Shared.Protos.Runs;
using WebEtcd.Shared.Services;
using WebEtcd.Shared.Values;

namespace WebEtcd.Logic.Runs;

/// <summary>Turns the comparison of a folder with a backup into a plan.</summary>
internal static class BackupRestorePlanner
{
    public static BulkPlan Plan(ReadOnlySpan<byte> prefix, BackupComparison comparison) =>
        new(RunKind.Restore, comparison.Revision, [.. comparison.Differences.Select(Plan)])
        {
            BackupRevision = comparison.BackupRevision,
            Action = new RunAction { Backup = RunIntents.At(prefix, comparison.BackupRevision) },
        };

    private static PlannedKey Plan(BackupDifference difference) =>
        new(difference.Key, ChangeOf(difference.Action), difference.ModRevision, difference.Saved?.Value.Length ?? 0)
        {
            Value = difference.Saved?.Value,
            Lease = difference.Saved?.Lease,
        };

    private static PlannedChange ChangeOf(RestoreAction action) => action switch
    {
        RestoreAction.Create => PlannedChange.New,
        RestoreAction.Update => PlannedChange.Changed,
        RestoreAction.Delete => PlannedChange.Deleted,
        RestoreAction.LeaseEnded => PlannedChange.LeaseEnded,
        RestoreAction.LockReleased => PlannedChange.LockReleased,
        _ => PlannedChange.Forbidden,
    };
}
