using WebEtcd.Shared.Services;
using WebEtcd.Shared.Values;

namespace WebEtcd.Dashboard.Pages.Keys.Browse;

/// <summary>The deletions that emptied a folder. Scripts and pages delete a folder in many transactions, which count as one act.</summary>
/// <param name="Last">The last deletion.</param>
/// <param name="RevisionBefore">The revision before the first deletion; 0 if it is compacted, or was not found.</param>
internal sealed record FolderDeletion(RecordedChange Last, long RevisionBefore)
{
    private const int PageSize = 1000;
    private const long MaxPauseMs = 60_000;

    /// <summary>The first deletion was not found, because more keys were deleted after it than one restore takes.</summary>
    public bool IsTooLarge { get; init; }

    /// <summary>Reads the changes that the user may read. Returns null if the last change below the prefix is no deletion, or is compacted.</summary>
    /// <param name="mostKeys">The keys that one restore takes.</param>
    public static async Task<FolderDeletion?> FindAsync(IChangeLogService changes, byte[] prefix, int mostKeys, CallContext call)
    {
        ChangeListPage page = await changes.ListAsync(new ChangesQuery(prefix, PageSize), call);
        if (page.Changes is not [{ Kind: ChangeKind.Deleted } last, ..])
        {
            return null;
        }

        RecordedChange first = last;
        for (int readCount = page.Changes.Count; ExtendBack(page.Changes, ref first) && page.Next is not null; readCount += page.Changes.Count)
        {
            if (readCount > mostKeys)
            {
                return new FolderDeletion(last, RevisionBefore: 0) { IsTooLarge = true };
            }

            // The rest of a transaction belongs to the act, however many keys it has.
            page = await changes.ListAsync(new ChangesQuery(prefix, PageSize) { Before = first.Place with { Ordinal = 0 } }, call);
        }

        long before = first.Place.Revision - 1;
        return new FolderDeletion(last, before >= page.CompactRevision ? before : 0);
    }

    /// <summary>Moves <paramref name="first"/> to earlier deletions of the same act. Returns false if a change does not belong to it.</summary>
    private static bool ExtendBack(IReadOnlyList<RecordedChange> newestFirst, ref RecordedChange first)
    {
        foreach (RecordedChange change in newestFirst)
        {
            if (change.Place.Revision != first.Place.Revision && (change.Kind != ChangeKind.Deleted || !IsSameAct(change.Origin, first.Origin)))
            {
                return false;
            }

            first = change;
        }

        return true;
    }

    // The client's name includes the mark of a bulk operation, so a single deletion before one does not belong to it.
    private static bool IsSameAct(ChangeOrigin? earlier, ChangeOrigin? later) => earlier is null || later is null
        ? earlier == later
        : (earlier.User, earlier.Address, earlier.Way, earlier.Client, earlier.Note) == (later.User, later.Address, later.Way, later.Client, later.Note)
            && later.TimeMs - earlier.TimeMs <= MaxPauseMs;
}
