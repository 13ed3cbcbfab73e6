using Google.Protobuf;
using Microsoft.Extensions.Primitives;
using WebEtcd.Node.Memory;
using WebEtcd.Shared.Errors;
using WebEtcd.Shared.Protos;

namespace WebEtcd.Node.Api.Gateway;

/// <summary>Writes the responses of unary calls, and the errors of all calls.</summary>
internal static class GatewayResponse
{
    public const string MetadataContentType = "Grpc-Metadata-Content-Type";

    /// <summary>A body is passed to the connection in pieces of this size, because the connection copies what it gets.</summary>
    private const int PieceBytes = 256 * 1024;

    /// <summary>The names and numbers of a key's fields, as JSON.</summary>
    private const int BytesPerKey = 160;

    public static readonly StringValues Json = "application/json";
    public static readonly StringValues Grpc = "application/grpc";

    public static async ValueTask WriteAsync<T>(HttpContext http, T message, CancellationToken cancellation)
        where T : class, IMessage<T>, new()
    {
        using var output = JsonOutput.Rent();

        // A buffer that grows step by step would need up to three times the memory.
        output.EnsureSpace((int)Math.Min(ExpectedBytesOf(message), Array.MaxLength));
        output.WriteMessage(message);
        await WriteAsync(http, output, cancellation);
    }

    public static ValueTask WriteAsync(HttpContext http, JsonOutput output, CancellationToken cancellation)
    {
        http.Response.Headers[MetadataContentType] = Grpc;
        return WriteBodyAsync(http, output, cancellation);
    }

    /// <summary>Writes part of a response of unknown length, and waits while the client does not read.</summary>
    /// <exception cref="OperationCanceledException">The client has closed the connection.</exception>
    public static async ValueTask WritePartAsync(HttpContext http, ReadOnlyMemory<byte> part, CancellationToken cancellation)
    {
        if (!http.Response.HasStarted)
        {
            http.Response.Headers[MetadataContentType] = Grpc;
            http.Response.Headers.ContentType = Json;
        }

        if ((await http.Response.BodyWriter.WriteAsync(part, cancellation)).IsCompleted)
        {
            throw new OperationCanceledException("the client has closed the connection");
        }
    }

    /// <summary>Writes an error as the whole response.</summary>
    /// <param name="isStream">Whether to use the format for errors of streams.</param>
    public static async ValueTask WriteErrorAsync(HttpContext http, EtcdError error, bool isStream = false)
    {
        using var output = JsonOutput.Rent();
        if (isStream)
        {
            WriteStreamError(output, error);
            output.WriteByte((byte)'\n');
        }
        else
        {
            WriteError(output, error);
        }

        http.Response.StatusCode = HttpStatus.Of(error.Code);
        if (error.Code == StatusCode.Unauthenticated)
        {
            http.Response.Headers.WWWAuthenticate = error.Message;
        }

        await WriteBodyAsync(http, output, CancellationToken.None);
    }

    /// <summary>Writes all fields that error bodies have in etcd 3.5 and in 3.6.</summary>
    public static void WriteError(JsonOutput output, EtcdError error)
    {
        output.WriteRaw("{\"error\":"u8);
        output.WriteText(error.Message);
        output.WriteRaw(",\"code\":"u8);
        output.WriteNumber((int)error.Code);
        output.WriteRaw(",\"message\":"u8);
        output.WriteText(error.Message);
        output.WriteByte((byte)'}');
    }

    /// <summary>Writes all fields that errors of streams have in etcd 3.5 and in 3.6.</summary>
    public static void WriteStreamError(JsonOutput output, EtcdError error)
    {
        int status = HttpStatus.Of(error.Code);
        output.WriteRaw("{\"error\":{\"grpc_code\":"u8);
        output.WriteNumber((int)error.Code);
        output.WriteRaw(",\"http_code\":"u8);
        output.WriteNumber(status);
        output.WriteRaw(",\"message\":"u8);
        output.WriteText(error.Message);
        output.WriteRaw(",\"http_status\":"u8);
        output.WriteText(HttpStatus.Text(status));
        output.WriteRaw(",\"code\":"u8);
        output.WriteNumber((int)error.Code);
        output.WriteRaw("}}"u8);
    }

    /// <summary>Base64 makes four bytes of three.</summary>
    private static long ExpectedBytesOf(IMessage message) => (message.CalculateSize() * 4L / 3) + ((KeyCountOf(message) + 1) * BytesPerKey);

    private static long KeyCountOf(IMessage? message) => message switch
    {
        RangeResponse range => range.Kvs.Count,
        DeleteRangeResponse deletion => deletion.PrevKvs.Count,
        TxnResponse txn => txn.Responses.Sum(static result =>
            1 + KeyCountOf(result.ResponseRange) + KeyCountOf(result.ResponseDeleteRange) + KeyCountOf(result.ResponseTxn)),
        _ => 0,
    };

    private static async ValueTask WriteBodyAsync(HttpContext http, JsonOutput output, CancellationToken cancellation)
    {
        HttpResponse response = http.Response;
        response.Headers.ContentType = Json;
        if (HttpMethods.IsHead(http.Request.Method))
        {
            return;
        }

        // etcd sends a chunked response to clients that ask for trailers.
        if (http.Request.Headers.TE.Count == 0 || !http.Request.Headers.TE.ToString().Contains("trailers", StringComparison.OrdinalIgnoreCase))
        {
            response.ContentLength = output.Written.Length;
        }

        ReadOnlyMemory<byte> rest = output.WrittenMemory;
        while (!rest.IsEmpty)
        {
            int bytes = Math.Min(rest.Length, PieceBytes);
            await response.BodyWriter.WriteAsync(rest[..bytes], cancellation);
            rest = rest[bytes..];
            if (!rest.IsEmpty)
            {
                HttpBuffers.MarkProgress(http);
            }
        }
    }
}

/// <summary>HTTP status codes for gRPC codes, as in etcd 3.6.</summary>
internal static class HttpStatus
{
    public static int Of(StatusCode code) => code switch
    {
        StatusCode.Ok => 200,
        StatusCode.Canceled => 499,
        StatusCode.InvalidArgument or StatusCode.FailedPrecondition or StatusCode.OutOfRange => 400,
        StatusCode.DeadlineExceeded => 504,
        StatusCode.NotFound => 404,
        StatusCode.AlreadyExists or StatusCode.Aborted => 409,
        StatusCode.PermissionDenied => 403,
        StatusCode.Unauthenticated => 401,
        StatusCode.ResourceExhausted => 429,
        StatusCode.Unimplemented => 501,
        StatusCode.Unavailable => 503,
        _ => 500,
    };

    /// <summary>The reason phrase in errors of streams.</summary>
    public static string Text(int status) => status switch
    {
        200 => "OK",
        400 => "Bad Request",
        401 => "Unauthorized",
        403 => "Forbidden",
        404 => "Not Found",
        409 => "Conflict",
        429 => "Too Many Requests",
        499 => "Client Closed Request",
        501 => "Not Implemented",
        503 => "Service Unavailable",
        504 => "Gateway Timeout",
        _ => "Internal Server Error",
    };
}

/// <summary>Ends a stream with an error object, so that the client can distinguish a failure from the normal end.</summary>
internal static class EndOfStreamError
{
    // A client that has stopped reading must not delay the stop of the server.
    private static readonly TimeSpan SendTimeout = TimeSpan.FromSeconds(1);

    /// <summary>Sends the error, in a format that depends on whether responses were sent before it. Returns false if it cannot be sent, or not in time.</summary>
    public static async ValueTask<bool> TrySendAsync(IStreamOutput output, EtcdError error, bool afterResponses, CancellationToken clientGone)
    {
        if (output.IsInMessage)
        {
            return false;
        }

        using var line = JsonOutput.Rent();
        if (afterResponses)
        {
            GatewayResponse.WriteStreamError(line, error);
        }
        else
        {
            GatewayResponse.WriteError(line, error);
        }

        using var timeout = CancellationTokenSource.CreateLinkedTokenSource(clientGone);
        timeout.CancelAfter(SendTimeout);
        try
        {
            await output.SendAsync(line.WrittenMemory, timeout.Token);
            return true;
        }
        catch (OperationCanceledException)
        {
            return false;
        }
    }
}
