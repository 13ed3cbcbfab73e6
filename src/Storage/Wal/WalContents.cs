using WebEtcd.Raft;

namespace WebEtcd.Storage.Wal;

/// <summary>
/// Describes the content of the log: the range of its entries, their terms, and the position from which each segment can be read. The scanner reports all
/// records at start, then the writer reports new records. Not thread-safe, except for <see cref="LastIndex"/> and <see cref="LastIndexIn"/>.
/// </summary>
internal sealed class WalContents
{
    private readonly WalGeometry _geometry;
    private readonly TermRuns _termRuns;

    // Replaced and never changed, so that views can read it without a lock.
    private volatile SegmentStart[] _segments = [];

    internal WalContents(WalGeometry geometry, WalStart start)
    {
        _geometry = geometry;
        _termRuns = new TermRuns(start.Index, start.Term);
        RestartAt(start);
    }

    internal ulong StartIndex { get; private set; }

    internal ulong StartTerm { get; private set; }

    internal ulong LastIndex { get => Volatile.Read(ref field); private set => Volatile.Write(ref field, value); }

    internal HardState HardState { get; private set; }

    /// <summary>Records the start of a frame. The first frame of a segment is where reading of the segment can begin.</summary>
    internal void OnFrame(WalPosition position)
    {
        int number = _geometry.SegmentOf(position.Address);
        if (number != _segments[^1].Number)
        {
            _segments = [.. _segments, new SegmentStart { Number = number, Start = position, HardState = HardState }];
        }
    }

    internal void OnHardState(HardState hardState) => HardState = hardState;

    internal void OnEntry(ulong index, ulong term)
    {
        _segments[^1].MaxIndex = Math.Max(_segments[^1].MaxIndex, index);
        if (index > StartIndex)
        {
            _termRuns.Append(index, term);
            LastIndex = index;
        }
    }

    /// <summary>Removes all entries after the start.</summary>
    internal void RemoveEntries()
    {
        _termRuns.Reset(StartIndex, StartTerm);
        LastIndex = StartIndex;
    }

    /// <summary>Starts the log again at a position within a segment. Earlier records in that segment are ignored.</summary>
    internal void RestartAt(WalStart start)
    {
        _segments = [new SegmentStart { Number = _geometry.SegmentOf(start.Position.Address), Start = start.Position, HardState = start.HardState }];
        _termRuns.Reset(start.Index, start.Term);
        StartIndex = LastIndex = start.Index;
        StartTerm = start.Term;
        HardState = start.HardState;
    }

    internal ulong TermOf(ulong index) => _termRuns.TermOf(index);

    /// <summary>The highest entry that was written to a segment since the start of the log; 0 for none. Any thread.</summary>
    internal ulong LastIndexIn(int number) => Array.Find(_segments, segment => segment.Number == number)?.MaxIndex ?? 0;

    /// <summary>Where to start reading if the entries up to an index are no longer needed.</summary>
    internal WalStart StartAfter(ulong index)
    {
        int first = 0;
        while (first < _segments.Length - 1 && _segments[first].MaxIndex <= index)
        {
            first++;
        }

        return new WalStart(_segments[first].Start, _segments[first].HardState, index, _termRuns.TermOf(index));
    }

    /// <summary>Removes the data before the new start of the log. Call it after META names that start.</summary>
    internal void RemoveBefore(WalStart start)
    {
        int number = _geometry.SegmentOf(start.Position.Address);
        _segments = Array.FindAll(_segments, segment => segment.Number >= number);
        if (start.Index > StartIndex)
        {
            _termRuns.RemoveBefore(start.Index);
            StartIndex = start.Index;
            StartTerm = start.Term;
        }
    }

    private sealed class SegmentStart
    {
        internal required int Number { get; init; }

        internal required WalPosition Start { get; init; }

        internal required HardState HardState { get; init; }

        internal ulong MaxIndex { get; set; }
    }
}

/// <summary>The terms of all kept entries, stored as ranges with the same term. Not thread-safe.</summary>
internal sealed class TermRuns
{
    private readonly List<(ulong FirstIndex, ulong Term)> _runs = [];

    internal TermRuns(ulong startIndex, ulong startTerm) => _runs.Add((startIndex, startTerm));

    /// <summary>Sets the term of an index, and removes all later indexes.</summary>
    internal void Append(ulong index, ulong term)
    {
        while (_runs.Count > 1 && _runs[^1].FirstIndex >= index)
        {
            _runs.RemoveAt(_runs.Count - 1);
        }

        if (_runs[^1].Term != term)
        {
            _runs.Add((index, term));
        }
    }

    internal ulong TermOf(ulong index)
    {
        for (int i = _runs.Count - 1; i > 0; i--)
        {
            if (_runs[i].FirstIndex <= index)
            {
                return _runs[i].Term;
            }
        }

        return _runs[0].Term;
    }

    /// <summary>Removes the terms before an index.</summary>
    internal void RemoveBefore(ulong index)
    {
        ulong term = TermOf(index);
        _runs.RemoveAll(run => run.FirstIndex <= index);
        _runs.Insert(0, (index, term));
    }

    internal void Reset(ulong index, ulong term)
    {
        _runs.Clear();
        _runs.Add((index, term));
    }
}
