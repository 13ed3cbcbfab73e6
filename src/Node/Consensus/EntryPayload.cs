using System.Buffers;
using Google.Protobuf;
using WebEtcd.Shared.Protos;
using WebEtcd.Shared.Values;

namespace WebEtcd.Node.Consensus;

internal static class EntryPayload
{
    // Smaller values are not worth sharing, and larger ones are in the large object heap, where the garbage collector does not move them.
    private const int MinSharedValueBytes = 2048;
    private const int MaxSharedValueBytes = 84_000;

    /// <summary>A shared value keeps the whole payload in memory, so the rest of the payload must be small.</summary>
    private const int MaxOtherBytes = 1024;

    /// <summary>
    /// Encodes a request. If it mainly consists of one value, the request then refers to the copy of this value in the payload. So a garbage collection finds
    /// half as many bytes in waiting requests, which matters most when the node is overloaded.
    /// </summary>
    public static byte[] Encode(InternalRaftRequest request)
    {
        byte[] payload = request.ToByteArray();
        PutRequest? put = request.Txn is { Success: [{ RequestPut: { } first }, ..] } ? first : request.Put;
        if (put is { Value.Length: >= MinSharedValueBytes and <= MaxSharedValueBytes } && payload.Length - put.Value.Length <= MaxOtherBytes)
        {
            put.Value = UnsafeByteOperations.UnsafeWrap(payload.AsMemory(payload.AsSpan().IndexOf(put.Value.Span), put.Value.Length));
        }

        return payload;
    }

    /// <exception cref="InvalidProtocolBufferException">The entry is not a request: the log is damaged.</exception>
    public static InternalRaftRequest Decode(ReadOnlyMemory<byte> payload) =>
        NestedMessages.Parse(InternalRaftRequest.Parser, new ReadOnlySequence<byte>(payload));

    /// <summary>The field number of the request's type, without decoding it; 0 for no request. Exact only for numbers below 16.</summary>
    public static int RequestFieldOf(ReadOnlySpan<byte> payload)
    {
        // The first field is the id, with a tag of one byte. The second field is the request.
        int position = 1;
        while (position < payload.Length && payload[position] >= 0x80)
        {
            position++;
        }

        position++;
        return position < payload.Length ? payload[position] >> 3 : 0;
    }
}
