using WebEtcd.Logic.Formatting;
using WebEtcd.Shared.Protos.Limits;
using WebEtcd.Shared.Services;
using WebEtcd.Shared.Values;

namespace WebEtcd.Logic.Runs;

/// <summary>The limit that ends a step before the last key of its run.</summary>
public enum StepLimit
{
    None,

    /// <summary>The bytes or the keys of one request.</summary>
    Request,

    /// <summary>The writes a second of a folder.</summary>
    Rate,

    /// <summary>The message in which a watcher gets the events of one revision.</summary>
    Events,

    /// <summary>The request that another cluster accepts.</summary>
    OtherCluster,
}

/// <summary>The size of a step, and why it is not larger.</summary>
/// <param name="Folder">The folder whose rate ends the step; null for other limits.</param>
internal readonly record struct StepSize(int Keys, StepLimit Limit, LimitRow? Folder = null);

/// <summary>How a run would be divided now, for its dry run.</summary>
/// <param name="Limit">The first limit that the whole run exceeds.</param>
/// <param name="Detail">The reason in words; null if no limit is exceeded.</param>
public sealed record StepForecast(int Count, StepLimit Limit, string? Detail)
{
    /// <summary>Why a folder's size limit would refuse the run; null if it would not.</summary>
    public string? FullFolder { get; init; }
}

/// <summary>The rule that divides the writes of a plan into transactions. A plan within all limits is one revision.</summary>
internal static class RunSteps
{
    /// <summary>gRPC clients accept 4 MiB by default. The rest is for the header of the response.</summary>
    public const long MaxEventBytes = (4 * 1024 * 1024) - 1024;

    // The steps of a larger run are small, so that the writes of clients need not wait for them.
    private const int StepKeys = 500;
    private const int StepBytes = 512 * 1024;

    // Enough for the largest plan, at 8 bytes for each key.
    private const int MaxIntentBytes = 1024 * 1024;

    // Upper bounds of what the encoding adds: to a request, to a key with its comparison and its write, and to the source of a copy.
    private const int RequestOverhead = 1024;
    private const int KeyOverhead = 56;
    private const int SourceOverhead = 28;

    // An upper bound of what an event adds to a key and its value, and again to the previous ones: revisions, version, lease and lengths.
    private const int RecordOverhead = 64;

    /// <summary>The bytes of a first step that may describe the run.</summary>
    public static long IntentBytes(IEnumerable<PlannedKey> step, BulkPlan plan, RunLimits limits) =>
        Math.Min(MaxIntentBytes, limits.RequestBytes - RequestOverhead - step.Sum(key => RequestBytesOf(key, plan)));

    /// <summary>The writes in the order of their run. A key that <see cref="PlannedKey.Needs"/> another one follows it.</summary>
    public static PlannedKey[] Order(BulkPlan plan)
    {
        var followers = plan.Writes.Where(key => key.Needs is not null).ToDictionary(key => key.Needs!);
        List<PlannedKey> ordered = new(plan.Writes.Count);

        // Deletions come last, so that a run which is cut short has rather too many keys than too few.
        foreach (PlannedKey key in plan.Writes.Where(key => key.Needs is null).OrderBy(key => key.Change == PlannedChange.Deleted))
        {
            ordered.Add(key);
            if (followers.TryGetValue(key.Key, out PlannedKey? follower))
            {
                ordered.Add(follower);
            }
        }

        return [.. ordered];
    }

    /// <summary>Counts the keys of the step that begins at <paramref name="start"/>. Limits can change, so ask before each step.</summary>
    public static int Next(BulkPlan plan, PlannedKey[] ordered, int start, RunLimits limits) =>
        start == 0 && Fill(plan, ordered, limits, isWhole: true).Limit == StepLimit.None
            ? ordered.Length
            : Fill(plan, ordered.AsSpan(start), limits, isWhole: false).Keys;

    public static StepForecast Forecast(BulkPlan plan, RunLimits limits)
    {
        PlannedKey[] ordered = Order(plan);
        List<PlannedKey[]> steps = Split(plan, ordered, limits);
        StepSize whole = Fill(plan, ordered, limits, isWhole: true);
        StepLimit limit = limits.IsOtherCluster && whole.Limit == StepLimit.Request ? StepLimit.OtherCluster : whole.Limit;
        string? detail = limit == StepLimit.None ? null : Explain(limit, whole.Folder);
        string? full = FullFolders.Describe(plan, steps, limits);
        detail = full is null ? detail : $"{full} Otherwise the writes are refused. {detail}".TrimEnd();
        if (Array.Find(ordered, key => EventBytesOf(key, plan, limits) > MaxEventBytes) is not { } large)
        {
            return new StepForecast(steps.Count, limit, detail) { FullFolder = full };
        }

        string warning = $"With its previous value, the change of {KeyText.Format(large.Key)} alone is larger than 4 MiB. "
            + "It ends a watcher whose client accepts no more than that.";
        return new StepForecast(steps.Count, detail is null ? StepLimit.Events : limit, $"{detail} {warning}".TrimStart()) { FullFolder = full };
    }

    /// <summary>Says why a folder's size limit would end the run halfway; null if it would not. A single step is refused as a whole.</summary>
    public static string? FindFullFolder(BulkPlan plan, RunLimits limits) =>
        Split(plan, Order(plan), limits) is { Count: > 1 } steps ? FullFolders.Describe(plan, steps, limits) : null;

    private static List<PlannedKey[]> Split(BulkPlan plan, PlannedKey[] ordered, RunLimits limits)
    {
        List<PlannedKey[]> steps = [];
        for (int start = 0; start < ordered.Length; start += steps[^1].Length)
        {
            steps.Add(ordered[start..(start + Next(plan, ordered, start, limits))]);
        }

        return steps;
    }

    /// <summary>
    /// Takes keys until the next one would exceed a limit. A step has at least one key, with the key that needs it, whatever their size.
    /// </summary>
    /// <param name="isWhole">The step is to be the whole run, so it may use each limit in full.</param>
    private static StepSize Fill(BulkPlan plan, ReadOnlySpan<PlannedKey> keys, RunLimits limits, bool isWhole)
    {
        int mostKeys = isWhole ? limits.RequestKeys : Math.Min(StepKeys, limits.RequestKeys);
        long mostBytes = isWhole ? limits.RequestBytes - RequestOverhead : Math.Min(StepBytes, limits.RequestBytes / 2);
        Dictionary<LimitRow, int> puts = [];
        long requestBytes = 0;
        long eventBytes = 0;
        int taken = 0;
        for (int i = 0; i < keys.Length; i++)
        {
            PlannedKey key = keys[i];
            taken = key.Needs is null ? i : taken;
            foreach (LimitRow folder in key.IsPut ? limits.RatesOf(key.Key) : [])
            {
                puts[folder] = puts.GetValueOrDefault(folder) + 1;

                // A folder takes the writes of one second at once. One of several steps leaves half of them to its programs.
                if (taken > 0 && puts[folder] > Math.Max(1, folder.MaxWritesPerSecond / (isWhole ? 1 : 2)))
                {
                    return new StepSize(taken, StepLimit.Rate, folder);
                }
            }

            requestBytes += RequestBytesOf(key, plan);
            if (taken > 0 && (i >= mostKeys || requestBytes > mostBytes))
            {
                return new StepSize(taken, StepLimit.Request);
            }

            eventBytes += EventBytesOf(key, plan, limits);
            if (taken > 0 && eventBytes > MaxEventBytes)
            {
                return new StepSize(taken, StepLimit.Events);
            }
        }

        return new StepSize(keys.Length, StepLimit.None);
    }

    private static long RequestBytesOf(PlannedKey key, BulkPlan plan)
    {
        long sourceBytes = key.Source is { } source ? SourceOverhead + (source.Length * (plan.Removes ? 2L : 1)) : 0;
        return KeyOverhead + (2L * key.Key.Length) + key.ValueBytes + sourceBytes;
    }

    /// <summary>What a watcher of all keys gets for this key if it asks for previous values.</summary>
    private static long EventBytesOf(PlannedKey key, BulkPlan plan, RunLimits limits)
    {
        long EventOf(byte[] name, int valueBytes, bool exists) =>
            RecordOverhead + name.Length + valueBytes + (exists ? RecordOverhead + name.Length + limits.ValueBytesOf(name) : 0L);

        long bytes = key.Change == PlannedChange.Unchanged ? 0 : EventOf(key.Key, key.IsPut ? key.ValueBytes : 0, key.ModRevision > 0);
        return bytes + (plan.Removes && key.Source is { } source ? EventOf(source, 0, exists: true) : 0);
    }

    private static string Explain(StepLimit limit, LimitRow? folder)
    {
        const string Steps = "The operation takes several steps, so programs can see a part of it.";
        return limit switch
        {
            StepLimit.Rate => $"The folder {KeyText.Format(folder!.Folder.Span)} is limited to "
                + $"{Units.Plural(folder.MaxWritesPerSecond, "write", "writes")} per second. {Steps}",
            StepLimit.Events => $"With the previous values, these changes exceed the 4 MiB that a watcher accepts by default. {Steps}",
            StepLimit.OtherCluster => "The writes go to another cluster and take several steps, so programs can see a part of them. "
                + "If this node stops meanwhile, nothing shows that the operation is unfinished.",
            _ => $"This is too much for one request. {Steps}",
        };
    }
}
