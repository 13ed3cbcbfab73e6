using WebEtcd.Raft;

namespace WebEtcd.Testing.Consensus;

/// <summary>
/// A copy of one member's log that reads only the changes. Each entry has the hash of the log up to it. The same index and term with another hash, in any log
/// at any time, violates LogMatching.
/// </summary>
internal sealed class LogMirror(Dictionary<(ulong Index, ulong Term), ulong> prefixes)
{
    private readonly List<Entry> _entries = [];
    private readonly List<ulong> _hashes = [];
    private ulong _baseTerm;
    private ulong _baseHash;

    /// <summary>Last compacted index.</summary>
    public ulong BaseIndex { get; private set; }

    public ulong LastIndex => BaseIndex + (ulong)_entries.Count;

    public ulong LastTerm => _entries.Count > 0 ? _entries[^1].Term : _baseTerm;

    /// <summary>Term of an index from <see cref="BaseIndex"/> to <see cref="LastIndex"/>; 0 for others.</summary>
    public ulong TermAt(ulong index) =>
        index == BaseIndex ? _baseTerm : index > BaseIndex && index <= LastIndex ? _entries[Position(index)].Term : 0;

    public ulong HashAt(ulong index) => index == BaseIndex ? _baseHash : _hashes[Position(index)];

    /// <summary>Highest index whose entry has the term; 0 for none.</summary>
    public ulong LastIndexOf(ulong term)
    {
        ulong index = LastIndex;
        while (index > BaseIndex && TermAt(index) > term)
        {
            index--;
        }

        return TermAt(index) == term ? index : 0;
    }

    /// <summary>Reads the changes of the log. Returns true when an entry was removed other than by compaction.</summary>
    public bool Update(EntryStore log)
    {
        ulong before = LastIndex;
        bool hasLost = Rebase(log);
        if (log.LastIndex == LastIndex && (_entries.Count == 0 || IsHere(log, LastIndex)))
        {
            return hasLost || LastIndex < before;
        }

        ulong same = Math.Min(LastIndex, log.LastIndex);
        while (same > BaseIndex && !IsHere(log, same))
        {
            same--;
        }

        hasLost |= same < LastIndex;
        Cut(same);
        for (ulong index = same + 1; index <= log.LastIndex; index++)
        {
            Add(EntryAt(log, index));
        }

        return hasLost;
    }

    /// <summary>Makes the next update read the whole log, as after a restart.</summary>
    public void Forget()
    {
        _entries.Clear();
        _hashes.Clear();
        BaseIndex = _baseTerm = _baseHash = 0;
    }

    private static Entry EntryAt(EntryStore log, ulong index) => log.Read(index, index)[0];

    private bool IsHere(EntryStore log, ulong index)
    {
        Entry theirs = EntryAt(log, index);
        Entry ours = _entries[Position(index)];
        return ReferenceEquals(ours, theirs) || (ours.Term == theirs.Term && ours.Type == theirs.Type && ours.Data.Span.SequenceEqual(theirs.Data.Span));
    }

    private bool Rebase(EntryStore log)
    {
        ulong baseIndex = log.BaseIndex;
        if (baseIndex == BaseIndex && (baseIndex > 0 || _baseTerm == 0))
        {
            return false;
        }

        ulong term = log.BaseTerm;
        if (baseIndex > BaseIndex && TermAt(baseIndex) == term)
        {
            _baseHash = HashAt(baseIndex);
            int count = (int)(baseIndex - BaseIndex);
            _entries.RemoveRange(0, count);
            _hashes.RemoveRange(0, count);
            (BaseIndex, _baseTerm) = (baseIndex, term);
            return false;
        }

        // The log starts again after a snapshot. A prefix that no member has had yet is the start of the group.
        bool hadEntries = _entries.Count > 0;
        Forget();
        (BaseIndex, _baseTerm) = (baseIndex, term);
        if (!prefixes.TryGetValue((baseIndex, term), out _baseHash))
        {
            prefixes[(baseIndex, term)] = _baseHash = 0;
        }

        return hadEntries;
    }

    private void Add(Entry entry)
    {
        var hash = new StableHash(HashAt(LastIndex));
        hash.Add(entry.Term);
        hash.Add((ulong)entry.Type);
        hash.Add(entry.Data.Span);
        if (entry.Index != LastIndex + 1 || entry.Term < LastTerm)
        {
            throw new InvariantViolationException("The log", $"entry {entry.Term}/{entry.Index} follows {LastTerm}/{LastIndex}");
        }

        if (!prefixes.TryAdd((entry.Index, entry.Term), hash.Value) && prefixes[(entry.Index, entry.Term)] != hash.Value)
        {
            throw new InvariantViolationException("LogMatching", $"two logs have an entry {entry.Term}/{entry.Index} and differ in it or before it");
        }

        _entries.Add(entry);
        _hashes.Add(hash.Value);
    }

    private void Cut(ulong lastIndex)
    {
        int keep = (int)(lastIndex - BaseIndex);
        _entries.RemoveRange(keep, _entries.Count - keep);
        _hashes.RemoveRange(keep, _hashes.Count - keep);
    }

    private int Position(ulong index) => (int)(index - BaseIndex) - 1;
}
