namespace WebEtcd.Raft;

/// <summary>Decides whether a leader's message contradicts the entries that are committed here (rule 20).</summary>
internal static class CommittedHistory
{
    /// <summary>True if no log can have both this position and the committed entries.</summary>
    public static bool Excludes(MemberLog log, LogPosition position)
    {
        // Terms never decrease, so the nearest committed entry with a known term limits the term of the position.
        ulong nearest = Math.Clamp(position.Index, log.Compacted, log.Commit);
        ulong term = log.TermAt(nearest);
        return term != 0 && position.Index.CompareTo(nearest) switch
        {
            < 0 => position.Term > term,
            > 0 => position.Term < term,
            0 => position.Term != term,
        };
    }

    public static bool ExcludesAny(MemberLog log, IReadOnlyList<Entry> entries)
    {
        for (int i = 0; i < entries.Count; i++)
        {
            Entry entry = entries[i];
            if (Excludes(log, new LogPosition(entry.Index, entry.Term)) || HasOtherRequest(log, entry))
            {
                return true;
            }
        }

        return false;
    }

    /// <summary>Changes are not compared, because each member encodes the bootstrap entries itself.</summary>
    private static bool HasOtherRequest(MemberLog log, Entry entry) =>
        entry.Index > log.Compacted
        && entry.Index <= log.Commit
        && log.Read(entry.Index, entry.Index)[0] is { Type: EntryType.Normal } own
        && !own.Data.Span.SequenceEqual(entry.Data.Span);
}
