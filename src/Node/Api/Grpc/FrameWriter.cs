using System.Buffers;
using System.IO.Pipelines;
using Google.Protobuf;
using WebEtcd.Shared.Memory;
using WebEtcd.Shared.Protos;

namespace WebEtcd.Node.Api.Grpc;

/// <summary>Writes messages to a response body. The messages are sent at a flush or at the end of the call. Not thread-safe.</summary>
internal sealed class FrameWriter(PipeWriter output, bool gzip)
{
    // Larger messages are written in several pieces, so that they do not need one large block of memory.
    private const int MaxSinglePieceBytes = 64 * 1024;

    public long Count { get; private set; }

    /// <returns>The number of appended bytes.</returns>
    public int Write<T>(T message)
        where T : class, IMessage<T>
    {
        int size = message.CalculateSize();
        if (gzip && size > 0)
        {
            return EncodeAndCompress(message, size);
        }

        Count++;
        if (size <= MaxSinglePieceBytes)
        {
            Span<byte> frame = output.GetSpan(FrameHeader.Size + size);
            FrameHeader.Write(frame, compressed: false, size);
            message.WriteTo(frame.Slice(FrameHeader.Size, size));
            output.Advance(FrameHeader.Size + size);
        }
        else
        {
            FrameHeader.Write(output.GetSpan(FrameHeader.Size), compressed: false, size);
            output.Advance(FrameHeader.Size);
            message.WriteTo(output);
        }

        return FrameHeader.Size + size;
    }

    /// <summary>Like <see cref="Write{T}"/>, but copies events that are already encoded.</summary>
    public int WriteEvents(WatchResponse response)
    {
        int size = gzip ? -1 : response.SharedSize();
        if (size is <= 0 or > MaxSinglePieceBytes)
        {
            return Write(response);
        }

        Count++;
        Span<byte> frame = output.GetSpan(FrameHeader.Size + size);
        FrameHeader.Write(frame, compressed: false, size);
        response.WriteShared(frame.Slice(FrameHeader.Size, size));
        output.Advance(FrameHeader.Size + size);
        return FrameHeader.Size + size;
    }

    /// <summary>Appends an encoded message with gzip.</summary>
    public int WriteCompressed(ReadOnlySpan<byte> message)
    {
        Count++;
        ReadOnlyMemory<byte> compressed = GzipMessages.Compress(message);
        FrameHeader.Write(output.GetSpan(FrameHeader.Size), compressed: true, compressed.Length);
        output.Advance(FrameHeader.Size);
        output.Write(compressed.Span);
        return FrameHeader.Size + compressed.Length;
    }

    /// <summary>Begins an uncompressed message. The caller writes exactly <paramref name="size"/> bytes to the returned writer.</summary>
    public PipeWriter BeginMessage(int size)
    {
        Count++;
        FrameHeader.Write(output.GetSpan(FrameHeader.Size), compressed: false, size);
        output.Advance(FrameHeader.Size);
        return output;
    }

    /// <summary>Sends the appended messages; waits while the client does not read.</summary>
    public ValueTask<FlushResult> FlushAsync(CancellationToken cancellation) => output.FlushAsync(cancellation);

    private int EncodeAndCompress<T>(T message, int size)
        where T : class, IMessage<T>
    {
        byte[] uncompressed = BufferPool.OfProcess.Rent(size);
        try
        {
            message.WriteTo(uncompressed.AsSpan(0, size));
            return WriteCompressed(uncompressed.AsSpan(0, size));
        }
        finally
        {
            BufferPool.OfProcess.Return(uncompressed);
        }
    }
}
