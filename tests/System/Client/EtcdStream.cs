using System.Buffers.Binary;
using System.Globalization;
using System.Net;
using System.Net.Http.Headers;
using Google.Protobuf;
using WebEtcd.Shared.Errors;

namespace WebEtcd.SystemTests.Client;

/// <summary>An open bidirectional stream. It ends when it is disposed or canceled, or when the server ends it.</summary>
internal sealed class EtcdStream(StreamedContent request, Task<HttpResponseMessage> response, CancellationToken cancellation) : IDisposable
{
    private readonly SemaphoreSlim _sending = new(1, 1);
    private Stream? _answers;

    public async Task SendAsync(IMessage message)
    {
        Task opened = await Task.WhenAny(request.Opened, response);
        if (opened == response && !request.Opened.IsCompleted)
        {
            using HttpResponseMessage ended = await response;
            throw new IOException($"the call ended at once: {GrpcStatus.Of(ended)}");
        }
        Stream stream = await request.Opened;
        await _sending.WaitAsync(cancellation);
        try
        {
            await stream.WriteAsync(GrpcFrame.Of(message), cancellation);
            await stream.FlushAsync(cancellation);
        }
        catch (ObjectDisposedException error)
        {
            // HttpClient disposes the body's stream when the server ends the call first, as a member does that waits to join.
            throw new IOException("the call has ended", error);
        }
        finally
        {
            _sending.Release();
        }
    }

    /// <summary>Ends the client's side. A server-streaming call begins only then.</summary>
    public void EndSending() => request.Complete();

    /// <summary>The next message; null at the end.</summary>
    /// <exception cref="IOException">The connection was lost.</exception>
    public async Task<T?> ReceiveAsync<T>(MessageParser<T> parser)
        where T : class, IMessage<T>
    {
        _answers ??= await (await response).Content.ReadAsStreamAsync(cancellation);
        return await GrpcFrame.ReadAsync(_answers, cancellation) is { } payload ? parser.ParseFrom(payload) : null;
    }

    /// <summary>The status of the call, after its last message.</summary>
    public async Task<string> StatusAsync() => GrpcStatus.Of(await response).ToString();

    public void Dispose()
    {
        request.Complete();
        if (response.IsCompletedSuccessfully)
        {
            response.Result.Dispose();
        }
        _sending.Dispose();
    }
}

/// <summary>A request body that is written message by message.</summary>
internal sealed class StreamedContent : HttpContent
{
    private readonly TaskCompletionSource<Stream> _opened = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly TaskCompletionSource _done = new(TaskCreationOptions.RunContinuationsAsynchronously);

    /// <summary>The stream for the body, once there is a connection.</summary>
    public Task<Stream> Opened => _opened.Task;

    /// <summary>Ends the body.</summary>
    public void Complete() => _done.TrySetResult();

    protected override Task SerializeToStreamAsync(Stream stream, TransportContext? context) => SerializeToStreamAsync(stream, context, CancellationToken.None);

    protected override async Task SerializeToStreamAsync(Stream stream, TransportContext? context, CancellationToken cancellationToken)
    {
        await stream.FlushAsync(cancellationToken);
        if (!_opened.TrySetResult(stream))
        {
            // The connection was lost and the handler tries another one. That one would lack the messages that were already written.
            throw new IOException("the connection went away before the call began");
        }
        await _done.Task.WaitAsync(cancellationToken);
    }

    protected override bool TryComputeLength(out long length)
    {
        length = 0;
        return false;
    }
}

/// <summary>The frame of a gRPC message: a flag, four bytes of length, the message.</summary>
internal static class GrpcFrame
{
    private const int HeaderLength = 5;

    public static byte[] Of(IMessage message)
    {
        byte[] frame = new byte[HeaderLength + message.CalculateSize()];
        BinaryPrimitives.WriteUInt32BigEndian(frame.AsSpan(1), (uint)(frame.Length - HeaderLength));
        message.WriteTo(frame.AsSpan(HeaderLength));
        return frame;
    }

    public static async Task<byte[]?> ReadAsync(Stream stream, CancellationToken cancellation)
    {
        byte[] header = new byte[HeaderLength];
        if (await stream.ReadAtLeastAsync(header, HeaderLength, false, cancellation) < HeaderLength)
        {
            return null;
        }
        byte[] payload = new byte[BinaryPrimitives.ReadUInt32BigEndian(header.AsSpan(1))];
        await stream.ReadExactlyAsync(payload, cancellation);
        return payload;
    }
}

/// <summary>Reads the status of a call from its trailers, or from its headers if it ended at once.</summary>
internal static class GrpcStatus
{
    /// <summary>Code and message; the code is null if the call was interrupted.</summary>
    public static (StatusCode? Code, string Text) Of(HttpResponseMessage response)
    {
        string? status = Header(response.TrailingHeaders, "grpc-status") ?? Header(response.Headers, "grpc-status");
        string? text = Header(response.TrailingHeaders, "grpc-message") ?? Header(response.Headers, "grpc-message");
        return (status is null ? null : (StatusCode)int.Parse(status, CultureInfo.InvariantCulture), Uri.UnescapeDataString(text ?? ""));
    }

    private static string? Header(HttpResponseHeaders headers, string name) => headers.TryGetValues(name, out IEnumerable<string>? values) ? string.Join(",", values) : null;
}
