using WebEtcd.Node.Security;
using WebEtcd.Shared.Services;

namespace WebEtcd.Node.Api.Rest.Http;

/// <summary>
/// Name and password in the header Authorization. No response asks for them, so browsers show no dialog and remember none. A proxy may
/// still have made a browser remember some, which it then adds to the requests of any site. So these requests are refused, whatever
/// --cors allows.
/// </summary>
internal static class BasicAuthentication
{
    public static bool IsUsed(HttpRequest request) => BasicCredentials.HasScheme(request.Headers.Authorization.FirstOrDefault());

    /// <summary>Checks the password before the body is read, and before the audit log needs the user's name.</summary>
    /// <exception cref="ProblemException">The header is malformed, or a page of another origin has caused the request.</exception>
    public static async Task CheckAsync(HttpContext http, CallContext context, ICallerService callers)
    {
        if (!callers.IsAuthenticationEnabled)
        {
            return;
        }

        if (IsFromOtherOrigin(http.Request))
        {
            const string Detail = "Pages of other origins cannot use Basic authentication. Send a token: 'Authorization: Bearer TOKEN'.";
            throw new ProblemException(403, "other_origin", Detail);
        }

        if (BasicCredentials.Parse(http.Request.Headers.Authorization[0]) is null)
        {
            throw new ProblemException(401, "bad_password", "After 'Basic', the header Authorization must have name:password in base64.");
        }

        await callers.NameAsync(context);
    }

    private static bool IsFromOtherOrigin(HttpRequest request)
    {
        string site = request.Headers["Sec-Fetch-Site"].ToString();
        if (site.Length > 0)
        {
            return site is not ("same-origin" or "none");
        }

        // Browsers send Sec-Fetch-Site only to https and local addresses.
        string source = request.Headers.Origin.FirstOrDefault() ?? request.Headers.Referer.ToString();
        return source.Length > 0
            && !(Uri.TryCreate(source, UriKind.Absolute, out Uri? url) && url.Authority.Equals(request.Host.Value, StringComparison.OrdinalIgnoreCase));
    }
}
