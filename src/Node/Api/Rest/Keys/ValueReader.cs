using System.Globalization;
using System.Text;
using System.Text.Unicode;
using Google.Protobuf;
using WebEtcd.Logic.Formatting;
using WebEtcd.Node.Api.Rest.Http;
using WebEtcd.Node.Memory;
using WebEtcd.Shared.Protos;
using WebEtcd.Shared.Services;
using WebEtcd.Shared.Values;

namespace WebEtcd.Node.Api.Rest.Keys;

/// <summary>Returns the value of one key, byte for byte.</summary>
internal sealed class ValueReader(IKeyValueService keys, RevisionParameter revisions, ChangeWaiter waiter)
{
    public async Task HandleAsync(RestCall call)
    {
        call.AllowParameters("revision", "prefix", "wait", "after", SerializableParameter.Name);
        bool isSerializable = SerializableParameter.IsSet(call.Query);
        IHeaderDictionary headers = call.Http.Request.Headers;
        var match = EntityTags.Parse("If-Match", headers.IfMatch);
        var noneMatch = EntityTags.Parse("If-None-Match", headers.IfNoneMatch);
        if (ReadWait.Of(call.Query) is { } wait)
        {
            await waiter.WaitAsync(call, wait with { KnownTags = noneMatch });
        }

        RangeRequest request = new()
        {
            Key = ByteString.CopyFrom(call.Key),
            Revision = await revisions.ReadAsync(call) ?? 0,
            Serializable = isSerializable,
        };
        RangeResponse range = await HttpBuffers.AdmitResponseAsync(
            call.Http,
            () => keys.RangeAsync(request, call.Context),
            static read => read.CalculateSize(),
            call.Context.Cancellation,
            copies: WholeResponses.CopiesAsProtobuf);
        HttpResponse response = call.Http.Response;
        if (range.Kvs is not [{ } kv])
        {
            SetRevisions(response.Headers, range.Header.Revision, request.Revision);
            throw Missing(call.Key, request.Revision);
        }

        if (match?.Contains(kv.ModRevision) == false)
        {
            throw new ProblemException(412, "changed", $"The key has another tag: {EntityTags.Of(kv.ModRevision)}.");
        }

        SetRevisions(response.Headers, range.Header.Revision, request.Revision);
        SetHeaders(response.Headers, kv);
        if (noneMatch?.Contains(kv.ModRevision) == true)
        {
            response.StatusCode = StatusCodes.Status304NotModified;
            return;
        }

        response.ContentType = ContentGuess.Of(kv.Key.Span, kv.Value.Span);
        response.ContentLength = kv.Value.Length;
        if (!HttpMethods.IsHead(call.Http.Request.Method))
        {
            await response.BodyWriter.WriteAsync(kv.Value.Memory, call.Http.RequestAborted);
        }
    }

    public static ProblemException Missing(byte[] key, long revision = 0)
    {
        string atRevision = revision == 0 ? "" : string.Create(CultureInfo.InvariantCulture, $" at revision {revision}");
        return new ProblemException(404, "key_not_found", $"There is no key '{Encoding.UTF8.GetString(key)}'{atRevision}.");
    }

    /// <param name="requestedRevision">0 for the current one.</param>
    public static void SetRevisions(IHeaderDictionary headers, long revision, long requestedRevision = 0)
    {
        headers[RestHeader.Revision.Name] = revision.ToString(CultureInfo.InvariantCulture);
        if (requestedRevision > 0)
        {
            headers[RestHeader.ReadRevision.Name] = requestedRevision.ToString(CultureInfo.InvariantCulture);
        }
    }

    private static void SetHeaders(IHeaderDictionary headers, KeyValue kv)
    {
        SafeHeaders.Add(headers);
        headers.ETag = EntityTags.Of(kv.ModRevision);
        headers[RestHeader.CreateRevision.Name] = kv.CreateRevision.ToString(CultureInfo.InvariantCulture);
        headers[RestHeader.Version.Name] = kv.Version.ToString(CultureInfo.InvariantCulture);
        if (kv.Lease != 0)
        {
            headers[RestHeader.Lease.Name] = QueueKey.Hex(kv.Lease);
        }
    }
}

/// <summary>
/// Guesses the content type of a value from its bytes and the extension of its key. Never returns a type that browsers run: HTML, scripts and SVG are plain
/// text.
/// </summary>
internal static class ContentGuess
{
    private const string Text = "text/plain; charset=utf-8";
    private const string Bytes = "application/octet-stream";

    private static readonly (byte[] Ending, string Type)[] TextTypes =
    [
        (".yaml"u8.ToArray(), "application/yaml; charset=utf-8"),
        (".yml"u8.ToArray(), "application/yaml; charset=utf-8"),
        (".toml"u8.ToArray(), "application/toml; charset=utf-8"),
        (".csv"u8.ToArray(), "text/csv; charset=utf-8"),
        (".md"u8.ToArray(), "text/markdown; charset=utf-8"),
    ];

    public static string Of(ReadOnlySpan<byte> key, ReadOnlySpan<byte> value)
    {
        if (ImageType.Of(value) is { } image)
        {
            return image;
        }

        if (!Utf8.IsValid(value) || value.Contains((byte)0))
        {
            return Bytes;
        }

        // Only objects and arrays count: a single number or word is valid JSON too, but more likely plain text.
        if (CommentedJson.IsValid(value, allowsComments: false))
        {
            return JsonResponse.TypeOf(value);
        }

        foreach ((byte[] ending, string type) in TextTypes)
        {
            if (key.EndsWith(ending))
            {
                return type;
            }
        }

        return Text;
    }
}
