using WebEtcd.Shared.Protos;

namespace WebEtcd.Node.Consensus;

/// <summary>
/// Recognizes entries that are cheap to apply: they are small, and their cost depends only on their size, as for a put. A deletion of a range can affect any
/// number of keys, so it is not cheap.
/// </summary>
internal static class EntryCost
{
    private const int MaxCheapBytes = 64 * 1024;

    /// <summary>True for a put, a lease grant, an alarm, and a transaction without ranges, each of at most 64 KiB.</summary>
    public static bool IsCheap(InternalRaftRequest request, int payloadBytes)
    {
        if (payloadBytes > MaxCheapBytes)
        {
            return false;
        }

        return request.Put is not null
            || request.LeaseGrant is not null
            || request.Alarm is not null
            || (request.Txn is { } txn && IsCheap(txn));
    }

    private static bool IsCheap(TxnRequest txn)
    {
        foreach (Compare compare in txn.Compare)
        {
            if (!compare.RangeEnd.IsEmpty)
            {
                return false;
            }
        }

        return txn.Success.All(IsCheap) && txn.Failure.All(IsCheap);
    }

    private static bool IsCheap(RequestOp op) => op.RequestCase switch
    {
        RequestOp.RequestOneofCase.RequestPut => true,
        RequestOp.RequestOneofCase.RequestRange => op.RequestRange.RangeEnd.IsEmpty,
        RequestOp.RequestOneofCase.RequestDeleteRange => op.RequestDeleteRange.RangeEnd.IsEmpty,
        RequestOp.RequestOneofCase.RequestTxn => IsCheap(op.RequestTxn),
        _ => true,
    };

    /// <summary>True for an empty entry, a put, a lease grant or an alarm. Does not decode transactions.</summary>
    public static bool IsCheap(ReadOnlySpan<byte> payload) => payload.Length <= MaxCheapBytes
        && EntryPayload.RequestFieldOf(payload)
            is 0 or InternalRaftRequest.PutFieldNumber or InternalRaftRequest.LeaseGrantFieldNumber or InternalRaftRequest.AlarmFieldNumber;
}
