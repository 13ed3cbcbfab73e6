using Microsoft.AspNetCore.Server.Kestrel.Core.Features;

namespace WebEtcd.Http2;

/// <summary>The flow-control window for the body of one request.</summary>
internal interface IRequestWindow
{
    /// <summary>
    /// Lets the client send the next bytes of the body without waiting for the handler. A window cannot be taken back, so the caller must
    /// have memory for these bytes until they have arrived or the request has ended.
    /// </summary>
    /// <param name="bytes">Counted from the end of what the handler has examined.</param>
    void Expect(long bytes);
}

internal static class RequestWindow
{
    /// <summary>Returns null if the request has no window, as with HTTP/1.1.</summary>
    public static IRequestWindow? Of(HttpContext http) => http.Features switch
    {
        StreamContext own => own.Window,
        { } features when features.Get<IHttp2StreamIdFeature>() is { } stream => features.Get<FallbackConnection>()?.Find(stream.StreamId),
        _ => null,
    };
}
