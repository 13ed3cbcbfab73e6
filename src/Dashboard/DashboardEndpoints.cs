using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Routing;
using Microsoft.Extensions.DependencyInjection;
using WebEtcd.Dashboard.Assets;
using WebEtcd.Dashboard.Cluster;
using WebEtcd.Dashboard.Downloads;
using WebEtcd.Dashboard.Navigation;
using WebEtcd.Dashboard.Security;

namespace WebEtcd.Dashboard;

/// <summary>Maps the routes of the dashboard.</summary>
public static class DashboardEndpoints
{
    /// <summary>
    /// Maps the pages under <c>/ui</c>, their live connection under <c>/_blazor</c>, the static files, and <c>GET /</c>, which redirects to
    /// <c>/ui</c>. Also adds the middleware that the pages need (antiforgery, security headers), so call it after the middleware of the host.
    /// </summary>
    public static void MapDashboard<THost>(this THost app)
        where THost : IApplicationBuilder, IEndpointRouteBuilder
    {
        app.Use((context, next) => PageGuard.RunAsync(context, next));
        app.UseAntiforgery();
        AssetStore assets = app.ServiceProvider.GetRequiredService<AssetStore>();
        app.MapAssets(assets);
        ThreadPool.UnsafeQueueUserWorkItem(static assets => assets.Compress(), assets, preferLocal: false);
        app.MapGet("/", RootRedirect.OpenAsync).ExcludeFromDescription();
        app.MapValue();

        // In a console, these would belong to its copy.
        if (app.ServiceProvider.FindConsole() is null)
        {
            app.MapLogin();
            app.MapMove();
            app.MapBackup();
            app.MapMetricsFile();
            app.MapLogsFile();
        }

        app.MapRazorComponents<App>().AddInteractiveServerRenderMode(options =>
        {
            options.ContentSecurityFrameAncestorsPolicy = null;

            // A page keeps the user with whom it was opened.
            options.ConfigureConnection = connection => connection.EnableAuthenticationRefresh = false;
        });
    }
}

/// <summary>
/// Redirects <c>GET /</c>. Some clients follow only absolute addresses, but behind a proxy the node does not know its public address. So browsers and clients behind a proxy
/// get a relative address.
/// </summary>
internal static class RootRedirect
{
    private static readonly string[] ProxyHeaders = ["X-Forwarded-For", "X-Forwarded-Proto", "X-Forwarded-Host", "X-Real-IP", "Forwarded", "Via"];

    public static Task OpenAsync(HttpContext http)
    {
        http.Response.Redirect(Target(http.Request));
        return Task.CompletedTask;
    }

    internal static string Target(HttpRequest request)
    {
        string path = request.PathBase + PageLinks.RootPath;
        bool isBrowser = request.Headers.Accept.ToString().Contains("text/html", StringComparison.OrdinalIgnoreCase);
        bool isRelative = isBrowser || !request.Host.HasValue || ProxyHeaders.Any(request.Headers.ContainsKey);
        return isRelative ? path : $"{request.Scheme}://{request.Host.ToUriComponent()}{path}";
    }
}
