using System.Buffers;
using System.Buffers.Binary;
using System.IO.Compression;
using WebEtcd.Shared.Errors;

namespace WebEtcd.Node.Api.Grpc;

/// <summary>Compresses and decompresses messages with gzip, the only supported encoding.</summary>
internal static class GzipMessages
{
    public const string Name = "gzip";

    private const int ChunkBytes = 16 * 1024;

    private static readonly EtcdError NotWhole = GrpcProtocolErrors.BadCompression("it is not a whole gzip stream");

    /// <summary>The size of a message after decompression, as its last four bytes name it; at most the limit.</summary>
    public static long BytesOf(in ReadOnlySequence<byte> compressed, int limitBytes)
    {
        Span<byte> size = stackalloc byte[sizeof(uint)];
        compressed.Slice(Math.Max(0, compressed.Length - size.Length)).CopyTo(size);
        return Math.Max(compressed.Length, Math.Min(BinaryPrimitives.ReadUInt32LittleEndian(size), limitBytes));
    }

    /// <summary>Decompresses a message, and stops at the limit.</summary>
    /// <exception cref="EtcdException">The message is not whole gzip, or exceeds the limit.</exception>
    public static ReadOnlySequence<byte> Decompress(in ReadOnlySequence<byte> compressed, int limitBytes)
    {
        var output = new ArrayBufferWriter<byte>(ChunkBytes);
        using var decoder = new GZipDecoder();
        SequenceReader<byte> input = new(compressed);
        while (true)
        {
            OperationStatus status = decoder.Decompress(input.UnreadSpan, output.GetSpan(ChunkBytes)[..ChunkBytes], out int consumed, out int written);
            input.Advance(consumed);
            output.Advance(written);
            if (output.WrittenCount > limitBytes)
            {
                throw new EtcdException(GrpcProtocolErrors.TooLargeDecompressed(limitBytes));
            }

            if (status == OperationStatus.Done && input.End)
            {
                return new ReadOnlySequence<byte>(output.WrittenMemory);
            }

            if (status == OperationStatus.Done)
            {
                // Another stream follows.
                decoder.Reset();
            }
            else if (status == OperationStatus.InvalidData || consumed + written == 0)
            {
                throw new EtcdException(NotWhole);
            }
        }
    }

    public static ReadOnlyMemory<byte> Compress(ReadOnlySpan<byte> message)
    {
        var output = new MemoryStream(message.Length / 2);
        using (var gzip = new GZipStream(output, CompressionLevel.Fastest, leaveOpen: true))
        {
            gzip.Write(message);
        }

        return output.GetBuffer().AsMemory(0, (int)output.Length);
    }
}
