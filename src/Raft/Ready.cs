namespace WebEtcd.Raft;

/// <summary>Role of a member.</summary>
public enum RaftRole
{
    Follower = 0,
    Candidate = 1,
    Leader = 2,
    PreCandidate = 3,
}

/// <summary>The part of a member's state that is not stored: its role and the known leader.</summary>
/// <param name="Leader">Member id of the leader; 0 if unknown.</param>
public readonly record struct SoftState(ulong Leader, RaftRole Role);

/// <summary>A confirmed read. It may be served after all entries up to <paramref name="Index"/> are applied.</summary>
/// <param name="Index">Commit index when the request arrived.</param>
/// <param name="RequestContext">The context that was given to <see cref="RaftNode.ReadIndex"/>.</param>
public readonly record struct ReadState(ulong Index, ReadOnlyMemory<byte> RequestContext);

/// <summary>
/// Work that a <see cref="RaftNode"/> hands to its owner, to be done in this order: store <see cref="Snapshot"/>, <see cref="Entries"/> and
/// <see cref="HardState"/>; send <see cref="Messages"/>; apply <see cref="CommittedEntries"/>; advance.
/// </summary>
/// <remarks>
/// "Store" means that <see cref="RaftConfig.Storage"/> has the content. The owner applies at once, because committed
/// entries are on the disks of a quorum. Only requests for votes and the messages after
/// <see cref="MessagesBeforeStorage"/> wait, until this Ready and all earlier ones are synced.
/// </remarks>
public sealed class Ready
{
    /// <summary>Null if the soft state has not changed since the last Ready.</summary>
    public SoftState? SoftState { get; init; }

    /// <summary>Null if the hard state has not changed since the last Ready.</summary>
    public HardState? HardState { get; init; }

    public IReadOnlyList<ReadState> ReadStates { get; init; } = [];

    /// <summary>
    /// Entries to store before the messages are sent. The first entry may replace a stored entry: then truncate the stored log before that index.
    /// </summary>
    public IReadOnlyList<Entry> Entries { get; init; } = [];

    /// <summary>A snapshot from the leader, to be stored and applied; null if the leader sent no snapshot.</summary>
    public Snapshot? Snapshot { get; init; }

    /// <summary>Entries to apply, in order. Each entry is handed out once, without gaps.</summary>
    public IReadOnlyList<Entry> CommittedEntries { get; init; } = [];

    public IReadOnlyList<Message> Messages { get; init; } = [];

    /// <summary>
    /// How many of the first <see cref="Messages"/> may be sent before this Ready is stored, because they do not acknowledge its content. They include a
    /// leader's appends, so that followers write at the same time as the leader.
    /// </summary>
    public int MessagesBeforeStorage { get; init; }

    /// <summary>True when entries, term or vote have changed. Raft stays safe if a crash loses a new commit index alone.</summary>
    public bool MustSync { get; init; }
}

/// <summary>
/// Builds each <see cref="Ready"/>, and records the entries and the snapshot to confirm after it is stored and applied.
/// </summary>
internal sealed class ReadyBuilder
{
    private readonly RaftCore _core;
    private readonly List<Message> _selfMessages = [];
    private SoftState _lastSoftState;
    private HardState _lastHardState;
    private bool _awaitsAdvance;
    private IReadOnlyList<Entry> _applyingEntries = [];
    private (ulong Term, EntryId Last, Snapshot? Snapshot)? _storingState;

    /// <param name="stored">The hard state in storage. If the member has a newer hard state, the first Ready contains it.</param>
    public ReadyBuilder(RaftCore core, HardState stored)
    {
        _core = core;
        _lastSoftState = core.SoftState;
        _lastHardState = stored.IsEmpty ? core.HardState : stored with { Commit = Math.Max(stored.Commit, core.Config.Storage.FirstIndex - 1) };
    }

    public bool HasReady =>
        _core.Log.HasNextUnstableEntries
        || _core.Log.HasNextCommittedEntries
        || !_core.Outbox.IsEmpty
        || _core.ReadStates.Count > 0
        || _core.SoftState != _lastSoftState
        || _core.HardState != _lastHardState
        || _core.Log.NextUnstableSnapshot is not null;

    public Ready Next()
    {
        if (_awaitsAdvance)
        {
            throw new InvalidOperationException("the last Ready was not followed by AdvanceBeforeSync");
        }

        RaftLog log = _core.Log;
        SoftState softState = _core.SoftState;
        HardState hardState = _core.HardState;
        IReadOnlyList<Entry> entries = log.NextUnstableEntries();
        IReadOnlyList<Entry> committed = log.NextCommittedEntries();
        Snapshot? snapshot = log.NextUnstableSnapshot;
        HardState? changedHardState = hardState != _lastHardState ? hardState : null;
        List<Message>? messages = _core.Outbox.TakeImmediate();
        int beforeStorage = messages?.Count ?? 0;
        messages = _core.Outbox.SplitAfterAppend(messages, _selfMessages);
        var ready = new Ready
        {
            SoftState = softState != _lastSoftState ? softState : null,
            HardState = changedHardState,
            ReadStates = TakeReadStates(),
            Entries = entries,
            Snapshot = snapshot,
            CommittedEntries = committed,
            Messages = messages is null ? [] : messages,
            MessagesBeforeStorage = beforeStorage,
            MustSync = entries.Count > 0 || hardState.Vote != _lastHardState.Vote || hardState.Term != _lastHardState.Term,
        };
        _lastSoftState = softState;
        _lastHardState = hardState;
        RecordInProgress(committed, snapshot);
        return ready;
    }

    /// <summary>Records that the last Ready is stored and applied.</summary>
    /// <param name="ownMessages">Gets the member's messages to itself.</param>
    public void Advance(List<Message> ownMessages)
    {
        _awaitsAdvance = false;
        ownMessages.AddRange(_selfMessages);
        _selfMessages.Clear();
        if (_storingState is { } storing)
        {
            _storingState = null;
            _core.OnStored(storing.Term, storing.Last, storing.Snapshot);
        }

        IReadOnlyList<Entry> applied = _applyingEntries;
        _applyingEntries = [];
        _core.OnApplied(applied);
    }

    private void RecordInProgress(IReadOnlyList<Entry> committed, Snapshot? snapshot)
    {
        RaftLog log = _core.Log;
        _awaitsAdvance = true;
        _applyingEntries = committed;
        if (log.HasUnstableEntries || snapshot is not null)
        {
            _storingState = (_core.Term, LastUnstableEntry(), snapshot);
        }

        log.AcceptUnstable();
        if (committed.Count > 0)
        {
            log.AcceptApplying(committed[^1].Index);
        }
    }

    /// <summary>Reports the end of the log even without new entries, because an earlier report may have been ignored after a change of term.</summary>
    private EntryId LastUnstableEntry() => _core.Log.HasUnstableEntries ? _core.Log.LastEntryId : default;

    private List<ReadState> TakeReadStates()
    {
        if (_core.ReadStates.Count == 0)
        {
            return [];
        }

        List<ReadState> taken = _core.ReadStates;
        _core.ReadStates = [];
        return taken;
    }
}
