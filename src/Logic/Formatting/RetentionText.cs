using WebEtcd.Shared.Observation;
using WebEtcd.Shared.Values;

namespace WebEtcd.Logic.Formatting;

/// <summary>Says how long a change can be undone. It promises only what holds whichever member leads.</summary>
internal static class RetentionText
{
    private const string UntilCompaction = "You can undo this until the history is compacted.";

    /// <param name="stores">The stores of the members that can lead.</param>
    /// <param name="compactedAge">Age of the revision at which the history begins; null if it is unknown, or nothing is compacted.</param>
    /// <param name="isCopy">The cluster follows another one, which decides what is compacted.</param>
    public static string OfUndo(IReadOnlyList<StoreView> stores, TimeSpan? compactedAge, bool isCopy)
    {
        if (isCopy)
        {
            return "You can undo this until the source compacts its history.";
        }

        if (stores.Count > 0 && stores.All(store => store.RetainedRevisions > 0))
        {
            return $"You can undo this for the next {Units.Plural(stores.Min(store => store.RetainedRevisions), "revision", "revisions")}.";
        }

        // Automatic compaction is off, or a member has another mode, or has never answered.
        if (stores.Count == 0 || stores.Any(store => store.MinRetention == TimeSpan.Zero))
        {
            return UntilCompaction;
        }

        TimeSpan shortest = stores.Min(store => store.MinRetention);
        if (compactedAge is { } age && age < shortest)
        {
            // Automatic compaction never goes that far. Kubernetes does, every five minutes.
            return $"You can undo this only until a client compacts the history again: it now reaches back {Units.Duration(age)}.";
        }

        string extension = stores.All(store => store.KeepsSmallHistory) ? ", and for as long as the history is small" : "";
        return $"Unless a client compacts the history, you can undo this for at least {Units.Duration(shortest)}{extension}.";
    }
}
