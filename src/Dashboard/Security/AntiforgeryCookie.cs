using Microsoft.AspNetCore.Http;

namespace WebEtcd.Dashboard.Security;

/// <summary>The cookie that the framework sets with each page. Forms of the dashboard do not need it: their origin is checked.</summary>
internal static class AntiforgeryCookie
{
    public const string Name = "webetcd-antiforgery";

    /// <summary>
    /// Removes the cookie from a request for a page, which then gets a new one. Only the process that wrote a cookie can decrypt it, and the framework logs an
    /// error for any other: after each restart, and for each page that comes from another member on the same host.
    /// </summary>
    public static void Drop(HttpRequest request)
    {
        if (!HttpMethods.IsPost(request.Method) && request.Cookies.ContainsKey(Name))
        {
            IEnumerable<string> cookies = request.Headers.Cookie.SelectMany(header => (header ?? "").Split(';', StringSplitOptions.TrimEntries));
            request.Headers.Cookie = string.Join("; ", cookies.Where(cookie => !cookie.StartsWith(Name + "=", StringComparison.Ordinal)));
        }
    }
}
