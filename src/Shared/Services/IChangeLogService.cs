using WebEtcd.Shared.Values;

namespace WebEtcd.Shared.Services;

/// <summary>The history of changes, with times and origins.</summary>
public interface IChangeLogService
{
    /// <summary>This member's compacted revision; 0 if nothing was compacted. It rises before the origins up to it are deleted.</summary>
    long CompactRevision { get; }

    /// <summary>
    /// Lists changes that are not compacted, newest first, of the keys that the caller may read. Each call passes the keys once.
    /// During a compaction, a page can have fewer changes than requested although more follow.
    /// </summary>
    /// <exception cref="Errors.EtcdException">The caller may read no key below the prefix.</exception>
    ValueTask<ChangeListPage> ListAsync(ChangesQuery query, CallContext context);

    /// <summary>Returns the revision that was current at a time. For user input, use <see cref="RevisionSearch"/>.</summary>
    ValueTask<RevisionAtTime> RevisionAtAsync(DateTimeOffset time, CallContext context);

    /// <summary>Returns time and origin of a revision; null if unknown. The caller must have checked that the user may read the revision's keys.</summary>
    ChangeOrigin? OriginOf(long revision);
}

/// <summary>Selects changes. With a time limit, changes without a known time are excluded, unless the changes before and after them match.</summary>
/// <param name="Prefix">Prefix of the changed keys; empty for all keys.</param>
/// <param name="Limit">Maximum number of changes on the page, 1 to <see cref="MaxLimit"/>.</param>
public sealed record ChangesQuery(ReadOnlyMemory<byte> Prefix, int Limit)
{
    /// <summary>The most changes of a page.</summary>
    public const int MaxLimit = 100_000;

    /// <summary>True if <see cref="Prefix"/> is a whole key.</summary>
    public bool IsSingleKey { get; init; }

    /// <summary>Only this key and later ones; empty for no limit.</summary>
    public ReadOnlyMemory<byte> FirstKey { get; init; }

    /// <summary>Only keys before this one; empty for no limit.</summary>
    public ReadOnlyMemory<byte> EndKey { get; init; }

    /// <summary>Only keys that contain these bytes; empty for all keys.</summary>
    public ReadOnlyMemory<byte> Contains { get; init; }

    /// <summary>The first revision; 0 for no limit.</summary>
    public long FromRevision { get; init; }

    /// <summary>The last revision; 0 for no limit.</summary>
    public long ToRevision { get; init; }

    /// <summary>The earliest time, in milliseconds since 1970; null for no limit.</summary>
    public long? SinceMs { get; init; }

    /// <summary>The latest time, in milliseconds since 1970; null for no limit.</summary>
    public long? UntilMs { get; init; }

    /// <summary>Selects changes by their origin.</summary>
    public OriginFilter Origin { get; init; } = OriginFilter.None;

    /// <summary>Selects changes by their kind; null for all kinds.</summary>
    public ChangeKind? Kind { get; init; }

    /// <summary>Only changes that create or update a key.</summary>
    public bool ExcludesDeletes { get; init; }

    /// <summary>
    /// Leaves out all changes of keys that are <see cref="RecordedChange.IsBusy">busy</see> now. Of a deleted key with five or more kept
    /// changes, only the deletion is listed.
    /// </summary>
    public bool ExcludesBusyKeys { get; init; }

    /// <summary>Only the changes of each key's newest revision. The other filters apply to those.</summary>
    public bool OnlyNewestOfKeys { get; init; }

    /// <summary>A page has only this many of the last matches of each revision; 0 for all. Only for a small <see cref="Limit"/>.</summary>
    public int MaxPerRevision { get; init; }

    /// <summary><see cref="ChangeListPage.Next"/> of the previous page; null for the newest changes.</summary>
    public ChangePlace? Before { get; init; }

    /// <summary>Whether to set <see cref="ChangeListPage.HasHiddenChanges"/>, which may take a second pass. Only without a prefix.</summary>
    public bool DetectsHiddenChanges { get; init; }

    /// <summary>Whether to set <see cref="RecordedChange.IsAlone"/>, which may take one more read for each update.</summary>
    public bool DetectsTransactions { get; init; }

    /// <summary>Whether to set <see cref="RecordedChange.IsBusy"/>, which takes a search among the times of the revisions.</summary>
    public bool DetectsBusyKeys { get; init; }
}

/// <summary>A page of changes.</summary>
/// <param name="Changes">The changes, newest first.</param>
/// <param name="Next">Pass it as <see cref="ChangesQuery.Before"/> for the next page; null on the last page.</param>
/// <param name="CompactRevision">The compacted revision. Of earlier changes, only the last change of each key that existed at that revision is kept. 0 if nothing was
/// compacted.</param>
/// <param name="Revision">The current revision of the store.</param>
public sealed record ChangeListPage(IReadOnlyList<RecordedChange> Changes, ChangePlace? Next, long CompactRevision, long Revision)
{
    /// <summary>Whether the caller may read only some of the keys below the prefix.</summary>
    public bool IsPartial { get; init; }

    /// <summary>Whether a compaction may have removed changes from the queried range of revisions and times, on any of its pages.</summary>
    public bool ReachesCompacted { get; init; }

    /// <summary>
    /// For a partial list: whether its revisions and its origin have also changed a key that the caller may not read. The other filters
    /// do not apply to it, so that it cannot be used to guess a name.
    /// </summary>
    public bool HasHiddenChanges { get; init; }
}

/// <summary>Position of a change in the history.</summary>
/// <param name="Revision">Revision of the transaction.</param>
/// <param name="Ordinal">Position in the transaction.</param>
public readonly record struct ChangePlace(long Revision, int Ordinal) : IComparable<ChangePlace>
{
    public static bool operator <(ChangePlace left, ChangePlace right) => left.CompareTo(right) < 0;

    public static bool operator >(ChangePlace left, ChangePlace right) => left.CompareTo(right) > 0;

    public static bool operator <=(ChangePlace left, ChangePlace right) => left.CompareTo(right) <= 0;

    public static bool operator >=(ChangePlace left, ChangePlace right) => left.CompareTo(right) >= 0;

    public int CompareTo(ChangePlace other) => (Revision, Ordinal).CompareTo((other.Revision, other.Ordinal));
}

/// <summary>A change of a key.</summary>
/// <param name="Place">Position in the history. Changes with the same revision belong to one transaction.</param>
/// <param name="Origin">Time and origin; null if unknown.</param>
public sealed record RecordedChange(ReadOnlyMemory<byte> Key, ChangePlace Place, ChangeKind Kind, ChangeOrigin? Origin)
{
    /// <summary>Whether this is known to be an update whose transaction has changed no other key, listed or not.</summary>
    public bool IsAlone { get; init; }

    /// <summary>Whether the key is busy now, as a heartbeat is: it exists, and has changed five times in the store's last minute.</summary>
    public bool IsBusy { get; init; }
}

/// <summary>The revision that was current at a time. The result is certain if <paramref name="Revision"/> equals <paramref name="Last"/>.</summary>
/// <param name="Revision">The last revision that is known to exist at that time; 0 for none.</param>
/// <param name="Last">The last revision that may have existed at that time. The times of the revisions in between are unknown.</param>
/// <param name="CompactRevision">The compacted revision; earlier revisions cannot be read. 0 if nothing was compacted.</param>
public readonly record struct RevisionAtTime(long Revision, long Last, long CompactRevision);
