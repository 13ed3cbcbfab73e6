using System.Collections.Immutable;
using WebEtcd.Node.Backups.Chains;

namespace WebEtcd.Node.Backups.Jobs;

/// <summary>What a member does for the continuous backup.</summary>
internal enum ChainRole
{
    /// <summary>It has not listed the place yet, or has left its chain. The next listing decides.</summary>
    Searching,

    /// <summary>Another member keeps the place up to date.</summary>
    Standby,

    /// <summary>The place lacks changes. It gives the leader some seconds to save them, and then writes itself.</summary>
    Waiting,

    Writing,
}

/// <summary>All that a member knows of its continuous backup. <see cref="ChainRules"/> makes each state from the one before.</summary>
/// <param name="CompleteAtMs">When the place last had all changes, by the monotonic clock.</param>
internal sealed record ChainState(long CompleteAtMs)
{
    /// <summary>When the backup began to run in this process, by the monotonic clock.</summary>
    public long StartedAtMs { get; } = CompleteAtMs;

    public ChainRole Role { get; init; }

    /// <summary>Never null while it is <see cref="ChainRole.Writing"/>, like <see cref="Position"/>.</summary>
    public ulong? Chain { get; init; }

    /// <summary>Where the next piece begins.</summary>
    public BackupPosition? Position { get; init; }

    /// <summary>The index at which the earliest piece of the chain begins, or will begin.</summary>
    public ulong FirstIndex { get; init; }

    /// <summary>Beginning of the last period that can be restored.</summary>
    public BackupPosition? PeriodStart { get; init; }

    /// <summary>The last state that can be restored. It stays behind the position until a full backup follows a gap or a damaged file.</summary>
    public BackupPosition? Restorable { get; init; }

    /// <summary>A piece without changes shows a new chain to the other members, or joins a later base to the period.</summary>
    public bool NeedsPiece { get; init; }

    /// <summary>While it is <see cref="ChainRole.Waiting"/>, the state that the place lacked.</summary>
    public AwaitedState? Awaited { get; init; }

    /// <summary>Chains that this process never continues again.</summary>
    public ImmutableHashSet<ulong> LeftChains { get; init; } = [];

    /// <summary>The full backups that were under way or saved last when the key was replaced. They cannot be bases.</summary>
    public IReadOnlyList<BackupPosition?> BackupsOfOldKey { get; init; } = [];

    /// <summary>When the last step began, by the monotonic clock.</summary>
    public long StepAtMs { get; init; }

    public ulong Term { get; init; }

    public ulong LeaderId { get; init; }

    /// <summary>This member's index at the last listing or change of leader.</summary>
    public ulong ListedIndex { get; init; }

    public ChainListing? Listing { get; init; }

    public BackupGap? Gap { get; init; }

    public long GapCount { get; init; }

    public ChainFailure? Failure { get; init; }

    public ChainTimes Due { get; init; } = new();

    /// <summary>Whether a full backup and the pieces lead to the position.</summary>
    public bool HasBase => Restorable is not null && Position is not null && Restorable.Index >= Position.Index;
}

/// <summary>What a stopping member does for the continuous backup.</summary>
internal abstract record LastPiece
{
    /// <summary>The place has all changes of this member.</summary>
    public sealed record NotNeeded : LastPiece;

    public sealed record Due(ulong Chain, BackupPosition From) : LastPiece;

    /// <summary>The member has changes, but the place has no chain of its history.</summary>
    public sealed record WithoutChain : LastPiece;
}

/// <summary>When the next actions are due, by the monotonic clock.</summary>
/// <param name="BackupDelayMs">The pause after the last full backup that was requested.</param>
internal sealed record ChainTimes(long ListMs = long.MinValue, long PieceMs = long.MinValue, long BackupMs = long.MinValue, long BackupDelayMs = 0);

/// <param name="AtMs">When it was first missed, by the monotonic clock.</param>
internal sealed record AwaitedState(ulong Index, long Revision, long AtMs);

/// <summary>The times are those of the monotonic clock.</summary>
/// <param name="IsMemberBehind">Whether the wait for the leader's entries timed out. The place is not the cause then.</param>
internal sealed record ChainFailure(string Reason, long SinceMs, long RetryAtMs, long NextDelayMs, bool IsMemberBehind);

/// <summary>What a member saw when it listed the place.</summary>
/// <param name="ValidUntilMs">After this time, by the monotonic clock, the member no longer knows that another one saves the changes.</param>
/// <param name="Writer">ID of the member that had written last; 0 for none, and for this member, which may have given way since.</param>
/// <param name="NeededFiles">The files that a restore of the latest state reads.</param>
internal sealed record ChainListing(
    long ValidUntilMs, ulong Writer, long UnsavedRevisions, long UnsavedMs, IReadOnlyList<ChainFile> NeededFiles, IReadOnlyList<ChainFile> DamagedFiles);

/// <summary>A member at one moment.</summary>
/// <param name="NowMs">By the monotonic clock.</param>
/// <param name="WallMs">In milliseconds since 1970.</param>
/// <param name="LastCaptured">The state in its latest full backup, which may still be under way.</param>
internal sealed record MemberMoment(
    ulong MemberId, ulong Term, ulong LeaderId, long NowMs, long WallMs, IRecentChanges Changes, BackupPosition? LastCaptured)
{
    public bool IsLeader => LeaderId == MemberId;

    /// <summary>The state in its latest full backup that is complete.</summary>
    public BackupPosition? LastSaved { get; init; }

    public required RevisionAges Ages { get; init; }

    /// <param name="timeMs">The time of the revision by a wall clock.</param>
    public long AgeMsOf(long revision, long timeMs) => Ages.Correct(revision, WallMs - timeMs, NowMs);
}
