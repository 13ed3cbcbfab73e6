using WebEtcd.Node.Memory;
using WebEtcd.Shared.Errors;
using WebEtcd.Shared.Protos;
using WebEtcd.Shared.Services;
using WebEtcd.StateMachine.Mvcc;

namespace WebEtcd.Node.Services.Ranges;

/// <summary>
/// Refuses a deletion whose previous values would not fit into a response, before it is proposed. Afterwards the keys would be gone, and
/// their values would not reach the caller. Also refuses a deletion of more keys than the memory allows. Reads only the key index.
/// </summary>
/// <param name="open">Opens a range with the caller's permissions.</param>
internal sealed class PreviousValuesCheck(
    StateReader reader, Func<RangeRequest, CallContext, ValueTask<RangeAnswer>> open, IndexMemory? memory)
{
    /// <exception cref="EtcdException">The previous values are too large, or the keys too many.</exception>
    public async ValueTask CheckAsync(DeleteRangeRequest request, CallContext context)
    {
        if (!request.RangeEnd.IsEmpty && memory is not null && !memory.CanApply(request, out long maxKeys))
        {
            // Only a caller that may read the range learns its size.
            (await open(new RangeRequest { Key = request.Key, RangeEnd = request.RangeEnd }, context)).Dispose();
            throw new EtcdException(
                StatusCode.ResourceExhausted,
                $"etcdserver: the range has more than {maxKeys} keys, the most that the members' memory allows in one deletion; "
                + "nothing was deleted: delete fewer keys at once, and compact between the deletions, since only that frees their memory");
        }

        if (!request.PrevKv || request.RangeEnd.IsEmpty || !reader.MayExceedResponse)
        {
            return;
        }

        using RangeAnswer answer = await open(new RangeRequest { Key = request.Key, RangeEnd = request.RangeEnd }, context);
        long bytes = reader.ReadOrStopNode(static range => range.Measure(), answer);
        if (bytes + (answer.Count * RangeMeter.RecordOverheadBytes) > reader.MaxResponseBytes)
        {
            throw new EtcdException(
                StatusCode.ResourceExhausted,
                $"etcdserver: the previous values need more than {reader.MaxResponseBytes >> 20} MiB, the most that the member's memory "
                + "allows; nothing was deleted: delete fewer keys at once, or without prev_kv");
        }
    }

    /// <summary>Checks the deletions of all branches.</summary>
    public async ValueTask CheckAsync(TxnRequest request, CallContext context)
    {
        for (int i = 0; i < request.Success.Count + request.Failure.Count; i++)
        {
            RequestOp operation = i < request.Success.Count ? request.Success[i] : request.Failure[i - request.Success.Count];
            if (operation.RequestDeleteRange is { } deletion)
            {
                await CheckAsync(deletion, context);
            }
            else if (operation.RequestTxn is { } nested)
            {
                await CheckAsync(nested, context);
            }
        }
    }
}
