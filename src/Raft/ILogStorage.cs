namespace WebEtcd.Raft;

/// <summary>Why a part of the log cannot be read.</summary>
public enum LogReadError
{
    None = 0,

    /// <summary>The index lies at or before the last snapshot.</summary>
    Compacted,

    /// <summary>The index lies beyond the end of the stored log.</summary>
    Unavailable,

    /// <summary>The snapshot is still being made; try again later.</summary>
    SnapshotTemporarilyUnavailable,
}

/// <summary>The stored part of the log, as <see cref="RaftNode"/> reads it. Called on the raft thread, so it must not wait for a disk.</summary>
public interface ILogStorage
{
    /// <summary>The stored hard state and configuration; both are empty for a member that has never run.</summary>
    (HardState HardState, ConfState ConfState) InitialState();

    /// <summary>
    /// Entries in [<paramref name="low"/>, <paramref name="high"/>): the first entry, and then as many more as fit into <paramref name="maxBytes"/>.
    /// </summary>
    LogReadError Entries(ulong low, ulong high, ulong maxBytes, out IReadOnlyList<Entry> entries);

    /// <summary>Term of the entry at an index in [<see cref="FirstIndex"/> - 1, <see cref="LastIndex"/>].</summary>
    LogReadError Term(ulong index, out ulong term);

    /// <summary>Index of the last entry. Without entries, the index of the snapshot.</summary>
    ulong LastIndex { get; }

    /// <summary>Index of the first readable entry: the snapshot's index + 1.</summary>
    ulong FirstIndex { get; }

    /// <summary>The most recent snapshot.</summary>
    LogReadError Snapshot(out Snapshot? snapshot);
}

/// <summary>
/// The stored state of a member besides its log: term, vote and commit index. A new term or vote must be on disk before a message that acknowledges it is
/// sent.
/// </summary>
/// <param name="Term">Latest term that the member has seen.</param>
/// <param name="Vote">Member that this member voted for in <paramref name="Term"/>; 0 if it has not voted.</param>
/// <param name="Commit">Highest index known to be committed. After a crash it may be lower than the last applied index, because it is not synced.</param>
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

/// <summary>The state of the state machine at an index of the log. The data may be only a reference to a file that the transport sends separately.</summary>
public sealed record Snapshot(SnapshotMetadata Metadata, ReadOnlyMemory<byte> Data);
