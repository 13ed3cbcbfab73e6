using WebEtcd.Dashboard.Pages.Changes;
using WebEtcd.Logic.Diffs;
using WebEtcd.Logic.Formatting;
using WebEtcd.Shared.Errors;
using WebEtcd.Shared.Foundation;
using WebEtcd.Shared.Services;
using WebEtcd.Shared.Values;

namespace WebEtcd.Dashboard.Pages.Overview;

/// <summary>
/// Reads the rows of Recent changes: each key once, with its last change, and each bulk operation or revision with many keys once.
/// While busy keys such as heartbeats are written, the keys that are not busy come first.
/// </summary>
internal sealed class RecentReader(IChangeLogService changes, ValueHistory values)
{
    /// <summary>A revision with more keys is one row.</summary>
    public const int MaxRowsOfRevision = 3;

    private const int MaxRows = 6;

    /// <summary>Enough keys of a revision to tell whether it is one row.</summary>
    private const int KeysPerRow = MaxRowsOfRevision + 1;

    /// <summary>More than the rows that <see cref="ReloadPace"/> calls calm, so that a flood is noticed.</summary>
    private const int ChangesPerRead = 12;

    /// <summary>The search for other keys passes all busy keys, so it is rare.</summary>
    private static readonly TimeSpan SearchInterval = TimeSpan.FromSeconds(1);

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
            if (Group(keys).Length < MaxRows && page.Next is not null)
            {
                keys = FirstOfEachKey([.. keys, .. await ListKeysAsync(query, call)]);
            }

            RecordedChange[][] rows = Group(keys);
            RecordedChange[][] shown = [.. rows.Take(MaxRows)];
            RecordedChange[] singles = [.. shown.Where(row => row.Length == 1).Select(row => row[0])];
            IReadOnlyDictionary<ChangePlace, ChangeDetail> details = await _details.ReadAsync(singles, page.CompactRevision, call);
            return new RecentList(RowsOf(shown, details, page), OmitsBusyKeys: rows.Skip(MaxRows).Any(row => row[0].IsBusy));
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
        if (WallClock.HasPassed(SearchInterval, _searchedAt, now))
        {
            _searchedAt = now;
            return await ListKeysAsync(new ChangesQuery(default, ChangesPerRead) { ExcludesBusyKeys = true }, call);
        }

        _hasSkippedSearch = true;
        IEnumerable<RecordedChange> known = last.Changes.Concat(_others).OrderByDescending(change => change.Place);
        RecordedChange[] others = [.. FirstOfEachKey(known).Where(change => !change.IsBusy)];
        return [.. Group(others).Take(ChangesPerRead).SelectMany(row => row.Take(ChangesPerRead))];
    }

    /// <summary>Reads the last change of enough keys for the rows. Only a bulk operation needs a further read, which skips its other revisions.</summary>
    private async Task<List<RecordedChange>> ListKeysAsync(ChangesQuery query, CallContext call)
    {
        List<RecordedChange> found = [];
        ChangesQuery? next = query with { OnlyNewestOfKeys = true, MaxPerRevision = KeysPerRow, Limit = MaxRows * KeysPerRow };
        for (int reads = 0; next is not null && reads < MaxRows && Group(found).Length < MaxRows; reads++)
        {
            ChangeListPage page = await changes.ListAsync(next, call);
            found.AddRange(page.Changes);
            next = page is { Next: { } place, Changes: [.., var oldest] }
                ? next with { Before = place, ToRevision = RunMark.Of(oldest.Origin)?.Revision ?? 0 }
                : null;
        }

        return found;
    }

    /// <summary>Returns the changes of each row, in the order of their first ones.</summary>
    private static RecordedChange[][] Group(IReadOnlyList<RecordedChange> listed)
    {
        ILookup<long, RecordedChange> byRevision = listed.ToLookup(change => change.Place.Revision);
        return [.. listed.GroupBy(RowOf).Select(row => row.ToArray())];

        object RowOf(RecordedChange change) => RunMark.Of(change.Origin) is { } run ? (run, change.Origin!.User)
            : byRevision[change.Place.Revision].Count() > MaxRowsOfRevision ? change.Place.Revision
            : change.Place;
    }

    /// <summary>Only the last changes are read without a filter, so only a row that lies within them is known in full.</summary>
    private static ChangeGroup GroupOf(RecordedChange[] row, ChangeListPage last)
    {
        RecordedChange newest = row[0];
        var run = RunMark.Of(newest.Origin);
        long revisionBefore = run?.Revision ?? newest.Place.Revision - 1;
        bool IsOfRow(RecordedChange change) => run is null ? change.Place.Revision == newest.Place.Revision : RunMark.Of(change.Origin) == run;
        bool isWhole = (last.Next is null || last.Changes[^1].Place.Revision <= revisionBefore)
            && revisionBefore >= last.CompactRevision
            && last.Changes.Any(IsOfRow);
        return new ChangeGroup(newest.Place.Revision, newest.Origin, isWhole ? [.. last.Changes.Where(IsOfRow)] : row, run) { IsCut = !isWhole };
    }

    private static RecordedChange[] FirstOfEachKey(IEnumerable<RecordedChange> listed) =>
        [.. listed.DistinctBy(change => KeyText.FormatShared(change.Key))];

    private static RecentChange[] RowsOf(RecordedChange[][] shown, IReadOnlyDictionary<ChangePlace, ChangeDetail> details, ChangeListPage last)
    {
        string[] names = [.. shown.Select(row => EdgeSpaces.InName(KeyText.FormatShared(row[0].Key)))];
        return [.. shown.Select((row, i) => new RecentChange(row[0], names[i], KeyParts.Of(names[i], names), Shorten(row[0]))
        {
            Group = row.Length > 1 ? GroupOf(row, last) : null,
        })];

        ChangeDetail? Shorten(RecordedChange change) =>
            details.TryGetValue(change.Place, out ChangeDetail? detail) ? detail with { Brief = detail.Brief?.Shorten() } : null;
    }
}

/// <param name="OmitsBusyKeys">Whether a busy key that the user may read has found no row.</param>
internal sealed record RecentList(IReadOnlyList<RecentChange> Rows, bool OmitsBusyKeys);

/// <summary>The last change of a key.</summary>
/// <param name="Parts">The parts of a long name; empty for a name that fits every row.</param>
/// <param name="Detail">What the row shows of the values; null if the old value is compacted or was not read.</param>
internal sealed record RecentChange(RecordedChange Change, string Name, IReadOnlyList<KeyPart> Parts, ChangeDetail? Detail)
{
    /// <summary>The changes that were read of a bulk operation or a revision, for which the row then stands; null for the row of a key.</summary>
    public ChangeGroup? Group { get; init; }

    /// <summary>Describes a group. The keys that were not read may be anywhere, so such a group has neither a count nor a folder.</summary>
    public string Summary => Group switch
    {
        null => "",
        { IsCut: true } => $"{(Group.Changes.Count > RecentReader.MaxRowsOfRevision ? "many" : "several")} keys, such as {Name}",
        { Run: not null } => Group.Summary,
        _ => Group.Folder.Length > 0 ? $"{Group.Size} in {Group.Folder}" : Group.Size,
    };
}
