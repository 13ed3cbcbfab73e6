using System.Runtime.CompilerServices;
using WebEtcd.Shared.Pacing;
using WebEtcd.Shared.Protos;
using WebEtcd.Shared.Protos.Backups;
using WebEtcd.Shared.Protos.Origins;
using WebEtcd.Shared.Values;
using WebEtcd.StateMachine;
using WebEtcd.StateMachine.Mvcc;

namespace WebEtcd.Node.Backups.Chains;

/// <summary>A compaction has deleted revisions before they were saved.</summary>
internal sealed class HistoryLostException() : IOException("Revisions were compacted before they were saved.");

/// <summary>
/// Encodes the body of a piece. Records are copied once, from the revision store into <see cref="CopiedRecords"/> in their wire format,
/// without an object for any of them. Used by one task at a time.
/// </summary>
internal sealed class PieceEncoder(HistoryTail history, WritePressure pressure) : IKeyValueVisitor
{
    /// <summary>A part ends with the first record beyond this size.</summary>
    public const int PartBytes = 256 << 10;

    private const int MaxBatchRecords = 256;
    private const byte NextRevisionTag = CopiedRecords.NextRevisionFieldNumber << 3;
    private const byte NextPositionTag = CopiedRecords.NextPositionFieldNumber << 3;
    private const byte RecordTag = (CopiedRecords.RecordsFieldNumber << 3) | 2;

    private FrameBuffer _buffer = new();
    private int _batchRecords = MaxBatchRecords;
    private int _acceptedRecords;

    /// <summary>Returns whole frames. Each part is valid until the next part is requested.</summary>
    /// <exception cref="HistoryLostException">The piece cannot be completed.</exception>
    public async IAsyncEnumerable<ReadOnlyMemory<byte>> EncodeAsync(
        long afterRevision, JournalSlice slice, [EnumeratorCancellation] CancellationToken cancellation)
    {
        _buffer = _buffer.Capacity > 4 * PartBytes ? new FrameBuffer() : _buffer;
        _buffer.Clear();
        var pacer = new Pacer(pressure, pressure.Options.LargeRead);
        foreach (bool isFull in AddFrames(afterRevision, slice))
        {
            if (isFull)
            {
                yield return _buffer.Written;
                _buffer.Clear();
                await pacer.PauseAsync(cancellation);
            }
        }

        yield return _buffer.Written;
    }

    public void Visit(in KeyValueView keyValue)
    {
        // The store passes the whole batch. The next frame begins with the records that do not fit.
        if (_buffer.Length < PartBytes)
        {
            int length = KeyValueWire.MessageBytes(keyValue);
            Span<byte> target = _buffer.Append(KeyValueWire.LengthBytes(length));
            KeyValueWire.Write(target[KeyValueWire.WriteNumber(target, 0, RecordTag, length)..], keyValue);
            _acceptedRecords++;
        }
    }

    /// <summary>Adds one frame with each step, and returns whether the buffer must be emptied.</summary>
    private IEnumerable<bool> AddFrames(long afterRevision, JournalSlice slice)
    {
        foreach (OriginBlockRow block in history.Origins(afterRevision, slice.Revision))
        {
            _buffer.Add(FrameKind.Origins, block);
            yield return _buffer.Length >= PartBytes;
        }

        foreach (TableChange change in slice.Changes)
        {
            _buffer.Add(FrameKind.TableChange, change);
            yield return _buffer.Length >= PartBytes;
        }

        for (var next = new Revision(afterRevision + 1, 0); next.Main <= slice.Revision;)
        {
            long firstRevision = next.Main;
            next = AddRecords(next, slice.Revision);
            if (!history.Reaches(firstRevision - 1))
            {
                throw new HistoryLostException();
            }

            yield return _buffer.Length >= PartBytes;
        }
    }

    private Revision AddRecords(Revision next, long lastRevision)
    {
        _buffer.Begin(FrameKind.Records);
        KeyValueWire.WriteNumber(_buffer.Append(KeyValueWire.NumberBytes(next.Main)), 0, NextRevisionTag, next.Main);
        KeyValueWire.WriteNumber(_buffer.Append(KeyValueWire.NumberBytes(next.Sub)), 0, NextPositionTag, next.Sub);
        while (next.Main <= lastRevision && _buffer.Length < PartBytes)
        {
            _acceptedRecords = 0;
            int lengthBefore = _buffer.Length;
            next = history.Visit(next, lastRevision, _batchRecords, this) ?? throw new HistoryLostException();
            next = _acceptedRecords < history.VisitedRecords ? history.PositionOf(_acceptedRecords) : next;

            // Batches of about an eighth of a part, so that few records are read twice.
            long fittingRecords = (long)_acceptedRecords * (PartBytes / 8) / Math.Max(1, _buffer.Length - lengthBefore);
            _batchRecords = (int)Math.Clamp(fittingRecords, 1, MaxBatchRecords);
        }

        _buffer.End();
        return next;
    }
}
