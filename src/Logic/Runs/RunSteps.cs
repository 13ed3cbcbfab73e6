using WebEtcd.Shared.Services;

namespace WebEtcd.Logic.Runs;

/// <summary>Divides the writes of a plan into transactions. A plan that fits into one request is one transaction, and so one revision.</summary>
internal static class RunSteps
{
    // The steps of a larger run are small, so that the writes of clients need not wait for them.
    private const int StepKeys = 500;
    private const int StepBytes = 512 * 1024;

    // Enough for the largest plan, at 8 bytes for each key.
    private const int MaxIntentBytes = 1024 * 1024;

    // Upper bounds of what the encoding adds: to a request, to a key with its comparison and its write, and to the source of a copy.
    private const int RequestOverhead = 1024;
    private const int KeyOverhead = 56;
    private const int SourceOverhead = 28;

    /// <summary>The bytes of a first step that may describe the run.</summary>
    public static long IntentBytes(List<PlannedKey> step, BulkPlan plan, RunLimits limits) =>
        Math.Min(MaxIntentBytes, limits.RequestBytes - RequestOverhead - step.Sum(key => BytesOf(key, plan)));

    public static bool IsOneRevision(BulkPlan plan, RunLimits limits) =>
        plan.Writes.Count <= 1
        || (plan.Writes.Count <= limits.RequestKeys && plan.Writes.Sum(key => BytesOf(key, plan)) + RequestOverhead <= limits.RequestBytes);

    /// <summary>A key that <see cref="PlannedKey.Needs"/> another one follows it in the same step.</summary>
    public static List<List<PlannedKey>> Of(BulkPlan plan, RunLimits limits)
    {
        bool isWhole = IsOneRevision(plan, limits);
        int mostKeys = Math.Min(StepKeys, limits.RequestKeys);
        long mostBytes = Math.Min(StepBytes, limits.RequestBytes / 2);
        var followers = plan.Writes.Where(key => key.Needs is not null).ToDictionary(key => key.Needs!);
        List<List<PlannedKey>> steps = [[]];
        long stepBytes = 0;

        // Deletions come last, so that a run which is cut short has rather too many keys than too few.
        foreach (PlannedKey key in plan.Writes.Where(key => key.Needs is null).OrderBy(key => key.Change == PlannedChange.Deleted))
        {
            PlannedKey[] together = followers.TryGetValue(key.Key, out PlannedKey? follower) ? [key, follower] : [key];
            long bytes = together.Sum(one => BytesOf(one, plan));
            if (!isWhole && steps[^1].Count > 0 && (steps[^1].Count + together.Length > mostKeys || stepBytes + bytes > mostBytes))
            {
                steps.Add([]);
                stepBytes = 0;
            }

            steps[^1].AddRange(together);
            stepBytes += bytes;
        }

        return steps;
    }

    private static long BytesOf(PlannedKey key, BulkPlan plan) =>
        KeyOverhead + (2L * key.Key.Length) + key.ValueBytes + (key.Source is { } source ? SourceOverhead + (source.Length * (plan.Removes ? 2L : 1)) : 0);
}
