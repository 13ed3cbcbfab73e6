using System.Globalization;
using System.IO.Pipelines;
using Google.Protobuf;
using WebEtcd.Shared.Services;

namespace WebEtcd.Node.Api.Gateway;

/// <summary>The messages between a client and a call, over HTTP or a WebSocket.</summary>
/// <param name="Context">The context of the call. Its cancellation token also ends the exchange.</param>
internal sealed record StreamExchange(HttpContext Http, JsonMessageReader Input, IStreamOutput Output, CallContext Context)
{
    /// <summary>Counts the messages for metrics; null if the call is not counted.</summary>
    public CountedCall? Count { get; init; }

    /// <summary>Reads the client's next message; returns null at the end of the input.</summary>
    public async ValueTask<T?> NextAsync<T>(CancellationToken cancellation)
        where T : class, IMessage<T>, new()
    {
        T? request = await Input.NextAsync<T>(cancellation);
        if (request is not null)
        {
            Count?.CountReceived(request);
        }

        return request;
    }

    /// <summary>Appends a response to the output, as one JSON line.</summary>
    public void Write(JsonOutput output, IMessage response)
    {
        output.WriteRaw("{\"result\":"u8);
        output.WriteMessage(response);
        output.WriteByte((byte)'}');
        Count?.CountSent(response);
    }

    public async ValueTask SendAsync(IMessage response)
    {
        using var output = JsonOutput.Rent();
        Write(output, response);
        await Output.SendAsync(output.WrittenMemory, Context.Cancellation);
    }
}

/// <summary>Sends messages to the client at once.</summary>
internal interface IStreamOutput
{
    /// <summary>Whether a message has been sent, so that an error can no longer change the HTTP status.</summary>
    bool HasStarted { get; }

    /// <summary>Whether a part of a message has been sent, so that only its rest can follow.</summary>
    bool IsInMessage { get; }

    /// <summary>Sends JSON messages, which have a line feed between them.</summary>
    ValueTask SendAsync(ReadOnlyMemory<byte> messages, CancellationToken cancellation);

    /// <summary>Sends the next part of one message. The client gets the message as if it were sent whole.</summary>
    /// <param name="messageBytes">Length of all parts together.</param>
    ValueTask SendPartAsync(ReadOnlyMemory<byte> part, long messageBytes, CancellationToken cancellation);
}

/// <summary>
/// Writes messages as lines of an HTTP response. The header is sent with the first line. etcd sends each message as one chunk of HTTP/1.1,
/// and some clients rely on that. Kestrel would make a chunk of each flush, so this class frames the chunks itself.
/// </summary>
internal sealed class HttpStreamOutput(HttpContext http) : IStreamOutput
{
    private const int MaxChunkHeaderBytes = 18;

    private readonly bool _isChunked = HttpProtocol.IsHttp11(http.Request.Protocol);
    private long _remainingBytes;

    public bool HasStarted => http.Response.HasStarted;

    public bool IsInMessage => _remainingBytes > 0;

    public async ValueTask SendAsync(ReadOnlyMemory<byte> messages, CancellationToken cancellation)
    {
        while (!messages.IsEmpty)
        {
            int end = messages.Span.IndexOf((byte)'\n');
            ReadOnlyMemory<byte> message = end < 0 ? messages : messages[..end];
            await SendPartAsync(message, message.Length, cancellation);
            messages = end < 0 ? default : messages[(end + 1)..];
        }
    }

    public async ValueTask SendPartAsync(ReadOnlyMemory<byte> part, long messageBytes, CancellationToken cancellation)
    {
        cancellation.ThrowIfCancellationRequested();
        await StartAsync();
        PipeWriter body = http.Response.BodyWriter;
        if (!IsInMessage)
        {
            _remainingBytes = messageBytes;
            WriteChunkHeader(body, messageBytes + 1);
        }

        Append(body, part.Span);
        _remainingBytes -= part.Length;
        if (!IsInMessage)
        {
            Append(body, _isChunked ? "\n\r\n"u8 : "\n"u8);
        }

        await body.FlushAsync(cancellation);
    }

    /// <summary>Ends the response, also that of a stream without a message.</summary>
    public async ValueTask EndAsync()
    {
        await StartAsync();
        if (_isChunked)
        {
            Append(http.Response.BodyWriter, "0\r\n\r\n"u8);
            await http.Response.BodyWriter.FlushAsync(CancellationToken.None);
        }
    }

    /// <summary>Names the size: once the client has disconnected, Kestrel otherwise returns an empty buffer.</summary>
    private static void Append(PipeWriter body, ReadOnlySpan<byte> text)
    {
        text.CopyTo(body.GetSpan(text.Length));
        body.Advance(text.Length);
    }

    private void WriteChunkHeader(PipeWriter body, long length)
    {
        if (_isChunked)
        {
            Span<byte> header = body.GetSpan(MaxChunkHeaderBytes);
            length.TryFormat(header, out int digits, "x", CultureInfo.InvariantCulture);
            "\r\n"u8.CopyTo(header[digits..]);
            body.Advance(digits + 2);
        }
    }

    private Task StartAsync()
    {
        HttpResponse response = http.Response;
        if (response.HasStarted)
        {
            return Task.CompletedTask;
        }

        response.Headers.ContentType = GatewayResponse.Json;
        response.Headers[GatewayResponse.MetadataContentType] = GatewayResponse.Grpc;
        if (_isChunked)
        {
            response.Headers.TransferEncoding = "chunked";
        }

        return response.StartAsync(CancellationToken.None);
    }
}
