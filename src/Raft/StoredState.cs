namespace WebEtcd.Raft;

/// <summary>
/// The stored state of a member besides its log: term, vote and commit index. A new term or vote must be on disk
/// before a message that acknowledges it is sent.
/// </summary>
/// <param name="Term">Latest term that the member has seen.</param>
/// <param name="Vote">Member that this member voted for in <paramref name="Term"/>; 0 if it has not voted.</param>
/// <param name="Commit">
/// Highest index known to be committed. After a crash it may be lower than the last applied index, because it is not
/// synced.
/// </param>
public readonly record struct HardState(ulong Term, ulong Vote, ulong Commit)
{
    /// <summary>True for a member that has never run.</summary>
    public bool IsEmpty => this == default;
}

/// <summary>The members of the group at some log index.</summary>
public sealed class ConfState
{
    /// <summary>Members that vote.</summary>
    public IReadOnlyList<ulong> Voters { get; init; } = [];

    /// <summary>Members that receive the log and do not vote.</summary>
    public IReadOnlyList<ulong> Learners { get; init; } = [];
}

/// <summary>The position of a snapshot in the log, and the configuration at that position.</summary>
/// <param name="Index">Index of the last entry that the snapshot contains.</param>
public sealed record SnapshotMetadata(ulong Index, ulong Term, ConfState ConfState);

/// <summary>
/// The state of the state machine at an index of the log. The data may be only a reference to a file that the
/// transport sends separately.
/// </summary>
public sealed record Snapshot(SnapshotMetadata Metadata, ReadOnlyMemory<byte> Data);
