using WebEtcd.Logic.Formatting;
using WebEtcd.Shared.Services;
using WebEtcd.Shared.Values;

namespace WebEtcd.Dashboard.Pages.Changes;

/// <summary>Reads one page of changes in which each run takes one row, however many changes it has.</summary>
/// <param name="foldsRuns">False to list the changes of runs like all others.</param>
internal sealed class ChangeRows(IChangeLogService changes, bool foldsRuns)
{
    private const int MinChangesPerRequest = 1000;

    // After this many changes the page takes no more rows, and only completes its runs.
    private const int MaxListedChanges = 10_000;
    private const int MaxReadChanges = 50_000;

    /// <summary>Changes of this revision and before it were not read, although a run of the page may have some; 0 if all were read.</summary>
    private long _unreadRevision;

    /// <summary>The revisions within which the page begins or ends.</summary>
    private long?[] _splitRevisions = [];

    /// <summary>Changes up to this revision may be missing, because of a compaction or a filter of keys.</summary>
    private long _incompleteRevision;

    /// <summary>The run in whose row a change is counted, with its user; null for a change with a row of its own.</summary>
    public (RunMark Mark, string User)? RunOf(RecordedChange change) =>
        foldsRuns && RunMark.Of(change.Origin) is { } mark ? (mark, change.Origin!.User) : null;

    /// <summary>Returns the changes of up to <see cref="ChangesQuery.Limit"/> rows. Changes of its runs can be older than the start of the next page.</summary>
    public async Task<ChangeListPage> ListAsync(ChangesQuery query, CallContext call)
    {
        ChangeListPage first = await changes.ListAsync(query, call);
        ChangeListPage page = first;
        List<RecordedChange> listed = [];
        HashSet<(RunMark, string)> runs = [];
        long oldestRunStart = long.MaxValue;
        ChangePlace? lastPlace = null;
        ChangePlace? nextPage = null;
        int rows = 0;
        int readCount = 0;
        while (true)
        {
            foreach (RecordedChange change in page.Changes)
            {
                readCount++;
                (RunMark Mark, string User)? run = RunOf(change);
                if (run is not null && runs.Contains(run.Value))
                {
                    listed.Add(change);
                }
                else if (rows < query.Limit && readCount <= MaxListedChanges)
                {
                    listed.Add(change);
                    rows++;
                    if (run is not null && runs.Add(run.Value))
                    {
                        oldestRunStart = Math.Min(oldestRunStart, run.Value.Mark.Revision);
                    }
                }
                else
                {
                    nextPage ??= lastPlace;
                }

                lastPlace = change.Place;
            }

            // Without a run, one request is enough. After a run, the rest of the page is filled.
            bool needsRows = runs.Count > 0 && rows < query.Limit && readCount < MaxListedChanges && page.Changes.Count > 0;
            if (page.Next is not { } next || readCount >= MaxReadChanges || !(needsRows || next.Revision > oldestRunStart))
            {
                _unreadRevision = page.Next?.Revision ?? 0;
                ChangePlace? end = nextPage ?? page.Next;
                _splitRevisions = [query.Before is { Ordinal: > 0 } ? query.Before?.Revision : null, end is { Ordinal: > 0 } ? end?.Revision : null];
                _incompleteRevision = SelectsKeys(query) ? long.MaxValue : page.CompactRevision - 1;
                return first with { Changes = listed, Next = end };
            }

            // Each request passes the keys that changed since, so a long run is read in growing steps.
            int limit = Math.Min(Math.Max(MinChangesPerRequest, 8 * readCount), MaxReadChanges - readCount);
            page = await changes.ListAsync(query with { Before = next, Limit = limit }, call);
        }
    }

    /// <summary>Groups changes, newest first, by run or else by transaction.</summary>
    public IReadOnlyList<ChangeGroup> Group(IEnumerable<RecordedChange> listed) =>
    [
        .. listed.GroupBy(change => RunOf(change) is { } run ? new RowKey(run.Mark, run.User, 0) : new RowKey(null, "", change.Place.Revision))
            .Select(group => new ChangeGroup(group.First().Place.Revision, group.First().Origin, [.. group.Reverse()], group.Key.Run)
            {
                IsCut = _unreadRevision > group.Key.Run?.Revision
                    || group.Last().Place.Revision <= _incompleteRevision
                    || (group.Key.Run is null && _splitRevisions.Contains(group.Key.Revision)),
            }),
    ];

    // A prefix is no such filter: the list and its Undo are about that folder.
    private static bool SelectsKeys(ChangesQuery query) =>
        query is { Contains.IsEmpty: false } or { FirstKey.IsEmpty: false } or { EndKey.IsEmpty: false }
            or { Kind: not null } or { ExcludesDeletes: true } or { ExcludesBusyKeys: true };

    private sealed record RowKey(RunMark? Run, string User, long Revision);
}

/// <summary>The changes of one transaction, of one run, or of one fold of repeated puts, that are on the page.</summary>
/// <param name="Revision">The newest revision.</param>
/// <param name="Origin">Time and author; null when unknown.</param>
/// <param name="Changes">The changes, oldest first.</param>
/// <param name="Run">Null for a transaction and for a fold.</param>
internal sealed record ChangeGroup(long Revision, ChangeOrigin? Origin, IReadOnlyList<RecordedChange> Changes, RunMark? Run)
{
    /// <summary>The innermost folder that contains all the keys, in the format of <see cref="KeyText"/>; empty for none.</summary>
    public string Folder { get; } = FolderOf(Changes);

    /// <summary>Null for none. The changes of masked keys come without it.</summary>
    public string? Note { get; } = Changes.FirstOrDefault(change => change.Origin is { Note.Length: > 0 })?.Origin?.Note;

    /// <summary>The run or the transaction may have changes that were not read.</summary>
    public bool IsCut { get; init; }

    public FoldRole Fold { get; init; }

    /// <summary>What a run did, such as "540 keys from /old/ to /new/"; empty for a transaction.</summary>
    public string Summary => field ??= Run is null ? "" : Summarize(Run.Kind, Changes);

    /// <summary>Such as "at least 49 keys".</summary>
    public string Size => CountOf(Changes.Count);

    private string CountOf(int keys) => (IsCut ? "at least " : "") + Units.Plural(keys, "key", "keys");

    private string Summarize(RunKind kind, IReadOnlyList<RecordedChange> changes)
    {
        RecordedChange[] deleted = [.. changes.Where(change => change.Kind == ChangeKind.Deleted)];
        RecordedChange[] written = [.. changes.Where(change => change.Kind != ChangeKind.Deleted)];
        if (kind is RunKind.Move or RunKind.Rename && deleted.Length > 0 && written.Length > 0)
        {
            return $"{CountOf(deleted.Length)}{Place("from", deleted)}{Place("to", written)}";
        }

        return changes is [var only] && !IsCut ? KeyText.FormatShared(only.Key) : Size + Place("in", changes);
    }

    private static string Place(string word, IReadOnlyList<RecordedChange> changes) => FolderOf(changes) is { Length: > 0 } folder ? $" {word} {folder}" : "";

    private static string FolderOf(IReadOnlyList<RecordedChange> changes)
    {
        ReadOnlySpan<byte> common = changes[0].Key.Span;
        foreach (RecordedChange change in changes)
        {
            common = common[..common.CommonPrefixLength(change.Key.Span)];
        }

        return KeyText.Format(KeyFolder.Containing(common));
    }
}
