using System.Text;
using System.Text.Encodings.Web;
using System.Text.Json;
using WebEtcd.Node.Api.Rest.Bodies;
using WebEtcd.Node.Memory;

namespace WebEtcd.Node.Api.Rest.Http;

/// <summary>Writes readable JSON: unescaped letters, and a line feed at the end for terminals.</summary>
internal static class JsonResponse
{
    public const string TypeWithCharset = "application/json; charset=utf-8";

    /// <summary>A full piece in a buffer whose size is a power of two, and its copy in the connection.</summary>
    public const int BytesOfPieces = 3 * JsonPieces.PieceBytes;

    // HTML characters need no escaping, because browsers do not treat the response as a page.
    public static readonly JsonWriterOptions Options = new() { Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping };

    /// <summary>
    /// JSON is always UTF-8, and its media type has no parameter. But Windows PowerShell reads a body without a charset as Latin-1,
    /// so the charset is named where that would garble the text.
    /// </summary>
    public static string TypeOf(ReadOnlySpan<byte> json) => Ascii.IsValid(json) ? "application/json" : TypeWithCharset;

    /// <summary>The memory of a response whose objects take these bytes.</summary>
    public static long BytesWith(long objectBytes) => objectBytes + Math.Min(BytesOfPieces, objectBytes);

    /// <summary>Sends a body of <see cref="RestJson"/>; a large one in pieces.</summary>
    /// <exception cref="OperationCanceledException">The client has closed the connection.</exception>
    public static async Task WriteAsync<T>(HttpContext http, T body, int status = StatusCodes.Status200OK, string? contentType = null)
    {
        using JsonPieces output = new(http, status, contentType);
        LongStrings.DivertTo(output.FillString);
        await JsonSerializer.SerializeAsync(output, body, RestJson.ForResponse<T>(), CancellationToken.None);
        await output.EndAsync();
    }

    /// <summary>Sends a complete text.</summary>
    public static async Task SendAsync(HttpContext http, int status, ReadOnlyMemory<byte> body, string? contentType)
    {
        HttpResponse response = http.Response;
        response.StatusCode = status;
        response.ContentType = contentType ?? TypeOf(body.Span);
        response.ContentLength = body.Length;
        SafeHeaders.Add(response.Headers);
        while (!body.IsEmpty && !HttpMethods.IsHead(http.Request.Method))
        {
            ReadOnlyMemory<byte> piece = body[..Math.Min(body.Length, JsonPieces.PieceBytes)];
            await response.BodyWriter.WriteAsync(piece, http.RequestAborted);
            HttpBuffers.MarkProgress(http);
            body = body[piece.Length..];
        }
    }
}

/// <summary>
/// Adds headers to responses with stored values, which any client may have written: browsers must not run them as pages of this server, guess their type or
/// show them to other sites. Nor may they cache them: values can be secret, and a replaced store uses the same tags again.
/// </summary>
internal static class SafeHeaders
{
    public static void Add(IHeaderDictionary headers)
    {
        headers.XContentTypeOptions = "nosniff";
        headers.ContentSecurityPolicy = "default-src 'none'; sandbox; frame-ancestors 'none'";
        headers["Cross-Origin-Resource-Policy"] = "same-origin";
        headers.CacheControl = "no-store";
    }
}
