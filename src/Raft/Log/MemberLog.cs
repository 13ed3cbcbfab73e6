namespace WebEtcd.Raft;

/// <summary>Names an entry. Two logs with the same position are equal up to it.</summary>
internal readonly record struct LogPosition(ulong Index, ulong Term)
{
    /// <summary>The predecessor in an append, or the candidate's last entry in a request for a vote.</summary>
    public static LogPosition In(Message message) => new(message.Index, message.LogTerm);

    /// <summary>Compares the ends of two logs (rule 10).</summary>
    public bool IsBehind(LogPosition other) => Term < other.Term || (Term == other.Term && Index < other.Index);
}

/// <summary>
/// The member's log as the protocol sees it: the entries of the one store, and how far they are handed out for the
/// disk, committed and applied. Only this class adds or replaces entries; the owner only compacts applied ones.
/// </summary>
internal sealed class MemberLog
{
    private readonly EntryStore _store;

    /// <summary>The index of the last received snapshot that has replaced the log.</summary>
    private ulong _replacedUpTo;

    /// <summary>That snapshot, until a batch hands it out.</summary>
    private Snapshot? _received;

    /// <summary>The last index that a batch has handed out for applying, as an entry or in a snapshot.</summary>
    private ulong _handedToApply;

    /// <summary>Starts with the highest index that is known to be committed (rule 7).</summary>
    public MemberLog(EntryStore store, ulong storedCommit, ulong applied)
    {
        _store = store;
        if (applied != 0 && applied < Compacted)
        {
            throw new RaftInvariantException(
                $"the state machine is at index {applied}, but the log has no entries before {store.FirstIndex}");
        }

        Applied = _handedToApply = Math.Max(applied, Compacted);
        Commit = Math.Max(Applied, storedCommit);
        HandedToDisk = LastIndex;
        if (Commit > LastIndex)
        {
            throw new RaftInvariantException($"entry {Commit} is committed, but the log ends at {LastIndex}");
        }
    }

    /// <summary>The index before the first entry. Its term is still known.</summary>
    public ulong Compacted => _store.BaseIndex;

    public ulong Applied { get; private set; }

    public ulong Commit { get; private set; }

    /// <summary>The next batch has the entries after this index for the disk.</summary>
    public ulong HandedToDisk { get; private set; }

    public ulong LastIndex => _store.LastIndex;

    public LogPosition Last => new(LastIndex, TermAt(LastIndex));

    public bool HasPendingSnapshot => Applied < _replacedUpTo;

    public bool HasWork => HandedToDisk < LastIndex || _received is not null || HasEntriesToApply;

    private bool HasEntriesToApply => _handedToApply < Commit && !HasPendingSnapshot;

    /// <summary>0 for an index outside the log.</summary>
    public ulong TermAt(ulong index) => _store.FindTerm(index) ?? 0;

    public bool Has(LogPosition position) => _store.FindTerm(position.Index) == position.Term;

    /// <summary>The last position whose index and term do not exceed those of the limit (rules 17 and 26).</summary>
    public LogPosition LastWithin(LogPosition limit)
    {
        ulong index = Math.Min(limit.Index, LastIndex);
        while (TermAt(index) > limit.Term)
        {
            index--;
        }

        return new LogPosition(index, TermAt(index));
    }

    /// <summary>The first entry of the range, and as many more as fit. The result never changes.</summary>
    public IReadOnlyList<Entry> Read(ulong first, ulong last, ulong maxBytes = EntrySize.NoLimit) =>
        _store.Read(first, last, maxBytes);

    /// <summary>A snapshot that the log continues. If there is none, the store asks for one (rule 27).</summary>
    public Snapshot? FindSnapshot() => _store.RequestSnapshot();

    /// <summary>Whether a committed snapshot or change has yet to reach the state machine (rule 9).</summary>
    public bool HasUnappliedConfiguration() =>
        HasPendingSnapshot || Read(Applied + 1, Commit).Any(entry => entry.Type != EntryType.Normal);

    public void Add(ulong term, EntryType type, ReadOnlyMemory<byte> data) => _store.Add(term, type, data);

    /// <summary>Takes a leader's entries from the first one that the log lacks (rules 6 and 16).</summary>
    public void Merge(IReadOnlyList<Entry> entries)
    {
        for (int i = 0; i < entries.Count; i++)
        {
            Entry entry = entries[i];
            if (TermAt(entry.Index) != entry.Term)
            {
                if (entry.Index <= Commit)
                {
                    throw new RaftInvariantException(
                        $"an entry of term {entry.Term} would replace the committed entry {entry.Index}");
                }

                _store.Write(entries, skip: i);
                HandedToDisk = Math.Min(HandedToDisk, entry.Index - 1);
                return;
            }
        }
    }

    public void ReplaceBy(Snapshot snapshot)
    {
        _store.RestartAt(snapshot);
        _received = snapshot;
        Commit = HandedToDisk = _replacedUpTo = snapshot.Metadata.Index;
    }

    /// <exception cref="LostEntriesException">The index is beyond the log (rule 18).</exception>
    public void RaiseCommit(ulong index)
    {
        if (index > LastIndex)
        {
            throw new LostEntriesException(
                $"this member has lost entries: it has acknowledged entry {index}, but the log ends at {LastIndex}");
        }

        Commit = Math.Max(Commit, index);
    }

    public Snapshot? TakeSnapshotToInstall()
    {
        if (_received is not { } snapshot)
        {
            return null;
        }

        _handedToApply = _replacedUpTo;
        _received = null;
        _store.SettleSnapshotRequest();
        return snapshot;
    }

    public IReadOnlyList<Entry> TakeEntriesToStore()
    {
        IReadOnlyList<Entry> entries = Read(HandedToDisk + 1, LastIndex);
        HandedToDisk = LastIndex;
        return entries;
    }

    public IReadOnlyList<Entry> TakeEntriesToApply(ulong maxBytes)
    {
        IReadOnlyList<Entry> entries = HasEntriesToApply ? Read(_handedToApply + 1, Commit, maxBytes) : [];
        _handedToApply += (ulong)entries.Count;
        return entries;
    }

    /// <summary>Notes that the owner has installed or applied all that it has taken.</summary>
    public void FinishBatch() => Applied = _handedToApply;

    /// <summary>Rule 37. A received snapshot counts as applied, because it has replaced the log already.</summary>
    public void CheckInvariants()
    {
        ulong applied = Math.Max(Applied, _replacedUpTo);
        if (Compacted > applied || applied > Commit || Commit > LastIndex || HandedToDisk > LastIndex)
        {
            throw new RaftInvariantException(
                $"the indexes of the log are out of order: compacted {Compacted}, applied {applied}, "
                + $"committed {Commit}, handed to the disk {HandedToDisk}, last {LastIndex}");
        }
    }
}
