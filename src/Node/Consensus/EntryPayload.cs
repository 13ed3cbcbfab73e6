using System.Runtime.InteropServices;
using Google.Protobuf;
using WebEtcd.Shared.Protos;

namespace WebEtcd.Node.Consensus;

internal static class EntryPayload
{
    // Transactions can be nested, and each level takes two messages. Protobuf's default limit of 100 is too low for the allowed depth.
    private const int MaxRecursion = 1000;

    /// <exception cref="InvalidProtocolBufferException">The entry is not a request: the log is damaged.</exception>
    public static InternalRaftRequest Decode(ReadOnlyMemory<byte> payload)
    {
        try
        {
            // Only the stream parser accepts a higher recursion limit, but it allocates 4 KB for each entry.
            return InternalRaftRequest.Parser.ParseFrom(payload.Span);
        }
        catch (InvalidProtocolBufferException)
        {
            return DecodeDeeplyNested(payload);
        }
    }

    private static InternalRaftRequest DecodeDeeplyNested(ReadOnlyMemory<byte> payload)
    {
        MemoryMarshal.TryGetArray(payload, out ArraySegment<byte> bytes);
        using var stream = new MemoryStream(bytes.Array ?? [], bytes.Offset, bytes.Count, writable: false);
        using var input = CodedInputStream.CreateWithLimits(stream, int.MaxValue, MaxRecursion);
        var request = new InternalRaftRequest();
        request.MergeFrom(input);
        return request;
    }
}
