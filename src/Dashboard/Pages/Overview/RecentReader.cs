using WebEtcd.Dashboard.Pages.Changes;
using WebEtcd.Logic.Diffs;
using WebEtcd.Logic.Formatting;
using WebEtcd.Shared.Errors;
using WebEtcd.Shared.Foundation;
using WebEtcd.Shared.Services;

namespace WebEtcd.Dashboard.Pages.Overview;

/// <summary>
/// Reads the rows of Recent changes: each key once, with its last change. While busy keys such as heartbeats are written, the keys that
/// are not busy come first.
/// </summary>
internal sealed class RecentReader(IChangeLogService changes, ValueHistory values)
{
    private const int MaxRows = 6;

    /// <summary>More than the rows that <see cref="ReloadPace"/> calls calm, so that a flood is noticed.</summary>
    private const int ChangesPerRead = 12;

    /// <summary>The search for other keys passes all busy keys, so it is rare, and does not go far back.</summary>
    private static readonly TimeSpan SearchInterval = TimeSpan.FromSeconds(1);

    private static readonly TimeSpan SearchPeriod = TimeSpan.FromMinutes(10);

    private ChangeDetails? _details;
    private long _revision;
    private IReadOnlyList<RecordedChange> _others = [];
    private DateTimeOffset _searchedAt;
    private bool _hasSkippedSearch;

    /// <summary>The changes that the last read has found since the read before it.</summary>
    public int NewChanges { get; private set; }

    /// <summary>Whether the rows may lack a change although the store has not changed since the last read.</summary>
    public bool IsSearchDue(DateTimeOffset now) => _hasSkippedSearch && WallClock.HasPassed(SearchInterval, _searchedAt, now);

    /// <returns>Null if the user may read no key.</returns>
    public async Task<RecentList?> ReadAsync(DateTimeOffset now, CallContext call)
    {
        (NewChanges, _hasSkippedSearch) = (0, false);
        try
        {
            ChangesQuery query = new(default, ChangesPerRead) { DetectsBusyKeys = true };
            ChangeListPage page = await changes.ListAsync(query, call);
            NewChanges = _details is null ? 0 : page.Changes.Count(change => change.Place.Revision > _revision);

            // A store that was restored from a backup uses its revisions again.
            if (_details is null || page.Revision < _revision)
            {
                (_details, _others) = (new ChangeDetails(values, format: null), []);
            }

            _revision = page.Revision;
            _others = page.Changes.Any(change => change.IsBusy) ? await ReadOthersAsync(page, now, call) : [];
            RecordedChange[] keys = FirstOfEachKey([.. _others, .. page.Changes]);
            if (keys.Length < MaxRows && page.Next is not null)
            {
                ChangeListPage more = await changes.ListAsync(query with { OnlyNewestOfKeys = true }, call);
                keys = FirstOfEachKey([.. keys, .. more.Changes]);
            }

            RecordedChange[] shown = [.. keys.Take(MaxRows)];
            IReadOnlyDictionary<ChangePlace, ChangeDetail> details = await _details.ReadAsync(shown, page.CompactRevision, call);
            return new RecentList(RowsOf(shown, details), OmitsBusyKeys: keys.Skip(MaxRows).Any(change => change.IsBusy));
        }
        catch (EtcdException error) when (error.Error == EtcdErrors.PermissionDenied)
        {
            _others = [];
            return null;
        }
    }

    /// <summary>Returns the newest changes of keys that are not busy. Between two searches, the last changes update the result.</summary>
    private async Task<IReadOnlyList<RecordedChange>> ReadOthersAsync(ChangeListPage last, DateTimeOffset now, CallContext call)
    {
        if (changes.OriginOf(last.Revision) is not { } newest)
        {
            return [];
        }

        long sinceMs = (newest.Time - SearchPeriod).ToUnixTimeMilliseconds();
        if (WallClock.HasPassed(SearchInterval, _searchedAt, now))
        {
            _searchedAt = now;
            ChangesQuery query = new(default, ChangesPerRead) { ExcludesBusyKeys = true, OnlyNewestOfKeys = true, SinceMs = sinceMs };
            return (await changes.ListAsync(query, call)).Changes;
        }

        _hasSkippedSearch = true;
        IEnumerable<RecordedChange> known = last.Changes.Where(change => change.Origin?.TimeMs >= sinceMs).Concat(_others);
        return [.. FirstOfEachKey(known.OrderByDescending(change => change.Place)).Where(change => !change.IsBusy).Take(ChangesPerRead)];
    }

    private static RecordedChange[] FirstOfEachKey(IEnumerable<RecordedChange> listed) =>
        [.. listed.DistinctBy(change => KeyText.FormatShared(change.Key))];

    private static RecentChange[] RowsOf(RecordedChange[] shown, IReadOnlyDictionary<ChangePlace, ChangeDetail> details)
    {
        string[] names = [.. shown.Select(change => EdgeSpaces.InName(KeyText.FormatShared(change.Key)))];
        return [.. shown.Select((change, i) => new RecentChange(change, names[i], KeyParts.Of(names[i], names), Shorten(change)))];

        ChangeDetail? Shorten(RecordedChange change) =>
            details.TryGetValue(change.Place, out ChangeDetail? detail) ? detail with { Brief = detail.Brief?.Shorten() } : null;
    }
}

/// <param name="OmitsBusyKeys">Whether a busy key that the user may read has found no row.</param>
internal sealed record RecentList(IReadOnlyList<RecentChange> Rows, bool OmitsBusyKeys);

/// <summary>The last change of a key.</summary>
/// <param name="Parts">The parts of a long name; empty for a name that fits every row.</param>
/// <param name="Detail">What the row shows of the values; null if the old value is compacted or was not read.</param>
internal sealed record RecentChange(RecordedChange Change, string Name, IReadOnlyList<KeyPart> Parts, ChangeDetail? Detail);
