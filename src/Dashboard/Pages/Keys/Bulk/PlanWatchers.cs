using WebEtcd.Logic.Runs;
using WebEtcd.Shared.Services;
using WebEtcd.Shared.Values;

namespace WebEtcd.Dashboard.Pages.Keys.Bulk;

/// <summary>The query for the watchers of the keys that a plan writes or deletes.</summary>
/// <param name="Lead">The words before the number of watchers.</param>
internal sealed record PlanWatchers(KeyWatchersQuery Query, string Lead)
{
    /// <summary>Asks for the folders of the keys if these are too many for one query. Returns null if the plan writes nothing.</summary>
    public static PlanWatchers? Of(BulkPlan plan)
    {
        byte[][] targets = [.. plan.Writes.Where(planned => planned.Change != PlannedChange.Unchanged).Select(planned => planned.Key)];
        byte[][] sources = plan.Removes ? [.. plan.Writes.Select(planned => planned.Source).OfType<byte[]>()] : [];
        IEnumerable<byte[]> keys = targets.Concat(sources).Take(KeyWatchersQuery.MaxRanges + 1);
        KeyWatchersQuery ofKeys = new([.. keys.Select(key => WatchedRange.OfKey(key))]);
        if (ofKeys.IsWithinLimits)
        {
            int count = ofKeys.Ranges.Count;
            return count == 0 ? null : new PlanWatchers(ofKeys, count == 1 ? "This key has" : "These keys have");
        }

        WatchedRange[] folders = [.. new[] { targets, sources }.Where(side => side.Length > 0).Select(FolderOf)];
        return new PlanWatchers(new KeyWatchersQuery(folders), folders.Length == 1 ? "Their folder has" : "Their folders have");
    }

    private static WatchedRange FolderOf(byte[][] keys)
    {
        int shared = keys.Min(key => key.AsSpan().CommonPrefixLength(keys[0]));
        return WatchedRange.OfPrefix(KeyFolder.Containing(keys[0].AsSpan(0, shared)));
    }
}
