using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Routing;
using Microsoft.Extensions.Primitives;
using Microsoft.Net.Http.Headers;

namespace WebEtcd.Dashboard.Assets;

/// <summary>Serves the static files.</summary>
internal static class AssetEndpoints
{
    public static void MapAssets(this IEndpointRouteBuilder endpoints, AssetStore store)
    {
        foreach (Asset asset in store.All)
        {
            endpoints.MapMethods("/" + asset.Path, [HttpMethods.Get, HttpMethods.Head], context => SendAsync(asset, context)).ExcludeFromDescription();
        }
    }

    private static async Task SendAsync(Asset asset, HttpContext context)
    {
        IHeaderDictionary headers = context.Response.Headers;
        headers.ETag = asset.ETag;
        headers.Vary = HeaderNames.AcceptEncoding;
        headers.XContentTypeOptions = "nosniff";
        headers.CacheControl = context.Request.Query["v"] == asset.Version ? "public, max-age=31536000, immutable" : "no-cache";
        if (context.Request.Headers.IfNoneMatch.Contains(asset.ETag))
        {
            context.Response.StatusCode = StatusCodes.Status304NotModified;
            return;
        }

        byte[] body = asset.Content;
        StringValues accepted = context.Request.Headers.AcceptEncoding;
        if (Accepts(accepted, "br") && asset.Brotli is { } brotli)
        {
            headers.ContentEncoding = "br";
            body = brotli;
        }
        else if (Accepts(accepted, "gzip") && asset.Gzip is { } gzip)
        {
            // Browsers offer Brotli only over TLS and on localhost.
            headers.ContentEncoding = "gzip";
            body = gzip;
        }

        context.Response.ContentType = asset.ContentType;
        context.Response.ContentLength = body.Length;
        if (!HttpMethods.IsHead(context.Request.Method))
        {
            await context.Response.Body.WriteAsync(body, context.RequestAborted);
        }
    }

    private static bool Accepts(StringValues accepted, string encoding) =>
        StringWithQualityHeaderValue.TryParseList(accepted, out IList<StringWithQualityHeaderValue>? list)
        && list.Any(item => item.Value.Equals(encoding, StringComparison.OrdinalIgnoreCase) && item.Quality is not 0);
}
