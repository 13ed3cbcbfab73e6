using WebEtcd.Node.Backups.Chains;
using WebEtcd.StateMachine;
using WebEtcd.StateMachine.Mvcc;

namespace WebEtcd.Node.Backups.Jobs;

/// <summary>What the rules of the continuous backup ask about a member's history. No call changes anything. Thread-safe.</summary>
internal interface IRecentChanges
{
    /// <summary>The last applied index, and the revision at that index.</summary>
    (ulong Index, long Revision) Position { get; }

    long CompactedRevision { get; }

    /// <summary>Whether a compaction was applied since the start, and none has begun to delete revisions.</summary>
    bool IsFirstCompactionWaiting { get; }

    /// <summary>Whether the changes of tables should be saved soon, because their journal is filling.</summary>
    bool IsFilling { get; }

    /// <summary>Whether the cluster follows, or has followed, another one.</summary>
    bool IsCopy { get; }

    /// <summary>Whether the entries after one index, up to another one, may have changed tables.</summary>
    bool HasTableChanges(ulong afterIndex, ulong lastIndex = ulong.MaxValue);

    /// <summary>Whether all changes after a position can still be read.</summary>
    bool Reaches(BackupPosition position);

    /// <summary>In milliseconds since 1970; 0 if unknown.</summary>
    long TimeMsOf(long revision);
}

internal sealed class RecentChanges(EtcdStateMachine machine) : IRecentChanges
{
    private readonly ChangeJournal _journal = machine.Journal!;
    private readonly HistoryTail _history = new(machine.Kv);
    private readonly long _compactedAtStart = machine.Kv.CompactedRevision;

    public (ulong Index, long Revision) Position => _journal.Position;

    public long CompactedRevision => machine.Kv.CompactedRevision;

    public bool IsFirstCompactionWaiting => CompactedRevision > _compactedAtStart && _history.Reaches(_compactedAtStart);

    public bool IsFilling => _journal.IsFilling;

    public bool IsCopy => machine.Follow.State is not null;

    public bool HasTableChanges(ulong afterIndex, ulong lastIndex = ulong.MaxValue) => _journal.HasChanges(afterIndex, lastIndex);

    public bool Reaches(BackupPosition position) => _journal.Reaches(position.Index) && _history.Reaches(position.Revision);

    public long TimeMsOf(long revision) => _history.TimeMsOf(revision);
}
