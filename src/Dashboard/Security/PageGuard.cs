using System.Globalization;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.DependencyInjection;
using WebEtcd.Dashboard.Navigation;
using WebEtcd.Shared.Observation;

namespace WebEtcd.Dashboard.Security;

/// <summary>
/// Adds security headers to every page and protects the live connection. Scripts and styles come only from this node, no site can frame a page, and pages of other
/// origins cannot open a circuit (CORS does not apply to WebSockets). Pages can send requests and forms only to this node and to the other members.
/// </summary>
internal static class PageGuard
{
    /// <summary>Names the node's process. A page can connect only to the process that has rendered it.</summary>
    public const string ProcessHeader = "WebEtcd-Process";

    /// <summary>In the query of a page's requests: the <see cref="PageSession.MarkOf"/> of the user for whom the page was rendered.</summary>
    public const string UserField = "webetcd-user";

    private const string Policy =
        "default-src 'none'; script-src 'self'; style-src 'self'; img-src 'self' data:; "
        + "base-uri 'self'; frame-ancestors 'none'";

    private static readonly string[] OpenPages = ["/" + PageLinks.Login, "/" + PageLinks.Logout, "/" + PageLinks.Move];

    /// <summary>A hint for error messages: behind a proxy, a page can seem to have another origin.</summary>
    public const string ProxyHint = "If you use a proxy, add it to --trusted-proxies and let it send X-Forwarded-Proto and X-Forwarded-Host.";

    /// <summary>
    /// Addresses contain keys, so other sites must not get them. With "no-referrer", browsers would send "Origin: null" with forms, which
    /// is refused. A proxy may replace the header, so pages with a form repeat the policy in a meta element, which takes precedence.
    /// </summary>
    public const string ReferrerPolicy = "same-origin";

    public static async Task RunAsync(HttpContext context, RequestDelegate next)
    {
        PathString path = context.Request.Path;
        bool isCircuit = path.StartsWithSegments("/_blazor", StringComparison.OrdinalIgnoreCase);
        if (isCircuit && !IsSameOrigin(context.Request))
        {
            context.Response.StatusCode = StatusCodes.Status403Forbidden;
            await context.Response.WriteAsync("The dashboard accepts requests from its own pages only. " + ProxyHint, context.RequestAborted);
            return;
        }

        if (isCircuit || path.StartsWithSegments(PageLinks.RootPath, StringComparison.OrdinalIgnoreCase))
        {
            IHeaderDictionary headers = context.Response.Headers;
            ClusterView view = context.RequestServices.GetRequiredService<IClusterObserver>().Current;
            context.Items[typeof(ClusterView)] = view;
            IEnumerable<string> memberOrigins = view.Members.SelectMany(member => MemberOrigins.Of(member.ClientUrls));
            string origins = string.Join(' ', memberOrigins.Distinct(StringComparer.Ordinal).Take(MemberOrigins.MaxCount).Prepend("'self'"));
            headers.ContentSecurityPolicy = $"{Policy}; form-action {origins}; connect-src {origins}";
            headers.XContentTypeOptions = "nosniff";
            headers["Referrer-Policy"] = ReferrerPolicy;
            headers["Cross-Origin-Opener-Policy"] = "same-origin";
            headers["Permissions-Policy"] = "camera=(), geolocation=(), microphone=()";
            headers.CacheControl = "no-store";
            headers[ProcessHeader] = ProcessOf(view.FindServing());
        }

        bool isPage = isCircuit || path.StartsWithSegments(PageLinks.RootPath, StringComparison.OrdinalIgnoreCase);
        if (isPage && !IsOpen(path) && !await PageSession.AuthenticateAsync(context))
        {
            if (isCircuit)
            {
                context.Response.StatusCode = StatusCodes.Status401Unauthorized;
                await context.Response.WriteAsync("Sign in first.", context.RequestAborted);
            }
            else
            {
                // ReturnAddress refuses backslashes, so they are escaped, which does not change their meaning in a query.
                string target = path + context.Request.QueryString.ToUriComponent().Replace("\\", "%5C", StringComparison.Ordinal);
                context.Response.Redirect($"{context.Request.PathBase}/{ReturnAddress.Login(HttpMethods.IsGet(context.Request.Method) ? target : null)}");
            }

            return;
        }

        // Another tab can replace the cookie at any time.
        if (PageSession.NameOf(context.User) is { } name && context.Request.Query[UserField] is [{ } mark, ..] && mark != PageSession.MarkOf(name))
        {
            context.Response.StatusCode = StatusCodes.Status409Conflict;
            await context.Response.WriteAsync("This browser is now signed in as another user.", context.RequestAborted);
            return;
        }

        if (isPage)
        {
            AntiforgeryCookie.Drop(context.Request);
        }

        await next(context);
    }

    public static string ProcessOf(MemberView? member) => (member?.ProcessId ?? 0).ToString("x", CultureInfo.InvariantCulture);

    /// <summary>The view whose members the page may contact. A later view may have a member that the page's policy forbids.</summary>
    public static ClusterView? ViewOf(HttpContext? context) => context?.Items[typeof(ClusterView)] as ClusterView;

    /// <summary>Whether the address needs no session.</summary>
    private static bool IsOpen(PathString path) => OpenPages.Contains(path.Value, StringComparer.OrdinalIgnoreCase);

    /// <summary>Whether a page of this node sent the request. Also true without an Origin header, which browsers always send with forms and WebSockets.</summary>
    public static bool IsSameOrigin(HttpRequest request)
    {
        string? origin = request.Headers.Origin;
        return string.IsNullOrEmpty(origin)
            || string.Equals(origin, $"{request.Scheme}://{request.Host}", StringComparison.OrdinalIgnoreCase);
    }
}
