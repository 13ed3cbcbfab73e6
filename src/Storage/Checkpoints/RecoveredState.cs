using WebEtcd.Raft;
using WebEtcd.Storage.DataDirectory;
using WebEtcd.Storage.Wal;

namespace WebEtcd.Storage.Checkpoints;

/// <summary>The content of the data directory when it was opened.</summary>
public sealed class RecoveredState
{
    private IReadOnlyList<Entry>? _entries;

    /// <summary>Null for a new data directory.</summary>
    public required NodeIdentity? Identity { get; init; }

    /// <summary>The last hard state. Its commit index is at least the checkpoint's index and at most the last entry's index.</summary>
    public required HardState HardState { get; init; }

    /// <summary>The commit index as it was written. After an incomplete batch it can be beyond the last entry.</summary>
    public required ulong WrittenCommit { get; init; }

    /// <summary>Null unless a crash has interrupted the last write.</summary>
    public DiscardedLogEnd? DiscardedLogEnd { get; init; }

    /// <summary>
    /// Names the file of the log that is cut or missing, so that acknowledged entries may be lost; null if there is none.
    /// Nothing can be appended before <see cref="NodeStorage.AcceptLogLoss"/>.
    /// </summary>
    public StorageException? LogLoss { get; init; }

    /// <summary>Index of the last entry of the log.</summary>
    public ulong LastIndex { get; private init; }

    /// <summary>Null if there is no checkpoint yet. Then all entries since the start of the log must be applied.</summary>
    public required RecoveredCheckpoint? Checkpoint { get; init; }

    /// <summary>Index of the entry before the first loaded entry. The log on disk may have earlier ones.</summary>
    public required ulong LogStartIndex { get; init; }

    /// <summary>Term of the entry at <see cref="LogStartIndex"/>.</summary>
    public required ulong LogStartTerm { get; init; }

    /// <summary>The entries of the log, without gaps.</summary>
    /// <exception cref="InvalidOperationException"><see cref="ReleaseEntries"/> was called.</exception>
    public required IReadOnlyList<Entry> Entries
    {
        get => _entries ?? throw new InvalidOperationException("The recovered entries were released.");
        init => _entries = value;
    }

    /// <summary>Call this when the log in memory has the entries. This object lives as long as the node, and they may take more than 100 MB.</summary>
    public void ReleaseEntries() => _entries = null;

    internal static RecoveredState Of(NodeIdentity? identity, RecoveredCheckpoint? checkpoint, HardState hardState, LoadedLog loaded, LogEnd end, string lastFile)
    {
        (ulong startIndex, ulong startTerm, IReadOnlyList<Entry> entries) = loaded;
        ulong last = startIndex + (ulong)entries.Count;
        ulong applied = checkpoint?.AppliedIndex ?? 0;
        if (applied > last)
        {
            end = end with { Loss = end.Loss ?? new StorageException($"the log ends at entry {last}, before the checkpoint's entry {applied}", lastFile) };

            // The checkpoint has all that is left of the log.
            (startIndex, startTerm, entries, last) = (applied, checkpoint!.AppliedTerm, [], applied);
            hardState = hardState.Term < startTerm ? new HardState(startTerm, 0, applied) : hardState;
        }

        return new RecoveredState
        {
            Identity = identity,

            // The last batch may be incomplete. Missing entries were never acknowledged here, and the leader sends the commit index again.
            HardState = hardState with { Commit = Math.Clamp(hardState.Commit, applied, last) },
            WrittenCommit = hardState.Commit,
            DiscardedLogEnd = end.Discarded,
            LogLoss = end.Loss,
            LastIndex = last,
            Checkpoint = checkpoint,
            LogStartIndex = startIndex,
            LogStartTerm = startTerm,
            Entries = entries,
        };
    }
}
