using System.Buffers;
using System.Text.Json;
using WebEtcd.Node.Memory;
using WebEtcd.Shared.Protos;

namespace WebEtcd.Node.Api.Rest.Http;

/// <summary>
/// Sends a response with many keys in pieces, as fast as its client reads them. Its text is never in memory as a whole: escaped values
/// can be six times as long as the stored ones. Not thread-safe.
/// </summary>
internal sealed class JsonPieces : IDisposable
{
    /// <summary>A shorter response is sent at once, with its length.</summary>
    private const int PieceBytes = 256 * 1024;

    private readonly HttpContext _http;
    private readonly ArrayBufferWriter<byte> _piece = new();
    private bool _hasStarted;

    public JsonPieces(HttpContext http)
    {
        _http = http;
        Json = new Utf8JsonWriter(_piece, JsonResponse.Options);
    }

    public Utf8JsonWriter Json { get; }

    /// <summary>Writes the member <c>keys</c>, and sends each piece that is full.</summary>
    /// <exception cref="OperationCanceledException">The client has closed the connection.</exception>
    public async ValueTask WriteKeysAsync(IEnumerable<KeyValue> keys, bool withValues)
    {
        Json.WriteStartArray("keys");
        foreach (KeyValue kv in keys)
        {
            Json.WriteKeyValue(kv, withValues);
            if (_piece.WrittenCount + Json.BytesPending >= PieceBytes)
            {
                await SendPieceAsync();
            }
        }

        Json.WriteEndArray();
    }

    /// <summary>Sends the rest of the response.</summary>
    public async Task EndAsync()
    {
        Json.Flush();
        _piece.Write("\n"u8);
        if (_hasStarted)
        {
            await SendPieceAsync();
            return;
        }

        await JsonResponse.SendAsync(_http, StatusCodes.Status200OK, _piece.WrittenMemory, contentType: null);
    }

    public void Dispose() => Json.Dispose();

    private async ValueTask SendPieceAsync()
    {
        Json.Flush();
        HttpResponse response = _http.Response;
        if (!_hasStarted)
        {
            // Later pieces may have characters outside ASCII.
            response.ContentType = JsonResponse.TypeWithCharset;
            SafeHeaders.Add(response.Headers);
            _hasStarted = true;
        }

        if (!HttpMethods.IsHead(_http.Request.Method)
            && (await response.BodyWriter.WriteAsync(_piece.WrittenMemory, _http.RequestAborted)).IsCompleted)
        {
            throw new OperationCanceledException("the client has closed the connection");
        }

        HttpBuffers.MarkProgress(_http);
        _piece.ResetWrittenCount();
    }
}
