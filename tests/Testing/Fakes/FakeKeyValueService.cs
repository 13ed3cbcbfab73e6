using WebEtcd.Shared.Errors;
using WebEtcd.Shared.Protos;
using WebEtcd.Shared.Services;
using WebEtcd.Shared.Values;

namespace WebEtcd.Testing.Fakes;

public sealed class FakeKeyValueService(FakeStore store) : IKeyValueService
{
    /// <summary>When set, all calls throw it.</summary>
    public EtcdError? Failure { get; set; }

    /// <summary>Runs before the next transaction, to simulate a write by another client.</summary>
    public Action? BeforeTxn { get; set; }

    /// <summary>Runs before each transaction of a run, and can hold it up or fail it.</summary>
    public Func<Task>? BeforeStep { get; set; }

    /// <summary>False for another cluster, which knows nothing of runs.</summary>
    public bool RecordsRuns { get; set; } = true;

    /// <summary>Runs before each range, and can hold it up or fail it.</summary>
    public Func<RangeRequest, Task>? BeforeRange { get; set; }

    public async ValueTask<RangeResponse> RangeAsync(RangeRequest request, CallContext context)
    {
        await (BeforeRange?.Invoke(request) ?? Task.CompletedTask);
        Check(request.Key.IsEmpty);
        lock (store.Gate)
        {
            return Range(request);
        }
    }

    public ValueTask<PutResponse> PutAsync(PutRequest request, CallContext context)
    {
        Check(request.Key.IsEmpty);
        lock (store.Gate)
        {
            store.Write(revision => store.Put(request, revision));
            return ValueTask.FromResult(new PutResponse { Header = store.Header() });
        }
    }

    public ValueTask<DeleteRangeResponse> DeleteRangeAsync(DeleteRangeRequest request, CallContext context)
    {
        Check(request.Key.IsEmpty);
        lock (store.Gate)
        {
            long deleted = 0;
            store.Write(revision =>
            {
                IReadOnlyList<Event> events = store.Delete(request, revision);
                deleted = events.Count;
                return events;
            });
            return ValueTask.FromResult(new DeleteRangeResponse { Header = store.Header(), Deleted = deleted });
        }
    }

    public async ValueTask<TxnResponse> TxnAsync(TxnRequest request, CallContext context)
    {
        if (context.RunStep is null)
        {
            return Txn(request, context);
        }

        await (BeforeStep?.Invoke() ?? Task.CompletedTask);
        lock (store.Gate)
        {
            TxnResponse response = Txn(request, context);
            if (RecordsRuns)
            {
                store.Runs.Apply(context.RunStep, RunTable.CountWritten(response), "", "", DateTimeOffset.UtcNow.ToUnixTimeMilliseconds());
            }

            return response;
        }
    }

    private TxnResponse Txn(TxnRequest request, CallContext context)
    {
        Check(false);
        Action? before = BeforeTxn;
        BeforeTxn = null;
        before?.Invoke();
        lock (store.Gate)
        {
            TxnResponse response = new() { Succeeded = request.Compare.All(Holds) };
            store.Write(revision =>
            {
                Event[] events = [.. (response.Succeeded ? request.Success : request.Failure).SelectMany(op => Run(op, response, revision))];
                if (events.Length > 0 && context.Note.Length > 0)
                {
                    store.Notes[revision] = context.Note;
                }

                if (events.Length > 0 && context.Origin is { Client: { Length: > 0 } client })
                {
                    store.Clients[revision] = client;
                }

                return events;
            });
            response.Header = store.Header();
            return response;
        }
    }

    public ValueTask<CompactionResponse> CompactAsync(CompactionRequest request, CallContext context)
    {
        store.Compact(request.Revision > store.CompactRevision ? request.Revision : throw new EtcdException(EtcdErrors.Compacted));
        return ValueTask.FromResult(new CompactionResponse { Header = store.Header() });
    }

    private RangeResponse Range(RangeRequest request)
    {
        if (request.Revision > 0 && request.Revision < store.CompactRevision)
        {
            throw new EtcdException(EtcdErrors.Compacted);
        }

        if (request.Revision == long.MaxValue)
        {
            throw new EtcdException(EtcdErrors.FutureRevision);
        }

        KeyValue[] found = request.Revision > 0
            ? [.. store.At(request.Key.ToByteArray(), request.RangeEnd.ToByteArray(), request.Revision)]
            : [.. store.Between(request.Key.ToByteArray(), request.RangeEnd.ToByteArray())];
        RangeResponse response = new() { Header = store.Header(), Count = found.Length };
        response.Kvs.Add(request.Limit > 0 ? found.Take((int)request.Limit) : found);
        response.More = response.Kvs.Count < found.Length;
        return response;
    }

    private bool Holds(Compare compare)
    {
        KeyValue? kv = store.Between(compare.Key.ToByteArray(), []).FirstOrDefault();
        (long actual, long wanted) = compare.Target switch
        {
            Compare.Types.CompareTarget.Mod => (kv?.ModRevision ?? 0, compare.ModRevision),
            Compare.Types.CompareTarget.Create => (kv?.CreateRevision ?? 0, compare.CreateRevision),
            Compare.Types.CompareTarget.Version => (kv?.Version ?? 0, compare.Version),
            Compare.Types.CompareTarget.Lease => (kv?.Lease ?? 0, compare.Lease),
            _ => (kv?.Value.Span.SequenceCompareTo(compare.Value.Span) ?? 0, 0),
        };
        if (kv is null && compare.Target == Compare.Types.CompareTarget.Value)
        {
            return false;
        }

        return compare.Result switch
        {
            Compare.Types.CompareResult.Equal => actual == wanted,
            Compare.Types.CompareResult.NotEqual => actual != wanted,
            Compare.Types.CompareResult.Greater => actual > wanted,
            _ => actual < wanted,
        };
    }

    private IReadOnlyList<Event> Run(RequestOp op, TxnResponse response, long revision)
    {
        switch (op.RequestCase)
        {
            case RequestOp.RequestOneofCase.RequestPut:
                response.Responses.Add(new ResponseOp { ResponsePut = new PutResponse() });
                return store.Put(op.RequestPut, revision);
            case RequestOp.RequestOneofCase.RequestDeleteRange:
                IReadOnlyList<Event> gone = store.Delete(op.RequestDeleteRange, revision);
                response.Responses.Add(new ResponseOp { ResponseDeleteRange = new DeleteRangeResponse { Deleted = gone.Count } });
                return gone;
            case RequestOp.RequestOneofCase.RequestRange:
                response.Responses.Add(new ResponseOp { ResponseRange = Range(op.RequestRange) });
                return [];
            case RequestOp.RequestOneofCase.RequestTxn:
                TxnResponse nested = new() { Succeeded = op.RequestTxn.Compare.All(Holds) };
                response.Responses.Add(new ResponseOp { ResponseTxn = nested });
                return [.. (nested.Succeeded ? op.RequestTxn.Success : op.RequestTxn.Failure).SelectMany(inner => Run(inner, nested, revision))];
            default:
                throw new NotSupportedException($"The fake has no {op.RequestCase}.");
        }
    }

    private void Check(bool emptyKey)
    {
        if (Failure is not null)
        {
            throw new EtcdException(Failure);
        }

        if (emptyKey)
        {
            throw new EtcdException(EtcdErrors.EmptyKey);
        }
    }
}
