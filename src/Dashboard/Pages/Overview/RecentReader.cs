using WebEtcd.Dashboard.Pages.Changes;
using WebEtcd.Logic.Diffs;
using WebEtcd.Logic.Formatting;
using WebEtcd.Shared.Errors;
using WebEtcd.Shared.Services;

namespace WebEtcd.Dashboard.Pages.Overview;

/// <summary>Reads the keys of the last changes. Each key is listed once, so that a key that changes often leaves room for others.</summary>
internal sealed class RecentReader(IChangeLogService changes, ValueHistory values)
{
    private const int MaxRows = 6;
    private const int MaxReadChanges = 200;

    private ChangeDetails? _details;
    private long _revision;

    /// <summary>The changes that the last read has found since the read before it.</summary>
    public int NewChanges { get; private set; }

    /// <returns>The last changes, newest first; null if the user may read no key.</returns>
    public async Task<IReadOnlyList<RecentChange>?> ReadAsync(CallContext call)
    {
        NewChanges = 0;
        try
        {
            ChangeListPage page = await changes.ListAsync(new ChangesQuery(default, MaxReadChanges), call);
            NewChanges = _details is null ? 0 : page.Changes.Count(change => change.Place.Revision > _revision);

            // A store that was restored from a backup uses its revisions again.
            _details = _details is null || page.Revision < _revision ? new ChangeDetails(values, format: null) : _details;
            _revision = page.Revision;
            RecordedChange[] newest = [.. page.Changes.DistinctBy(change => KeyText.Format(change.Key.Span)).Take(MaxRows)];
            IReadOnlyDictionary<ChangePlace, ChangeDetail> details = await _details.ReadAsync(newest, page.CompactRevision, call);
            return [.. newest.Select(change => new RecentChange(change, details.GetValueOrDefault(change.Place)))];
        }
        catch (EtcdException error) when (error.Error == EtcdErrors.PermissionDenied)
        {
            return null;
        }
    }
}

/// <summary>The last change of a key.</summary>
/// <param name="Detail">What the row shows of the values; null if the old value is compacted or was not read.</param>
internal sealed record RecentChange(RecordedChange Change, ChangeDetail? Detail);
