using WebEtcd.Shared.Protos;
using WebEtcd.Shared.Services;

namespace WebEtcd.Simulation.Tests.Locks;

/// <summary>Passes on the transactions of locks and elections. Each subclass injects one bug.</summary>
internal class QueueTampering
{
    public virtual ValueTask<TxnResponse> TxnAsync(IKeyValueService keys, TxnRequest txn, CallContext context) => keys.TxnAsync(txn, context);
}

/// <summary>A call that finds its key only reads it.</summary>
internal sealed class UnmarkedRepeats : QueueTampering
{
    public override async ValueTask<TxnResponse> TxnAsync(IKeyValueService keys, TxnRequest txn, CallContext context)
    {
        if (txn.Failure is not [{ RequestPut: { } put }, ..])
        {
            return await keys.TxnAsync(txn, context);
        }

        txn.Failure[0] = new RequestOp { RequestRange = new RangeRequest { Key = put.Key } };
        TxnResponse response = await keys.TxnAsync(txn, context);
        if (response.Responses[0].ResponseRange is { } found)
        {
            response.Responses[0] = new ResponseOp { ResponsePut = new PutResponse { PrevKv = found.Kvs[0] } };
        }

        return response;
    }
}

/// <summary>A call that has found its key deletes it also at the head of the queue.</summary>
internal sealed class CleanupsAtHead : QueueTampering
{
    public override ValueTask<TxnResponse> TxnAsync(IKeyValueService keys, TxnRequest txn, CallContext context)
    {
        if (txn.Success is [{ RequestTxn: { } unlessAtHead }])
        {
            txn.Success[0] = unlessAtHead.Failure[0];
        }

        return keys.TxnAsync(txn, context);
    }
}

/// <summary>A campaign overlooks the write with which it has changed its value.</summary>
internal sealed class ForgottenValueChanges : QueueTampering
{
    public override async ValueTask<TxnResponse> TxnAsync(IKeyValueService keys, TxnRequest txn, CallContext context)
    {
        TxnResponse response = await keys.TxnAsync(txn, context);
        response.Header.Revision -= txn.Success is [{ RequestPut: not null }] ? 1 : 0;
        return response;
    }
}
