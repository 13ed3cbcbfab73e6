using System.Text.RegularExpressions;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.Extensions.Primitives;
using WebEtcd.Shared.Errors;

namespace WebEtcd.Node.Api.Gateway;

/// <summary>Handles all requests under <c>/v3/</c> and <c>/v3beta/</c>. Passes other requests to the next middleware if the guard allows them.</summary>
internal sealed class GatewayMiddleware(
    RequestDelegate next, RequestDelegate webSockets, GatewayRouteTable routes, ClientPortGuard guard, GatewayApiOptions options)
{
    private const string WebSocket = "websocket";

    private static readonly EtcdError NotFound = new(StatusCode.NotFound, "Not Found");
    private static readonly EtcdError WrongMethod = new(StatusCode.Unimplemented, "Method Not Allowed");

    /// <summary>Builds a separate pipeline for WebSockets, so that plain calls do not pass its middleware.</summary>
    public static RequestDelegate BuildWebSocketPipeline(IApplicationBuilder app)
    {
        IApplicationBuilder branch = app.New();
        GatewayRouteTable routes = app.ApplicationServices.GetRequiredService<GatewayRouteTable>();
        var gateway = new WebSocketGateway(
            app.ApplicationServices.GetRequiredService<GatewayApiOptions>(),
            app.ApplicationServices.GetRequiredService<ILogger<WebSocketGateway>>(),
            app.ApplicationServices.GetRequiredService<IHostApplicationLifetime>());
        branch.UseWebSockets();
        branch.Run(http => gateway.InvokeAsync(http, routes.Find(http.Request.Path.Value!)));
        return branch.Build();
    }

    public Task InvokeAsync(HttpContext http)
    {
        if (guard.TryRespond(http, out Task response))
        {
            return response;
        }

        string path = http.Request.Path.Value ?? "";
        if (!options.ServesRoutes || (!path.StartsWith("/v3", StringComparison.Ordinal) && !path.StartsWith("//", StringComparison.Ordinal)))
        {
            return next(http);
        }

        if (CanonicalPath.Find(http, path) is { } target)
        {
            http.Response.Redirect(http.Request.PathBase + target, permanent: true);
            return Task.CompletedTask;
        }

        return IsApiPath(path) ? RespondAsync(http, path) : next(http);
    }

    private Task RespondAsync(HttpContext http, string path)
    {
        if (HttpProtocol.IsHttp2(http.Request.Protocol) && !http.Request.IsHttps)
        {
            return RefuseUnencryptedHttp2(http);
        }

        if (OpensWebSocket(http))
        {
            return webSockets(http);
        }

        GatewayRoute? route = routes.Find(path);
        if (route is null)
        {
            return GatewayResponse.WriteErrorAsync(http, NotFound).AsTask();
        }

        return IsPost(http.Request) ? route.InvokeAsync(http) : GatewayResponse.WriteErrorAsync(http, WrongMethod).AsTask();
    }

    // Without TLS, etcd's client port serves only gRPC over HTTP/2, and reports other requests as malformed gRPC.
    private static Task RefuseUnencryptedHttp2(HttpContext http)
    {
        http.Response.StatusCode = StatusCodes.Status415UnsupportedMediaType;
        http.Response.ContentType = "application/grpc";
        http.Response.Headers.GrpcStatus = "3";
        http.Response.Headers.GrpcMessage = $"invalid gRPC request content-type \"{http.Request.ContentType}\"";
        return Task.CompletedTask;
    }

    private static bool IsApiPath(string path) =>
        path.StartsWith("/v3/", StringComparison.Ordinal) || path.StartsWith("/v3beta/", StringComparison.Ordinal);

    private static bool IsPost(HttpRequest request) =>
        HttpMethods.IsPost(request.Method)
        && (!request.Headers.TryGetValue("X-HTTP-Method-Override", out StringValues method) || method.Count == 0 || method == "POST");

    /// <summary>HTTP/1.1 upgrades the connection (RFC 6455), HTTP/2 opens a stream with an extended CONNECT (RFC 8441).</summary>
    private static bool OpensWebSocket(HttpContext http) => http.Features.Get<IHttpExtendedConnectFeature>() is { IsExtendedConnect: true } connect
        ? string.Equals(connect.Protocol, WebSocket, StringComparison.OrdinalIgnoreCase)
        : HttpMethods.IsGet(http.Request.Method) && http.Request.Headers.Upgrade.ToString().Contains(WebSocket, StringComparison.OrdinalIgnoreCase);
}

/// <summary>Finds paths that Go's multiplexer redirects to their clean form, even for POST.</summary>
internal static partial class CanonicalPath
{
    /// <summary>Returns the target of the redirect; null if the path is clean, or is not a path of the API.</summary>
    /// <param name="path">The request's path, in which Kestrel has already resolved dots.</param>
    public static string? Find(HttpContext http, string path)
    {
        string raw = http.Features.GetRequiredFeature<IHttpRequestFeature>().RawTarget;
        bool hasDots = raw.Length != path.Length && raw.Contains("/.", StringComparison.Ordinal) && PathOfTarget(raw) != path && HasDotSegment(PathOfTarget(raw));
        if (path != "/v3" && !hasDots && !path.Contains("//", StringComparison.Ordinal))
        {
            return null;
        }

        string cleanPath = path == "/v3" ? "/v3/" : Slashes().Replace(path, "/");
        return cleanPath.StartsWith("/v3", StringComparison.Ordinal) ? cleanPath + http.Request.QueryString.Value : null;
    }

    private static string PathOfTarget(string target)
    {
        int query = target.IndexOf('?', StringComparison.Ordinal);
        return query < 0 ? target : target[..query];
    }

    private static bool HasDotSegment(string path) => path.Split('/').Any(segment => segment is "." or "..");

    [GeneratedRegex("/{2,}")]
    private static partial Regex Slashes();
}
