using WebEtcd.Shared.Services;
using WebEtcd.Shared.Values;

namespace WebEtcd.Dashboard.Pages.Changes;

/// <summary>Folds consecutive puts that repeat the value of one key, such as heartbeats, into one row. It uses only what the page has read.</summary>
internal static class RepeatedPuts
{
    /// <param name="groups">The transactions and runs of a page, newest first.</param>
    /// <param name="open">The open change. If it is in a fold, the single puts follow the row of that fold.</param>
    public static IEnumerable<ChangeGroup> Fold(
        IReadOnlyList<ChangeGroup> groups, IReadOnlyDictionary<ChangePlace, ChangeDetail> details, ChangePlace? open)
    {
        List<List<ChangeGroup>> rows = [];
        foreach (ChangeGroup group in groups)
        {
            if (rows is [.., var last] && Repeats(last[^1], group, details))
            {
                last.Add(group);
            }
            else
            {
                rows.Add([group]);
            }
        }

        return rows.SelectMany(row => row.Count == 1 ? row : RowsOfFold(row, open));
    }

    private static List<ChangeGroup> RowsOfFold(List<ChangeGroup> puts, ChangePlace? open)
    {
        RecordedChange[] changes = [.. puts.Select(put => put.Changes[0]).Reverse()];
        ChangeGroup head = new(puts[0].Revision, puts[0].Origin, changes, Run: null) { Fold = FoldRole.Head };
        return changes.Any(change => change.Place == open) ? [head, .. puts.Select(put => put with { Fold = FoldRole.Part })] : [head];
    }

    // A filter can hide changes between two rows, so the newer put must name the older one as the previous put of its key.
    private static bool Repeats(ChangeGroup newer, ChangeGroup older, IReadOnlyDictionary<ChangePlace, ChangeDetail> details) =>
        RepeatedRevisionOf(newer, details) == older.Revision
        && RepeatedRevisionOf(older, details) is not null
        && newer.Changes[0].Key.Span.SequenceEqual(older.Changes[0].Key.Span)
        && HaveSameAuthor(newer.Origin, older.Origin);

    // A filter, or the permissions of the user, may hide the other changes of a transaction.
    private static long? RepeatedRevisionOf(ChangeGroup group, IReadOnlyDictionary<ChangePlace, ChangeDetail> details) =>
        group is { Run: null, Note: null, Changes: [{ IsAlone: true } only] } ? details.GetValueOrDefault(only.Place)?.RepeatedRevision : null;

    private static bool HaveSameAuthor(ChangeOrigin? newer, ChangeOrigin? older) =>
        newer is not null && older is not null && newer with { TimeMs = older.TimeMs } == older;
}

/// <summary>The part that a row has in a fold of repeated puts.</summary>
internal enum FoldRole
{
    None,

    /// <summary>The row with the count. Its changes are all puts of the fold.</summary>
    Head,

    /// <summary>A single put of an opened fold.</summary>
    Part,
}
