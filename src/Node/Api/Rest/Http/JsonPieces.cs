using System.Buffers;
using System.IO.Pipelines;
using WebEtcd.Node.Memory;
using WebEtcd.Shared.Memory;

namespace WebEtcd.Node.Api.Rest.Http;

/// <summary>
/// Sends a response with many keys in pieces, as fast as its client reads them. Its text is never in memory as a whole: escaped values
/// can be six times as long as the stored ones. Not thread-safe.
/// </summary>
internal sealed class JsonPieces(HttpContext http, int status, string? contentType) : PipeWriter, IDisposable
{
    /// <summary>A shorter response is sent at once, with its length.</summary>
    public const int PieceBytes = 256 * 1024;

    private readonly HttpContext _http = http;
    private byte[] _piece = [];
    private int _writtenBytes;
    private int _flushedBytes;
    private bool _hasStarted;

    public override bool CanGetUnflushedBytes => true;

    public override long UnflushedBytes => _writtenBytes - _flushedBytes;

    private ReadOnlyMemory<byte> Written => _piece.AsMemory(0, _writtenBytes);

    public override Memory<byte> GetMemory(int sizeHint = 0)
    {
        int neededBytes = checked(_writtenBytes + Math.Max(sizeHint, 1));
        if (neededBytes > _piece.Length)
        {
            // The pool rounds up to a power of two.
            byte[] larger = BufferPool.OfProcess.Rent(neededBytes);
            Written.CopyTo(larger);
            ReplacePiece(larger);
        }

        return _piece.AsMemory(_writtenBytes);
    }

    public override Span<byte> GetSpan(int sizeHint = 0) => GetMemory(sizeHint).Span;

    public override void Advance(int bytes) => _writtenBytes += bytes;

    /// <summary>Sends the piece if it is full.</summary>
    /// <exception cref="OperationCanceledException">The client has closed the connection.</exception>
    public override async ValueTask<FlushResult> FlushAsync(CancellationToken cancellationToken = default)
    {
        if (_writtenBytes >= PieceBytes)
        {
            await SendPieceAsync();
        }

        _flushedBytes = _writtenBytes;
        return default;
    }

    public override void CancelPendingFlush() => _http.Response.BodyWriter.CancelPendingFlush();

    public override void Complete(Exception? exception = null) => throw new NotSupportedException($"{nameof(EndAsync)} ends the response.");

    /// <summary>Sends the rest of the response.</summary>
    public async Task EndAsync()
    {
        this.Write("\n"u8);
        if (_hasStarted)
        {
            await SendPieceAsync();
            return;
        }

        await JsonResponse.SendAsync(_http, status, Written, contentType);
    }

    /// <summary>Call it only after the last write has ended. The connection copies what it is given.</summary>
    public void Dispose() => ReplacePiece([]);

    private void ReplacePiece(byte[] piece)
    {
        if (_piece.Length > 0)
        {
            BufferPool.OfProcess.Return(_piece);
        }

        _piece = piece;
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
            && (await response.BodyWriter.WriteAsync(Written, _http.RequestAborted)).IsCompleted)
        {
            throw new OperationCanceledException("the client has closed the connection");
        }

        HttpBuffers.MarkProgress(_http);
        _writtenBytes = 0;
    }
}
