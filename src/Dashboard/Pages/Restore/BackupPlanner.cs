using Google.Protobuf;
using WebEtcd.Dashboard.Calls;
using WebEtcd.Dashboard.Controls;
using WebEtcd.Dashboard.Pages.Keys.Bulk;
using WebEtcd.Shared.Services;

namespace WebEtcd.Dashboard.Pages.Restore;

/// <summary>Turns the comparison of a folder with a backup into a plan. Values of the backup reach the page only through <see cref="Masks"/>.</summary>
/// <param name="keys">Reads the current values, with their secrets hidden.</param>
internal sealed class BackupPlanner(IKeyValueService keys, Masks masks)
{
    private const long MaxBriefedBytes = 4 * 1024 * 1024;

    public async Task<BulkPlan> PlanAsync(BackupComparison comparison, CallContext call)
    {
        ValueHistory history = new(keys);
        List<PlannedKey> plannedKeys = [];
        long briefedBytes = 0;
        foreach (BackupDifference difference in comparison.Differences)
        {
            PlannedKey planned = new(difference.Key, ChangeOf(difference.Action), difference.ModRevision, difference.Saved?.Value.Length ?? 0)
            {
                Value = difference.Saved?.Value,
                Lease = difference.Saved?.Lease,
            };
            bool isWritten = difference.Saved is not null || difference.Action == RestoreAction.Delete;
            if (isWritten && plannedKeys.Count < RestorePlanner.MaxBriefs && briefedBytes < MaxBriefedBytes)
            {
                ByteString? current = difference.ModRevision > 0 ? await history.ReadAsync(difference.Key, comparison.Revision, call) : null;
                planned = planned with { Brief = DiffBrief.Of(current, masks.Of(difference.Saved)?.Value) };
                briefedBytes += planned.ValueBytes + (current?.Length ?? 0);
            }

            plannedKeys.Add(planned);
        }

        return new BulkPlan(comparison.Revision, plannedKeys) { BackupRevision = comparison.BackupRevision };
    }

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
