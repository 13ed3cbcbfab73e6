using System.Buffers;
using System.Buffers.Binary;
using System.IO.Pipelines;
using Google.Protobuf;
using WebEtcd.Http2;
using WebEtcd.Node.Api.Counting;
using WebEtcd.Node.Memory;
using WebEtcd.Shared.Errors;

namespace WebEtcd.Node.Api.Grpc;

/// <summary>Reads messages from a request body. Not thread-safe.</summary>
/// <param name="limitBytes">Maximum size of a message in bytes, before and after decompression.</param>
/// <param name="encoding">The value of the header <c>grpc-encoding</c>; null if the client did not send it.</param>
/// <param name="memory">Admits large messages; null to read them at once.</param>
/// <param name="connection">Address and port of the client.</param>
/// <param name="window">Opened for each message that is admitted.</param>
internal sealed class FrameReader(
    PipeReader input, int limitBytes, string? encoding, RequestBuffers? memory = null, string connection = "", IRequestWindow? window = null)
{
    private static readonly TimeSpan MaxSkipTime = TimeSpan.FromSeconds(5);

    private long _heldBytes;
    private HeldBytes? _objects;
    private StallWatch? _watch;

    /// <summary>Counts each message before it is decoded; null to decode it at once.</summary>
    public RequestCounter? Counter { get; init; }

    /// <summary>Size of the last message on the wire.</summary>
    public long LastMessageBytes { get; private set; }

    /// <summary>Whether the share for requests counts the last message.</summary>
    public bool IsCounted => _heldBytes > 0;

    /// <summary>Reads the next message; returns null after the last message. It is counted until the next call or <see cref="Release"/>.</summary>
    /// <exception cref="EtcdException">The message is invalid, or there is no memory for it.</exception>
    public async ValueTask<T?> ReadAsync<T>(MessageParser<T> parser, CancellationToken cancellation)
        where T : class, IMessage<T>
    {
        Release();
        while (true)
        {
            ReadResult read = await ReadInputAsync(cancellation);
            ReadOnlySequence<byte> buffer = read.Buffer;
            bool isComplete = TryReadFrame(buffer, out ReadOnlySequence<byte> payload, out FrameHeader header);
            long bytes = isComplete && header.Flag != 0 ? GzipMessages.BytesOf(payload, limitBytes) : header.Length;
            if (bytes > Math.Max(_heldBytes, ClientMemory.SmallBytes) && memory is not null)
            {
                try
                {
                    // The bytes that have arrived are not reported as read meanwhile, so the client's window stays closed.
                    await TakeAsync(memory, bytes, cancellation);
                }
                catch (EtcdException)
                {
                    await SkipAsync(read, FrameHeader.Size + header.Length, cancellation);
                    throw;
                }
            }

            if (isComplete)
            {
                EndWatch();
                T message = Parse(parser, payload, header.Flag);
                LastMessageBytes = FrameHeader.Size + payload.Length;
                Advance(payload.End, payload.End);
                return message;
            }

            if (read.IsCompleted)
            {
                bool isEmpty = buffer.IsEmpty;
                Advance(buffer.End, buffer.End);
                return isEmpty ? null : throw new EtcdException(GrpcProtocolErrors.Truncated);
            }

            long missingBytes = FrameHeader.Size + header.Length - buffer.Length;
            Advance(buffer.Start, buffer.End);
            window?.Expect(missingBytes);
        }
    }

    /// <summary>Releases the memory of the last message.</summary>
    public void Release()
    {
        Interlocked.Exchange(ref _objects, null)?.Dispose();
        if (_heldBytes > 0)
        {
            EndWatch();
            memory!.Release(_heldBytes);
            _heldBytes = 0;
        }
    }

    /// <summary>
    /// Reads the request of a unary call, and waits until the client has ended its side of the stream: an earlier response would make the connection
    /// reset the stream. Further messages are ignored, as in etcd.
    /// </summary>
    /// <exception cref="EtcdException">The message is missing or invalid.</exception>
    public async ValueTask<T> ReadSingleAsync<T>(MessageParser<T> parser, CancellationToken cancellation)
        where T : class, IMessage<T>
    {
        T message = await ReadAsync(parser, cancellation) ?? throw new EtcdException(GrpcProtocolErrors.NoRequest);
        while (true)
        {
            ReadResult read = await ReadInputAsync(cancellation);
            bool hasMore = !read.Buffer.IsEmpty;
            Advance(read.Buffer.End, read.Buffer.End);
            if (hasMore || read.IsCompleted)
            {
                EndWatch();
                return message;
            }
        }
    }

    private async ValueTask<ReadResult> ReadInputAsync(CancellationToken cancellation)
    {
        try
        {
            if (!input.TryRead(out ReadResult read))
            {
                _watch ??= _heldBytes > 0 ? memory!.Watch(input.CancelPendingRead, connection) : null;
                read = await input.ReadAsync(cancellation);
            }

            _watch?.MarkReceived(read.Buffer.Length);
            return _watch is { IsEnded: true } ? throw new EtcdException(MemoryErrors.Stalled) : read;
        }
        catch (IOException e)
        {
            throw ToCancellation(e);
        }
    }

    private async ValueTask TakeAsync(RequestBuffers buffers, long bytes, CancellationToken cancellation)
    {
        if (_heldBytes == 0)
        {
            await buffers.TakeAsync(bytes, connection, cancellation);
        }
        else
        {
            buffers.TakeMore(bytes - _heldBytes);
        }

        _heldBytes = bytes;
    }

    /// <summary>
    /// Discards a refused message as it arrives. An answer before its end needs a reset of the stream, and HAProxy then drops that answer.
    /// </summary>
    private async ValueTask SkipAsync(ReadResult read, long bytes, CancellationToken cancellation)
    {
        using var timeout = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        timeout.CancelAfter(MaxSkipTime);
        try
        {
            while (true)
            {
                bytes -= read.Buffer.Length;
                Advance(read.Buffer.End, read.Buffer.End);
                if (bytes <= 0 || read.IsCompleted)
                {
                    return;
                }

                read = await ReadInputAsync(timeout.Token);
            }
        }
        catch (OperationCanceledException) when (!cancellation.IsCancellationRequested)
        {
            // The client sends too slowly, and gets its answer before the end of the message.
        }
    }

    private void EndWatch()
    {
        _watch?.Dispose();
        _watch = null;
    }

    private void Advance(SequencePosition consumed, SequencePosition examined)
    {
        try
        {
            input.AdvanceTo(consumed, examined);
        }
        catch (IOException e)
        {
            throw ToCancellation(e);
        }
    }

    /// <summary>
    /// Converts an I/O error of the request body to a cancellation: the reader may notice a broken connection before the request counts as aborted. I/O errors
    /// of services are not converted, because the client did not cause them.
    /// </summary>
    private static OperationCanceledException ToCancellation(IOException e) => new("the request broke off", e);

    private bool TryReadFrame(in ReadOnlySequence<byte> buffer, out ReadOnlySequence<byte> payload, out FrameHeader header)
    {
        payload = default;
        if (!FrameHeader.TryRead(buffer, out header))
        {
            return false;
        }

        if (header.Length > (uint)limitBytes)
        {
            throw new EtcdException(GrpcProtocolErrors.TooLarge(header.Length, limitBytes));
        }

        if (buffer.Length < FrameHeader.Size + header.Length)
        {
            return false;
        }

        payload = buffer.Slice(FrameHeader.Size, header.Length);
        return true;
    }

    private T Parse<T>(MessageParser<T> parser, ReadOnlySequence<byte> payload, byte flag)
        where T : class, IMessage<T>
    {
        if (flag != 0)
        {
            payload = Decompress(payload, flag);
        }

        _objects = Counter?.AdmitProtobuf(parser, payload);
        return RequestParser.Parse(parser, payload);
    }

    private ReadOnlySequence<byte> Decompress(in ReadOnlySequence<byte> payload, byte flag)
    {
        if (flag != 1)
        {
            throw new EtcdException(GrpcProtocolErrors.UnknownFormat(flag));
        }

        if (encoding != GzipMessages.Name)
        {
            throw new EtcdException(GrpcProtocolErrors.CompressedFlagWithoutEncoding);
        }

        return GzipMessages.Decompress(payload, limitBytes);
    }
}

/// <summary>The five bytes before each message: the compressed flag and the length.</summary>
internal readonly record struct FrameHeader(byte Flag, uint Length)
{
    public const int Size = 5;

    public static void Write(Span<byte> destination, bool compressed, int length)
    {
        destination[0] = compressed ? (byte)1 : (byte)0;
        BinaryPrimitives.WriteUInt32BigEndian(destination[1..], (uint)length);
    }

    /// <summary>Reads a header. Returns false if it has not arrived completely.</summary>
    public static bool TryRead(in ReadOnlySequence<byte> buffer, out FrameHeader header)
    {
        if (buffer.Length < Size)
        {
            header = default;
            return false;
        }

        ReadOnlySpan<byte> first = buffer.FirstSpan;
        if (first.Length >= Size)
        {
            header = Decode(first);
            return true;
        }

        Span<byte> copy = stackalloc byte[Size];
        buffer.Slice(0, Size).CopyTo(copy);
        header = Decode(copy);
        return true;
    }

    private static FrameHeader Decode(ReadOnlySpan<byte> bytes) => new(bytes[0], BinaryPrimitives.ReadUInt32BigEndian(bytes[1..]));
}
