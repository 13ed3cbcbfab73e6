using System.Buffers;
using System.Text;
using System.Text.Encodings.Web;
using System.Text.Json;
using System.Text.Unicode;
using WebEtcd.Shared.Protos;
using WebEtcd.Shared.Values;

namespace WebEtcd.Node.Api.Rest.Http;

/// <summary>Writes readable JSON: unescaped letters, and a line feed at the end for terminals.</summary>
internal static class JsonResponse
{
    public const string TypeWithCharset = "application/json; charset=utf-8";

    // HTML characters need no escaping, because browsers do not treat the response as a page.
    public static readonly JsonWriterOptions Options = new() { Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping };

    /// <summary>
    /// JSON is always UTF-8, and its media type has no parameter. But Windows PowerShell reads a body without a charset as Latin-1,
    /// so the charset is named where that would garble the text.
    /// </summary>
    public static string TypeOf(ReadOnlySpan<byte> json) => Ascii.IsValid(json) ? "application/json" : TypeWithCharset;

    public static async Task WriteAsync(HttpContext http, int status, Action<Utf8JsonWriter> write, string? contentType = null)
    {
        ArrayBufferWriter<byte> body = new();
        using (Utf8JsonWriter json = new(body, Options))
        {
            write(json);
        }

        body.Write("\n"u8);
        await SendAsync(http, status, body.WrittenMemory, contentType);
    }

    /// <summary>Sends a complete text.</summary>
    public static async Task SendAsync(HttpContext http, int status, ReadOnlyMemory<byte> body, string? contentType)
    {
        HttpResponse response = http.Response;
        response.StatusCode = status;
        response.ContentType = contentType ?? TypeOf(body.Span);
        response.ContentLength = body.Length;
        SafeHeaders.Add(response.Headers);
        if (!HttpMethods.IsHead(http.Request.Method))
        {
            await response.BodyWriter.WriteAsync(body, http.RequestAborted);
        }
    }
}

/// <summary>
/// Adds headers to responses with stored values, which any client may have written: browsers must not run them as pages of this server, guess their type or
/// show them to other sites.
/// </summary>
internal static class SafeHeaders
{
    public static void Add(IHeaderDictionary headers)
    {
        headers.XContentTypeOptions = "nosniff";
        headers.ContentSecurityPolicy = "default-src 'none'; sandbox; frame-ancestors 'none'";
        headers["Cross-Origin-Resource-Policy"] = "same-origin";
        headers.CacheControl = "no-cache";
    }
}

/// <summary>Writes keys and values as text if they are valid UTF-8, otherwise in base64 under a name that ends with 64.</summary>
internal static class TextJson
{
    public static void WriteBytes(this Utf8JsonWriter json, string name, ReadOnlySpan<byte> bytes)
    {
        if (Utf8.IsValid(bytes))
        {
            json.WriteString(name, bytes);
        }
        else
        {
            json.WriteBase64String(name + "64", bytes);
        }
    }

    public static void WriteKeyValue(this Utf8JsonWriter json, KeyValue kv, bool withValue)
    {
        json.WriteStartObject();
        json.WriteKeyValueMembers(kv, withValue);
        json.WriteEndObject();
    }

    public static void WriteKeyValueMembers(this Utf8JsonWriter json, KeyValue kv, bool withValue)
    {
        json.WriteBytes("key", kv.Key.Span);
        if (withValue)
        {
            json.WriteBytes("value", kv.Value.Span);
        }

        json.WriteNumber("revision", kv.ModRevision);
        json.WriteNumber("createRevision", kv.CreateRevision);
        json.WriteNumber("version", kv.Version);
        if (kv.Lease != 0)
        {
            json.WriteString("lease", QueueKey.Hex(kv.Lease));
        }
    }
}
