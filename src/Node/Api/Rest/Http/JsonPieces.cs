using System.Buffers;
using System.IO.Pipelines;
using WebEtcd.Node.Memory;

namespace WebEtcd.Node.Api.Rest.Http;

/// <summary>
/// Sends a response with many keys in pieces, as fast as its client reads them. Its text is never in memory as a whole: escaped values
/// can be six times as long as the stored ones. Not thread-safe.
/// </summary>
internal sealed class JsonPieces(HttpContext http, int status, string? contentType) : PipeWriter
{
    /// <summary>A shorter response is sent at once, with its length.</summary>
    public const int PieceBytes = 256 * 1024;

    private readonly HttpContext _http = http;
    private readonly ArrayBufferWriter<byte> _piece = new();
    private int _flushedBytes;
    private bool _hasStarted;

    public override bool CanGetUnflushedBytes => true;

    public override long UnflushedBytes => _piece.WrittenCount - _flushedBytes;

    public override Memory<byte> GetMemory(int sizeHint = 0) => _piece.GetMemory(sizeHint);

    public override Span<byte> GetSpan(int sizeHint = 0) => _piece.GetSpan(sizeHint);

    public override void Advance(int bytes) => _piece.Advance(bytes);

    /// <summary>Sends the piece if it is full.</summary>
    /// <exception cref="OperationCanceledException">The client has closed the connection.</exception>
    public override async ValueTask<FlushResult> FlushAsync(CancellationToken cancellationToken = default)
    {
        if (_piece.WrittenCount >= PieceBytes)
        {
            await SendPieceAsync();
        }

        _flushedBytes = _piece.WrittenCount;
        return default;
    }

    public override void CancelPendingFlush() => _http.Response.BodyWriter.CancelPendingFlush();

    public override void Complete(Exception? exception = null) => throw new NotSupportedException($"{nameof(EndAsync)} ends the response.");

    /// <summary>Sends the rest of the response.</summary>
    public async Task EndAsync()
    {
        _piece.Write("\n"u8);
        if (_hasStarted)
        {
            await SendPieceAsync();
            return;
        }

        await JsonResponse.SendAsync(_http, status, _piece.WrittenMemory, contentType);
    }

    private async ValueTask SendPieceAsync()
    {
        HttpResponse response = _http.Response;
        if (!_hasStarted)
        {
            // Later pieces may have characters outside ASCII.
            response.ContentType = contentType ?? JsonResponse.TypeWithCharset;
            response.StatusCode = status;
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
