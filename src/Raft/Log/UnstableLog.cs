// Parts of this file were translated from log_unstable.go of etcd-io/raft, and changed.
// Copyright The etcd Authors, Apache License 2.0. See NOTICE.

namespace WebEtcd.Raft;

/// <summary>
/// The end of the log that is not stored yet: entries, and possibly a snapshot before them. They stay here until storage confirms them, also during the
/// write, so every index can be read at any time. <see cref="Offset"/> may be lower than the end of the stored log; the next write then truncates the stored
/// log there.
/// </summary>
internal sealed class UnstableLog(ulong offset)
{
    private readonly EntryBuffer _entries = new();
    private bool _snapshotInProgress;

    /// <summary>Index of the first unstable entry.</summary>
    public ulong Offset { get; private set; } = offset;

    /// <summary>Entries below this index are being written. Invariant: OffsetInProgress &gt;= Offset.</summary>
    public ulong OffsetInProgress { get; private set; } = offset;

    /// <summary>A snapshot that is not stored yet.</summary>
    public Snapshot? Snapshot { get; private set; }

    public int Count => _entries.Count;

    public bool TryLastIndex(out ulong index)
    {
        if (_entries.Count != 0)
        {
            index = Offset + (ulong)_entries.Count - 1;
            return true;
        }

        index = Snapshot?.Metadata.Index ?? 0;
        return Snapshot is not null;
    }

    public bool TryTerm(ulong index, out ulong term)
    {
        term = 0;
        if (index < Offset)
        {
            if (Snapshot is { } snapshot && snapshot.Metadata.Index == index)
            {
                term = snapshot.Metadata.Term;
                return true;
            }

            return false;
        }

        ulong position = index - Offset;
        if (position >= (ulong)_entries.Count)
        {
            return false;
        }

        term = _entries[(int)position].Term;
        return true;
    }

    public bool HasNextEntries => OffsetInProgress - Offset < (ulong)_entries.Count;

    /// <summary>Entries whose write has not begun.</summary>
    public IReadOnlyList<Entry> NextEntries()
    {
        int inProgress = (int)(OffsetInProgress - Offset);
        return inProgress == _entries.Count ? [] : _entries.Slice(inProgress, _entries.Count - inProgress);
    }

    /// <summary>The snapshot, unless it is already being stored.</summary>
    public Snapshot? NextSnapshot => _snapshotInProgress ? null : Snapshot;

    /// <summary>Records that the unstable entries and the snapshot are being written.</summary>
    public void AcceptInProgress()
    {
        if (_entries.Count > 0)
        {
            OffsetInProgress = Offset + (ulong)_entries.Count;
        }

        _snapshotInProgress = Snapshot is not null;
    }

    /// <summary>
    /// Removes the entries up to <paramref name="id"/>, which are stored now. Does nothing if a newer entry has replaced <paramref name="id"/> during the
    /// write. The caller makes sure that no write in progress can replace these entries.
    /// </summary>
    public void StableTo(EntryId id)
    {
        if (id.Index < Offset || !TryTerm(id.Index, out ulong term) || term != id.Term)
        {
            return;
        }

        _entries.RemoveFirst((int)(id.Index + 1 - Offset));
        Offset = id.Index + 1;
        OffsetInProgress = Math.Max(OffsetInProgress, Offset);
    }

    public void SnapshotStableTo(ulong index)
    {
        if (Snapshot is { } snapshot && snapshot.Metadata.Index == index)
        {
            Snapshot = null;
            _snapshotInProgress = false;
        }
    }

    public void Restore(Snapshot snapshot)
    {
        Offset = snapshot.Metadata.Index + 1;
        OffsetInProgress = Offset;
        _entries.Clear();
        Snapshot = snapshot;
        _snapshotInProgress = false;
    }

    public void Append(Entry entry)
    {
        if (entry.Index != Offset + (ulong)_entries.Count)
        {
            throw new RaftInvariantException($"entry {entry.Index} does not follow the unstable log, which ends before {Offset + (ulong)_entries.Count}");
        }

        _entries.Add(entry);
    }

    /// <summary>Removes all entries from the index of entries[from] on, then appends entries[from..].</summary>
    public void TruncateAndAppend(IReadOnlyList<Entry> entries, int from)
    {
        ulong first = entries[from].Index;
        if (first <= Offset && first != Offset + (ulong)_entries.Count)
        {
            _entries.Clear();
            Offset = first;
            OffsetInProgress = first;
        }
        else if (first < Offset + (ulong)_entries.Count)
        {
            _entries.TruncateTo((int)(first - Offset));
            OffsetInProgress = Math.Min(OffsetInProgress, first);
        }

        _entries.AddRange(entries, from);
    }

    /// <summary>Entries in [low, high). Throws if one of them is not unstable.</summary>
    public EntrySlice Slice(ulong low, ulong high)
    {
        if (low < Offset || low > high || high > Offset + (ulong)_entries.Count)
        {
            throw new RaftInvariantException($"unstable entries [{low}, {high}) are outside [{Offset}, {Offset + (ulong)_entries.Count})");
        }

        return _entries.Slice((int)(low - Offset), (int)(high - low));
    }
}
