using WebEtcd.Dashboard.Navigation;
using WebEtcd.Logic.Runs;
using WebEtcd.Shared.Services;
using WebEtcd.Shared.Values;

namespace WebEtcd.Dashboard.Pages.Diff;

/// <summary>The keys that differ between two revisions, as the plan that leads from the first to the second. The plan is only shown.</summary>
/// <param name="NextCursor">Where the comparison continues; null if it is complete.</param>
internal sealed record RevisionComparison(BulkPlan Plan, string? NextCursor)
{
    /// <summary>Maximum number of keys in one part of a comparison.</summary>
    public const int MaxKeys = 1000;

    /// <exception cref="Shared.Errors.EtcdException">A revision is compacted or in the future, or the user may not read the keys.</exception>
    /// <param name="isMasked">The values of these keys cannot be compared, so they differ if they were written.</param>
    public static async Task<RevisionComparison> ReadAsync(
        IKeyBrowserService browser, EarlierVersions versions, Func<byte[], bool> isMasked, DiffAddress address, CallContext call)
    {
        List<PlannedKey> keys = [];
        byte[]? cursor = PageCursor.Decode(address.Cursor);
        long to = address.To;
        do
        {
            RevisionDiffPage page = await browser.CompareAsync(new RevisionDiffQuery(address.Prefix, address.From, to, cursor, MaxKeys - keys.Count), call);
            keys.AddRange(page.Changes.Select(change => new PlannedKey(change.Key, ChangeOf(change.Kind), change.FromRevision, 0)));
            (cursor, to) = (page.NextCursor, page.To);
        }
        while (cursor is not null && keys.Count < MaxKeys);

        IReadOnlyList<PlannedKey> differing = await versions.LeaveOutEqualAsync(keys, address.From, to, isMasked, call);
        return new RevisionComparison(new BulkPlan(RunKind.Restore, address.From, differing) { RestoredRevision = to }, PageCursor.Encode(cursor));
    }

    private static PlannedChange ChangeOf(KeyChangeKind kind) => kind switch
    {
        KeyChangeKind.Added => PlannedChange.New,
        KeyChangeKind.Removed => PlannedChange.Deleted,
        _ => PlannedChange.Changed,
    };
}
