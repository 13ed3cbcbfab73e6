using System.Buffers;
using System.IO.Pipelines;
using Google.Protobuf;
using Microsoft.AspNetCore.Http.Features;
using WebEtcd.Node.Api.Counting;
using WebEtcd.Node.Memory;
using WebEtcd.Shared.Errors;
using WebEtcd.Shared.Memory;
using WebEtcd.Shared.Services;

namespace WebEtcd.Node.Api.Gateway;

/// <summary>Reads the message in the body of a unary call.</summary>
internal static class RequestBody
{
    /// <exception cref="EtcdException">The body is larger than allowed.</exception>
    /// <exception cref="JsonDecodeException">The body is not valid JSON for the message type.</exception>
    public static async ValueTask<T> DecodeAsync<T>(HttpContext http, GatewayApiOptions options, CallContext context)
        where T : class, IMessage<T>, new()
    {
        ApplyLimit(http, options);
        ReadOnlySequence<byte> buffer = (await HttpBuffers.ReadBodyAsync(http, options.MaxBodyBytes, context)).Buffer;
        try
        {
            if (buffer.Length > options.MaxBodyBytes)
            {
                http.Response.Headers.Connection = "close";
                throw TooLarge(buffer.Length, options);
            }

            return Decode<T, HttpContext>(buffer, options, http, static (http, objects) => http.Response.RegisterForDispose(objects));
        }
        finally
        {
            http.Request.BodyReader.AdvanceTo(buffer.End);
        }
    }

    /// <summary>Decodes the first JSON value of the text, and applies the limit that etcd's gRPC server has for messages.</summary>
    /// <param name="keep">Gets the reservation of the message's objects, if they need one.</param>
    public static T Decode<T, TOwner>(in ReadOnlySequence<byte> text, GatewayApiOptions options, TOwner owner, Action<TOwner, HeldBytes> keep)
        where T : class, IMessage<T>, new()
    {
        T message;
        if (text.IsSingleSegment)
        {
            message = CountAndDecode(text.FirstSpan);
        }
        else
        {
            int length = checked((int)text.Length);
            byte[] joined = BufferPool.OfProcess.Rent(length);
            try
            {
                text.CopyTo(joined);
                message = CountAndDecode(joined.AsSpan(0, length));
            }
            finally
            {
                BufferPool.OfProcess.Return(joined);
            }
        }

        // JSON is longer than protobuf, so a short text cannot exceed the limit.
        if (text.Length > options.MaxMessageBytes && message.CalculateSize() is var size && size > options.MaxMessageBytes)
        {
            throw TooLarge(size, options);
        }

        return message;

        T CountAndDecode(ReadOnlySpan<byte> json)
        {
            if (new RequestCounter(options.Memory.Objects, options.MaxTxnOps).AdmitJson(json, new T().Descriptor) is { } objects)
            {
                keep(owner, objects);
            }

            return JsonInput.Decode<T>(json);
        }
    }

    public static EtcdException TooLarge(long bytes, GatewayApiOptions options) =>
        new(StatusCode.ResourceExhausted, $"grpc: received message larger than max ({bytes} vs. {options.MaxMessageBytes})");

    private static void ApplyLimit(HttpContext http, GatewayApiOptions options)
    {
        if (http.Request.ContentLength > options.MaxBodyBytes)
        {
            http.Response.Headers.Connection = "close";
            throw TooLarge(http.Request.ContentLength.Value, options);
        }

        IHttpMaxRequestBodySizeFeature? limit = http.Features.Get<IHttpMaxRequestBodySizeFeature>();
        if (limit is { IsReadOnly: false } && limit.MaxRequestBodySize < options.MaxBodyBytes)
        {
            limit.MaxRequestBodySize = null;
        }
    }
}

/// <summary>Reads JSON messages that follow each other, with or without white space between them.</summary>
/// <param name="connection">Address and port of the client.</param>
/// <param name="bodyBytes">The length of all messages, if the client has announced it.</param>
internal sealed class JsonMessageReader(PipeReader reader, GatewayApiOptions options, string connection, long? bodyBytes = null) : IDisposable
{
    private readonly Lock _gate = new();
    private bool _isLargeBodyUnread = bodyBytes > HttpBuffers.MaxUnannouncedBytes;
    private HeldBytes? _objects;
    private bool _isDisposed;
    private long _heldBytes;
    private StallWatch? _watch;

    /// <summary>Reads the next message; returns null at the end of the input. Its objects are counted until the next call.</summary>
    /// <exception cref="JsonDecodeException">The next value is not valid JSON for the message type.</exception>
    /// <exception cref="Shared.Errors.EtcdException">The message is larger than allowed, or there is no memory for it.</exception>
    public async ValueTask<T?> NextAsync<T>(CancellationToken cancellation)
        where T : class, IMessage<T>, new()
    {
        Keep(null);
        try
        {
            return await ReadMessageAsync<T>(cancellation);
        }
        finally
        {
            _watch?.Dispose();
            _watch = null;
            if (_heldBytes > 0)
            {
                options.Memory.Requests.Release(_heldBytes);
                _heldBytes = 0;
            }
        }
    }

    /// <summary>A read may still be running.</summary>
    public void Dispose()
    {
        lock (_gate)
        {
            _isDisposed = true;
            Keep(null);
        }
    }

    private void Keep(HeldBytes? objects)
    {
        lock (_gate)
        {
            _objects?.Dispose();
            _objects = objects;
            if (_isDisposed)
            {
                _objects?.Dispose();
                _objects = null;
            }
        }
    }

    private async ValueTask<T?> ReadMessageAsync<T>(CancellationToken cancellation)
        where T : class, IMessage<T>, new()
    {
        // The first read answers "Expect: 100-continue". A client that is sending would get a refusal as a broken connection.
        if (_isLargeBodyUnread)
        {
            _isLargeBodyUnread = false;
            await AdmitAsync(cancellation);
        }

        JsonMessageSplitter splitter = default;
        while (true)
        {
            ReadResult read = await reader.ReadAsync(cancellation);
            ReadOnlySequence<byte> buffer = read.Buffer;
            bool isComplete = splitter.TryFindEnd(buffer, out long end);
            if (isComplete || (read.IsCompleted && !splitter.IsBlank))
            {
                SequencePosition next = buffer.GetPosition(end);
                try
                {
                    return RequestBody.Decode<T, JsonMessageReader>(buffer.Slice(0, next), options, this, static (owner, objects) => owner.Keep(objects));
                }
                finally
                {
                    reader.AdvanceTo(next);
                }
            }

            if (read.IsCompleted)
            {
                reader.AdvanceTo(buffer.End);
                return null;
            }

            long length = buffer.Length;
            _watch?.MarkReceived(length);
            reader.AdvanceTo(buffer.Start, buffer.End);
            if (length > options.MaxBodyBytes)
            {
                throw RequestBody.TooLarge(length, options);
            }

            if (length > HttpBuffers.MaxUnannouncedBytes)
            {
                await AdmitAsync(cancellation);
            }
        }
    }

    /// <summary>
    /// Takes the memory of the largest message, since the length of this one is not known before its end. The client gets no larger
    /// window, because the unused part of it would outlast that memory.
    /// </summary>
    private async ValueTask AdmitAsync(CancellationToken cancellation)
    {
        if (_watch is { IsEnded: true })
        {
            throw new EtcdException(MemoryErrors.Stalled);
        }

        if (_watch is null)
        {
            await options.Memory.Requests.TakeAsync(options.MaxBodyBytes, connection, cancellation);
            _heldBytes = options.MaxBodyBytes;
            _watch = options.Memory.Requests.Watch(reader.CancelPendingRead, connection);
        }
    }
}

/// <summary>
/// Finds the end of the first JSON value while text is still arriving, and reads each byte once. Looks only at brackets and quotes; the decoder
/// validates the value.
/// </summary>
internal struct JsonMessageSplitter
{
    private long _scannedBytes;
    private int _depth;
    private bool _hasStarted;
    private bool _inString;
    private bool _escaped;

    /// <summary>Whether only white space has arrived so far.</summary>
    public readonly bool IsBlank => !_hasStarted;

    /// <param name="text">All text received so far: the text of the previous call, followed by the new text.</param>
    /// <param name="end">Length of the value with the white space before it.</param>
    public bool TryFindEnd(in ReadOnlySequence<byte> text, out long end)
    {
        foreach (ReadOnlyMemory<byte> segment in text.Slice(_scannedBytes))
        {
            foreach (byte b in segment.Span)
            {
                _scannedBytes++;
                if (IsLastByte(b))
                {
                    end = _scannedBytes;
                    return true;
                }
            }
        }

        end = _scannedBytes;
        return false;
    }

    private bool IsLastByte(byte b)
    {
        if (_inString)
        {
            bool closesString = b == (byte)'"' && !_escaped;
            _escaped = b == (byte)'\\' && !_escaped;
            _inString = !closesString;
            return closesString && _depth == 0;
        }

        switch (b)
        {
            case (byte)' ' or (byte)'\t' or (byte)'\r' or (byte)'\n':
                return _hasStarted && _depth == 0;
            case (byte)'"':
                _inString = true;
                break;
            case (byte)'{' or (byte)'[':
                _depth++;
                break;
            case (byte)'}' or (byte)']':
                _hasStarted = true;
                return --_depth <= 0;
        }

        _hasStarted = true;
        return false;
    }
}
