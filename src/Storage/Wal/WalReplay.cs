using WebEtcd.Raft;

namespace WebEtcd.Storage.Wal;

/// <summary>Rebuilds the entries and the hard state from the records of the log.</summary>
internal sealed class WalReplay(WalSegments segments, WalContents contents, ReplayLimit limit)
{
    /// <summary>Takes the place of a skipped entry, so that its payload is freed.</summary>
    private static readonly Entry Skipped = new(0, 0, EntryType.Normal, default);

    private readonly List<Entry> _entries = [];

    /// <summary>This many of the first entries were skipped.</summary>
    private int _skipped;
    private long _bytes;

    /// <summary>
    /// True if the newest entry is not after the start of the log, so that it has replaced all loaded entries. They are removed only at
    /// the end: an old log can have entries that were appended to them, and must still open with all of these.
    /// </summary>
    private bool _areAllReplaced;

    /// <summary>Call it after the last record.</summary>
    internal LoadedLog Finish()
    {
        if (_areAllReplaced)
        {
            RemoveFrom(0);
            contents.RemoveEntries();
        }

        ulong startIndex = contents.StartIndex + (ulong)_skipped;
        _entries.RemoveRange(0, _skipped);
        return new LoadedLog(startIndex, _skipped == 0 ? contents.StartTerm : contents.TermOf(startIndex), _entries);
    }

    internal void OnRecord(WalRecord record)
    {
        contents.OnFrame(record.Position);
        switch (record.Type)
        {
            case WalRecordType.Entry:
                OnEntry(record);
                break;
            case WalRecordType.HardState when record.Payload.Length == HardStateCodec.Bytes:
                contents.OnHardState(HardStateCodec.Read(record.Payload));
                break;
            default:
                throw Unusable(record, $"record type {(byte)record.Type} with {record.Payload.Length} bytes is unknown: a newer version may have written it");
        }
    }

    private void OnEntry(WalRecord record)
    {
        contents.OnEntry(record.Index, record.Term);
        _areAllReplaced = record.Index <= contents.StartIndex;
        if (_areAllReplaced)
        {
            return;
        }

        ulong position = record.Index - contents.StartIndex - 1;
        if (position > (ulong)_entries.Count)
        {
            throw Unusable(record, $"entry {record.Index} follows entry {contents.StartIndex + (ulong)_entries.Count}: entries between them are missing");
        }

        RemoveFrom((int)position);
        var entry = new Entry(record.Term, record.Index, (EntryType)record.EntryType, record.Payload);
        _entries.Add(entry);
        _bytes += EntryStore.BytesOf(entry);
        while (_bytes > limit.MaxBytes && _skipped < _entries.Count && _entries[_skipped].Index <= limit.CheckpointIndex)
        {
            _bytes -= EntryStore.BytesOf(_entries[_skipped]);
            _entries[_skipped++] = Skipped;
        }
    }

    /// <summary>Removes the entries that a later leader has replaced. They may have been skipped already.</summary>
    private void RemoveFrom(int position)
    {
        for (int i = Math.Max(position, _skipped); i < _entries.Count; i++)
        {
            _bytes -= EntryStore.BytesOf(_entries[i]);
        }

        _entries.RemoveRange(position, _entries.Count - position);
        _skipped = Math.Min(_skipped, position);
    }

    private StorageException Unusable(WalRecord record, string problem)
    {
        WalGeometry geometry = segments.Geometry;
        return new StorageException(problem, segments.PathOf(geometry.PageOf(record.Position.Address)), geometry.OffsetInSegment(record.Position.Address));
    }
}

/// <summary>Entries up to the checkpoint are loaded only as far as all entries together stay within a number of bytes.</summary>
internal readonly record struct ReplayLimit(ulong CheckpointIndex, long MaxBytes);

/// <summary>The loaded entries, without gaps, and the index and term of the entry before them.</summary>
internal sealed record LoadedLog(ulong StartIndex, ulong StartTerm, IReadOnlyList<Entry> Entries);
