using WebEtcd.Raft;

namespace WebEtcd.Node.Startup;

/// <summary>The commit index with which a member starts; see rule 31 in docs/raft.md.</summary>
internal static class StartCommit
{
    /// <summary>
    /// A batch that replaces entries writes its commit index last, so a crash can leave several membership changes
    /// beyond the stored one. A quorum of such an old configuration need not overlap a current quorum.
    /// But a leader appends a change only after the previous one is committed.
    /// </summary>
    /// <param name="bootstrapTerm">
    /// No leader has appended the changes of this term. Committing a part of them would make a smaller cluster.
    /// </param>
    public static ulong Of(ulong storedCommit, IEnumerable<Entry> entries, ulong bootstrapTerm)
    {
        Entry[] changes = [.. entries.Where(entry => entry.Index > storedCommit && entry.Type != EntryType.Normal)];
        return changes is [.., Entry previous, Entry last] && last.Term > bootstrapTerm ? previous.Index : storedCommit;
    }
}
