using WebEtcd.Dashboard.Navigation;
using WebEtcd.Dashboard.Streams;
using WebEtcd.Logic.Formatting;
using WebEtcd.Shared.Errors;
using WebEtcd.Shared.Services;
using WebEtcd.Shared.Values;

namespace WebEtcd.Dashboard.Pages.Keys.Browse;

/// <summary>
/// The rows of a folder, all from the same revision. <see cref="OpenAsync"/> reads the first rows, so that the page appears quickly. The page then calls
/// <see cref="LoadMoreAsync"/> until the folder is complete.
/// </summary>
public sealed class FolderListing(IKeyBrowserService browser, TimeProvider time)
{
    /// <summary>Rows of the first read. A browser without a live connection gets this many on each page.</summary>
    public const int FirstRows = 500;

    /// <summary>Maximum number of rows in memory. The rest is on the next page.</summary>
    public const int MaxRows = 100_000;

    private const int RowsPerRequest = 1000;
    private const int RowsPerBatch = 5000;
    private const int MaxCheckedChanges = 500;

    // The revision may be compacted while its rows are read. Then the listing starts again at a newer revision.
    private const int MaxAttempts = 5;

    // A filter may match few keys in a large folder: the first read ends after this time, even without a full page.
    private static readonly TimeSpan MaxWait = TimeSpan.FromMilliseconds(120);

    // A check looks at every key of a long folder.
    private static readonly TimeSpan MinCheckInterval = TimeSpan.FromSeconds(3);

    private readonly RefreshTiming _timing = new(time);
    private readonly RefreshTiming _checkTiming = new(time);

    // The keys that the user has saved, as they were before. They are sorted by that.
    private readonly Dictionary<string, FolderEntry> _places = new(StringComparer.Ordinal);
    private long _checkedRevision;
    private long _checkedAt;
    private List<FolderEntry>? _entries;
    private KeysAddress? _address;

    /// <summary>The rows in the sort order of the address; null before the first response and after an error.</summary>
    public IReadOnlyList<FolderEntry>? Rows { get; private set; }

    /// <summary>Start of the next page; null when all rows are read.</summary>
    public string? NextCursor { get; private set; }

    public long Revision { get; private set; }

    public EtcdError? Error { get; private set; }

    /// <summary>Whether there are more rows to read with <see cref="LoadMoreAsync"/>.</summary>
    public bool IsPartial => NextCursor is not null && _entries is { Count: < MaxRows };

    /// <summary>Whether the folder is read again after every change of the store; false if the last read was too slow for that.</summary>
    public bool FollowsChanges { get; private set; } = true;

    /// <summary>Whether the rows must keep their positions. It is asked when a read ends.</summary>
    public Func<bool> HoldsRows { get; init; } = static () => false;

    /// <summary>Whether keys of the folder have changed since they were read. Only known for a folder that does not follow changes.</summary>
    public bool HasChanged { get; private set; }

    /// <summary>Whether to look for changes with <see cref="CheckAsync"/>.</summary>
    public bool IsCheckDue => !FollowsChanges && !HasChanged && Error is null && !IsPastRevision && _checkTiming.HasRested && time.GetElapsedTime(_checkedAt) >= MinCheckInterval;

    /// <summary>Whether to read the folder again: it follows changes, and the last read is long enough ago.</summary>
    public bool IsDue => FollowsChanges && !IsPartial && _timing.HasRested;

    /// <summary>Reads the first rows.</summary>
    public Task OpenAsync(KeysAddress address, CallContext call) => ListAsync(address, FirstRows, MaxWait, call);

    /// <summary>Reads all rows again. The old rows stay until the new rows are complete.</summary>
    public Task RepeatAsync(CallContext call) => ListAsync(_address!, MaxRows, Timeout.InfiniteTimeSpan, call);

    /// <summary>Reads the next rows, or all rows again if the revision has been compacted meanwhile.</summary>
    public async Task LoadMoreAsync(CallContext call)
    {
        long startedAt = time.GetTimestamp();
        List<FolderEntry> entries = _entries!;
        try
        {
            ReadPosition position = await FillAsync(_address!, entries, new ReadPosition(PageCursor.Decode(NextCursor), Revision), Math.Min(MaxRows, entries.Count + RowsPerBatch), MaxWait, call);
            SetRows(_address!, entries, position, startedAt, isContinued: true);
        }
        catch (EtcdException)
        {
            await RepeatAsync(call);
        }
    }

    /// <summary>Looks for changes of keys in the folder, without reading the folder again.</summary>
    public async Task CheckAsync(IChangeLogService changes, CallContext call)
    {
        long startedAt = time.GetTimestamp();
        try
        {
            ChangesQuery query = new(_address!.Prefix, 1) { Contains = _address.Contains, FromRevision = Math.Max(_checkedRevision, Revision) + 1 };
            ChangeListPage page = await changes.ListAsync(query, call);
            (HasChanged, _checkedRevision) = (page.Changes.Count > 0, page.Revision);
        }
        catch (EtcdException)
        {
            // The next check may succeed.
        }

        _checkedAt = startedAt;
        _checkTiming.End(startedAt);
    }

    /// <summary>Returns the newest revision since the last read at which rows were added, removed or reordered; 0 for none.</summary>
    public async Task<long> LastMoveAsync(IChangeLogService changes, CallContext call)
    {
        try
        {
            ChangesQuery query = new(_address!.Prefix, MaxCheckedChanges) { Contains = _address.Contains, FromRevision = Revision + 1 };
            ChangeListPage page = await changes.ListAsync(query, call);
            bool isSortedByName = _address.Order.Column == RowColumn.Name;
            RecordedChange? move = page.Changes.FirstOrDefault(change => change.Kind != ChangeKind.Updated || !isSortedByName);

            // The changes that were not read may move rows too.
            return move?.Place.Revision ?? page.Next?.Revision ?? 0;
        }
        catch (EtcdException)
        {
            return 0;
        }
    }

    /// <summary>Sorts the rows that are already read, without a request.</summary>
    public void Sort(KeysAddress address)
    {
        _address = address;
        _places.Clear();
        Rows = _entries is null ? null : RowSorting.Sort(_entries, address.Order, PlaceOf);
    }

    /// <summary>Keeps a row in its place until the next sorting. A user who saves it goes on to the row that was below it.</summary>
    public void KeepPlace(byte[] key)
    {
        foreach (FolderEntry entry in _entries?.Where(entry => !entry.IsFolder && entry.Name.AsSpan().SequenceEqual(key)) ?? [])
        {
            _places.TryAdd(KeyText.Format(key), entry);
        }
    }

    private FolderEntry PlaceOf(FolderEntry entry) =>
        _places.Count == 0 || entry.IsFolder ? entry : _places.GetValueOrDefault(KeyText.Format(entry.Name), entry);

    private bool IsPastRevision => _address is { Revision: > 0 };

    private async Task ListAsync(KeysAddress address, int maxRows, TimeSpan timeLimit, CallContext call)
    {
        for (int attempt = 1; ; attempt++)
        {
            long startedAt = time.GetTimestamp();
            List<FolderEntry> entries = [];
            try
            {
                ReadPosition position = await FillAsync(address, entries, new ReadPosition(PageCursor.Decode(address.Cursor), address.Revision), maxRows, timeLimit, call);
                Error = null;
                if (HoldsRows() && _entries is not null)
                {
                    UpdateRows(entries, startedAt);
                }
                else
                {
                    SetRows(address, entries, position, startedAt, isContinued: false);
                }

                return;
            }
            catch (EtcdException e) when (address.Revision != 0 || e.Error != EtcdErrors.Compacted || attempt == MaxAttempts)
            {
                (_address, _entries, Rows, NextCursor, Error, FollowsChanges) = (address, null, null, null, e.Error, address.Revision == 0);
                _timing.End(startedAt);
                return;
            }
            catch (EtcdException)
            {
                // Compacted: try again at a newer revision.
            }
        }
    }

    private async Task<ReadPosition> FillAsync(KeysAddress address, List<FolderEntry> entries, ReadPosition position, int maxRows, TimeSpan timeLimit, CallContext call)
    {
        long startedAt = time.GetTimestamp();
        do
        {
            FolderQuery query = new(address.Prefix, (byte)'/', address.Contains, position.Cursor, Math.Min(RowsPerRequest, maxRows - entries.Count)) { Revision = position.Revision, AsPaths = true };
            FolderPage page = await browser.ListFolderAsync(query, call);
            entries.AddRange(page.Entries);
            position = new ReadPosition(page.NextCursor, page.Revision);
        }
        while (position.Cursor is not null && entries.Count < maxRows && (timeLimit == Timeout.InfiniteTimeSpan || time.GetElapsedTime(startedAt) < timeLimit));
        return position;
    }

    /// <summary>Gives the rows their new values, but adds, removes and moves none. The revision stays, so the folder is read again later.</summary>
    private void UpdateRows(List<FolderEntry> entries, long startedAt)
    {
        var newer = entries.Where(entry => !entry.IsFolder).ToDictionary(entry => KeyText.Format(entry.Name));
        FolderEntry Update(FolderEntry row) => row.IsFolder ? row : newer.GetValueOrDefault(KeyText.Format(row.Name), row);
        (_entries, Rows) = (_entries!.ConvertAll(Update), [.. Rows!.Select(Update)]);
        _timing.End(startedAt);
    }

    private void SetRows(KeysAddress address, List<FolderEntry> entries, ReadPosition position, long startedAt, bool isContinued)
    {
        (_address, _entries, Revision, NextCursor) = (address, entries, position.Revision, PageCursor.Encode(position.Cursor));
        Rows = RowSorting.Sort(entries, address.Order, PlaceOf);
        HasChanged = false;

        // An empty folder always follows changes: its page promises to show the first key, and reading it again is cheap. An earlier revision never changes.
        _timing.End(startedAt, isContinued);
        FollowsChanges = address.Revision == 0 && (_timing.IsCheap || entries.Count == 0);
    }

    /// <summary>Where the next request of a listing continues.</summary>
    private readonly record struct ReadPosition(byte[]? Cursor, long Revision);
}

/// <summary>Sorts the rows of a folder by a column.</summary>
internal static class RowSorting
{
    /// <param name="entries">The rows of the folder, in key order.</param>
    /// <param name="order">Folders come before keys. They have no size or revision, so they are sorted by their number of keys when keys are sorted by size.</param>
    /// <param name="placeOf">Returns the entry that a row is sorted by.</param>
    public static IReadOnlyList<FolderEntry> Sort(
        IReadOnlyList<FolderEntry> entries, RowOrder order, Func<FolderEntry, FolderEntry> placeOf)
    {
        if (order == default)
        {
            return entries;
        }

        if (order.Column == RowColumn.Name)
        {
            return [.. entries.Reverse()];
        }

        // The sort is stable: equal rows stay in key order.
        Func<FolderEntry, long> sortKey = order.Column switch
        {
            RowColumn.Size => entry => entry.IsFolder ? entry.KeyCount : placeOf(entry).ValueBytes,
            RowColumn.Modified => entry => placeOf(entry).ModRevision,
            _ => entry => entry.Lease == 0 ? 0 : 1,
        };
        IOrderedEnumerable<FolderEntry> folders = entries.OrderBy(entry => entry.IsFolder ? 0 : 1);
        return [.. order.Descending ? folders.ThenByDescending(sortKey) : folders.ThenBy(sortKey)];
    }
}

/// <summary>Names relative to an open folder.</summary>
internal static class RowName
{
    /// <summary>The name without its folder. At the root, a leading slash stays, because it is part of the name.</summary>
    public static string Short(ReadOnlySpan<byte> name, ReadOnlySpan<byte> folder) =>
        KeyText.Format(name.StartsWith(folder) && name.Length > folder.Length ? name[folder.Length..] : name);
}
