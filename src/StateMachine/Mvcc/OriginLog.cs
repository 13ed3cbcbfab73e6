using Google.Protobuf;
using WebEtcd.Shared.Protos.Origins;
using WebEtcd.Shared.Values;

namespace WebEtcd.StateMachine.Mvcc;

/// <summary>
/// The time and origin (user, address, client, note) of each revision. Time and origin are unknown for log entries without them, such as entries that
/// an older release has proposed. Written on the apply thread, read on any thread.
/// </summary>
internal sealed class OriginLog
{
    private readonly Lock _gate = new();
    private readonly List<OriginBlock> _fullBlocks = [];

    /// <summary>Positions in the open block, so that the writes of clients that alternate need no decoding.</summary>
    private readonly Dictionary<(ByteString Origin, string User, string Token), int> _knownPositions = [];
    private OriginBlockBuilder _openBlock = new();
    private long _lastTimeMs;
    private long _clockOffsetMs;
    private volatile ClockStep? _lastClockStep;
    private ByteString _lastOrigin = ByteString.Empty;
    private string _lastUser = "";
    private string _lastToken = "";
    private int _lastPosition = -1;
    private ByteString _currentOrigin = ByteString.Empty;
    private string _currentUser = "";
    private string _currentToken = "";
    private long _currentTimeMs;
    private NoteSize _fullNotes;
    private long _noteCount;
    private long _noteBytes;

    /// <summary>Increases when a restore replaces the log.</summary>
    private int _generation;

    /// <inheritdoc cref="KeyBrowser.LastClockStep"/>
    public ClockStep? LastClockStep => _lastClockStep;

    /// <summary>The notes of all blocks. Takes no lock, so its two numbers may be of different moments.</summary>
    public NoteSize Notes => new(Volatile.Read(ref _noteCount), Volatile.Read(ref _noteBytes));

    /// <summary>Sets the time and origin of the log entry that is applied next.</summary>
    /// <param name="origin">An encoded <see cref="OriginRow"/> from the entry.</param>
    /// <param name="user">The authenticated user, or empty.</param>
    /// <param name="timeMs">Time of the proposal at the leader; 0 if the entry has no origin.</param>
    /// <param name="token">Name of the user's named token, or empty.</param>
    public void SetOrigin(ByteString origin, string user, long timeMs, string token = "") =>
        (_currentOrigin, _currentUser, _currentTimeMs, _currentToken) = (origin, user, timeMs, token);

    /// <summary>Records that the current entry has created a revision.</summary>
    public void Record(long revision)
    {
        if (_currentTimeMs <= 0)
        {
            return;
        }

        lock (_gate)
        {
            if (_openBlock.IsFull)
            {
                _fullBlocks.Add(_openBlock.Build());
                _fullNotes = _fullNotes.Plus(_openBlock.Notes);
                _openBlock = new OriginBlockBuilder();
                ForgetPositions();
            }

            FollowClock(revision);
            if (_lastPosition < 0 || !_currentOrigin.Equals(_lastOrigin) || _currentUser != _lastUser || _currentToken != _lastToken)
            {
                _lastPosition = GetOrAddCurrentOrigin();
                (_lastOrigin, _lastUser, _lastToken) = (_currentOrigin, _currentUser, _currentToken);
            }

            _lastTimeMs = Math.Max(_lastTimeMs, _currentTimeMs + _clockOffsetMs);
            _openBlock.Add(revision, _lastTimeMs, _lastPosition);
        }
    }

    /// <summary>Time and origin of a revision; null if unknown.</summary>
    public ChangeOrigin? Find(long revision)
    {
        if (BlockOf(revision) is not { } block)
        {
            return null;
        }

        OriginBlock.Reader reader = block.Read();
        while (reader.MoveNext() && reader.Current.Revision <= revision)
        {
            if (reader.Current.Revision == revision)
            {
                return OriginOf(block.Origins[reader.Current.Origin], reader.Current.TimeMs);
            }
        }

        return null;
    }

    /// <inheritdoc cref="OriginTimes.RevisionAt"/>
    public long RevisionAt(long timeMs) => OriginTimes.RevisionAt(Blocks(), timeMs);

    /// <inheritdoc cref="OriginTimes.FirstSince"/>
    public long FirstSince(long timeMs) => OriginTimes.FirstSince(Blocks(), timeMs);

    /// <summary>All current blocks, in order.</summary>
    public List<OriginBlock> Blocks()
    {
        lock (_gate)
        {
            return _openBlock.Count == 0 ? [.. _fullBlocks] : [.. _fullBlocks, _openBlock.Build()];
        }
    }

    public static ChangeOrigin OriginOf(OriginRow row, long timeMs) =>
        new(timeMs - row.ClockOffsetMs, (ChangeSource)row.Way, row.User, row.Address, row.Client) { Token = row.Token, Note = row.Note.ToStringUtf8() };

    /// <summary>All current full blocks, in order.</summary>
    public List<OriginBlock> FullBlocks()
    {
        lock (_gate)
        {
            return [.. _fullBlocks];
        }
    }

    /// <summary>The entry for the tables of a checkpoint; null if there are no origins yet.</summary>
    /// <param name="full">The result of <see cref="FullBlocks"/>, called after the last <see cref="Record"/>. Every block must have its number.</param>
    /// <param name="nextNumber">Number of the next full block.</param>
    public OriginTables? ToTables(List<OriginBlock> full, long nextNumber)
    {
        lock (_gate)
        {
            return _lastTimeMs == 0 ? null : new OriginTables
            {
                LastTimeMs = _lastTimeMs,
                NextNumber = nextNumber,
                NoteBytes = _noteBytes,
                LastRevisions = { full.Select(static block => block.LastRevision) },
                Numbers = { full.Select(static block => block.Number) },
                Open = _openBlock.Count == 0 ? null : _openBlock.Build().ToRow(),
            };
        }
    }

    public void Clear() => Load(new OriginTables(), []);

    /// <summary>Replaces all blocks by the blocks of a checkpoint or snapshot.</summary>
    /// <param name="full">The full blocks, in order.</param>
    public void Load(OriginTables tables, IEnumerable<OriginBlock> full)
    {
        lock (_gate)
        {
            _generation++;
            _fullBlocks.Clear();
            _fullBlocks.AddRange(full);
            _openBlock = tables.Open is { } open ? new OriginBlockBuilder(OriginBlock.FromRow(open)) : new OriginBlockBuilder();
            ForgetPositions();
            RecountNotes();
            _lastTimeMs = tables.LastTimeMs;
            _clockOffsetMs = OriginTimes.LastOffset(_openBlock.Count > 0 ? _openBlock.Build() : _fullBlocks.LastOrDefault());
        }
    }

    /// <summary>
    /// Marks all blocks as not stored, after a snapshot without origins has replaced the store. The blocks are still correct, but must be stored again.
    /// </summary>
    public void MarkUnstored()
    {
        lock (_gate)
        {
            _fullBlocks.ForEach(static block => block.Forget());
        }
    }

    /// <summary>Removes compacted revisions from the full blocks. Compacted revisions in the open block stay until a later compaction.</summary>
    /// <param name="revision">The compacted revision. Later revisions are kept.</param>
    /// <param name="kept">Earlier revisions that are kept, in order.</param>
    /// <param name="pause">See <see cref="IRevisionStore.CreatePace"/>.</param>
    public void Compact(long revision, ReadOnlySpan<Revision> kept, Action? pause = null)
    {
        int generation;
        List<OriginBlock> oldBlocks;
        lock (_gate)
        {
            generation = _generation;
            oldBlocks = _fullBlocks.FindAll(block => block.FirstRevision <= revision);
        }

        var compaction = new OriginCompaction(revision);
        foreach (OriginBlock block in oldBlocks)
        {
            pause?.Invoke();
            compaction.Add(block, ref kept);
        }

        List<OriginBlock> remainingBlocks = compaction.Finish();
        lock (_gate)
        {
            if (_generation == generation)
            {
                _fullBlocks.RemoveRange(0, oldBlocks.Count);
                _fullBlocks.InsertRange(0, remainingBlocks);
                RecountNotes();
            }
        }
    }

    /// <summary>The block whose range includes a revision; null if there is no such block.</summary>
    public OriginBlock? BlockOf(long revision)
    {
        lock (_gate)
        {
            if (_openBlock.Count > 0 && _openBlock.Build() is { } open && open.FirstRevision <= revision)
            {
                return open;
            }

            int low = 0;
            int high = _fullBlocks.Count;
            while (low < high)
            {
                int middle = (low + high) >>> 1;
                (low, high) = _fullBlocks[middle].LastRevision < revision ? (middle + 1, high) : (low, middle);
            }

            return low < _fullBlocks.Count && _fullBlocks[low].FirstRevision <= revision ? _fullBlocks[low] : null;
        }
    }

    private int GetOrAddCurrentOrigin()
    {
        if (_knownPositions.TryGetValue((_currentOrigin, _currentUser, _currentToken), out int position))
        {
            return position;
        }

        OriginRow row = RowOf(_currentOrigin, _currentUser, _currentToken);
        row.ClockOffsetMs = _clockOffsetMs;
        position = _openBlock.GetOrAddOrigin(row);
        if (row.Note.IsEmpty)
        {
            _knownPositions.Add((_currentOrigin, _currentUser, _currentToken), position);
        }
        else
        {
            PublishNotes();
        }

        return position;
    }

    private void ForgetPositions()
    {
        _lastPosition = -1;
        _knownPositions.Clear();
    }

    private void RecountNotes()
    {
        _fullNotes = NoteSize.Sum(_fullBlocks.Select(static block => block.Notes));
        PublishNotes();
    }

    private void PublishNotes()
    {
        NoteSize notes = _fullNotes.Plus(_openBlock.Notes);
        Volatile.Write(ref _noteCount, notes.Count);
        Volatile.Write(ref _noteBytes, notes.Bytes);
    }

    /// <summary>Changes the offset of the stored times if the leader's clock has stepped. The next entry then needs another origin.</summary>
    private void FollowClock(long revision)
    {
        long offsetMs = OriginTimes.NextOffset(_clockOffsetMs, _lastTimeMs, _currentTimeMs);
        if (offsetMs > _clockOffsetMs)
        {
            _lastClockStep = new ClockStep(revision, _lastTimeMs - _clockOffsetMs, _currentTimeMs);
        }

        if (offsetMs != _clockOffsetMs)
        {
            _clockOffsetMs = offsetMs;
            ForgetPositions();
        }
    }

    public static OriginRow RowOf(ByteString encoded, string user, string token = "")
    {
        OriginRow row;
        try
        {
            row = OriginRow.Parser.ParseFrom(encoded);
        }
        catch (InvalidProtocolBufferException)
        {
            // Invalid origins must not stop a member. All members see the same bytes, so the origin is unknown on all of them.
            return new OriginRow();
        }

        // Changes by the server itself are proposed as root, but no user caused them.
        if (user.Length > 0 && (ChangeSource)row.Way is not (ChangeSource.Server or ChangeSource.LeaseExpiry))
        {
            row.User = user;
            row.Token = token;
        }

        return row;
    }
}

/// <summary>
/// Rewrites blocks without the revisions that a compaction deletes. A block that loses no revision stays the same object, so it need not be stored again.
/// </summary>
/// <param name="revision">The compacted revision. Later revisions are kept.</param>
internal sealed class OriginCompaction(long revision)
{
    private readonly List<OriginBlock> _resultBlocks = [];
    private readonly List<OriginEntry> _keptEntries = [];
    private OriginBlockBuilder _openBlock = new();

    /// <param name="kept">The kept revisions, starting with the first that may be in this block. Advanced to the next block.</param>
    public void Add(OriginBlock block, ref ReadOnlySpan<Revision> kept)
    {
        _keptEntries.Clear();
        OriginBlock.Reader reader = block.Read();
        while (reader.MoveNext())
        {
            long entryRevision = reader.Current.Revision;
            while (!kept.IsEmpty && kept[0].Main < entryRevision)
            {
                kept = kept[1..];
            }

            if (entryRevision > revision || (!kept.IsEmpty && kept[0].Main == entryRevision))
            {
                _keptEntries.Add(reader.Current);
            }
        }

        // Merge small blocks. Otherwise each compaction would add a small block.
        if (_keptEntries.Count == block.Count && (_openBlock.Count == 0 ? block.Count >= OriginBlockBuilder.Capacity / 2 : block.Count == OriginBlockBuilder.Capacity))
        {
            FinishBlock();
            _resultBlocks.Add(block);
            return;
        }

        foreach (OriginEntry entry in _keptEntries)
        {
            if (_openBlock.IsFull)
            {
                FinishBlock();
            }

            OriginRow origin = block.Origins[entry.Origin];
            _openBlock.Add(entry.Revision, entry.TimeMs, _openBlock.GetOrAddOrigin(origin));
        }
    }

    /// <summary>The remaining blocks, in order.</summary>
    public List<OriginBlock> Finish()
    {
        FinishBlock();
        return _resultBlocks;
    }

    private void FinishBlock()
    {
        if (_openBlock.Count > 0)
        {
            _resultBlocks.Add(_openBlock.Build());
            _openBlock = new OriginBlockBuilder();
        }
    }
}

/// <summary>Looks up the origins of many revisions. It keeps the last block decoded, so looking up revisions in order is fastest. Used on one thread.</summary>
internal sealed class OriginCursor(OriginLog log)
{
    private readonly List<OriginEntry> _entries = new(OriginBlockBuilder.Capacity);
    private OriginBlock? _block;
    private OriginRow? _lastRow;
    private ChangeOrigin? _lastFound;
    private long _firstRevision = long.MaxValue;
    private long _lastRevision;

    /// <summary>Time and origin of a revision; null if unknown.</summary>
    public ChangeOrigin? Find(long revision)
    {
        if (revision < _firstRevision || revision > _lastRevision)
        {
            Load(revision);
        }

        int low = 0;
        int high = _entries.Count;
        while (low < high)
        {
            int middle = (low + high) >>> 1;
            (low, high) = _entries[middle].Revision < revision ? (middle + 1, high) : (low, middle);
        }

        if (low == _entries.Count || _entries[low].Revision != revision)
        {
            return null;
        }

        // The changes of a transaction or a run share one text of their note.
        OriginEntry entry = _entries[low];
        OriginRow row = _block!.Origins[entry.Origin];
        _lastFound = ReferenceEquals(row, _lastRow)
            ? _lastFound! with { TimeMs = entry.TimeMs - row.ClockOffsetMs }
            : OriginLog.OriginOf(row, entry.TimeMs);
        _lastRow = row;
        return _lastFound;
    }

    private void Load(long revision)
    {
        _entries.Clear();
        (_firstRevision, _lastRevision) = (long.MaxValue, 0);
        if (log.BlockOf(revision) is not { } block)
        {
            return;
        }

        (_firstRevision, _lastRevision) = (block.FirstRevision, block.LastRevision);
        _block = block;
        OriginBlock.Reader reader = block.Read();
        while (reader.MoveNext())
        {
            _entries.Add(reader.Current);
        }
    }
}
