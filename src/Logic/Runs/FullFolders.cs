using WebEtcd.Logic.Formatting;
using WebEtcd.Shared.Protos.Limits;
using WebEtcd.Shared.Services;
using WebEtcd.Shared.Values;

namespace WebEtcd.Logic.Runs;

/// <summary>Predicts whether the size limit of a folder will refuse a step of a run.</summary>
internal static class FullFolders
{
    /// <summary>Names the first folder that a step would make grow beyond its limit, and the remedy; null for none.</summary>
    public static string? Describe(BulkPlan plan, IEnumerable<PlannedKey[]> steps, RunLimits limits)
    {
        // Only a step that adds bytes can be refused, so only such a step sets the peak.
        Dictionary<LimitRow, (long Bytes, long Peak)> folders = [];
        foreach (PlannedKey[] step in steps)
        {
            foreach ((LimitRow limit, (long before, long added)) in GrowthOf(plan, step, limits))
            {
                (long bytes, long peak) = folders.GetValueOrDefault(limit, (before, 0));
                folders[limit] = (bytes + added, added > 0 ? Math.Max(peak, bytes + added) : peak);
            }
        }

        return folders.Where(folder => folder.Value.Peak > folder.Key.MaxBytes)
            .Select(folder => $"The folder {KeyText.Format(folder.Key.Folder.Span)} is limited to {Units.Bytes(folder.Key.MaxBytes)}, "
                + $"and would have {Units.Bytes(folder.Value.Peak)}"
                + (folder.Value.Bytes > folder.Key.MaxBytes
                    ? ". Write fewer keys, or raise the limit."
                    : " before later steps free space. Delete or shrink keys first, or raise the limit."))
            .FirstOrDefault();
    }

    private static Dictionary<LimitRow, (long Before, long Added)> GrowthOf(BulkPlan plan, PlannedKey[] step, RunLimits limits)
    {
        Dictionary<LimitRow, (long Before, long Added)> folders = [];
        foreach (PlannedKey key in step)
        {
            if (key.Change != PlannedChange.Unchanged)
            {
                Count(key.Key, exists: key.ModRevision > 0, key.IsPut ? key.ValueBytes : null);
            }

            if (plan.Removes && key.Source is { } source)
            {
                Count(source, exists: true, newValueBytes: null);
            }
        }

        return folders;

        void Count(byte[] name, bool exists, int? newValueBytes)
        {
            long overhead = limits.KeyOverheadBytes + name.Length;
            foreach ((LimitRow limit, long liveBytes) in limits.SizesOf(name))
            {
                long added = (overhead + newValueBytes ?? 0) - (exists ? overhead + limits.ValueBytesOf(name) : 0);
                folders[limit] = (liveBytes, folders.GetValueOrDefault(limit).Added + added);
            }
        }
    }
}
