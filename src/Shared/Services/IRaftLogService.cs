using WebEtcd.Shared.Errors;

namespace WebEtcd.Shared.Services;

/// <summary>
/// Reads the Raft log of the member that serves the call. While authentication is on, only root may use it, because entries contain the keys of all users.
/// Values, passwords, password hashes and tokens are never returned.
/// </summary>
public interface IRaftLogService
{
    /// <summary>
    /// Returns entries, and the current indexes of the log. Throws <see cref="EtcdException"/> if the caller may not read the log, or if the member does not
    /// respond in time.
    /// </summary>
    ValueTask<RaftLogPage> ReadAsync(RaftLogQuery query, CallContext context);
}

/// <summary>Selects entries of the Raft log.</summary>
/// <param name="LastIndex">The highest index; 0 for the newest entries.</param>
/// <param name="Limit">Maximum number of entries, 1 to <see cref="MaxLimit"/>.</param>
public sealed record RaftLogQuery(ulong LastIndex, int Limit)
{
    public const int MaxLimit = 200;
}

/// <summary>A part of a member's Raft log.</summary>
/// <param name="Marks">The indexes of the log when it was read.</param>
/// <param name="Entries">The entries, oldest first and without gaps. Empty if the log has none of the requested entries.</param>
public sealed record RaftLogPage(RaftLogMarks Marks, IReadOnlyList<RaftLogEntry> Entries);

/// <summary>The indexes of a member's log at one moment.</summary>
/// <param name="FirstIndex">The first entry in memory. Earlier entries were removed after a checkpoint, or because all members have stored them.</param>
/// <param name="StableIndex">The last entry on this member's disk. Later ones can be committed and applied.</param>
/// <param name="LastIndex">The last entry, which may not be on disk yet.</param>
/// <param name="CommitIndex">The last entry that is known to be committed.</param>
/// <param name="AppliedIndex">The last entry that is applied.</param>
/// <param name="CheckpointIndex">The last entry in the last checkpoint; 0 if there was none since the member started.</param>
public sealed record RaftLogMarks(
    ulong MemberId, ulong Term, ulong FirstIndex, ulong StableIndex, ulong LastIndex, ulong CommitIndex, ulong AppliedIndex, ulong CheckpointIndex)
{
    /// <summary>The last entry that was deleted; 0 if the log is complete.</summary>
    public ulong CompactedIndex => FirstIndex - 1;
}

/// <summary>A decoded entry of the Raft log.</summary>
/// <param name="SizeBytes">Size of the whole entry, including values.</param>
/// <param name="User">The user who made the request; empty if unknown, and always while authentication is off.</param>
/// <param name="RequestId">Id of the request on the member that proposed it; 0 for none. Its first 16 bits are the last 16 bits of that member's id.</param>
/// <param name="Items">The content of the request, at most <see cref="MaxItems"/> items.</param>
/// <param name="ItemsLeftOut">Number of further items.</param>
public sealed record RaftLogEntry(
    ulong Index, ulong Term, RaftEntryKind Kind, int SizeBytes, string User, ulong RequestId, IReadOnlyList<RaftLogItem> Items, int ItemsLeftOut)
{
    /// <summary>Maximum number of items for one entry.</summary>
    public const int MaxItems = 16;
}

/// <summary>Kind of an entry in the Raft log.</summary>
public enum RaftEntryKind
{
    /// <summary>This version does not know the request.</summary>
    Unknown = 0,

    /// <summary>The entry is too large to decode together with other entries. Request this entry alone.</summary>
    NotDecoded,

    /// <summary>The empty first entry of a new leader.</summary>
    NoOp,
    Put,
    DeleteRange,
    Range,
    Txn,
    Compaction,
    LeaseGrant,
    LeaseRevoke,

    /// <summary>The remaining times of leases, from which a new leader continues.</summary>
    LeaseCheckpoint,
    Alarm,

    Authenticate,

    /// <summary>A change of users, of roles, or of whether authentication is on.</summary>
    Auth,

    /// <summary>The cluster version, or a downgrade of it.</summary>
    ClusterVersion,

    /// <summary>Name and client URLs of a member.</summary>
    MemberAttributes,

    /// <summary>A member is added, removed, changed or promoted.</summary>
    MemberChange,

    /// <summary>Revisions of another cluster that this cluster copies, or a step of its takeover.</summary>
    Follow,

    /// <summary>The limit of a folder is set or removed.</summary>
    Limit,
}

/// <summary>A part of an entry, such as an operation, a compare, a lease or a user.</summary>
/// <param name="Word">The action: <c>put</c>, <c>delete</c>, <c>if</c>, <c>grant</c> and so on.</param>
/// <param name="Key">The key, truncated to <see cref="MaxKeyBytes"/>; null for an entry without a key.</param>
/// <param name="RangeEnd">The end of the range as in requests, also truncated; null for a single key.</param>
/// <param name="ValueBytes">Size of the value; -1 for an entry without a value. The value itself is never returned.</param>
/// <param name="Note">Further details as text; empty for none.</param>
public sealed record RaftLogItem(string Word, byte[]? Key, byte[]? RangeEnd, long ValueBytes, string Note)
{
    /// <summary>Maximum number of bytes of a key that are returned.</summary>
    public const int MaxKeyBytes = 512;

    /// <summary>Length of the whole key if it is truncated; otherwise 0.</summary>
    public int WholeKeyBytes { get; init; }
}
