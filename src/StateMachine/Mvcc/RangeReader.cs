using Google.Protobuf;
using Google.Protobuf.Collections;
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
        bool isPlain = RangeOrdering.IsKeyOrder(request) && !RangeOrdering.HasFilters(request);
        bool isRead = span.IsSingle
            ? ReadKey(request, revision, meter, response)
            : ReadRange(request, span, revision, isPlain, isRevisionFixed, meter, response);
        if (!isRead)
        {
            response.Kvs.Clear();
            return EtcdErrors.Compacted;
        }

        if (!isPlain && !request.CountOnly)
        {
            RangeOrdering.FilterSortLimit(request, response);
        }

        return null;
    }

    private static bool IsIndexOnly(RangeRequest request) => request.KeysOnly && request.SortTarget != RangeRequest.Types.SortTarget.Value;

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
        return TryAddKeyValue(request, hit, request.Key, revision, meter, response);
    }

    private bool ReadRange(
        RangeRequest request, in KeySpan span, long revision, bool isPlain, bool isRevisionFixed, IReadMeter? meter, RangeResponse response)
    {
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
                    walk = new RangeWalk(span, readsLatest ? store.CurrentRevision : revision, request.CountOnly ? 0 : limit);
                }

                if (walk.Revision < store.CompactedRevision)
                {
                    return false;
                }

                walk.Fill(store.Index, batch);
            }

            for (int i = 0; i < batch.Count; i++)
            {
                if (!TryAddKeyValue(request, batch[i], null, walk.Revision, meter, response))
                {
                    return false;
                }
            }
        }

        if (readsLatest)
        {
            response.Header.Revision = walk.Revision;
        }

        response.Count = walk.Count;
        response.More = !request.CountOnly && response.Count > limit;
        return true;
    }

    private bool TryAddKeyValue(RangeRequest request, in RangeHit hit, ByteString? key, long revision, IReadMeter? meter, RangeResponse response)
    {
        if (IsIndexOnly(request) && hit.Version > 0)
        {
            response.Kvs.Add(new KeyValue
            {
                Key = key ?? UnsafeByteOperations.UnsafeWrap(hit.Key),
                CreateRevision = hit.Created,
                ModRevision = hit.Revision.Main,
                Version = hit.Version,
            });
            meter?.Add(0);
            return true;
        }

        if (!store.TryReadKept(hit.Revision.Revision, revision, out KeyValue? keyValue))
        {
            return false;
        }

        response.Kvs.Add(IsIndexOnly(request) ? RangeOrdering.WithoutValue(keyValue!, lease: 0) : keyValue);
        meter?.Add(keyValue!.Key.Length + (IsIndexOnly(request) ? 0 : keyValue.Value.Length));
        return true;
    }
}

/// <summary>Limits the memory of a read that does not go through the log. Reads in the log must have the same result on all members.</summary>
public interface IReadMeter
{
    /// <summary>Called for each record that the read keeps, without a lock.</summary>
    /// <exception cref="EtcdException">The read must end.</exception>
    void Add(int recordBytes);
}

/// <summary>Filters, sorts and limits the result of a range, in this order, as etcd does.</summary>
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

    public static KeyValue WithoutValue(KeyValue keyValue, long lease) => new()
    {
        Key = keyValue.Key,
        CreateRevision = keyValue.CreateRevision,
        ModRevision = keyValue.ModRevision,
        Version = keyValue.Version,
        Lease = lease,
    };

    public static void FilterSortLimit(RangeRequest request, RangeResponse response)
    {
        List<KeyValue> keyValues = [.. response.Kvs.Where(keyValue => PassesFilters(request, keyValue))];
        Sort(request, keyValues);
        int count = keyValues.Count;
        if (request.Limit > 0 && count > request.Limit)
        {
            count = (int)request.Limit;
            response.More = true;
        }

        response.Kvs.Clear();
        AddLimited(response.Kvs, keyValues, count, request.KeysOnly && request.SortTarget == Target.Value);
    }

    private static void AddLimited(RepeatedField<KeyValue> target, List<KeyValue> keyValues, int count, bool dropValues)
    {
        target.Capacity = count;
        for (int i = 0; i < count; i++)
        {
            target.Add(dropValues ? WithoutValue(keyValues[i], keyValues[i].Lease) : keyValues[i]);
        }
    }

    private static bool PassesFilters(RangeRequest request, KeyValue keyValue) =>
        (request.MaxModRevision == 0 || keyValue.ModRevision <= request.MaxModRevision)
        && (request.MinModRevision == 0 || keyValue.ModRevision >= request.MinModRevision)
        && (request.MaxCreateRevision == 0 || keyValue.CreateRevision <= request.MaxCreateRevision)
        && (request.MinCreateRevision == 0 || keyValue.CreateRevision >= request.MinCreateRevision);

    /// <summary>Keys with equal values of the sort target stay in key order, although etcd does not guarantee that.</summary>
    private static void Sort(RangeRequest request, List<KeyValue> keyValues)
    {
        if (IsKeyOrder(request))
        {
            return;
        }

        if (request.SortTarget == Target.Key)
        {
            keyValues.Reverse();
            return;
        }

        Comparison<KeyValue> byTarget = request.SortTarget switch
        {
            Target.Version => (left, right) => left.Version.CompareTo(right.Version),
            Target.Create => (left, right) => left.CreateRevision.CompareTo(right.CreateRevision),
            Target.Mod => (left, right) => left.ModRevision.CompareTo(right.ModRevision),
            _ => (left, right) => left.Value.Span.SequenceCompareTo(right.Value.Span),
        };
        int sign = request.SortOrder == Order.Descend ? -1 : 1;
        keyValues.Sort((left, right) =>
        {
            int order = sign * byTarget(left, right);
            return order != 0 ? order : left.Key.Span.SequenceCompareTo(right.Key.Span);
        });
    }
}
