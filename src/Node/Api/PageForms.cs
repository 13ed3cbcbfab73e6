using System.Buffers;
using System.IO.Pipelines;
using WebEtcd.Node.Memory;
using WebEtcd.Shared.Errors;
using WebEtcd.Shared.Services;

namespace WebEtcd.Node.Api;

/// <summary>Counts the forms of the dashboard in the share for requests. They need no login, and the framework reads a form whole.</summary>
internal static class PageForms
{
    /// <summary>A page that moves to another member sends its drafts.</summary>
    public const int MaxBytes = 16 << 20;

    /// <summary>The text of a form becomes strings, beside a copy of its bytes.</summary>
    private const int Copies = 3;

    public static async Task AdmitAsync(HttpContext http, RequestDelegate next)
    {
        if (!HttpMethods.IsPost(http.Request.Method) || !http.Request.HasFormContentType || !http.Request.Path.StartsWithSegments("/ui"))
        {
            await next(http);
            return;
        }

        try
        {
            if (http.Request.ContentLength > MaxBytes || await ReadAsync(http) is not { } body)
            {
                await RefuseAsync(http, StatusCodes.Status413PayloadTooLarge, $"The form is larger than {MaxBytes >> 20} MiB.");
                return;
            }

            ClientMemory memory = HttpBuffers.MemoryOf(http);
            using HeldBytes? text = memory.Objects.Reserve((long)body.Length * Copies);

            // A response may repeat the form. A client that does not read it would keep the share for ever.
            using StallWatch? watch = body.Length > ClientMemory.SmallBytes ? memory.Requests.Watch(http.Abort, PeerOf(http)) : null;
            http.Request.Body = new MemoryStream(body, writable: false);
            await next(http);
        }
        catch (EtcdException error) when (error.Error.Code == StatusCode.ResourceExhausted && !http.Response.HasStarted)
        {
            await RefuseAsync(http, StatusCodes.Status429TooManyRequests, error.Error.Detail ?? error.Message);
        }
        catch (InvalidDataException) when (!http.Response.HasStarted)
        {
            await RefuseAsync(http, StatusCodes.Status400BadRequest, "The form is malformed, or has too many or too long fields.");
        }
    }

    /// <summary>Returns null for a body that is too large.</summary>
    private static async Task<byte[]?> ReadAsync(HttpContext http)
    {
        CallContext call = new() { Peer = PeerOf(http), Cancellation = http.RequestAborted };
        ReadResult read = await HttpBuffers.ReadBodyAsync(http, MaxBytes, call);
        byte[]? body = read.Buffer.Length > MaxBytes ? null : read.Buffer.ToArray();
        http.Request.BodyReader.AdvanceTo(read.Buffer.End);
        return body;
    }

    private static string PeerOf(HttpContext http) => $"{http.Connection.RemoteIpAddress}:{http.Connection.RemotePort}";

    public static Task RefuseAsync(HttpContext http, int status, string reason)
    {
        http.Response.StatusCode = status;
        http.Response.ContentType = "text/plain; charset=utf-8";
        return http.Response.WriteAsync(reason + "\n", http.RequestAborted);
    }
}
