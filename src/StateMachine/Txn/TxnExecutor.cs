using Google.Protobuf;
using WebEtcd.Shared.Errors;
using WebEtcd.Shared.Protos;
using WebEtcd.StateMachine.Lease;
using WebEtcd.StateMachine.Limits;
using WebEtcd.StateMachine.Mvcc;

namespace WebEtcd.StateMachine.Txn;

/// <summary>
/// Executes puts, deletions and transactions on the apply thread. Requests are checked before the first write, so a later error is a broken invariant.
/// </summary>
internal sealed class TxnExecutor(MvccStore store, Lessor lessor)
{
    private readonly WriteTransaction _write = new(store);
    private readonly ByteLimitCheck _limits = new(store);
    private IReadMeter? _meter;
    private bool _keepsRecords = true;

    /// <summary>Why the response to the current request is incomplete; null if it is not. The request is executed all the same.</summary>
    private EtcdError? _responseError;

    public WriteTransaction Write => _write;

    /// <summary>Begins the transaction of a request.</summary>
    /// <param name="isResponseUnused">Whether to leave all records out of the response.</param>
    /// <param name="meter">Limits the records in the response.</param>
    public void Begin(ulong raftIndex, bool isResponseUnused, IReadMeter? meter)
    {
        _write.Begin(raftIndex);
        _keepsRecords = !isResponseUnused;
        _meter = meter;
        _responseError = null;
    }

    /// <summary>Checks and executes a single put.</summary>
    public EtcdError? Put(PutRequest request, out PutResponse response)
    {
        response = null!;
        if (request.Lease != 0 && !lessor.Exists(request.Lease))
        {
            return EtcdErrors.LeaseNotFound;
        }

        if ((request.IgnoreValue || request.IgnoreLease) && !_write.TryGet(request.Key, out _))
        {
            return EtcdErrors.KeyNotFound;
        }

        if (!store.LimitedFolders.IsEmpty && _limits.Check(request) is { } refusal)
        {
            return refusal;
        }

        response = Put(request);
        return null;
    }

    public DeleteRangeResponse DeleteRange(DeleteRangeRequest request)
    {
        var response = new DeleteRangeResponse();
        var span = new KeySpan(request.Key, request.RangeEnd);
        response.Deleted = _write.DeleteRange(span, request.PrevKv ? CollectorFor(response) : null, lessor.Detach);
        response.Header = new ResponseHeader { Revision = _write.Revision };
        return response;
    }

    /// <summary>Evaluates the compares, checks the operations, and then executes them.</summary>
    public EtcdError? Txn(TxnRequest request, out TxnResponse response)
    {
        var view = new TxnView(store, _write.BeginRevision);
        ResolvedTxn txn = CompareEvaluator.Resolve(request, view);
        if ((new TxnCheck(view, lessor).Check(txn) ?? CheckLimits(txn)) is { } error)
        {
            response = null!;
            return error;
        }

        response = Execute(txn);
        response.Header.Revision = _write.Revision;
        return null;
    }

    /// <summary>The error that replaces an incomplete response, and says what the request has done; null for a complete one. Call before the commit.</summary>
    public EtcdError? FindResponseError(IMessage response)
    {
        if (_responseError is not { } refusal)
        {
            return null;
        }

        bool hasWritten = _write.Events.Count > 0;
        string outcome = (response is TxnResponse { Succeeded: false }, hasWritten) switch
        {
            (false, true) => "the write was applied, but",
            (false, false) => "nothing was written, and",
            (true, true) => "the compare failed and the failure branch has written, but",
            (true, false) => "the compare failed and nothing was written, and",
        };

        // The code of a refusal means "no effect", and a client would write twice.
        return new EtcdError(hasWritten ? StatusCode.Internal : refusal.Code, $"etcdserver: {outcome} {refusal.Message}; read them with a range");
    }

    private static IEnumerable<RequestOp> OperationsOf(ResolvedTxn txn) => txn.Ops.Concat(txn.Nested.SelectMany(OperationsOf));

    private EtcdError? CheckLimits(ResolvedTxn txn) => store.LimitedFolders.IsEmpty ? null : _limits.Check([.. OperationsOf(txn)]);

    private TxnResponse Execute(ResolvedTxn txn)
    {
        // As in etcd, nested responses have an empty header. The header of the outermost response gets its revision at the end.
        var response = new TxnResponse { Header = new ResponseHeader(), Succeeded = txn.Succeeded };
        int nestedIndex = 0;
        foreach (RequestOp op in txn.Ops)
        {
            response.Responses.Add(op.RequestCase switch
            {
                RequestOp.RequestOneofCase.RequestRange => new ResponseOp { ResponseRange = Range(op.RequestRange) },
                RequestOp.RequestOneofCase.RequestPut => new ResponseOp { ResponsePut = Put(op.RequestPut) },
                RequestOp.RequestOneofCase.RequestDeleteRange => new ResponseOp { ResponseDeleteRange = DeleteRange(op.RequestDeleteRange) },
                RequestOp.RequestOneofCase.RequestTxn => new ResponseOp { ResponseTxn = Execute(txn.Nested[nestedIndex++]) },
                _ => new ResponseOp(),
            });
        }

        return response;
    }

    private RangeResponse Range(RangeRequest request)
    {
        if (!_keepsRecords)
        {
            _write.SkipRange();
            return new RangeResponse();
        }

        try
        {
            return _write.Range(request, out RangeResponse response, _meter) is { } error
                ? throw new InvalidOperationException($"A range failed in a transaction that was checked: {error.Message}")
                : response;
        }
        catch (EtcdException refusal)
        {
            GiveUpResponse(refusal);
            return new RangeResponse();
        }
    }

    private Action<ByteString> CollectorFor(DeleteRangeResponse response) => key =>
    {
        if (_keepsRecords && Keep(_write.Read(key)) is { } previous)
        {
            response.PrevKvs.Add(previous);
        }
    };

    /// <summary>Returns the record if it may be part of the response; otherwise null.</summary>
    private KeyValue? Keep(KeyValue? record)
    {
        if (record is null || !_keepsRecords)
        {
            return null;
        }

        try
        {
            _meter?.Add(record.Key.Length + record.Value.Length);
            return record;
        }
        catch (EtcdException refusal)
        {
            GiveUpResponse(refusal);
            return null;
        }
    }

    private void GiveUpResponse(EtcdException refusal)
    {
        _keepsRecords = false;
        _responseError = refusal.Error;
    }

    private PutResponse Put(PutRequest request)
    {
        KeyValue? previous = null;
        if (request.IgnoreValue || request.IgnoreLease || (request.PrevKv && _keepsRecords))
        {
            previous = _write.Read(request.Key);
        }

        if ((request.IgnoreValue || request.IgnoreLease) && previous is null)
        {
            throw new InvalidOperationException("A put that keeps value or lease found no key in a transaction that was checked.");
        }

        ByteString value = request.IgnoreValue ? previous!.Value : request.Value;
        long lease = request.IgnoreLease ? previous!.Lease : request.Lease;
        bool existed = _write.Put(request.Key, value, lease);
        if (lease != 0)
        {
            lessor.Attach(lease, request.Key);
        }
        else if (existed)
        {
            lessor.Detach(request.Key);
        }

        return new PutResponse
        {
            Header = new ResponseHeader { Revision = _write.Revision },
            PrevKv = request.PrevKv ? Keep(previous) : null,
        };
    }
}

/// <summary>Executes a transaction that only reads, on any thread, at one revision.</summary>
internal sealed class ReadOnlyTxnExecutor(MvccStore store, Lessor lessor)
{
    /// <summary>Throws <see cref="EtcdException"/> for errors of the request.</summary>
    public TxnResponse Execute(TxnRequest request, IReadMeter? meter = null)
    {
        if (!TxnKind.IsReadOnly(request))
        {
            throw new ArgumentException("The transaction writes; it has to go through the log.", nameof(request));
        }

        while (true)
        {
            var view = new TxnView(store, store.CurrentRevision);
            EtcdError? error = TryExecute(request, view, meter, out TxnResponse response);
            if (!view.IsValid)
            {
                continue;
            }

            return error is null ? response : throw new EtcdException(error);
        }
    }

    private EtcdError? TryExecute(TxnRequest request, in TxnView view, IReadMeter? meter, out TxnResponse response)
    {
        ResolvedTxn txn = CompareEvaluator.Resolve(request, view);
        response = new TxnResponse { Header = new ResponseHeader { Revision = view.Revision }, Succeeded = txn.Succeeded };
        if (new TxnCheck(view, lessor).Check(txn) is { } error)
        {
            return error;
        }

        foreach (RequestOp op in txn.Ops)
        {
            if (view.Range(op.RequestRange, out RangeResponse range, meter) is { } failure)
            {
                return failure;
            }

            response.Responses.Add(new ResponseOp { ResponseRange = range });
        }

        return null;
    }
}
