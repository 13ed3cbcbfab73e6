using Google.Protobuf;
using WebEtcd.Shared.Errors;
using WebEtcd.Shared.Protos;
using Order = WebEtcd.Shared.Protos.RangeRequest.Types.SortOrder;
using Target = WebEtcd.Shared.Protos.RangeRequest.Types.SortTarget;

namespace WebEtcd.StateMachine.Mvcc;

/// <summary>Reads ranges: the key index in batches under the lock, and the values without the lock.</summary>
internal sealed class RangeReader(MvccStore store)
{
    /// <summary>Reads a range, on any thread. Throws <see cref="EtcdException"/> for errors of the request.</summary>
    public RangeResponse Read(RangeRequest request, IReadMeter? meter = null)
    {
        while (true)
        {
            EtcdError? error = Read(request, store.CurrentRevision, isRevisionFixed: false, meter, out RangeResponse response);
            if (error is null)
            {
                return response;
            }

            // The current revision can only be compacted after a newer revision exists. Read the newer revision instead.
            if (error != EtcdErrors.Compacted || request.Revision > 0)
            {
                throw new EtcdException(error);
            }
        }
    }

    /// <summary>Reads a range as if <paramref name="current"/> were the current revision.</summary>
    public EtcdError? Read(RangeRequest request, long current, out RangeResponse response, IReadMeter? meter = null) =>
        Read(request, current, isRevisionFixed: true, meter, out response);

    private EtcdError? Read(RangeRequest request, long current, bool isRevisionFixed, IReadMeter? meter, out RangeResponse response)
    {
        store.Counters.CountRange();
        response = new RangeResponse { Header = new ResponseHeader { Revision = current } };
        if (!RangeOrdering.IsKnown(request))
        {
            return EtcdErrors.InvalidSortOption;
        }

        if (request.Revision > current)
        {
            return EtcdErrors.FutureRevision;
        }

        long revision = request.Revision <= 0 ? current : request.Revision;
        if (revision < store.CompactedRevision)
        {
            return EtcdErrors.Compacted;
        }

        var span = new KeySpan(request.Key, request.RangeEnd);
        bool isRead = span.IsSingle
            ? ReadKey(request, revision, meter, response)
            : ReadRange(request, span, revision, isRevisionFixed, meter, response);
        if (!isRead)
        {
            response.Kvs.Clear();
            return EtcdErrors.Compacted;
        }

        return null;
    }

    private bool ReadKey(RangeRequest request, long revision, IReadMeter? meter, RangeResponse response)
    {
        KeyState state;
        KeptRevision found;
        using (store.Gate.Enter())
        {
            if (revision < store.CompactedRevision)
            {
                return false;
            }

            if (!store.Index.TryGet(request.Key.Span, out state) || !state.TryFind(revision, out found))
            {
                return true;
            }
        }

        response.Count = 1;
        if (request.CountOnly)
        {
            return true;
        }

        bool isNewest = found.Main == state.Newest.Main && found.Sub == state.Newest.Sub;
        var hit = new RangeHit([], found, isNewest ? state.Created : 0, isNewest ? state.Version : 0);
        if (!TryAddKeyValue(request, hit, request.Key, revision, meter, response))
        {
            return false;
        }

        if (!RangeOrdering.PassesFilters(request, response.Kvs[0].CreateRevision, found.Main))
        {
            response.Kvs.Clear();
        }

        return true;
    }

    private bool ReadRange(RangeRequest request, in KeySpan span, long revision, bool isRevisionFixed, IReadMeter? meter, RangeResponse response)
    {
        bool isPlain = RangeOrdering.IsKeyOrder(request) && !RangeOrdering.HasFilters(request);
        RangeSelection? selection = isPlain ? null : new RangeSelection(store, request, meter);
        long limit = request.Limit <= 0 ? long.MaxValue
            : isPlain ? request.Limit
            : RangeOrdering.IsLimitedBeforeSort(request) ? request.Limit + 1
            : long.MaxValue;
        bool readsLatest = !isRevisionFixed && request.Revision <= 0;
        RangeWalk walk = default;
        bool isStarted = false;
        using var batch = new RangeBatch(int.MaxValue);
        while (!walk.IsDone)
        {
            batch.Clear();
            using (store.Gate.Enter())
            {
                if (!isStarted)
                {
                    // Read the latest revision, because its keys can be counted without a scan.
                    isStarted = true;
                    walk = new RangeWalk(span, readsLatest ? store.CurrentRevision : revision, request.CountOnly ? 0 : limit)
                    {
                        MayOmitCount = request.MayOmitCount,
                    };
                }

                if (walk.Revision < store.CompactedRevision)
                {
                    return false;
                }

                walk.Fill(store.Index, batch);
            }

            if (!(selection?.TryOffer(batch, walk.Revision) ?? TryAddAll(request, batch, walk.Revision, meter, response)))
            {
                return false;
            }
        }

        if (readsLatest)
        {
            response.Header.Revision = walk.Revision;
        }

        response.Count = walk.Count;
        response.More = selection?.HasMore ?? (!request.CountOnly && response.Count > limit);
        return selection is null || TryAddSelected(request, selection, walk.Revision, response);
    }

    private bool TryAddAll(RangeRequest request, RangeBatch batch, long revision, IReadMeter? meter, RangeResponse response)
    {
        for (int i = 0; i < batch.Count; i++)
        {
            if (!TryAddKeyValue(request, batch[i], null, revision, meter, response))
            {
                return false;
            }
        }

        return true;
    }

    /// <summary>The selection has counted these records for the meter.</summary>
    private bool TryAddSelected(RangeRequest request, RangeSelection selection, long revision, RangeResponse response)
    {
        foreach ((RangeHit hit, KeyValue? record) in selection.InOrder())
        {
            if (record is not null)
            {
                response.Kvs.Add(RangeOrdering.AsRequested(request, record));
            }
            else if (!TryAddKeyValue(request, hit, null, revision, meter: null, response))
            {
                return false;
            }
        }

        return true;
    }

    private bool TryAddKeyValue(RangeRequest request, in RangeHit hit, ByteString? key, long revision, IReadMeter? meter, RangeResponse response)
    {
        if (RangeOrdering.IgnoresValues(request) && hit.Version > 0)
        {
            KeyValue? leased = null;
            if (hit.NeedsRecord(request.MayOmitLeases))
            {
                meter?.Expect(hit.Revision.Size);
                if (!store.TryReadKept(hit.Revision.Revision, revision, out leased))
                {
                    return false;
                }
            }

            response.Kvs.Add(new KeyValue
            {
                Key = key ?? UnsafeByteOperations.UnsafeWrap(hit.Key),
                CreateRevision = hit.Created,
                ModRevision = hit.Revision.Main,
                Version = hit.Version,
                Lease = leased?.Lease ?? 0,
            });
            meter?.Add(0);
            return true;
        }

        meter?.Expect(hit.Revision.Size);
        if (!store.TryReadKept(hit.Revision.Revision, revision, out KeyValue? keyValue))
        {
            return false;
        }

        response.Kvs.Add(RangeOrdering.AsRequested(request, keyValue!));
        meter?.Add(keyValue!.Key.Length + (request.KeysOnly ? 0 : keyValue.Value.Length));
        return true;
    }
}

/// <summary>Limits the memory of a read that does not go through the log. Reads in the log must have the same result on all members.</summary>
public interface IReadMeter
{
    /// <summary>Called for each record that the read keeps, without a lock.</summary>
    /// <exception cref="EtcdException">The read must end.</exception>
    void Add(int recordBytes);

    /// <summary>Called before a record is read from the store, without a lock.</summary>
    /// <exception cref="EtcdException">The read must end.</exception>
    void Expect(int recordBytes)
    {
    }
}

/// <summary>etcd's rules for the order, the filters and the fields of a range.</summary>
internal static class RangeOrdering
{
    /// <summary>Whether the sort order and the sort target are defined values.</summary>
    public static bool IsKnown(RangeRequest request) =>
        request.SortOrder is >= Order.None and <= Order.Descend && request.SortTarget is >= Target.Key and <= Target.Value;

    /// <summary>Whether the result is in key order.</summary>
    public static bool IsKeyOrder(RangeRequest request) => request.SortTarget == Target.Key && request.SortOrder != Order.Descend;

    /// <summary>Whether the request has a sort target but no sort order. etcd then sorts only the first keys, one more than the limit.</summary>
    public static bool IsLimitedBeforeSort(RangeRequest request) =>
        request.SortOrder == Order.None && request.SortTarget != Target.Key && !HasFilters(request) && request.Limit < long.MaxValue;

    public static bool HasFilters(RangeRequest request) =>
        request.MinModRevision != 0 || request.MaxModRevision != 0 || request.MinCreateRevision != 0 || request.MaxCreateRevision != 0;

    public static bool PassesFilters(RangeRequest request, long createRevision, long modRevision) =>
        (request.MaxModRevision == 0 || modRevision <= request.MaxModRevision)
        && (request.MinModRevision == 0 || modRevision >= request.MinModRevision)
        && (request.MaxCreateRevision == 0 || createRevision <= request.MaxCreateRevision)
        && (request.MinCreateRevision == 0 || createRevision >= request.MinCreateRevision);

    /// <summary>Whether the response has no values, and is not sorted by value.</summary>
    public static bool IgnoresValues(RangeRequest request) => request.KeysOnly && request.SortTarget != Target.Value;

    /// <summary>The record with the fields that the request asks for.</summary>
    public static KeyValue AsRequested(RangeRequest request, KeyValue record) => !request.KeysOnly ? record : new KeyValue
    {
        Key = record.Key,
        CreateRevision = record.CreateRevision,
        ModRevision = record.ModRevision,
        Version = record.Version,
        Lease = record.Lease,
    };
}
