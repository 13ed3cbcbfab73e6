using System.Net;
using System.Net.Security;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using WebEtcd.Node.Api.Operations;
using WebEtcd.Node.ClientPort;
using WebEtcd.Node.Tls;

namespace WebEtcd.Node.Hosting;

/// <summary>Additional addresses (--listen-metrics-urls) that serve only metrics and health.</summary>
internal static class MetricsPort
{
    public static readonly PathString[] ServedPaths = ["/metrics", "/health", "/livez", "/readyz"];

    public static void ListenOnMetricsPort(this WebApplicationBuilder builder, IReadOnlyList<Uri> urls) => builder.WebHost.ConfigureKestrel(kestrel =>
    {
        foreach (IGrouping<bool, Uri> group in urls.GroupBy(url => url.Scheme == Uri.UriSchemeHttps))
        {
            foreach (EndPoint address in ListenAddresses.Of(group))
            {
                kestrel.Listen(new BoundedEndPoint(address, kestrel.ApplicationServices.GetRequiredService<ClientPortBudget>().Metrics), listenOptions => ConfigureEndpoint(listenOptions, isEncrypted: group.Key));
            }
        }
    });

    /// <summary>Rejects other paths on these addresses. Must come after all middleware that changes the path.</summary>
    public static void UseMetricsPort(this WebApplication app) => app.Use((http, next) =>
    {
        if (http.Features.Get<MetricsPortMarker>() is null || IsForOneOf(http, ServedPaths))
        {
            return next(http);
        }

        return PlainText.WriteErrorAsync(http, StatusCodes.Status404NotFound, "404 page not found");
    });

    public static bool IsForOneOf(HttpContext http, PathString[] paths) =>
        paths.Any(path => http.Request.Path.StartsWithSegments(path, StringComparison.Ordinal));

    public static void ConfigureEndpoint(ListenOptions listenOptions, bool isEncrypted)
    {
        listenOptions.Protocols = HttpProtocols.Http1;
        listenOptions.Use(next => connection =>
        {
            connection.Features.Set(new MetricsPortMarker());
            return next(connection);
        });
        if (isEncrypted)
        {
            listenOptions.Encrypt([SslApplicationProtocol.Http11]);
        }
    }

    /// <summary>Marks connections to these addresses.</summary>
    private sealed class MetricsPortMarker;
}
