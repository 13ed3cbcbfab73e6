using WebEtcd.Shared.Values;

namespace WebEtcd.Shared.Services;

/// <summary>Reads keys for the dashboard's key browser from the key index, page by page.</summary>
public interface IKeyBrowserService
{
    /// <summary>
    /// Lists the folders (up to the next delimiter) and keys directly below a prefix, in key order. Shows and counts only keys that the caller may read.
    /// </summary>
    /// <exception cref="Errors.EtcdException">The caller may read no key below the prefix.</exception>
    ValueTask<FolderPage> ListFolderAsync(FolderQuery query, CallContext context);

    /// <summary>Lists the changes of a key that are not compacted, including deletions, newest first.</summary>
    ValueTask<KeyRevisionsPage> ListRevisionsAsync(KeyRevisionsQuery query, CallContext context);

    /// <summary>Lists the keys below a prefix that differ between two revisions, in key order.</summary>
    ValueTask<RevisionDiffPage> CompareAsync(RevisionDiffQuery query, CallContext context);

    /// <summary>Returns the space that each folder below a prefix uses, in key order. It examines every key, so the result has several pages.</summary>
    ValueTask<SpacePage> MeasureSpaceAsync(SpaceQuery query, CallContext context);

    /// <summary>Reads the beginnings of the values of some keys, and who changed them last. Leaves out keys that do not exist.</summary>
    ValueTask<IReadOnlyList<KeyPreview>> PreviewAsync(PreviewQuery query, CallContext context);

    /// <summary>
    /// Searches names and values of the keys that the caller may read, and returns results as they are found. Ends after the last key, or when the limit is
    /// reached.
    /// </summary>
    IAsyncEnumerable<FindProgress> FindAsync(FindQuery query, CallContext context);
}

/// <summary>Selects the content of a folder.</summary>
/// <param name="Prefix">Prefix of the folder; empty for the root.</param>
/// <param name="Delimiter">The character at the end of folder names; usually '/'.</param>
/// <param name="Contains">Only keys that contain these bytes, and folders with such keys; empty for all entries.</param>
/// <param name="Cursor"><see cref="FolderPage.NextCursor"/> of the previous page; null for the first page.</param>
/// <param name="Limit">Maximum number of entries on the page, 1 to 1000.</param>
public sealed record FolderQuery(ReadOnlyMemory<byte> Prefix, byte Delimiter, ReadOnlyMemory<byte> Contains, byte[]? Cursor, int Limit)
{
    /// <summary>The revision to read; 0 for the current revision.</summary>
    public long Revision { get; init; }

    /// <summary>
    /// Shows folders like paths. A leading delimiter belongs to the first name, so <c>/config/</c> is in the root and not in a folder <c>/</c>. A folder that
    /// contains only one other folder is combined with that folder, as in <c>/registry/pods/</c>.
    /// </summary>
    public bool AsPaths { get; init; }

    /// <summary>Excludes keys. They are still examined, so a page can end early with a cursor.</summary>
    public bool FoldersOnly { get; init; }
}

/// <summary>A folder or a key.</summary>
/// <param name="Name">The whole key, or the whole prefix of the folder including the delimiter.</param>
/// <param name="IsFolder">True for a folder, false for a key.</param>
/// <param name="KeyCount">Number of keys in the folder, possibly only up to a limit (see <see cref="CountIsLowerBound"/>); 1 for a key.</param>
/// <param name="CountIsLowerBound">True if the folder may have more keys.</param>
/// <param name="ModRevision">Revision of the key's last change; 0 for a folder.</param>
/// <param name="CreateRevision">Revision of the key's creation; 0 for a folder.</param>
/// <param name="Version">Number of writes since the key's creation; 0 for a folder.</param>
public sealed record FolderEntry(byte[] Name, bool IsFolder, long KeyCount, bool CountIsLowerBound, long ModRevision, long CreateRevision, long Version)
{
    /// <summary>False if the folder has no subfolders. Only set with <see cref="FolderQuery.FoldersOnly"/>.</summary>
    public bool MayHoldFolders { get; init; }

    /// <summary>Size of a key's value; 0 for a folder.</summary>
    public long ValueBytes { get; init; }

    /// <summary>The current lease of a key; 0 for a key without a lease, for a folder, and for old revisions.</summary>
    public long Lease { get; init; }
}

/// <summary>A page of a folder's content.</summary>
/// <param name="Entries">The entries, in key order.</param>
/// <param name="NextCursor">The cursor for the next page; null on the last page.</param>
/// <param name="Revision">The revision that the page shows.</param>
public sealed record FolderPage(IReadOnlyList<FolderEntry> Entries, byte[]? NextCursor, long Revision)
{
    /// <summary>Whether the caller may read only some of the keys below the prefix.</summary>
    public bool IsPartial { get; init; }
}

/// <summary>Selects the keys whose values are previewed.</summary>
/// <param name="Keys">At most <see cref="MaxKeys"/>, in key order. The caller must be allowed to read each of them.</param>
/// <param name="MaxBytes">Bytes to read of each value, up to <see cref="MaxValueBytes"/>.</param>
public sealed record PreviewQuery(IReadOnlyList<byte[]> Keys, int MaxBytes)
{
    public const int MaxKeys = 500;

    public const int MaxValueBytes = 4096;

    /// <summary>The revision to read; 0 for the current revision.</summary>
    public long Revision { get; init; }

    /// <summary>The prefix that all keys share.</summary>
    public ReadOnlyMemory<byte> CommonPrefix => Keys.Count == 0 ? default : Keys[0].AsMemory(0, Keys[0].AsSpan().CommonPrefixLength(Keys[^1]));
}

/// <summary>The beginning of a value.</summary>
/// <param name="ValueStart">The first bytes of the value; null if the value is masked.</param>
/// <param name="ValueBytes">Size of the whole value.</param>
/// <param name="ModRevision">Revision of the key's last change.</param>
public sealed record KeyPreview(byte[] Key, byte[]? ValueStart, int ValueBytes, long ModRevision)
{
    /// <summary>Time and origin of the last change; null if unknown.</summary>
    public ChangeOrigin? Origin { get; init; }
}

/// <summary>Selects changes of a key.</summary>
/// <param name="Before"><see cref="KeyRevisionsPage.NextBefore"/> of the previous page; 0 for the newest changes.</param>
/// <param name="Limit">Maximum number of changes on the page, 1 to 1000.</param>
public sealed record KeyRevisionsQuery(ReadOnlyMemory<byte> Key, long Before, int Limit);

/// <summary>A change of a key that is not compacted.</summary>
/// <param name="Revision">Revision of the change. A compaction keeps the current value of each key, so this revision can be lower than the compacted
/// revision.</param>
/// <param name="RecordBytes">Size of the change in the store.</param>
public sealed record KeyRevision(long Revision, bool IsDelete, int RecordBytes)
{
    /// <summary>Time and origin; null if unknown.</summary>
    public ChangeOrigin? Origin { get; init; }
}

/// <summary>A page of a key's changes.</summary>
/// <param name="Changes">The changes, newest first.</param>
/// <param name="NextBefore">Pass it as <see cref="KeyRevisionsQuery.Before"/> for the next page; 0 on the last page.</param>
/// <param name="CompactRevision">The compacted revision. Of earlier changes, only the change that was current at that revision is kept. 0 if nothing was compacted.</param>
/// <param name="Revision">The current revision of the store.</param>
public sealed record KeyRevisionsPage(IReadOnlyList<KeyRevision> Changes, long NextBefore, long CompactRevision, long Revision);

/// <summary>Selects the differences between two revisions.</summary>
/// <param name="Prefix">Prefix of the keys; empty for all keys.</param>
/// <param name="From">The first revision.</param>
/// <param name="To">The second revision; 0 for the current revision.</param>
/// <param name="Cursor"><see cref="RevisionDiffPage.NextCursor"/> of the previous page; null for the first page.</param>
/// <param name="Limit">Maximum number of changes on the page, 1 to 1000.</param>
public sealed record RevisionDiffQuery(ReadOnlyMemory<byte> Prefix, long From, long To, byte[]? Cursor, int Limit);

/// <summary>How a key differs between two revisions.</summary>
public enum KeyChangeKind
{
    /// <summary>The key exists only at the second revision.</summary>
    Added,

    /// <summary>The key was written in between.</summary>
    Changed,

    /// <summary>The key exists only at the first revision.</summary>
    Removed,
}

/// <summary>A key that differs between two revisions.</summary>
/// <param name="FromRevision">Revision of its value at the first revision; 0 if it did not exist.</param>
/// <param name="ToRevision">Revision of its value at the second revision; 0 if it does not exist.</param>
public sealed record KeyChange(byte[] Key, KeyChangeKind Kind, long FromRevision, long ToRevision);

/// <summary>A page of differences between two revisions.</summary>
/// <param name="Changes">The differences, in key order. A page can have fewer than requested although more follow.</param>
/// <param name="NextCursor">The cursor for the next page; null on the last page.</param>
/// <param name="From">The first revision.</param>
/// <param name="To">The second revision.</param>
public sealed record RevisionDiffPage(IReadOnlyList<KeyChange> Changes, byte[]? NextCursor, long From, long To);

/// <summary>Selects the folders whose space is measured.</summary>
/// <param name="Prefix">Prefix of the keys; empty for all keys.</param>
/// <param name="Delimiter">The character at the end of folder names; usually '/'.</param>
/// <param name="Cursor"><see cref="SpacePage.NextCursor"/> of the previous page; null for the first page.</param>
public sealed record SpaceQuery(ReadOnlyMemory<byte> Prefix, byte Delimiter, byte[]? Cursor)
{
    /// <summary>The revision to measure; 0 for the current revision. For further pages, pass <see cref="SpacePage.Revision"/> of the first page.</summary>
    public long Revision { get; init; }
}

/// <summary>The space of a folder, or of a key outside of folders. Deleted keys are included until they are compacted.</summary>
/// <param name="Name">The whole key, or the whole prefix of the folder including the delimiter.</param>
/// <param name="IsFolder">True for a folder, false for a key.</param>
/// <param name="Keys">Number of existing keys.</param>
/// <param name="LiveBytes">Size of the current values of these keys, including overhead.</param>
/// <param name="PastRevisions">Number of older values and deletions.</param>
/// <param name="PastBytes">Size of older values and deletions. A compaction frees it.</param>
public sealed record SpaceEntry(byte[] Name, bool IsFolder, long Keys, long LiveBytes, long PastRevisions, long PastBytes)
{
    public long Bytes => LiveBytes + PastBytes;
}

/// <summary>A page with the space of folders. A page ends after a fixed number of keys.</summary>
/// <param name="Entries">The entries, in key order. The last folder may continue on the next page, with the same name.</param>
/// <param name="NextCursor">The cursor for the next page; null on the last page.</param>
/// <param name="Revision">The revision that was measured.</param>
public sealed record SpacePage(IReadOnlyList<SpaceEntry> Entries, byte[]? NextCursor, long Revision);

/// <summary>A search in keys and values.</summary>
/// <param name="Prefix">Only keys with this prefix are searched; empty for all keys.</param>
/// <param name="Text">Text or regular expression. Upper and lower case are equal, unless <see cref="MatchesCase"/> is set.</param>
/// <param name="Limit">The search ends after this many results.</param>
public sealed record FindQuery(ReadOnlyMemory<byte> Prefix, string Text, int Limit)
{
    /// <summary>The largest <see cref="Limit"/>.</summary>
    public const int MaxLimit = 10_000;

    /// <summary>
    /// True if the text is a regular expression. Backreferences and lookarounds are not supported, so that the search time depends only on the length of the
    /// searched text.
    /// </summary>
    public bool IsPattern { get; init; }

    public bool MatchesCase { get; init; }

    /// <summary>A match counts only if it neither begins nor ends within a word. An address is one word.</summary>
    public bool MatchesWholeWords { get; init; }

    /// <summary>A name matches if it contains all words of the text, in any order. Has no effect on values and regular expressions.</summary>
    public bool MatchesFragments { get; init; }

    public bool InNames { get; init; } = true;

    public bool InValues { get; init; }

    /// <summary>The revision to search; 0 for the current revision.</summary>
    public long Revision { get; init; }

    /// <summary>Prefixes of keys whose values are not searched.</summary>
    public IReadOnlyList<byte[]> HiddenValues { get; init; } = [];

    /// <summary>Replaces a matching value before its excerpt is taken; null to take excerpts from the values themselves.</summary>
    public ExcerptSource? ExcerptSource { get; init; }

    /// <summary>Excerpts have signs for the white space at the ends of a value.</summary>
    public bool ShowsEdgeSpaces { get; init; }

    /// <summary>Whether a caller who may read no key below the prefix is refused. Otherwise that caller finds nothing.</summary>
    public bool NeedsPermission { get; init; }
}

/// <summary>Returns the text from which the excerpt of a value is taken; null for the value itself. Called on any thread, possibly twice.</summary>
public delegate byte[]? ExcerptSource(ReadOnlySpan<byte> key, ReadOnlySpan<byte> value);

/// <summary>Progress of a search.</summary>
/// <param name="Hits">New results since the last progress: first matching keys, then matching values, each in key order.</param>
/// <param name="SearchedKeys">Number of keys searched so far.</param>
/// <param name="Revision">The revision that is searched. It does not change during the search.</param>
public sealed record FindProgress(IReadOnlyList<FindHit> Hits, long SearchedKeys, long Revision)
{
    /// <summary>Whether the caller may not read all keys below the prefix. Only the readable ones are searched.</summary>
    public bool IsPartial { get; init; }
}

/// <summary>A search result.</summary>
/// <param name="ModRevision">Revision of its last change.</param>
/// <param name="InName">The matches in the key, in bytes; empty if only the value matches.</param>
/// <param name="Excerpt">The match in the value with the text around it; null if the key matches.</param>
public sealed record FindHit(byte[] Key, long ModRevision, IReadOnlyList<(int Start, int Length)> InName, FindExcerpt? Excerpt);

/// <summary>A match in a value, as one line. Characters that cannot be printed are replaced by spaces.</summary>
/// <param name="Before">The text before the match.</param>
/// <param name="Match">The match, or its beginning.</param>
/// <param name="After">The text after the match.</param>
public sealed record FindExcerpt(string Before, string Match, string After)
{
    /// <summary>The match is in a part of the value that <see cref="FindQuery.ExcerptSource"/> has removed.</summary>
    public static readonly FindExcerpt Hidden = new("", "", "");
}
