using System.Buffers;
using System.IO.Pipelines;
using WebEtcd.Node.Memory;
using WebEtcd.Shared.Memory;

namespace WebEtcd.Node.Api.Rest.Http;

/// <summary>
/// Sends a response with many keys in pieces, as fast as its client reads them. Its text is never in memory as a whole: escaped values
/// can be six times as long as the stored ones. So long strings are left out, and encoded only while they are sent. Not thread-safe.
/// </summary>
internal sealed class JsonPieces(HttpContext http, int status, string? contentType) : PipeWriter, IDisposable
{
    /// <summary>A shorter response is sent at once, with its length.</summary>
    public const int PieceBytes = 256 * 1024;

    /// <summary>A longer response takes the memory of its pieces from the share for responses, unless its route has counted it.</summary>
    public const int FreeBytes = 32 * 1024;

    private readonly HttpContext _http = http;

    /// <summary>The long strings of the current piece, with the offsets at which they belong.</summary>
    private readonly List<(int Offset, TextPart Text)> _longStrings = [];
    private long _longBytes;
    private byte[] _piece = [];
    private int _writtenBytes;
    private int _flushedBytes;
    private bool _hasStarted;

    public override bool CanGetUnflushedBytes => true;

    public override long UnflushedBytes => _writtenBytes - _flushedBytes + _longBytes;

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

    /// <summary>Fills the empty string that was written last.</summary>
    public void FillString(TextPart text)
    {
        _longStrings.Add((_writtenBytes - 1, text));
        _longBytes += text.Bytes.Length;
    }

    /// <summary>Sends the piece if it is full.</summary>
    /// <exception cref="OperationCanceledException">The client has closed the connection.</exception>
    public override async ValueTask<FlushResult> FlushAsync(CancellationToken cancellationToken = default)
    {
        await CountAsync();
        if (_writtenBytes >= PieceBytes || _longStrings.Count > 0)
        {
            await SendWrittenAsync();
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

        // The serializer has flushed at its end, so the response is counted and has no unsent long string.
        if (_hasStarted)
        {
            await SendWrittenAsync();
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

    /// <summary>Only a read may wait or be refused. Any other response reports something that has happened.</summary>
    private async ValueTask CountAsync()
    {
        if (_writtenBytes + _longBytes <= FreeBytes || HttpBuffers.IsHeld(_http))
        {
            return;
        }

        if (status == StatusCodes.Status200OK && (HttpMethods.IsGet(_http.Request.Method) || HttpMethods.IsHead(_http.Request.Method)))
        {
            await HttpBuffers.HoldAsync(_http, JsonResponse.BytesOfPieces, _http.RequestAborted);
            return;
        }

        HttpBuffers.MemoryOf(_http).Responses.Share.Take(JsonResponse.BytesOfPieces);
        HttpBuffers.Hold(_http, JsonResponse.BytesOfPieces);
    }

    private async ValueTask SendWrittenAsync()
    {
        if (_longStrings.Count == 0)
        {
            await SendPieceAsync(Written);
        }
        else
        {
            using TextPieces text = new(ListParts());
            ArrayBufferWriter<byte> segment = new(HttpBuffers.EventBatchBytes);
            for (; text.WriteNext(segment, HttpBuffers.EventBatchBytes) > 0; segment.ResetWrittenCount())
            {
                await SendPieceAsync(segment.WrittenMemory);
            }
        }

        _longStrings.Clear();
        (_writtenBytes, _longBytes) = (0, 0);
    }

    private IEnumerable<TextPart> ListParts()
    {
        int start = 0;
        foreach ((int offset, TextPart text) in _longStrings)
        {
            yield return new TextPart(Written[start..offset]);
            yield return text;
            start = offset;
        }

        yield return new TextPart(Written[start..]);
    }

    private async ValueTask SendPieceAsync(ReadOnlyMemory<byte> piece)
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
            && (await response.BodyWriter.WriteAsync(piece, _http.RequestAborted)).IsCompleted)
        {
            throw new OperationCanceledException("the client has closed the connection");
        }

        HttpBuffers.MarkProgress(_http);
    }
}
