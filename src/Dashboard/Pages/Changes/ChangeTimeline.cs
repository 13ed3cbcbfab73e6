using WebEtcd.Dashboard.Navigation;
using WebEtcd.Logic.Diffs;
using WebEtcd.Logic.Formatting;
using WebEtcd.Shared.Errors;
using WebEtcd.Shared.Services;

namespace WebEtcd.Dashboard.Pages.Changes;

/// <summary>Reads one page of changes, newest first, and the difference that the open change made.</summary>
internal sealed class ChangeTimeline(IChangeLogService changes, ValueHistory values, TimeProvider time)
{
    public const int PageSize = 50;
    public const int MaxWaiting = 100;

    private ChangeDetails? _details;
    private int _lastLoad;
    private ChangesAddress? _list;
    private ChangeListPage? _page;

    /// <summary>The transactions and runs of the page, newest first; null before the first response and after an error.</summary>
    public IReadOnlyList<ChangeGroup>? Groups { get; private set; }

    /// <summary>Start of the next page; null on the last page.</summary>
    public ChangePlace? Next { get; private set; }

    public long CompactRevision { get; private set; }

    /// <inheritdoc cref="ChangeListPage.ReachesCompacted"/>
    public bool ReachesCompacted => _page is { ReachesCompacted: true };

    /// <inheritdoc cref="ChangeListPage.IsPartial"/>
    public bool IsPartial => _page is { IsPartial: true };

    /// <summary>The history begins with changes without a time and an author, such as those of etcd or of an older release.</summary>
    public bool StartsWithoutOrigins { get; private set; }

    /// <summary>Why the bounds of the list can match no change; null if they can.</summary>
    public string? EmptyRange { get; private set; }

    /// <summary>Says that the list ends on a later day. A typed end gets its date before it reaches the address, so any such end counts.</summary>
    public string? LaterEnd { get; private set; }

    /// <summary>The time zone of the times in <see cref="EmptyRange"/> and <see cref="LaterEnd"/>.</summary>
    public LocalTime Zone { get; init; } = LocalTime.Utc;

    /// <summary>What the rows show of the values. Has no entry for a change whose values were not read.</summary>
    public IReadOnlyDictionary<ChangePlace, ChangeDetail> Details { get; private set; } = new Dictionary<ChangePlace, ChangeDetail>();

    /// <summary>The revision of the store at the last read of the list.</summary>
    public long Revision => _page?.Revision ?? 0;

    /// <summary>The changes that the last read has added to the list.</summary>
    public int NewChanges { get; private set; }

    /// <summary>The matching changes that were newer than the list at the last count. At most <see cref="MaxWaiting"/>.</summary>
    public int Waiting { get; private set; }

    /// <summary>The values of the open change; null when no change is open.</summary>
    public OpenChange? Opened { get; private set; }

    /// <summary>The list starts at the open change, because that is older than the page that the address names.</summary>
    public bool StartsAtOpenChange { get; private set; }

    /// <summary>The open change is compacted, or does not match the filters.</summary>
    public bool IsOpenChangeMissing { get; private set; }

    /// <summary>Why there are no changes to show; null when there was no error.</summary>
    public string? Error { get; private set; }

    /// <summary>Whether the cause of <see cref="Error"/> can end by itself, as a missing leader does.</summary>
    public bool MayRecover { get; private set; }

    /// <summary>Lets the next read take all values again, because secrets are now shown or hidden.</summary>
    public void ForgetValues() => _details = null;

    /// <summary>Counts the changes that a paused list does not show yet.</summary>
    public async Task CountWaitingAsync(CallContext call)
    {
        if (_page is not { } shown || _list?.ToQuery(MaxWaiting, time.GetUtcNow(), out _) is not { } query)
        {
            return;
        }

        try
        {
            ChangeListPage newer = await changes.ListAsync(query with { FromRevision = Math.Max(query.FromRevision, shown.Revision + 1) }, call);
            Waiting = ReferenceEquals(shown, _page) ? newer.Changes.Count : Waiting;
        }
        catch (EtcdException)
        {
            // The rows and the last count stay. The list shows the error when it is read again.
        }
    }

    /// <summary>Reads one page. The result is dropped if another page is requested meanwhile.</summary>
    /// <param name="keepsRows">Read only the open change if it is in the list, so that no row moves when a change is opened or closed.</param>
    public async Task LoadAsync(ChangesAddress address, CallContext call, bool keepsRows = false)
    {
        int load = ++_lastLoad;
        (Opened, NewChanges) = (null, 0);

        // When a change is opened or closed, and when new changes are read, the list stays visible meanwhile.
        ChangesAddress list = address with { Open = null };
        if (_list != list)
        {
            (_list, _page, _details, Groups, Next) = (list, null, null, null, null);
            (Error, MayRecover) = (null, false);
        }

        if (address.ToQuery(PageSize, time.GetUtcNow(), out string? problem) is not { } query)
        {
            Error = problem;
            return;
        }

        try
        {
            if (keepsRows && _page is { } shown && await TryOpenAsync(shown, address.Open, load, call))
            {
                return;
            }

            ChangeRows rows = new(changes, foldsRuns: address.Run is null);
            (ChangeListPage page, bool startsAtOpenChange) = await ListAsync(rows, query with { DetectsTransactions = true }, address.Open, call);
            if (load != _lastLoad)
            {
                return;
            }

            RecordedChange[] shownChanges = [.. page.Changes.Where(change => rows.RunOf(change) is null)];

            // A store that was restored from a backup uses its revisions again.
            _details = _details is null || page.Revision < Revision ? new ChangeDetails(values, address.Format) : _details;
            IReadOnlyDictionary<ChangePlace, ChangeDetail> details = await _details.ReadAsync(shownChanges, page.CompactRevision, call);
            RecordedChange? open = page.Changes.FirstOrDefault(change => change.Place == address.Open);
            OpenChange? opened = open is null ? null : await CompareAsync(open, page.CompactRevision, call);
            if (load != _lastLoad)
            {
                return;
            }

            (NewChanges, Waiting) = (_page is null ? 0 : page.Changes.Count(change => change.Place.Revision > Revision), 0);
            (_page, Next, CompactRevision) = (page, page.Next, page.CompactRevision);
            EmptyRange = changes.ExplainEmptyRange(query, page, time.GetUtcNow(), moment => Zone.Format(moment, "yyyy-MM-dd HH:mm:ss"));
            LaterEnd = query.UntilMs is { } untilMs
                ? ChangeListGaps.ExplainLaterEnd(Zone.At(DateTimeOffset.FromUnixTimeMilliseconds(untilMs)), time.GetUtcNow())
                : null;

            // Revision 1 is the empty store.
            long oldest = Math.Max(page.CompactRevision, 1) + 1;
            StartsWithoutOrigins = oldest <= page.Revision && changes.OriginOf(oldest) is null;
            StartsAtOpenChange = startsAtOpenChange;
            IsOpenChangeMissing = address.Open is not null && open is null;
            Groups = rows.Group(page.Changes);
            (Details, Error, MayRecover) = (details, null, false);
            Opened = opened;
        }
        catch (EtcdException error)
        {
            if (load == _lastLoad)
            {
                (_page, _details, Groups, Next) = (null, null, null, null);
                MayRecover = error.Error != EtcdErrors.PermissionDenied;
                Error = error.Error == EtcdErrors.PermissionDenied ? NothingReadable(address) : ErrorText.Of(error.Error);
            }
        }
    }

    /// <summary>Opens a change of the shown page, or closes the open one. Returns false if the list must be read again for that.</summary>
    private async Task<bool> TryOpenAsync(ChangeListPage shown, ChangePlace? place, int load, CallContext call)
    {
        IsOpenChangeMissing = false;
        if (shown.Changes.FirstOrDefault(change => change.Place == place) is not { } open)
        {
            return place is null && !StartsAtOpenChange;
        }

        try
        {
            OpenChange opened = await CompareAsync(open, shown.CompactRevision, call);
            if (load == _lastLoad)
            {
                Opened = opened;
            }

            return true;
        }
        catch (EtcdException error) when (error.Error == EtcdErrors.Compacted)
        {
            return false;
        }
    }

    /// <summary>Reads the page of the query, or the page that starts with the open change if newer changes have displaced it.</summary>
    private static async Task<(ChangeListPage Page, bool StartsAtOpenChange)> ListAsync(ChangeRows rows, ChangesQuery query, ChangePlace? open, CallContext call)
    {
        ChangeListPage page = await rows.ListAsync(query, call);
        if (open is not { } place || page.Changes.Any(change => change.Place == place))
        {
            return (page, false);
        }

        // First with its whole transaction, which can be longer than a page.
        foreach (ChangePlace before in (ChangePlace[])[new(place.Revision + 1, 0), new(place.Revision, place.Ordinal + 1)])
        {
            ChangeListPage older = await rows.ListAsync(query with { Before = before }, call);
            if (older.Changes.Any(change => change.Place == place))
            {
                return (older, true);
            }
        }

        return (page, false);
    }

    private static string NothingReadable(ChangesAddress address) =>
        address is { Key.Length: > 0, End.Length: 0 } ? $"None of your roles lets you read the key {address.Key}."
        : address.Prefix.Length > 0
        ? $"None of your roles lets you read keys that start with {address.Prefix}. Without the prefix, you see all changes that you may read."
        : "None of your roles lets you read keys. Ask someone with the root role for access.";

    private async Task<OpenChange> CompareAsync(RecordedChange change, long compacted, CallContext call)
    {
        if (values.IsMasked(change))
        {
            return OpenChange.Masked;
        }

        return await values.Ledger.ReadAsync(
            async () =>
            {
                ChangedValues read = await values.ReadChangeAsync(change, compacted, call);
                ValueDiff diff = await values.Ledger.InterpretAsync(() => ValueDiff.Of(read.Before, read.After), call);
                return new OpenChange(diff, read.RepeatedRevision is not null, ValueHistory.IsOldValueCompacted(change, compacted));
            },
            call);
    }
}
