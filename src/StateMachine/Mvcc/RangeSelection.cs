using System.Runtime.InteropServices;
using WebEtcd.Shared.Protos;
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

    private readonly MvccStore _store;
    private readonly RangeRequest _request;
    private readonly IReadMeter? _meter;
    private readonly long _limit;
    private readonly List<Candidate> _first = [];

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
    }

    /// <summary>Whether the limit has left out a key that passed the filters.</summary>
    public bool HasMore => _passedKeys > _limit;

    private bool NeedsCounters =>
        _request.SortTarget is Target.Create or Target.Version || _request.MinCreateRevision != 0 || _request.MaxCreateRevision != 0;

    /// <summary>Call it for each key, in key order. Returns false if the revision was compacted meanwhile.</summary>
    public bool TryOffer(RangeHit hit, long revision)
    {
        KeyValue? record = null;
        bool isByValue = _request.SortTarget == Target.Value;
        if (isByValue || (NeedsCounters && hit.Version == 0))
        {
            _meter?.Expect(hit.Revision.Size);
            if (!_store.TryReadKept(hit.Revision.Revision, revision, out record))
            {
                return false;
            }

            hit = hit with { Created = record!.CreateRevision, Version = record.Version };
        }

        if (RangeOrdering.PassesFilters(_request, hit.Created, hit.Revision.Main))
        {
            Keep(new Candidate(hit, RangeOrdering.IgnoresValues(_request) ? null : record, _passedKeys++));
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
}
