using System.Buffers;
using System.IO.Pipelines;
using WebEtcd.Node.Memory;
using WebEtcd.Shared.Errors;
using WebEtcd.Shared.Memory;
using WebEtcd.Shared.Services;

namespace WebEtcd.Node.Api;

/// <summary>Counts the forms of the dashboard in the share for requests. Some need no login, and each is read whole.</summary>
internal static class PageForms
{
    /// <summary>For endpoints without <see cref="LargeForm"/>. Beyond this size, the framework would write the files of a form to the disk.</summary>
    public const int MaxBytes = 64 << 10;

    /// <summary>The bytes of such a form, its strings, and a response that repeats it with six bytes for each character.</summary>
    public const int Copies = 1 + 2 + 6;

    public static async Task AdmitAsync(HttpContext http, RequestDelegate next)
    {
        // The framework reads a form at each page, and when a live connection ends.
        PathString path = http.Request.Path;
        bool takesForms = path.StartsWithSegments("/ui") || path.StartsWithSegments("/_blazor/disconnect");
        if (!takesForms || !HttpMethods.IsPost(http.Request.Method) || !http.Request.HasFormContentType)
        {
            await next(http);
            return;
        }

        try
        {
            await ReadAndRunAsync(http, next);
        }
        catch (EtcdException error) when (error.Error.Code == StatusCode.ResourceExhausted && !http.Response.HasStarted)
        {
            // After a move, only this form has the drafts.
            await PlainRefusals.WriteAsync(
                http, StatusCodes.Status429TooManyRequests, $"{error.Error.Detail ?? error.Message} Reload this page to send the form again.");
        }
        catch (Exception error) when (error is InvalidDataException or (IOException and not BadHttpRequestException) && !http.Response.HasStarted)
        {
            await PlainRefusals.WriteAsync(http, StatusCodes.Status400BadRequest, "The form is malformed, or has too many or too long fields.");
        }
    }

    private static async Task ReadAndRunAsync(HttpContext http, RequestDelegate next)
    {
        LargeForm? large = http.GetEndpoint()?.Metadata.GetMetadata<LargeForm>();
        int maxBytes = large?.MaxBytes ?? MaxBytes;
        if (http.Request.ContentLength > maxBytes || await ReadAsync(http, maxBytes, large is null ? Copies : 1) is not { } body)
        {
            await PlainRefusals.WriteAsync(
                http, StatusCodes.Status413PayloadTooLarge, $"The form is larger than {maxBytes >> 10} KiB. Go back, and enter less text.");
            return;
        }

        if (body.Length > ClientMemory.SmallBytes)
        {
            http.Response.OnStarting(() => WatchResponse(http, body));
        }

        http.Request.Body = body;
        await next(http);
    }

    /// <summary>Holds the memory of the form until the request ends. Returns null for a body that is too large.</summary>
    private static async Task<MemoryStream?> ReadAsync(HttpContext http, int maxBytes, int copies)
    {
        CallContext call = new() { Peer = PeerOf(http), Cancellation = http.RequestAborted };
        ReadResult read = await HttpBuffers.ReadBodyAsync(http, maxBytes, call);
        try
        {
            if (read.Buffer.Length > maxBytes)
            {
                return null;
            }

            if (HttpBuffers.MemoryOf(http).Objects.Reserve(read.Buffer.Length * copies) is { } held)
            {
                http.Response.RegisterForDispose(held);
            }

            return new MemoryStream(read.Buffer.ToArray(), writable: false);
        }
        finally
        {
            http.Request.BodyReader.AdvanceTo(read.Buffer.End);
        }
    }

    /// <summary>
    /// A client that does not read a response that repeats its form would keep the share for ever. Such a response is made from the body
    /// while the client reads it, so the position in the body shows the progress.
    /// </summary>
    private static Task WatchResponse(HttpContext http, MemoryStream body)
    {
        http.Response.RegisterForDispose(HttpBuffers.MemoryOf(http).Requests.Watch(http.Abort, PeerOf(http), () => body.Position));
        return Task.CompletedTask;
    }

    private static string PeerOf(HttpContext http) => $"{http.Connection.RemoteIpAddress}:{http.Connection.RemotePort}";
}
