using System.Collections.Concurrent;
using System.Diagnostics.CodeAnalysis;
using System.Net;
using System.Security.Cryptography;
using System.Text;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.Extensions.Hosting;
using WebEtcd.Testing.Network;

namespace WebEtcd.Testing.S3;

/// <summary>
/// An object store on loopback with the part of S3 that backups need, with buckets in the path. It checks the key name in the signature of a request, but not
/// the signature itself, and the checksum of uploaded content.
/// </summary>
public sealed class S3Server : IAsyncDisposable
{
    public const string KeyId = "AKIATESTOFBACKUPS";
    public const string Secret = "wJalrSecretOfTheTestThatNobodySees";

    /// <summary>Not an <see cref="HttpListener"/>: on Windows, only administrators may open one on an IP address.</summary>
    private readonly WebApplication _server;
    private int _uploads;

    public S3Server()
    {
        int port = LoopbackPorts.Free();
        Url = $"http://127.0.0.1:{port}";
        WebApplicationBuilder builder = WebApplication.CreateEmptyBuilder(new WebApplicationOptions());
        builder.WebHost.UseKestrelCore().ConfigureKestrel(kestrel =>
        {
            kestrel.Listen(IPAddress.Loopback, port);
            kestrel.Limits.MaxRequestBodySize = null;
            kestrel.Limits.MinRequestBodyDataRate = null;
            kestrel.Limits.MinResponseDataRate = null;
        });
        _server = builder.Build();
        _server.Run(AnswerAsync);
        _server.Start();
    }

    /// <summary>The endpoint to configure in clients.</summary>
    public string Url { get; }

    /// <summary>Objects by bucket and name, as <c>bucket/folder/file</c>.</summary>
    public ConcurrentDictionary<string, byte[]> Files { get; } = new(StringComparer.Ordinal);

    /// <summary>Multipart uploads in progress, by id.</summary>
    public ConcurrentDictionary<string, UnfinishedFile> Uploads { get; } = new(StringComparer.Ordinal);

    /// <summary>Whether the buckets are versioned: then a deleted object still takes space unless its version is deleted too.</summary>
    public bool KeepsVersions { get; set; }

    /// <summary>Paths of the stored versions by version id, while <see cref="KeepsVersions"/>.</summary>
    public ConcurrentDictionary<string, string> Versions { get; } = new(StringComparer.Ordinal);

    /// <summary>Every request as method, path and query, with the prefix "unsigned " when it was not signed.</summary>
    public ConcurrentQueue<string> Requests { get; } = new();

    /// <summary>Its keys are the regions for which requests were signed.</summary>
    public ConcurrentDictionary<string, bool> Regions { get; } = new(StringComparer.Ordinal);

    /// <summary>Number of objects on one page of a list.</summary>
    public int PageSize { get; set; } = 1000;

    /// <summary>Whether a download begins at the requested offset. Otherwise it has the whole object.</summary>
    public bool ObeysRanges { get; set; } = true;

    /// <summary>Whether answers have an ETag.</summary>
    public bool SendsTags { get; set; } = true;

    /// <summary>Returns the fault for a line of <see cref="Requests"/>; null for none.</summary>
    public Func<string, S3Fault?> Fault { get; set; } = _ => null;

    public async ValueTask DisposeAsync()
    {
        // A request with a fault may wait for ever.
        await _server.StopAsync(new CancellationToken(canceled: true));
        await _server.DisposeAsync();
    }

    private static Uri UrlOf(HttpRequest request) =>
        new("http://store" + request.HttpContext.Features.GetRequiredFeature<IHttpRequestFeature>().RawTarget);

    private static string? HeaderOf(HttpRequest request, string name) => request.Headers[name];

    private static string? ParameterOf(HttpRequest request, string name) => request.Query[name];

    private async Task AnswerAsync(HttpContext call)
    {
        using MemoryStream body = new();
        await call.Request.Body.CopyToAsync(body);
        S3Fault? fault = Fault(Record(call.Request));
        await (fault?.Until ?? Task.CompletedTask);
        (int status, byte[] answer) = Answer(call.Request, body.ToArray(), fault);
        HttpResponse response = call.Response;
        response.Headers.Location = fault?.Location;
        response.Headers.ETag = SendsTags ? "\"" + Convert.ToHexStringLower(SHA256.HashData(answer))[..32] + "\"" : null;
        if (status == 200 && ObeysRanges && call.Request.GetTypedHeaders().Range?.Ranges.Single().From is { } from)
        {
            response.Headers.ContentRange = from < answer.Length ? $"bytes {from}-{answer.Length - 1}/{answer.Length}" : null;
            (status, answer) = from < answer.Length ? (206, answer[(int)from..]) : S3Text.Error(416, "InvalidRange", "Not satisfiable.");
        }

        response.StatusCode = status;
        response.ContentLength = fault is { HasLength: false } ? null : answer.Length;
        if (call.Request.Method != "HEAD" && answer.Length > 0)
        {
            await response.Body.WriteAsync(answer.AsMemory(0, Math.Min(answer.Length, fault?.SentBytes ?? int.MaxValue)));
            await response.Body.FlushAsync();
        }

        if (fault is { Stall: { } stall })
        {
            stall.TrySetResult();
            await Task.Delay(Timeout.Infinite, call.RequestAborted).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    private static bool IsSigned(HttpRequest request) =>
        HeaderOf(request, "Authorization")?.StartsWith($"AWS4-HMAC-SHA256 Credential={KeyId}/", StringComparison.Ordinal) == true;

    private string Record(HttpRequest request)
    {
        bool isSigned = IsSigned(request);

        // The SDK names the operation in a parameter, which stores ignore.
        string[] target = UrlOf(request).PathAndQuery.Split('?', 2);
        string query = string.Join('&', target[1..].SelectMany(all => all.Split('&')).Where(one => !one.StartsWith("x-id=", StringComparison.Ordinal)));
        string line = $"{(isSigned ? "" : "unsigned ")}{request.Method} {target[0]}{(query.Length > 0 ? "?" : "")}{query}";
        Requests.Enqueue(line);
        if (isSigned)
        {
            // The credential is KEY/DATE/REGION/s3/aws4_request.
            Regions[HeaderOf(request, "Authorization")!.Split('/')[2]] = true;
        }

        return line;
    }

    private (int Status, byte[] Answer) Answer(HttpRequest request, byte[] body, S3Fault? fault)
    {
        if (fault is { Body: { } text })
        {
            return (200, Encoding.UTF8.GetBytes(text));
        }

        if (fault is { Status: > 0 })
        {
            if (fault.IsStored)
            {
                Store(Uri.UnescapeDataString(UrlOf(request).AbsolutePath).Trim('/'), request, body);
            }

            return S3Text.Error(fault.Status, fault.Code, fault.Message);
        }

        if (!IsSigned(request))
        {
            return S3Text.Error(403, "AccessDenied", "Access Denied");
        }

        if (!HasArrived(request, body))
        {
            return S3Text.Error(400, "BadDigest", "The checksum is that of something else.");
        }

        string path = Uri.UnescapeDataString(UrlOf(request).AbsolutePath).Trim('/');
        return request.Method switch
        {
            "GET" or "HEAD" when !path.Contains('/', StringComparison.Ordinal) => List(path, request),
            "GET" or "HEAD" => Files.TryGetValue(path, out byte[]? file)
                ? (200, file)
                : S3Text.Error(404, "NoSuchKey", "The specified key does not exist."),
            "PUT" or "POST" => Store(path, request, body),
            "DELETE" => Delete(path, request),
            _ => S3Text.Error(501, "NotImplemented", request.Method),
        };
    }

    [SuppressMessage("Security", "CA5351", Justification = "It is what clients of S3 send.")]
    private static bool HasArrived(HttpRequest request, byte[] body) =>
        (HeaderOf(request, "Content-MD5") is not { } sum || sum == Convert.ToBase64String(MD5.HashData(body)))
        && (HeaderOf(request, "x-amz-content-sha256") is not { Length: 64 } hash || hash == Convert.ToHexStringLower(SHA256.HashData(body)));

    private (int Status, byte[] Answer) List(string bucket, HttpRequest request)
    {
        string prefix = $"{bucket}/{ParameterOf(request, "prefix")}";
        if (UrlOf(request).Query.Contains("uploads", StringComparison.Ordinal))
        {
            return S3Text.Uploads(bucket, Uploads.Where(upload => upload.Value.Path.StartsWith(prefix, StringComparison.Ordinal)));
        }

        if (UrlOf(request).Query.Contains("versions", StringComparison.Ordinal))
        {
            IEnumerable<KeyValuePair<string, string>> all = KeepsVersions ? Versions : Files.Keys.Select(path => KeyValuePair.Create("null", path));
            return S3Text.Versions(bucket, all.Where(version => version.Value.StartsWith(prefix, StringComparison.Ordinal)));
        }

        string after = ParameterOf(request, "continuation-token") ?? "";
        bool isFlat = ParameterOf(request, "delimiter") == "/";
        string[] names =
        [
            .. Files.Keys.Where(name => name.StartsWith(prefix, StringComparison.Ordinal) && !(isFlat && name[prefix.Length..].Contains('/', StringComparison.Ordinal)))
                .Where(name => string.CompareOrdinal(name, after) > 0).Order(StringComparer.Ordinal),
        ];
        return S3Text.Files(bucket, names.Take(PageSize).Select(name => (name, Files[name].Length)), names.Length > PageSize ? names[PageSize - 1] : null);
    }

    private (int Status, byte[] Answer) Store(string path, HttpRequest request, byte[] body)
    {
        if (ParameterOf(request, "uploadId") is not { } id)
        {
            if (request.Method == "PUT")
            {
                Keep(path, body);
                return (200, []);
            }

            string next = $"upload-{Interlocked.Increment(ref _uploads)}";
            Uploads[next] = new UnfinishedFile(path, []);
            return S3Text.Begun(path, next);
        }

        if (!Uploads.TryGetValue(id, out UnfinishedFile? upload))
        {
            return S3Text.Error(404, "NoSuchUpload", "The specified upload does not exist.");
        }

        if (ParameterOf(request, "partNumber") is { } number)
        {
            upload.Parts[int.Parse(number)] = body;
            return (200, []);
        }

        Keep(path, S3Text.Join(upload.Parts.Values));
        Uploads.TryRemove(id, out _);
        return S3Text.Finished(path);
    }

    private void Keep(string path, byte[] content)
    {
        Files[path] = content;
        if (KeepsVersions)
        {
            Versions[$"v{Interlocked.Increment(ref _uploads)}"] = path;
        }
    }

    private (int Status, byte[] Answer) Delete(string path, HttpRequest request)
    {
        if (ParameterOf(request, "versionId") is { } version)
        {
            Versions.TryRemove(version, out _);
        }

        if (ParameterOf(request, "uploadId") is { } id)
        {
            Uploads.TryRemove(id, out _);
        }
        else
        {
            Files.TryRemove(path, out _);
        }

        return (204, []);
    }
}

/// <summary>An error or a delay in place of a regular answer.</summary>
/// <param name="Status">HTTP status of the error; 0 for none.</param>
/// <param name="Code">Error code of S3.</param>
/// <param name="Until">The answer is delayed until this task completes.</param>
public sealed record S3Fault(int Status = 0, string Code = "", string Message = "", Task? Until = null)
{
    /// <summary>The body of an answer with status 200.</summary>
    public string? Body { get; init; }

    /// <summary>Whether an upload takes effect in spite of the error.</summary>
    public bool IsStored { get; init; }

    /// <summary>The connection is closed after so many bytes of the body.</summary>
    public int? SentBytes { get; init; }

    /// <summary>If set, it completes after <see cref="SentBytes"/>, and the connection stays open and silent.</summary>
    public TaskCompletionSource? Stall { get; init; }

    /// <summary>Whether the answer has a Content-Length. Otherwise it is chunked.</summary>
    public bool HasLength { get; init; } = true;

    /// <summary>The target of a redirect.</summary>
    public string? Location { get; init; }
}

/// <summary>A multipart upload in progress.</summary>
public sealed record UnfinishedFile(string Path, SortedDictionary<int, byte[]> Parts);
