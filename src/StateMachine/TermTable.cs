using Google.Protobuf.Collections;
using WebEtcd.Shared.Protos.Tables;

namespace WebEtcd.StateMachine;

/// <summary>
/// Where each of the last terms began in the log, and its first request. This outlasts the entries, so it shows whether a snapshot continues a
/// member's history. The request tells two terms apart that have got the same number, after disks were set back.
/// Changed on the apply thread.
/// </summary>
public sealed class TermTable
{
    internal const int MaxRows = 1024;

    /// <summary>
    /// Invariant: the rows are in the order of the log, and a term has at most two: its first entry, and its first request if that is a
    /// later entry. The array is replaced and never changed, because other threads read it.
    /// </summary>
    private volatile TermRow[] _rows = [];
    private ulong _lastIndex;
    private ulong _lastTerm;

    /// <summary>The last row; its index is 0 while the table is empty. Any thread may read it.</summary>
    public TermMark Last => _rows is [.., var row] ? MarkOf(row) : default;

    /// <summary>Whether another member has a row that this table lacks, although it covers that index. Any thread may call it.</summary>
    /// <param name="appliedIndex">Read before this call.</param>
    public bool Contradicts(TermMark theirs, ulong appliedIndex) => MarkAt(theirs.Index, appliedIndex) is { Index: > 0 } own && own != theirs;

    /// <summary>The last row at or before an index; its index is 0 if the table does not cover that index. Any thread may call it.</summary>
    /// <param name="appliedIndex">Read before this call.</param>
    public TermMark MarkAt(ulong index, ulong appliedIndex)
    {
        TermRow[] rows = _rows;
        int place = rows.Length - 1;
        while (place >= 0 && rows[place].Index > index)
        {
            place--;
        }

        return index <= appliedIndex && place >= 0 ? MarkOf(rows[place]) : default;
    }

    /// <summary>
    /// Whether it is proven that neither this state nor the snapshot continues the other. Nothing is proven about the entries before the first row,
    /// or by a snapshot of a release without this table. Apply thread only.
    /// </summary>
    public bool Contradicts(PreparedRestore snapshot)
    {
        ArgumentNullException.ThrowIfNull(snapshot);
        RepeatedField<TermRow> theirs = snapshot.Tables.Terms;
        if (_lastIndex <= snapshot.AppliedIndex && theirs.LastOrDefault(row => row.Index <= _lastIndex) is { } current && current.Term != _lastTerm)
        {
            return true;
        }

        if (_rows.Length == 0 || theirs.Count == 0)
        {
            return false;
        }

        ulong first = Math.Max(_rows[0].Index, theirs[0].Index);
        ulong last = Math.Min(_lastIndex, snapshot.AppliedIndex);
        bool IsShared(TermRow row) => row.Index >= first && row.Index <= last;
        return !_rows.Where(IsShared).SequenceEqual(theirs.Where(IsShared));
    }

    /// <param name="requestId">0 for an entry without a request.</param>
    internal void Record(ulong index, ulong term, ulong requestId)
    {
        // After tables without rows, the first row is that of the next term. So all members have the same rows from their first one on.
        bool knowsPreviousTerm = _lastTerm != 0 || index == 1;
        bool beginsTerm = knowsPreviousTerm && term != _lastTerm;
        bool isFirstRequest = requestId != 0 && _rows is [.., { RequestId: 0 }];
        if (beginsTerm || isFirstRequest)
        {
            _rows = [.. _rows.TakeLast(MaxRows - 1), new TermRow { Index = index, Term = term, RequestId = requestId }];
        }

        (_lastIndex, _lastTerm) = (index, term);
    }

    internal void SaveTo(StateTables tables) => tables.Terms.AddRange(_rows);

    internal void Restore(StateTables tables)
    {
        _rows = [.. tables.Terms];
        (_lastIndex, _lastTerm) = (tables.AppliedIndex, tables.AppliedTerm);
    }

    private static TermMark MarkOf(TermRow row) => new(row.Index, row.RequestId != 0 ? row.RequestId : row.Term);
}

/// <summary>A row of a <see cref="TermTable"/>, in the form in which members send it.</summary>
/// <param name="Value">The ID of the request; the term for an entry without one.</param>
public readonly record struct TermMark(ulong Index, ulong Value);
