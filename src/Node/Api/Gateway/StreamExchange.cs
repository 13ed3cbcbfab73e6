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

    /// <summary>Sends JSON messages, which have a line feed between them.</summary>
    ValueTask SendAsync(ReadOnlyMemory<byte> messages, CancellationToken cancellation);
}

/// <summary>Writes messages as lines of a chunked HTTP response. The header is sent with the first line.</summary>
internal sealed class HttpStreamOutput(HttpContext http) : IStreamOutput
{
    public bool HasStarted => http.Response.HasStarted;

    public async ValueTask SendAsync(ReadOnlyMemory<byte> messages, CancellationToken cancellation)
    {
        SetHeaders();
        PipeWriter body = http.Response.BodyWriter;
        // Flush after each message: etcd sends each message as one chunk, and some clients rely on that.
        while (!messages.IsEmpty)
        {
            int end = messages.Span.IndexOf((byte)'\n');
            ReadOnlyMemory<byte> message = end < 0 ? messages : messages[..end];
            Span<byte> line = body.GetSpan(message.Length + 1);
            message.Span.CopyTo(line);
            line[message.Length] = (byte)'\n';
            body.Advance(message.Length + 1);
            await body.FlushAsync(cancellation);
            messages = end < 0 ? default : messages[(end + 1)..];
        }
    }

    /// <summary>Sets the headers, also for a stream that ends without a message.</summary>
    public void SetHeaders()
    {
        if (!http.Response.HasStarted)
        {
            http.Response.Headers.ContentType = GatewayResponse.Json;
            http.Response.Headers[GatewayResponse.MetadataContentType] = GatewayResponse.Grpc;
        }
    }
}
