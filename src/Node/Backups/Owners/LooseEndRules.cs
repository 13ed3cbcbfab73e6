using WebEtcd.Node.Backups.Chains;

namespace WebEtcd.Node.Backups.Owners;

/// <summary>A file of a chain that no piece continues, and that is not the chain's last one.</summary>
/// <param name="IsContradicted">Whether this member has, or once had, another time for the revision of the mark, or another term mark.</param>
internal sealed record LooseEnd(ulong Chain, HistoryMark Mark, bool IsContradicted);

/// <summary>
/// A clone may have added files to a chain that this cluster has since written further. The mark of such a file
/// stands for the whole chain, which is then neither continued nor pruned. Pure.
/// </summary>
internal static class LooseEndRules
{
    public static bool IsContradicted(HistoryMark mark, OwnCluster own) =>
        ChainLink.Differ(mark.RevisionTimeMs, own.TimeMsOf(mark.Revision)) || own.HasOtherTermMark(mark);

    /// <summary>Returns the mark by which <see cref="Ownership"/> judges each chain.</summary>
    /// <param name="lastMarks">The mark of each chain's last file.</param>
    public static Dictionary<ulong, HistoryMark> ChooseMarks(
        IReadOnlyDictionary<ulong, HistoryMark> lastMarks, IReadOnlyList<LooseEnd> ends, OwnCluster own)
    {
        Dictionary<ulong, HistoryMark> marks = new(lastMarks);
        foreach (LooseEnd end in ends)
        {
            if (StandsForChain(end, marks.GetValueOrDefault(end.Chain), ends, own))
            {
                marks[end.Chain] = end.Mark;
            }
        }

        return marks;
    }

    private static bool StandsForChain(LooseEnd end, HistoryMark? chosen, IReadOnlyList<LooseEnd> ends, OwnCluster own)
    {
        if (end.IsContradicted)
        {
            return true;
        }

        if (end.Mark.Index <= own.Index)
        {
            // Only another timeline can have made more revisions with no more entries.
            return end.Mark.Revision > own.Revision;
        }

        // A base that is ahead would be the end of the chain for a restore. It must not hide a mark that shows lost writes.
        return chosen is not null
            && chosen.Revision <= own.Revision
            && !IsContradicted(chosen, own)
            && !ends.Any(other => other.Chain == end.Chain && other.IsContradicted);
    }
}
