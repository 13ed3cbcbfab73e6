using System.Runtime.InteropServices;
using Google.Protobuf;
using WebEtcd.Shared.Protos;
using WebEtcd.Shared.Values;
using Order = WebEtcd.Shared.Protos.RangeRequest.Types.SortOrder;
using Target = WebEtcd.Shared.Protos.RangeRequest.Types.SortTarget;

namespace WebEtcd.StateMachine.Mvcc;

/// <summary>
/// Filters, sorts and limits the keys of a range while they are found, and keeps only the first <c>limit</c> of the result. It reads a
/// record only if the key index lacks what the order or a filter needs. Used by one thread, without the store's lock.
/// </summary>
internal sealed class RangeSelection
{
    /// <summary>The meter takes each call for a further record, so records that replace smaller ones are reported in steps.</summary>
    private const int GrowthStepBytes = 4096;

    /// <summary>Records up to this total size are read together.</summary>
    private const int MaxReadBytes = 32 << 10;

    private readonly MvccStore _store;
    private readonly RangeRequest _request;
    private readonly IReadMeter? _meter;
    private readonly long _limit;
    private readonly List<Candidate> _first = [];
    private readonly List<Revision> _revisions = [];
    private readonly RecordCopies _copies;

    /// <summary>Replaces <see cref="_first"/> when more keys pass than the limit. Its top is the last key of the result.</summary>
    private PriorityQueue<Candidate, Candidate>? _best;
    private long _passedKeys;
    private long _unmeteredBytes;

    public RangeSelection(MvccStore store, RangeRequest request, IReadMeter? meter)
    {
        _store = store;
        _request = request;
        _meter = meter;
        _limit = request.Limit > 0 ? request.Limit : long.MaxValue;
        _copies = new RecordCopies(keepsAll: request.Limit <= 0 && !RangeOrdering.HasFilters(request));
    }

    /// <summary>Whether the limit has left out a key that passed the filters.</summary>
    public bool HasMore => _passedKeys > _limit;

    private bool NeedsCounters =>
        _request.SortTarget is Target.Create or Target.Version || _request.MinCreateRevision != 0 || _request.MaxCreateRevision != 0;

    /// <summary>Call it for each batch, in key order. Returns false if the revision was compacted meanwhile.</summary>
    public bool TryOffer(RangeBatch batch, long revision)
    {
        for (int next = 0; next < batch.Count;)
        {
            if (!NeedsRecord(batch[next]))
            {
                Offer(batch[next++], record: null);
                continue;
            }

            if (!TryReadRecords(batch, next, revision))
            {
                return false;
            }

            foreach (KeyValue record in _copies.Records)
            {
                Offer(batch[next++] with { Created = record.CreateRevision, Version = record.Version }, record);
            }
        }

        return true;
    }

    /// <summary>The keys of the result, each with its record if that was read already.</summary>
    public IEnumerable<(RangeHit Hit, KeyValue? Record)> InOrder()
    {
        List<Candidate> kept = _best is null ? _first : [.. _best.UnorderedItems.Select(static item => item.Element)];
        if (_request.SortTarget == Target.Value)
        {
            var byValue = new PrefixSort<Candidate>(static item => item.Record!.Value, Compare, _request.SortOrder == Order.Descend);
            byValue.Sort(CollectionsMarshal.AsSpan(kept));
        }
        else
        {
            kept.Sort(Compare);
        }

        return kept.Select(static candidate => (candidate.Hit, candidate.Record));
    }

    private bool NeedsRecord(in RangeHit hit) => _request.SortTarget == Target.Value || (NeedsCounters && hit.Version == 0);

    /// <summary>Reads the record of one key into <see cref="_copies"/>, together with those of some keys that follow it.</summary>
    private bool TryReadRecords(RangeBatch batch, int first, long revision)
    {
        _revisions.Clear();
        _copies.Records.Clear();
        int bytes = 0;
        int next = first;
        do
        {
            bytes += batch[next].Revision.Size;
            _revisions.Add(batch[next++].Revision.Revision);
        }
        while (next < batch.Count && NeedsRecord(batch[next]) && bytes + batch[next].Revision.Size <= MaxReadBytes);

        _meter?.Expect(bytes);
        if (_revisions.Count > 1 && _store.Store.Visit(CollectionsMarshal.AsSpan(_revisions), _copies) > 0)
        {
            return true;
        }

        // A single read does not copy a large record again, and tells a compacted record from a lost one.
        if (!_store.TryReadKept(_revisions[0], revision, out KeyValue? record))
        {
            return false;
        }

        _copies.Records.Add(record!);
        return true;
    }

    private void Offer(in RangeHit hit, KeyValue? record)
    {
        if (RangeOrdering.PassesFilters(_request, hit.Created, hit.Revision.Main))
        {
            Keep(new Candidate(hit, RangeOrdering.IgnoresValues(_request) ? null : record, _passedKeys++));
        }
    }

    private void Keep(Candidate candidate)
    {
        if (!HasMore)
        {
            _meter?.Add(BytesOf(candidate));
            _first.Add(candidate);
            return;
        }

        if (_best is null)
        {
            var lastFirst = Comparer<Candidate>.Create((left, right) => Compare(right, left));
            _best = new PriorityQueue<Candidate, Candidate>(_first.Select(static kept => (kept, kept)), lastFirst);
            _first.Clear();
        }

        _unmeteredBytes += BytesOf(candidate) - BytesOf(_best.EnqueueDequeue(candidate, candidate));
        if (_unmeteredBytes >= GrowthStepBytes)
        {
            _meter?.Add((int)_unmeteredBytes);
            _unmeteredBytes = 0;
        }
    }

    /// <summary>What the key will take when its record is read. Without a record, the response shares the name with the index.</summary>
    private int BytesOf(Candidate candidate)
    {
        RangeHit hit = candidate.Hit;
        return !RangeOrdering.IgnoresValues(_request) ? hit.Key.Length + hit.Revision.ValueBytes(hit.Key.Length)
            : hit.Version > 0 ? 0
            : hit.Key.Length;
    }

    /// <summary>Keys with equal values of the sort target stay in key order, although etcd does not guarantee that.</summary>
    private int Compare(Candidate left, Candidate right)
    {
        int byKey = left.Position.CompareTo(right.Position);
        int byTarget = _request.SortTarget switch
        {
            Target.Key => byKey,
            Target.Version => left.Hit.Version.CompareTo(right.Hit.Version),
            Target.Create => left.Hit.Created.CompareTo(right.Hit.Created),
            Target.Mod => left.Hit.Revision.Main.CompareTo(right.Hit.Revision.Main),
            _ => left.Record!.Value.Span.SequenceCompareTo(right.Record!.Value.Span),
        };
        return byTarget == 0 ? byKey : _request.SortOrder == Order.Descend ? -byTarget : byTarget;
    }

    /// <param name="Position">Grows in key order.</param>
    private sealed record Candidate(RangeHit Hit, KeyValue? Record, long Position);

    /// <param name="keepsAll">
    /// Whether the result has all records. They then share arrays, which the garbage collector handles faster. Otherwise one kept record
    /// would hold the memory of dropped ones.
    /// </param>
    private sealed class RecordCopies(bool keepsAll) : IKeyValueVisitor
    {
        private const int MaxArrayBytes = 256 << 10;

        private Memory<byte> _free;
        private int _arrayBytes;

        public List<KeyValue> Records { get; } = [];

        public void Visit(in KeyValueView keyValue)
        {
            int length = keyValue.Key.Length + keyValue.Value.Length;
            if (_free.Length < length)
            {
                _arrayBytes = Math.Max(length, keepsAll ? Math.Min(2 * _arrayBytes, MaxArrayBytes) : 0);
                _free = GC.AllocateUninitializedArray<byte>(_arrayBytes);
            }

            Records.Add(new KeyValue
            {
                Key = Copy(keyValue.Key),
                Value = Copy(keyValue.Value),
                CreateRevision = keyValue.CreateRevision,
                ModRevision = keyValue.ModRevision,
                Version = keyValue.Version,
                Lease = keyValue.Lease,
            });
        }

        private ByteString Copy(ReadOnlySpan<byte> bytes)
        {
            Memory<byte> copy = _free[..bytes.Length];
            _free = _free[bytes.Length..];
            bytes.CopyTo(copy.Span);
            return UnsafeByteOperations.UnsafeWrap(copy);
        }
    }
}
