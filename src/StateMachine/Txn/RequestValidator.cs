using Google.Protobuf;
using WebEtcd.Shared.Errors;
using WebEtcd.Shared.Protos;
using WebEtcd.StateMachine.Mvcc;

namespace WebEtcd.StateMachine.Txn;

/// <summary>
/// Checks the fields of requests without reading the store. All APIs use it before they propose a request. The checks run in etcd's order, so that a request
/// with several errors gets the same error as from etcd. The methods return null if the request is valid.
/// </summary>
public static class RequestValidator
{
    /// <summary>Maximum depth of nested transactions. It is the most that the default limit of operations allows, and holds for any limit.</summary>
    public const int MaxDepth = 128;

    private static readonly EtcdError _streamSort = new(StatusCode.Unimplemented, "RangeStream does not support custom sort orders");
    private static readonly EtcdError _streamFilters = new(StatusCode.Unimplemented, "RangeStream does not support revision filters");

    public static EtcdError? Check(RangeRequest request)
    {
        if (request.Key.IsEmpty)
        {
            return EtcdErrors.EmptyKey;
        }

        return RangeOrdering.IsKnown(request) ? null : EtcdErrors.InvalidSortOption;
    }

    /// <summary>Checks a range whose response is streamed.</summary>
    public static EtcdError? CheckStream(RangeRequest request)
    {
        if (Check(request) is { } error)
        {
            return error;
        }

        // As in etcd, a sort target other than the key is accepted if no sort order is given.
        bool isDefaultOrder = request.SortOrder == RangeRequest.Types.SortOrder.None || RangeOrdering.IsKeyOrder(request);
        return !isDefaultOrder ? _streamSort : RangeOrdering.HasFilters(request) ? _streamFilters : null;
    }

    public static EtcdError? Check(PutRequest request)
    {
        if (request.Key.IsEmpty)
        {
            return EtcdErrors.EmptyKey;
        }

        if (request.IgnoreValue && !request.Value.IsEmpty)
        {
            return EtcdErrors.ValueProvided;
        }

        return request.IgnoreLease && request.Lease != 0 ? EtcdErrors.LeaseProvided : null;
    }

    public static EtcdError? Check(DeleteRangeRequest request) => request.Key.IsEmpty ? EtcdErrors.EmptyKey : null;

    /// <param name="maxTxnOps">
    /// Maximum number of operations, and of compares, in the transaction. The limit of a nested transaction is the rest that its parent has left.
    /// </param>
    public static EtcdError? Check(TxnRequest request, int maxTxnOps) =>
        CheckOps(request, maxTxnOps, depth: 0) ?? TxnOverlap.Check(request.Success) ?? TxnOverlap.Check(request.Failure);

    private static EtcdError? CheckOps(TxnRequest request, int budget, int depth)
    {
        int ops = Math.Max(request.Compare.Count, Math.Max(request.Success.Count, request.Failure.Count));
        if (ops > budget || depth > MaxDepth)
        {
            return EtcdErrors.TooManyOps;
        }

        foreach (Compare compare in request.Compare)
        {
            if (compare.Key.IsEmpty)
            {
                return EtcdErrors.EmptyKey;
            }
        }

        return CheckBranch(request.Success, budget - ops, depth) ?? CheckBranch(request.Failure, budget - ops, depth);
    }

    private static EtcdError? CheckBranch(IList<RequestOp> branch, int budget, int depth)
    {
        foreach (RequestOp op in branch)
        {
            EtcdError? error = op.RequestCase switch
            {
                RequestOp.RequestOneofCase.RequestRange => Check(op.RequestRange),
                RequestOp.RequestOneofCase.RequestPut => Check(op.RequestPut),
                RequestOp.RequestOneofCase.RequestDeleteRange => Check(op.RequestDeleteRange),
                RequestOp.RequestOneofCase.RequestTxn => CheckOps(op.RequestTxn, budget, depth + 1),
                _ => EtcdErrors.KeyNotFound,
            };
            if (error is not null)
            {
                return error;
            }
        }

        return null;
    }
}

/// <summary>
/// Finds keys that a transaction would change twice. It has the same two gaps as etcd: a deletion with an open end counts as deleting no key, and of two nested
/// transactions, only the puts of the later transaction are compared with the deletions of the earlier transaction.
/// </summary>
internal sealed class TxnOverlap
{
    private readonly HashSet<ByteString> _puts = [];
    private readonly IntervalSet _deletions = new();

    /// <summary>Checks one branch and all transactions nested in it.</summary>
    public static EtcdError? Check(IList<RequestOp> ops) => new TxnOverlap().TryAddOps(ops) ? null : EtcdErrors.DuplicateKey;

    private bool TryAddOps(IList<RequestOp> ops)
    {
        foreach (RequestOp op in ops)
        {
            if (op.RequestDeleteRange is { } deletion)
            {
                AddDeletion(deletion);
            }
        }

        foreach (RequestOp op in ops)
        {
            if (op.RequestTxn is { } nested && !TryAddNested(nested))
            {
                return false;
            }
        }

        foreach (RequestOp op in ops)
        {
            if (op.RequestPut is { } put && (!_puts.Add(put.Key) || _deletions.Contains(put.Key.Span)))
            {
                return false;
            }
        }

        return true;
    }

    private void AddDeletion(DeleteRangeRequest deletion)
    {
        if (deletion.RangeEnd.IsEmpty)
        {
            _deletions.AddKey(deletion.Key.Memory);
        }
        else
        {
            _deletions.Add(deletion.Key.Memory, deletion.RangeEnd.Memory);
        }
    }

    /// <summary>Only one of the two branches will be executed, so both may put the same key.</summary>
    private bool TryAddNested(TxnRequest nested)
    {
        var success = new TxnOverlap();
        var failure = new TxnOverlap();
        if (!success.TryAddOps(nested.Success) || !failure.TryAddOps(nested.Failure))
        {
            return false;
        }

        // Overlaps enumerates its argument, and a run has thousands of nested transactions.
        if (_puts.Overlaps(success._puts) || _puts.Overlaps(failure._puts) || DeletesAny(success._puts) || DeletesAny(failure._puts))
        {
            return false;
        }

        _puts.UnionWith(success._puts);
        _puts.UnionWith(failure._puts);
        _deletions.AddAll(success._deletions);
        _deletions.AddAll(failure._deletions);
        return true;
    }

    private bool DeletesAny(HashSet<ByteString> puts)
    {
        foreach (ByteString key in puts)
        {
            if (_deletions.Contains(key.Span))
            {
                return true;
            }
        }

        return false;
    }
}

/// <summary>Classifies transactions.</summary>
public static class TxnKind
{
    /// <summary>True if both branches contain only ranges. Nested transactions count as writes.</summary>
    public static bool IsReadOnly(TxnRequest request) => request.Success.All(IsRange) && request.Failure.All(IsRange);

    /// <summary>True if all operations are serializable ranges, which need no quorum.</summary>
    public static bool IsSerializable(TxnRequest request) => request.Success.All(IsSerializableRange) && request.Failure.All(IsSerializableRange);

    private static bool IsRange(RequestOp op) => op.RequestRange is not null;

    private static bool IsSerializableRange(RequestOp op) => op.RequestRange is { Serializable: true };
}
