using WebEtcd.Shared.Errors;

namespace WebEtcd.Node.Api;

/// <summary>Refuses requests of pages and of SignalR, in plain text.</summary>
internal static class PlainRefusals
{
    /// <summary>For "too many requests".</summary>
    public static Task WriteAsync(HttpContext http, EtcdException error) =>
        WriteAsync(http, StatusCodes.Status429TooManyRequests, error.Error.Detail ?? error.Message);

    public static Task WriteAsync(HttpContext http, int status, string reason)
    {
        http.Response.StatusCode = status;
        http.Response.ContentType = "text/plain; charset=utf-8";
        return http.Response.WriteAsync(reason + "\n", http.RequestAborted);
    }
}
