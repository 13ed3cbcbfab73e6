using Google.Protobuf.Collections;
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
        if (!request.RangeEnd.IsEmpty)
        {
            List<DeleteRangeRequest> ranges = [request];
            await CheckKeysAsync(ranges, context);
            await CheckValuesAsync(ranges, context);
        }
    }

    /// <summary>Checks the deletions of all branches. Those within one branch of the outer transaction count together.</summary>
    public async ValueTask CheckAsync(TxnRequest request, CallContext context)
    {
        for (int branch = 0; branch < 2; branch++)
        {
            List<DeleteRangeRequest>? ranges = null;
            AddRanges(branch == 0 ? request.Success : request.Failure, ref ranges);
            if (ranges is null)
            {
                continue;
            }

            await CheckKeysAsync(ranges, context);
            await CheckValuesAsync(ranges, context);
        }
    }

    private static void AddRanges(RepeatedField<RequestOp> operations, ref List<DeleteRangeRequest>? ranges)
    {
        for (int i = 0; i < operations.Count; i++)
        {
            if (operations[i].RequestDeleteRange is { RangeEnd.IsEmpty: false } range)
            {
                (ranges ??= []).Add(range);
            }
            else if (operations[i].RequestTxn is { } nested)
            {
                AddRanges(nested.Success, ref ranges);
                AddRanges(nested.Failure, ref ranges);
            }
        }
    }

    private async ValueTask CheckKeysAsync(List<DeleteRangeRequest> ranges, CallContext context)
    {
        if (memory is null || memory.CanApply(ranges, out long maxKeys))
        {
            return;
        }

        // Only a caller that may read the ranges learns their size.
        foreach (DeleteRangeRequest range in ranges)
        {
            (await open(new RangeRequest { Key = range.Key, RangeEnd = range.RangeEnd }, context)).Dispose();
        }

        throw new EtcdException(
            StatusCode.ResourceExhausted,
            $"etcdserver: the {(ranges.Count == 1 ? "range has" : "ranges have")} more than {maxKeys} keys, "
            + "the most that the members' memory allows in one deletion; "
            + "nothing was deleted: delete fewer keys at once, and compact between the deletions, since only that frees their memory");
    }

    private async ValueTask CheckValuesAsync(List<DeleteRangeRequest> ranges, CallContext context)
    {
        if (!reader.MayExceedResponse)
        {
            return;
        }

        long bytes = 0;
        foreach (DeleteRangeRequest request in ranges.Where(static range => range.PrevKv))
        {
            using RangeAnswer answer = await open(new RangeRequest { Key = request.Key, RangeEnd = request.RangeEnd }, context);
            bytes += reader.ReadOrStopNode(static range => range.Measure(), answer) + (answer.Count * RangeMeter.RecordOverheadBytes);
        }

        long maxBytes = reader.MaxResponseBytes;
        if (bytes > maxBytes)
        {
            throw new EtcdException(
                StatusCode.ResourceExhausted,
                $"etcdserver: the previous values need more than {maxBytes >> 20} MiB, the most that the member's free memory "
                + "allows; nothing was deleted: delete fewer keys at once, or without prev_kv");
        }
    }
}
