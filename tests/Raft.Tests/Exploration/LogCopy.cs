namespace WebEtcd.Raft.Tests.Exploration;

internal sealed record EntryValue(ulong Index, ulong Term, EntryType Type, string Data);

/// <summary>The content of a log at one moment.</summary>
internal sealed class LogCopy
{
    private readonly ulong _startIndex;
    private readonly ulong _startTerm;

    public LogCopy(EntryStore log)
    {
        _startIndex = log.BaseIndex;
        _startTerm = log.BaseTerm;
        Entries = [.. log.ReadAll().Select(ValueOf)];
    }

    public EntryValue[] Entries { get; }

    public EntryValue? At(ulong index) =>
        index > _startIndex && index <= _startIndex + (ulong)Entries.Length ? Entries[index - _startIndex - 1] : null;

    /// <summary>Of the compacted entries, only the term of the last one can be compared.</summary>
    public bool Has(EntryValue entry) =>
        entry.Index < _startIndex || (entry.Index == _startIndex ? entry.Term == _startTerm : entry == At(entry.Index));

    private static EntryValue ValueOf(Entry entry) =>
        new(entry.Index, entry.Term, entry.Type, Convert.ToHexString(entry.Data.Span));
}
