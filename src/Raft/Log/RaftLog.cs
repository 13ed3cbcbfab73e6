// Parts of this file were translated from log.go of etcd-io/raft, and changed.
// Copyright The etcd Authors, Apache License 2.0. See NOTICE.

namespace WebEtcd.Raft;

/// <summary>
/// The whole log of one member: the stored part, then the unstable part (<see cref="UnstableLog"/>).
/// Invariant: Applied &lt;= Applying &lt;= Committed &lt;= LastIndex.
/// </summary>
internal sealed class RaftLog
{
    private readonly ILogStorage _storage;
    private readonly UnstableLog _unstable;
    private readonly ulong _maxApplyingBytes;

    public RaftLog(ILogStorage storage, ulong maxApplyingBytes)
    {
        _storage = storage;
        _unstable = new UnstableLog(storage.LastIndex + 1);
        _maxApplyingBytes = maxApplyingBytes;
        Committed = storage.FirstIndex - 1;
        Applying = Committed;
        Applied = Committed;
    }

    /// <summary>Highest index known to be stored by a quorum.</summary>
    public ulong Committed { get; private set; }

    /// <summary>Highest index that was handed to the owner to be applied.</summary>
    public ulong Applying { get; private set; }

    /// <summary>Highest index that the state machine has applied.</summary>
    public ulong Applied { get; private set; }

    public ulong FirstIndex => _unstable.Snapshot is { } snapshot ? snapshot.Metadata.Index + 1 : _storage.FirstIndex;

    public ulong LastIndex => _unstable.TryLastIndex(out ulong index) ? index : _storage.LastIndex;

    public EntryId LastEntryId
    {
        get
        {
            ulong index = LastIndex;
            return Term(index, out ulong term) == LogReadError.None
                ? new EntryId(term, index)
                : throw new RaftInvariantException($"the term of the last entry {index} cannot be read");
        }
    }

    public bool HasNextUnstableEntries => _unstable.HasNextEntries;

    public bool HasUnstableEntries => _unstable.Count > 0;

    public Snapshot? NextUnstableSnapshot => _unstable.NextSnapshot;

    /// <summary>True until a received snapshot is stored. Until then no entries are applied.</summary>
    public bool HasPendingSnapshot => _unstable.Snapshot is not null;

    /// <summary>
    /// Appends a leader's entries. Returns false if this log does not contain <paramref name="previous"/>. The log is truncated only where an entry differs:
    /// an old message must not remove entries that arrived after it.
    /// </summary>
    public bool TryAppend(EntryId previous, IReadOnlyList<Entry> entries, ulong leaderCommit, out ulong lastNewIndex)
    {
        lastNewIndex = previous.Index + (ulong)entries.Count;
        if (!Matches(previous))
        {
            return false;
        }

        int conflict = FindConflict(entries);
        if (conflict >= 0)
        {
            Append(entries, conflict);
        }

        CommitTo(Math.Min(leaderCommit, lastNewIndex));
        return true;
    }

    /// <summary>Appends entries[from..] and replaces the entries that they overlap. Throws if a committed entry would be replaced.</summary>
    public void Append(IReadOnlyList<Entry> entries, int from = 0)
    {
        ulong first = entries[from].Index;
        if (first <= Committed)
        {
            throw new RaftInvariantException($"entry {first} would replace a committed entry (committed up to {Committed})");
        }

        _unstable.TruncateAndAppend(entries, from);
    }

    /// <summary>Appends an entry that this leader created. It must directly follow the last entry of the log.</summary>
    public void AppendOwn(Entry entry) => _unstable.Append(entry);

    /// <summary>
    /// Estimates the last entry that this log shares with another log, which has <paramref name="term"/> at <paramref name="index"/>. Starts at that index and
    /// skips the entries of this log that have a higher term, because the other log cannot have them. Returns the first entry that is left, or term 0 with an
    /// index whose term cannot be read. This skips whole terms, so a leader needs one message for each term, not for each entry, to find where two logs
    /// diverge.
    /// </summary>
    public EntryId FindConflictByTerm(ulong index, ulong term)
    {
        for (; index > 0; index--)
        {
            if (Term(index, out ulong ours) != LogReadError.None)
            {
                return new EntryId(0, index);
            }

            if (ours <= term)
            {
                return new EntryId(ours, index);
            }
        }

        return default;
    }

    public IReadOnlyList<Entry> NextUnstableEntries() => _unstable.NextEntries();

    /// <summary>True if committed entries can be applied now.</summary>
    public bool HasNextCommittedEntries => !HasPendingSnapshot && Applying < Committed;

    public IReadOnlyList<Entry> NextCommittedEntries()
    {
        if (!HasNextCommittedEntries)
        {
            return [];
        }

        ulong low = Applying + 1;
        LogReadError error = Slice(low, Committed + 1, _maxApplyingBytes, out IReadOnlyList<Entry>? entries);
        return error == LogReadError.None ? entries : throw new RaftInvariantException($"committed entry {low} cannot be read: {error}");
    }

    public LogReadError ReadSnapshot(out Snapshot? snapshot)
    {
        snapshot = _unstable.Snapshot;
        return snapshot is not null ? LogReadError.None : _storage.Snapshot(out snapshot);
    }

    public void CommitTo(ulong index)
    {
        if (index <= Committed)
        {
            return;
        }

        if (index > LastIndex)
        {
            throw new LostEntriesException(
                $"index {index} is committed, but the log ends at {LastIndex}: it was damaged, truncated or lost");
        }

        Committed = index;
    }

    /// <summary>
    /// Commits up to <paramref name="index"/> if that entry is of <paramref name="term"/>. Entries of older terms are committed only together with such an
    /// entry.
    /// </summary>
    public bool TryCommit(ulong index, ulong term)
    {
        if (index <= Committed || term == 0 || !Matches(new EntryId(term, index)))
        {
            return false;
        }

        CommitTo(index);
        return true;
    }

    public void AppliedTo(ulong index)
    {
        if (index > Committed || index < Applied)
        {
            throw new RaftInvariantException($"applied index {index} is outside [{Applied}, {Committed}]");
        }

        Applied = index;
        Applying = Math.Max(Applying, index);
    }

    public void AcceptApplying(ulong index)
    {
        if (index > Committed)
        {
            throw new RaftInvariantException($"entry {index} would be applied, but only {Committed} is committed");
        }

        Applying = index;
    }

    public void StableTo(EntryId id) => _unstable.StableTo(id);

    public void SnapshotStableTo(ulong index) => _unstable.SnapshotStableTo(index);

    public void AcceptUnstable() => _unstable.AcceptInProgress();

    public LogReadError Term(ulong index, out ulong term)
    {
        if (_unstable.TryTerm(index, out term))
        {
            return LogReadError.None;
        }

        // The entry before FirstIndex is compacted, but its term is still known, because an append message may name it as the previous entry.
        if (index + 1 < FirstIndex)
        {
            return LogReadError.Compacted;
        }

        return index > LastIndex ? LogReadError.Unavailable : _storage.Term(index, out term);
    }

    /// <summary>The term at an index, or 0 if it cannot be read.</summary>
    public ulong TermOrZero(ulong index) => Term(index, out ulong term) == LogReadError.None ? term : 0;

    public bool Matches(EntryId id) => Term(id.Index, out ulong term) == LogReadError.None && term == id.Term;

    /// <summary>
    /// Whether no log with this entry can contain all entries that are committed here. The log of a leader of this member's term, or of a later
    /// one, contains them, and never changes during its term. So not even a late message of such a leader contradicts.
    /// </summary>
    public bool Contradicts(EntryId theirs)
    {
        // Terms never decrease along a log, so the nearest committed entry with a known term is a bound.
        ulong nearest = Math.Clamp(theirs.Index, FirstIndex - 1, Committed);
        ulong ours = TermOrZero(nearest);
        return ours != 0 && ((theirs.Index <= nearest && theirs.Term > ours) || (theirs.Index >= nearest && theirs.Term < ours));
    }

    /// <summary>The same for consecutive entries. It also compares their requests, because set-back members may give a term the same number again.</summary>
    public bool Contradicts(IReadOnlyList<Entry> theirs)
    {
        for (int i = 0; i < theirs.Count; i++)
        {
            Entry entry = theirs[i];
            if (Contradicts(new EntryId(entry.Term, entry.Index)) || (entry.Index <= Committed && HasOtherRequest(entry)))
            {
                return true;
            }
        }

        return false;
    }

    /// <summary>True when a log that ends with <paramref name="theirs"/> is at least as up to date as this log (Raft paper, 5.4.1).</summary>
    public bool IsUpToDate(EntryId theirs)
    {
        EntryId ours = LastEntryId;
        return theirs.Term > ours.Term || (theirs.Term == ours.Term && theirs.Index >= ours.Index);
    }

    /// <summary>Entries from <paramref name="from"/> on; empty if the log ends before that index.</summary>
    public LogReadError EntriesFrom(ulong from, ulong maxBytes, out IReadOnlyList<Entry> entries)
    {
        ulong last = LastIndex;
        if (from > last)
        {
            entries = [];
            return LogReadError.None;
        }

        return Slice(from, last + 1, maxBytes, out entries);
    }

    public LogReadError Slice(ulong low, ulong high, ulong maxBytes, out IReadOnlyList<Entry> entries)
    {
        entries = [];
        if (low > high || high > LastIndex + 1)
        {
            throw new RaftInvariantException($"entries [{low}, {high}) are outside of the log, which ends at {LastIndex}");
        }

        if (low < FirstIndex)
        {
            return LogReadError.Compacted;
        }

        if (low == high)
        {
            return LogReadError.None;
        }

        if (low >= _unstable.Offset)
        {
            EntrySlice slice = _unstable.Slice(low, high);
            entries = slice.TakeFirst(EntrySize.CountThatFits(slice.Span, maxBytes));
            return LogReadError.None;
        }

        return SliceFromStorage(low, high, maxBytes, out entries);
    }

    /// <summary>Replaces the whole log by a leader's snapshot.</summary>
    public void Restore(Snapshot snapshot)
    {
        Committed = snapshot.Metadata.Index;
        _unstable.Restore(snapshot);
    }

    /// <summary>Changes of the configuration are not compared, since each founder encodes the first ones itself.</summary>
    private bool HasOtherRequest(Entry theirs) =>
        Slice(theirs.Index, theirs.Index + 1, EntrySize.NoLimit, out IReadOnlyList<Entry> own) == LogReadError.None
        && own[0].Type == EntryType.Normal
        && !own[0].Data.Span.SequenceEqual(theirs.Data.Span);

    private LogReadError SliceFromStorage(ulong low, ulong high, ulong maxBytes, out IReadOnlyList<Entry> entries)
    {
        ulong storedEnd = Math.Min(high, _unstable.Offset);
        LogReadError error = _storage.Entries(low, storedEnd, maxBytes, out entries);
        if (error == LogReadError.Compacted)
        {
            return error;
        }

        if (error != LogReadError.None || entries.Count == 0)
        {
            throw new RaftInvariantException($"stored entries [{low}, {storedEnd}) cannot be read: {error}");
        }

        // Fewer entries than requested: the stored part alone reached the limit.
        if (high <= _unstable.Offset || (ulong)entries.Count < storedEnd - low)
        {
            return LogReadError.None;
        }

        ulong size = maxBytes == EntrySize.NoLimit ? 0 : EntrySize.EncodedBytes(entries);
        if (size >= maxBytes)
        {
            return LogReadError.None;
        }

        EntrySlice unstable = _unstable.Slice(_unstable.Offset, high);
        ulong remainingBytes = maxBytes == EntrySize.NoLimit ? maxBytes : maxBytes - size;
        int unstableCount = EntrySize.CountThatFits(unstable.Span, remainingBytes);
        if (unstableCount == 1 && EntrySize.EncodedBytes(unstable[0]) > remainingBytes)
        {
            return LogReadError.None;
        }

        entries = Join(entries, unstable.Span[..unstableCount]);
        return LogReadError.None;
    }

    private static EntrySlice Join(IReadOnlyList<Entry> stored, ReadOnlySpan<Entry> unstable)
    {
        var joined = new Entry[stored.Count + unstable.Length];
        for (int i = 0; i < stored.Count; i++)
        {
            joined[i] = stored[i];
        }

        unstable.CopyTo(joined.AsSpan(stored.Count));
        return new EntrySlice(joined, 0, joined.Length);
    }

    /// <summary>Position of the first of <paramref name="entries"/> that this log does not have; -1 if it has all of them.</summary>
    private int FindConflict(IReadOnlyList<Entry> entries)
    {
        for (int i = 0; i < entries.Count; i++)
        {
            if (!Matches(new EntryId(entries[i].Term, entries[i].Index)))
            {
                return i;
            }
        }

        return -1;
    }
}

/// <summary>Identifies an entry. A term has only one leader, and a leader uses each index once, so entries with equal ids are equal.</summary>
internal readonly record struct EntryId(ulong Term, ulong Index);
