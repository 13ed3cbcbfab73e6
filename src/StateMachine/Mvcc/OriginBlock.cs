using System.Collections.ObjectModel;
using Google.Protobuf;
using WebEtcd.Shared.Protos.Origins;

namespace WebEtcd.StateMachine.Mvcc;

/// <summary>
/// Consecutive revisions with their times and origins. Immutable, except for <see cref="Number"/>. An entry is a varint: the milliseconds since the previous
/// entry, shifted by two bits for flags. With flag 1, a different origin follows as a varint. With flag 2, revisions are missing since the previous entry,
/// and the distance follows as a varint. Most entries take one or two bytes.
/// </summary>
internal sealed class OriginBlock(long firstRevision, long firstTimeMs, long lastRevision, long lastTimeMs, int count, ReadOnlyCollection<OriginRow> origins, ReadOnlyMemory<byte> entries)
{
    internal const int OtherOrigin = 1;
    internal const int RevisionGap = 2;
    internal const int FlagBits = 2;

    /// <summary>The number of a block that is not in the revision store yet.</summary>
    private const long NoNumber = -1;

    private volatile OffsetSummary? _offsets;

    public long FirstRevision { get; } = firstRevision;

    public long FirstTimeMs { get; } = firstTimeMs;

    public long LastRevision { get; } = lastRevision;

    public long LastTimeMs { get; } = lastTimeMs;

    public int Count { get; } = count;

    /// <summary>The different origins; entries refer to them by position.</summary>
    public ReadOnlyCollection<OriginRow> Origins { get; } = origins;

    public NoteSize Notes { get; init; }

    /// <summary>The <see cref="OriginRow.ClockOffsetMs"/> of all entries; null if they differ.</summary>
    public long? CommonOffsetMs => (_offsets ??= SummarizeOffsets()).CommonMs;

    /// <summary>Number of the block's record in the revision store. Set on the apply thread.</summary>
    public long Number { get; set; } = NoNumber;

    public bool IsStored => Number != NoNumber;

    /// <summary>Records that the block is no longer in the revision store.</summary>
    public void Forget() => Number = NoNumber;

    public static OriginBlock FromRow(OriginBlockRow row)
    {
        var origins = new ReadOnlyCollection<OriginRow>([.. row.Origins]);
        var notes = new OriginNotes();
        foreach (OriginRow origin in origins)
        {
            notes.Add(origin);
        }

        return new OriginBlock(row.FirstRevision, row.FirstTimeMs, row.LastRevision, row.LastTimeMs, checked((int)row.Count), origins, row.Entries.Memory)
        {
            Notes = notes.Size,
        };
    }

    public OriginBlockRow ToRow() => new()
    {
        FirstRevision = FirstRevision,
        FirstTimeMs = FirstTimeMs,
        LastRevision = LastRevision,
        LastTimeMs = LastTimeMs,
        Count = (uint)Count,
        Origins = { Origins },
        Entries = UnsafeByteOperations.UnsafeWrap(entries),
    };

    public Reader Read() => new(this, entries.Span);

    private OffsetSummary SummarizeOffsets()
    {
        long first = Origins.Count == 0 ? 0 : Origins[0].ClockOffsetMs;
        return new OffsetSummary(Origins.All(origin => origin.ClockOffsetMs == first) ? first : null);
    }

    private sealed record OffsetSummary(long? CommonMs);

    public ref struct Reader(OriginBlock block, ReadOnlySpan<byte> entries)
    {
        private ReadOnlySpan<byte> _unreadEntries = entries;
        private long _revision = block.FirstRevision - 1;
        private long _timeMs = block.FirstTimeMs;
        private int _origin;

        public readonly OriginEntry Current => new(_revision, _timeMs, _origin);

        public bool MoveNext()
        {
            if (_unreadEntries.IsEmpty)
            {
                return false;
            }

            ulong timeAndFlags = ReadVarint();
            _timeMs += (long)(timeAndFlags >> FlagBits);
            _origin = (timeAndFlags & OtherOrigin) != 0 ? (int)ReadVarint() : _origin;
            _revision += (timeAndFlags & RevisionGap) != 0 ? (long)ReadVarint() : 1;
            return true;
        }

        private ulong ReadVarint()
        {
            ulong value = 0;
            int shift = 0;
            byte nextByte;
            do
            {
                nextByte = _unreadEntries[0];
                _unreadEntries = _unreadEntries[1..];
                value |= (ulong)(nextByte & 0x7F) << shift;
                shift += 7;
            }
            while (nextByte >= 0x80);
            return value;
        }
    }
}

/// <summary>A revision in a block. <paramref name="Origin"/> is a position in <see cref="OriginBlock.Origins"/>.</summary>
internal readonly record struct OriginEntry(long Revision, long TimeMs, int Origin);

/// <summary>
/// Builds an <see cref="OriginBlock"/>. Written bytes never change, so <see cref="Build"/> copies nothing, and its result stays valid while more entries are
/// added. Used on one thread at a time.
/// </summary>
internal sealed class OriginBlockBuilder
{
    /// <summary>Revisions in a block. A lookup reads the block from its start, which takes a few microseconds.</summary>
    public const int Capacity = 2048;

    private const int MaxEntryBytes = 30;

    private readonly List<OriginRow> _origins = [];
    private readonly Dictionary<OriginRow, int> _positions = [];
    private readonly OriginNotes _notes = new();
    private ReadOnlyCollection<OriginRow> _builtOrigins = ReadOnlyCollection<OriginRow>.Empty;
    private byte[] _entries;
    private int _length;
    private long _firstRevision;
    private long _firstTimeMs;
    private long _lastRevision;
    private long _lastTimeMs;
    private int _lastOrigin;

    public OriginBlockBuilder() => _entries = new byte[256];

    /// <summary>Continues an existing block.</summary>
    public OriginBlockBuilder(OriginBlock existing)
        : this()
    {
        foreach (OriginRow origin in existing.Origins)
        {
            GetOrAddOrigin(origin);
        }

        OriginBlock.Reader reader = existing.Read();
        while (reader.MoveNext())
        {
            Add(reader.Current.Revision, reader.Current.TimeMs, reader.Current.Origin);
        }
    }

    public int Count { get; private set; }

    public bool IsFull => Count == Capacity;

    public NoteSize Notes => _notes.Size;

    /// <summary>Returns the position of an origin, and adds the origin if it is new.</summary>
    public int GetOrAddOrigin(OriginRow origin)
    {
        if (!_positions.TryGetValue(origin, out int position))
        {
            position = _origins.Count;
            _notes.Add(origin);
            _origins.Add(origin);
            _positions.Add(origin, position);
        }

        return position;
    }

    /// <summary>Adds a revision that is higher than all added revisions.</summary>
    /// <param name="origin">Position of the origin, from <see cref="GetOrAddOrigin"/>.</param>
    public void Add(long revision, long timeMs, int origin)
    {
        if (Count == 0)
        {
            (_firstRevision, _firstTimeMs) = (revision, timeMs);
            (_lastRevision, _lastTimeMs) = (revision - 1, timeMs);
        }

        if (_entries.Length - _length < MaxEntryBytes)
        {
            Array.Resize(ref _entries, _entries.Length * 2);
        }

        long distance = revision - _lastRevision;
        ulong flags = (origin != _lastOrigin ? OriginBlock.OtherOrigin : 0u) | (distance != 1 ? OriginBlock.RevisionGap : 0u);
        WriteVarint(((ulong)(timeMs - _lastTimeMs) << OriginBlock.FlagBits) | flags);
        if (origin != _lastOrigin)
        {
            WriteVarint((ulong)origin);
        }

        if (distance != 1)
        {
            WriteVarint((ulong)distance);
        }

        (_lastRevision, _lastTimeMs, _lastOrigin) = (revision, timeMs, origin);
        Count++;
    }

    /// <summary>Returns a block with all entries that were added so far.</summary>
    public OriginBlock Build()
    {
        if (_builtOrigins.Count != _origins.Count)
        {
            _builtOrigins = new ReadOnlyCollection<OriginRow>([.. _origins]);
        }

        return new OriginBlock(_firstRevision, _firstTimeMs, _lastRevision, _lastTimeMs, Count, _builtOrigins, _entries.AsMemory(0, _length))
        {
            Notes = Notes,
        };
    }

    private void WriteVarint(ulong value)
    {
        while (value >= 0x80)
        {
            _entries[_length++] = (byte)(value | 0x80);
            value >>= 7;
        }

        _entries[_length++] = (byte)value;
    }
}
