using System.Buffers;
using WebEtcd.Shared.Errors;
using WebEtcd.Shared.Protos;
using WebEtcd.Shared.Values;

namespace WebEtcd.StateMachine.Mvcc;

/// <summary>
/// Reads a range in pieces, so that a response of any size needs little memory. All pieces show one revision. Compactions do not delete the records of the
/// range until this object is disposed or aborted. Used on one thread at a time.
/// </summary>
public sealed class RangeAnswer : IDisposable
{
    /// <summary>Size of a piece in bytes of records. The last record may exceed it.</summary>
    internal const int DefaultPieceBytes = 128 * 1024;

    private readonly MvccStore _store;
    private readonly bool _isKeysOnly;
    private readonly bool _mayOmitLeases;
    private readonly bool _isCountOnly;
    private readonly long _limit;
    private readonly RangeBatch _batch;
    private RangeWalk _walk;
    private bool _isBeforeFirstPiece = true;
    private int _pieces;
    private int _piecesAtLastCheck = -1;
    private volatile bool _isAborted;

    private RangeAnswer(MvccStore store, RangeRequest request, long revision, long currentRevision, int pieceBytes)
    {
        _batch = new RangeBatch(pieceBytes);
        _store = store;
        _isKeysOnly = request.KeysOnly;
        _mayOmitLeases = request.MayOmitLeases;
        _isCountOnly = request.CountOnly;
        _limit = request.Limit <= 0 ? long.MaxValue : request.Limit;
        _walk = new RangeWalk(new KeySpan(request.Key, request.RangeEnd), revision, _isCountOnly ? 0 : _limit);
        Revision = currentRevision;
    }

    /// <summary>The current revision when the range was opened, for the header.</summary>
    public long Revision { get; }

    /// <summary>Number of keys in the range, regardless of the limit. Available after <see cref="Measure"/>, or with the last piece.</summary>
    public long Count => _walk.Count;

    /// <summary>Whether the limit excluded keys. Available at the same time as <see cref="Count"/>.</summary>
    public bool HasMore => !_isCountOnly && Count > _limit;

    /// <summary>
    /// Whether the current piece has the last key. Before the first <see cref="MoveNext"/>: whether there is at most one piece.
    /// </summary>
    public bool IsLastPiece => _walk.IsDone;

    /// <summary>Length of the current piece, encoded as field <c>kvs</c> of the response.</summary>
    public long WireBytes { get; private set; }

    internal long ReadRevision => _walk.Revision;

    /// <summary>Whether a range can be read in pieces: the result is in key order, and no filter needs the records.</summary>
    public static bool Fits(RangeRequest request) => !request.RangeEnd.IsEmpty && RangeOrdering.IsKeyOrder(request) && !RangeOrdering.HasFilters(request);

    /// <exception cref="EtcdException">The revision is compacted or in the future, or the sort order is unknown.</exception>
    internal static RangeAnswer Open(MvccStore store, RangeRequest request, int pieceBytes = DefaultPieceBytes)
    {
        store.Counters.CountRange();
        if (!RangeOrdering.IsKnown(request))
        {
            throw new EtcdException(EtcdErrors.InvalidSortOption);
        }

        if (request.Revision > store.CurrentRevision)
        {
            throw new EtcdException(EtcdErrors.FutureRevision);
        }

        RangeAnswer answer;
        using (store.Gate.Enter())
        {
            long currentRevision = store.CurrentRevision;
            long revision = request.Revision <= 0 ? currentRevision : request.Revision;
            if (revision < store.CompactedRevision)
            {
                throw new EtcdException(EtcdErrors.Compacted);
            }

            answer = new RangeAnswer(store, request, revision, currentRevision, pieceBytes);
            store.LargeReads.Add(answer);
            answer._walk.Fill(store.Index, answer._batch);
        }

        try
        {
            answer.FillPiece();
            return answer;
        }
        catch
        {
            answer.Dispose();
            throw;
        }
    }

    /// <summary>Computes the length of all pieces together, encoded as field <c>kvs</c>, before a piece is read.</summary>
    public long Measure()
    {
        long bytes = WireBytes;
        if (_walk.IsDone)
        {
            return bytes;
        }

        RangeWalk ahead = _walk;
        using var batch = new RangeBatch(int.MaxValue);
        while (!ahead.IsDone)
        {
            batch.Clear();
            Fill(ref ahead, batch);
            bytes += MeasureBatch(batch);
        }

        _walk.TotalKeys = ahead.Count;
        return bytes;
    }

    /// <summary>Moves to the first or next piece. Returns false at the end.</summary>
    /// <exception cref="EtcdException">The read was aborted, because a compaction had waited too long for its end.</exception>
    public bool MoveNext()
    {
        _pieces++;
        if (_isBeforeFirstPiece)
        {
            _isBeforeFirstPiece = false;
            return _batch.Count > 0;
        }

        _batch.Clear();
        FillPiece();
        return _batch.Count > 0;
    }

    /// <summary>Passes the keys of the current piece to a visitor.</summary>
    public void Read(IKeyValueVisitor visitor)
    {
        if (_isKeysOnly)
        {
            VisitKeys(visitor);
        }
        else
        {
            VisitRecords(0, _batch.Count, visitor);
        }
    }

    /// <summary>Returns a key of the current piece as the index holds it, which saves a copy. Do not change it.</summary>
    public byte[] SharedKey(ReadOnlySpan<byte> key)
    {
        int index = 0;
        while (!key.SequenceEqual(_batch[index].Key))
        {
            index++;
        }

        return _batch[index].Key;
    }

    public void Dispose()
    {
        using (_store.Gate.Enter())
        {
            _store.LargeReads.Remove(this);
        }

        _batch.Dispose();
    }

    internal void Abort() => _isAborted = true;

    /// <summary>Whether a piece was read since the last call of this method; true in the first call.</summary>
    internal bool HasAdvanced()
    {
        int pieces = Volatile.Read(ref _pieces);

        // Before its first piece the read waits for this node, not for a slow client.
        bool hasAdvanced = pieces == 0 || pieces != _piecesAtLastCheck;
        _piecesAtLastCheck = pieces;
        return hasAdvanced;
    }

    private void FillPiece()
    {
        bool hasRoom = true;
        while (hasRoom && !_walk.IsDone)
        {
            hasRoom = Fill(ref _walk, _batch);
        }

        WireBytes = MeasureBatch(_batch);
    }

    private bool Fill(ref RangeWalk walk, RangeBatch batch)
    {
        using (_store.Gate.Enter())
        {
            ThrowIfAborted();
            return walk.Fill(_store.Index, batch);
        }
    }

    private long MeasureBatch(RangeBatch batch)
    {
        // Keys that were written in random order are scattered over the heap. In so short a loop, their cache misses overlap.
        Span<int> keyBytes = stackalloc int[batch.Count];
        for (int i = 0; i < keyBytes.Length; i++)
        {
            keyBytes[i] = batch[i].Key.Length;
        }

        long bytes = 0;
        for (int i = 0; i < batch.Count; i++)
        {
            ref RangeHit hit = ref batch[i];
            bytes += KeyValueWire.LengthBytes(_isKeysOnly ? BytesWithoutValue(hit) : hit.Revision.WireBytes(keyBytes[i]));
        }

        return bytes;
    }

    private int BytesWithoutValue(in RangeHit hit)
    {
        int countsBytes = hit.NeedsRecord(_mayOmitLeases) ? hit.Revision.CountsBytes : hit.CountsBytesWithoutLease;
        return KeyValueWire.MessageBytes(hit.Key.Length, 0, hit.Revision.Main, countsBytes);
    }

    /// <summary>Takes the keys from the index. Neighbours that need their records are read together.</summary>
    private void VisitKeys(IKeyValueVisitor visitor)
    {
        ValueRemover? withoutValues = null;
        for (int next = 0; next < _batch.Count;)
        {
            int first = next;
            while (next < _batch.Count && _batch[next].NeedsRecord(_mayOmitLeases))
            {
                next++;
            }

            if (next > first)
            {
                withoutValues ??= new ValueRemover(visitor);
                VisitRecords(first, next - first, withoutValues);
                continue;
            }

            ref RangeHit hit = ref _batch[next++];
            visitor.Visit(new KeyValueView { Key = hit.Key, CreateRevision = hit.Created, ModRevision = hit.Revision.Main, Version = hit.Version });
        }
    }

    private void VisitRecords(int first, int count, IKeyValueVisitor visitor)
    {
        Revision[] revisions = ArrayPool<Revision>.Shared.Rent(count);
        for (int i = 0; i < count; i++)
        {
            revisions[i] = _batch[first + i].Revision.Revision;
        }

        Visit(revisions.AsSpan(0, count), visitor);
        ArrayPool<Revision>.Shared.Return(revisions);
    }

    private void Visit(ReadOnlySpan<Revision> revisions, IKeyValueVisitor visitor)
    {
        int found = _store.Store.Visit(revisions, visitor);
        if (found < revisions.Length)
        {
            ThrowIfAborted();
            throw _store.Store.LossOf(revisions[found]);
        }
    }

    private void ThrowIfAborted()
    {
        if (_isAborted)
        {
            throw new EtcdException(EtcdErrors.Compacted);
        }
    }

    private sealed class ValueRemover(IKeyValueVisitor inner) : IKeyValueVisitor
    {
        public void Visit(in KeyValueView keyValue) => inner.Visit(keyValue with { Value = default });
    }
}
